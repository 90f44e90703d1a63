# SPDX-License-Identifier: GPL-3.0-or-later
"""Which components restart during a run, and how long a restart takes without the collection."""

from __future__ import annotations

import contextlib
import threading
import time
from collections import Counter
from collections.abc import Iterator, Mapping
from statistics import mean

from tests.e2e.background import in_background
from tests.e2e.cluster import Cluster
from tests.node_runtime import runtime

CONTROL_PLANES = ("cp1", "cp2", "cp3")
KUBELET, API_SERVER = "kubelet", "kube-apiserver"
HEALTH = {
    "etcd": "http://127.0.0.1:2381/health",
    API_SERVER: "https://127.0.0.1:6443/readyz",
    "kube-controller-manager": "https://127.0.0.1:10257/healthz",
    "kube-scheduler": "https://127.0.0.1:10259/healthz",
    KUBELET: "http://127.0.0.1:10248/healthz",
}
PATIENCE = 300
POLL = 0.2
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


def static_pods(cluster: Cluster) -> set[tuple[str, str]]:
    """Component and id of the running containers on all control planes."""
    found = (each for node in CONTROL_PLANES for each in runtime(cluster.lab_id, node).containers())
    return {(each.name, each.id) for each in found if each.running and each.name in HEALTH}


def kubelet_starts(cluster: Cluster) -> int:
    count = "journalctl --unit=kubelet --output=cat _PID=1 | grep -c ^Started"
    return sum(int(cluster.sh(node, count, check=False)) for node in cluster.nodes())


@contextlib.contextmanager
def counted(cluster: Cluster) -> Iterator[Counter[str]]:
    """After the block, the counter has the restarts by component."""
    restarts: Counter[str] = Counter()
    before, kubelets = static_pods(cluster), kubelet_starts(cluster)
    seen = set(before)

    def watch(stop: threading.Event) -> None:
        while not stop.wait(2):  # the kubelet removes ended containers
            seen.update(static_pods(cluster))

    with in_background(watch):
        yield restarts
    restarts.update(name for name, __ in (seen | static_pods(cluster)) - before)
    restarts.update([KUBELET] * (kubelet_starts(cluster) - kubelets))


def alone(cluster: Cluster, component: str, node: str = "cp3") -> float:
    """Seconds from an edit of the manifest, or from systemctl restart, until the new process is healthy."""
    seconds = []
    for edit in EDITS:
        old, started = cluster.containers(node, component), time.monotonic()
        if component == KUBELET:
            cluster.sh(node, "systemctl restart kubelet")
        else:
            manifest, aside = f"/etc/kubernetes/manifests/{component}.yaml", "/etc/kubernetes/benchmark.yaml"
            cluster.sh(node, f"umask 077; sed '{edit}' {manifest} > {aside} && mv {aside} {manifest}")
            while not set(cluster.containers(node, component)) - set(old):
                if time.monotonic() - started > PATIENCE:
                    raise TimeoutError(f"{component} on {node} has not restarted")
                time.sleep(POLL)
        cluster.sh(node, WAIT.replace("URL", HEALTH[component]))
        seconds.append(time.monotonic() - started)
        cluster.sh(node, WAIT.replace("URL", HEALTH[API_SERVER]))
    return mean(seconds)


def total(restarts: Mapping[str, int], seconds: Mapping[str, float]) -> float:
    """The sum of the restarts, whose terms are printed."""
    print(*(f"  {count:3} x {seconds[name]:5.1f} s  {name}" for name, count in sorted(restarts.items())), sep="\n")
    return sum(count * seconds[name] for name, count in restarts.items())
