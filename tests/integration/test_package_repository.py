# SPDX-License-Identifier: GPL-3.0-or-later
"""The role kubernetes_packages against a signed apt repository, on a real node.

Its packages are small and have the names and the version scheme of the community's; the key is this test's own.
"""

from __future__ import annotations

import hashlib
import json
import os
import re
import shutil
import subprocess
from collections.abc import Iterator
from dataclasses import dataclass, replace
from datetime import datetime, timedelta, timezone

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.paths import BACKUPS
from ansible_collections.kubeops.cluster.plugins.module_utils._version.pins import pin

from tests import single_task
from tests.e2e.cluster import FULL_ONLY
from tests.lab_node import LabNode, changed, lab_node
from tests.package_repository import Certificate, Handler, Keys, Package, publish, served

LAB = "packages"
# Where Kubernetes, CRI-O and cri-dockerd come from. For the node, these names are this machine.
PROJECTS = ("pkgs.k8s.io", "download.opensuse.org", "github.com", "download.docker.com", "apt.kubernetes.io")
PLAY = "- hosts: all\n  gather_facts: false\n  roles: [kubeops.cluster.kubernetes_packages]\n"
UPDATE = single_task.play("rolling_update", "newest_packages", "upgrade_cluster", __rolling_update_os_packages=True)
PACKAGES = ("kubeadm", "kubelet", "kubectl", "cri-tools", "kubernetes-cni")
UNIT = "[Unit]\nDescription=kubelet\n[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n"

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(os.geteuid() != 0, reason="the lab needs root"),
    pytest.mark.skipif(shutil.which("systemd-nspawn") is None, reason="no systemd-nspawn on this machine"),
    pytest.mark.skipif(shutil.which("dpkg-deb") is None, reason="no dpkg-deb on this machine"),
    pytest.mark.skipif(shutil.which("gpg") is None, reason="no gpg on this machine"),
]


def package(name: str, version: str) -> Package:
    """A small one: its program tells its version."""
    files = {f"usr/bin/{name}": f"#!/bin/sh\necho Kubernetes v{version.partition('-')[0]}\n"}
    if name == "kubelet":
        files["usr/lib/systemd/system/kubelet.service"] = UNIT
    # As the community's have it: since 1.36.2 kubeadm asks for nothing.
    return Package(name, version, files, depends="kubernetes-cni" if name == "kubelet" else "")


@pytest.fixture(scope="module")
def keys(tmp_path_factory: pytest.TempPathFactory) -> Keys:
    made = Keys(tmp_path_factory.mktemp("k"))
    for name in ("good", "other"):
        made.make(name)
    return made


