# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads lists, Nodes and Pods from the Kubernetes API (pure). None stands for a missing object.

https://kubernetes.io/docs/reference/node/node-status/
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any


def items(listing: Mapping[str, Any] | None) -> list[dict[str, Any]]:
    """The objects of a list."""
    return list((listing or {}).get("items") or ())


def internal_ips(node: Mapping[str, Any] | None) -> list[str]:
    """Addresses of a Node in the cluster's network, the primary one first."""
    return [entry["address"] for entry in _status(node, "addresses") if entry["type"] == "InternalIP"]


def ready_condition(found: Mapping[str, Any] | None) -> Mapping[str, Any]:
    """The Ready condition of a Node or Pod; empty if it has none yet."""
    return next((entry for entry in _status(found, "conditions") if entry["type"] == "Ready"), {})


def is_ready(found: Mapping[str, Any] | None) -> bool:
    """Whether a Node or Pod is Ready."""
    return ready_condition(found).get("status") == "True"


def _status(found: Mapping[str, Any] | None, name: str) -> list[Mapping[str, Any]]:
    return ((found or {}).get("status") or {}).get(name) or []


def is_tolerated(taint: Mapping[str, Any], tolerations: Iterable[Mapping[str, Any]]) -> bool:
    """As ToleratesTaint in k8s.io/api/core/v1/toleration.go."""
    return any(
        each.get("effect") in (None, "", taint["effect"])
        and each.get("key") in (None, "", taint["key"])
        and (each.get("operator") == "Exists" or each.get("value", "") == taint.get("value", ""))
        for each in tolerations
    )
