# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes from a running cluster's inventory what the given inventory keeps in Ansible Vault (pure)."""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import replace
from typing import Any

from ..._inventory import secret_text
from ..._inventory.adoption import Adopted, Setting
from ..._inventory.schema import BY_NAME

# Their values are this collection's own words.
FIXED_WORDS = (*(name for name, variable in BY_NAME.items() if variable.choices), "kubeops_addons")


def is_secret(name: str, value: Any, secrets: Collection[str]) -> bool:
    """Whether the variable contains one of the secrets."""
    return name not in FIXED_WORDS and secret_text.contains(value, secrets)


def cleaned(found: Adopted, secrets: Collection[str], skipped: Collection[str]) -> Adopted:
    """Leave out the variables that contain one of the secrets. skipped: others that were left out for this reason."""
    values = [(setting.name, setting.value) for setting in found.settings]
    values += [pair for hosts in found.groups.values() for own in hosts.values() for pair in own.items()]
    names = sorted({*skipped, *(name for name, value in values if is_secret(name, value, secrets))})
    groups = {
        group: {
            host: {key: value for key, value in own.items() if not is_secret(key, value, secrets)}
            for host, own in hosts.items()
        }
        for group, hosts in found.groups.items()
    }
    # Of the comments, only those of offers quote values of the cluster.
    settings = [
        replace(setting, comment=secret_text.hidden(setting.comment, secrets)) if setting.offered else setting
        for setting in found.settings
        if not is_secret(setting.name, setting.value, secrets)
    ]
    comment = f"Not written, because they have values from Ansible Vault: {', '.join(names)}. Set them yourself."
    return Adopted(groups, [*([Setting("", None, comment)] if names else []), *settings])
