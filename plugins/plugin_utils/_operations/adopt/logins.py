# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds Ansible's connection variables to an adopted inventory (pure)."""

from __future__ import annotations

from collections.abc import Collection, Mapping

from ..._inventory.adoption import Adopted, Values


def added(found: Adopted, by_node: Mapping[str, Values], skipped: Collection[str]) -> tuple[Adopted, Values]:
    """Give each host the variables that differ, and return those for all hosts. by_node: of the hosts of this run."""
    logins = [{name: value for name, value in login.items() if name not in skipped} for login in by_node.values()]
    shared = {name: value for name, value in logins[0].items() if all(login.get(name) == value for login in logins)}
    own = {node: {name: login[name] for name in login if name not in shared} for node, login in zip(by_node, logins)}
    groups = {
        group: {name: {**values, **own.get(name, {})} for name, values in hosts.items()}
        for group, hosts in found.groups.items()
    }
    return Adopted(groups, found.settings), shared
