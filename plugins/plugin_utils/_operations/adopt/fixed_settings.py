# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Accepts what preflight would refuse in a new cluster, but what cannot be changed in a running one (pure)."""

from __future__ import annotations

from dataclasses import replace
from datetime import date
from typing import Any

from ....module_utils._core.finding import ERROR
from ..._inventory.adoption import Adopted, Setting
from ..._inventory.model import Inventory, Surroundings
from ..._rules.inventory import rules_network

IGNORE = "preflight_ignore"
# Rules about the subnets and the DNS domain.
PREFIX = "network."


def inventory(adopted: Adopted) -> Inventory:
    """The inventory as preflight will see it."""
    shared = {
        setting.name: setting.value for setting in adopted.settings if setting.value is not None and not setting.offered
    }
    hosts: dict[str, dict[str, Any]] = {}
    for members in adopted.groups.values():
        for name, own in members.items():
            hosts.setdefault(name, dict(shared)).update(own)
    return Inventory({group: list(members) for group, members in adopted.groups.items()}, hosts)


def accepted(adopted: Adopted) -> Adopted:
    """Add those rules to preflight_ignore. Every run prints their reasons."""
    given, around = inventory(adopted), Surroundings(date.min)
    reasons = {
        found.rule: f"{found.variable} {found.message}, which cannot be changed in this running cluster"
        for rule in rules_network.RULES
        for found in rule(given, around)
        if found.level == ERROR and found.rule.startswith(PREFIX)
    }
    if not reasons:
        return adopted
    before: dict[str, str] = next((setting.value for setting in adopted.settings if setting.name == IGNORE), {})
    others = [setting for setting in adopted.settings if setting.name != IGNORE]
    return replace(adopted, settings=[*others, Setting(IGNORE, {**before, **reasons})])