@dataclass
class Node(LabNode):
    """Its playbook has the role alone, unless a test asks for another one."""

    url: str
    # The same files over TLS, with a certificate that the node trusts.
    secure: str

    def key(self, name: str) -> str:
        """A signing key as a file on the controller."""
        return str(self.directory / f"{name}.asc")

    def run(self, *words: str, play: str = PLAY, **variables: object) -> subprocess.CompletedProcess[str]:
        settings = {"kubeops_package_source": "repository", "kubeops_repository_url": self.url, **variables}
        return self.play(play, *words, **settings)

    def runtime(self, version: str, step: str) -> subprocess.CompletedProcess[str]:
        """A step of an upgrade to another containerd, from a repository of its own."""
        repository = {"url": f"{self.url}/runtime/v2/deb/", "suite": "/", "key": self.key("good")}
        variables = {"container_runtime_repository": repository, "container_runtime_step": step}
        return self.tasks("container_runtime", "install", version, "-e", json.dumps(variables))

    def tasks(self, role: str, file: str, runtime: str, *words: str) -> subprocess.CompletedProcess[str]:
        """One file of a role; runtime: the version of containerd that is asked for."""
        facts = "kubeops.cluster.node_facts:"
        include = f"ansible.builtin.include_role: {{name: kubeops.cluster.{role}, tasks_from: {file}}}"
        play = f"- hosts: all\n  gather_facts: false\n  tasks:\n    - {facts}\n    - {include}\n"
        return self.run(*words, play=play, kubeops_container_runtime_version=runtime, kubeops_version="1.36.3")


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory, keys: Keys) -> Iterator[Node]:
    directory = tmp_path_factory.mktemp("repository")
    versions = [(name, f"1.36.{patch}-1.1") for patch in (2, 3) for name in PACKAGES[:3]]
    versions += [("cri-tools", "1.36.0-1.1"), ("kubernetes-cni", "1.8.0-1.1")]
    publish(directory, "1.36", [package(*one) for one in versions], keys, "good")
    versions = [(name, "1.37.0-1.1") for name in PACKAGES[:4]] + [("kubernetes-cni", "1.9.0-1.1")]
    publish(directory, "1.37", [package(*one) for one in versions], keys, "good")
    runtimes = [package("containerd", version) for version in ("2.1.4-1", "2.1.9-1", "2.2.0-1")]
    publish(directory / "runtime", "2", runtimes, keys, "good")
    (directory / "good.asc").write_text(keys.public("good"))
    (directory / "other.asc").write_text(keys.public("other"))
    with lab_node(LAB, directory) as bare:
        certificate = Certificate(tmp_path_factory.mktemp("tls"), bare.host, PROJECTS)
        with (
            served(directory, bare.host) as url,
            served(directory, bare.host, certificate=certificate, port=443) as secure,
        ):
            made = Node(bare.inventory, bare.host, directory, url, secure)
            made.shell(f"echo {bare.host} {' '.join(PROJECTS)} >> /etc/hosts")
            made.shell("mv /etc/apt/sources.list /root/ || true; mkdir -p /etc/kubernetes")
            made.write("/usr/local/share/ca-certificates/lab.crt", certificate.file.read_text())
            made.shell("update-ca-certificates")
            yield made


def installed(node: Node) -> dict[str, tuple[str, str]]:
    output = node.shell("dpkg-query -W -f '${Package} ${Version} ${db:Status-Abbrev}\\n' " + " ".join(PACKAGES))
    rows = [line.split() for line in output.splitlines()]
    return {row[0]: (row[1], row[2]) for row in rows if len(row) == 3 and row[0] in PACKAGES}


# The tests tell one story and run in this order.


def test_a_wrong_signature_is_refused(node: Node, keys: Keys) -> None:
    done = node.run(kubeops_version="1.36.2", kubeops_repository_key=node.key("other"))
    assert done.returncode != 0
    assert "NO_PUBKEY" in done.stdout or "not signed" in done.stdout, done.stdout
    assert not installed(node)
    node.shell("rm -f /etc/apt/keyrings/kubeops-kubernetes.asc")


@FULL_ONLY
def test_check_mode_on_a_bare_node_installs_nothing(node: Node) -> None:
    done = node.run("--check", "--diff", kubeops_version="1.36.2", kubeops_repository_key=node.key("good"))
    assert done.returncode == 0, done.stdout
    assert "+kubeadm 1.36.2" in done.stdout and "+cri-tools" in done.stdout, done.stdout
    assert not installed(node)


def test_the_exact_version_is_installed_and_held(node: Node) -> None:
    done = node.run(kubeops_version="1.36.2", kubeops_repository_key=node.key("good"))
    assert done.returncode == 0, done.stdout
    assert installed(node) == {
        "kubeadm": ("1.36.2-1.1", "hi"),
        "kubelet": ("1.36.2-1.1", "hi"),
        "kubectl": ("1.36.2-1.1", "hi"),
        "cri-tools": ("1.36.0-1.1", "hi"),
        "kubernetes-cni": ("1.8.0-1.1", "hi"),
    }
    assert "enabled" in node.shell("systemctl is-enabled kubelet")


@FULL_ONLY
def test_a_second_run_changes_nothing(node: Node) -> None:
    done = node.run(kubeops_version="1.36.2", kubeops_repository_key=node.key("good"))
    assert done.returncode == 0 and changed(done) == 0, done.stdout


@FULL_ONLY
def test_a_node_that_has_everything_asks_nobody(node: Node) -> None:
    """A repository that is away stops no run that needs nothing of it."""
    Handler.asked.clear()
    done = node.run(kubeops_version="1.36.2", kubeops_repository_key="https://127.0.0.1:9/away.asc")
    assert done.returncode == 0 and changed(done) == 0, done.stdout
    assert Handler.asked == []


