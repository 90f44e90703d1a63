# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which Kubernetes versions the releases of Calico and Cilium are tested with (pure).

Checked on 2026-12-26 against each release's documentation.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from ..._version.version import Minor, numbers

SOURCES = {
    "Calico": "https://docs.tigera.io/calico/latest/getting-started/kubernetes/requirements",
    "Cilium": "https://docs.cilium.io/en/stable/network/kubernetes/compatibility/",
}
# By release, the first and the last minor version of Kubernetes 1.
TESTED = {
    "Calico": {
        (3, 28): (27, 30),
        (3, 29): (29, 32),
        (3, 30): (31, 35),
        (3, 31): (32, 35),
        (3, 32): (34, 36),
    },
    "Cilium": {
        (1, 18): (30, 33),
        (1, 19): (32, 35),
        (1, 20): (33, 36),
    },
}
# Manifests, Helm charts and operators all use these container names, in any namespace and from any registry.
AGENTS = {"calico-node": "Calico", "cilium-agent": "Cilium"}


def installed(pods: Iterable[Mapping[str, Any]]) -> list[dict[str, str]]:
    """The name and image tag of each running pod network. The tag is empty for an image that has only a digest."""
    found = {
        (AGENTS[container["name"]], container["image"].partition("@")[0].rpartition("/")[2].partition(":")[2])
        for pod in pods
        for container in pod["spec"]["containers"]
        if container.get("name") in AGENTS
    }
    return [{"name": name, "version": version} for name, version in sorted(found)]


def problem(name: str, version: str, kubernetes: Minor) -> str:
    """Why this release is not known to support this Kubernetes version; empty if it does."""
    release, known = numbers(version)[:2], TESTED[name]
    if len(release) < 2:
        return f"the image of {name} has no version in its tag, so support for Kubernetes {kubernetes} was not checked"
    if release < min(known):
        return f"{name} {version} is end of life, and is not tested with Kubernetes {kubernetes}"
    tested = next((span for one, span in known.items() if one == release), None)
    if tested is None:
        return f"{name} {version} is newer than this collection, so support for Kubernetes {kubernetes} was not checked"
    first, last = (Minor(1, minor) for minor in tested)
    if first <= kubernetes <= last:
        return ""
    return f"{name} {version} is tested with Kubernetes {first} to {last}, but not with {kubernetes}"


def releases_for(name: str, kubernetes: Minor) -> list[str]:
    """The releases that are tested with this Kubernetes version."""
    return [
        f"{major}.{minor}"
        for (major, minor), (first, last) in TESTED[name].items()
        if Minor(1, first) <= kubernetes <= Minor(1, last)
    ]
