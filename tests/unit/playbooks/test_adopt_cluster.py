# SPDX-License-Identifier: GPL-3.0-or-later
"""Real runs that contact no host: values from Ansible Vault, templates that fail, and inventories of other people."""

from __future__ import annotations

import os
import subprocess
import sys
from pathlib import Path

import pytest
from ansible.parsing.vault import VaultLib, VaultSecret

from tests.e2e.cluster import FULL_ONLY
from tools import paths

CASES = paths.ROOT / "tests/unit/fixtures/partial_input"
TRANSLATE = ("kubeops.cluster.adopt_cluster", "-e", "adopt_cluster_source=inventory", "-e", "adopt_cluster_dest=new")
PASSWORD = ("--vault-password-file", "password")
HOSTS = """\
kube_control_plane: {hosts: {cp1: {ansible_host: 192.0.2.11}}}
kube_node: {hosts: {w1: {ansible_host: 192.0.2.21}}}
etcd: {hosts: {cp1: {}}}
"""


def encrypted(text: str) -> str:
    return str(VaultLib([("default", VaultSecret(b"dummy"))]).encrypt(text).decode())


def inline(text: str) -> str:
    return f'!vault "{encrypted(text)}"'.replace("\n", "\\n")


def run(directory: Path, *arguments: str, files: dict[str, str] | None = None) -> tuple[int, str, str]:
    """The exit code, the output, and the new inventory."""
    for name, text in {"password": "dummy", **(files or {})}.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)
    done = subprocess.run(
        [Path(sys.executable).with_name("ansible-playbook"), *arguments],
        env={**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(paths.COLLECTIONS)},
        cwd=directory, capture_output=True, text=True, check=False, stdin=subprocess.DEVNULL,
    )  # fmt: skip
    written = "".join(path.read_text() for path in sorted((directory / "new").rglob("*.yml")))
    return done.returncode, " ".join((done.stdout + done.stderr).split()), " ".join(written.replace("#", "").split())


def test_no_value_from_a_vault_is_written_or_shown(tmp_path: Path) -> None:
    variables = {
        "kube_oidc_client_id": inline("hush-inline"),
        "supplementary_addresses_in_ssl_keys": f"[a.example, {inline('hush-item')}]",
        "kube_kubeadm_scheduler_extra_args": '{flag: "{{ indirect | upper }}"}',
        "kube_image_repo": "\"{{ lookup('file', inventory_dir ~ '/secret.txt') }}\"",
        "no_proxy": "\"{{ vars['vault_' ~ 'word'] }}\"",
        "kubeops_no_proxy": "\"{{ hostvars['w1'].of_worker }}\"",
        "etcd_data_dir": '"/srv/{{ vault_word }}"',
        "event_ttl_duration": '"{{ vault_word | from_json }}"',
        "ansible_user": inline("hush-user"),
    }
    plain = {"kube_oidc_auth": "true", "indirect": '"x{{ vault_word }}"', "kubelet_max_pods": '"{{ 100 + 50 }}"'}
    files = {
        "i/hosts.yml": HOSTS,
        "i/secret.txt": encrypted("hush-lookup"),
        "i/group_vars/all/plain.yml": "".join(f"{name}: {text}\n" for name, text in {**variables, **plain}.items()),
        "i/group_vars/all/vault.yml": encrypted("vault_word: hush-word\ncluster_name: hush-file\n"),
        "i/host_vars/w1.yml": encrypted("of_worker: hush-worker\nnode_labels: {a: hush-label}\n"),
        "extra.yml": encrypted("upstream_dns_servers: [hush-extra]\n"),
    }
    code, said, written = run(
        tmp_path, "-i", "i/hosts.yml", *PASSWORD, *TRANSLATE, "-e", "@extra.yml", "--diff", "-vvv", files=files
    )
    assert code == 0, said
    assert "hush" not in (written + said).lower()
    assert [name for name in (*variables, "cluster_name", "node_labels", "upstream_dns") if name not in written] == []
    assert "maxPods: 150" in written and "ansible_host: 192.0.2.21" in written
    assert "Not everything was carried over" in said


