# SPDX-License-Identifier: GPL-3.0-or-later
"""create_cluster.yml with nothing to do, beside `ansible all -m ping` with the same settings."""

from __future__ import annotations

import shlex
import subprocess
import sys
import tempfile
import time
from dataclasses import replace
from pathlib import Path

from tests.e2e.cluster import Cluster

from . import delay
from .nodes import ROUNDS, passed, running
from .table import Row, render

GOAL = 3.0
ROUND_TRIP_SECONDS = 0.1
DEFAULT_SSH_ARGS = "-C -o ControlMaster=auto -o ControlPersist=60s"


def ping_seconds(cluster: Cluster) -> float:
    argv = [str(Path(sys.executable).with_name("ansible")), f"--inventory={cluster.inventory}", "all", "-m", "ping"]
    started = time.monotonic()
    subprocess.run(argv, env=cluster.environment, stdin=subprocess.DEVNULL, capture_output=True, check=True)
    return time.monotonic() - started


def idle_seconds(cluster: Cluster) -> float:
    run = passed(cluster.run())
    if run.changed_hosts:
        raise RuntimeError(f"the run had something to do: {sorted(run.changed_tasks)}")
    return run.seconds


def rows(cluster: Cluster) -> list[Row]:
    """A first round opens the SSH connections and fills the cache. It does not count."""
    pings, runs = zip(*[(ping_seconds(cluster), idle_seconds(cluster)) for __ in range(1 + ROUNDS)][1:])
    return [Row("ansible all -m ping", pings), Row("create_cluster.yml, nothing to do", runs, goal=GOAL)]


def far_away(cluster: Cluster, directory: Path) -> Cluster:
    """The same cluster with Ansible's default settings, so without pipelining, and behind a slow link."""
    (directory / "ansible.cfg").touch()
    proxy = f"ProxyCommand={shlex.join([sys.executable, '-I', delay.__file__, str(ROUND_TRIP_SECONDS)])} %h %p"
    environment = {
        "ANSIBLE_CONFIG": str(directory / "ansible.cfg"),
        "ANSIBLE_SSH_ARGS": f"{DEFAULT_SSH_ARGS} -o {shlex.quote(proxy)}",
        "ANSIBLE_SSH_CONTROL_PATH_DIR": str(directory),  # open connections have no delay
    }
    return replace(cluster, extra_environment=environment)


def main() -> None:
    with running() as cluster, tempfile.TemporaryDirectory() as directory:
        nodes = f"{len(cluster.nodes())} nodes"
        cold = idle_seconds(replace(cluster, extra_environment={"KUBEOPS_NO_CACHE": "1"}))
        print(render(f"idle ({nodes}, seconds)", [*rows(cluster), Row("the same without the cache", [cold])]))
        title = f"idle ({nodes}, Ansible's defaults, {ROUND_TRIP_SECONDS * 1000:.0f} ms round trip, seconds)"
        print(render(title, rows(far_away(cluster, Path(directory)))))
