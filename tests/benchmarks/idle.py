# SPDX-License-Identifier: GPL-3.0-or-later
"""create_cluster.yml with nothing to do, beside `ansible all -m ping` with the same settings."""

from __future__ import annotations

import shlex
import sys
import tempfile
from dataclasses import replace
from pathlib import Path

from tests.e2e.cluster import Cluster

from . import delay, runs
from .nodes import ROUNDS, Lab
from .table import Row, render

GOAL = 3.0
ROUND_TRIP_SECONDS = 0.1
DEFAULT_SSH_ARGS = "-C -o ControlMaster=auto -o ControlPersist=60s"


def ping(cluster: Cluster) -> runs.Run:
    argv = [str(Path(sys.executable).with_name("ansible")), f"--inventory={cluster.inventory}", "all", "-m", "ping"]
    return runs.measured("ping", argv, cluster.environment)


def idle_run(cluster: Cluster) -> runs.Run:
    run = runs.playbook(cluster)
    if run.changed_hosts:
        raise RuntimeError(f"the run had something to do: {sorted(run.changed_tasks)}; output in {run.log}")
    return run


def compare(cluster: Cluster, conditions: str) -> None:
    """A first ping opens the SSH connections."""
    ping(cluster)
    pings, done = zip(*[(ping(cluster), idle_run(cluster)) for __ in range(ROUNDS)])
    rows = [
        Row("ansible all -m ping", [run.seconds for run in pings]),
        Row("create_cluster.yml, nothing to do", [run.seconds for run in done], goal=GOAL),
    ]
    print(render(f"idle ({conditions}, seconds)", rows), runs.middle(done).profile(), sep="\n")
    print(f"  the ping used {runs.middle(pings).cpu:.1f} s of controller CPU")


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


def main(lab: Lab) -> None:
    cluster = lab.running()
    nodes = f"{len(cluster.nodes())} nodes"
    compare(cluster, nodes)
    with tempfile.TemporaryDirectory() as directory:
        far = far_away(cluster, Path(directory))
        compare(far, f"{nodes}, Ansible's defaults, {ROUND_TRIP_SECONDS * 1000:.0f} ms round trip")