@FULL_ONLY
def test_an_encrypted_inventory_file(tmp_path: Path) -> None:
    text = "[kube_control_plane]\ncp1 ansible_host=hush.example ip=192.0.2.99\n[all:vars]\ncluster_name=hush\n"
    code, said, written = run(tmp_path, "-i", "hosts.ini", *PASSWORD, *TRANSLATE, files={"hosts.ini": encrypted(text)})
    assert code == 0, said
    assert "hush" not in written and "192.0.2.99" not in written
    assert all(name in written for name in ("ansible_host", "cluster_name", "kubeops_node_ip"))


@pytest.mark.oldest_core
def test_preflight_hides_a_wrong_value_from_a_vault(tmp_path: Path) -> None:
    files = {
        "hosts.yml": "control_plane: {hosts: {cp1: {ansible_host: 192.0.2.11}}}",
        "group_vars/all.yml": f"kubeops_version: 1.36.3\nkubeops_image_repository: {inline('https://hush.example')}\n"
        f"kubeops_typo: {inline('hush-typo')}\n",
        "play.yml": "[{hosts: all, gather_facts: false, tasks: [{kubeops.cluster.preflight: {phase: inventory}}]}]",
    }
    code, said, __ = run(tmp_path, "-i", "hosts.yml", *PASSWORD, "play.yml", "-v", files=files)
    assert code != 0 and "kubeops_image_repository = (hidden)" in said and "kubeops_typo = (hidden)" in said
    assert "hush" not in said


@pytest.mark.parametrize(
    ("case", "expected"),
    [
        ("ansible-ssh-host.ini", ["cp1: ansible_host: 192.0.2.11", "w1: ansible_host: 192.0.2.21"]),
        ("bastion.ini", ["ansible_ssh_common_args: -o ProxyJump=jump@192.0.2.5"]),
        ("ip-from-facts.yml", ["the template of ip fails: 'ansible_eth1' is undefined"]),
        ("mixed-group-names.ini", ["control_plane: hosts: cp1:", "workers: hosts: w1:"]),
        ("calico-rr.ini", ["the host rr1", "the group calico_rr"]),
        ("dns-partly.yml", ["zones.cache", "zones.rewrite", "- 192.0.2.80 - 192.0.2.81"]),
        ("event-rate-limit.yml", [".EventRateLimit", "plugins: NodeRestriction "]),
        ("mirror-ca.yml", ["mirrors.ca", "mirrors.header"]),
    ],
)
@FULL_ONLY
def test_translations(tmp_path: Path, case: str, expected: list[str]) -> None:
    code, said, written = run(tmp_path, "-i", str(CASES / f"kubespray-{case}"), *TRANSLATE)
    assert code == 0, said
    assert [text for text in expected if text not in f"{written} "] == []
    assert "Copy these" not in written, "the variables of Ansible and of the run are not the user's"


@pytest.mark.parametrize(
    ("case", "expected"),
    [
        ("go-template.yml", ["template fails", "!unsafe"]),
        ("bare-equals/hosts.yml", ["line 3, column 16", "leave out from_yaml"]),
        ("values-file/hosts.yml", ["'values.yml'", "inventory_dir"]),
        ("undefined.yml", ["'shop_host' is undefined"]),
        ("time-values.yml", ['write "22:00"', "notAfter must be quoted"]),
        ("time-file/hosts.yml", ['write "6:30"']),
    ],
)
@FULL_ONLY
def test_add_ons_that_cannot_be_read(tmp_path: Path, case: str, expected: list[str]) -> None:
    code, said, __ = run(tmp_path, "-i", str(CASES / f"addon-{case}"), "kubeops.cluster.install_addons", "--check")
    assert code != 0 and "kubeops_extra_addons" in said and "not set" not in said
    assert [text for text in expected if text not in said] == [], said