@FULL_ONLY
def test_crictl_comes_to_a_node_that_only_holds_it(node: Node) -> None:
    """As a run left it that held what it took for installed."""
    node.shell("dpkg --remove --force-hold cri-tools; apt-mark hold cri-tools")
    assert "cri-tools" not in installed(node)
    done = node.run(kubeops_version="1.36.2", kubeops_repository_key=node.key("good"))
    assert done.returncode == 0, done.stdout
    assert installed(node)["cri-tools"] == ("1.36.0-1.1", "hi")


def test_an_ordinary_upgrade_of_the_system_leaves_it_alone(node: Node) -> None:
    node.shell("apt-get update && DEBIAN_FRONTEND=noninteractive apt-get -y dist-upgrade")
    assert installed(node)["kubelet"] == ("1.36.2-1.1", "hi")


@FULL_ONLY
def test_another_version_is_refused_on_a_cluster_member(node: Node) -> None:
    node.shell("touch /etc/kubernetes/kubelet.conf")
    done = node.run(kubeops_version="1.36.3", kubeops_repository_key=node.key("good"))
    assert done.returncode != 0
    assert "kubeadm is 1.36.2-1.1, wanted 1.36.3" in re.sub(r"\s+", " ", done.stdout)
    assert installed(node)["kubelet"] == ("1.36.2-1.1", "hi")


def upgraded(node: Node, step: str, **variables: object) -> dict[str, str]:
    """Versions by package after a step of an upgrade to 1.36.3; all are held."""
    leave = {"kubernetes_packages_allow_version_change": "true", "kubernetes_packages_step": step}
    key = node.key("good")
    done = node.run(kubeops_version="1.36.3", kubeops_repository_key=key, **leave, **variables)
    assert done.returncode == 0, done.stdout
    found = installed(node)
    assert {state for _version, state in found.values()} == {"hi"}
    return {name: found[name][0] for name in PACKAGES[:3]}


@FULL_ONLY
def test_an_upgrade_downloads_first(node: Node) -> None:
    """With the repository's key, though the node has one that was written later, as of another minor."""
    node.shell("echo expired > /etc/apt/keyrings/kubeops-kubernetes.asc")
    assert upgraded(node, "download") == dict.fromkeys(PACKAGES[:3], "1.36.2-1.1")


@FULL_ONLY
def test_a_download_is_no_upgrade(node: Node) -> None:
    """Where it ended there, the version that runs is still the cluster's."""
    done = node.run(kubeops_version="1.36.2", kubeops_repository_key=node.key("good"))
    assert done.returncode == 0, done.stdout
    assert upgraded(node, "download") == dict.fromkeys(PACKAGES[:3], "1.36.2-1.1")


@FULL_ONLY
def test_what_was_downloaded_is_installed_without_the_repository(node: Node) -> None:
    Handler.asked.clear()
    found = upgraded(node, "install", kubernetes_packages_names=["kubeadm"])
    assert found == {"kubeadm": "1.36.3-1.1", "kubelet": "1.36.2-1.1", "kubectl": "1.36.2-1.1"}
    assert upgraded(node, "install") == dict.fromkeys(PACKAGES[:3], "1.36.3-1.1")
    assert Handler.asked == []


@FULL_ONLY
def test_another_container_runtime_comes_as_packages_do(node: Node) -> None:
    """Downloaded first, where a version that is missing is told, and installed without the repository; a hold stays."""
    node.shell("apt-mark hold containerd")
    missing = node.runtime("2.1.5", "download")
    assert missing.returncode != 0 and re.search("2.1.5.* was not found", missing.stdout), missing.stdout
    asked = "dpkg-query -W -f '${Version} ${db:Status-Abbrev}' containerd"
    before = node.shell(asked)
    downloaded = node.runtime("2.1.4", "download")
    assert downloaded.returncode == 0, downloaded.stdout
    assert node.shell(asked) == before and "hi" in before
    Handler.asked.clear()
    done = node.runtime("2.1.4", "install")
    assert done.returncode == 0, done.stdout
    assert "2.1.4-1 hi" in node.shell(asked)
    assert Handler.asked == []


