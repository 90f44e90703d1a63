# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the kubelet checks its fields against each other and their defaults (pure).

From pkg/kubelet/apis/config/validation/validation.go of Kubernetes, unless a rule names another file. Rules that depend
on a feature gate are left to the kubelet.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ....module_utils._kube.drain.quantities import amounts

Fields = Mapping[str, Any]
# DefaultEvictionHard in pkg/kubelet/eviction/defaults_linux.go
SIGNALS = ("memory.available", "nodefs.available", "nodefs.inodesFree", "imagefs.available", "imagefs.inodesFree")
DEFAULT_EVICTION_MEMORY = "100Mi"
CHOICES = {
    "cpuManagerPolicy": ("none", "static"),  # pkg/kubelet/cm/cpumanager/cpu_manager.go
    "memoryManagerPolicy": ("None", "Static"),  # pkg/kubelet/cm/memorymanager/memory_manager.go
    "topologyManagerPolicy": ("none", "best-effort", "restricted", "single-numa-node"),
    "topologyManagerScope": ("container", "pod"),
    "hairpinMode": ("promiscuous-bridge", "hairpin-veth", "none"),
}
HIGH, LOW = "imageGCHighThresholdPercent", "imageGCLowThresholdPercent"
_SECONDS = {"h": 3600, "m": 60, "s": 1, "ms": 0.001}


def conflicts(fields: Fields) -> Iterator[tuple[str, str]]:
    """Each problem with its fix."""
    for name, choices in CHOICES.items():
        if fields.get(name) and fields[name] not in choices:
            yield f"{name} is {fields[name]}", f"use one of {', '.join(choices)}"
    yield from ((problem, fix) for failed, problem, fix in (*_limits(fields), *_reservations(fields)) if failed)
    if fields.get("memoryManagerPolicy") == "Static" and fields.get("reservedMemory"):
        yield from _memory_sum(fields)


def _limits(fields: Fields) -> Iterator[tuple[Any, str, str]]:
    high, low = fields.get(HIGH, 85), fields.get(LOW, 80)
    yield not 0 < high <= 100, f"{HIGH} is {high}", "use a number from 1 to 100"
    yield 0 < high <= low, f"{LOW} is {low}, which is not below {HIGH}", f"add {LOW}: {max(high - 5, 0)}"
    serial = fields.get("serializeImagePulls") and fields.get("maxParallelImagePulls", 1) > 1
    yield serial, "maxParallelImagePulls is above 1, but pulls are serialized", "remove serializeImagePulls"
    yield fields.get("containerLogMaxFiles", 2) < 2, "containerLogMaxFiles is below 2", "set it to 2 or more"
    total, critical = (_seconds(fields.get(f"shutdownGracePeriod{kind}")) for kind in ("", "CriticalPods"))
    yield critical > total, "shutdownGracePeriodCriticalPods is longer than shutdownGracePeriod", "raise the latter"
    oldest, youngest = _seconds(fields.get("imageMaximumGCAge")), _seconds(fields.get("imageMinimumGCAge")) or 120
    yield 0 < oldest <= youngest, "imageMaximumGCAge is not above imageMinimumGCAge (2m by default)", "raise it"
    # ParseThresholdConfig in pkg/kubelet/eviction/helpers.go, which skips thresholds that are turned off.
    soft = [name for name, value in fields.get("evictionSoft", {}).items() if value not in ("0%", "100%")]
    for name in (signal for signal in soft if signal not in fields.get("evictionSoftGracePeriod", {})):
        yield True, f"evictionSoft has {name} without a grace period", f"add evictionSoftGracePeriod: {{{name}: 1m}}"


def _reservations(fields: Fields) -> Iterator[tuple[Any, str, str]]:
    # NewManager in pkg/kubelet/cm/cpumanager/cpu_manager.go
    cpus = [fields.get(f"{owner}Reserved", {}).get("cpu") for owner in ("kube", "system")]
    cpu = fields.get("reservedSystemCPUs") or any(re.search("[1-9]", str(amount)) for amount in cpus)
    static = fields.get("cpuManagerPolicy") == "static"
    yield static and not cpu, "the static CPU manager policy needs reserved CPU", "add kubeReserved: {cpu: 500m}"
    # NewPolicyStatic in pkg/kubelet/cm/memorymanager/policy_static.go
    memory = fields.get("memoryManagerPolicy") == "Static" and not fields.get("reservedMemory")
    fix = "add reservedMemory, with the sum of kubeReserved, systemReserved and evictionHard"
    yield memory, "the Static memory manager policy needs reserved memory", fix
    for owner in ("kube", "system"):
        cgroup = f"{owner}ReservedCgroup"
        enforced = any(str(level).startswith(f"{owner}-reserved") for level in fields.get("enforceNodeAllocatable", ()))
        yield enforced and not fields.get(cgroup), f"enforceNodeAllocatable has {owner}-reserved", f"add {cgroup}"
        both = fields.get(cgroup) and fields.get("reservedSystemCPUs")
        yield both, f"reservedSystemCPUs cannot be used with {cgroup}", "remove one of them"


def _memory_sum(fields: Fields) -> Iterator[tuple[str, str]]:
    """validateReservedMemory in pkg/kubelet/cm/memorymanager/memory_manager.go."""
    default = "evictionHard" not in fields or fields.get("mergeDefaultEvictionSettings")
    threshold = fields.get("evictionHard", {}).get("memory.available", DEFAULT_EVICTION_MEMORY if default else 0)
    parts = {name: fields.get(name, {}).get("memory") or 0 for name in ("kubeReserved", "systemReserved")}
    parts["evictionHard"] = 0 if threshold in ("0%", "100%") else threshold
    try:
        needed = sum(map(_bytes, parts.values()))
        reserved = sum(_bytes(node.get("limits", {}).get("memory", 0)) for node in fields["reservedMemory"])
    except (ArithmeticError, AttributeError, KeyError, ValueError):
        return  # a percentage depends on the machine, and other rules report invalid values
    if reserved != needed:
        terms = " + ".join(f"{name} {amount}" for name, amount in parts.items())
        problem = f"reservedMemory has {_quantity(reserved)}, but must equal {terms}"
        yield problem, f"make the memory limits in reservedMemory add up to {_quantity(needed)}"


def _bytes(quantity: Any) -> int:
    return amounts({"memory": str(quantity)})["memory"] // 1000


def _quantity(size: int) -> str:
    return str(size) if size % 2**20 else f"{size // 2**20}Mi"


def lost_thresholds(fields: Fields) -> list[str]:
    """The default signals that evictionHard lacks. An empty mapping or an explicit false is a decision."""
    given = fields.get("evictionHard")
    return (
        [name for name in SIGNALS if name not in given]
        if given and "mergeDefaultEvictionSettings" not in fields
        else []
    )


def shutdown_seconds(fields: Fields) -> float:
    """The longest delay of a shutdown: periodRequested in pkg/kubelet/nodeshutdown."""
    periods = (
        entry.get("shutdownGracePeriodSeconds", 0) for entry in fields.get("shutdownGracePeriodByPodPriority") or ()
    )
    return sum(map(float, periods)) or _seconds(fields.get("shutdownGracePeriod"))


def _seconds(duration: Any) -> float:
    return sum(float(number) * _SECONDS[unit] for number, unit in re.findall(r"([\d.]+)(ms|h|m|s)", str(duration)))
