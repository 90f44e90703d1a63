# SPDX-License-Identifier: GPL-3.0-or-later
"""The inventory that `make cluster` prints works as it is, without extra variables."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml

from tests import quiet

from .cluster import BUNDLE, FULL_ONLY, REPO, Cluster, PlaybookRun

pytestmark = FULL_ONLY


@pytest.fixture(scope="module")
def inventory(tmp_path_factory: pytest.TempPathFactory, version: str) -> Iterator[Path]:
    quiet.wait_while_busy()
    own = {"KUBEOPS_LAB_DIR": str(tmp_path_factory.mktemp("lab")), "KUBEOPS_BUNDLE": str(BUNDLE)}
    environment = {**os.environ, **own, "KUBEOPS_VERSION": version}
    command = [sys.executable, "-m", "tools.make_cluster"]
    try:
        up = subprocess.run([*command, "up"], cwd=REPO, env=environment, capture_output=True, text=True, check=False)
        assert up.returncode == 0, up.stdout[-4000:] + up.stderr
        assert len(re.findall(r"^\w+ +Ready ", up.stdout, re.MULTILINE)) == 5
        yield Path(re.findall(r"^Inventory +(.+)", up.stdout, re.MULTILINE)[-1])
    finally:
        subprocess.run([*command, "down"], cwd=REPO, env=environment, check=True)


def run(inventory: Path, playbook: str) -> PlaybookRun:
    ansible = str(Path(sys.executable).with_name("ansible-playbook"))
    command = [ansible, "-i", str(inventory), f"playbooks/{playbook}.yml"]
    done = subprocess.run(
        command, cwd=REPO, env=Cluster("", "").environment, stdin=subprocess.DEVNULL, capture_output=True, text=True,
        check=False,
    )  # fmt: skip
    return PlaybookRun(done.returncode, done.stdout + done.stderr, 0)


@pytest.mark.parametrize("playbook", ["create_cluster", "add_nodes", "upgrade_cluster"])
def test_a_playbook_finds_nothing_to_do(inventory: Path, playbook: str) -> None:
    done = run(inventory, playbook)
    assert (done.rc, done.changed_tasks) == (0, set()), done.tail()


@pytest.mark.parametrize("playbook", ["check_cluster", "check_certificates", "diagnose_cluster"])
def test_a_playbook_that_only_reads_needs_no_version(inventory: Path, playbook: str) -> None:
    file = inventory.with_name("group_vars") / "all.yml"
    original = file.read_text()
    variables = yaml.safe_load(original)
    del variables["kubeops_version"]
    # The findings depend on this host's load, and on the age of the bundle's Kubernetes.
    file.write_text(yaml.safe_dump({**variables, "check_cluster_fail_on": "never"}))
    try:
        done = run(inventory, playbook)
    finally:
        file.write_text(original)
    assert done.rc == 0 and "is undefined" not in done.output, done.tail()
