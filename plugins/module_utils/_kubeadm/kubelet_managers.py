# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which changes the kubelet's CPU and memory managers accept only without their state files (pure).

See restoreState and validateState in pkg/kubelet/cm/cpumanager and memorymanager of Kubernetes. The files record which
container has which CPUs and memory, so they may only be removed on a drained node.
"""

from __future__ import annotations

import math
import re
from collections.abc import Mapping
from decimal import Decimal
from typing import Any

from .._core import simple_yaml
from .kubelet_settings import Settings

CPU, MEMORY = "cpu_manager_state", "memory_manager_state"
POLICIES = {CPU: ("cpuManagerPolicy", "none"), MEMORY: ("memoryManagerPolicy", "None")}
FLAGS = {
    "cpuManagerPolicy": "cpu-manager-policy",
    "cpuManagerPolicyOptions": "cpu-manager-policy-options",
    "reservedSystemCPUs": "reserved-cpus",
    "kubeReserved": "kube-reserved",
    "systemReserved": "system-reserved",
    "memoryManagerPolicy": "memory-manager-policy",
    "reservedMemory": "reserved-memory",
    "podPidsLimit": "pod-max-pids",
}
STRICT = "strict-cpu-reservation"
_POLICY = re.compile(r"policyName\W+(\w+)")
_ASSIGNED = re.compile(r'[eE]ntries[\\"]+:\{[^}]')


def outdated(old: Settings, new: Settings, states: Mapping[str, str]) -> dict[str, str]:
    """The state files that must be removed, each with the reason. states: the text of those that exist, by name."""
    reasons = {name: _reason(name, old, new, text) for name, text in states.items()}
    return {name: reason for name, reason in reasons.items() if reason}


def _reason(name: str, old: Settings, new: Settings, state: str) -> str:
    field, default = POLICIES[name]
    before, after = (field_value(settings, field) or default for settings in (old, new))
    if before != after:
        # A kubelet that never started with the old settings can go back without a drain.
        return "" if after in _POLICY.findall(state) else f"{field} changes from {before} to {after}"
    if after == default:
        return ""
    if name == MEMORY:
        return (
            "reservedMemory changes" if field_value(old, "reservedMemory") != field_value(new, "reservedMemory") else ""
        )
    if _is_strict(old) != _is_strict(new):
        return f"the option {STRICT} changes"
    matters = _is_strict(new) or _ASSIGNED.search(state)
    return "the reserved CPUs change" if matters and _reserved_cpus(old) != _reserved_cpus(new) else ""


def field_value(settings: Settings, field: str) -> Any:
    """A field of the configuration, or the flag that overrides it."""
    return settings.flag(FLAGS[field]) or simple_yaml.top_level(settings.config, field)


def entry(settings: Settings, field: str, key: str) -> str:
    """One entry of a field that is a mapping; empty if it is not set."""
    value = field_value(settings, field)
    return str((value if isinstance(value, dict) else dict(re.findall(r"([^=,]+)=([^,]*)", str(value)))).get(key, ""))


def _is_strict(settings: Settings) -> bool:
    return entry(settings, "cpuManagerPolicyOptions", STRICT).lower() in ("true", "t", "1")


def _reserved_cpus(settings: Settings) -> Any:
    """Their list, or else their number, which the kubelet rounds up."""
    texts = (entry(settings, field, "cpu") for field in ("kubeReserved", "systemReserved"))
    amounts = filter(None, (re.fullmatch(r"(\d*\.?\d+)(m?)", text) for text in texts))
    total = sum(Decimal(found[1]) / (1000 if found[2] else 1) for found in amounts)
    return field_value(settings, "reservedSystemCPUs") or math.ceil(total)
