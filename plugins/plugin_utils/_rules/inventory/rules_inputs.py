# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about the inputs of a run: values that are null or cut at a space, dry run switches, shared names (pure)."""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import PurePosixPath
from shlex import quote
from typing import Any

from ....module_utils._core.finding import ERROR, WARNING, Finding
from ..._inventory import playbook_inputs, playbooks
from ..._inventory.playbooks import BACKUP_KEY, ENCRYPTION_CONFIG, JSON, METRICS, NODE, PLAYBOOKS, SNAPSHOT, Playbook
from ..._inventory.schema import BY_NAME
from .rules_names import OF_OTHERS, Given

SPLIT = "variables.split"
KEY_FILES = (BACKUP_KEY, ENCRYPTION_CONFIG)
_KEY = re.compile(r"AGE-SECRET-KEY-|secret[\"']?:|PRIVATE KEY-----")
_DRY = r"dry(_?run)?|check(_?mode)?|no_?op|what_?if|simulate|preview|(check|plan|preview|test)_?only|test_?mode"
_OFF = r"false|no|n|off|0"
# How other tools ask for a dry run: patterns of a name and its value. Setting ansible_check_mode skips no module.
DRY_RUN_SWITCHES = (
    (_DRY, rf"(?!({_OFF}|none)$).+"),
    (r"plan|test", r"true|yes|y|on|1"),
    (r"apply|execute", _OFF),
    (r"action|(run_)?mode", rf"{_DRY}|plan"),
)
# What would happen if the inventory could set these.
FOR_ONE_RUN = {
    SNAPSHOT: "a snapshot that was meant for a drill could replace the cluster's data",
    ENCRYPTION_CONFIG: "an outdated copy could replace the keys of a later backup",
    JSON: "playbooks would overwrite each other's results",
    METRICS: "playbooks would overwrite each other's metrics",
}


def split_values(options: Sequence[Sequence[str]], referenced: Collection[str] = ()) -> Iterator[Finding]:
    """Words that Ansible has split off a value. options: the words of each -e. referenced: see rules_names.Given.

    parse_kv in ansible/parsing/splitter.py puts words without = into _raw_params, and makes variables of the others.
    """
    for words in options:
        assignments: list[list[str]] = []
        for word in words:
            if assignments and _continues(assignments[-1], word, referenced):
                assignments[-1].append(word)
            else:
                assignments.append([word])
        for parts in assignments:
            if not _name(parts[0]):
                fix = "write -e NAME=VALUE without spaces around =, or -e @FILE for a file"
                yield Finding(SPLIT, ERROR, "has words that set no variable", fix, variable="-e")
            elif len(parts) > 1:
                yield _cut(_name(parts[0]), " ".join(parts).partition("=")[2])


def _name(word: str) -> str:
    name, equals, __ = word.partition("=")
    return name if equals and not name.endswith("\\") else ""


def _continues(before: Sequence[str], word: str, referenced: Collection[str]) -> bool:
    """Whether the word is part of the previous value, as tier=db is in labels=app=shop, tier=db."""
    name, known = _name(word), playbook_inputs.known()
    if not name:
        return True
    if _name(before[0]) not in known or name in known or name in referenced or name.startswith(OF_OTHERS):
        return False
    value = " ".join(before).partition("=")[2]
    unfinished = value.endswith(",") or ("=" in value and not value.startswith(("'", '"')))
    return unfinished or not name.isidentifier()


def _cut(name: str, value: str) -> Finding:
    """Only the values of declared inputs are shown: any other may be a password."""
    secret = name in KEY_FILES or (name in BY_NAME and BY_NAME[name].secret)
    shown = value if not secret and any(name in playbook.all_inputs for playbook in PLAYBOOKS) else ""
    fix = f"pass it as JSON: -e {quote(json.dumps({name: shown or 'VALUE'}, ensure_ascii=False))}"
    return Finding(SPLIT, ERROR, "Ansible cuts this value at the first space", fix, variable=name, value=shown)


