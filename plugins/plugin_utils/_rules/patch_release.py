# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Chooses the patch release for a kubeops_version that names only a minor version (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from ...module_utils._core import forms
from ...module_utils._core.errors import Refusal
from ...module_utils._version.version import KubeVersion, Minor


@dataclass(frozen=True)
class Installed:
    """A host's Kubernetes. version: of its API server, or else of its kubelet. state: absent, partial or complete."""

    host: str
    state: str
    version: KubeVersion | None = None
    kubeadm: KubeVersion | None = None


@dataclass(frozen=True)
class Choice:
    """A release, and why it was chosen."""

    version: KubeVersion
    reason: str


def minor_only(given: Any) -> Minor | None:
    """The minor version, if that is all that was given. Raises Refusal for one that has lost its trailing zero."""
    text = str(given).strip()
    if not forms.MINOR_VERSION.fullmatch(text):
        return None
    minor = Minor.parse(text)
    if minor.minor < 10:
        raise Refusal(
            f"kubeops_version is {text}, which is probably {minor}0",
            "YAML reads a version without quotes as a decimal number, and drops trailing zeros",
            f"write kubeops_version: '{minor}0'",
            rule="version.malformed",
        )
    return minor


def parsed(texts: Iterable[Any]) -> list[KubeVersion]:
    """The texts that are versions."""
    found = []
    for text in texts:
        with suppress(ValueError):
            found.append(KubeVersion.parse(text))
    return found


def newest(minor: Minor, available: Iterable[KubeVersion]) -> KubeVersion | None:
    """The newest patch release. A pre-release must be named."""
    return max((version for version in available if version.line == minor and not version.prerelease), default=None)


def present(minor: Minor, hosts: Sequence[Installed]) -> Choice | None:
    """What the cluster runs, even in another minor version; or what an interrupted creation has installed."""
    for host in sorted(hosts, key=lambda host: ("complete", "partial", "absent").index(host.state)):
        if host.state != "absent" and host.version:
            return Choice(host.version, f"{host.host} runs it")
        if (version := host.version or host.kubeadm) and version.line == minor:
            return Choice(version, f"it is installed on {host.host}")
    return None


def begun(minor: Minor, hosts: Sequence[Installed], kubelets: Sequence[KubeVersion] | None) -> Choice | None:
    """The target of an unfinished upgrade or a trial.

    hosts: the control plane nodes, which get kubeadm first. kubelets: of those to upgrade; None if unknown.
    """
    running = [host.version for host in hosts if host.state != "absent" and host.version]
    started = [*running, *(host.kubeadm for host in hosts if host.state != "absent" and host.kubeadm)]
    if not running or (target := max(started)).line != minor:
        return None
    if kubelets is None:
        return Choice(target, "the API is not responding, and the upgrade to it may be unfinished")
    return Choice(target, "the upgrade to it is unfinished") if min([*running, *kubelets]) < target else None
