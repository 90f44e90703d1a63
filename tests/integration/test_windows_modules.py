# SPDX-License-Identifier: GPL-3.0-or-later
"""The PowerShell modules with Ansible's real module wrapper in pwsh, and stand-ins for Windows cmdlets."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import pytest
from ansible.release import __version__

from tests.e2e.cluster import FULL_ONLY
from tests.windows import server
from tools import paths

PWSH = shutil.which("pwsh")
STAND_INS = paths.ROOT / "tests" / "windows" / "stand_ins"
CURRENT_VERSION = "SOFTWARE/Microsoft/Windows NT/CurrentVersion"
NAME = "SYSTEM/CurrentControlSet/Control/ComputerName"
ENVIRONMENT = "SYSTEM/CurrentControlSet/Control/Session Manager/Environment"
REGISTRY = {
    f"{CURRENT_VERSION}/UBR": "4405",
    f"{NAME}/ActiveComputerName/ComputerName": "WIN1",
    f"{NAME}/ComputerName/ComputerName": "WIN2",
    "SYSTEM/CurrentControlSet/Services/kubelet/Environment": "A=1\nB=2",
    f"{ENVIRONMENT}/Path": "C:\\Windows;C:\\k",
    f"{ENVIRONMENT}/PROCESSOR_ARCHITECTURE": "AMD64",
}
TOKEN = "abcdef.0123456789abcdef"
KUBEADM = """#!/bin/sh
pwd
command -v kubelet.exe
echo "$@"
stat --format=%a "$(dirname "$3")"
cat "$3"
echo "error execution phase preflight: this token is wrong: abcdef.0123456789abcdef" >&2
[ "$1" = upgrade ] && sleep 60
[ "$1" = join ]
"""
pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(not PWSH, reason="pwsh is not installed"),
    pytest.mark.skipif(
        tuple(map(int, __version__.split(".")[:2])) < (2, 21), reason="runs PowerShell on Linux from ansible-core 2.21"
    ),
]


@pytest.fixture(scope="module")
def drive(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The system drive."""
    root = tmp_path_factory.mktemp("drive")
    kubelet_conf = "clusters:\n- cluster:\n    server: https://192.0.2.10:6443\n"
    binaries = {"k/kubelet.exe": "#!/bin/sh\necho Kubernetes v1.36.3\n", "k/kubeadm.exe": KUBEADM}
    binaries["System32/whoami.exe"] = "#!/bin/sh\necho S-1-16-12288\n"
    texts = {f"registry/{name}": text for name, text in REGISTRY.items()}
    for name, text in {**texts, **binaries, "etc/kubernetes/kubelet.conf": kubelet_conf}.items():
        file = root / name
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)
        file.chmod(0o700)
    return root


