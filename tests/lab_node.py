# SPDX-License-Identifier: GPL-3.0-or-later
"""One machine of the lab, for tests that need a real system and no cluster."""

from __future__ import annotations

import base64
import json
import re
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

REPOSITORY = Path(__file__).resolve().parents[1]
NAME = "n1"


@dataclass
class LabNode:
    """host: the address by which the node reaches this machine. directory: for playbooks."""

    inventory: Path
    host: str
    directory: Path

    def play(self, text: str, *words: str, **variables: object) -> subprocess.CompletedProcess[str]:
        """A playbook against the node, with extra variables."""
        playbook = self.directory / "play.yml"
        playbook.write_text(text)
        argv = [str(Path(sys.executable).with_name("ansible-playbook")), "-i", str(self.inventory), str(playbook)]
        return subprocess.run(
            [*argv, "-e", json.dumps(variables), *words], cwd=REPOSITORY, capture_output=True, text=True, check=False
        )

    def write(self, path: str, text: str) -> None:
        """A file on the node."""
        encoded = base64.b64encode(text.encode()).decode()
        self.shell(f"mkdir -p $(dirname {path}) && echo {encoded} | base64 -d > {path}")

    def shell(self, command: str) -> str:
        """A line with the command's exit code, as `rc=0`, then its output."""
        argv = [sys.executable, "-m", "tests.lab", "ssh", "--id", self.inventory.parent.name, NAME, command]
        done = subprocess.run(
            argv, cwd=REPOSITORY, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False
        )
        return f"rc={done.returncode}\n{done.stdout}{done.stderr}"


@contextmanager
def lab_node(lab: str, directory: Path) -> Iterator[LabNode]:
    """A bare node that is gone afterwards. It reaches nothing but the lab."""
    command = [sys.executable, "-m", "tests.lab"]
    # What a run that was killed has left is no bare node.
    subprocess.run([*command, "down", "--id", lab], cwd=REPOSITORY, check=False, capture_output=True)
    up = [*command, "up", "--id", lab, "--nodes", f"{NAME}:workers"]
    printed = subprocess.run(up, cwd=REPOSITORY, check=True, capture_output=True, text=True).stdout
    try:
        inventory = Path(printed.strip().splitlines()[-1])
        found = re.search(r'"ansible_host": "(\d+\.\d+\.\d+)\.\d+"', inventory.read_text())
        assert found, inventory.read_text()
        yield LabNode(inventory, f"{found.group(1)}.1", directory)
    finally:
        subprocess.run([*command, "rm", "--id", lab, "--all"], cwd=REPOSITORY, check=True, capture_output=True)


def changed(done: subprocess.CompletedProcess[str]) -> int:
    """Tasks that changed something."""
    found = re.search(r"changed=(\d+)", done.stdout)
    assert found, done.stdout + done.stderr
    return int(found.group(1))
