# SPDX-License-Identifier: GPL-3.0-or-later
"""NVIDIA's repository with a real apt and dnf, and the CDI units with a real systemd. The packages are stand-ins."""

from __future__ import annotations

import json
import os
import platform
import shlex
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests import rpm_repository
from tests.e2e.cluster import FULL_ONLY
from tests.lab_node import REPOSITORY, LabNode, changed, lab_node
from tests.package_repository import Keys, Package, publish, served

PACKAGE = "nvidia-container-toolkit"
PLAY = """\
- hosts: all
  gather_facts: false
  tasks:
    - kubeops.cluster.node_facts:
    - include_role: {name: kubeops.cluster.node_prep, tasks_from: nvidia}
"""
SPEC = "/var/run/cdi/nvidia.yaml"
CTK = """#!/bin/sh
[ $1 = system ] && exit
mkdir -p /var/run/cdi
readlink /usr/lib64/libnvidia-ml.so.1 > "${3#--output=}"
"""
SMI = "#!/bin/sh\ngrep -q $(readlink /usr/lib64/libnvidia-ml.so.1 | cut -d. -f3-) /proc/driver/nvidia/version\n"

pytestmark = [FULL_ONLY, pytest.mark.skipif(os.geteuid() != 0, reason="the lab and mounts need root")]


@pytest.fixture
def keys(tmp_path_factory: pytest.TempPathFactory, tmp_path: Path) -> Keys:
    made = Keys(tmp_path_factory.mktemp("k"))
    made.make("nvidia", kind="rsa2048")
    (tmp_path / "gpgkey").write_text(made.public("nvidia"))
    return made


@pytest.fixture
def node(tmp_path: Path) -> Iterator[LabNode]:
    if not shutil.which("systemd-nspawn"):
        pytest.skip("no systemd-nspawn on this machine")
    with lab_node("nvidia", tmp_path) as made:
        made.write("/usr/bin/nvidia-smi", SMI)
        made.shell("rm /etc/apt/sources.list; chmod +x /usr/bin/nvidia-smi; mount -t tmpfs tmpfs /proc/driver")
        yield made


def settings(url: str, directory: Path) -> dict[str, object]:
    mirror = {"url": url, "key": str(directory / "gpgkey")}
    source = {"kubeops_package_source": "repository", "node_prep_nvidia_repository": mirror}
    return {"kubeops_node_runtimes": ["nvidia"], **source}


def install_driver(node: LabNode, version: str) -> None:
    name = f"libnvidia-ml.so.{version}"
    node.shell(f"cd /usr/lib64 && touch {name} && ln -sf {name} libnvidia-ml.so.1 && ldconfig")


def load_driver(node: LabNode, version: str) -> None:
    node.write("/proc/driver/nvidia/gpus/0000:01:00.0/information", "")
    node.write("/proc/driver/nvidia/version", f"NVRM version: NVIDIA UNIX x86_64 Kernel Module  {version}\n")


@pytest.mark.lab
def test_with_apt_the_specification_follows_the_driver(node: LabNode, keys: Keys, tmp_path: Path) -> None:
    files = {f"usr/bin/{name}": CTK for name in ("nvidia-ctk", "nvidia-cdi-hook", "nvidia-container-runtime")}
    publish(tmp_path, "1", [Package(PACKAGE, "1.20.0-1", files)], keys, "nvidia")
    (tmp_path / "stable/deb").mkdir(parents=True)
    (tmp_path / "v1/deb").rename(tmp_path / "stable/deb" / node.shell("dpkg --print-architecture").split()[1])
    install_driver(node, "550.163.01")
    load_driver(node, "550.163.01")
    with served(tmp_path, node.host) as url:
        for words, changes in ((["--check"], 2), ([], 2), ([], 0)):
            done = node.play(PLAY, *words, **settings(url, tmp_path))
            assert (done.returncode, changed(done)) == (0, changes), done.stdout
    assert "550.163.01" in node.shell(f"cat {SPEC}")

    install_driver(node, "580.65.06")
    node.shell("for i in $(seq 20); do ldconfig; done; sleep 1")
    assert "550.163.01" in node.shell(f"cat {SPEC}")
    load_driver(node, "580.65.06")
    assert node.shell(f"timeout 60 sh -c 'until grep 580.65.06 {SPEC}; do sleep 1; done'").startswith("rc=0")
    assert node.shell("systemctl is-active kubeops-nvidia-cdi-refresh.path").startswith("rc=0")


@pytest.mark.skipif(not all(map(shutil.which, rpm_repository.TOOLS)), reason="dnf or the tools of rpm are missing")
def test_with_dnf(keys: Keys, tmp_path: Path, tmp_path_factory: pytest.TempPathFactory) -> None:
    rpm_repository.publish(tmp_path, "1", {PACKAGE: "1.20.0"}, keys, "nvidia")
    (tmp_path / "stable/rpm").mkdir(parents=True)
    (tmp_path / "v1/rpm").rename(tmp_path / "stable/rpm" / platform.machine())
    (tmp_path / "play.yml").write_text(PLAY)
    with served(tmp_path, "127.0.0.1") as url, rpm_repository.dnf_system(tmp_path_factory.mktemp("s"), "") as system:
        system.write("/etc/os-release", 'ID=rocky\nID_LIKE=rhel\nVERSION_ID="9.6"\n')
        variables = json.dumps({"ansible_python_interpreter": "/usr/bin/python3", **settings(url, tmp_path)})
        program = str(Path(sys.executable).with_name("ansible-playbook"))
        command = shlex.join([program, "-i", "n1,", "-c", "local", str(tmp_path / "play.yml"), "-e", variables])
        # There is no systemd, so the units after the installation are not tested here.
        done = system.run(f"cd {REPOSITORY} && {command}")
        assert system.run(f"rpm --query {PACKAGE}").returncode == 0, done.stdout