PENDING = """
- hosts: all
  gather_facts: false
  tasks:
    - {kubeops.cluster.patch_facts: {keep: "{{ keep }}"}, register: found}
    - debug:
        msg: "pending {{ found.packages | map(attribute='target') | join(' ') }}|{{ found.reboot | join(' ') }}|"
    - {reboot: , when: found.reboot | length > 0}
"""


@FULL_ONLY
def test_what_a_node_waits_for(node: Node) -> None:
    """Read from today's lists, and installed by nobody. The node really restarts, and then has no reason any more."""
    node.shell("apt-mark unhold containerd; rm -rf /var/lib/apt/lists/*")
    node.write("/run/reboot-required.pkgs", "libc6\nlibc6\n")
    node.write("/run/reboot-required", "*** System restart required ***\n")
    before = node.shell("cat /proc/sys/kernel/random/boot_id")
    for keep, told in (([], "containerd|/run/reboot-required: libc6|"), ([], "containerd||"), (["containerd*"], "||")):
        done = node.play(PENDING, keep=keep)
        assert done.returncode == 0 and f"pending {told}" in done.stdout, done.stdout
    assert "2.1.4-1" in node.shell("dpkg-query -W containerd")
    assert node.shell("cat /proc/sys/kernel/random/boot_id") != before


@FULL_ONLY
def test_newest_packages_leave_a_container_runtime_whose_version_is_asked_for(node: Node) -> None:
    """Without a version it gets patch releases only. Nothing is held, so an interrupted run leaves no hold."""
    node.shell("apt-mark unhold containerd; apt-mark auto containerd")
    asked = "dpkg-query -W -f '${Version} ${db:Status-Abbrev}' containerd; apt-mark showauto containerd"
    before = node.shell(asked)
    assert "2.1.4-1 ii" in before
    for version, changes in (("2.1.4", 0), ("", 1), ("", 0)):
        given = {"kubeops_container_runtime_version": version, "kubeops_version": "1.36.3"}
        foretold = node.run("--check", play=UPDATE, **given)
        done = node.run(play=UPDATE, **given)
        assert done.returncode == foretold.returncode == 0, done.stdout + foretold.stdout
        assert changed(done) == changed(foretold) == changes, done.stdout
        assert node.shell(asked) == (before if version else before.replace("2.1.4", "2.1.9"))


@FULL_ONLY
def test_cri_tools_come_with_kubeadm_and_cni_plugins_with_the_kubelet(node: Node) -> None:
    given = {"kubeops_version": "1.37.0", "kubeops_repository_key": node.key("good")}
    for step, names, tools in (
        ("download", PACKAGES[:3], ["1.36.0-1.1", "1.8.0-1.1"]),
        ("install", PACKAGES[:1], ["1.37.0-1.1", "1.8.0-1.1"]),
        ("install", PACKAGES[1:3], ["1.37.0-1.1", "1.9.0-1.1"]),
    ):
        Handler.asked.clear()
        upgrade = {"kubernetes_packages_step": step, "kubernetes_packages_names": names}
        done = node.run(kubernetes_packages_allow_version_change=True, **given, **upgrade)
        assert done.returncode == 0, done.stdout
        assert [installed(node)[name] for name in PACKAGES[3:]] == [(version, "hi") for version in tools]
        assert step == "download" or Handler.asked == []


@FULL_ONLY
def test_packages_come_through_the_proxy(node: Node) -> None:
    """Nothing but the proxy knows the host of the repository."""
    node.shell("rm /etc/kubernetes/kubelet.conf; apt-get -y purge --allow-change-held-packages " + " ".join(PACKAGES))
    node.shell("rm -f /etc/apt/keyrings/kubeops-kubernetes.asc")
    assert not installed(node)
    done = node.run(
        kubeops_version="1.36.3",
        kubeops_http_proxy=node.url,
        kubeops_repository_url="http://packages.invalid",
        kubeops_repository_key=node.key("good"),
    )
    assert done.returncode == 0, done.stdout
    assert installed(node)["kubelet"] == ("1.36.3-1.1", "hi")


KEYRING = "/etc/apt/keyrings/kubeops-kubernetes.asc"
EVERY_LIST = "apt-get update -o APT::Update::Error-Mode=any"


@dataclass(frozen=True)
class Expired:
    """A key whose copy on the node has expired, although it was republished with a later expiry date."""

    old: str
    new: str


