# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the package updates that a node waits for, and whether that can be known. Installs nothing."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import nullcontext
from typing import Any, TypedDict

from ..._core.runner import Runner
from . import aside, lists, newest, repositories
from .manager import of_node
from .model import Package, Wanted

# Every distribution has it, and the repositories of Kubernetes and of the container runtimes do not.
OF_EVERY_SYSTEM = "bash"
NO_SOURCE = "the node has no package source for its operating system"
RUNTIMES = ("containerd", "containerd.io", "cri-o", "docker.io", "docker-ce")


class Pending(TypedDict):
    """unknown: why packages may be incomplete. runtime: the offered versions of each installed runtime package."""

    packages: list[dict[str, Any]]
    unknown: str
    runtime: dict[str, list[str]]
    warnings: list[str]


def look(runner: Runner, keep: Sequence[str], keep_minor: Sequence[str]) -> Pending:
    """What today's lists have. Lists that cannot be refreshed still show the updates that they knew."""
    is_apt = bool(runner.which("apt-get"))
    with aside.copied(runner) if is_apt else nullcontext(runner) as reader:
        failed = lists.read(reader, repositories.of_apt() if is_apt else repositories.of_dnf(), [])
        newer = newest.upgrade(reader, keep, check_mode=True, keep_minor=keep_minor).as_result()
        manager = of_node(reader)
        installed = set(manager.observe(Wanted(tuple(map(Package, RUNTIMES)))).installed)
        installed -= {"containerd"} if "containerd.io" in installed else set()  # which provides that name
        if failed:
            unknown = f"the package lists could not be refreshed: {' '.join(' '.join(failed.splitlines()[:2]).split())}"
        else:
            unknown = "" if manager.versions(OF_EVERY_SYSTEM) else NO_SOURCE
        return {
            "packages": newer["plan"],
            "unknown": unknown,
            "runtime": {name: manager.versions(name) for name in RUNTIMES if name in installed},
            "warnings": newer["warnings"],
        }
