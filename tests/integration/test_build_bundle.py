# SPDX-License-Identifier: GPL-3.0-or-later
"""playbooks/build_bundle.yml against upstreams of the same layout on loopback: downloads, digests, manifest.

test_signatures.py covers signatures and images.
"""

from __future__ import annotations

import functools
import hashlib
import http.server
import io
import json
import platform
import shutil
import subprocess
import sys
import tarfile
import threading
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs
from ansible_collections.kubeops.cluster.plugins.module_utils._host.bundle import index
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import bundle_install
from ansible_collections.kubeops.cluster.plugins.module_utils._version.pins import pin
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.charts import chart, source
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.bundle_files import selected

from tests import helm_chart
from tests.e2e.cluster import FULL_ONLY
from tests.package_repository import Package

REPOSITORY = Path(__file__).resolve().parents[2]
CRICTL = "crictl/v1.36.0/crictl-v1.36.0-linux-amd64.tar.gz"
FLANNEL = "flannel/kube-flannel.yml"
CONTAINERD = "containerd/v2.1.4/containerd-2.1.4-linux-amd64.tar.gz"
RUNC = "runc/v1.3.0/runc.amd64"
ETCD = "etcd/v3.6.8/etcd-v3.6.8-linux-amd64.tar.gz"
CNI = "cni/v1.9.0/cni-plugins-linux-amd64-v1.9.0.tgz"
ARCHS = ("amd64", "arm64")
KUBELET = "kubernetes/v1.36.3/bin/linux/amd64/kubelet"


def archive(prefix: str = "./", /, **members: bytes) -> bytes:
    stream = io.BytesIO()
    with tarfile.open(fileobj=stream, mode="w:gz") as tar:
        for name, content in members.items():
            info = tarfile.TarInfo(prefix + name)
            info.size, info.mode = len(content), 0o755
            tar.addfile(info, io.BytesIO(content))
    return stream.getvalue()


def publish(root: Path, path: str, content: bytes, digests: str = "") -> None:
    """A file and its digest: beside it, or in a list of its directory that names another file first."""
    target = root / path
    target.parent.mkdir(parents=True, exist_ok=True)
    target.write_bytes(content)
    line = f"{hashlib.sha256(content).hexdigest()}  {target.name}\n"
    another = f"{'0' * 64}  another\n" if digests else ""
    target.with_name(digests or f"{target.name}.sha256").write_text(another + line)


@dataclass
class Upstream:
    root: Path
    url: str
    bundle: Path

    def build(self, *words: str) -> subprocess.CompletedProcess[str]:
        variables = {
            "kubeops_bundle": str(self.bundle),
            "bundle_kubernetes_versions": ["1.36.3"],
            "bundle_crictl_version": "v1.36.0",
            "bundle_cni_version": "v1.9.0",
            "bundle_kubernetes_url": f"{self.url}/kubernetes",
            "bundle_crictl_url": f"{self.url}/crictl",
            "bundle_cni_url": f"{self.url}/cni",
            "bundle_containerd_version": "v2.1.4",
            "bundle_containerd_url": f"{self.url}/containerd",
            "bundle_runc_version": "v1.3.0",
            "bundle_runc_url": f"{self.url}/runc",
            "bundle_etcd_version": "v3.6.8",
            "bundle_etcd_url": f"{self.url}/etcd",
            "bundle_manifests": [
                {
                    "name": "flannel",
                    "version": "v0.28.9",
                    "url": f"{self.url}/{FLANNEL}",
                    "sha256": hashlib.sha256(b"kind: DaemonSet\n").hexdigest(),
                }
            ],
            "bundle_images": False,
        }
        program = str(Path(sys.executable).with_name("ansible-playbook"))
        argv = [program, "-i", "localhost,", "kubeops.cluster.build_bundle", "-e", json.dumps(variables), *words]
        return subprocess.run(argv, cwd=REPOSITORY, capture_output=True, text=True, check=False)

    def manifest(self) -> dict[str, dict[str, object]]:
        document = json.loads((self.bundle / "manifest.json").read_text())
        return {entry["path"]: entry for entry in document["files"]}


