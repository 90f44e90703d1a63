# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Variables before Ansible has merged or templated them."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, MutableMapping
from typing import Any

from ansible.utils.vars import load_extra_vars

from . import inline_vault


def extra_vars() -> Mapping[str, Any]:
    """The extra variables of this run, apart from all other variables."""
    return _stored()


def replace_extra_vars(values: Mapping[str, Any]) -> None:
    """Make these the extra variables of all later tasks."""
    stored = _stored()
    stored.update(values)
    for name in stored.keys() - values.keys():
        del stored[name]


def _stored() -> MutableMapping[str, Any]:
    """The mapping in which Ansible keeps the extra variables. A change in the main process holds for all later tasks.

    Nothing outranks an extra variable, so neither set_fact nor a vars plugin can convert or drop an answer of an AWX
    survey. Calling load_extra_vars instead would read the command line again if the mapping has become empty.
    """
    return getattr(load_extra_vars, "extra_vars", None) or {}


def extra_vars_of(hostvars: Any) -> MutableMapping[str, Any]:
    """The same mapping, also while it is empty: reading an inventory again then gives load_extra_vars a new one."""
    found: MutableMapping[str, Any] = hostvars._variable_manager.extra_vars
    return found


class HostVars(Mapping[str, Mapping[str, Any]]):
    """Ansible's hostvars, with inline !vault values as strings. Each variable is still templated on access."""

    def __init__(self, hostvars: Mapping[str, Any]) -> None:
        self._hostvars = hostvars

    def __getitem__(self, host: str) -> Mapping[str, Any]:
        return _OfHost(self._hostvars[host])

    def __contains__(self, host: object) -> bool:
        return host in self._hostvars

    def __iter__(self) -> Iterator[str]:
        return iter(self._hostvars)

    def __len__(self) -> int:
        return len(self._hostvars)

    def raw_get(self, host: str) -> Mapping[str, Any]:
        """See untemplated."""
        return untemplated(self._hostvars, host)


class _OfHost(Mapping[str, Any]):
    def __init__(self, variables: Mapping[str, Any]) -> None:
        self._variables = variables

    def __getitem__(self, name: str) -> Any:
        return inline_vault.as_strings(self._variables[name])

    def __contains__(self, name: object) -> bool:
        return name in self._variables

    def __iter__(self) -> Iterator[str]:
        return iter(self._variables)

    def __len__(self) -> int:
        return len(self._variables)


def untemplated(hostvars: Mapping[str, Any], host: str) -> Mapping[str, Any]:
    """A host's variables as they were written. hostvars[host] templates each value, and fails if one is undefined."""
    found: Mapping[str, Any] = getattr(hostvars, "raw_get", hostvars.__getitem__)(host)
    return found
