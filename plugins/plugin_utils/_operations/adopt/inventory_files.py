# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An inventory as a directory of YAML files, in the layout of the collection's examples."""

from __future__ import annotations

import difflib
import json
import os
import re
import tempfile
import textwrap
from collections.abc import Collection, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

import yaml

from ....module_utils._core.errors import Refusal
from ..._inventory.adoption import Adopted, Setting
from ..._inventory.secret_text import HIDDEN
from ..._run.output_path import warn_if_lost

HOSTS, VARIABLES = "hosts.yml", "group_vars/all.yml"
WIDTH = 118
# A line of a diff: its sign with the indentation, and a key.
_ENTRY = re.compile(r"([-+][-# ]*)([\w./-]+):(?= |$)")
HOSTS_HEAD = """\
# The host names are the Node names. Correct ansible_host if Ansible must use a different address.
---
"""
VARIABLES_HEAD = """\
# Settings that differ from the defaults. All variables are listed in docs/variables.md.
---
"""
# Ansible would read the files of any other directory as inventories.
PATCHES = ".kubeadm-patches"
PATCHES_VALUE = f"{{{{ inventory_dir }}}}/{PATCHES}"


class Dumper(yaml.SafeDumper):
    """Indents lists, and marks strings from the cluster so that Ansible does not template them."""

    def increase_indent(self, flow: bool = False, indentless: bool = False) -> None:
        """Lists below a key are indented, too."""
        del indentless
        super().increase_indent(flow, False)

    def ignore_aliases(self, data: Any) -> bool:
        """Repeat values instead of using YAML anchors."""
        del data
        return True


def _text(dumper: Dumper, value: str) -> yaml.ScalarNode:
    is_template = value != PATCHES_VALUE and any(mark in value for mark in ("{{", "{%", "{#"))
    return dumper.represent_scalar("!unsafe" if is_template else "tag:yaml.org,2002:str", value)


Dumper.add_representer(str, _text)


def texts(adopted: Adopted, connection: Mapping[str, Any]) -> dict[str, str]:
    """Return the files by their path in the directory. connection: Ansible's connection variables for all hosts."""
    children = {name: {"hosts": dict(hosts)} for name, hosts in adopted.groups.items()}
    variables = "".join(_settings(adopted.settings)).lstrip("\n")
    logins = dump(connection) + "\n" if connection else ""
    return {
        HOSTS: HOSTS_HEAD + dump({"all": {"children": children}}),
        VARIABLES: VARIABLES_HEAD + logins + variables,
    }


def for_repair(control_planes: Mapping[str, Mapping[str, Any]]) -> dict[str, str]:
    """Return the file of an inventory without settings. control_planes: connection variables by Node name."""
    return {HOSTS: HOSTS_HEAD + dump({"all": {"children": {"control_plane": {"hosts": control_planes}}}})}


def _settings(settings: Iterable[Setting]) -> Iterator[str]:
    for setting in settings:
        if setting.comment:
            yield "\n" + textwrap.fill(
                setting.comment, WIDTH, initial_indent="# ", subsequent_indent="# ", break_on_hyphens=False,
                break_long_words=False,
            ) + "\n"  # fmt: skip
        if setting.value is not None:
            yield textwrap.indent(dump({setting.name: setting.value}), "# " if setting.offered else "")


def dump(value: Any) -> str:
    """Return block-style YAML with the keys in their order. Ansible's tagged strings become plain strings."""
    plain = json.loads(json.dumps(value, default=str))
    return str(yaml.dump(plain, Dumper=Dumper, sort_keys=False, allow_unicode=True, width=WIDTH))


def write(directory: Path, files: Mapping[str, str], *, check: bool) -> bool:
    """Create the directory atomically, and return whether it is new. An existing directory is never changed.

    Raises Refusal if it exists with different content.
    """
    if directory.exists() and (not directory.is_dir() or any(directory.iterdir())):
        differences = "".join(_differences(directory, files))
        if differences:
            raise Refusal(
                f"{directory} already exists, and adopt_cluster never overwrites an inventory",
                seen=f"the inventory for the running cluster differs as follows\n{differences}",
                fix="copy the changes that you want into your inventory, or set adopt_cluster_dest to a new directory",
                rule="inventory_exists",
            )
        return False
    if not check:
        _write(directory, files)
    return True


def _differences(directory: Path, files: Mapping[str, str]) -> Iterator[str]:
    for name, text in files.items():
        path = directory / name
        present = path.read_text(encoding="utf-8", errors="replace") if path.is_file() else ""
        lines = difflib.unified_diff(
            present.splitlines(keepends=True), text.splitlines(keepends=True), str(path), "the cluster"
        )
        keys = {found[2] for found in map(_ENTRY.match, (f"+{line}" for line in text.splitlines())) if found}
        yield from (
            _without_value(line, keys) if line.startswith("-") and line[1:4] != "-- " else line for line in lines
        )


def _without_value(line: str, keys: Collection[str]) -> str:
    """What the user has added may be a password, so only the values of keys that we write are shown."""
    found = _ENTRY.match(line)
    if (found and found[2] in keys) or not line[1:].strip():
        return line
    return f"{found[1]}{found[2]}: {HIDDEN}\n" if found else f"-{HIDDEN}\n"


def _write(directory: Path, files: Mapping[str, str]) -> None:
    """Write to a temporary directory first, so that an interrupted run leaves no partial inventory."""
    warn_if_lost(directory)
    directory.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=directory.parent, prefix=f".{directory.name}.") as scratch:
        new = Path(scratch, directory.name)
        for name, text in files.items():
            path = new / name
            path.parent.mkdir(parents=True, exist_ok=True)
            with path.open("w", encoding="utf-8") as stream:
                stream.write(text)
                stream.flush()
                os.fsync(stream.fileno())
        new.rename(directory)
