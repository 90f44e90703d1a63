# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Variables before Ansible has merged or templated them."""

from __future__ import annotations

from collections.abc import Mapping, MutableMapping
from typing import Any

from ansible.utils.vars import load_extra_vars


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


def untemplated(hostvars: Mapping[str, Any], host: str) -> Mapping[str, Any]:
    """A host's variables as they were written. hostvars[host] templates each value, and fails if one is undefined."""
    found: Mapping[str, Any] = getattr(hostvars, "raw_get", hostvars.__getitem__)(host)
    return found
