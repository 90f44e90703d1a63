# SPDX-License-Identifier: GPL-3.0-or-later
"""The shortcuts around ansible-test and ansible-lint leave nothing unchecked."""

from __future__ import annotations

import os
import sys
from pathlib import Path

import pytest

from tools.checks import ansible_lint, sanity


def test_entry_files_are_those_that_no_other_always_imports(tmp_path: Path) -> None:
    sources = {
        "plugins/modules/one.py": "from ..module_utils._core import near\nfrom pathlib import Path",
        "plugins/modules/two.py": f"from {sanity.ABSOLUTE}plugins.module_utils._core.far import name",
        "plugins/module_utils/_core/near.py": "from . import sibling\ndef later():\n    from . import lazy",
        **{f"plugins/module_utils/_core/{name}.py": "" for name in ("far", "sibling", "lazy", "unused")},
    }
    for name, source in sources.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(source)
    found = sanity.entry_files([Path(name) for name in sources], tmp_path)
    assert [Path(name).stem for name in found] == ["one", "two", "lazy", "unused"]


@pytest.mark.parametrize("wrong", ["", "second.yml", "second/tasks/main.yml"])
def test_the_common_syntax_check_sees_an_error_in_any_file(tmp_path: Path, wrong: str) -> None:
    for name in ("first.yml", "second.yml", "first/tasks/main.yml", "second/tasks/main.yml"):
        tasks = "[{no_such_module: {}}]" if name == wrong else "[{ping: {}}]"
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(tasks if "/" in name else f"[{{hosts: all, tasks: {tasks}}}]")
    environment = {**os.environ, "PATH": str(Path(sys.executable).parent)}
    playbooks, roles = ([tmp_path / f"{name}{ending}" for name in ("first", "second")] for ending in (".yml", ""))
    assert ansible_lint.syntax_is_valid(playbooks, roles, environment) == (not wrong)
