# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Converts extra variables, which -e and AWX surveys give as strings, to the types of the collection's variables."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, MutableMapping, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

from ansible import context
from ansible.module_utils.common.validation import check_type_dict
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.splitter import parse_kv, split_args

from ...module_utils._core import forms
from ...module_utils._core.finding import ERROR, WARNING, Finding, shown
from .._ansible.variables import extra_vars, extra_vars_of, replace_extra_vars
from . import playbook_inputs, playbook_variables, reading
from .playbooks import PLAYBOOKS
from .schema import BY_NAME

ROLES = playbook_inputs.ROLES
# AWX and Ansible Tower add one of these to the extra variables of every job.
AWX_JOB = ("awx_job_id", "tower_job_id")
# Blank values that were dropped outside AWX. Tasks inherit the list from the main process.
dropped: list[str] = []
# For each override: the extra variables, the name, and its own value or None.
_overridden: list[tuple[MutableMapping[str, Any], str, Any]] = []


@dataclass(frozen=True)
class Kind:
    """A variable's type as in argument specs, its choices, and the type of a list's elements."""

    type: str
    choices: Sequence[Any] = ()
    elements: str = ""


def current() -> Mapping[str, Any]:
    """The extra variables of this run."""
    return extra_vars()


def override(hostvars: Mapping[str, Any], name: str, value: str) -> None:
    """Give a variable this value on all hosts, until the next playbook of the collection starts."""
    stored = extra_vars_of(hostvars)
    _overridden.append((stored, name, stored.get(name)))
    stored[name] = value


def _end_overrides() -> None:
    while _overridden:
        stored, name, value = _overridden.pop()
        del stored[name]
        stored.update({} if value is None else {name: value})


def convert_extra_vars() -> None:
    """Drop blank answers and convert the other values. This is done in place, as nothing overrides extra variables.

    A value that cannot be converted stays as it is; preflight or the role's argument specs report it.
    """
    _end_overrides()
    given = dict(current())
    options = context.CLIARGS.get("extra_vars") or ()
    blank = blank_answers(given, options)
    for name in blank:
        del given[name]
        dropped.extend(() if in_awx(given) else (name,))
    if blank and in_awx(given):
        given.update(_from_credentials(blank, options))
    for name, value in list(given.items()):
        if isinstance(value, str) and "{{" not in value and "{%" not in value:
            given[name] = converted(name, value)
    replace_extra_vars(given)


def _from_credentials(names: Sequence[str], options: Sequence[str]) -> dict[str, Any]:
    """The values that blank answers hide: ansible-runner passes the survey's file after those of credentials."""
    files = [DataLoader().load_from_file(option[1:]) or {} for option in options[:-1] if option.startswith("@")]
    return {name: values[name] for values in files for name in names if values.get(name)}


def demote_become() -> None:
    """Rename the extra variable ansible_become, which tasks on Windows could not override, although it has no sudo.

    playbooks/common/inventory.yml makes it a variable of each host instead.
    """
    given = dict(current())
    if "ansible_become" in given:
        given["__extra_become"] = given.pop("ansible_become")
        replace_extra_vars(given)


def in_awx(given: Mapping[str, Any]) -> bool:
    """Whether these are the extra variables of an AWX job."""
    return any(name in given for name in AWX_JOB)


def blank_answers(given: Mapping[str, Any], options: Sequence[str]) -> list[str]:
    """The collection's variables that count as not given. options: the arguments of -e.

    AWX passes unanswered survey questions as "" or null, in a file. Outside AWX, "" in a file is only taken for that if
    a survey asks for the variable. An empty value on the command line itself is always deliberate.
    """
    blank = [name for name, value in given.items() if value is None or (isinstance(value, str) and not value.strip())]
    blank = [name for name in blank if name in playbook_inputs.known()]
    if not blank or in_awx(given):
        return blank
    typed = typed_names(options)
    asked = {name for playbook in PLAYBOOKS for name in playbook.all_inputs}
    return [name for name in blank if name not in typed and (given[name] is None or name in asked)]


