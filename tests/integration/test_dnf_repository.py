# SPDX-License-Identifier: GPL-3.0-or-later
"""The role kubernetes_packages with a real dnf and rpm, whose packages are small and signed by this test."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime, timedelta, timezone
from pathlib import Path

import pytest

from tests import single_task
from tests.e2e.cluster import FULL_ONLY
from tests.lab_node import REPOSITORY, changed
from tests.package_repository import Certificate, Keys, served
from tests.rpm_repository import TOOLS, DnfSystem, dnf_system, publish

HOST = "127.0.0.2"
KEY = "/etc/pki/rpm-gpg/kubeops-kubernetes.key"
PROGRAMS = ("kubeadm", "kubelet", "kubectl")
# It has the plugin versionlock.
LOCKING = "dnf-plugins-core"
PLAY = """\
- hosts: all
  gather_facts: false
  roles: [kubeops.cluster.kubernetes_packages]
"""

# Its packages alone, since there is no container runtime that could start.
RUNTIME = """\
- hosts: all
  gather_facts: false
  tasks:
    - kubeops.cluster.node_facts:
    - include_role: {name: kubeops.cluster.container_runtime, tasks_from: install}
"""

UPDATE = single_task.play("rolling_update", "newest_packages", "upgrade_cluster", __rolling_update_os_packages=True)

# Beside the one that is installed.
NEXT = """\
- hosts: all
  gather_facts: false
  tasks:
    - kubeops.cluster.package_program: &next
        {name: kubeadm, version: "{{ kubeops_version }}", repository: kubeops-kubernetes, path: /root/next-kubeadm}
    - kubeops.cluster.package_program: *next
