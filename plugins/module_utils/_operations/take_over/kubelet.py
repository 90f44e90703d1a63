# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decisions about Kubespray's kubelet (pure). Its unit and flags are those of Kubespray's role kubernetes/node."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from ..._core.plan import Refused
from ..._kubeadm import kubelet_flags

# kubeadm's drop-in gives the kubelet these.
_DROP_IN_FLAGS = ("bootstrap-kubeconfig", "kubeconfig", "config")
_UNIT_KEYS = ("Description", "Documentation", "EnvironmentFile", "ExecStart", "Restart", "RestartSec", "WantedBy")
_UNIT_LINES = ("After=containerd.service", "Wants=containerd.service")


def is_bound(flags: Sequence[str], address: str) -> bool:
    """Whether the kubelet listens only on its node's first address, which no cluster-wide setting can express."""
    return address in [flag.partition("=")[2].partition(",")[0] for flag in flags if _name(flag) == "node-ip"]


def flags_file(theirs: Sequence[str], kubeadms: Sequence[str], address: str) -> str:
    """kubeadm-flags.env with Kubespray's flags. address: the field of the kubelet's configuration."""
    kept = [flag for flag in theirs if _name(flag) not in _DROP_IN_FLAGS]
    if is_bound(theirs, address) and "address" not in map(_name, kept):
        kept.append(f"--address={address}")
    replaced = {*map(_name, kept), *kubelet_flags.WRITTEN_BY_KUBEADM}
    return kubelet_flags.as_file([*(item for item in kubeadms if _name(item) not in replaced), *kept])


def kubelet_refusals(unit: str, flags: Sequence[str]) -> Iterator[Refused]:
    """What kubeadm's unit and flags file cannot keep."""
    lines = [found[0].strip() for found in re.finditer(r"^\w+=.*", unit, re.MULTILINE)]
    extra = [line for line in lines if line.partition("=")[0] not in _UNIT_KEYS and line not in _UNIT_LINES]
    if extra:
        evidence = f"the kubelet's unit has settings that would be lost: {'; '.join(extra)}"
        fix = "move them to a file in /etc/systemd/system/kubelet.service.d, and give new nodes the same file"
        yield Refused("take_over.kubelet_unit", evidence, "", fix)
    quoted = [f"--{_name(flag)}" for flag in flags if re.search(r"""["'\\]""", flag)]
    if quoted:
        evidence = f"kubeadm's file of kubelet flags cannot hold the quotes in {', '.join(quoted)}"
        yield Refused("take_over.kubelet_flags", evidence, "", "remove the quotes in /etc/kubernetes/kubelet.env")


def _name(flag: str) -> str:
    return flag.lstrip("-").partition("=")[0]
