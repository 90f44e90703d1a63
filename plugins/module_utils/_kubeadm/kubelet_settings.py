# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the flags and the configuration that this node's kubelet really uses."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from .._core import files, paths, processes
from .._host.systemd import environment


@dataclass(frozen=True)
class Settings:
    """The text of a kubelet's configuration file, and its flags, which override it."""

    config: str
    flags: Sequence[str] = ()

    def flag(self, name: str) -> str:
        """The last value of a flag; empty if it is not set."""
        return next((flag.partition("=")[2] for flag in reversed(self.flags) if flag.startswith(f"--{name}=")), "")


def with_files(texts: Mapping[str, str]) -> Settings:
    """What the kubelet would start with if kubeadm's files had these texts, by path."""
    now = {path: files.read_text(path) or "" for path in (paths.KUBELET_CONFIG, paths.KUBELET_FLAGS)}
    then = {**now, **texts}
    old, new = (environment.flags_in(contents[paths.KUBELET_FLAGS]) for contents in (now, then))
    return Settings(then[paths.KUBELET_CONFIG], [*new, *(flag for flag in running_flags() if flag not in old)])


def running_flags() -> list[str]:
    """The running kubelet's flags, each as --NAME=VALUE or --NAME; empty if it is not running."""
    pids = processes.running("kubelet")[:1]
    return environment.flags_of(word for pid in pids for word in processes.arguments(pid)[1:])


def config() -> str:
    """The text of the kubelet's configuration file, which may not be kubeadm's if another tool installed it."""
    flags = running_flags() or environment.flags_in(files.read_text(paths.KUBESPRAY_KUBELET_FLAGS) or "")
    return files.read_text(Settings("", flags).flag("config") or paths.KUBELET_CONFIG) or ""
