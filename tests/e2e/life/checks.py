# SPDX-License-Identifier: GPL-3.0-or-later
"""What must hold after every step. Each check yields its problems."""

from __future__ import annotations

import json
import time
import traceback
from collections.abc import Callable, Iterable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain.model import CORDONED_BY, DRAINING
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import api_service, lock_record

from tests.e2e.fault_generator.access import SYSTEM, SYSTEM_APPS, ClusterError, retried
from tests.e2e.fault_generator.user import is_ready

from . import credentials, writes
from .attempt import Attempt, failure
from .site import PROXY, Client, Site
from .state import State

Check = Callable[[], Iterable[str]]

JOINER = "joiner"
ROLE_TAINT = "node-role.kubernetes.io/control-plane"
TRIAL_SECONDS = 60
# Controllers need a moment to follow, and a busy machine may let a request time out.
SETTLE_SECONDS = 20


def problems(attempt: Attempt, *, join: bool) -> list[str]:
    """The diagnosis follows the new pod, which it would see starting. The join is last, as it changes the inventory.

    Two playbooks at once would starve the API servers on a small machine, and the leaders would lose their Leases.
    """
    site, state, client = attempt.site, attempt.state, Client(attempt.site)
    quick = readers(site, state, client)
    with ThreadPoolExecutor(len(quick)) as pool:
        running = [pool.submit(_checked, attempt, name, check, SETTLE_SECONDS) for name, check in quick.items()]
        found = _checked(attempt, "new pod", lambda: client.symptoms(TRIAL_SECONDS))
        found += [problem for one in running for problem in one.result()]
    found += _checked(attempt, "drift", lambda: _drift(attempt))
    found += _checked(attempt, "diagnosis", lambda: _diagnosis(attempt))
    if join and attempt.step.kind.joins:
        found += _checked(attempt, "new node", lambda: _join(attempt))
    return found


def readers(site: Site, state: State, client: Client) -> dict[str, Check]:
    """The checks that change nothing and need no playbook."""
    return {
        "writes": lambda: writes.problems(client, state.writes),
        "retired credentials": lambda: credentials.problems(client, state.retired),
        "revoked access": lambda: [f"{path} exists" for path in state.revoked if client.api("GET", path, ignore=404)],
        "leftovers": lambda: _leftovers(client),
        "settings": lambda: _settings(site, client, proxy=state.proxy),
    }


def _checked(attempt: Attempt, name: str, check: Check, seconds: float = 0) -> list[str]:
    with attempt.timed(f"check: {name}"):
        return [f"{name}: {problem}" for problem in settled(check, seconds)]


def settled(check: Check, seconds: float) -> list[str]:
    """The problems that remain after this time."""
    deadline = time.monotonic() + seconds
    while (found := collected(check)) and time.monotonic() < deadline:
        time.sleep(1)
    return found


def collected(check: Check) -> list[str]:
    """An exception is one more problem, so that it does not hide the others."""
    found: list[str] = []
    try:
        found.extend(check())
    except ClusterError as error:
        found.append(str(error))
    except Exception:
        found.append(traceback.format_exc())
    return found


def _leftovers(client: Client) -> Iterator[str]:
    for host in client.control_planes:
        if holder := lock_record.parse(client.sh(host, f"head -n 1 {lock_record.PATH} || true").strip()):
            yield f"the lock on {host} is held by {holder}"
    for path in (api_service.POLICIES, api_service.BINDINGS):
        yield from (f"{path}/{item['metadata']['name']} exists" for item in client.items(path))
    for node in client.items("/api/v1/nodes"):
        marks = [taint["key"] for taint in node["spec"].get("taints", ()) if taint["key"] != ROLE_TAINT]
        marks += [key for key in (CORDONED_BY, DRAINING) if key in node["metadata"].get("annotations", ())]
        if node["spec"].get("unschedulable"):
            marks.append("a cordon")
        if marks:
            yield f"{node['metadata']['name']} has {', '.join(marks)}"
    serving = [one["addresses"][0] for one in client.api("GET", api_service.SLICE)["endpoints"] or ()]
    if sorted(serving) != sorted(client.addresses[host] for host in client.control_planes):
        yield f"the Service kubernetes has the endpoints {serving}"


