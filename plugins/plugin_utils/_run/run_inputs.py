# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Tells the inputs of this run from inventory variables of the same name."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError

from ...module_utils._core.finding import Finding
from .._ansible.variables import extra_vars
from .._inventory.playbooks import NODE, Playbook
from .._rules.inventory import rules_inputs
from . import observed
from .host import Host, named


def is_given(variables: Mapping[str, Any], name: str) -> bool:
    """Whether it is an extra variable or a variable of the play. variables: a task's or a play's, not templated."""
    if name not in variables or name in extra_vars() or "inventory_hostname" not in variables:
        return name in variables
    own = observed.raw(variables["hostvars"], variables["inventory_hostname"])
    return name not in own or bool(own[name] != variables[name])


def findings(playbook: Playbook, host: Host, variables: Mapping[str, Any]) -> Iterator[Finding]:
    """Check the shared inputs on every host of the play, because any of them may be the one that reads them."""
    names = {name: shared for shared, own in playbook.shared_inputs.items() for name in (shared, own)}
    given = {name for name in names if is_given(variables, name)}
    for member in variables["ansible_play_hosts_all"]:
        present = given | (names.keys() & observed.raw(host.hostvars, member).keys())
        values = {}
        for name in present:
            try:
                value = host[name] if name in given else host.hostvars[member][name]
            except AnsibleError:
                continue  # reported by the task that needs it
            values[name] = ",".join(named(value)) if names[name] == NODE else _expanded(str(value or ""))
        yield from rules_inputs.shared_names(playbook, values, present - given)


def _expanded(value: str) -> str:
    return str(Path(value).expanduser()) if value.startswith("~/") else value