@pytest.fixture
def upstream(tmp_path: Path) -> Iterator[Upstream]:
    root = tmp_path / "upstream"
    for name in ("kubeadm", "kubelet", "kubectl"):
        publish(root, f"kubernetes/v1.36.3/bin/linux/amd64/{name}", name.encode() * 100)
    publish(root, CRICTL, archive(crictl=b"crictl"))
    publish(root, CNI, archive(bridge=b"bridge", portmap=b"portmap"))
    publish(root, FLANNEL, b"kind: DaemonSet\n")
    publish(root, CONTAINERD, archive(containerd=b"containerd"), f"{Path(CONTAINERD).name}.sha256sum")
    publish(root, RUNC, b"runc", "runc.sha256sum")
    publish(root, ETCD, archive(etcd=b"etcd", etcdctl=b"etcdctl", etcdutl=b"etcdutl"), "SHA256SUMS")
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(root))
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield Upstream(root, f"http://127.0.0.1:{server.server_port}", tmp_path / "bundle")
        server.shutdown()


@FULL_ONLY
def test_a_bundle_is_built_once_and_repaired(upstream: Upstream) -> None:
    predicted = upstream.build("--check", "--diff")
    assert predicted.returncode == 0 and "+download kubernetes/v1.36.3/amd64/kubelet" in predicted.stdout
    assert not upstream.bundle.exists()

    built = upstream.build()
    assert built.returncode == 0, built.stdout
    files = upstream.manifest()
    assert sorted(str(entry["name"]) for entry in files.values()) == [
        "cni-plugins",
        "containerd",
        "crictl",
        "etcd",
        "etcdctl",
        "etcdutl",
        "flannel",
        "kubeadm",
        "kubectl",
        "kubelet",
        "runc",
    ]
    for path, entry in files.items():
        content = (upstream.bundle / path).read_bytes()
        assert (len(content), hashlib.sha256(content).hexdigest()) == (entry["size"], entry["sha256"])
    assert (upstream.bundle / "tools/crictl/v1.36.0/amd64/crictl").read_bytes() == b"crictl"

    again = upstream.build()
    assert again.returncode == 0 and "changed=0" in again.stdout

    (upstream.bundle / "kubernetes/v1.36.3/amd64/kubelet").write_bytes(b"damaged")
    repaired = upstream.build("--diff")
    assert "changed=1" in repaired.stdout and repaired.stdout.count("+download") == 1
    assert (upstream.bundle / "kubernetes/v1.36.3/amd64/kubelet").read_bytes() == b"kubelet" * 100


def test_a_download_that_is_not_what_was_published_is_refused(upstream: Upstream) -> None:
    (upstream.root / KUBELET).write_bytes(b"something else")
    done = upstream.build()
    assert done.returncode != 0 and "does not match its checksum" in done.stdout
    assert not (upstream.bundle / "kubernetes/v1.36.3/amd64/kubelet").exists()
    assert "kubernetes/v1.36.3/amd64/kubelet" not in upstream.manifest()


@FULL_ONLY
def test_programs_for_windows_are_pinned(upstream: Upstream) -> None:
    windows = ("-e", '{"bundle_archs": ["amd64", "windows-amd64"], "bundle_cni_version": "v1.9.1"}')
    refused = upstream.build(*windows, "-e", "bundle_containerd_version=")
    assert refused.returncode != 0 and "set bundle_containerd_version" in refused.stdout
    assert not upstream.bundle.exists()

    programs = ("kubeadm", "kubelet", "kubectl", "kube-proxy", "kube-log-runner")
    for name in programs:
        publish(upstream.root, f"kubernetes/v1.36.3/bin/windows/amd64/{name}.exe", name.encode())
    publish(upstream.root, CNI.replace("v1.9.0", "v1.9.1"), archive(bridge=b"bridge"))
    publish(upstream.root, CRICTL.replace("linux", "windows"), archive(**{"crictl.exe": b"crictl"}))
    runtime = CONTAINERD.replace("linux", "windows")
    publish(upstream.root, runtime, archive(containerd=b"containerd"), f"{Path(runtime).name}.sha256sum")
    publish(upstream.root, pin("windows-flanneld").url.removeprefix("https://github.com/"), b"another program")
    built = upstream.build(*windows, "-e", f"bundle_flannel_url={upstream.url}/flannel-io")
    assert built.returncode != 0 and "flanneld.exe does not match its checksum" in built.stdout
    found = {
        (entry["kind"], entry["name"]) for entry in upstream.manifest().values() if "windows" in str(entry["arch"])
    }
    assert found == {("tool", "crictl"), ("runtime", "containerd"), *(("binary", name) for name in programs)}