@pytest.fixture
def distribution(node: Node, keys: Keys) -> Node:
    """The node with nothing but a repository of its distribution, whose lists it never read."""
    directory = node.directory
    if not (directory / "distribution").exists():
        names = ("socat-lab", "chrony-lab", "docker.io")
        publish(directory / "distribution", "1", [package(name, "1") for name in names], keys, "good")
    node.shell("rm -f /etc/apt/sources.list.d/* /etc/apt/preferences.d/*; rm -rf /var/lib/apt/lists/*")
    node.write("/etc/apt/sources.list.d/distribution.list", f"deb [trusted=yes] {node.url}/distribution/v1/deb/ /\n")
    return node


@pytest.fixture
def expired(distribution: Node, keys: Keys) -> Expired:
    """Repositories as pkgs.k8s.io has them: only a minor with support has the new copy."""
    directory = distribution.directory
    if not (directory / "core").exists():
        keys.make("kubernetes", "1d", datetime.now(timezone.utc) - timedelta(days=10))
        (directory / "old.asc").write_text(keys.public("kubernetes"))
        keys.extend("kubernetes", "1y")
        (directory / "new.asc").write_text(keys.public("kubernetes"))
        for minor in ("1.33", "1.34", "1.35"):
            publish(directory / "core", minor, [package("kubelet", f"{minor}.0-1.1")], keys, "kubernetes")
        shutil.copytree(directory / "core/v1.33", directory / "gone/v1.33")
        for old in ("core/v1.33", "core/v1.34", "gone/v1.33"):
            shutil.copy(directory / "old.asc", directory / old / "deb/Release.key")
    made = Expired((directory / "old.asc").read_text(), (directory / "new.asc").read_text())
    distribution.write(KEYRING, made.old)
    return made


def configured(node: Node, url: str) -> None:
    source = f"Types: deb\nURIs: {url}\nSuites: /\nSigned-By: {KEYRING}\n"
    node.write("/etc/apt/sources.list.d/kubeops-kubernetes.sources", source)
    assert "EXPKEYSIG" in node.shell(EVERY_LIST)


def needs(node: Node, name: str, *words: str) -> subprocess.CompletedProcess[str]:
    """As any role installs what it needs of the distribution."""
    return node.tasks("node_prep", "packages", "", "-e", json.dumps({"__node_prep_packages": [name]}), *words)


@FULL_ONLY
def test_an_expired_key_is_renewed_before_any_list_is_read(node: Node, expired: Expired) -> None:
    """The repository is that of a minor without support, so a later one has the key."""
    configured(node, f"{node.secure}/core/v1.33/deb/")
    foretold = needs(node, "socat-lab", "--check", "--diff")
    assert foretold.returncode == 0, foretold.stdout
    assert expired.old.splitlines()[2] in node.shell(f"cat {KEYRING}")
    done = needs(node, "socat-lab")
    assert done.returncode == 0 and changed(done) == changed(foretold) == 1, done.stdout + foretold.stdout
    assert expired.new.strip() in node.shell(f"cat {KEYRING}")
    assert "rc=0" in node.shell(EVERY_LIST)
    again = needs(node, "socat-lab")
    assert again.returncode == 0 and changed(again) == 0, again.stdout


@pytest.fixture
def community(node: Node, expired: Expired, keys: Keys) -> str:
    """The URL of Kubernetes' own repositories, which this node finds here."""
    stable = node.directory / "core:/stable:"
    if not stable.exists():
        versions = [(name, "1.36.3-1.1") for name in PACKAGES[:3]] + [("cri-tools", "1.36.0-1.1"), (PACKAGES[4], "1")]
        publish(stable, "1.36", [package(*one) for one in versions], keys, "kubernetes")
    return "https://pkgs.k8s.io/core:/stable:"


@FULL_ONLY
def test_a_key_that_has_expired_is_renewed_though_nothing_is_due(node: Node, expired: Expired, community: str) -> None:
    """So that whoever uses the package manager after this run can."""
    assert node.run(kubeops_version="1.36.3", kubeops_repository_url=community).returncode == 0
    node.write(KEYRING, expired.old)
    done = node.run(kubeops_version="1.36.3", kubeops_repository_url=community)
    assert done.returncode == 0 and changed(done) == 1, done.stdout
    assert "rc=0" in node.shell(EVERY_LIST)
    again = node.run(kubeops_version="1.36.3", kubeops_repository_url=community)
    assert again.returncode == 0 and changed(again) == 0, again.stdout


