# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the Kubespray variables of a host from Ansible."""

from __future__ import annotations

import json
from collections.abc import Mapping
from functools import cache
from typing import Any

from .._inventory import playbook_inputs
from .._inventory.kubespray import names, table
from .._inventory.kubespray.translation import UNREADABLE
from . import observed


def of_host(hostvars: Mapping[str, Any], host: str) -> dict[str, Any]:
    """Those that have an equivalent are templated; the others keep their raw values."""
    found = {name: raw for name, raw in observed.raw(hostvars, host).items() if _is_theirs(name)}
    for name in table.SOURCES.intersection(found):
        found[name] = value(hostvars, host, name, found[name])
    return found


@cache
def _is_theirs(name: str) -> bool:
    # Names that end in _result or _report are results of this collection's roles.
    ours = name in playbook_inputs.known() or name.startswith(("kubeops_", "ansible_", "_"))
    return names.is_theirs(name) and not ours and not name.endswith(("_result", "_report"))


def value(hostvars: Mapping[str, Any], host: str, name: str, raw: Any) -> Any:
    """A variable as plain data, or UNREADABLE. raw: its value before templating."""
    try:
        text = json.dumps(raw, default=str)
        if _is_template(text):
            text = json.dumps(hostvars[host][name], default=str)
    except Exception:  # templates and lookups can raise anything
        return UNREADABLE
    # Older Ansible leaves a template with an undefined variable as it is.
    return UNREADABLE if _is_template(text) else json.loads(text)


def _is_template(text: str) -> bool:
    return "{{" in text or "{%" in text
