# SPDX-License-Identifier: GPL-3.0-or-later
"""A joining node's kube-vip. The manifests are the output of kube-vip manifest pod."""

from __future__ import annotations

import socket
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host import unmanaged_pods
from ansible_collections.kubeops.cluster.plugins.module_utils._network.load_balancer import (
    kube_vip,
    kube_vip_copy,
    probe,
)

RECORDED = Path(__file__).parents[4] / "fixtures" / "kube-vip" / "0.8.0"
ARP, BGP, SERVICES = ((RECORDED / f"manifest_pod_{mode}.txt").read_text() for mode in ("arp", "bgp", "services"))
OLD, NEW, RUNNER = "192.0.2.11", "192.0.2.14", Runner(Programs())
FROM_FIELD = "valueFrom:\n        fieldRef:\n          fieldPath: spec.nodeName"
Copy = Callable[..., list[Any]]


@pytest.fixture
def copy(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Copy:
    monkeypatch.setattr(paths, "MANIFESTS", str(tmp_path))
    monkeypatch.setattr(kube_vip, "PAUSED", str(tmp_path / "paused"))
    monkeypatch.setattr(probe, "addresses", lambda _runner: {"127.0.0.1": "lo", OLD: "eth0", NEW: "ens3"})
    monkeypatch.setattr(socket, "if_nameindex", lambda: [(1, "lo"), (2, "ens3")])

    def copied(text: str, name: str = "vip.yml") -> list[Any]:
        source = tmp_path / name
        source.parent.mkdir(exist_ok=True)
        source.write_text(text)
        sent = kube_vip_copy.read(RUNNER, OLD, "cp4", NEW)
        source.unlink()
        manifests = dict(kube_vip_copy.completed(RUNNER, sent, NEW))
        for path, manifest in manifests.items():
            pod = unmanaged_pods.parse(path, manifest)
            assert path == f"{kube_vip_copy.STEM}.yml" and pod and kube_vip.of_pod(pod)
        return [yaml.safe_load(manifest) for manifest in manifests.values()]

    return copied


@pytest.mark.parametrize("name", ["vip.yml", "paused/vip.yml"])
def test_the_first_nodes_values_are_replaced(copy: Copy, name: str) -> None:
    first = ARP.replace(FROM_FIELD, "value: cp1").replace(" path: /etc/kubernetes/", " path: /etc/kubernetes/super-")
    assert "super-admin" in first
    assert copy(first, name) == [yaml.safe_load(ARP.replace(FROM_FIELD, "value: cp4").replace("eth0", "ens3"))]


def test_the_router_id_is_the_nodes_address(copy: Copy) -> None:
    assert copy(BGP) == [yaml.safe_load(BGP.replace(OLD, NEW))]


def test_a_kube_vip_for_services_is_not_copied(copy: Copy) -> None:
    assert copy(SERVICES) == []


@pytest.mark.parametrize(("old", "new"), [("eth0", "bond1"), ("/etc/kubernetes/admin.conf", "/nowhere/vip.conf")])
def test_what_the_node_lacks_is_refused(copy: Copy, old: str, new: str) -> None:
    with pytest.raises(Refusal, match=new):
        copy(ARP.replace(old, new))


@pytest.mark.parametrize("own", [False, True])
def test_install_keeps_the_nodes_own_kube_vip(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, own: bool) -> None:
    monkeypatch.setattr(kube_vip, "find", lambda: own)
    kube_vip_copy.install({str(tmp_path / "kube-vip.yaml"): ARP})
    assert [path.read_text() for path in tmp_path.glob("*")] == ([] if own else [ARP])