@FULL_ONLY
def test_a_list_that_cannot_be_verified_keeps_nothing_else_from_coming(node: Node, expired: Expired) -> None:
    """Nobody has a newer key."""
    configured(node, f"{node.secure}/gone/v1.33/deb/")
    done = needs(node, "chrony-lab")
    assert done.returncode == 0 and changed(done) == 1, done.stdout
    told = " ".join((done.stdout + done.stderr).split())
    assert "There is no valid signing key for" in told and "EXPKEYSIG" in told, told
    assert expired.old.strip() in node.shell(f"cat {KEYRING}")


@FULL_ONLY
def test_a_repository_that_somebody_else_configured_is_used(node: Node, expired: Expired, community: str) -> None:
    """As kubeadm's manual has it. apt would read no list at all if there were another source with a key of its own."""
    key = "/etc/apt/keyrings/kubernetes-apt-keyring.asc"
    node.shell("apt-get -y purge --allow-change-held-packages " + " ".join(PACKAGES))
    node.write(key, expired.old)
    node.write("/etc/apt/sources.list.d/kubernetes.list", f"deb [signed-by={key}] {community}/v1.36/deb/ /\n")
    done = node.run(kubeops_version="1.36.3", kubeops_repository_url=community)
    assert done.returncode == 0, done.stdout
    assert installed(node)["kubelet"] == ("1.36.3-1.1", "hi")
    assert "kubeops" not in node.shell("ls /etc/apt/sources.list.d")
    again = node.run(kubeops_version="1.36.3", kubeops_repository_url=community)
    assert again.returncode == 0 and changed(again) == 0, again.stdout


@FULL_ONLY
def test_a_key_without_protection_is_refused(node: Node) -> None:
    """Before the repository is configured."""
    node.shell("rm -f /etc/apt/sources.list.d/*")
    done = node.run(kubeops_version="1.36.4", kubernetes_packages_allow_version_change="true")
    assert done.returncode != 0 and "must not be downloaded over plain HTTP" in " ".join(done.stdout.split()), (
        done.stdout
    )
    assert "kubeops" not in node.shell("ls /etc/apt/sources.list.d")


THEIR_KEY = "/etc/apt/keyrings/kubernetes-apt-keyring.gpg"
STEPS = """
- hosts: all
  gather_facts: false
  tasks:
    - include_role: {name: kubeops.cluster.kubernetes_packages}
      vars:
        kubernetes_packages_version: "{{ item.0 }}"
        kubernetes_packages_step: "{{ item.1.0 }}"
        kubernetes_packages_names: "{{ item.1.1 }}"
        kubernetes_packages_allow_version_change: true
      loop: "{{ path | product(steps) | list }}"
      loop_control: {label: "{{ item.0 }}"}
"""
SURVEY = """
- hosts: all
  gather_facts: false
  tasks:
    - include_role: {name: kubeops.cluster.plan_upgrade, tasks_from: observe}
      vars: {plan_upgrade_settle_timeout: 0}
    - kubeops.cluster.package_versions:
        {repository_url: "{{ kubeops_repository_url }}", running: [1.29.4], target: 1.34.4}
      register: listed
    - debug: {msg: "{{ ansible_facts.kubeops_upgrade.packages }} {{ listed.versions | join(' ') }}"}
"""


