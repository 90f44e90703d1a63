# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The upstream URL and the bundle path of each file (pure)."""

from __future__ import annotations

import io
import json
import re
import tarfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from .. import nvidia
from .manifest import WINDOWS, BundleFile, binaries
from .windows_network import programs

ETCD_PROGRAMS = ("etcd", "etcdctl", "etcdutl")
NVIDIA_ARCHS = ("amd64", "arm64")
_IMAGE = re.compile(r"^\s*(?:-\s+)?image:\s*['\"]?([^\s'\"#]+)", re.MULTILINE)


@dataclass(frozen=True)
class Upstreams:
    """Base URLs, without a slash at the end; mirrors keep the layout of the originals."""

    kubernetes: str
    crictl: str
    cni_plugins: str
    containerd: str
    runc: str
    etcd: str
    flannel: str
    nvidia: str = ""


@dataclass(frozen=True)
class Releases:
    """Versions with their v; containerd, runc, etcd and nvidia "" for none."""

    kubernetes: Sequence[str]
    crictl: str
    cni_plugins: str
    containerd: str = ""
    runc: str = ""
    etcd: str = ""
    nvidia: str = ""


@dataclass(frozen=True)
class Download:
    """`member`: the file to extract from a gzipped tar; "" for the download itself.

    `sha256`: the pinned checksum; "" if it is published at `digests`, alone or in a list with one line for each file.
    `package`: the Debian package in that tar that has the member; "" if the tar itself has it.
    """

    url: str
    path: str
    kind: str
    name: str
    version: str
    arch: str
    kubernetes: tuple[str, ...] = ()
    member: str = ""
    sha256: str = ""
    digests: str = ""
    package: str = ""

    def entry(self, data: bytes, digest: str) -> BundleFile:
        return BundleFile(self.path, self.kind, self.name, self.version, self.arch, self.kubernetes, len(data), digest)


def downloads(upstreams: Upstreams, releases: Releases, archs: Sequence[str]) -> tuple[Download, ...]:
    """All binaries and archives."""
    return tuple(download for arch in archs for download in _for_arch(upstreams, releases, arch))


def _for_arch(upstreams: Upstreams, releases: Releases, arch: str) -> Iterator[Download]:
    yield from _kubernetes(upstreams, releases, arch)
    if releases.containerd:
        yield _containerd(upstreams, releases.containerd, arch)
    if arch == WINDOWS:
        yield from _windows_network(upstreams)
        return
    cni = releases.cni_plugins
    archive = f"cni-plugins-linux-{arch}-{cni}.tgz"
    url = f"{upstreams.cni_plugins}/{cni}/{archive}"
    yield _published(url, f"cni/{cni}/{arch}/{archive}", "cni_plugins", "cni-plugins", cni, arch)
    if releases.runc:
        version = releases.runc
        url = f"{upstreams.runc}/{version}"
        path = f"runtime/runc/{version}/{arch}/runc.{arch}"
        yield Download(f"{url}/runc.{arch}", path, "runtime", "runc", version, arch, digests=f"{url}/runc.sha256sum")
    if releases.etcd:
        yield from _etcd(f"{upstreams.etcd}/{releases.etcd}", releases.etcd, arch)
    if releases.nvidia and arch in NVIDIA_ARCHS:
        yield from _nvidia(upstreams.nvidia, releases.nvidia.removeprefix("v"), arch)


def _kubernetes(upstreams: Upstreams, releases: Releases, arch: str) -> Iterator[Download]:
    """The Kubernetes binaries and crictl."""
    platform, suffix = _platform(arch)
    for version in releases.kubernetes:
        for name in sorted(binaries(arch)):
            file = f"{name}{suffix}"
            url = f"{upstreams.kubernetes}/{version}/bin/{platform.replace('-', '/')}/{file}"
            yield _published(url, f"kubernetes/{version}/{arch}/{file}", "binary", name, version, arch, (version,))
    crictl, member = releases.crictl, f"crictl{suffix}"
    url = f"{upstreams.crictl}/{crictl}/crictl-{crictl}-{platform}.tar.gz"
    yield _published(url, f"tools/crictl/{crictl}/{arch}/{member}", "tool", "crictl", crictl, arch, member=member)


def _platform(arch: str) -> tuple[str, str]:
    """The platform name in upstream URLs, and the suffix of its binaries."""
    return (arch, ".exe") if arch == WINDOWS else (f"linux-{arch}", "")


def _containerd(upstreams: Upstreams, version: str, arch: str) -> Download:
    archive = f"containerd-{version.removeprefix('v')}-{_platform(arch)[0]}.tar.gz"
    url = f"{upstreams.containerd}/{version}/{archive}"
    path = f"runtime/containerd/{version}/{arch}/{archive}"
    return Download(url, path, "runtime", "containerd", version, arch, digests=f"{url}.sha256sum")


