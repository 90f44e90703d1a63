# SPDX-License-Identifier: GPL-3.0-or-later
"""What kubeadm is asked to generate static pods from."""

from __future__ import annotations

import json
from contextlib import nullcontext
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import static_pod
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import generate

CLUSTER = "kind: ClusterConfiguration\nkubernetesVersion: v1.36.3\n"


class Kubeadm:
    """A runner that keeps what kubeadm is given."""

    def __init__(self) -> None:
        self.argv: list[list[str]] = []
        self.documents: list[str] = []

    def run(self, argv: list[str], **_options: Any) -> Mock:
        self.argv.append(argv)
        self.documents = Path(argv[argv.index("--config") + 1]).read_text().split("---\n")
        return Mock(stdout="")


@pytest.mark.parametrize(("patches", "expected"), [("", None), ("/etc/patches", {"directory": "/etc/patches"})])
def test_patches_are_part_of_the_configuration(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, patches: str, expected: dict[str, str] | None
) -> None:
    """kubeadm 1.36: can not mix '--config' with arguments [patches]."""
    monkeypatch.setattr(generate, "admin", nullcontext)
    monkeypatch.setattr(generate.stored_configuration, "read", lambda _api: CLUSTER)
    monkeypatch.setattr(generate, "own_node_name", lambda: "cp1")
    monkeypatch.setattr(generate.paths, "RUN", str(tmp_path))
    kubeadm = Kubeadm()
    generate.from_cluster(kubeadm, "kubeadm", "v1.35.6", static_pod.StaticPod(""), patches)
    assert all("--patches" not in argv for argv in kubeadm.argv) and len(kubeadm.argv) == 2
    document = json.loads(kubeadm.documents[0])
    assert document["kind"] == "InitConfiguration"
    assert document.get("patches") == expected
    assert "kubernetesVersion: v1.35.6" in kubeadm.documents[1]


KUBELET_CONFIG = "kind: KubeletConfiguration\nresolvConf: {resolver}\nrotateCertificates: true\n"
FOUND = KUBELET_CONFIG.format(resolver="/run/systemd/resolve/resolv.conf")
SHARED = "kind: KubeletConfiguration\nrotateCertificates: true\n"


@pytest.mark.parametrize(
    ("setting", "generated", "expected"),
    [
        pytest.param({}, FOUND, SHARED, id="what kubeadm found on this machine is no setting of the cluster"),
        pytest.param({}, SHARED, SHARED, id="systemd-resolved does not run"),
        pytest.param({"resolvConf": "/run/systemd/resolve/resolv.conf"}, FOUND, FOUND, id="somebody set it"),
        pytest.param(
            {"resolvConf": "/etc/resolv.pods"},
            KUBELET_CONFIG.format(resolver="/etc/resolv.pods"),
            KUBELET_CONFIG.format(resolver="/etc/resolv.pods"),
            id="somebody set another",
        ),
    ],
)
def test_shared_kubelet_configuration(setting: dict[str, str], generated: str, expected: str) -> None:
    """systemd-resolved is a matter of each machine: another may not have that file."""
    documents = [{"kind": "ClusterConfiguration"}, {"kind": "KubeletConfiguration", **setting}]
    other = {"kubeadm-config": {"ClusterConfiguration": "resolvConf: x\n"}}
    shared = generate.shared({"kubelet-config": {"kubelet": generated}, **other}, documents)
    assert shared == {"kubelet-config": {"kubelet": expected}, **other}


@pytest.mark.parametrize(
    ("instance", "flags", "socket"),
    [
        ('containerRuntimeEndpoint: "unix:///crio.sock"\n', "--container-runtime-endpoint=unix:///old", "crio.sock"),
        ("", 'KUBELET_KUBEADM_ARGS="--container-runtime-endpoint=unix:///cri-dockerd.sock"\n', "cri-dockerd.sock"),
        ("", "", "containerd.sock"),
    ],
)
def test_a_worker_keeps_its_runtime_socket(instance, flags, socket):
    text = "containerRuntimeEndpoint: unix:///{}\nmaxPods: 9\n"
    assert generate.with_own_socket(text.format("containerd.sock"), [instance, flags]) == text.format(socket)


@pytest.mark.parametrize(
    "own", [("containerRuntimeEndpoint: /crio.sock\n", ""), ("", 'A=--container-runtime-endpoint "/crio.sock"')]
)
def test_a_socket_without_a_scheme_stays_as_written(own):
    text = "containerRuntimeEndpoint: {}\n"
    assert generate.with_own_socket(text.format("unix:///containerd.sock"), own) == text.format("/crio.sock")