"""

pytestmark = [
    pytest.mark.skipif(os.geteuid() != 0, reason="mounts need root"),
    pytest.mark.skipif(not all(map(shutil.which, TOOLS)), reason=f"one of {', '.join(TOOLS)} is missing"),
]


@dataclass(frozen=True)
class Site:
    """A system, and the signing key of its repository as it once was."""

    system: DnfSystem
    files: Path
    expired: str

    def run(self, *words: str, play: str = "play.yml", **variables: object) -> subprocess.CompletedProcess[str]:
        argv = [str(Path(sys.executable).with_name("ansible-playbook")), "-i", "n1,", "-c", "local"]
        settings = {"ansible_python_interpreter": "/usr/bin/python3", "kubeops_version": "1.36.2", **variables}
        command = [*argv, str(self.files / play), "-e", json.dumps(settings), *words]
        quoted = " ".join(f"'{word}'" for word in command)
        return self.system.run(f"cd {REPOSITORY} && {quoted}")

    def versions(self) -> dict[str, str]:
        told = self.system.run(f"rpm --query --queryformat '%{{NAME}} %{{VERSION}}\n' {' '.join(PROGRAMS)}").stdout
        return dict(re.findall(r"^(\w+) ([\d.]+)$", told, re.MULTILINE))


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Site]:
    files, keys = tmp_path_factory.mktemp("site"), Keys(tmp_path_factory.mktemp("k"))
    # Debian's rpm reads no newer kind of key.
    keys.make("kubernetes", "1d", datetime.now(timezone.utc) - timedelta(days=10), "rsa2048")
    expired = keys.public("kubernetes")
    keys.extend("kubernetes", "1y")
    for version in ("1.36.2", "1.36.3", "1.36.4"):
        packages = {**dict.fromkeys(PROGRAMS, version), "cri-tools": "1.36.0", "kubernetes-cni": "1.8.0"}
        publish(files / "core:/stable:", "1.36", packages, keys, "kubernetes")
    newer = {**dict.fromkeys((*PROGRAMS, "cri-tools"), "1.37.0"), "kubernetes-cni": "1.9.0"}
    publish(files / "core:/stable:", "1.37", newer, keys, "kubernetes")
    (files / "play.yml").write_text(PLAY)
    (files / "next.yml").write_text(NEXT)
    publish(files / "repositories/isv:/cri-o:/stable:", "1.36", {"cri-o": "1.36.1"}, keys, "kubernetes")
    (files / "runtime.yml").write_text(RUNTIME)
    names = ("pkgs.k8s.io", "download.opensuse.org", "download.docker.com", "packages.cloud.google.com")
    for version in ("2.3.3", "2.3.4", "2.4.0"):
        publish(files / "docker", "9", {"containerd.io": version}, keys, "kubernetes")
    (files / "linux/centos/9/x86_64").mkdir(parents=True)
    (files / "docker/v9/rpm").rename(files / "linux/centos/9/x86_64/stable")
    (files / "linux/centos/gpg").write_text(keys.public("kubernetes"))
    certificate, hosts = Certificate(files, HOST, names), f"127.0.0.1 localhost\n{HOST} {' '.join(names)}\n"
    with (
        served(files, HOST, certificate=certificate, port=443),
        dnf_system(tmp_path_factory.mktemp("s"), hosts) as made,
    ):
        made.write("/usr/local/share/ca-certificates/test.crt", certificate.file.read_text())
        assert made.run("update-ca-certificates").returncode == 0
        yield Site(made, files, expired)


# The tests tell one story and run in this order.


@FULL_ONLY
def test_the_exact_version_is_installed(site: Site) -> None:
    done = site.run()
    assert done.returncode == 0, done.stdout
    assert site.versions() == dict.fromkeys(PROGRAMS, "1.36.2")
    again = site.run()
    assert again.returncode == 0 and changed(again) == 0, again.stdout


@FULL_ONLY
def test_an_update_of_the_system_leaves_it_alone(site: Site) -> None:
    site.system.run("dnf --assumeyes upgrade")
    assert site.versions() == dict.fromkeys(PROGRAMS, "1.36.2")


@FULL_ONLY
def test_rpm_forgets_a_key_that_has_expired(site: Site) -> None:
    """Though nothing has to be installed."""
    site.system.run(f"rpm --erase --allmatches gpg-pubkey; echo '{site.expired}' > {KEY}; rpm --import {KEY}")
    held = "rpm --query gpg-pubkey --queryformat '%{DESCRIPTION}' | gpg --show-keys --with-colons | grep ^pub"
    assert site.system.run(held).stdout.startswith("pub:e:")
    foretold, done, again = site.run("--check"), site.run(), site.run()
    assert [changed(one) for one in (foretold, done, again)] == [1, 1, 0], done.stdout
    assert not site.system.run(held).stdout.startswith("pub:e:")


@FULL_ONLY
def test_an_upgrade_downloads_first(site: Site) -> None:
    upgrade = {"kubeops_version": "1.36.3", "kubernetes_packages_allow_version_change": True}
    for step, version in (("download", "1.36.2"), ("install", "1.36.3")):
        done = site.run(**upgrade, kubernetes_packages_step=step)
        assert done.returncode == 0, done.stdout
        assert site.versions() == dict.fromkeys(PROGRAMS, version)


@FULL_ONLY
def test_a_version_lock_goes_along(site: Site, tmp_path: Path) -> None:
    """dnf would hide every other version from an upgrade."""
    fetched = subprocess.run(["apt-get", "download", LOCKING], cwd=tmp_path, capture_output=True, check=False)
    if fetched.returncode:
        pytest.skip(f"no repository of this machine has {LOCKING}")
    site.system.run(f"dpkg-deb --extract {next(tmp_path.glob('*.deb'))} /")
    locked = site.system.run("dnf versionlock add kubelet")
    assert locked.returncode == 0, locked.stderr
    done = site.run(kubeops_version="1.36.4", kubernetes_packages_allow_version_change=True)
    assert done.returncode == 0, done.stdout
    assert site.versions() == dict.fromkeys(PROGRAMS, "1.36.4")
    assert site.system.run("cat /etc/dnf/plugins/versionlock.list").stdout.split()[-1].startswith("kubelet-0:1.36.4-")


@pytest.mark.skipif(not shutil.which("cpio"), reason="cpio is missing, which unpacks packages")
@FULL_ONLY
def test_a_program_comes_without_its_package(site: Site) -> None:
    """Packages of it are excluded, and the installed one stays."""
    done = site.run(play="next.yml")
    assert done.returncode == 0 and changed(done) == 1, done.stdout
    assert site.system.run("cat /root/next-kubeadm /usr/bin/kubeadm").stdout.split() == [
        "1.36.2",
        site.versions()["kubeadm"],
    ]


@FULL_ONLY
def test_crio_comes_from_its_own_project(site: Site) -> None:
    """dnf itself fetches the key of that repository."""
    done = site.run(play="runtime.yml", kubeops_container_runtime="crio")
    assert done.returncode == 0, done.stdout
    assert "cri-o-1.36.1" in site.system.run("rpm --query cri-o").stdout
    again = site.run(play="runtime.yml", kubeops_container_runtime="crio")
    assert again.returncode == 0 and changed(again) == 0, again.stdout


@FULL_ONLY
def test_docker_needs_a_repository_of_the_users(site: Site) -> None:
    done = site.run(play="runtime.yml", kubeops_container_runtime="docker")
    assert done.returncode != 0 and "no repository of this node has cri-dockerd" in " ".join(done.stdout.split())


@FULL_ONLY
def test_containerd_comes_from_dockers_repository(site: Site) -> None:
    """No repository of these systems has it."""
    site.system.run("rm -f /usr/bin/containerd /usr/local/bin/containerd")
    site.system.write("/etc/os-release", 'ID=rocky\nID_LIKE="rhel centos fedora"\nVERSION_ID=9.6\n')
    done = site.run(play="runtime.yml")
    assert done.returncode == 0, done.stdout
    assert "containerd.io-2.4.0" in site.system.run("rpm --query containerd.io").stdout
    again = site.run(play="runtime.yml")
    assert again.returncode == 0 and changed(again) == 0, again.stdout


@FULL_ONLY
def test_an_os_update_keeps_containerd_on_its_minor_version(site: Site) -> None:
    """The repository has 2.4.0."""
    site.system.run("rpm --erase --nodeps containerd.io; dnf --assumeyes install containerd.io-2.3.3")
    assert "containerd.io-2.3.3" in site.system.run("rpm --query containerd.io").stdout
    (site.files / "update.yml").write_text(UPDATE)
    done = site.run(play="update.yml")
    assert done.returncode == 0, done.stdout
    assert "containerd.io-2.3.4" in site.system.run("rpm --query containerd.io").stdout
    assert "stays on 2.3, although 2.4 is available" in " ".join((done.stdout + done.stderr).split())


@FULL_ONLY
def test_cri_tools_are_upgraded_with_the_kubelet(site: Site) -> None:
    done = site.run(kubeops_version="1.37.0", kubernetes_packages_allow_version_change=True)
    assert done.returncode == 0, done.stdout
    asked = "rpm --query --queryformat '%{VERSION} ' cri-tools kubernetes-cni"
    assert site.system.run(asked).stdout.split() == ["1.37.0", "1.9.0"]


@FULL_ONLY
def test_a_neglected_node_is_upgraded(site: Site) -> None:
    """It has a retired repository, an unrelated one that is gone, excludes in dnf.conf, and version locks."""
    if site.system.run("dnf versionlock list").returncode:
        pytest.skip(f"{LOCKING} was not installed")
    names = f"{' '.join(PROGRAMS)} cri-tools kubernetes-cni"
    site.system.run(f"dnf versionlock clear; rpm --erase --nodeps {names}")
    assert site.run().returncode == 0
    unrelated = "[unrelated]\nbaseurl=https://pkgs.k8s.io/away\nskip_if_unavailable=0\n"
    retired = "[kubernetes]\nbaseurl=https://packages.cloud.google.com/yum/repos/kubernetes-el7-\\$basearch\n"
    prepared = site.system.run(
        f"dnf versionlock add {names} && echo 'exclude=kube*' >> /etc/dnf/dnf.conf && "
        f'echo "{retired}{unrelated}" > /etc/yum.repos.d/kubernetes.repo'
    )
    assert prepared.returncode == 0, prepared.stderr
    upgrade = {"kubeops_version": "1.37.0", "kubernetes_packages_allow_version_change": True}
    for play, step in (("play.yml", "download"), ("next.yml", ""), ("play.yml", "install")):
        site.system.run("rm -f /root/next-kubeadm")
        done = site.run(play=play, **upgrade, kubernetes_packages_step=step)
        assert done.returncode == 0, done.stdout
    assert site.versions() == dict.fromkeys(PROGRAMS, "1.37.0")
    text = site.system.run("cat /etc/yum.repos.d/kubernetes.repo").stdout
    assert "# [kubernetes]" in text and f"\n{unrelated}" in text
    locks = "/etc/dnf/plugins/versionlock.list"
    moved = site.system.run(f"cat {locks}").stdout
    assert "cri-tools-0:1.37.0-" in moved and "1.36" not in moved
    # As a run leaves them that is killed right after dnf.
    site.system.run(f"sed -i s/1.37.0/1.36.2/ {locks}")
    assert [changed(site.run(kubeops_version="1.37.0")) for _run in range(2)] == [1, 0]
    assert site.system.run(f"cat {locks}").stdout == moved
