# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The files that check_fleet writes. It replaces only its own."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import NamedTuple

from ....module_utils._core.errors import KubeopsError, Refusal
from ..._rules.check.model import Row
from ..._rules.fleet import document
from ..._run import controller_file, output_path
from ..report import fleet as page


class Kind(NamedTuple):
    """mark: a text that every file of this kind has. The node exporter must be able to read the metrics."""

    render: Callable[[Row], str]
    mark: str
    mode: int = controller_file.PRIVATE


KINDS = {
    "dest": Kind(lambda result: json.dumps(result, indent=2) + "\n", '\n  "clusters": [\n    {\n      "name"'),
    "report": Kind(page.render, 'id="kubeops-fleet"'),
    "metrics": Kind(document.metrics, "# TYPE kubeops_fleet_status ", controller_file.PUBLIC),
}


def validate(paths: Mapping[str, str]) -> None:
    """Raises Refusal if a file would replace something else. paths: by kind."""
    used: set[Path] = set()
    for name, text in paths.items():
        path = Path(text).expanduser().resolve()
        if path in used or not _replaceable(path, KINDS[name].mark):
            raise Refusal(f"check_fleet_{name} would overwrite another file", str(path), "name a new file")
        used.add(path)


def _replaceable(path: Path, mark: str) -> bool:
    try:
        if not path.exists():
            return True
        text = path.read_text(encoding="utf-8", errors="replace") if path.is_file() else "not a file"
    except OSError:
        return False
    return not text or (mark in text and '"apiVersion"' not in text)


def write(paths: Mapping[str, str], result: Row) -> None:
    """An existing file keeps its mode."""
    for name, text in paths.items():
        _write(Path(text).expanduser().absolute(), KINDS[name], result)


def _write(path: Path, kind: Kind, result: Row) -> None:
    output_path.warn_if_lost(path)
    try:
        path.parent.mkdir(parents=True, exist_ok=True)
        controller_file.replace(path, kind.render(result), path.stat().st_mode & 0o777 if path.exists() else kind.mode)
    except OSError as error:
        fix = "choose a path in a directory that this user can write to"
        raise KubeopsError(f"{path} cannot be written", str(error), fix) from error
