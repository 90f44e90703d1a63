# SPDX-License-Identifier: GPL-3.0-or-later
"""The callback progress in real runs: through a pipe, and in a terminal of 50 columns."""

from __future__ import annotations

import fcntl
import os
import pty
import re
import struct
import subprocess
import termios
from pathlib import Path

import pytest

from tests.e2e.cluster import FULL_ONLY
from tools import paths

HERE = Path(__file__).parent / "progress"
# Below the licence.
EXPECTED = (HERE / "expected.txt").read_text(encoding="utf-8").partition("\n")[2]
LIVE = re.compile(r"([^\n]*)\n\x1b\[1A\r\x1b\[K")
COLOR = re.compile(r"\x1b\[[\d;]*m")
CLOCK = re.compile(r"^ *\d+:\d\d  ", re.MULTILINE)
# With the stars of the banner, which depend on the width.
TOOK = re.compile(r", \d+ s$| after \d+ s| \*+$", re.MULTILINE)


def run(venv: Path, directory: Path, output: int, *options: str, **environment: str) -> int:
    if not venv.exists():
        pytest.skip(f"no {venv.name} on this machine")
    directory.joinpath("ansible.cfg").touch()
    done = subprocess.run(
        [
            *(venv / "bin" / "ansible-playbook", "-i", "cp1,cp2", "-c", "local", "-e", f"directory={directory}"),
            *("-e", "ansible_python_interpreter=/usr/bin/python3", *options, HERE / "playbook.yml"),
        ],
        env={
            **{name: value for name, value in os.environ.items() if name not in ("CI", "NO_COLOR", "ANSIBLE_NOCOLOR")},
            "ANSIBLE_CONFIG": str(directory / "ansible.cfg"),
            "ANSIBLE_COLLECTIONS_PATH": str(paths.COLLECTIONS),
            "ANSIBLE_STDOUT_CALLBACK": "kubeops.cluster.progress",
            "PYTHONWARNINGS": "ignore",
            "TERM": "xterm",
            **environment,
        },
        stdin=subprocess.DEVNULL, stdout=output, stderr=output, check=False,
    )  # fmt: skip
    return done.returncode


def in_terminal(venv: Path, directory: Path, **environment: str) -> str:
    """What the terminal got, with everything that was erased later."""
    ours, theirs = pty.openpty()
    fcntl.ioctl(theirs, termios.TIOCSWINSZ, struct.pack("HHHH", 24, 50, 0, 0))
    log = directory / "terminal"
    with log.open("wb") as file, subprocess.Popen(["cat"], stdin=ours, stdout=file, stderr=subprocess.DEVNULL):
        os.close(ours)
        run(venv, directory, theirs, **environment)
        os.close(theirs)
    return log.read_bytes().decode().replace("\r\n", "\n")


def without_times(text: str) -> str:
    return TOOK.sub("", CLOCK.sub("0:00  ", text))


@pytest.mark.parametrize("venv", [paths.VENV_OLDEST, paths.VENV_NEWEST], ids=["oldest", "newest"])
@FULL_ONLY
def test_through_a_pipe(venv: Path, tmp_path: Path) -> None:
    log = tmp_path / "log"
    with log.open("wb") as file:
        assert run(venv, tmp_path, file.fileno()) == 2
    assert without_times(log.read_text(encoding="utf-8")).replace(str(tmp_path), "/tmp") == EXPECTED


@pytest.mark.parametrize(
    ("venv", "color"),
    [(paths.VENV_OLDEST, "\x1b[0;33m"), (paths.VENV_NEWEST, "")],
    ids=["oldest", "newest-no-colour"],
)
@FULL_ONLY
def test_in_a_terminal(venv: Path, color: str, tmp_path: Path) -> None:
    text = in_terminal(venv, tmp_path, ANSIBLE_NOCOLOR=str(not color))
    live = LIVE.findall(text)
    assert "waiting for cp1: join as a control plane, 1 s" in live
    assert any(re.search(r"^waiting for cp1: join .*, \d s, attempt 2 of 2$", line) for line in live), live
    assert max(map(len, live)) < 50
    left = LIVE.sub("", text)
    assert f"\n{color}      cp1: Join as a control plane" in left
    assert bool(COLOR.search(left)) == bool(color)
    assert without_times(COLOR.sub("", left)).replace(str(tmp_path), "/tmp") == EXPECTED


@FULL_ONLY
def test_verbose(tmp_path: Path) -> None:
    log = tmp_path / "log"
    with log.open("wb") as file:
        run(paths.VENV_NEWEST, tmp_path, file.fileno(), "-v")
    text = log.read_text(encoding="utf-8")
    assert "TASK [Nothing to do]" in text
    assert "PLAY RECAP" in text
    assert "topsecret" not in text
