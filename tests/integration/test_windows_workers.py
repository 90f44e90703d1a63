# SPDX-License-Identifier: GPL-3.0-or-later
"""Playbooks with a simulated Windows server."""

from __future__ import annotations

import json
import re
import shutil
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._version.pins import pin

from tests.e2e.cluster import FULL_ONLY
from tests.windows import acl, machine, server, services
from tests.windows.kubernetes import KUBELET_CERTIFICATE, certificate
from tests.windows.machine import TEMPORARY
from tests.windows.runs import ANSWERING, ANSWERS, Run, create, join_tokens

UNFINISHED = {"nodes": {"cp1": "10.8.0.3", "win1": "192.0.2.31"}, "unfinished": ["win1"]}
DEAD_NETWORK = {
    "failed": True,
    "msg": "Windows nodes failed their checks",
    "checks": [{"node": "win1", "name": "windows-flannel", "detail": "CrashLoopBackOff", "fix": "read its log"}],
}


@pytest.fixture
def bare(tmp_path: Path) -> server.Server:
    """A server that has only been installed."""
    return server.Server(tmp_path / "win1.json")


@pytest.fixture(scope="module")
def joined(tmp_path_factory: pytest.TempPathFactory) -> server.Server:
    """The server after its first run."""
    windows = server.Server(tmp_path_factory.mktemp("joined") / "win1.json")
    with windows.opened() as seen:
        by_priority = [{"priority": 0, "shutdownGracePeriodSeconds": 30}]
        seen.cluster_kubelet_config = {"shutdownGracePeriodByPodPriority": by_priority}
    run = create(windows)
    assert run.code == 0, run.text
    return windows


@pytest.fixture
def node(joined: server.Server, tmp_path: Path) -> server.Server:
    """A copy of it, to be changed."""
    shutil.copy(joined.file, tmp_path)
    return server.Server(tmp_path / "win1.json")


def test_a_bare_server_becomes_a_node(joined: server.Server) -> None:
    assert len(join_tokens(joined)) == 1
    with joined.opened() as seen:
        assert seen.node == {"node": "win1", "server": "https://10.9.0.1:8443"}
        assert seen.features == {"Containers": "installed"}
        assert seen.starts == 2
        assert {name: service.state for name, service in seen.services.items()} == {
            "containerd": "running",
            "kubelet": "running",
        }
        assert seen.files["c:\\k\\kubelet.exe"].version == "1.36.3"
        assert seen.exists("C:\\etc\\kubernetes\\manifests")
        assert not seen.allows("C:\\var\\lib\\kubelet\\config.yaml", acl.USER_TOKEN, acl.READ)


@FULL_ONLY
def test_a_second_run_changes_nothing(node: server.Server) -> None:
    run = create(node)
    assert run.code == 0, run.text
    assert run.counts["changed"] == 0, run.text


@FULL_ONLY
def test_check_mode_shows_the_plan_and_changes_nothing(bare: server.Server) -> None:
    with bare.opened() as seen:
        seen.make_directory(TEMPORARY)  # where modules keep their own files
    with bare.opened() as seen:
        before = seen
    run = create(bare, "--check")
    assert run.code == 0, run.text
    assert re.search(r"^windows_worker +win1 +install Kubernetes and join the cluster", run.text, re.MULTILINE), (
        run.text
    )
    with bare.opened() as seen:
        assert seen == before


@FULL_ONLY
@pytest.mark.parametrize(
    ("fault", "message"),
    [
        (machine.Faults(damaged="kubelet.exe"), "did not match"),
        (machine.Faults(dead_services=["containerd"]), "failed to start service containerd"),
        (machine.Faults(dead_services=["kubelet"]), "kubeadm join failed"),
        (machine.Faults(join="timed out waiting for the condition"), "kubeadm join failed"),
        (machine.Faults(vanishes="win_path"), "went away during ansible.windows.win_path"),
    ],
    ids=["damaged-download", "containerd-does-not-start", "kubelet-does-not-start", "join-fails", "server-disappears"],
)
def test_a_run_that_failed_is_repeated(bare: server.Server, fault: machine.Faults, message: str) -> None:
    with bare.opened() as seen:
        seen.faults = fault
    run = create(bare)
    assert run.code != 0
    assert message in run.text
    with bare.opened() as seen:
        assert not seen.node
        seen.faults, seen.away = machine.Faults(), False
    again = create(bare)
    assert again.code == 0, again.text
    with bare.opened() as seen:
        assert seen.node["node"] == "win1"
        assert seen.services["kubelet"].state == "running"


@FULL_ONLY
def test_a_stopped_service_and_wrong_permissions_are_repaired(node: server.Server) -> None:
    with node.opened() as seen:
        services.stop(seen, "kubelet", force=False)
        seen.set_acl("C:\\k\\kubelet.exe", acl.temporary().entries, protected=True)
    run = create(node)
    assert run.code == 0, run.text
    with node.opened() as seen:
        assert seen.services["kubelet"].state == "running"
        assert seen.allows("C:\\k\\kubelet.exe", acl.SYSTEM_TOKEN, acl.EXECUTE)


@FULL_ONLY
def test_preflight_refuses_a_wrong_address_and_a_blocked_api_server(bare: server.Server) -> None:
    with bare.opened() as seen:
        seen.addresses, seen.faults.blocked = ["192.0.2.99"], ["10.8.0.3"]
    run = create(bare)
    assert run.code != 0
    assert "node.address" in run.text and "nodes.path" in run.text
    with bare.opened() as seen:
        assert seen.features == {"Containers": "available"}


@FULL_ONLY
def test_a_dead_pod_network_fails_the_run(node: server.Server) -> None:
    run = Run(
        node,
        "kubeops.cluster.add_nodes",
        "-e",
        "cluster_verify_depth=full",
        registered_nodes=UNFINISHED,
        windows_verify=DEAD_NETWORK,
    )
    assert run.code != 0
    assert DEAD_NETWORK["msg"] in run.text