@pytest.fixture
def neglected(node: Node, expired: Expired, keys: Keys) -> str:
    """The node as a tutorial of 2024 left it, and the URL of repositories of which only 1.35 has the renewed key."""
    root, url = node.directory / "old/core:/stable:", "https://pkgs.k8s.io/old/core:/stable:"
    for minor in () if root.exists() else range(29, 36):
        kubeadm = replace(package("kubeadm", f"1.{minor}.4-2.1"), depends=f"cri-tools (>= 1.{min(minor, 30)}.0)")
        tools = [package("cri-tools", f"1.{minor}.0-1.1"), package("kubernetes-cni", f"1.{minor - 26}.0-1.1")]
        others = [package(name, kubeadm.version) for name in ("kubelet", "kubectl")]
        publish(root, f"1.{minor}", [kubeadm, *others, *tools], keys, "kubernetes")
        (root / f"v1.{minor}/deb/Release.key").write_text(expired.new if minor == 35 else expired.old)
    node.shell(f"apt-get -y purge --allow-change-held-packages {' '.join(PACKAGES)}; rm {KEYRING}")
    node.shell("rm -f /etc/apt/sources.list")
    for minor, file in ((29, "kubernetes.list"), (30, "kubernetes.list.save"), (31, "next.list")):
        node.write(f"/etc/apt/sources.list.d/{file}", f"deb [signed-by={THEIR_KEY}] {url}/v1.{minor}/deb/ /\n")
    dearmor = f"sed '/^-/d; /^=/d' /root/key | base64 -d > {THEIR_KEY}"
    node.write("/root/key", expired.new)
    names = " ".join(f"{name}=1.29.*" for name in PACKAGES[:4])
    made = node.shell(f"{dearmor}; apt-get update && apt-get -y install {names} kubernetes-cni=1.3.0-1.1")
    assert made.startswith("rc=0"), made
    node.write("/root/key", expired.old)
    node.shell(f"{dearmor}; apt-mark hold {' '.join(PACKAGES)}")
    node.write("/etc/apt/sources.list", "# mine\r\ndeb https://apt.kubernetes.io/ kubernetes-xenial main\r\n")
    node.write("/etc/apt/sources.list.d/unrelated.list", f"deb {node.url}/away stable main\n")
    return url


@FULL_ONLY
def test_a_neglected_node_is_upgraded_by_five_minor_versions(node: Node, neglected: str) -> None:
    state = "find /etc/apt /var/lib/apt -type f -exec md5sum {} + | sort"
    before, given = node.shell(state), {"kubeops_repository_url": neglected, "kubeops_version": "1.34.4"}
    path = [f"1.{minor}.4" for minor in range(30, 35)]
    seen = node.run(play=SURVEY, **given)
    assert all(told in seen.stdout for told in ("apt.kubernetes.io", THEIR_KEY, " ".join(path))), seen.stdout
    assert "/v1.30/deb/" not in seen.stdout
    seen = node.run(play=SURVEY, **given, kubeops_repository_key=node.key("old"))
    assert re.search(r"/v1.30/deb/ has \w+, valid until", " ".join(seen.stdout.split())), seen.stdout
    foretold = node.run("--check", kubeops_repository_url=neglected, kubeops_version="1.29.4")
    assert foretold.returncode == 0 and node.shell(state) == before, foretold.stdout

    steps = [("download", PACKAGES[:3]), ("install", PACKAGES[:1]), ("install", PACKAGES[1:3])]
    done = node.run(play=STEPS, path=path, steps=steps, **given)
    assert done.returncode == 0, done.stdout
    versions = (*["1.34.4-2.1"] * 3, "1.34.0-1.1", "1.8.0-1.1")
    assert installed(node) == {name: (version, "hi") for name, version in zip(PACKAGES, versions)}
    again = node.run("--check", **given)
    assert again.returncode == 0 and changed(again) == 0, again.stdout
    assert "\ndeb https://apt.kubernetes.io/" in node.shell(f"cat {BACKUPS}/etc/apt/sources.list.2*")
    assert "\ndeb http" in node.shell("cat /etc/apt/sources.list.d/unrelated.list")
    assert "rc=0" in node.shell(f"rm /etc/apt/sources.list.d/unrelated.list; {EVERY_LIST}")


@FULL_ONLY
@pytest.mark.parametrize("work", ["install", "patch"])
def test_a_neglected_node_gets_packages_of_its_distribution(node: Node, neglected: str, work: str) -> None:
    """Such as python3-cryptography, long before the upgrade."""
    node.shell("apt-get -y purge socat-lab; apt-mark unhold cri-tools kubernetes-cni")
    before = installed(node)
    update = {"kubeops_version": "1.29.4", "kubeops_repository_url": neglected}
    done = needs(node, "socat-lab") if work == "install" else node.run(play=UPDATE, **update)
    assert done.returncode == 0 and installed(node) == before, done.stdout
    assert "rc=0" in node.shell(f"rm /etc/apt/sources.list.d/unrelated.list; {EVERY_LIST}")


