# SPDX-License-Identifier: GPL-3.0-or-later
"""A real haproxy on every node, before servers that stand in for API servers."""

from __future__ import annotations

import os
import time
from pathlib import Path

import pytest

from tests.integration_lab.lab_runner import LabRunner

from .test_load_balancer import GIVEN_UP, Balanced, write_certificate

LAB = "lblocal"
CONTROL_PLANES = ("cp1", "cp2")
LOCAL = {"kubeops_load_balancer": "local", "kubeops_vip": "", "kubeops_endpoint": "127.0.0.1:8443"}
ASK = """
import ssl, urllib.request
for _ in range(8):
    answer = urllib.request.urlopen("https://127.0.0.1:8443/", context=ssl._create_unverified_context(), timeout=9)
    print(answer.read().decode())
"""


@pytest.mark.skipif(not os.environ.get("KUBEOPS_E2E_FULL"), reason="takes too long; KUBEOPS_E2E_FULL=1 runs it")
def test_maintenance_and_failure_of_a_control_plane(shared_lab: LabRunner, tmp_path: Path) -> None:
    def backends(node: str) -> set[str]:
        return set(shared_lab("exec", "--id", LAB, node, "python3", "-c", ASK).split())

    write_certificate(tmp_path)
    shared_lab("up", "--id", LAB, "--nodes", "cp1:control_plane,cp2:control_plane,w1:workers")
    balanced = Balanced(shared_lab, tmp_path, LAB)
    balanced.serve(CONTROL_PLANES)
    balanced.play("local.yml", CONTROL_PLANES, **LOCAL)
    assert backends("w1") == {"cp1", "cp2"}

    balanced.play("local_drain.yml", CONTROL_PLANES, **LOCAL)
    assert [backends(node) for node in (*CONTROL_PLANES, "w1")] == [{"cp2"}] * 3

    shared_lab("exec", "--id", LAB, "w1", "systemctl", "restart", "haproxy")
    shared_lab("stop", "--id", LAB, "cp2")
    time.sleep(GIVEN_UP)
    assert backends("w1") == {"cp1"}