@pytest.fixture(scope="module")
def results(drive: Path) -> dict[str, Any]:
    """Of every task, by its name."""
    certificate = drive / "var/lib/kubelet/pki/kubelet-client-current.pem"
    certificate.parent.mkdir(parents=True)
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "9",
         "-subj", "/O=system:nodes/CN=system:node:win2", "-keyout", drive / "key", "-out", certificate],
        check=True, capture_output=True,
    )  # fmt: skip
    kubeadm = {"kubeadm": str(drive / "k/kubeadm.exe")}
    looks = {
        "files": [str(drive / "k"), str(drive / "k/kubelet.exe"), "/nothing"],
        "certificates": [str(certificate), str(drive / "key")],
        "features": ["Containers", "Hyper-V", "Unheard-Of"],
        "firewall": ["kubelet", "other"],
        "ports": [10250, 1],
    }
    tasks = {
        "facts": {"kubeops.cluster.windows_node_facts": looks},
        "join": {"kubeops.cluster.windows_kubeadm": {"command": "join", "config": f"token: {TOKEN}\n", **kubeadm}},
        "failed": {"kubeops.cluster.windows_kubeadm": {"command": "reset", **kubeadm}},
        "slow": {"kubeops.cluster.windows_kubeadm": {"command": "upgrade_node", "timeout": 1, **kubeadm}},
    }
    play = [{"name": name, "register": name, "ignore_errors": True, **task} for name, task in tasks.items()]
    answers = "{{ dict(names | zip(names | map('extract', vars))) | to_json }}"
    play.append(
        {"ansible.builtin.copy": {"content": answers, "dest": str(drive / "results")}, "vars": {"names": [*tasks]}}
    )
    (drive / "play.json").write_text(json.dumps([{"hosts": "all", "gather_facts": False, "tasks": play}]))
    done = subprocess.run(
        [Path(sys.executable).with_name("ansible-playbook"), "--inventory=localhost,", "--connection=local", "-vvv",
         f"--extra-vars=ansible_pwsh_interpreter={PWSH}", f"--extra-vars=ansible_python_interpreter={sys.executable}",
         drive / "play.json"],
        env={
            **server.environment(), "KUBEOPS_SYSTEM_DRIVE": str(drive), "PSModulePath": str(STAND_INS),
            "SystemRoot": str(drive),
        },
        capture_output=True, text=True, check=False,
    )  # fmt: skip
    assert done.returncode == 0, done.stdout + done.stderr
    found: dict[str, Any] = json.loads((drive / "results").read_text())
    return found


def test_facts(results: dict[str, Any], drive: Path) -> None:
    seen = results["facts"]["windows"]
    assert (seen["build"], seen["revision"], seen["pending_reboot"]) == (20348, 4405, True)
    assert seen["features"] == {"Containers": "installed", "Hyper-V": "available", "Unheard-Of": "missing"}
    assert seen["kubelet"] == {"version": "1.36.3", "server": "https://192.0.2.10:6443", "node": "win2"}
    assert seen["files"][str(drive / "k")] == "directory"
    assert len(seen["files"][str(drive / "k/kubelet.exe")]) == 64
    assert seen["files"]["/nothing"] == ""
    assert [one["subject"] for one in seen["certificates"].values()] == ["CN=system:node:win2, O=system:nodes"]
    assert seen["firewall"] == {
        "kubelet": {"enabled": True, "protocol": "TCP", "ports": "10250,10255", "profiles": ["Domain", "Private"]}
    }
    assert seen["access"][str(drive / "k")] == {"system": False, "users": True}, "a deny entry takes precedence"
    assert (seen["networks"], seen["addresses"]) == (["nat"], ["192.0.2.31"]), "one element is still a list"
    assert seen["ports"] == {"10250": "pwsh"}
    assert seen["services"] == {
        "kubelet": {
            "state": "start_pending",
            "start_mode": "delayed",
            "path": '"C:\\k\\kube-log-runner.exe" C:\\k\\kubelet.exe',
            "dependencies": ["containerd"],
            "environment": "c1f0203c784f43973b05f1e26b203aa2ff962726976099c65983b8842bf57399",
        }
    }


def test_kubeadm_gets_a_configuration_that_nobody_else_sees(results: dict[str, Any], drive: Path) -> None:
    directory, kubelet, command, mode, config, __ = results["join"]["output"].splitlines()
    assert directory == "/"
    assert kubelet == str(drive / "k/kubelet.exe"), "kubeadm finds it, whatever PATH the connection has"
    assert command.startswith("join --config ")
    assert mode == "700"
    assert config == "token: abcdef.<hidden>"
    assert not os.path.exists(command.split()[2])  # noqa: PTH110
    assert TOKEN not in json.dumps(results["join"])


def test_errors_of_kubeadm_are_told_without_the_rest(results: dict[str, Any]) -> None:
    told = "error execution phase preflight: this token is wrong: abcdef.<hidden>"
    assert results["failed"]["msg"] == f"kubeadm reset failed: {told}"


def test_a_kubeadm_that_hangs_is_killed(results: dict[str, Any]) -> None:
    assert results["slow"]["failed"]
    assert "kubeadm upgrade node timed out after 1 s" in results["slow"]["msg"]
