# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files on the controller from which a run takes its variables."""

from __future__ import annotations

import os
import re
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from ansible import context

DIRECTORIES = ("group_vars", "host_vars")


def files(variables: Mapping[str, Any]) -> list[Path]:
    """The inventory's files, those in group_vars and host_vars, and those that -e names. variables: a task's."""
    found = (path for place in _places(variables) for path in (place, *place.rglob("*")))
    return [path for path in dict.fromkeys(found) if path.is_file() and os.access(path, os.R_OK)]


def named_in(templates: Iterable[str], inventory_dir: str) -> list[Path]:
    """The YAML files that templates name, by an absolute path or by one below the inventory's directory."""
    names = [name for text in templates for name in re.findall(r"""["']([^"']+\.ya?ml)["']""", text)]
    return [path for name in names for path in (Path(name), Path(f"{inventory_dir}/{name}")) if path.is_file()]


def _places(variables: Mapping[str, Any]) -> Iterator[Path]:
    for source in map(Path, variables.get("ansible_inventory_sources") or ()):
        if source.exists():
            yield from (source, *(source.parent / name for name in DIRECTORIES))
    if variables.get("playbook_dir"):
        yield from (Path(variables["playbook_dir"], name) for name in (*DIRECTORIES, "vars"))
    options = context.CLIARGS.get("extra_vars") or ()
    yield from (Path(option[1:]).expanduser() for option in options if option.startswith("@"))
