# SPDX-License-Identifier: GPL-3.0-or-later
"""What the rules are given of the hosts' variables."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible.errors import AnsibleActionFail
from ansible.parsing.dataloader import DataLoader
from ansible.parsing.vault import VaultLib, VaultSecret
from ansible_collections.kubeops.cluster.plugins.action.preflight import (
    ActionModule,
    environments,
    errors_left,
    not_plain,
    read_content,
    read_document,
    report_of,
    shared,
    thresholds,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._core.finding import ERROR, Finding
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory


@pytest.mark.parametrize(
    "name",
    [
        "ansible_host",
        "cni_manifest",
        "cni_manifest_sha256",
        "container_runtime_repository",
        "kubeops_version",
        "load_balancer_monitor_port",
    ],
)
def test_variables_that_rules_read_reach_them(name: str) -> None:
    broken: list[Finding] = []
    hostvars: dict[str, Any] = {name: "x", "cni_other": "y", "ansible_user": "z"}
    action = object.__new__(ActionModule)
    action._templar = None
    assert action._host({"hostvars": {"cp1": hostvars}}, "cp1", broken) == {name: "x"}
    assert broken == []


def test_what_the_cluster_has_holds_for_hosts_outside_the_run() -> None:
    """Else a new control plane would have other values than those that the run leaves alone."""
    kept = {"cp4": {"kubeops_api_server_extra_sans": ["192.0.2.5"], "kubeops_node_ip": "192.0.2.14"}}
    assert shared({"kept": kept}) == {"kubeops_api_server_extra_sans": ["192.0.2.5"]}
    assert shared({}) == {}


def test_one_host_in_production_is_seen_whatever_its_group() -> None:
    groups = {"control_plane": ["cp1"], "workers": ["w1", "w2"], "all": ["cp1", "w1", "w2", "spare"]}
    production = {"kubeops_environment": "production"}
    variables = {"groups": groups, "hostvars": {"cp1": {}, "w1": {}, "w2": production, "spare": production}}
    assert environments(variables, [], drill=False) == {"cp1": "", "w1": "", "w2": "production"}
    assert environments(variables, [], drill=True)["spare"] == "production"


def test_a_run_goes_on_past_errors_that_are_ignored() -> None:
    found = [Finding(rule, ERROR, "it is wrong", "correct it") for rule in ("endpoint.on_node", "version.known")]
    ignore = {"endpoint.on_node": "nodes reach the others through others"}
    assert [finding.rule for finding in errors_left(found, ignore)] == ["version.known"]
    assert errors_left(found[:1], ignore) == []


def test_thresholds_as_text() -> None:
    given = {"disk_free_mib": {"/": "4096", "/var": 1024, "/srv": "4G", "/tmp": "0"}, "worker_cpus": "2"}
    found = thresholds(given)
    assert found.disk_free_mib == {"/": 4096, "/var": 1024, "/srv": 4096, "/tmp": 0}
    assert found.worker_cpus == 2
    with pytest.raises(AnsibleActionFail, match="not a valid size"):
        thresholds({"disk_free_mib": {"/": "plenty"}})


def test_an_inventory_in_which_ansible_finds_no_hosts(tmp_path: Path) -> None:
    text = "[control_plane]\ncp1\n"
    for encoding in ("utf-8", "utf-8-sig", "utf-16"):
        (tmp_path / encoding).write_text(text, encoding=encoding)
    found = not_plain([*map(str, sorted(tmp_path.iterdir())), str(tmp_path), "cp1,"], DataLoader())
    assert [Path(finding.value).name for finding in found] == ["utf-16", "utf-8-sig"]


def test_files_of_a_vault_are_judged_by_what_is_in_them(tmp_path: Path) -> None:
    loader, secrets = DataLoader(), [("default", VaultSecret(b"example"))]
    path = tmp_path / "policy.yaml"
    path.write_bytes(VaultLib(secrets).encrypt(b"kind: Policy\n"))
    assert read_content(str(path), loader) == b""
    loader.set_vault_secrets(secrets)
    assert (read_content(str(path), loader), read_document(str(path), loader)) == (
        b"kind: Policy\n",
        {"kind": "Policy"},
    )


@pytest.mark.parametrize(
    ("given", "file"),
    [
        ({}, ""),
        ({"kubeops_report": "report.html"}, "report.html"),
        ({"kubeops_output_directory": "/srv"}, "/srv/production/report.html"),
        ({"kubeops_output_directory": "/srv", "kubeops_report": ""}, ""),
    ],
)
def test_where_the_report_is(given: dict[str, str], file: str) -> None:
    hosts = {"cp1": {"kubeops_cluster_name": "production", **given}}
    found = report_of(Inventory({"control_plane": ["cp1"]}, hosts))
    assert found == ({"file": file, "cluster": "production"} if file else {})