def dry_run_switches(given: Given, values: Mapping[str, object]) -> Iterator[Finding]:
    """Extra variables that ask for a dry run, in a run without --check. values: the extra variables."""
    changing = [
        playbook for playbook in PLAYBOOKS if playbook.name in given.playbooks and playbook.effect != playbooks.READS
    ]
    if not changing or not given.alone:
        return
    prefixes = ("", "ansible_", "kubeops_", *(f"{prefix}_" for playbook in changing for prefix in playbook.prefixes))
    for name, value in values.items():
        word, setting = (re.sub(r"[-\s]+", "_", str(text).strip().lower()) for text in (name, value))
        has_purpose = name in playbook_inputs.known() or (name in given.referenced and not name.startswith(OF_OTHERS))
        if not has_purpose and any(_asks_for_dry_run(word.removeprefix(prefix), setting) for prefix in prefixes):
            message = f"does not start a dry run: {changing[0].name} would change the cluster"
            fix = "remove it, and add --check for a dry run (in AWX, the job type Check)"
            yield Finding("variables.dry_run", ERROR, message, fix, variable=name)


def _asks_for_dry_run(name: str, value: str) -> bool:
    return any(re.fullmatch(names, name) and re.fullmatch(values, value) for names, values in DRY_RUN_SWITCHES)


def null_value(given: Given, name: str, option: Mapping[str, Any], hosts: Sequence[str]) -> Iterator[Finding]:
    """A null overrides a role's default. option: the variable's argument spec; empty if it belongs to no role.

    Ansible accepts a null if the spec has no default (_validate_argument_types in module_utils/common/parameters.py).
    For a list, that can be deliberate. An error budget would fail at its first use, which can be after a restart.
    """
    readers = [
        playbooks.BY_NAME[playbook] for playbook in given.playbooks if option and playbook_inputs.reads(playbook, name)
    ]
    deliberate = option["default"] is None if "default" in option else option.get("type") == "list"
    if readers and not deliberate:
        changes = given.alone and any(playbook.effect != playbooks.READS for playbook in readers)
        level = ERROR if changes and name.endswith("_error_budget") else WARNING
        fix = "give it one, or remove its line to get the default"
        yield Finding("variables.blank", level, "has no value", fix, hosts=tuple(hosts), variable=name)


def shared_names(playbook: Playbook, values: Mapping[str, str], from_inventory: Collection[str]) -> Iterator[Finding]:
    """values: those that are set, under either name. from_inventory: the shared names that this run did not get."""
    for shared, own in playbook.shared_inputs.items():
        value, other = values.get(shared), values.get(own)
        pasted = [name for name in (shared, own) if _KEY.search(values.get(name, ""))]
        if pasted and shared in (*KEY_FILES, SNAPSHOT):
            fix = "save the key in a file on the controller with mode 0600, and give its path"
            fix += f" in {BACKUP_KEY}" if shared == SNAPSHOT else ""
            yield Finding("variables.key", ERROR, "is a key instead of a path", fix, variable=pasted[0])
        elif value and shared in from_inventory and shared in FOR_ONE_RUN:
            message = f"cannot be set in the inventory: {FOR_ONE_RUN[shared]}"
            kept = f". To keep it in the inventory for {playbook.name} alone, rename it to {own}"
            fix = "pass it with -e" + (kept if own != shared else "")
            yield Finding("variables.one_run", ERROR, message, fix, variable=shared)
        elif shared in from_inventory and shared != BACKUP_KEY:
            continue  # another tool's variable node, or the cluster's own report
        elif value and other is not None and _differ(shared, value, other):
            yield _conflict(shared, own, value, other)


def _differ(shared: str, value: str, other: str) -> bool:
    if shared == NODE:
        return {*value.split(",")} != {*other.split(",")}
    return PurePosixPath(value) != PurePosixPath(other)


def _conflict(shared: str, own: str, value: str, other: str) -> Finding:
    message = f"{own} is another name for it, and is {other or 'empty'}"
    fix = f"remove {own}, or pass the same value for both with -e"
    return Finding("variables.conflict", ERROR, message, fix, variable=shared, value=value)
