# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the files of a bundle come from."""

from __future__ import annotations

from ansible_collections.kubeops.cluster.plugins.module_utils._host.bundle.upstream import (
    Releases,
    Upstreams,
    downloads,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._version.pins import pin

SOURCES = ("kubernetes", "crictl", "cni", "containerd", "runc", "etcd", "flannel")
UPSTREAMS = Upstreams(*(f"https://{name}" for name in SOURCES))
RELEASES = Releases(("v1.36.3",), "v1.36.0", "v1.9.0")


def test_etcd_s_programs_are_of_one_archive_whose_digest_is_published() -> None:
    wanted = downloads(UPSTREAMS, Releases(*vars(RELEASES).values()), ("amd64",))
    assert [each for each in wanted if "etcd" in each.path] == []
    releases = Releases(RELEASES.kubernetes, RELEASES.crictl, RELEASES.cni_plugins, etcd="v3.6.8")
    found = [each for each in downloads(UPSTREAMS, releases, ("amd64", "arm64")) if each.path.startswith("tools/etcd/")]
    assert [each.path for each in found if each.arch == "arm64"] == [
        f"tools/etcd/v3.6.8/arm64/{name}" for name in ("etcd", "etcdctl", "etcdutl")
    ]
    assert all(
        (each.kind, each.member, each.name) == ("tool", each.name, each.path.rpartition("/")[2]) for each in found
    )
    assert {each.url for each in found} == {
        f"https://etcd/v3.6.8/etcd-v3.6.8-linux-{arch}.tar.gz" for arch in ("amd64", "arm64")
    }
    assert {each.digests for each in found} == {"https://etcd/v3.6.8/SHA256SUMS"}


def test_windows_nodes_get_programs_of_their_own_beside_those_of_linux() -> None:
    flanneld, flannel, cni = (pin(f"windows-{name}").version for name in ("flanneld", "flannel", "cni-plugins"))
    releases = Releases(RELEASES.kubernetes, "v1.36.0", "v1.9.0", "v2.3.4", "v1.3.0", "v3.6.8")
    wanted = downloads(UPSTREAMS, releases, ("amd64", "windows-amd64"))
    assert [each for each in wanted if each.arch == "amd64"] == list(downloads(UPSTREAMS, releases, ("amd64",)))
    found = {each.path: each for each in wanted if each.arch == "windows-amd64"}
    kubernetes = [f"{name}.exe" for name in ("kube-log-runner", "kube-proxy", "kubeadm", "kubectl", "kubelet")]
    assert {path: each.url for path, each in found.items()} == {
        **{
            f"kubernetes/v1.36.3/windows-amd64/{name}": f"https://kubernetes/v1.36.3/bin/windows/amd64/{name}"
            for name in kubernetes
        },
        "tools/crictl/v1.36.0/windows-amd64/crictl.exe": "https://crictl/v1.36.0/crictl-v1.36.0-windows-amd64.tar.gz",
        "runtime/containerd/v2.3.4/windows-amd64/containerd-2.3.4-windows-amd64.tar.gz": (
            "https://containerd/v2.3.4/containerd-2.3.4-windows-amd64.tar.gz"
        ),
        f"tools/flanneld/{flanneld}/windows-amd64/flanneld.exe": (
            f"https://flannel/flannel/releases/download/{flanneld}/flanneld.exe"
        ),
        f"tools/flannel/{flannel}/windows-amd64/flannel.exe": (
            f"https://flannel/cni-plugin/releases/download/{flannel}/flannel-amd64.exe"
        ),
        **{
            f"tools/{name}/{cni}/windows-amd64/{name}.exe": f"https://cni/{cni}/cni-plugins-windows-amd64-{cni}.tgz"
            for name in ("win-overlay", "host-local")
        },
    }
    assert all(each.sha256 or each.digests for each in found.values())
    assert found["tools/crictl/v1.36.0/windows-amd64/crictl.exe"].member == "crictl.exe"
