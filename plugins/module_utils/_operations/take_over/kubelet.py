# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decisions about Kubespray's kubelet (pure). Its unit and flags are those of Kubespray's role kubernetes/node."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Sequence

from ..._core.plan import Refused
from ..._kubeadm import kubelet_flags

# kubeadm's drop-in gives the kubelet these.
_DROP_IN_FLAGS = ("bootstrap-kubeconfig", "kubeconfig", "config")
_UNIT_KEYS = ("Description", "Documentation", "EnvironmentFile", "ExecStart", "Restart", "RestartSec", "WantedBy")
# kubeadm's unit does not wait for the container runtime, which a migration may replace.
_UNIT_LINES = ("After=containerd.service", "Wants=containerd.service")
# From kubelet_systemd_wants_dependencies and kubelet_systemd_hardening, by section. They are safe on a new node too.
_KEPT_KEYS = {"Unit": ("Wants",), "Service": ("IPAddressDeny", "IPAddressAllow")}
RESERVED_CGROUPS = ("kubeReservedCgroup", "systemReservedCgroup")
# From kube_reserved and system_reserved.
_MAKES_CGROUP = re.compile(r"ExecStartPre=/bin/mkdir -p /sys/fs/cgroup/\w+(/\S+)")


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


def kept_unit(unit: str) -> str:
    """A drop-in with the unit's dependencies and IP address filter; empty if it has neither."""
    own = _own_lines(unit)
    sections = {name: [line for line in own if _key(line) in keys] for name, keys in _KEPT_KEYS.items()}
    text = "".join(f"{line}\n" for name, lines in sections.items() if lines for line in (f"[{name}]", *lines))
    return text and f"# From Kubespray's kubelet.service. New nodes get this file from a control plane node.\n{text}"


def filters_addresses(kept: str) -> bool:
    """Whether the kubelet exchanges packets only with listed addresses. kept: the text of that drop-in."""
    return bool(re.search(r"^IPAddressDeny=\S", kept, re.MULTILINE))


def _own_lines(unit: str) -> list[str]:
    lines = [found[0].strip() for found in re.finditer(r"^\w+=.*", re.sub(r"\\\n", " ", unit), re.MULTILINE)]
    return [line for line in lines if _key(line) not in _UNIT_KEYS and line not in _UNIT_LINES]


def _key(line: str) -> str:
    return line.partition("=")[0]


def kubelet_refusals(unit: str, flags: Sequence[str], cgroups: Collection[str] = ()) -> Iterator[Refused]:
    """What kubeadm's unit, the drop-ins and the flags file cannot keep. cgroups: those that a drop-in creates."""
    kept = kept_unit(unit).splitlines()
    extra = [
        line
        for line in _own_lines(unit)
        if line not in kept and not ((made := _MAKES_CGROUP.fullmatch(line)) and made[1] in cgroups)
    ]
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
