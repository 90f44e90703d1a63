# SPDX-License-Identifier: GPL-3.0-or-later
"""Which components restart during a run, and how long a restart takes without the collection."""

from __future__ import annotations

import contextlib
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from statistics import mean

from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError

from tests.e2e.background import in_background
from tests.e2e.cluster import Cluster
from tests.node_runtime import runtime

CONTROL_PLANES = ("cp1", "cp2", "cp3")
NODE = "cp3"  # where restarts are measured
KUBELET, API_SERVER = "kubelet", "kube-apiserver"
# Clients come before their servers, whose restart may end them.
HEALTH = {
    "kube-controller-manager": "https://127.0.0.1:10257/healthz",
    "kube-scheduler": "https://127.0.0.1:10259/healthz",
    API_SERVER: "https://127.0.0.1:6443/readyz",
    "etcd": "http://127.0.0.1:2381/health",
    KUBELET: "http://127.0.0.1:10248/healthz",
}
PATIENCE = 300
POLL = 0.2
GRACE = 30
KUBELET_START = 5  # it is healthy before it has synced its pods
WAIT = f"""python3 - URL <<'END'
import ssl, sys, time, urllib.request
deadline = time.monotonic() + {PATIENCE}
while time.monotonic() < deadline:
    try:
        urllib.request.urlopen(sys.argv[1], timeout=2, context=ssl._create_unverified_context())
        sys.exit(0)
    except OSError:
        time.sleep({POLL})
sys.exit(sys.argv[1] + " is not healthy")
END"""
# Two edits of a manifest, which leave it as it was. sed -i would create a second manifest for a moment.
EDITS = (r"s/^  labels:$/&\n    benchmark: restart/", "/^    benchmark: restart$/d")


def kubelet_starts(cluster: Cluster, since: float) -> int:
    """Not the difference of two counts: a full journal drops its oldest entries."""
    count = f"journalctl --unit=kubelet --since=@{since:.0f} --output=cat _PID=1 | grep -c ^Started"
    return sum(int(cluster.sh(node, count, check=False)) for node in cluster.inventory_data()["all"]["hosts"])


@contextlib.contextmanager
def counted(cluster: Cluster) -> Iterator[Counter[str]]:
    """After the block, the counter has the restarts by component."""
    restarts: Counter[str] = Counter()
    runtimes = [runtime(cluster.lab_id, node) for node in CONTROL_PLANES]

    def static_pods() -> set[tuple[str, str]]:
        found = (each for client in runtimes for each in client.containers())
        return {(each.name, each.id) for each in found if each.running and each.name in HEALTH}

    before, started = static_pods(), time.time()
    seen = set(before)

    def watch(stop: threading.Event) -> None:
        while not stop.wait(2):  # the kubelet removes ended containers
            with contextlib.suppress(KubeopsError):  # the next poll sees the same containers
                seen.update(static_pods())

    with in_background(watch):
        yield restarts
    restarts.update(name for name, __ in (seen | static_pods()) - before)
    restarts.update([KUBELET] * kubelet_starts(cluster, started))


def replaced(cluster: Cluster, component: str) -> float:
    """Seconds from an edit of the manifest until the new process is healthy. The kubelet is restarted instead."""
    if component == KUBELET:
        return restart_kubelet(cluster)
    manifest, aside = f"/etc/kubernetes/manifests/{component}.yaml", "/etc/kubernetes/benchmark.yaml"
    commands = (f"umask 077; sed '{edit}' {manifest} > {aside} && mv {aside} {manifest}" for edit in EDITS)
    return mean(timed(cluster, component, partial(cluster.sh, NODE, command)) for command in commands)


def restarted(cluster: Cluster) -> dict[str, float]:
    """Seconds from a restart with unchanged files until the new process is healthy, by component.

    A restart of the kubelet clears its back-off, which would otherwise count here and in the next run.
    """
    first = restart_kubelet(cluster)
    seconds = {
        name: timed(cluster, name, partial(cluster.stop_container, NODE, name, GRACE))
        for name in HEALTH
        if name != KUBELET
    }
    return {**seconds, KUBELET: mean([first, restart_kubelet(cluster)])}


def restart_kubelet(cluster: Cluster) -> float:
    seconds = timed(cluster, KUBELET, partial(cluster.sh, NODE, "systemctl restart kubelet"))
    time.sleep(KUBELET_START)
    return seconds


def timed(cluster: Cluster, component: str, restart: Callable[[], object]) -> float:
    """Seconds until a new process is healthy. Returns when the node's API server is ready too."""
    old, started = set(cluster.containers(NODE, component)), time.monotonic()
    restart()
    while component != KUBELET and not set(cluster.containers(NODE, component)) - old:
        if time.monotonic() - started > PATIENCE:
            raise TimeoutError(f"{component} on {NODE} has not restarted")
        time.sleep(POLL)
    cluster.sh(NODE, WAIT.replace("URL", HEALTH[component]))
    seconds = time.monotonic() - started
    cluster.sh(NODE, WAIT.replace("URL", HEALTH[API_SERVER]))
    return seconds


def total(restarts: Mapping[str, int], seconds: Mapping[str, float]) -> float:
    """The sum of the restarts, whose terms are printed."""
    print(*(f"  {count:3} x {seconds[name]:5.1f} s  {name}" for name, count in sorted(restarts.items())), sep="\n")
    return sum(count * seconds[name] for name, count in restarts.items())
