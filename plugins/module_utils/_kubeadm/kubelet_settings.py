# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the flags and the configuration that this node's kubelet really uses."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass

from .._core import files, paths, processes

_CONFIG = re.compile(r"--config[= ]([^\s\"']+)")


@dataclass(frozen=True)
class Settings:
    """The text of a kubelet's configuration file, and its flags, which override it."""

    config: str
    flags: Sequence[str] = ()

    def flag(self, name: str) -> str:
        """The last value of a flag; empty if it is not set."""
        return next((one.partition("=")[2] for one in reversed(self.flags) if one.startswith(f"--{name}=")), "")


def with_files(texts: Mapping[str, str]) -> Settings:
    """What the kubelet would start with if kubeadm's files had these texts, by path."""
    now = {path: files.read_text(path) or "" for path in (paths.KUBELET_CONFIG, paths.KUBELET_FLAGS)}
    then = {**now, **texts}
    old, new = (_joined(one[paths.KUBELET_FLAGS].partition("=")[2].strip().strip('"').split()) for one in (now, then))
    return Settings(then[paths.KUBELET_CONFIG], [*new, *(flag for flag in running_flags() if flag not in old)])


def running_flags() -> list[str]:
    """The running kubelet's flags, each as --NAME=VALUE or --NAME; empty if it is not running."""
    return _joined(word for pid in processes.running("kubelet")[:1] for word in processes.arguments(pid)[1:])


def _joined(words: Iterable[str]) -> list[str]:
    flags: list[str] = []
    for word in words:
        if word.startswith("-") or not flags:
            flags.append(word)
        else:
            flags[-1] += f"={word}"
    return flags


def config() -> str:
    """The text of the kubelet's configuration file, which may not be kubeadm's if another tool installed it."""
    found = _CONFIG.findall(" ".join(running_flags()) or files.read_text(paths.KUBESPRAY_KUBELET_FLAGS) or "")
    return files.read_text(found[-1] if found else paths.KUBELET_CONFIG) or ""