def typed_names(options: Sequence[str] | None = None) -> set[str]:
    """The extra variables that come from no file. options: the arguments of -e, by default those of this run."""
    given = context.CLIARGS.get("extra_vars") if options is None else options
    return {name for option in given or () for name in _names_in(option)}


def _names_in(option: str) -> list[str]:
    """The variables that an argument of -e sets directly, as in load_extra_vars of ansible/utils/vars.py."""
    if option.startswith("@"):
        return []
    return list(DataLoader().load(option) if option.startswith(("{", "[")) else parse_kv(option))


def typed_words() -> list[list[str]]:
    """The words into which Ansible has split each argument of -e that is neither a file nor JSON."""
    options = context.CLIARGS.get("extra_vars") or ()
    typed = (option for option in options if option and not option.startswith(("@", "{", "[")))
    return [[word.strip() for word in split_args(option) if word.strip()] for option in typed]


def converted(name: str, text: str) -> Any:
    """The string converted to the variable's type, or unchanged if that fails."""
    kind = kind_of(name)
    if kind is None or (kind.type == "str" and (name not in BY_NAME or BY_NAME[name].secret)):
        return text  # whitespace can be part of a password
    try:
        value = reading.read(text, kind.type, kind.choices, reading.holds_text(name))
    except reading.NotRead:
        return text
    return forms.in_form(name, value) if isinstance(value, str) else value


def wrong_types(host: str, variables: Mapping[str, Any]) -> Iterator[Finding]:
    """Role variables that the inventory sets to a string although they must be lists or mappings.

    It is only a warning if Ansible converts the string correctly. Only lists of strings are shown, as others may hold
    credentials.
    """
    for name in variables:
        kind = None if name in BY_NAME or name.startswith("ansible_") else kind_of(name)
        value = _value(variables, name) if kind and kind.type in ("list", "dict") else None
        if kind is None or not isinstance(value, str) or "{{" in value:
            continue
        meant = converted(name, value)
        words = kind.type == "list" and kind.elements == "str" and isinstance(meant, list)
        example = "[a, b]" if kind.type == "list" else "{key: value}"
        yield Finding(
            "variables.type",
            WARNING if _modules_read(value, kind, meant) else ERROR,
            f"must be a {'list' if kind.type == 'list' else 'mapping'}, but is a string",
            f"write {name}: {json.dumps(meant, ensure_ascii=False) if words else example}",
            hosts=(host,),
            variable=name,
            value=shown(value) if words else "(hidden)",
        )


def _value(variables: Mapping[str, Any], name: str) -> Any:
    """None if its template fails. The role that reads the variable reports that, if it runs."""
    try:
        return variables[name]
    except Exception:
        return None


def _modules_read(text: str, kind: Kind, meant: Any) -> bool:
    """Ansible splits a list only at commas, and accepts JSON or key=value for a mapping."""
    if kind.type == "list":
        return bool(text.split(",") == meant)
    try:
        return bool(check_type_dict(text) == meant)
    except TypeError:
        return False


def kind_of(name: str) -> Kind | None:
    """The type from the schema, or from the role that the variable's name starts with; None for other variables."""
    known = BY_NAME.get(name) or playbook_variables.BY_NAME.get(name)
    if known:
        return Kind(known.type, known.choices)
    if not (option := role_option(name)):
        return None
    return Kind(option.get("type", "str"), option.get("choices", ()), option.get("elements", ""))


def role_option(name: str) -> Mapping[str, Any]:
    """A variable's argument spec, from the role that its name starts with; empty for other variables."""
    found = (role_options(path).get(name) for path in ROLES.iterdir() if name.startswith(f"{path.name}_"))
    return next((option for option in found if option), {})


@cache
def role_options(role: Path) -> Mapping[str, Mapping[str, Any]]:
    """Options of all entry points of a role."""
    path = role / "meta" / "argument_specs.yml"
    specs = DataLoader().load_from_file(str(path))["argument_specs"] if path.exists() else {}
    return {name: option for entry in specs.values() for name, option in (entry.get("options") or {}).items()}
