# SPDX-License-Identifier: GPL-3.0-or-later
"""Where the pinned releases come from, and how to find the newest. `python3 -m tools.release_data` updates them."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from tools.collection_data import numbers

GITHUB, RAW = "https://github.com", "https://raw.githubusercontent.com"
REGISTRY = "registry.k8s.io"
# The tags and digests that this registry serves.
PROMOTED = f"{RAW}/kubernetes/k8s.io/main/{REGISTRY}/images/k8s-staging-{{}}/images.yaml"
DOWNLOAD = f"{GITHUB}/{{project}}/releases/download/{{tag}}"
MANIFEST = f"{RAW}/{{project}}/{{tag}}"
# Not a pre-release. flannel's CNI plugin counts its builds in a suffix.
_RELEASE = re.compile(r"v?\d+\.\d+(\.\d+)?(-flannel\d+)?")

# The content at a URL; None if there is none.
Download = Callable[[str], "bytes | None"]


@dataclass(frozen=True)
class Source:
    """Where a pin comes from.

    Attributes:
        project: a repository on GitHub, whose tags are the releases. For an image of REGISTRY, its staging project.
        url: of a file whose checksum is pinned.
        image: the image, without its tag.
        series: stay on this minor version.
        since: the data also gets the newest patch release of this and every later minor version.
        index: of a Helm repository. The pin also gets the checksums of all earlier releases since that minor version.
        copies: files that must repeat the version, such as a role's default.
    """

    project: str
    url: str = ""
    image: str = ""
    series: str = ""
    since: str = ""
    index: str = ""
    copies: tuple[str, ...] = ()


_CALICO = f"{MANIFEST}/manifests/calico.yaml"
SOURCES = {
    # Has long-term support until April 2028 (its RELEASES.md).
    "containerd": Source(
        "containerd/containerd",
        series="2.3",
        since="1.6",
        copies=("roles/windows_worker/meta/argument_specs.yml", "docs/details/bundle.md"),
    ),
    # The minor version in script/setup/runc-version of that containerd.
    "runc": Source("opencontainers/runc", series="1.5", since="1.1", copies=("docs/details/bundle.md",)),
    "cri-dockerd": Source("Mirantis/cri-dockerd", since="0.3"),
    # An external etcd cannot skip a minor version, and Kubernetes before 1.37 was released with 3.5 or 3.6.
    "etcd": Source(
        "etcd-io/etcd",
        series="3.6",
        since="3.4",
        copies=(
            "roles/etcd/defaults/main.yml",
            "roles/etcd/meta/argument_specs.yml",
            "roles/etcd_restore/vars/main.yml",
        ),
    ),
    "flannel": Source("flannel-io/flannel", f"{MANIFEST}/Documentation/kube-flannel.yml", since="0.22"),
    "calico": Source("projectcalico/calico", _CALICO, since="3.26"),
    # For Kubernetes before 1.35, with which Calico 3.33 is not tested.
    "calico-previous": Source("projectcalico/calico", _CALICO, series="3.32"),
    "cilium": Source(
        "cilium/cilium",
        "https://helm.cilium.io/cilium-{number}.tgz",
        since="1.14",
        index="https://helm.cilium.io/index.yaml",
        copies=("docs/cilium.md",),
    ),
    "kube-router": Source(
        "cloudnativelabs/kube-router",
        image="docker.io/cloudnativelabs/kube-router",
        copies=(
            "roles/cni/defaults/main.yml",
            "roles/cni/meta/argument_specs.yml",
            "plugins/module_utils/_network/cni/policy_manifest.py",
            "plugins/modules/network_policies.py",
        ),
    ),
    "nvidia-device-plugin": Source("NVIDIA/k8s-device-plugin", image="nvcr.io/nvidia/k8s-device-plugin"),
    "windows-flanneld": Source("flannel-io/flannel", f"{DOWNLOAD}/flanneld.exe"),
    "windows-flannel": Source("flannel-io/cni-plugin", f"{DOWNLOAD}/flannel-amd64.exe"),
    "windows-cni-plugins": Source("containernetworking/plugins", f"{DOWNLOAD}/cni-plugins-windows-amd64-{{tag}}.tgz"),
    "dns-autoscaler": Source("cpa", image=f"{REGISTRY}/cpa/cluster-proportional-autoscaler", since="1.8"),
    # Later ones watch MutatingAdmissionPolicies by default, which are stable only from Kubernetes 1.36.
    "kube-state-metrics": Source(
        "kube-state-metrics", image=f"{REGISTRY}/kube-state-metrics/kube-state-metrics", series="2.19", since="2.19"
    ),
    # 0.9 needs Kubernetes 1.34 (its README).
    "metrics-server": Source(
        "metrics-server", image=f"{REGISTRY}/metrics-server/metrics-server", series="0.8", since="0.7"
    ),
    "node-problem-detector": Source(
        "npd", image=f"{REGISTRY}/node-problem-detector/node-problem-detector", since="0.8"
    ),
}
# Nodes install these from a repository, so they have no pin.
WATCHED = {"cri-o": Source("cri-o/cri-o", since="1.29")}


def _order(tag: str) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", tag)]


def _by_minor(tags: Iterable[str]) -> dict[str, str]:
    """The newest release of each minor version, oldest first."""
    return {"{}.{}".format(*numbers(tag)): tag for tag in sorted(filter(_RELEASE.fullmatch, tags), key=_order)}


class Update:
    """One update of all pins. stale: why a pin may be behind, and could not be updated."""

    def __init__(self, download: Download, known: Mapping[str, Any]) -> None:
        self._download, self._known = cache(download), known
        self.stale: list[str] = []

    def data(self) -> dict[str, Any]:
        """The parts `pins` and `newest` of the release data."""
        pins, newest = dict(self._known["pins"]), dict(self._known["newest"])
        for name, source in {**SOURCES, **WATCHED}.items():
            digests = self._releases(source)
            releases = _by_minor(digests)
            tag = releases.get(source.series) if source.series else next(reversed(releases.values()), None)
            if not tag:
                self.stale.append(f"{name}: no release of {source.project} was found")
                continue
            if source.since:
                later = (minor for minor in releases if numbers(minor) >= numbers(source.since))
                newest[name] = {minor: releases[minor].removeprefix("v") for minor in later}
            # The checksum of a pinned release never changes: a replaced file must fail on the nodes.
            due = name in SOURCES and _order(tag) > _order(pins.get(name, {}).get("version", ""))
            if due and (found := self._pin(name, tag, digests[tag])):
                pins[name] = found
        return {"newest": dict(sorted(newest.items())), "pins": dict(sorted(pins.items()))}

    def _releases(self, source: Source) -> dict[str, str]:
        """All tags, each with the digest of its image if the source has one."""
        if not source.image.startswith(REGISTRY):
            refs = self._download(f"{GITHUB}/{source.project}.git/info/refs?service=git-upload-pack") or b""
            return dict.fromkeys(re.findall(r"refs/tags/([\w.+-]+)$", refs.decode(errors="replace"), re.MULTILINE), "")
        images = yaml.safe_load(self._download(PROMOTED.format(source.project)) or "[]")
        return {
            str(tag): digest.removeprefix("sha256:")
            for image in images
            if image["name"] == source.image.rpartition("/")[2]
            for digest, tags in image["dmap"].items()
            for tag in tags
        }

    def _pin(self, name: str, tag: str, digest: str) -> dict[str, Any] | None:
        source = SOURCES[name]
        url = source.url.format(project=source.project, tag=tag, number=tag.removeprefix("v"))
        if url:
            content = self._download(url)
            if not content:
                self.stale.append(f"{name}: {tag} is released, but {url} is not there")
                return None
            digest = hashlib.sha256(content).hexdigest()
        image = source.image and f"{source.image}:{tag}"
        fields: dict[str, Any] = {"version": tag, "url": url, "image": image, "sha256": digest}
        # Bundles that were built before have the earlier images, and running clusters the earlier charts.
        if (source.image or source.index) and (old := self._known["pins"].get(name)):
            known = {**old.get("earlier", {}), old["version"]: old.get("sha256", "")}
            earlier = {**self._charts(name, tag), **known}
            fields["earlier"] = {version: earlier[version] for version in sorted(earlier, key=_order)}
        return {key: value for key, value in fields.items() if value}

    def _charts(self, name: str, before: str) -> dict[str, str]:
        """The checksums in the source's Helm repository, by tag."""
        source = SOURCES[name]
        index = yaml.safe_load((source.index and self._download(source.index)) or "{}")
        return {
            f"v{chart['version']}": chart["digest"]
            for chart in index.get("entries", {}).get(name, ())
            if _RELEASE.fullmatch(chart["version"])
            and numbers(source.since) <= numbers(chart["version"]) < numbers(before)
        }


def mention(version: str) -> re.Pattern[str]:
    """Matches this version in a text, but not as part of another."""
    return re.compile(rf"(?<![\d.]){re.escape(version.removeprefix('v'))}(?!\.?\d)")


def update_copies(root: Path, before: Mapping[str, Any], now: Mapping[str, Any]) -> None:
    """Write the new versions into the files that repeat them. before, now: the pins."""
    for name, source in SOURCES.items():
        for path in (root / copy for copy in source.copies if before[name] != now[name]):
            text = mention(before[name]["version"]).sub(now[name]["version"].removeprefix("v"), path.read_text("utf-8"))
            path.write_text(text, encoding="utf-8")
