# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian 13 with what makes Ubuntu 26.04 different: sudo-rs, rust-coreutils, systemd-resolved, and a busy apt.

The user is not root, sudo asks for a password, and Kubernetes comes from apt packages.
"""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tools.packages import DebianRelease

from . import test_become, test_package_repository, test_systemd_resolved
from .cluster import REPO, Cluster, PlaybookRun
from .conftest import bundle_versions, own_lab
from .test_package_repository import NODES, assert_installed, repositories, target

pytestmark = test_package_repository.pytestmark

# Ubuntu keeps the original sudo as sudo.ws.
REPLACE = """\
set -e
cp -a /usr/bin/sudo /usr/bin/sudo.ws
chmod u+s /usr/bin/sudo-rs
ln -sf sudo-rs /usr/bin/sudo
cp /etc/pam.d/sudo /etc/pam.d/sudo-i
for program in $(coreutils --list); do
  [ ! -e "/usr/bin/$program" ] || coreutils ln -sf coreutils "/usr/bin/$program"
done
"""
# The daily update, download and upgrade of /usr/lib/apt/apt.systemd.daily, over and over.
HOLDER = """\
import fcntl, time
while True:
    for names in (["lib/apt/lists/lock"], ["cache/apt/archives/lock"], ["lib/dpkg/lock-frontend", "lib/dpkg/lock"]):
        files = [open(f"/var/{name}", "w") for name in names]
        for file in files:
            fcntl.lockf(file, fcntl.LOCK_EX)
        time.sleep(4)
        for file in files:
            file.close()
    time.sleep(3)
"""
BUSY = f"""\
cat > /root/holder.py <<'END'
{HOLDER}END
printf '[Service]\\nExecStart=/usr/bin/python3 /root/holder.py\\n[Install]\\nWantedBy=multi-user.target\\n' \\
  > /etc/systemd/system/holder.service
systemctl enable --now --quiet holder
"""


def install(cluster: Cluster, node: str, root: Path) -> None:
    archive = subprocess.run(["tar", "-C", str(root), "-c", "usr"], check=True, capture_output=True).stdout
    ssh = [sys.executable, "-m", "tests.lab", "ssh", "--id", cluster.lab_id, node]
    subprocess.run([*ssh, "--", "tar", "-C", "/", "-x"], input=archive, cwd=REPO, check=True)


@pytest.fixture(scope="module")
def cluster(
    make_cluster: Callable[[str, str, str], Cluster], tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Cluster]:
    """Bare nodes."""
    work = tmp_path_factory.mktemp("ubuntu")
    root = DebianRelease("trixie", work / "apt").unpack(["sudo-rs", "rust-coreutils"], work / "root", False)
    with pytest.MonkeyPatch.context() as environment:
        environment.setenv("KUBEOPS_LAB_DEBIAN", "13")
        made = make_cluster(own_lab("ubuntu"), bundle_versions()[-2], "cp1:control_plane,w1:workers")
    (work / "password").write_text(test_become.PASSWORD + "\n")
    made.extra_environment["ANSIBLE_BECOME_PASSWORD_FILE"] = str(work / "password")
    with repositories(made, tmp_path_factory) as variables:
        for node in NODES:
            install(made, node, root)
            for script in (test_become.LOGIN, test_systemd_resolved.START, REPLACE, BUSY):
                made.sh(node, script)
            assert "sudo-rs" in made.sh(node, "sudo --version 2>&1") and "GNU" not in made.sh(node, "stat --version")
        made.extra_vars.update(variables, ansible_user="ops", ansible_become=True)
        yield made


def succeeds(cluster: Cluster, *options: str, playbook: str = "create_cluster") -> PlaybookRun:
    run = cluster.run(*options, playbook=playbook)
    print(f"{run.seconds:4.0f} s  {playbook}")
    assert run.rc == 0, run.tail()
    return run


def test_the_password_prompt_of_sudo_rs_gets_a_fix(cluster: Cluster) -> None:
    run = cluster.run("--check")
    if run.rc:  # a later ansible-core may recognize the prompt
        assert "set ansible_become_exe: sudo.ws" in run.output.partition("WHY THE RUN FAILED")[2], run.tail()
        cluster.extra_vars["ansible_become_exe"] = "sudo.ws"


def test_created(cluster: Cluster) -> None:
    succeeds(cluster, "--check", "--diff")
    succeeds(cluster)
    cluster.assert_healthy(NODES)
    assert_installed(cluster, cluster.version)
    assert succeeds(cluster).changed_hosts == {}


def test_patched(cluster: Cluster) -> None:
    cluster.sh("w1", "touch /run/reboot-required")
    succeeds(cluster, playbook="patch_nodes")
    assert "reboot-required" not in cluster.sh("w1", "ls /run")


def test_diagnosed(cluster: Cluster) -> None:
    assert "Nothing wrong" in succeeds(cluster, playbook="diagnose_cluster").output


def test_upgraded(cluster: Cluster) -> None:
    cluster.version = target()
    succeeds(cluster, playbook="upgrade_cluster")
    cluster.assert_healthy(NODES)
    assert_installed(cluster, target())
    assert succeeds(cluster).changed_hosts == {}
