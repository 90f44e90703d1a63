# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs made of the collection's own code."""

from __future__ import annotations

import ast
import io
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins import module_utils
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import node_program

MODULE_UTILS = Path(next(iter(module_utils.__path__)))


def test_it_runs_without_ansible_and_is_the_same_each_time(tmp_path: Path) -> None:
    program = tmp_path / "etcd-backup"
    program.write_bytes(node_program.build(MODULE_UTILS, "_operations.rebuild.program"))
    assert program.read_bytes() == node_program.build(MODULE_UTILS, "_operations.rebuild.program")
    # -I -S: neither this environment's packages nor the site's, as on a node.
    done = subprocess.run(
        [sys.executable, "-I", "-S", str(program), "/nowhere.json"], capture_output=True, text=True, check=False
    )
    assert (done.returncode, done.stdout) == (1, "")
    assert done.stderr == "etcd backup failed: [Errno 2] No such file or directory: '/nowhere.json'\n"


@pytest.mark.parametrize("module", ["_operations.rebuild.program", "_operations.renewal.unattended"])
def test_it_has_all_that_its_files_import_and_little_else(module: str) -> None:
    with zipfile.ZipFile(io.BytesIO(node_program.build(MODULE_UTILS, module))) as archive:
        sources = {name: archive.read(name) for name in archive.namelist()}
    for name, source in sources.items():
        for statement in ast.walk(ast.parse(source)):
            if isinstance(statement, ast.ImportFrom) and statement.level:
                origin = Path(name).parents[statement.level - 1].joinpath(*(statement.module or "").split("."))
                for path in (origin, *(origin / alias.name for alias in statement.names)):
                    files = (path.with_suffix(".py"), path / "__init__.py")
                    existing = {str(file) for file in files if MODULE_UTILS.joinpath(*file.parts[1:]).is_file()}
                    assert existing <= sources.keys(), name
    assert len(sources) < len([*MODULE_UTILS.rglob("*.py")]) / 2
