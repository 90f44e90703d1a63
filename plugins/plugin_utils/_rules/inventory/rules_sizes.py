# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about sizes: etcd or the kubelet does not start if one has the wrong format (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from ....module_utils._core.finding import ERROR, Finding, shown
from ..._inventory.model import Inventory, Surroundings
from ..._inventory.sizes import QUANTITY, in_bytes, quantity

ETCD_FLAGS = "kubeops_etcd_extra_args"
KUBELET = "kubeops_kubelet_config"
# KubeletConfiguration fields with one quantity, and with a mapping of quantities or percentages.
ONE = ("containerLogMaxSize",)
MANY = ("evictionHard", "evictionSoft", "evictionMinimumReclaim", "systemReserved", "kubeReserved")


def flags_in_bytes(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """etcd accepts only plain numbers for flags such as quota-backend-bytes."""
    given = inventory.value(ETCD_FLAGS)
    for name, value in given.items() if isinstance(given, Mapping) else ():
        if str(name).endswith("-bytes") and not str(value).isdigit():
            meant = in_bytes(str(value))
            fix = f"write {name}: {8 * 1024**3 if meant is None else meant}"
            yield _finding(ETCD_FLAGS, f"{name}: {shown(value)}", "must be a number of bytes, without a unit", fix)


def quantities(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The kubelet parses these as Kubernetes resource quantities."""
    config = inventory.mapping(KUBELET)
    parts = {name: config[name] for name in ONE if name in config}
    for name in MANY:
        values = config.get(name)
        parts.update({f"{name}.{key}": value for key, value in values.items()} if isinstance(values, Mapping) else {})
    for name, value in parts.items():
        text = str(value)
        if not QUANTITY.fullmatch(text.rstrip("%")):
            fix = f"write {quantity(text) or '100Mi'}"
            yield _finding(KUBELET, f"{name}: {shown(value)}", "is not a valid Kubernetes quantity", fix)


def _finding(variable: str, value: str, message: str, fix: str) -> Finding:
    return Finding("variables.size", ERROR, message, fix, variable=variable, value=value)


RULES = (flags_in_bytes, quantities)