@FULL_ONLY
def test_add_nodes_finishes_an_interrupted_first_node(bare: server.Server) -> None:
    """The first run stops after the join, before the cluster has the DaemonSets for Windows."""
    add = ("kubeops.cluster.add_nodes", "-e", "kubeops_cni=flannel")
    live = json.loads((ANSWERING.parent / "answers.json").read_text())["live_settings"]["live"]
    settings = {"live": {**live, "network": "flannel", "vxlan": "windows"}}
    unjoined = {"nodes": {"cp1": "10.8.0.3"}, "unfinished": []}
    lost = {"failed": True, "msg": "lost the API server"}
    run = Run(bare, *add, live_settings=settings, registered_nodes=unjoined, kube_apply=lost)
    assert run.code != 0 and "lost the API server" in run.text, run.text

    create_daemon_set = {"action": "create", "target": "DaemonSet windows-flannel", "reason": "it is missing"}
    again = Run(
        bare,
        *add,
        live_settings=settings,
        registered_nodes=UNFINISHED,
        node_compare={"parts": {"windows_pods": {"changed": True, "plan": [create_daemon_set]}}},
        kube_apply={"changed": True, "msg": "applied the DaemonSets"},
        windows_verify={"msg": "verified the pod network"},
    )
    assert again.code == 0, again.text
    assert re.search("applied the DaemonSets.*verified the pod network", again.text, re.DOTALL), again.text
    assert len(join_tokens(bare)) == 1


@FULL_ONLY
def test_verify_windows_writes_a_report(node: server.Server) -> None:
    report = node.file.with_name("report.txt")
    arguments = ("kubeops.cluster.verify_windows", "-e", f"windows_worker_verify_dest={report}")
    run = Run(node, *arguments, windows_verify=DEAD_NETWORK)
    assert run.code != 0
    assert "Checks failed on win1" in run.text, run.text
    text = report.read_text()
    assert "build 20348.4405" in text and f"containerd {pin('containerd').number}" in text
    assert re.search(r"ok +permissions", text) and re.search(r"FAIL +windows-flannel", text)
    with node.opened() as seen:
        seen.away = True
    assert Run(node, *arguments, windows_verify={"checks": []}).code != 0
    assert re.search(r"FAIL +connection +cannot gather facts: .*no answer from WIN1", report.read_text())


@FULL_ONLY
def test_its_part_of_an_upgrade(node: server.Server) -> None:
    """As upgrade_cluster does it: downloads before the drain, the rest while the node is drained."""
    steps = (("prefetch", "download"), ("upgrade", "install"), ("clear", "install"))
    tasks = [
        {
            "ansible.builtin.include_role": {"name": "kubeops.cluster.windows_worker", "tasks_from": name},
            "vars": {"windows_worker_version": "1.36.4", "windows_worker_step": step},
        }
        for name, step in steps
    ]
    play = node.file.with_name("play.json")
    play.write_text(json.dumps([{"hosts": "windows_workers", "gather_facts": False, "tasks": tasks}]))
    run = Run(node, str(play), windows_verify={"msg": "verified the pod network"})
    assert run.code == 0, run.text
    assert "verified the pod network" in run.text
    with node.opened() as seen:
        assert {name: service.state for name, service in seen.services.items()} == {
            "containerd": "running",
            "kubelet": "running",
        }
        programs = {path: file.version for path, file in seen.files.items() if path.startswith("c:\\k\\kube")}
        assert set(programs.values()) == {"1.36.4"}, programs


@FULL_ONLY
def test_certificates_that_expire_soon_are_found(node: server.Server) -> None:
    with node.opened() as seen:
        seen.write(KUBELET_CERTIFICATE, certificate("CN=system:node:win1,O=system:nodes", days_left=5).encode())
    run = Run(node, "kubeops.cluster.check_certificates")
    assert run.code != 0
    assert "win1 kubelet-client (C:\\var\\lib\\kubelet\\pki\\kubelet-client-current.pem): critical" in run.text


@FULL_ONLY
def test_a_server_is_removed_and_joins_again(node: server.Server) -> None:
    nodes = [{"name": "cp1", "ready": True, "roles": ["control-plane"]}, {"name": "win1", "ready": True, "roles": []}]
    facts = {"kubeops_cluster": {"nodes": nodes, "endpoint": "10.9.0.1:8443", "etcd_members": []}}
    remove = ("kubeops.cluster.remove_node", "-e", "node=win1", "-e", "kubeops_confirm=production")
    run = Run(node, *remove, cluster_facts={"ansible_facts": facts})
    assert run.code == 0, run.text
    with node.opened() as seen:
        assert not seen.node
        assert list(seen.services) == ["containerd"]

    again = create(node)
    assert again.code == 0, again.text
    with node.opened() as seen:
        assert seen.services["kubelet"].state == "running"


@FULL_ONLY
def test_a_server_is_cleaned_once_its_cluster_has_forgotten_it(node: server.Server) -> None:
    reset = ("kubeops.cluster.reset_node", "-e", "node=win1", "-e", "kubeops_confirm=production")
    assert Run(node, *reset).code != 0
    with node.opened() as seen:
        assert seen.node
        seen.networks = ["flannel.4096"]
    run = Run(node, *reset, cluster_identity={**ANSWERS["cluster_identity"], "nodes": ["cp1"]})
    assert run.code == 0, run.text
    with node.opened() as seen:
        assert not seen.node
        assert not seen.networks
        assert list(seen.services) == ["containerd"]
        assert not [path for path in seen.files if path.startswith("c:\\etc\\kubernetes")]
