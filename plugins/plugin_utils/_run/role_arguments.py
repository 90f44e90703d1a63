# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validates a role's arguments for all hosts in one task, with the messages of Ansible's validate_argument_spec."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from itertools import chain
from typing import Any

from ansible.errors import AnsibleError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.parsing.dataloader import DataLoader

from ...module_utils._core.finding import some
from .._inventory.extra_vars import role_options
from . import observed
from .host import ROLES

FAILED = "Validation of arguments failed:"


def validate(role: str, templar: Any, variables: Mapping[str, Any]) -> dict[str, Any]:
    """Return the task's result. variables: the task's, which include the role's defaults and the play's."""
    wrong = _wrong(role, variables["ansible_play_batch"], templar, variables)
    if not wrong:
        return {"changed": False}
    lines = [f"{error} ({some(hosts)})" for error, hosts in wrong.items()]
    return {"failed": True, "msg": "\n".join([FAILED, *lines]), "argument_errors": [*wrong]}


def refusals(hosts_of: Mapping[str, Iterable[str]], templar: Any, variables: Mapping[str, Any]) -> list[str]:
    """What is wrong with the arguments of roles that run later, each on its hosts."""
    found = (_wrong(role, hosts, templar, variables) for role, hosts in hosts_of.items())
    return [f"{FAILED} {error} ({some(hosts)})." for wrong in found for error, hosts in wrong.items()]


def _wrong(role: str, hosts: Iterable[str], templar: Any, variables: Mapping[str, Any]) -> dict[str, list[str]]:
    """The hosts of each error in a value that the user has set.

    Preflight checks the variables that the defaults refer to, but reads a null as unset. Jinja's default() does not.
    """
    spec = role_options(ROLES / role)
    wrong: dict[str, list[str]] = {}
    defaults = DataLoader().load_from_file(str(ROLES / role / "defaults" / "main.yml"))
    sources = {name: re.findall(r"\bkubeops_\w+", str(defaults.get(name))) for name in spec}
    of_play = _outranking(defaults, chain(spec, *sources.values()), variables)
    for host in hosts:
        own = {**observed.raw(variables["hostvars"], host), **of_play}
        null = (name for name in spec if any(own.get(one, "") is None for one in sources[name]))
        given = {**{name: variables[name] for name in null}, **{name: own[name] for name in spec if name in own}}
        if given:
            for error in errors(spec, given, templar.copy_with_new_env(available_variables={**variables, **own})):
                wrong.setdefault(error, []).append(host)
    return wrong


def _outranking(defaults: Mapping[str, Any], names: Iterable[str], variables: Mapping[str, Any]) -> dict[str, Any]:
    """Values that come from neither the host nor the role's defaults. The play sets them, so every host has them."""
    below = {**defaults, **observed.raw(variables["hostvars"], variables["inventory_hostname"])}
    return {name: variables[name] for name in names if name in variables and variables[name] != below.get(name, ...)}


def errors(spec: Mapping[str, Any], given: Mapping[str, Any], templar: Any) -> list[str]:
    """What is wrong with one host's untemplated values."""
    try:
        values = templar.template(given)
    except AnsibleError as error:
        return [str(error)]
    validator = ArgumentSpecValidator({name: spec[name] for name in given})
    return list(validator.validate(values, validate_role_argument_spec=True).error_messages)
