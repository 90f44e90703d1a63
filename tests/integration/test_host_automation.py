# SPDX-License-Identifier: GPL-3.0-or-later
"""Debian's needrestart and cloud-init read our files. They are only unpacked, and see no network or host process."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._host import cloud_init, reboot
from ansible_collections.kubeops.cluster.plugins.module_utils._host.files.model import with_block
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import service_policy
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.observed import stamped

from tests.e2e.cluster import FULL_ONLY
from tests.role_variables import host

pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("dpkg"), reason="needs root and dpkg"),
]
PERL = ("intl", "module-find", "module-scandeps", "proc-processtable", "sort-naturally", "term-readkey")
UNITS = {"haproxy", "keepalived", "etcd", "containerd", "crio", "kubelet", "etcd-exporter"}
# Each service is a process whose binary was deleted, and whose cgroup seems to be that of a unit.
OUTDATED_SERVICES = f"""
mount -t tmpfs tmpfs /run
mount -t tmpfs tmpfs /mnt
mkdir -p /run/systemd/system
mount -t overlay overlay -o lowerdir=etc:/etc /etc
mount -t overlay overlay -o lowerdir=usr:/usr /usr
for unit in {" ".join(UNITS)}; do
    cp /bin/sleep /mnt/$unit
    /mnt/$unit 60 &
    until [ "$(readlink /proc/$!/exe)" = /mnt/$unit ]; do sleep 0.01; done
    rm /mnt/$unit
    echo 0::/system.slice/$unit.service > /run/$unit
    mount --bind /run/$unit /proc/$!/cgroup
done
"""
# What cc_update_etc_hosts does at every boot. No datasource is loaded.
RENDER = """
import sys
sys.path.append("usr/lib/python3/dist-packages")
from cloudinit import templater
templater.render_to_file(sys.argv[1], "etc/hosts", {"hostname": "w1", "fqdn": "w1.example.com"})
"""


def unpack(root: Path, *packages: str) -> None:
    done = subprocess.run(["apt-get", "download", *packages], cwd=root, capture_output=True, text=True, check=False)
    if done.returncode:
        pytest.skip(f"cannot download {packages[0]}: {done.stderr[-200:]}")
    for archive in root.glob("*.deb"):
        subprocess.run(["dpkg", "--extract", archive, root], check=True)


def isolated(root: Path, *argv: str) -> str:
    unshare = ["unshare", "--mount", "--net", "--pid", "--kill-child", "--mount-proc", "env", "LC_ALL=C"]
    done = subprocess.run([*unshare, *argv], cwd=root, capture_output=True, text=True, check=False, timeout=30)
    assert done.returncode == 0, done.stderr
    return done.stdout + done.stderr


def test_needrestart_defers_the_services_of_the_cluster(tmp_path: Path) -> None:
    def run(command: str) -> str:
        return isolated(tmp_path, "sh", "-ec", f"{OUTDATED_SERVICES}/usr/sbin/{command}")

    def to_restart() -> set[str]:
        listed = run("needrestart -l -r l -u NeedRestart::UI::stdio").partition("being deferred")[0]
        return set(re.findall(r"systemctl restart (\S+)\.service", listed))

    unpack(tmp_path, "needrestart", *(f"lib{name}-perl" for name in PERL))
    assert to_restart() == UNITS
    existing = {"kubernetes": {"state": "complete"}, "load_balancer": "central"}
    facts = {"kubeops_node": stamped({"automation": {"needrestart": True}, **existing})}
    for step in service_policy.STEPS.values():
        file, *__ = step.options(host(step.role, ansible_facts=facts))["files"]
        (tmp_path / file["path"][1:]).write_text(file["content"])
    assert to_restart() == {"etcd-exporter"}
    assert "needrestart: haproxy uses outdated libraries" in reboot.parse_needrestart(run(" ".join(reboot.NEEDRESTART)))


@pytest.mark.parametrize("family", cloud_init.TEMPLATES)
def test_entries_survive_cloud_init(tmp_path: Path, family: str) -> None:
    unpack(tmp_path, "cloud-init", "python3-requests", "python3-urllib3", "python3-six", "python3-idna")
    (tmp_path / f"etc/{family}_version").touch()
    template, hosts = tmp_path / cloud_init.TEMPLATES[family][1:], tmp_path / "etc/hosts"
    assert cloud_init.hosts_template(tmp_path) == ""
    isolated(tmp_path, sys.executable, "-c", RENDER, str(template))
    assert cloud_init.hosts_template(tmp_path) == cloud_init.TEMPLATES[family]
    wanted = with_block(hosts.read_text(), "192.0.2.80 registry")
    template.write_text(with_block(template.read_text(), "192.0.2.80 registry"))
    isolated(tmp_path, sys.executable, "-c", RENDER, str(template))
    assert hosts.read_text() == wanted
