# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the flags and the configuration that this node's kubelet really uses."""

from __future__ import annotations

import re

from .._core import files, paths, processes

_CONFIG = re.compile(r"--config[= ]([^\s\"']+)")


def running_flags() -> list[str]:
    """The running kubelet's flags, each as --NAME=VALUE or --NAME; empty if it is not running."""
    flags: list[str] = []
    for word in [word for pid in processes.running("kubelet")[:1] for word in processes.arguments(pid)[1:]]:
        if word.startswith("-") or not flags:
            flags.append(word)
        else:
            flags[-1] += f"={word}"
    return flags


def config() -> str:
    """The text of the kubelet's configuration file, which may not be kubeadm's if another tool installed it."""
    found = _CONFIG.findall(" ".join(running_flags()) or files.read_text(paths.KUBESPRAY_KUBELET_FLAGS) or "")
    return files.read_text(found[-1] if found else paths.KUBELET_CONFIG) or ""
