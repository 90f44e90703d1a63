# SPDX-License-Identifier: GPL-3.0-or-later
"""All code for nodes loads under their oldest Python, with nothing but the standard library and Ansible.

ansible-test's import test starts anew for each file, which takes too long for every run.
"""

from __future__ import annotations

import subprocess
from importlib.resources import files
from pathlib import Path

import pytest

from tools import paths
from tools.checks.sanity import ABSOLUTE, NODE_FOLDERS, NODE_PYTHONS


def test_every_file_can_be_imported(tmp_path: Path) -> None:
    python = next(filter(None, map(paths.find_python, NODE_PYTHONS)), None)
    if python is None:
        pytest.skip(f"needs one of Python {', '.join(NODE_PYTHONS)}")
    (tmp_path / "ansible").symlink_to(str(files("ansible")))
    (tmp_path / "ansible_collections").symlink_to(paths.COLLECTIONS / "ansible_collections")
    sources = [file for folder in NODE_FOLDERS for file in paths.ROOT.glob(f"plugins/{folder}/**/[a-z]*.py")]
    assert sources
    names = (".".join(file.relative_to(paths.ROOT).with_suffix("").parts) for file in sorted(sources))
    (tmp_path / "everything.py").write_text("".join(f"import {ABSOLUTE}{name}\n" for name in names))
    done = subprocess.run(
        [python, "-BES", str(tmp_path / "everything.py")], capture_output=True, text=True, check=False
    )
    assert done.returncode == 0, done.stderr
