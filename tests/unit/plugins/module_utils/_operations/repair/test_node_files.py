# SPDX-License-Identifier: GPL-3.0-or-later
"""Comparisons of a node's files, with manifests that kubeadm wrote."""

import hashlib
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._host.bundle import index
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import static_pod
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import config
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.repair import act, installed, model, wanted

RECORDED = Path(__file__).parents[4] / "fixtures" / "kubeadm"
ETCD, API_SERVER = ((RECORDED / f"{name}.yaml").read_text() for name in ("1.36.3/etcd", "1.33.4/kube-apiserver"))
ADDRESS = static_pod.parse(API_SERVER).argument("advertise-address")


def with_flag(manifest, flag):
    return manifest.replace("    - kube-apiserver\n", f"    - kube-apiserver\n    - {flag}\n")


def test_comments_and_line_ends_are_no_difference():
    assert wanted.differing_lines("# edited\n" + ETCD.replace("\n", "\r\n"), ETCD) == []


@pytest.mark.parametrize("flag", ["--client-secret=hunter2", "--x-token=hunter2", "--url=https://me:hunter2@localhost"])
def test_a_differing_line_shows_no_secret(flag):
    (line,) = wanted.differing_lines(with_flag(API_SERVER, flag), API_SERVER)
    assert flag.partition("=")[0] in line
    assert "hunter2" not in line


@pytest.mark.parametrize(
    "flag", [f"--oidc-issuer-url=https://{ADDRESS}1", "--cluster-signing-cert-file=/etc/kubernetes/pki/ca-signing.crt"]
)
def test_flags_that_were_added_on_a_healthy_peer_are_kept(flag):
    own = API_SERVER.replace(ADDRESS, "127.0.0.9")
    peer = {"name": "cp1", "manifests": {"kube-apiserver": with_flag(API_SERVER, flag)}}
    assert wanted.like_peer("kube-apiserver", own, peer, config.Node(name="cp2", ip="127.0.0.9")) == with_flag(
        own, flag
    )


def test_etcd_never_goes_back_to_the_data_from_before_a_manual_restore(tmp_path):
    old, restored, typo = (ETCD.replace("path: /var/lib/etcd\n", f"path: {tmp_path}/{name}\n") for name in "abc")
    for name in "ab":
        (tmp_path / name / "member").mkdir(parents=True)
    assert "uses the data in" in wanted.etcd_obstacle(restored, old, True)
    assert "no etcd data" in wanted.etcd_obstacle("", typo, True)
    assert wanted.etcd_obstacle(typo, old, True) == ""


@pytest.mark.parametrize("algorithm", ["md5", "sha256"])
def test_a_changed_binary_is_found_and_never_passed_on(tmp_path, algorithm):
    path = tmp_path / "bin" / "runc"
    path.parent.mkdir()
    path.write_bytes(b"\x7fELF good")
    path.chmod(0o755)
    recorded = {str(path): hashlib.new(algorithm, path.read_bytes()).hexdigest()}
    assert list(installed.changes(recorded, [model.RUNTIME])) == []
    path.write_bytes(b"\x7fELF evil")
    (found,) = installed.changes(recorded, [model.RUNTIME])
    assert act.export(found) == {}
    path.write_bytes(b"\x7fELF good")
    assert act.export(found)[str(path)]["mode"] == 0o755


@pytest.mark.parametrize(("name", "kept"), [("cp1", False), ("cp2", True)])
def test_a_node_is_no_model_for_its_own_scheduler(name, kept):
    generated = API_SERVER.replace("kube-apiserver", "kube-scheduler")
    edited = with_flag(API_SERVER, "--leader-elekt=true").replace("kube-apiserver", "kube-scheduler")
    peer = {"name": "cp1", "manifests": {"kube-apiserver": API_SERVER, "kube-scheduler": edited}}
    assert ("elekt" in wanted.like_peer("kube-scheduler", generated, peer, config.Node(name=name, ip=ADDRESS))) is kept


@pytest.mark.parametrize(("value", "kept"), [("true", True), ("ture", False)])
def test_default_flags_survive_a_repair_without_a_peer(value: str, kept: bool) -> None:
    live = f"spec:\n  containers:\n  - command:\n    - kube-apiserver\n    - --shutdown-send-retry-after={value}\n"
    own = {"name": "v", "value": "2"}
    found = wanted.with_shutdown_flags({"kind": "ClusterConfiguration", "apiServer": {"extraArgs": [own]}}, live)
    assert found["apiServer"]["extraArgs"] == [own, *([{"name": "shutdown-send-retry-after", "value": "true"}] * kept)]


@pytest.mark.parametrize(("content", "differs"), [(b"#!old", False), (b"#!newer", False), (b"#!edited by hand", True)])
def test_a_binary_that_an_upgrade_has_copied_is_intact(content, differs, tmp_path, monkeypatch):
    kubelet = tmp_path / "bin/kubelet"
    kubelet.parent.mkdir()
    kubelet.write_bytes(content)
    kubelet.chmod(0o755)
    known = {
        path: index.Known(index.Fingerprint(1, len(text), 1, 1), hashlib.sha256(text).hexdigest())
        for path, text in {str(kubelet): b"#!old", "/var/lib/kubeops/releases/v1.36.3/kubelet": b"#!newer"}.items()
    }
    (tmp_path / "index").write_text(index.Index(known).dumps())
    monkeypatch.setattr(index, "PATH", str(tmp_path / "index"))
    monkeypatch.setattr(installed, "DPKG", str(tmp_path))
    checksums = installed.recorded(SimpleNamespace(which=lambda name: None), [])
    assert [one.path for one in installed.changes(checksums, [model.KUBELET])] == [str(kubelet)] * differs
