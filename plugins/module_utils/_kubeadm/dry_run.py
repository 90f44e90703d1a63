# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs dry runs of kubeadm init, so that every version leaves the same files and output."""

from __future__ import annotations

import re
import shutil
from collections.abc import Sequence
from pathlib import Path
from typing import Any

from .._core import simple_yaml
from .._core.runner import Runner

VARIABLE = "KUBEADM_INIT_DRYRUN_DIR"
TIMEOUT_SECONDS = 60.0
# Where kubeadm writes, if not Kubeadm.uses_dry_run_directory.
_NESTED = "tmp/kubeadm-init-dryrun*"
# cmd/kubeadm/app/util/apiclient/dryrun.go
_CREATED = re.compile(r"action CREATE .*\n\[dryrun\] Attached object:\n((?:(?!\[).*\n)+)")
_INDENT = re.compile(r"^\t", re.MULTILINE)


def run(runner: Runner, argv: Sequence[str], directory: str, timeout: float = TIMEOUT_SECONDS) -> str:
    """Run kubeadm, and return its output. Its files are in the directory afterwards."""
    printed = runner.run(argv, env={VARIABLE: directory}, timeout=timeout).stdout
    collect(directory)
    return unindented(printed)


def created(printed: str) -> list[Any]:
    """The objects that a dry run would create (pure)."""
    return [simple_yaml.parse(text, simple_yaml.as_typed) for text in _CREATED.findall(printed)]


def collect(directory: str) -> None:
    """Move the files of an old kubeadm to where a new one writes them."""
    for nested in list(Path(directory).glob(_NESTED)):
        for file in nested.iterdir():
            if file.is_file():
                file.replace(Path(directory, file.name))
        shutil.rmtree(nested)


def unindented(printed: str) -> str:
    """Before 1.32, a tab precedes each line of a file or object (PrintBytesWithLinePrefix in app/util/apiclient)."""
    return _INDENT.sub("", printed)