def runtime_installed(node: Node, name: str, *words: str) -> subprocess.CompletedProcess[str]:
    """The packages of a container runtime, with default settings."""
    return node.tasks("container_runtime", "install", "", "-e", json.dumps({"kubeops_container_runtime": name}), *words)


@FULL_ONLY
def test_crio_comes_from_its_own_project(distribution: Node, keys: Keys) -> None:
    """Debian has none. The next minor has another repository."""
    stable = distribution.directory / "repositories/isv:/cri-o:/stable:"
    publish(stable, "1.36", [package("cri-o", "1.36.1-1")], keys, "good")
    foretold = runtime_installed(distribution, "crio", "--check", "--diff")
    assert foretold.returncode == 0 and "+cri-o" in foretold.stdout, foretold.stdout
    done = runtime_installed(distribution, "crio")
    assert done.returncode == 0, done.stdout
    assert "1.36.1-1" in distribution.shell("dpkg-query -W cri-o")
    sources = distribution.shell("cat /etc/apt/sources.list.d/kubeops-container-runtime.sources")
    assert "https://download.opensuse.org/repositories/isv:/cri-o:/stable:/v1.36/deb/" in sources
    again = runtime_installed(distribution, "crio")
    assert again.returncode == 0 and changed(again) == 0, again.stdout


@FULL_ONLY
def test_cri_dockerd_comes_from_its_releases(distribution: Node) -> None:
    """Beside the Docker Engine of the distribution."""
    version = pin("cri-dockerd").number
    release = distribution.directory / f"Mirantis/cri-dockerd/releases/download/v{version}"
    release.mkdir(parents=True)
    package("cri-dockerd", f"{version}~3-0").build(release)
    next(release.glob("*.deb")).rename(release / f"cri-dockerd_{version}.3-0.debian-bookworm_amd64.deb")
    done = runtime_installed(distribution, "docker")
    assert done.returncode == 0, done.stdout
    installed_now = distribution.shell("dpkg-query -W docker.io cri-dockerd")
    assert "docker.io\t1" in installed_now and f"cri-dockerd\t{version}~3-0" in installed_now, installed_now
    again = runtime_installed(distribution, "docker")
    assert again.returncode == 0 and changed(again) == 0, again.stdout


@FULL_ONLY
def test_containerd_comes_from_dockers_repository(distribution: Node, keys: Keys) -> None:
    """Where the node has none: that of Debian is too old for the next versions of Kubernetes."""
    distribution.shell(
        "DEBIAN_FRONTEND=noninteractive apt-get --yes purge --allow-change-held-packages containerd runc"
    )
    site, part = distribution.directory / "linux/debian", "stable/binary-amd64/Packages"
    lists = site / "dists/bookworm"
    (lists / part).parent.mkdir(parents=True)
    program = "#!/bin/sh\necho containerd github.com/containerd/containerd/v2 v2.3.4 0\n"
    index = "\n".join(
        Package("containerd.io", f"{version}-1~debian.12~bookworm", {"usr/bin/containerd": program}).build(site)
        for version in ("2.3.3", "2.3.4", "2.4.0")
    )
    (lists / part).write_text(index)
    digest = f"SHA256:\n {hashlib.sha256(index.encode()).hexdigest()} {len(index.encode())} {part}\n"
    names = "Suite: bookworm\nCodename: bookworm\nComponents: stable\nArchitectures: amd64\n"
    (lists / "InRelease").write_text(keys.clearsign("good", f"{names}Date: Sat, 01 Aug 2026 00:00:00 UTC\n{digest}"))
    (site / "gpg").write_text(keys.public("good"))

    no_mirror = ("-e", json.dumps({"kubeops_repository_url": ""}))
    done = runtime_installed(distribution, "containerd", *no_mirror)
    assert done.returncode == 0, done.stdout
    assert "2.4.0-1" in distribution.shell("dpkg-query -W containerd.io")
    again = runtime_installed(distribution, "containerd", *no_mirror)
    assert again.returncode == 0 and changed(again) == 0, again.stdout
