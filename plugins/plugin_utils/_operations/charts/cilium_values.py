# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the values of a running Cilium relate to the inventory's (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ....module_utils._core.errors import Refusal
from ....module_utils._core.mappings import leaves, merge, nested, without
from .chart import numbers
from .release import Release

Values = Mapping[str, Any]

VARIABLE = "kubeops_cilium"
# In the inventory, this stands for a value that only the release has, because it is secret.
KEPT = "(as in the cluster)"
ENDPOINT = ("k8sServiceHost", "k8sServicePort")
COMPATIBILITY = "upgradeCompatibility"
# Cilium cannot translate a Service's address at a socket in a sandbox (Cilium's
# Documentation/network/kubernetes/kubeproxy-free.rst).
HOST_SOCKETS_ONLY = ("socketLB", "hostNamespaceOnly")
# What the chart's templates/cilium-configmap.yaml assumes if its values.yaml has nothing.
_POOL = "cluster-pool"
_ASSUMED = {"ipam": {"mode": _POOL}, "kubeProxyReplacement": False}


def in_effect(live: Release, values: Values) -> dict[str, Any]:
    """These values over the defaults of the release's chart."""
    return merge(merge(_ASSUMED, live.defaults), values)


def ipam_mode(live: Release, values: Values) -> str:
    """The IP address management that these values select."""
    return str(leaves(in_effect(live, values)).get(("ipam", "mode")) or _POOL)


def is_on(value: Any) -> bool:
    """The chart takes Booleans as strings, too. Before 1.16, kubeProxyReplacement could be strict."""
    return str(value).lower() in ("true", "strict")


def differing(live: Release, values: Values) -> list[tuple[str, ...]]:
    """The paths at which these values would change the release. Repeating a default changes nothing."""
    old, new = (
        {path: str(value).lower() if isinstance(value, bool) else value for path, value in flat.items()}
        for flat in (leaves(in_effect(live, given)) for given in (live.values, values))
    )
    return [path for path in {**old, **new} if old.get(path) != new.get(path)]


def compatibility(live: Release | None, version: str) -> dict[str, str]:
    """The first installed minor version, whose defaults stay (Cilium's Documentation/operations/upgrade.rst).

    The release records it with its first minor upgrade. One that others upgraded without it has its version's defaults.
    """
    if live is None:
        return {}
    installed = numbers(live.version)[:2]
    first = "{}.{}".format(*installed) if installed and installed < numbers(version)[:2] else ""
    recorded = live.values.get(COMPATIBILITY) or first
    return {COMPATIBILITY: recorded} if recorded else {}


def socket_scope(live: Release | None) -> dict[str, Any]:
    """HOST_SOCKETS_ONLY outlasts the inventory's last sandbox, because a change restarts every agent."""
    value = leaves(live.values).get(HOST_SOCKETS_ONLY) if live else None
    return nested({HOST_SOCKETS_ONLY: value}) if is_on(value) else {}


def kept(values: Values) -> list[tuple[str, ...]]:
    """The paths of the values that only the release has."""
    return [path for path, value in leaves(values).items() if value == KEPT]


def completed(values: Values, live: Release | None) -> dict[str, Any]:
    """With the release's values in place of KEPT. Raises Refusal if it lacks one."""
    paths, present = kept(values), leaves(live.values if live else {})
    if lacking := [".".join(path) for path in paths if path not in present]:
        raise Refusal(
            f"{VARIABLE} refers to values that the cluster does not have",
            f"{', '.join(lacking)}: {KEPT}",
            "write these values into the inventory with Ansible Vault, or remove them",
            rule="network.cilium",
        )
    return merge(without(values, paths), nested({path: present[path] for path in paths}))
