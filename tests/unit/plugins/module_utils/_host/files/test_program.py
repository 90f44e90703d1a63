# SPDX-License-Identifier: GPL-3.0-or-later
"""A timer's program is written only if it differs, and starts in a Python that has cryptography."""

from __future__ import annotations

import base64
import subprocess
import sys
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import interpreter
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host.files import program
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import managed_files
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import node_program

REAL = sys.executable


def test_it_is_installed_once_and_is_executable(tmp_path):
    path = tmp_path / "lib/renew"
    old, new = (base64.b64encode(content).decode() for content in (b"\xffold", b"\xffnew"))
    assert [program.install(Runner(Programs()), str(path), content) for content in (old, old, new)] == [
        True,
        False,
        True,
    ]
    assert (path.read_bytes().partition(b"\n")[2], path.stat().st_mode & 0o777) == (b"\xffnew", 0o755)


def python(directory: Path, library: str) -> str:
    """A Python with this version of cryptography. It may also be "none", "too old" or "absent"."""
    directory.mkdir()
    if library[0].isdigit():
        (directory / "cryptography.py").write_text(f"__version__ = {library!r}")
    old = "sys.version_info = (3, 6)" if library == "too old" else ""
    path = directory / "python3"
    if library != "absent":
        path.write_text(
            f"#!{REAL} -IS\nimport runpy, sys\nsys.path.append({str(directory)!r})\n{old}\n"
            f"if '-c' in sys.argv: exec(sys.argv[-1])\n"
            f"else: print({directory.name!r}); runpy.run_path(sys.argv[1], run_name='__main__')\n"
        )
        path.chmod(0o755)
    return str(path)


@pytest.mark.parametrize(
    ("default", "ansible", "chosen"),
    [
        ("38.0.4", "46.0.1", "default"),
        ("36.0.1", "none", "default"),
        ("none", "46.0.1", "ansible"),
        ("3.4.8", "46.0.1", "ansible"),
        ("too old", "46.0.1", "ansible"),
        ("absent", "46.0.1", "ansible"),
        ("none", "none", ""),
    ],
)
def test_it_starts_in_a_python_with_cryptography(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, default: str, ansible: str, chosen: str
) -> None:
    monkeypatch.setattr(interpreter, "DEFAULT", python(tmp_path / "default", default))
    monkeypatch.setattr(sys, "executable", python(tmp_path / "ansible", ansible))
    python(tmp_path / "first_in_path", "none")
    (tmp_path / "source").mkdir()
    (tmp_path / "source/__init__.py").touch()
    (tmp_path / "source/job.py").write_text("def main(arguments): import cryptography")
    path, content = tmp_path / "renew", base64.b64encode(node_program.build(tmp_path / "source", "job")).decode()

    def run(*, check_mode: bool = False) -> dict[str, Any]:
        given = {"path": str(path), "content": "" if check_mode else content}
        params = {"files": [], "prune": [], "services": [], "program": given}
        module: Any = SimpleNamespace(params=params, check_mode=check_mode, no_log_values=set(), tmpdir=str(tmp_path))
        return managed_files.run(module)

    if not chosen:
        with pytest.raises(KubeopsError, match="cryptography is missing"):
            run()
        return
    run()
    started = subprocess.run([path], env={"PATH": str(tmp_path / "first_in_path")}, capture_output=True, check=False)
    assert (started.stdout.decode().strip(), started.returncode) == (chosen, 0), started.stderr
    assert not run()["changed"]

    path.write_bytes(b"#!/usr/bin/env /removed/python3\n" + base64.b64decode(content))
    planned = run(check_mode=True)
    assert planned["changed"] and [step["target"] for step in planned["plan"]] == [str(path)]
