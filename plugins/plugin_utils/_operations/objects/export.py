# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes objects to a YAML file on the controller, one at a time."""

from __future__ import annotations

import filecmp
import re
from collections.abc import Iterable
from pathlib import Path
from typing import Any

import yaml

from ....module_utils._core import files, workdir
from ....module_utils._core.errors import KubeopsError
from ....module_utils._operations.objects.model import Body
from ..._run import controller_file, output_path

# Safe to leave unquoted. kubectl reads more plain words as booleans and numbers than PyYAML does, such as y and 1e3.
_PLAIN = re.compile(r"[A-Za-z/].+", re.DOTALL)


def write(path: Path, bodies: Iterable[Body]) -> tuple[bool, str]:
    """Return whether the file changed, and where its earlier content is."""
    output_path.warn_if_lost(path)
    try:
        path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
        with workdir.work_directory(str(path.parent), ".kubeops-export-") as work:
            new = Path(work, path.name)
            _dump(new, bodies)
            same = path.exists() and filecmp.cmp(path, new, shallow=False)
            kept = str(controller_file.back_up(path)) if path.exists() and not same else ""
            new.replace(path)
    except OSError as error:
        raise KubeopsError(f"{path} cannot be written", str(error), "correct restore_objects_dest") from error
    return not same, kept


def _dump(path: Path, bodies: Iterable[Body]) -> None:
    dumper: Any = type("Dumper", (getattr(yaml, "CSafeDumper", yaml.SafeDumper),), {})
    dumper.add_representer(str, _text)
    path.touch(mode=controller_file.PRIVATE)
    with path.open("w", encoding="utf-8") as file:
        yaml.dump_all(bodies, file, dumper, explicit_start=True)
    files.sync(str(path))


def _text(dumper: yaml.SafeDumper, text: str) -> yaml.ScalarNode:
    style = "|" if "\n" in text else None if _PLAIN.fullmatch(text) else '"'
    return dumper.represent_scalar("tag:yaml.org,2002:str", text, style)
