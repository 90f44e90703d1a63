# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which Kubernetes versions the releases of Calico and Cilium are tested with, and on which kernels (pure).

Checked on 2027-01-08 against each release's documentation.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from ..._version.pins import Pin, newest, pin
from ..._version.version import Minor, numbers

SOURCES = {
    "Calico": "https://docs.tigera.io/calico/latest/getting-started/kubernetes/requirements",
    "Cilium": "https://docs.cilium.io/en/stable/network/kubernetes/compatibility/",
}
# By release, the first and the last minor version of Kubernetes 1.
TESTED = {
    "Calico": {
        (3, 26): (24, 28),
        (3, 27): (27, 29),
        (3, 28): (27, 30),
        (3, 29): (29, 32),
        (3, 30): (31, 35),
        (3, 31): (32, 35),
        (3, 32): (34, 36),
        (3, 33): (35, 37),
    },
    "Cilium": {
        (1, 14): (19, 27),
        (1, 15): (26, 29),
        (1, 16): (27, 30),
        (1, 17): (29, 32),
        (1, 18): (30, 33),
        (1, 19): (32, 35),
        (1, 20): (33, 36),
    },
}
# The patch release to advise for each release.
PATCHES = {
    name: tuple(newest(name.lower(), f"{major}.{minor}") for major, minor in releases)
    for name, releases in TESTED.items()
}
# https://github.com/cilium/cilium/issues/48016: from this kernel on, the agent's probe of FnSetRetval is fatal. These
# releases are the first without it (Cilium's pkg/datapath/linux/probes/probes.go). Older minor versions have no fix.
CILIUM_KERNEL = (7, 2)
CILIUM_FIXED = ("1.18.14", "1.19.8", "1.20.2")
# Manifests, Helm charts and operators all use these container names, in any namespace and from any registry.
AGENTS = {"calico-node": "Calico", "cilium-agent": "Cilium", "kube-flannel": "flannel", "weave": "Weave Net"}


@dataclass(frozen=True)
class Move:
    """An upgrade of the pod network before Kubernetes gets a minor version. to is empty if no release is known."""

    before: Minor
    origin: str
    to: str


def installed(pods: Iterable[Mapping[str, Any]]) -> list[dict[str, str]]:
    """The name, image tag and namespace of each pod network. The tag is empty for an image that has only a digest.

    pods: Pods, or DaemonSets.
    """
    found = {
        (AGENTS[container["name"]], image_tag(container["image"]), pod["metadata"]["namespace"])
        for pod in pods
        for container in pod["spec"].get("template", pod)["spec"]["containers"]
        if container.get("name") in AGENTS
    }
    return [{"name": name, "version": version, "namespace": namespace} for name, version, namespace in sorted(found)]


def cilium_versions(networks: Iterable[Mapping[str, str]]) -> list[str]:
    """Cilium's image tags among the results of installed, without a leading v. A rollout has two."""
    return sorted({network["version"].removeprefix("v") for network in networks if network["name"] == "Cilium"})


def cilium_needed(version: str, kernel: str) -> str:
    """If this version's agent exits on the kernel, the release to upgrade to; otherwise empty."""
    found = numbers(version)
    fixed = next((release for release in CILIUM_FIXED if numbers(release)[:2] >= found[:2]), "")
    exits = found[1:] and found < numbers(fixed) and numbers(kernel) >= CILIUM_KERNEL
    return newest("cilium", fixed) if exits else ""


def image_tag(image: str) -> str:
    """Empty for an image that has only a digest."""
    return image.partition("@")[0].rpartition("/")[2].partition(":")[2]


def unknown(name: str, version: str) -> str:
    """Why the table says nothing about this release; empty if it does."""
    release = numbers(version)[:2]
    if len(release) < 2:
        return f"the image of {name} has no version in its tag"
    return f"{name} {version} is newer than this collection" if release > max(TESTED[name]) else ""


def tested(name: str, version: str) -> tuple[Minor, Minor] | None:
    """The first and the last Kubernetes version; None for a release outside the table."""
    span = next((span for release, span in TESTED[name].items() if release == numbers(version)[:2]), None)
    return (Minor(1, span[0]), Minor(1, span[1])) if span else None


def published(plugin: str, kubernetes: str) -> Pin | None:
    """The manifest that the collection installs on this Kubernetes version; None for a plugin without one."""
    if plugin != "calico":
        return pin(plugin) if plugin == "flannel" else None
    span = tested("Calico", pin("calico").version)
    too_old = span is not None and () < numbers(kubernetes)[:2] < (span[0].major, span[0].minor)
    return pin("calico-previous" if too_old else "calico")


def _reaches(name: str, version: str, kubernetes: Minor) -> bool:
    span = tested(name, version)
    return span is not None and kubernetes <= span[1]


def moves(name: str, version: str, origin: Minor, target: Minor) -> Iterator[Move]:
    """The upgrades of the pod network on the way, each as late as possible.

    The new release is tested with the Kubernetes versions before and after the step. It is the oldest one that reaches
    the target, or else the one that reaches furthest.
    """
    for minor in [origin.plus(step + 1) for step in range(target.minor - origin.minor)] or [target]:
        if not _reaches(name, version, minor):
            both = (min(minor, max(origin, minor.plus(-1))), minor)
            fitting = [
                release
                for release in PATCHES[name]
                if all(release in releases_for(name, kubernetes) for kubernetes in both)
            ]
            to = next(
                (release for release in fitting if _reaches(name, release, target)), fitting[-1] if fitting else ""
            )
            yield Move(minor, version, to)
            if not to:
                return
            version = to


def releases_for(name: str, kubernetes: Minor) -> list[str]:
    """The patch releases that are tested with this Kubernetes version."""
    return [
        release for release in PATCHES[name] if (span := tested(name, release)) and span[0] <= kubernetes <= span[1]
    ]
