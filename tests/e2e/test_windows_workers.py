# SPDX-License-Identifier: GPL-3.0-or-later
"""The lifecycle of a cluster with Linux nodes and a simulated Windows worker. The API server is real.

The tests share one cluster, and depend on their order.
"""

from __future__ import annotations

import json
from collections.abc import Callable

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import startup_taint
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import KubeVersion
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory.rules_windows import OLDEST
from ansible_collections.kubeops.cluster.plugins.plugin_utils._windows import layout

from tests.windows import server

from .cluster import FULL_ONLY, Cluster
from .conftest import add_windows, bundle_versions, own_lab, pod_network

pytestmark = FULL_ONLY

OURS = {"windows-flannel", "windows-kube-proxy"}
POD = {
    "apiVersion": "v1",
    "kind": "Pod",
    "metadata": {"name": "web"},
    "spec": {"runtimeClassName": "windows-server-2022", "containers": [{"name": "web", "image": "iis"}]},
}


@pytest.fixture(scope="module")
def mixed(make_cluster: Callable[[str, str, str], Cluster], windows: server.Server) -> Cluster:
    """Made in one run, with a version that can be upgraded where the bundle has two."""
    if pod_network() != "flannel":
        pytest.skip("the bundle has no images of flannel (bundle_cni, docs/bundle.md)")
    cluster = make_cluster(own_lab("windows"), bundle_versions()[-2:][0], "cp1:control_plane,w1:workers")
    add_windows(cluster, windows)
    if KubeVersion.parse(cluster.version).line < OLDEST:
        cluster.extra_vars["preflight_ignore"] = {"windows.version": "the bundle has no newer version to upgrade from"}
    return cluster.created(kubeops_cni="flannel")


def pods_on(cluster: Cluster, node: str) -> set[str]:
    """Names of the DaemonSets and the like that have one there."""
    listed = cluster.kubectl("cp1", f"get pods --all-namespaces --field-selector spec.nodeName={node} -o json")
    owners = [pod["metadata"].get("ownerReferences", []) for pod in json.loads(listed)["items"]]
    return {owner["name"] for found in owners for owner in found}


def taints_of(cluster: Cluster, node: str) -> list[str]:
    """Their keys."""
    return cluster.kubectl("cp1", f"get node {node} -o 'jsonpath={{.spec.taints[*].key}}'").split()


def only_for_windows(cluster: Cluster) -> list[str]:
    """Objects of the cluster that Linux nodes have no use for."""
    kinds = "daemonsets,configmaps,serviceaccounts,runtimeclasses,clusterrolebindings"
    return [name for name in cluster.kubectl("cp1", f"get {kinds} -A -o name").split() if "windows" in name]


def assert_clean(windows: server.Server) -> None:
    """Nothing of Kubernetes is left but the programs, and there was nothing that the server did not know."""
    with windows.opened() as machine:
        assert not machine.unknown
        assert not machine.node
        assert not machine.networks
        assert list(machine.services) == ["containerd"]
        left = ("c:\\etc\\kubernetes", "c:\\etc\\cni", "c:\\var\\lib\\kubelet")
        assert not [path for path in machine.files if path.startswith(left)]


def test_both_kinds_of_nodes_are_in_the_cluster(mixed: Cluster) -> None:
    mixed.assert_healthy(["cp1", "w1", "win1"])
    node = json.loads(mixed.kubectl("cp1", "get node win1 -o json"))
    assert {"key": "os", "value": "windows", "effect": "NoSchedule"} in node["spec"]["taints"]


def test_a_second_run_changes_nothing(mixed: Cluster) -> None:
    run = mixed.run()
    assert run.rc == 0, run.tail()
    assert run.changed_hosts == {}, run.changed_tasks


def test_each_kind_has_its_own_pods(mixed: Cluster) -> None:
    assert pods_on(mixed, "win1") == OURS
    assert not pods_on(mixed, "w1") & OURS
    made = mixed.kubectl("cp1", f"create --dry-run=server -o json -f - <<'E'\n{json.dumps(POD)}\nE")
    spec = json.loads(made)["spec"]
    assert spec["nodeSelector"]["node.kubernetes.io/windows-build"] == "10.0.20348"
    assert any(found.get("key") == "os" for found in spec["tolerations"])


def test_a_crash_looping_kube_proxy_fails_the_run(mixed: Cluster, windows: server.Server) -> None:
    with windows.opened() as machine:
        machine.faults.crashing = ["windows-kube-proxy"]
    try:
        pods = "-n kube-system pods -l app=windows-kube-proxy"
        mixed.kubectl("cp1", f"wait {pods} --for=condition=Ready=false --timeout=2m")
        run = mixed.run(extra={"windows_worker_pod_timeout": 5})
        assert run.rc != 0
        assert "CrashLoopBackOff" in run.refusals, run.tail()
    finally:
        with windows.opened() as machine:
            machine.faults.crashing = []


def test_verify_windows_runs_its_pods_once_kube_proxy_has_recovered(mixed: Cluster) -> None:
    run = mixed.run(playbook="verify_windows")
    assert run.rc == 0, run.tail()
    assert "can connect to a Service by its DNS name" in run.output


def test_one_upgrade_takes_both_kinds_to_the_next_version(mixed: Cluster) -> None:
    newest = bundle_versions()[-1]
    if newest == mixed.version:
        pytest.skip("the bundle has one version only")
    run = mixed.run(playbook="upgrade_cluster", extra={"kubeops_version": newest})
    assert run.rc == 0, run.tail()
    mixed.version = newest
    mixed.assert_healthy(["cp1", "w1", "win1"])
    again = mixed.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.tail()


def test_kubeadm_accepts_every_document_that_the_server_got(mixed: Cluster, windows: server.Server) -> None:
    """That of Linux nodes knows sockets of Linux alone."""
    calls = [call for call in windows.received if str(call.get("module")).endswith("windows_kubeadm")]
    documents = [call["options"]["config"].replace(layout.SOCKET, "unix:///run/socket") for call in calls]
    assert documents
    for document in documents:
        mixed.sh("cp1", f"kubeadm config validate --config /dev/stdin <<'E'\n{document}\nE")


def test_nothing_is_left_of_the_last_windows_worker(mixed: Cluster, windows: server.Server) -> None:
    run = mixed.run(playbook="remove_node", extra={"node": "win1", "kubeops_confirm": "kubernetes"})
    assert run.rc == 0, run.tail()
    mixed.assert_healthy(["cp1", "w1"])
    assert_clean(windows)
    assert only_for_windows(mixed)

    mixed.extra_inventories.clear()
    run = mixed.run()
    assert run.rc == 0, run.tail()
    assert not only_for_windows(mixed)
    assert "vxlan id 4096" in mixed.sh("w1", "ip -d link show flannel.4096"), "pods of Linux nodes keep their network"


def test_add_nodes_finishes_an_interrupted_first_windows_worker(mixed: Cluster, windows: server.Server) -> None:
    """The first run is killed after the join, before the cluster has the DaemonSets for Windows."""
    add_windows(mixed, windows)
    finished = mixed.run_killed_in("Approve kubelet CSRs", 0, "add_nodes")
    assert finished is None, finished.tail()
    assert startup_taint.KEY in taints_of(mixed, "win1")
    assert not only_for_windows(mixed)

    run = mixed.run(playbook="add_nodes")
    assert run.rc == 0, run.tail()
    mixed.assert_healthy(["cp1", "w1", "win1"])
    assert pods_on(mixed, "win1") == OURS
    assert taints_of(mixed, "win1") == ["os"]
    again = mixed.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.tail()
