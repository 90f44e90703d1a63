# SPDX-License-Identifier: GPL-3.0-or-later
"""Maintenance does not lose extended resources: a real kubelet, and a device plugin on w2. The tests run in order."""

from __future__ import annotations

import json
import re
import shlex
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from . import device_plugin
from .cluster import FULL_ONLY, REPO, Cluster, PlaybookRun
from .conftest import own_lab
from .device_plugin import DEVICES, RESOURCE

pytestmark = FULL_ONLY

RECORD = "kubeops.io/extended-resources"
BOOT = "cat /proc/sys/kernel/random/boot_id"
SCRIPT = "/usr/local/lib/lab-device-plugin.py"
UNIT = f"[Service]\nExecStart=/usr/bin/python3 {SCRIPT}\n[Install]\nWantedBy=multi-user.target\n"
LOST = f"w2 offers 0 {RESOURCE}, but had 2 before its maintenance"


@pytest.fixture(scope="module")
def cluster(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    return with_plugin(make_cluster(own_lab("devices"), version, "cp1:control_plane,w1:workers,w2:workers").created())


def with_plugin(cluster: Cluster) -> Cluster:
    files = {SCRIPT: Path(device_plugin.__file__).read_text(), "/etc/systemd/system/lab-devices.service": UNIT}
    for path, text in files.items():
        cluster.sh("w2", f"printf %s {shlex.quote(text)} > {path}")
    cluster.sh("w2", "systemctl enable --now lab-devices")
    plug(cluster, "Healthy", "Healthy")
    return cluster


def w2(cluster: Cluster) -> dict[str, Any]:
    return dict(json.loads(cluster.kubectl("cp1", "get node w2 -o json")))


def state(cluster: Cluster) -> tuple[bool, str]:
    """Whether w2 is cordoned, and its record."""
    node = w2(cluster)
    return node["spec"].get("unschedulable", False), node["metadata"]["annotations"].get(RECORD, "")


def plug(cluster: Cluster, *devices: str) -> None:
    cluster.sh("w2", f"echo {' '.join(devices)} > {DEVICES}")
    deadline = time.monotonic() + 60
    while w2(cluster)["status"]["allocatable"].get(RESOURCE) != str(devices.count("Healthy")):
        assert time.monotonic() < deadline, w2(cluster)["status"]
        time.sleep(1)


def reboots(cluster: Cluster, *options: str, **extra: object) -> PlaybookRun:
    """w2 is first, and its failure would be tolerated."""
    variables = {
        "patch_nodes_only": "reboots",
        "upgrade_cluster_groups": [{"name": "devices", "hosts": ["w2"]}],
        "upgrade_cluster_max_fail": 1,
        "upgrade_cluster_canary": 0,
        "upgrade_cluster_wait_timeout": 15,
        "upgrade_cluster_verify_depth": "quick",
    }
    return cluster.run(*options, playbook="patch_nodes", extra={**variables, **extra})


def said(run: PlaybookRun) -> str:
    return " ".join(run.output.split())


def break_driver(cluster: Cluster, directory: Path) -> dict[str, str]:
    """Hooks that take the driver away on the drained w2, as a new kernel would."""
    task = {"ansible.builtin.file": {"path": str(DEVICES), "state": "absent"}}
    (directory / "break.yml").write_text(json.dumps([task]))
    cluster.sh("w2", "touch /run/reboot-required")
    return {"drained_node": str(directory / "break.yml")}


def test_a_node_whose_devices_return_is_uncordoned(cluster: Cluster) -> None:
    boot = cluster.sh("w2", f"touch /run/reboot-required; {BOOT}")
    run = reboots(cluster, upgrade_cluster_wait_timeout=120)
    assert run.rc == 0, run.tail()
    assert cluster.sh("w2", BOOT) != boot
    assert state(cluster) == (False, "")
    assert w2(cluster)["status"]["allocatable"][RESOURCE] == "2"


def test_a_lost_device_costs_one_node(cluster: Cluster, tmp_path: Path) -> None:
    boot = cluster.sh("w1", f"touch /run/reboot-required; {BOOT}")
    run = reboots(cluster, upgrade_cluster_hooks=break_driver(cluster, tmp_path))
    assert run.rc != 0 and LOST in said(run), run.tail()
    assert state(cluster) == (True, f"{RESOURCE}=2")
    assert cluster.sh("w1", BOOT) == boot


@pytest.mark.parametrize("options", [(), ("--limit", "!w2")], ids=["all", "without the node"])
def test_the_next_run_stops_too(cluster: Cluster, options: tuple[str, ...]) -> None:
    boot = cluster.sh("w1", BOOT)
    run = reboots(cluster, *options)
    assert run.rc != 0 and LOST in said(run), run.tail()
    assert state(cluster) == (True, f"{RESOURCE}=2")
    assert cluster.sh("w1", BOOT) == boot


def test_the_diagnosis_names_the_loss_and_its_commands_accept_it(cluster: Cluster) -> None:
    cluster.sh("w1", "rm -f /run/reboot-required")
    run = cluster.run(playbook="diagnose_cluster")
    assert f"w2: the node has lost {RESOURCE} (certain)" in said(run), run.tail()
    causes = run.output.partition("PLAY RECAP")[0]
    commands = re.findall(r"(?:Inspect|Run): (.*(?:spec.nodeName=w2|annotate node w2).*)", causes)
    assert len(commands) == 2, run.tail()
    for command in commands:
        subprocess.run(["bash", "-c", command], cwd=REPO, env=cluster.environment, stdin=subprocess.DEVNULL, check=True)
    assert state(cluster) == (True, "")
    run = reboots(cluster)
    assert run.rc == 0, run.tail()
    assert state(cluster) == (False, "")


def test_without_a_drain_the_run_stops_until_the_repair(cluster: Cluster, tmp_path: Path) -> None:
    plug(cluster, "Healthy", "Healthy")
    run = reboots(cluster, upgrade_cluster_hooks=break_driver(cluster, tmp_path), upgrade_cluster_drain=False)
    assert run.rc != 0 and LOST in said(run), run.tail()
    plug(cluster, "Healthy", "Healthy")
    run = reboots(cluster)
    assert run.rc == 0, run.tail()
    assert state(cluster) == (False, "")