def _windows_network(upstreams: Upstreams) -> Iterator[Download]:
    """The pod network's binaries, which have their own versions."""
    for program in programs(upstreams.flannel, upstreams.cni_plugins):
        path = f"tools/{program.name}/{program.version}/{WINDOWS}/{program.name}.exe"
        yield Download(
            program.url,
            path,
            "tool",
            program.name,
            program.version,
            WINDOWS,
            member=program.member,
            sha256=program.sha256,
        )


def _etcd(release: str, version: str, arch: str) -> Iterator[Download]:
    """The etcd binaries, which come in one archive."""
    url = f"{release}/etcd-{version}-linux-{arch}.tar.gz"
    for name in ETCD_PROGRAMS:
        path = f"tools/etcd/{version}/{arch}/{name}"
        yield Download(url, path, "tool", name, version, arch, member=name, digests=f"{release}/SHA256SUMS")


def _nvidia(base: str, version: str, arch: str) -> Iterator[Download]:
    """NVIDIA publishes only packages (hack/prepare-artifacts.sh). Their binaries need nothing but glibc 2.27."""
    release = f"{base}/v{version}/nvidia-container-toolkit_{version}"
    package = f"nvidia-container-toolkit-base_{version}-1_{arch}.deb"
    for name in nvidia.BINARIES:
        url, path = f"{release}_deb_{arch}.tar.gz", f"tools/nvidia/v{version}/{arch}/{name}"
        digests = f"{release}_checksums.txt"
        yield Download(url, path, "tool", name, f"v{version}", arch, member=name, digests=digests, package=package)


def _published(
    url: str,
    path: str,
    kind: str,
    name: str,
    version: str,
    arch: str,
    kubernetes: tuple[str, ...] = (),
    member: str = "",
) -> Download:
    return Download(url, path, kind, name, version, arch, kubernetes, member, digests=f"{url}.sha256")


def manifest(name: str, version: str, url: str, digest: str) -> Download:
    """A manifest, or the archive of a Helm chart, pinned by its digest."""
    if url.endswith(".tgz"):
        return Download(url, f"charts/{name}-{version}-{digest[:12]}.tgz", "chart", name, version, "", sha256=digest)
    path = f"manifests/{name}/{version}/{url.rsplit('/', 1)[-1]}"
    return Download(url, path, "manifest", name, version, "", sha256=digest)


def images_in(text: str) -> list[str]:
    """References of the images that a manifest's containers run."""
    return sorted(set(_IMAGE.findall(text)))


def published_digest(text: str, name: str) -> str:
    """Read a file's sha256 from a published list, or from a file with only that checksum."""
    lines = [line.split() for line in text.splitlines() if line.strip()]
    for words in lines:
        if len(words[0]) == 64 and (len(lines) == 1 or words[-1].lstrip("*").rsplit("/", 1)[-1] == name):
            return words[0].lower()
    raise ValueError(f"no sha256 checksum for {name} in {text[:80]!r}")


def image_path(reference: str, arch: str) -> str:
    return f"images/{arch}/{reference.replace('/', '_').replace(':', '_')}.tar"


def image_role(reference: str) -> str:
    """Which nodes need the image."""
    name = reference.rsplit("/", 1)[-1].split(":", maxsplit=1)[0]
    control_plane = ("kube-apiserver", "kube-controller-manager", "kube-scheduler", "etcd")
    return "control_plane" if name in control_plane else "node"


def image_id(archive_manifest: str) -> str:
    """Digest of the image's configuration, from manifest.json of a docker archive."""
    config = str(json.loads(archive_manifest)[0]["Config"])
    digest = config.rsplit("/", 1)[-1].removesuffix(".json")
    if len(digest) != 64:
        raise ValueError(f"the image configuration's file name {config!r} is not a digest")
    return f"sha256:{digest}"


def member(archive: bytes, name: str) -> bytes:
    """One regular file out of a compressed tar, by its last path component."""
    with tarfile.open(fileobj=io.BytesIO(archive), mode="r:*") as tar:
        for info in tar:
            content = tar.extractfile(info) if info.isfile() and info.name.rsplit("/", 1)[-1] == name else None
            if content is not None:
                return content.read()
    raise ValueError(f"the archive does not contain {name}")


def package_files(deb: bytes) -> bytes:
    """The tar with the files of a Debian package, which is an ar archive: see deb(5)."""
    place = len(b"!<arch>\n")
    while header := deb[place : place + 60]:
        size, place = int(header[48:58]), place + 60
        if header.startswith((b"data.tar.xz", b"data.tar.gz")):
            return deb[place : place + size]
        place += size + size % 2
    raise ValueError("the package has neither data.tar.xz nor data.tar.gz")
