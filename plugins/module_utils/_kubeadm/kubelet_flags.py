# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes and removes the kubelet's flags in kubeadm-flags.env (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterable

from .._version.removals import REMOVED_FLAGS
from .._version.version import Minor

# kubeadm wrote them by itself, and only kubeadm 1.35 takes them out again: a node that goes from 1.34 to 1.36 in one
# step never meets that one (https://github.com/kubernetes/kubernetes/pull/135807).
WRITTEN_BY_KUBEADM = ("pod-infra-container-image",)


def values(flags: Iterable[str], name: str) -> list[str]:
    """Each value of a flag, in order."""
    return [flag.partition("=")[2] for flag in flags if flag.startswith(f"--{name}=")]


def command_line(flags: Iterable[str]) -> str:
    """Text that systemd splits into these flags."""
    return " ".join(re.sub(r"""([\s"'\\])""", r"\\\1", flag) for flag in flags)


def as_file(flags: Iterable[str]) -> str:
    """kubeadm-flags.env with these flags."""
    escaped = re.sub(r'(["\\])', r"\\\1", command_line(flags))
    return f'KUBELET_KUBEADM_ARGS="{escaped}"\n'


def unknown(text: str, line: Minor) -> list[str]:
    """Those of kubeadm's own flags in the file with which a kubelet of that minor does not start."""
    return [
        flag
        for flag in WRITTEN_BY_KUBEADM
        if REMOVED_FLAGS["kubelet"][flag] <= line and re.search(rf"--{flag}\b", text)
    ]


def without(text: str, flags: Iterable[str]) -> str:
    """The file without these flags and their values; everything else as it is."""
    for flag in flags:
        given = rf"""--{flag}(?:=|[ \t]+(?!-))(?:\\"[^"]*\\"|'[^']*'|"[^"\n]*"(?=\s|$)|[^\s"']*)"""
        text = re.sub(rf"[ \t]+{given}|{given}[ \t]*", "", text)
    return text
