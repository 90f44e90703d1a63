# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds each node's own kubelet settings to an adopted inventory (pure).

A kubelet's /configz includes the defaults of its version. To tell those from settings, it is compared with that of the
control plane node that responded, whose configuration file is known.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ....module_utils._core.finding import some
from ....module_utils._version.version import numbers
from ..._inventory.adoption import Adopted, Setting, Values, holds_secret
from ..._inventory.schema import NODE_KUBELET
from ..._inventory.stored_fields import FOUND_RESOLVER
from ..._rules.inventory.rules_pools import SET_BY
from .carried_kubelet import KUBELET_DEFAULTS, RESOLVERS

# Flags or the kubelet itself usually set these for each node.
NOT_COPIED = (
    *SET_BY, "apiVersion", "kind", "address", "logging", "providerID", "registerWithTaints", "tlsCertFile",
    "tlsPrivateKeyFile",
)  # fmt: skip
# Only keeps the inventory short: any other default is written out, with the same effect.
DEFAULTS = {**KUBELET_DEFAULTS, "cpuManagerPolicy": "none", "memoryManagerPolicy": "None", "failSwapOn": True}


def added(found: Adopted, seen: Values, cluster: Values) -> Adopted:
    """seen: as adoption_probe returns it. cluster: the KubeletConfiguration that the cluster stores."""
    # Kubespray's kubelets do not read kubeadm's file. take_over_cluster carries their settings over.
    running = {} if seen.get("kubespray") else seen.get("kubelets", {})
    minors = {node["name"]: numbers(node["version"])[:2] for node in seen["nodes"]}
    reference = running.get(seen["node"])
    own = {
        name: _settings(config, reference, seen["own_kubelet_fields"], cluster)
        for name, config in running.items()
        if config and reference and minors[name] == minors[seen["node"]]
    }
    missing = [name for name in running if name not in own or holds_secret(own[name])]
    variables = {name: {NODE_KUBELET: fields} for name, fields in own.items() if fields and name not in missing}
    groups = {
        group: {name: {**values, **variables.get(name, {})} for name, values in hosts.items()}
        for group, hosts in found.groups.items()
    }
    comment = (
        f"Not written: {NODE_KUBELET} of {some(missing)}. A kubelet did not respond, has another minor version, or has "
        "credentials in its settings. create_cluster --check --diff shows the settings that these nodes would lose."
    )
    return Adopted(groups, [*([Setting("", None, comment)] if missing else []), *found.settings])


def _settings(config: Values, reference: Values, overridden: list[str], cluster: Values) -> dict[str, Any]:
    """overridden: the fields for which the reference does not have the cluster's value."""
    differing = {name for name in {*config, *reference} if config.get(name) != reference.get(name)}
    # kubeadm chooses a node's resolver only if the cluster has none of its own.
    chosen = config.get("resolvConf") in RESOLVERS and cluster.get("resolvConf") in (None, FOUND_RESOLVER)
    resolver = ["resolvConf"] if chosen else []
    names = differing.union(overridden) - {*NOT_COPIED, *resolver}
    # kubeadm stores a duration that is not set as 0s.
    shared = {**DEFAULTS, **{name: value for name, value in cluster.items() if value != "0s"}}
    before, after = ({name: side[name] for name in names if name in side} for side in (shared, config))
    return _merge_patch(before, after)


def _merge_patch(before: Values, after: Values) -> dict[str, Any]:
    """/configz leaves out most fields that are zero or empty, so those need not be removed."""
    patch = {}
    for name in sorted({*before, *after}):
        old, new = before.get(name), after.get(name)
        if old != new and (old or new is not None):
            patch[name] = _merge_patch(old, new) if isinstance(old, Mapping) and isinstance(new, Mapping) else new
    return patch
