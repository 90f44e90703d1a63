# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the variables of a Kubespray inventory from Ansible."""

from __future__ import annotations

import json
from collections.abc import Container, Mapping
from functools import cache
from typing import Any

from .._inventory import playbook_inputs
from .._inventory.kubespray import names, table
from .._inventory.kubespray.translation import Encrypted, Unreadable
from . import observed, templating
from .templating import Templating


class Reader:
    """templar, variables: those of a task. vault: the names of the variables that come from Ansible Vault."""

    def __init__(self, templar: Any, variables: Mapping[str, Any], vault: Container[str]) -> None:
        self._hostvars, self._templating, self._vault = variables["hostvars"], Templating(templar, variables), vault

    def of_host(self, host: str) -> dict[str, Any]:
        """Kubespray's variables. Those that have an equivalent are templated; the others keep their raw values."""
        found = {name: raw for name, raw in observed.raw(self._hostvars, host).items() if is_theirs(name)}
        for name, raw in found.items():
            if name in table.SOURCES:
                found[name] = self.value(host, name, raw)
            elif name in self._vault:
                found[name] = Encrypted(None)
        return found

    def value(self, host: str, name: str, raw: Any) -> Any:
        """A variable as plain data, Encrypted or Unreadable. raw: its value before templating."""
        encrypted = name in self._vault
        try:
            given = self._templating.value(host, name) if encrypted or templating.templates_in(raw) else raw
            plain = json.loads(json.dumps(given, default=str))
        except Exception as error:  # templates and lookups can raise anything
            # The error may quote a value.
            return Unreadable("it cannot be decrypted or templated" if encrypted else templating.reason(error))
        return Encrypted(plain) if encrypted else plain


@cache
def is_theirs(name: str) -> bool:
    """Whether it is one of Kubespray's variables, and not also one of ours."""
    # Names that end in _result or _report are results of this collection's roles.
    ours = name in playbook_inputs.known() or name.startswith(("kubeops_", "ansible_", "_"))
    return names.is_theirs(name) and not ours and not name.endswith(("_result", "_report"))
