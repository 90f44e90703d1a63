# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refreshes the lists of all package repositories, and continues if one of them fails."""

from __future__ import annotations

import re
from collections.abc import Sequence

from ..._core.errors import KubeopsError
from ..._core.runner import Result, Runner
from . import apt, retired
from .repositories import Repository, key_setting
from .sources import location

TIMEOUT_SECONDS = 600.0
# Make apt exit with an error on transient failures, too.
APT = ("apt-get", "--quiet", "--option=APT::Update::Error-Mode=any", "--option=Acquire::Retries=3", "update")


def read(runner: Runner, repositories: Sequence[Repository], needed: Sequence[str], known: Sequence[str] = ()) -> str:
    """Return the errors, or an empty string; raises KubeopsError if a required repository failed.

    known: problems that were found earlier, to include in that error.
    """
    failed = _apt(runner) if runner.which("apt-get") else _dnf(runner, repositories)
    missing = [repository for repository in repositories if repository.name in needed and _names(failed, repository)]
    if missing:
        raise KubeopsError(
            f"the package list of {', '.join(repository.url for repository in missing)} cannot be read",
            seen="\n".join([*known, failed]),
            fix=_fix(failed, missing[0]),
        )
    return failed


def _fix(failed: str, repository: Repository) -> str:
    """sqv, which apt uses from Debian 13, rejects v3 signatures: https://github.com/kubernetes/release/issues/3869"""
    errors = re.split(r"\n(?=Err:|[WE]:)", failed)
    if any("Signature Packet v3" in error and _names(error, repository) for error in errors):
        return (
            "no key can help, because this node's apt rejects the outdated format of the repository's signature. Use "
            "the repository of a newer version, a mirror that you sign yourself, or kubeops_package_source=bundle"
        )
    setting = key_setting(repository.name)
    return f"check that the node can reach the repository. If the signature is invalid, set {setting}"


def _names(failed: str, repository: Repository) -> bool:
    """apt's errors contain the URL, and dnf's the repository name."""
    return location(repository.url) in failed or (not repository.foreign and repository.name in failed)


def _apt(runner: Runner) -> str:
    result = apt.run(runner, APT, timeout=TIMEOUT_SECONDS, check=False)
    return "" if result.rc == 0 else _complaints(result)


def _complaints(result: Result) -> str:
    """ "Err:2 https://..." and the reason below it on stdout, the rest on stderr."""
    lines = result.stdout.splitlines()
    numbers = {number + more for number, line in enumerate(lines) if line.startswith("Err:") for more in (0, 1)}
    errors = [line.strip() for number, line in enumerate(lines) if number in numbers]
    return "\n".join([*errors, *result.stderr.strip().splitlines()])


def _dnf(runner: Runner, repositories: Sequence[Repository]) -> str:
    """This collection's repositories may fail. Any other stops dnf, unless it sets skip_if_unavailable."""
    may_fail = [f"--setopt={repository.name}.skip_if_unavailable=1" for repository in repositories]
    result = runner.run(["dnf", *may_fail, *retired.dnf_options(), "makecache"], timeout=TIMEOUT_SECONDS, check=False)
    return result.stderr.strip() if result.rc != 0 or "Failed to download metadata" in result.stderr else ""
