# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Validates a role's arguments for all hosts in one task, with the messages of Ansible's validate_argument_spec."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from typing import Any

from ansible.errors import AnsibleError
from ansible.module_utils.common.arg_spec import ArgumentSpecValidator
from ansible.parsing.dataloader import DataLoader

from ...module_utils._core.finding import ERROR, Finding, some
from .._ansible.inline_vault import as_strings, is_in
from .._inventory import playbook_inputs, playbooks, secret_text
from .._inventory.extra_vars import role_option, role_options
from .._inventory.schema import BY_NAME
from . import observed
from .host import ROLES
from .templating import templates_in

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
    wrong: dict[str, set[str]] = {}
    for role, hosts in hosts_of.items():
        for error, affected in _wrong(role, hosts, templar, variables).items():
            wrong.setdefault(error, set()).update(affected)
    return [f"{FAILED} {error} ({some(sorted(hosts))})." for error, hosts in wrong.items()]


def of_playbooks(
    names: Iterable[str], given: Mapping[str, Mapping[str, Any]], templar: Any, variables: Mapping[str, Any]
) -> Iterator[Finding]:
    """Invalid options of these playbooks. given: the untemplated variables of each host.

    Ansible would report them for each host, with the role's whole argument spec. Templates are left to it, as they may
    need facts.
    """
    declared = [playbooks.BY_NAME[name] for name in names]
    options = {name for name in set().union(*given.values()) if any(_is_option(option, name) for option in declared)}
    for name in sorted(options - {*_outranking({}, options, variables)}):
        spec, wrong = {name: role_option(name)}, dict[str, list[str]]()
        for host, own in given.items():
            value = own.get(name)
            is_literal = value is not None and not is_in(value) and not templates_in(value)
            for error in errors(spec, {name: value}, templar) if is_literal else ():
                wrong.setdefault(error, []).append(host)
        fix = f"correct it, or remove it to get the default: see roles/{playbook_inputs.prefix_of(name)}/README.md"
        for error, hosts in wrong.items():
            yield Finding("variables.type", ERROR, error, fix, tuple(hosts), name)


def _is_option(playbook: playbooks.Playbook, name: str) -> bool:
    """Whether the variable belongs to one of the playbook's own roles."""
    is_own = playbook_inputs.prefix_of(name) in (*playbook.prefixes, *playbook.roles)
    return is_own and bool(role_option(name)) and playbook_inputs.reads(playbook.name, name)


def _wrong(role: str, hosts: Iterable[str], templar: Any, variables: Mapping[str, Any]) -> dict[str, list[str]]:
    """The hosts of each error in a value that the user has set. Preflight checks what the defaults refer to."""
    spec = role_options(ROLES / role)
    wrong: dict[str, list[str]] = {}
    of_null: dict[tuple[str, ...], list[str]] = {}
    defaults = DataLoader().load_from_file(str(ROLES / role / "defaults" / "main.yml"))
    of_play = _outranking(defaults, (*spec, *BY_NAME), variables)
    for host in hosts:
        own = {**observed.raw(variables["hostvars"], host), **of_play}
        given = {name: own[name] for name in spec if name in own}
        null = tuple(name for name in BY_NAME if own.get(name, "") is None)
        case = (*null, *given)
        if null and case not in of_null:
            of_null[case] = list(_null_errors(null, spec, templar, {**variables, **own}))
        found = (
            errors(spec, given, templar.copy_with_new_env(available_variables={**variables, **own})) if given else []
        )
        for error in (*found, *of_null.get(case, ())):
            wrong.setdefault(error, []).append(host)
    return wrong


def _null_errors(
    null: Collection[str], spec: Mapping[str, Any], templar: Any, variables: Mapping[str, Any]
) -> Iterator[str]:
    """Preflight reads a null as unset, but Jinja's default() passes it on. Refuse it where that breaks an argument."""

    def invalid(available: Mapping[str, Any]) -> set[str]:
        own = templar.copy_with_new_env(available_variables=available)
        return {name for name in spec if name in available and errors(spec, {name: available[name]}, own)}

    unset = {name: value for name, value in variables.items() if name not in null}
    anyway = invalid(unset)
    for name in null:
        if invalid({**unset, name: None}) - anyway:
            yield f"{name} has no value; give it one, or remove its line to get the default"


def _outranking(defaults: Mapping[str, Any], names: Iterable[str], variables: Mapping[str, Any]) -> dict[str, Any]:
    """Values that come from neither the host nor the role's defaults. The play sets them, so every host has them."""
    below = {**defaults, **observed.raw(variables["hostvars"], variables["inventory_hostname"])}
    return {name: variables[name] for name in names if name in variables and variables[name] != below.get(name, ...)}


def errors(spec: Mapping[str, Any], given: Mapping[str, Any], templar: Any) -> list[str]:
    """What is wrong with one host's untemplated values."""
    try:
        values = as_strings(templar.template(given))
    except AnsibleError as error:
        return [str(error)]
    validator = ArgumentSpecValidator({name: spec[name] for name in given})
    secrets = {text for name in given if is_in(given[name]) for text in secret_text.strings(values[name])}
    messages = validator.validate(values, validate_role_argument_spec=True).error_messages
    return [secret_text.hidden(message, secrets) for message in messages]
