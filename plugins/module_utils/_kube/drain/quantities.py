# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Quantities of resources, and what a pod requests (pure)."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Mapping
from decimal import Decimal
from math import ceil
from typing import Any

_SUFFIX = re.compile(r"[A-Za-z]*$")
_FACTORS = {
    **{name: Decimal(1000) ** power for power, name in enumerate([*"num", "", *"kMGTPE"], -3)},
    **{f"{name}i": Decimal(1024) ** power for power, name in enumerate("KMGTPE", 1)},
}


def amounts(quantities: Mapping[str, str] | None) -> Counter[str]:
    """Convert quantities such as 250m, 1Gi and 12e6 to thousandths."""
    found: Counter[str] = Counter()
    for name, text in (quantities or {}).items():
        number = _SUFFIX.sub("", text)
        found[name] = ceil(Decimal(number) * _FACTORS[text[len(number) :]] * 1000)
    return found


def requests(spec: Mapping[str, Any]) -> Counter[str]:
    """What the scheduler reserves for a pod: PodRequests in k8s.io/component-helpers/resource/helpers.go."""
    sidecars: Counter[str] = Counter()
    starting: Counter[str] = Counter()
    for container in spec.get("initContainers", ()):
        starting |= sidecars + _requested(container)
        if container.get("restartPolicy") == "Always":
            sidecars += _requested(container)
    running = sum(map(_requested, spec.get("containers", ())), sidecars)
    return (running | starting | _requested(spec)) + amounts({**spec.get("overhead", {}), "pods": "1"})


def _requested(owner: Mapping[str, Any]) -> Counter[str]:
    return amounts(owner.get("resources", {}).get("requests"))


def is_extended(name: str) -> bool:
    """As IsExtendedResourceName in pkg/apis/core/v1/helper/helpers.go."""
    return "/" in name and "kubernetes.io/" not in name


def extended(quantities: Mapping[str, str] | None) -> dict[str, int]:
    """The extended resources among these. They are whole numbers, but the API writes 1000 as 1k."""
    found = amounts({name: text for name, text in (quantities or {}).items() if is_extended(name)})
    return {name: amount // 1000 for name, amount in found.items()}


def extended_requests(spec: Mapping[str, Any]) -> dict[str, int]:
    """The extended resources that a pod holds. The API server has copied limits without requests to the requests."""
    containers = (*spec.get("initContainers", ()), *spec.get("containers", ()))
    if not any(
        is_extended(name) for container in containers for name in container.get("resources", {}).get("requests", ())
    ):
        return {}
    return {name: amount // 1000 for name, amount in requests(spec).items() if is_extended(name)}
