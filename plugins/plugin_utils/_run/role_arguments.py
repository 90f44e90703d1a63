# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validates a role's arguments for all hosts in one task, with the messages of Ansible's validate_argument_spec."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

import yaml
from ansible.errors import AnsibleError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ...module_utils._core.finding import some
from . import observed
from .host import ROLES


def validate(role: str, templar: Any, variables: Mapping[str, Any]) -> dict[str, Any]:
    """Return the task's result. variables: the task's, which include the role's defaults and the play's."""
    specs = yaml.safe_load((ROLES / role / "meta" / "argument_specs.yml").read_text(encoding="utf-8"))
    spec = specs["argument_specs"]["main"]["options"]
    wrong: dict[str, list[str]] = {}
    of_play = _outranking(role, spec, variables)
    for host in variables["ansible_play_batch"]:
        own = variables if host == variables["inventory_hostname"] else observed.raw(variables["hostvars"], host)
        own = {**own, **of_play}
        given = {name: own[name] for name in spec if name in own}
        if given:
            for error in errors(spec, given, templar.copy_with_new_env(available_variables={**variables, **own})):
                wrong.setdefault(error, []).append(host)
    if not wrong:
        return {"changed": False}
    lines = [f"{error} ({some(hosts)})" for error, hosts in wrong.items()]
    return {"failed": True, "msg": "\n".join(["Validation of arguments failed:", *lines]), "argument_errors": [*wrong]}


def _outranking(role: str, names: Iterable[str], variables: Mapping[str, Any]) -> dict[str, Any]:
    """Values that come from neither the host nor the role's defaults. The play sets them, so every host has them."""
    defaults = yaml.safe_load((ROLES / role / "defaults" / "main.yml").read_text(encoding="utf-8"))
    below = {**defaults, **observed.raw(variables["hostvars"], variables["inventory_hostname"])}
    return {name: variables[name] for name in names if name in variables and variables[name] != below.get(name)}


def errors(spec: Mapping[str, Any], given: Mapping[str, Any], templar: Any) -> list[str]:
    """What is wrong with one host's untemplated values."""
    try:
        values = templar.template(given)
    except AnsibleError as error:
        return [str(error)]
    return list(ArgumentSpecValidator(spec).validate(values, validate_role_argument_spec=True).error_messages)
