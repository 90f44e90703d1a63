# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubelet settings with which a new cluster keeps one pod from exhausting its node (pure).

The kubelet limits the cgroup of all pods to the node's capacity minus the reservations: enforceNodeAllocatableCgroups
in pkg/kubelet/cm/node_container_manager_linux.go. Without a reservation, that is the whole machine.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .._core import simple_yaml

PIDS, RESERVED = "podPidsLimit", "systemReserved"
# The Static memory manager needs this field to equal the sum of all reservations, which the user has calculated.
MEMORY_MANAGER = "reservedMemory"
# The reservation is for the kubelet, the container runtime with a dozen threads for each pod, and the system.
DEFAULTS: Mapping[str, Any] = {PIDS: 4096, RESERVED: {"memory": "512Mi", "pid": "2000"}}


def in_document(kubelet: Mapping[str, Any]) -> dict[str, Any]:
    """The defaults that a KubeletConfiguration has."""
    reserved = kubelet.get(RESERVED) or {}
    amounts = {name: amount for name, amount in DEFAULTS[RESERVED].items() if str(reserved.get(name)) == amount}
    if kubelet.get(MEMORY_MANAGER):
        amounts.pop("memory", None)
    limit = {PIDS: DEFAULTS[PIDS]} if str(kubelet.get(PIDS)) == str(DEFAULTS[PIDS]) else {}
    return {**limit, **({RESERVED: amounts} if amounts else {})}


def in_file(text: str) -> dict[str, Any]:
    """The same for the config.yaml that kubeadm has written."""
    return in_document({name: simple_yaml.top_level(text, name) for name in (*DEFAULTS, MEMORY_MANAGER)})


def without(kubelet: Mapping[str, Any], defaults: Mapping[str, Any]) -> dict[str, Any]:
    """The fields of a document, except these defaults."""
    reserved = kubelet.get(RESERVED) or {}
    amounts = {name: amount for name, amount in reserved.items() if name not in defaults.get(RESERVED, {})}
    others = {name: value for name, value in kubelet.items() if name != RESERVED and name not in defaults}
    return {**others, **({RESERVED: amounts} if amounts else {})}
