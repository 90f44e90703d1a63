# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reports the Kubespray variables of an inventory, none of which the roles read (pure).

They are never applied implicitly: that would change running clusters that were created while they were ignored.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import Any

from ....module_utils._core.finding import ERROR, WARNING, Finding
from ..._inventory import suggestions
from ..._inventory.adoption import CONTROL_PLANE_TAINT
from ..._inventory.kubespray import defaults, translation
from ..._inventory.kubespray.table import Values
from ..._inventory.kubespray.translation import Translated
from ..._inventory.model import Inventory
from .model import Observed

FIXED, IGNORED, OTHERS = "kubespray.irreversible", "kubespray.ignored", "kubespray.untranslated"
ADDONS, TAINTS = "kubeops_addons", "kubeops_node_taints"
PAGE = "docs/coming_from_kubespray.md"


def check(observed: Observed, hosts: Mapping[str, Values]) -> Iterator[Finding]:
    """hosts: each host's Kubespray variables. Irreversible settings are errors only for a new cluster."""
    inventory = observed.inventory
    bare = all(host in observed.facts and observed.state(host) == "absent" for host in inventory.control_planes)
    new = bare and not observed.cluster_exists
    for host, values in hosts.items():
        pending: dict[tuple[str, bool, bool], list[Translated]] = {}
        for item in translation.translated(values):
            if not _is_in_effect(item, inventory, host):
                fixed = item.entry.fixed and not _is_decided(item, inventory, host)
                unprintable = item.value is None or item.secret
                pending.setdefault((item.entry.name or item.sources[0], fixed, unprintable), []).append(item)
        for (_name, fixed, _unprintable), items in pending.items():
            yield _finding(items, inventory, host, level=ERROR if fixed and new else WARNING, new=new)
        for part, fix in translation.left_out(values):
            yield Finding(
                IGNORED, WARNING, "this Kubespray setting has no equivalent", fix or f"see {PAGE}", (host,), part
            )
    if new and inventory.group("etcd") and any(map(translation.wants_stacked_etcd, hosts.values())):
        message = "asks for stacked etcd, but the hosts of the group etcd would get etcd as a service"
        yield Finding(FIXED, ERROR, message, "remove all hosts from the group etcd", variable="etcd_deployment_type")
    yield from _others(
        {name: value for values in hosts.values() for name, value in values.items() if value is not None}
    )


def _is_in_effect(item: Translated, inventory: Inventory, host: str) -> bool:
    name = item.entry.name
    if not name:
        return False
    if item.value is None or (item.secret and item.reason != translation.ENCRYPTED):
        return name in inventory.variables.get(host, {})
    if name == ADDONS:  # this list replaces ours, while the others add to it
        return bool(inventory.value(name, host) == item.value)
    return _contains(
        inventory.node_name(host) if name == "kubeops_node_name" else inventory.value(name, host), item.value
    )


def _contains(ours: Any, theirs: Any) -> bool:
    if isinstance(theirs, Mapping):
        return isinstance(ours, Mapping) and all(_contains(ours.get(key), value) for key, value in theirs.items())
    if isinstance(theirs, list):
        return isinstance(ours, list) and all(any(_contains(element, wanted) for element in ours) for wanted in theirs)
    return str(ours).lower().removeprefix("v") == str(theirs).lower().removeprefix("v")


def _is_decided(item: Translated, inventory: Inventory, host: str) -> bool:
    """Whether the user has chosen another value with our variable."""
    return _has(inventory.variables.get(host, {}).get(item.entry.name), item.value)


def _has(ours: Any, theirs: Any) -> bool:
    if isinstance(theirs, Mapping):
        return isinstance(ours, Mapping) and all(_has(ours.get(key), value) for key, value in theirs.items())
    return ours is not None


def _finding(items: Sequence[Translated], inventory: Inventory, host: str, *, level: str, new: bool) -> Finding:
    first, name = items[0], items[0].entry.name
    value = translation.combined(items).get(name)
    if value and name == TAINTS and host in inventory.control_planes and name not in inventory.variables.get(host, {}):
        value = [CONTROL_PLANE_TAINT, *value]  # a list replaces kubeadm's taint
    message = "this Kubespray setting is ignored"
    if value is None:
        fix = first.manual if name else f"{first.manual}; remove the variable to confirm that"
    elif isinstance(value, (dict, list)) and name != ADDONS and inventory.variables.get(host, {}).get(name):
        fix = f"add {suggestions.as_yaml(value)} to {name}"
    else:
        fix = suggestions.write(name, value)
    if level == ERROR:
        message += ", and cannot be changed after the cluster is created"
    elif any(item.entry.fixed for item in items) and not new:
        # Do not suggest removing it: Kubespray may still run with this inventory, and would use its default.
        message += ", and cannot be changed in a running cluster"
        fix = "no action is needed" + (f"; for a new cluster, set {name}" if name else "")
    message += f" ({first.reason})" if first.reason else ""
    sources = ", ".join(dict.fromkeys(source for item in items for source in item.sources))
    return Finding(FIXED if level == ERROR else IGNORED, level, message, fix, (host,), sources)


def _others(values: Values) -> Iterator[Finding]:
    found = translation.untranslated(values)
    rest = found.pop("", [])
    for ours, theirs in found.items():
        yield Finding(IGNORED, WARNING, "this Kubespray setting is ignored", f"use {ours}", variable=", ".join(theirs))
    if rest:
        message = f"these Kubespray variables are ignored: {', '.join(rest)}"
        message = " ".join([f"{message}.", *defaults.losses(rest)]).rstrip(".")
        yield Finding(OTHERS, WARNING, message, f"see {PAGE}; to hide this list, add {OTHERS} to preflight_ignore")
