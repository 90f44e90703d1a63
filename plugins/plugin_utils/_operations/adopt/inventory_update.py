# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes variables in the inventory that adopt_cluster wrote. Other lines and comments stay."""

from __future__ import annotations

import os
from collections.abc import Collection, Mapping
from itertools import count
from pathlib import Path
from typing import Any

import yaml

from ....module_utils._core import files
from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.mappings import leaves
from ....module_utils._core.plan import Plan, Step, named_diff
from ..._inventory.live_settings import differences
from ..._run import output_path
from . import inventory_files

HEADING = "# Set by take_over_cluster."
# Ansible reads no file with this suffix.
PREVIOUS = ".before-take-over"
# Both have values that must not be written in plain text.
HIDDEN = ("{{", "{%", "!vault")


def updated(text: str, values: Mapping[str, Any]) -> str:
    """The text with these variables at its end, and without their old entries and comments (pure).

    Raises ValueError with the reason if it must not be edited.
    """
    lines = text.splitlines(keepends=True)
    entries = _entries(text, lines)
    if "kubeops_endpoint" not in entries:
        raise ValueError("it does not set kubeops_endpoint")
    replaced = {name: entries[name] for name in values if name in entries}
    for name, numbers in replaced.items():
        if any(mark in lines[number] for number in numbers for mark in HIDDEN):
            raise ValueError(f"{name} has a template or an encrypted value")
    kept = "".join(line for number, line in enumerate(lines) if not any(number in span for span in replaced.values()))
    new = f"{kept.rstrip()}\n\n{HEADING}\n{inventory_files.dump(values)}"
    if set(_entries(new, new.splitlines())) != {*entries, *values}:
        raise ValueError("its layout is not that of adopt_cluster")
    return new


def _entries(text: str, lines: list[str]) -> dict[str, range]:
    """The lines of each variable, with the comment right above it."""
    try:
        document = yaml.compose(text, Loader=yaml.SafeLoader)
    except yaml.YAMLError as error:
        raise ValueError("it is not valid YAML, or would not be afterwards") from error
    if not isinstance(document, yaml.MappingNode):
        raise ValueError("it is not a mapping of variables in plain text")
    starts = [key.start_mark.line for key, __ in document.value]
    found = {}
    for (key, __), first, following in zip(document.value, starts, [*starts[1:], len(lines)]):
        begin, end = first, following
        while begin and lines[begin - 1].startswith("#"):
            begin -= 1
        while end > first + 1 and (lines[end - 1].startswith("#") or not lines[end - 1].strip()):
            end -= 1
        found[key.value] = range(begin, end)
    return found


def instructions(values: Mapping[str, Any], given: Mapping[str, Any]) -> str:
    """The edits for a person to make (pure). Current values are not repeated, because they may be secret."""
    merged = [name for name, value in values.items() if value and isinstance(value, Mapping) and given.get(name)]
    added = {name: differences(values[name], given[name]) for name in merged}
    gone = [
        ".".join((name, *path)) for name in merged for path in leaves(given[name]) if path not in leaves(values[name])
    ]
    parts = {
        "Set:": {name: value for name, value in values.items() if name not in merged},
        "Merge into the current value:": {name: value for name, value in added.items() if value},
        "Remove:": gone,
    }
    return "".join(f"# {heading}\n{inventory_files.dump(content)}" for heading, content in parts.items() if content)


def update(directory: str, values: Mapping[str, Any], edits: str, overridden: Collection[str], *, check: bool) -> Plan:
    """Write the variables, and keep the previous file. Raises Refusal if the user has to make the edits.

    edits: see instructions. overridden: the names of the extra variables.
    """
    if not values:
        return Plan()
    path = Path(directory, inventory_files.VARIABLES).resolve()
    old = files.read_text(str(path)) or ""
    try:
        _require_effect(path, sorted({*values} & {*overridden}))
        new = updated(old, values)
    except ValueError as error:
        raise refusal(str(path), str(error), edits) from error
    if not check:
        _write(path, old, new)
    step = Step("update", str(path), f"it needs {', '.join(values)}")
    return Plan((step,), diffs=(named_diff(str(path), old, new),))


def group_text(group: str, hosts: Mapping[str, Any]) -> str:
    """A group at the top level of an inventory, where it adds to any other definition of that group."""
    return inventory_files.dump({group: {"hosts": hosts}})


def add_group(source: str, group: str, hosts: Mapping[str, Any], *, check: bool) -> Plan:
    """Append hosts and their variables to the inventory file. Raises Refusal if the user has to do that."""
    if not hosts:
        return Plan()
    path, lines = Path(source).resolve(), group_text(group, hosts)
    old = (files.read_text(str(path)) or "") if path.suffix in (".yml", ".yaml") else ""
    new = f"{old.rstrip()}\n\n{HEADING}\n{lines}"
    try:
        _require_effect(path, [])
        if list(_entries(new, new.splitlines())) != [*_entries(old, old.splitlines()), group]:
            raise ValueError(f"it has the group {group} already")
    except ValueError as error:
        what = f"the take-over needs the group {group}, and cannot write it to {path}"
        fix = f"merge these hosts and variables into the inventory:\n{lines}Then run again"
        raise Refusal(what, str(error), fix, rule="take_over.inventory") from error
    if not check:
        files.write_atomic(str(path), new, mode=path.stat().st_mode & 0o777)
    step = Step("update", str(path), f"it needs {', '.join(hosts)} in the group {group}")
    return Plan((step,), diffs=(named_diff(str(path), old, new),))


def refusal(where: str, reason: str, edits: str, whose: str = "all hosts") -> Refusal:
    """The user has to make the edits."""
    return Refusal(
        f"the take-over needs other variables, and cannot write them to {where}",
        reason,
        f"change the variables of {whose} as follows:\n{edits}Then run again",
        rule="take_over.inventory",
    )


def _require_effect(path: Path, overridden: list[str]) -> None:
    """Later runs depend on these variables."""
    if overridden:
        raise ValueError(f"-e sets {', '.join(overridden)}")
    if not path.is_file() or not os.access(path.parent, os.W_OK):
        raise ValueError("it does not exist, or its directory is read-only")
    if output_path.lost(path, os.environ):
        raise ValueError("it is deleted when this job ends")


def _write(path: Path, old: str, new: str) -> None:
    """An earlier copy stays, because the user may have edited the file since."""
    mode = path.stat().st_mode & 0o777
    copies = (f"{path}{PREVIOUS}{f'-{number}' if number > 1 else ''}" for number in count(1))
    try:
        previous = next(copy for copy in copies if files.read_text(copy) in (None, old))
        files.write_atomic(previous, old, mode=mode)
        files.write_atomic(str(path), new, mode=mode)
    except OSError as error:
        raise KubeopsError(f"{path} cannot be written", str(error), "run as the owner of the inventory") from error