def _settings(site: Site, client: Client, *, proxy: bool) -> Iterator[str]:
    """What a backup may bring back or lose, judged without the collection's own comparison."""
    version = f"v{site.inventory_vars()['kubeops_version']}"
    nodes = client.items("/api/v1/nodes")
    kubelets = {node["metadata"]["name"]: node["status"]["nodeInfo"]["kubeletVersion"] for node in nodes}
    if kubelets != dict.fromkeys(site.node_names, version):
        yield f"expected {site.node_names} at {version}, but the Nodes are {kubelets}"
    expected = [
        (f"{SYSTEM}/configmaps/kubeadm-config", "data", version),
        (f"{SYSTEM}/configmaps/kubeadm-config", "data", client.endpoint),
        ("/api/v1/namespaces/kube-public/configmaps/cluster-info", "data", client.endpoint),
    ]
    if "kube-proxy" in site.inventory_vars().get("kubeops_addons", ["kube-proxy"]):
        expected.append((f"{SYSTEM}/configmaps/kube-proxy", "data", client.endpoint))
        expected.append((f"{SYSTEM_APPS}/daemonsets/kube-proxy", "spec", f"kube-proxy:{version}"))
    else:
        expected.append((f"{SYSTEM_APPS}/daemonsets/cilium", "spec", json.dumps(client.endpoint.rpartition(":")[0])))
    for path, key, text in expected:
        if text not in json.dumps(client.api("GET", path)[key]):
            yield f"{path} lacks {text}"
    for host in client.control_planes:
        if proxy and PROXY not in client.sh(host, "cat /etc/kubernetes/manifests/kube-apiserver.yaml"):
            yield f"the API server on {host} has lost its proxy"


def _drift(attempt: Attempt) -> Iterator[str]:
    file = attempt.directory / "plan.json"
    file.unlink(missing_ok=True)
    run = attempt.run("create_cluster", {"kubeops_plan_file": str(file)}, ["--check", "--diff"])
    if run.rc:
        yield failure("create_cluster --check", run)
    elif changes := json.loads(file.read_text())["changes"]:
        yield from (f"{one['host']}: {one['change']} ({one['reason']})" for one in changes)
    elif run.changed_tasks:
        yield f"the plan is empty, but tasks would change something: {sorted(run.changed_tasks)}"


def _diagnosis(attempt: Attempt) -> list[str]:
    file = attempt.directory / "diagnosis.json"
    file.unlink(missing_ok=True)
    run = attempt.run("diagnose_cluster", {"kubeops_json": str(file)})
    if run.rc:
        return [failure("diagnose_cluster", run)]
    return [f"{one['rule']} on {', '.join(one['hosts'])}: {one['what']}" for one in json.loads(file.read_text())]


def _join(attempt: Attempt) -> Iterator[str]:
    try:
        attempt.site.install({JOINER: "workers"})
        run = attempt.run("add_nodes", {"node": JOINER})
        if run.rc:
            yield failure("add_nodes", run)
        elif not is_ready(retried(lambda: Client(attempt.site).api("GET", f"/api/v1/nodes/{JOINER}"))):
            yield f"{JOINER} is not Ready"
    finally:
        remove_joiner(attempt.site)


def remove_joiner(site: Site) -> None:
    """Faster than remove_node. Kubernetes would take a minute to delete the pods."""
    if JOINER not in site.node_names:
        return
    site.discard(JOINER)
    client = Client(site)
    client.delete(f"/api/v1/nodes/{JOINER}")
    with suppress(ClusterError):
        for pod in client.items(f"/api/v1/pods?fieldSelector=spec.nodeName={JOINER}"):
            client.delete("/api/v1/namespaces/{namespace}/pods/{name}?gracePeriodSeconds=0".format(**pod["metadata"]))
