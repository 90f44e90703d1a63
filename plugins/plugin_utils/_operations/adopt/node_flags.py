# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Comments on, or leaves out, shared settings of an adopted cluster that hold one node's address or name (pure)."""

from __future__ import annotations

from dataclasses import replace

from ....module_utils._core.finding import ERROR
from ..._inventory.adoption import Adopted, Setting
from ..._inventory.model import Inventory
from ..._rules.inventory import rules_node_flags
from ..._rules.inventory.rules_node_flags import Shared
from .fixed_settings import inventory


def reviewed(adopted: Adopted) -> Adopted:
    """Return the inventory without the settings that would break another node, and with a comment on each."""
    given, settings = inventory(adopted), list(adopted.settings)
    for found in rules_node_flags.shared(given):
        settings = [
            _reviewed(setting, found, given) if setting.name == found.source else setting for setting in settings
        ]
    return replace(adopted, settings=settings)


def _reviewed(setting: Setting, found: Shared, given: Inventory) -> Setting:
    """A variable that becomes empty is still written: if it were unset, the cluster's value would be kept."""
    about = f"{found.name}: {found.value} has the address or name of {found.owner}"
    fix = rules_node_flags.instead(given, found.owner, found.name, found.value, found.harm)
    value = setting.value
    if not found.others:
        comment = f"{about}. Before you add another such node, {fix}."
    elif found.harm.level == ERROR and found.name in value:
        value = {name: inner for name, inner in value.items() if name != found.name}
        option = f" Or {fix}." if found.harm.anywhere else ""
        comment = f"Not written: {about}, and {found.harm.what}. create_cluster restores kubeadm's default.{option}"
    else:
        comment = f"{about}, and {found.harm.what}. Fix: {fix}."
    return replace(setting, value=value, comment=f"{comment} {setting.comment}".strip())
