# SPDX-License-Identifier: GPL-3.0-or-later
"""A control plane gets another address, and the run is killed after every step."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import files, paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.model import Member
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import cri
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import kubeconfig
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.node_address import act, plan, probe
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import issue

from .test_plan import API_SERVER, ENDPOINT, ETCD, FLAGS, NEW, OLD

RUNNER = Runner(Programs())
KUBECONFIG = "clusters:\n- cluster:\n    server: https://{}\n"
NOW = datetime.now(timezone.utc)


@dataclass
class Machine:
    """Its files, and what the cluster knows of it."""

    directory: Path
    peer_urls: list[str] = field(default_factory=lambda: [f"https://{OLD}:2380"])

    def write(self, path: str, text: str) -> None:
        file = self.directory / path
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def own_node(self) -> dict[str, Any]:
        """As the kubelet says it: by its flags."""
        address = (self.directory / "kubelet/kubeadm-flags.env").read_text().partition("--node-ip=")[2].split()[0]
        return {"metadata": {}, "status": {"addresses": [{"type": "InternalIP", "address": address}]}}

    def member(self, _manifest: str, _others: Sequence[str]) -> tuple[Machine, Member]:
        return self, Member("1", "cp1", tuple(self.peer_urls), ())

    def move(self, member_id: str, peer_urls: list[str]) -> None:
        assert member_id == "1"
        self.peer_urls = peer_urls


@pytest.fixture
def machine(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Machine:
    made = Machine(tmp_path)
    made.write("manifests/etcd.yaml", ETCD.format(OLD))
    made.write("manifests/kube-apiserver.yaml", API_SERVER.format(OLD))
    made.write("kubelet/kubeadm-flags.env", FLAGS.format(OLD))
    made.write("kubelet.conf", KUBECONFIG.format(ENDPOINT))
    made.write("scheduler.conf", KUBECONFIG.format(f"{OLD}:6443"))
    for authority, leaves in {"ca": ["apiserver"], "etcd/ca": ["etcd/server", "etcd/peer"]}.items():
        key = issue.make_key("ecdsa-p256")
        ca = issue.make_ca(key, authority, NOW, timedelta(days=9))
        made.write(f"pki/{authority}.key", key.decode())
        made.write(f"pki/{authority}.crt", ca.decode())
        for name in leaves:
            leaf = issue.Leaf("cp1", dns_names=("cp1",), ip_addresses=(OLD, "127.0.0.1"), usages=issue.USAGES)
            pair = issue.issue(leaf, ca, key, NOW, timedelta(days=5), "ecdsa-p256")
            made.write(f"pki/{name}.key", pair[0].decode())
            made.write(f"pki/{name}.crt", pair[1].decode())
    monkeypatch.setattr(paths, "KUBERNETES", str(tmp_path))
    monkeypatch.setattr(paths, "MANIFESTS", str(tmp_path / "manifests"))
    monkeypatch.setattr(paths, "PKI", str(tmp_path / "pki"))
    monkeypatch.setattr(paths, "KUBELET_FLAGS", str(tmp_path / "kubelet/kubeadm-flags.env"))
    monkeypatch.setattr(files, "BACKUP_ROOT", str(tmp_path / "backups"))
    monkeypatch.setattr(probe, "addresses", lambda _runner: {OLD: "eth0", NEW: "eth0"})
    monkeypatch.setattr(probe.probe, "own_node", made.own_node)
    monkeypatch.setattr(probe.installation, "observe", lambda _runner: {"node_ip": {}})
    monkeypatch.setattr(
        probe, "CERTIFICATES", {name: str(tmp_path / "pki" / Path(name).parent / "ca") for name in probe.CERTIFICATES}
    )
    monkeypatch.setattr(act, "CERTIFICATES", probe.CERTIFICATES)
    for module in (act, probe):
        monkeypatch.setattr(module, "member", made.member)
    monkeypatch.setattr(paths, "KUBELET_CONF", str(tmp_path / "kubelet.conf"))
    monkeypatch.setattr(probe.local_health, "healthy", lambda _name: True)
    return made


@pytest.fixture
def restarts(machine: Machine, monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """What was restarted on other files, in that order."""
    found: list[str] = []

    def change(one: act.component.Component, texts: Mapping[str, str], **_options: bool) -> None:
        found.append(one.name)
        for path, text in texts.items():
            Path(path).write_text(text)

    monkeypatch.setattr(act.component.Component, "replace", change)
    monkeypatch.setattr(act.component, "_has_other_members", lambda: False)
    return found


def test_killed_after_every_step(machine: Machine, restarts: list[str]) -> None:
    node = act.Node(RUNNER, NEW, ["192.0.2.12"])
    left = []
    while (planned := plan.plan([NEW], ENDPOINT, probe.observe(RUNNER, node.others))).changed:
        left.append(len(planned.steps))
        act.carry_out(node, replace(planned, steps=planned.steps[:1]))
    assert left == [8, 7, 6, 5, 4, 3, 2, 1]
    assert restarts == ["etcd", "kube-apiserver", "kube-scheduler", "kubelet"]
    assert machine.peer_urls == [f"https://{NEW}:2380"]
    texts = [(machine.directory / name).read_text() for name in ("kubelet.conf", "scheduler.conf")]
    assert [kubeconfig.server(text) for text in texts] == [f"https://{ENDPOINT}", f"https://{NEW}:6443"]


def test_the_kubelet_begins_anew_where_its_api_server_is_gone(
    machine: Machine, restarts: list[str], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(act.component.cri.Client, "sandboxes", lambda _client: [])
    """Otherwise it would wait for that, and start no other etcd."""
    machine.write("kubelet.conf", KUBECONFIG.format(f"{OLD}:6443"))
    monkeypatch.setattr(probe.local_health, "healthy", lambda _name: False)
    monkeypatch.setattr(probe, "READY_SECONDS", 0.0)
    monkeypatch.setattr(
        act.component.Component, "require_healthy", lambda one: restarts.append(f"waited for {one.name}")
    )
    monkeypatch.setattr(act.component.static_pods, "stop_sandboxes", lambda _names: None)
    running = cri.Container("1a", running=True, name="kube-apiserver", namespace="kube-system")
    monkeypatch.setattr(cri.Client, "containers", lambda _client: [running])
    monkeypatch.setattr(cri.Client, "stop_container", lambda _client, name, _grace: restarts.append(f"stop {name}"))

    def run(argv: Sequence[str], **_options: object) -> None:
        asks = kubeconfig.server((machine.directory / "kubelet.conf").read_text())
        restarts.append(" ".join([*argv, asks] if argv[1] == "start" else argv))

    runner = Runner(Programs())
    monkeypatch.setattr(runner, "run", run)
    planned = plan.plan([NEW], ENDPOINT, probe.observe(runner, []))
    act.carry_out(act.Node(runner, NEW, []), replace(planned, steps=planned.steps[4:6]))
    started = f"systemctl start kubelet https://{NEW}:6443"
    assert [step for step in restarts if "kubeops-kubelet-return" not in step] == [
        "systemctl stop kubelet", started, "waited for etcd",
        "systemctl stop kubelet", "stop 1a", started, "waited for kube-apiserver",
    ]  # fmt: skip


def test_a_certificate_keeps_what_it_says(machine: Machine, restarts: list[str]) -> None:
    act.carry_out(act.Node(RUNNER, NEW, []), plan.plan([NEW], ENDPOINT, probe.observe(RUNNER, [])))
    for name in ("apiserver", "etcd/server", "etcd/peer"):
        certificate, key = ((machine.directory / f"pki/{name}.{kind}").read_bytes() for kind in ("crt", "key"))
        leaf = issue.leaf_of(certificate)
        assert (leaf.common_name, leaf.ip_addresses, leaf.usages) == ("cp1", (OLD, "127.0.0.1", NEW), issue.USAGES)
        assert issue.same_key(key, certificate)
        assert issue.key_type(certificate) == "ecdsa-p256"
        began, ends = issue.validity(certificate)
        assert ends - began < timedelta(days=5, minutes=30)
    assert restarts