def installed(bundle: Path, directory: Path, machine: str, monkeypatch: pytest.MonkeyPatch) -> Path:
    """Where a node with this processor has the programs of the bundle."""
    monkeypatch.setattr(platform, "machine", lambda: machine)
    monkeypatch.setattr(index, "PATH", str(directory / machine / "installed.json"))
    given = {"bundle": str(bundle), "kubernetes_version": "1.36.3", "kinds": ["binary", "tool", "cni_plugins"]}
    places = {name: str(directory / machine) for name in ("bin_dir", "cni_bin_dir")}
    params = {**{name: one.get("default") for name, one in bundle_install.OPTIONS.items()}, **given, **places}
    files = selected(params)
    params["files"] = [file.as_dict() for file in files]
    params["sources"] = {file.path: str(bundle / file.path) for file in files}
    call = cast(Any, SimpleNamespace(params=params, check_mode=False, get_bin_path=Programs().get_bin_path))
    assert bundle_install.run(call)["changed"]
    return directory / machine


@FULL_ONLY
def test_each_node_gets_the_files_of_its_architecture(
    upstream: Upstream, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Out of one bundle for two."""
    for name in ("kubeadm", "kubelet", "kubectl"):
        publish(upstream.root, f"kubernetes/v1.36.3/bin/linux/arm64/{name}", b"for arm64")
    publish(upstream.root, CRICTL.replace("amd64", "arm64"), archive(crictl=b"for arm64"))
    publish(upstream.root, CNI.replace("amd64", "arm64"), archive(bridge=b"for arm64"))
    runtime = CONTAINERD.replace("amd64", "arm64")
    publish(upstream.root, runtime, archive(containerd=b"for arm64"), f"{Path(runtime).name}.sha256sum")
    (upstream.root / RUNC.replace("amd64", "arm64")).write_bytes(b"for arm64")
    with (upstream.root / RUNC).with_name("runc.sha256sum").open("a") as digests:
        digests.write(f"{hashlib.sha256(b'for arm64').hexdigest()}  runc.arm64\n")
    built = upstream.build("-e", '{"bundle_archs": ["amd64", "arm64"], "bundle_etcd_version": ""}')
    assert built.returncode == 0, built.stdout
    kinds = {
        arch: {(e["kind"], e["name"]) for e in upstream.manifest().values() if e["arch"] == arch} for arch in ARCHS
    }
    assert kinds["amd64"] == kinds["arm64"] and len(kinds["amd64"]) == 7

    for machine, ours in (("aarch64", True), ("x86_64", False)):
        there = installed(upstream.bundle, tmp_path, machine, monkeypatch)
        found = [(there / name).read_bytes() == b"for arm64" for name in ("kubelet", "crictl", "bridge")]
        assert found == [ours] * 3
    with pytest.raises(KubeopsError, match=r"no cni-plugins, crictl, kubeadm, .* s390x.*Seen: .* amd64, arm64"):
        installed(upstream.bundle, tmp_path, "s390x", monkeypatch)


@FULL_ONLY
def test_a_version_that_is_not_there_is_named(upstream: Upstream) -> None:
    (upstream.root / KUBELET).unlink()
    done = upstream.build()
    assert done.returncode != 0 and f"cannot download {upstream.url}/{KUBELET}" in done.stdout


@FULL_ONLY
def test_a_manifest_that_is_not_the_pinned_one_is_refused(upstream: Upstream) -> None:
    (upstream.root / FLANNEL).write_text("kind: Secret\n")
    done = upstream.build()
    assert done.returncode != 0 and f"{upstream.url}/{FLANNEL} does not match its checksum" in done.stdout


@FULL_ONLY
@helm_chart.with_helm
def test_a_chart_is_found_in_the_bundle_by_its_checksum(upstream: Upstream) -> None:
    packaged = helm_chart.archive(upstream.root)
    pod = {"kind": "Pod", "spec": {"containers": [{"image": f"example.com/web:v1@sha256:{'0' * 64}"}]}}
    entry = {"name": "web", "namespace": "web", "version": "1.0.0", "sha256": source.digest(packaged)}
    added = {**entry, "chart": str(packaged), "values": {"extra": [pod]}, "images": ["busybox"]}
    done = upstream.build("-v", "-e", json.dumps({"kubeops_extra_addons": [added]}))
    assert done.returncode == 0, done.stdout
    assert pod["spec"]["containers"][0]["image"] in done.stdout and "docker.io/library/busybox:latest" in done.stdout
    for origin in ({"chart": "greeter", "repository": upstream.url}, {"chart": "bundle:greeter"}):
        found = source.package(chart.parse({**entry, **origin}, "the test"), str(upstream.bundle), str, offline=True)
        assert found.path.parent == upstream.bundle / "charts"


@FULL_ONLY
def test_addons_are_named_as_people_type_them(upstream: Upstream) -> None:
    typed = upstream.build("--check", "-e", "kubeops_extra_addons=metrics-server,dns-autoscaler")
    assert typed.returncode == 0, typed.stdout
    wrong = upstream.build("-e", "kubeops_extra_addons=metrics-server,autoscaler")
    assert wrong.returncode != 0 and "'autoscaler' is not a known add-on" in wrong.stdout, wrong.stdout
    assert not upstream.bundle.exists()


@FULL_ONLY
def test_images_of_addons_are_for_all_nodes(upstream: Upstream, monkeypatch: pytest.MonkeyPatch) -> None:
    """skopeo is a script here, which copies the same archive for every image."""
    for arch in ARCHS:
        publish(upstream.root, f"kubernetes/v1.36.3/bin/linux/{arch}/kubeadm", b"#!/bin/sh\n")
    image, skopeo = upstream.root / "image.tar", upstream.root / "skopeo"
    image.write_bytes(archive("", **{"manifest.json": json.dumps([{"Config": f"{'0' * 64}.json"}]).encode()}))
    skopeo.write_text(f'#!/bin/sh\ncp {image} "$(echo "$7" | cut -d: -f2)"\n')
    skopeo.chmod(0o755)
    monkeypatch.setenv("PATH", str(upstream.root), prepend=":")
    done = upstream.build("-e", json.dumps({"bundle_images": True, "kubeops_extra_addons": ["dns-autoscaler"]}))
    assert done.returncode == 0, done.stdout
    for_nodes = [entry["name"] for entry in upstream.manifest().values() if entry.get("role") == "node"]
    assert for_nodes == [pin("kube-router").image, pin("dns-autoscaler").image]


@pytest.mark.skipif(not shutil.which("dpkg-deb"), reason="needs dpkg-deb")
def test_nvidias_binaries_come_out_of_its_package(upstream: Upstream, tmp_path: Path) -> None:
    names = ("nvidia-cdi-hook", "nvidia-container-runtime", "nvidia-ctk")
    Package("base", "1", {f"usr/bin/{name}": name for name in names}).build(tmp_path)
    packages = {"nvidia-container-toolkit-base_1.20.0-1_amd64.deb": (tmp_path / "base_1_all.deb").read_bytes()}
    release = "nvidia-container-toolkit_1.20.0"
    content = archive("release-v1.20.0-stable/packages/ubuntu18.04/amd64/", **packages)
    publish(upstream.root, f"nvidia/v1.20.0/{release}_deb_amd64.tar.gz", content, f"{release}_checksums.txt")

    built = upstream.build("-e", f"bundle_nvidia_version=v1.20.0 bundle_nvidia_url={upstream.url}/nvidia")

    assert built.returncode == 0, built.stdout
    files = selected({"bundle": upstream.bundle, "kubernetes_version": "1.36.3", "kinds": ["tool"], "tools": names})
    assert {file.name: (upstream.bundle / file.path).read_text() for file in files} == {name: name for name in names}
