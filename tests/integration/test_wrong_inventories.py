# SPDX-License-Identifier: GPL-3.0-or-later
"""Wrong inventories, run for real: create_cluster refuses each one by name, value and fix, and contacts no node."""

from __future__ import annotations

import copy
import json
import os
import socket
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from tests.e2e.cluster import FULL_ONLY

REPOSITORY = Path(__file__).resolve().parents[2]
Inventory = dict[str, Any]
# Not 127.0.0.1, where tests that run at the same time ask ports that they take for closed.
DOOR = "127.0.0.77"


@dataclass
class Door:
    """A port on loopback that stands for every node, and counts who knocks."""

    port: int
    knocks: int = 0


@pytest.fixture
def door() -> Iterator[Door]:
    with socket.create_server((DOOR, 0)) as server:
        found = Door(server.getsockname()[1])

        def count() -> None:
            while True:
                try:
                    visitor, __ = server.accept()
                except OSError:
                    return
                found.knocks += 1
                visitor.close()

        threading.Thread(target=count, daemon=True).start()
        yield found
        server.shutdown(socket.SHUT_RDWR)


def right(port: int) -> Inventory:
    """Three control planes and two workers, with nothing wrong."""
    addresses = {"cp1": 11, "cp2": 12, "cp3": 13, "w1": 21, "w2": 22}
    hosts = {name: {"kubeops_node_ip": f"192.0.2.{number}"} for name, number in addresses.items()}
    return {
        "vars": {
            "ansible_host": DOOR,
            "ansible_port": port,
            "ansible_connection": "ssh",
            "kubeops_version": "1.36.3",
            "kubeops_vip": "192.0.2.100",
            "kubeops_endpoint": "192.0.2.100:8443",
        },
        "children": {
            "control_plane": {"hosts": {name: hosts[name] for name in ("cp1", "cp2", "cp3")}},
            "workers": {"hosts": {name: hosts[name] for name in ("w1", "w2")}},
        },
    }


def variable(name: str, value: Any) -> Callable[[Inventory], None]:
    """Set a variable of all hosts."""
    return lambda inventory: inventory["vars"].__setitem__(name, value)


def without(name: str) -> Callable[[Inventory], None]:
    """Take a variable of all hosts away."""
    return lambda inventory: inventory["vars"].pop(name)


def on(host: str, name: str, value: Any) -> Callable[[Inventory], None]:
    """Set a variable of one host."""

    def change(inventory: Inventory) -> None:
        for group in inventory["children"].values():
            if host in group["hosts"]:
                group["hosts"][host][name] = value

    return change


def renamed(group: str, to: str) -> Callable[[Inventory], None]:
    """Call a group something else."""
    return lambda inventory: inventory["children"].__setitem__(to, inventory["children"].pop(group))


def both(inventory: Inventory) -> None:
    """A worker that is a control plane too."""
    inventory["children"]["workers"]["hosts"]["cp1"] = {}


def several(*changes: Callable[[Inventory], None]) -> Callable[[Inventory], None]:
    def change(inventory: Inventory) -> None:
        for one in changes:
            one(inventory)

    return change


# what is wrong, what the message has to hold: rule, variable, value, and a word of the fix
WRONG: dict[str, tuple[Callable[[Inventory], None], tuple[str, ...]]] = {
    "all groups by another tool's names": (
        several(renamed("control_plane", "masters"), renamed("workers", "nodes")),
        ("groups.no_control_plane", "groups.unknown", "masters", "rename the group to control_plane"),
    ),
    "one group misspelt": (renamed("workers", "worker"), ("groups.unknown", "= worker:", "to workers")),
    "host in both groups": (both, ("groups.both_roles", "cp1", "keep it in control_plane")),
    "duplicate address": (
        on("cp2", "kubeops_node_ip", "192.0.2.11"),
        ("hosts.duplicate_address", "192.0.2.11", "cp1, cp2", "its own kubeops_node_ip"),
    ),
    "address that is a name": (
        on("w1", "kubeops_node_ip", "w1.example.com"),
        ("hosts.invalid_address", "kubeops_node_ip = w1.example.com", "to its address"),
    ),
    "node name with an underscore": (
        on("w1", "kubeops_node_name", "Worker_1"),
        ("hosts.invalid_name", "kubeops_node_name = Worker_1", "worker-1"),
    ),
    "duplicate node name": (
        on("w1", "kubeops_node_name", "w2"),
        ("hosts.duplicate_name", "kubeops_node_name = w2", "its own kubeops_node_name"),
    ),
    "no version": (without("kubeops_version"), ("version.missing", "kubeops_version", "write kubeops_version: 1.")),
    "version with a wildcard": (
        variable("kubeops_version", "1.36.x"),
        ("version.malformed", "kubeops_version = 1.36.x", "write the version"),
    ),
    "version of long ago": (
        variable("kubeops_version", "1.27.4"),
        ("version.too_old", "kubeops_version = 1.27.4", "use a supported minor"),
    ),
    "version out of support": (
        several(variable("kubeops_version", "1.33.1"), variable("preflight_end_of_life", "error")),
        ("version.end_of_life", "kubeops_version = 1.33.1", "2026-06-28"),
    ),
    "misspelt variable": (
        variable("kubeops_pod_subnets", "10.0.0.0/16"),
        ("variables.unknown", "kubeops_pod_subnets = 10.0.0.0/16", "did you mean kubeops_pod_subnet?"),
    ),
    "wrong type": (
        variable("kubeops_api_server_extra_sans", "api.example.com"),
        ("variables.type", "kubeops_api_server_extra_sans = api.example.com", "[a, b]"),
    ),
    "wrong choice": (
        variable("kubeops_container_runtime", "containered"),
        ("variables.choice", "kubeops_container_runtime = containered", "did you mean containerd?"),
    ),
    "two values for the cluster": (
        on("w1", "kubeops_pod_subnet", "10.245.0.0/16"),
        ("variables.differ", "kubeops_pod_subnet", "10.245.0.0/16 on w1", "group_vars/all"),
    ),
    "undefined variable": (
        variable("kubeops_endpoint", "{{ not_defined_anywhere }}:8443"),
        ("variables.template", "kubeops_endpoint", "define the variables that it refers to"),
    ),
    "subnet with host bits": (
        variable("kubeops_pod_subnet", "10.244.0.1/16"),
        ("network.invalid_subnet", "kubeops_pod_subnet = 10.244.0.1/16", "write kubeops_pod_subnet: 10.244.0.0/16"),
    ),
    "subnets overlap": (
        variable("kubeops_pod_subnet", "10.96.0.0/16"),
        ("network.overlap", "kubeops_pod_subnet = 10.96.0.0/16", "10.96.0.0/12", "choose two networks"),
    ),
    "nodes inside the service network": (
        variable("kubeops_service_subnet", "192.0.2.0/24"),
        ("network.nodes_in_subnet", "kubeops_service_subnet = 192.0.2.0/24", "choose another network"),
    ),
    "dual stack on one side": (
        variable("kubeops_pod_subnet", "10.244.0.0/16,fd00:10:244::/56"),
        ("network.dual_stack", "kubeops_service_subnet = 10.96.0.0/12", "the same families"),
    ),
    "pod network too small": (
        variable("kubeops_pod_subnet", "10.244.0.0/23"),
        ("network.subnet_size", "kubeops_pod_subnet = 10.244.0.0/23", "use a larger network"),
    ),
    "no endpoint": (
        without("kubeops_endpoint"),
        ("endpoint.missing", "kubeops_endpoint", "write kubeops_endpoint: 192.0.2.100:8443"),
    ),
    "endpoint is a URL": (
        variable("kubeops_endpoint", "https://192.0.2.100:8443"),
        ("endpoint.malformed", "kubeops_endpoint = https://192.0.2.100:8443", "kubeops_endpoint: 192.0.2.100:8443"),
    ),
    "endpoint on the API servers' port": (
        variable("kubeops_endpoint", "192.0.2.100:6443"),
        ("endpoint.port_taken", "kubeops_endpoint = 192.0.2.100:6443", "write kubeops_endpoint: 192.0.2.100:8443"),
    ),
    "virtual address of a node": (
        several(variable("kubeops_vip", "192.0.2.12"), variable("kubeops_endpoint", "192.0.2.12:8443")),
        ("vip.node_address", "kubeops_vip = 192.0.2.12", "cp2", "choose a free address"),
    ),
    "virtual address nobody is told": (
        variable("kubeops_vip", "192.0.2.101"),
        ("vip.not_endpoint", "kubeops_vip = 192.0.2.101", "set kubeops_endpoint to 192.0.2.101:8443"),
    ),
    "no load balancer": (
        variable("kubeops_load_balancer", "none"),
        ("load_balancer.none", "kubeops_load_balancer = none", "use haproxy"),
    ),
    "no bundle": (
        several(variable("kubeops_package_source", "bundle"), variable("kubeops_bundle", "/nowhere/bundle")),
        ("bundle.unreadable", "kubeops_bundle = /nowhere/bundle", "build_bundle.yml"),
    ),
    "external etcd by half": (
        variable("kubeops_external_etcd", {"endpoints": ["https://192.0.2.31:2379"]}),
        ("variables.external_etcd", "kubeops_external_etcd", "ca_file, cert_file, key_file missing", "give endpoints"),
    ),
    "taint without a known effect": (
        on("w1", "kubeops_node_taints", [{"key": "gpu", "effect": "noschedule"}]),
        ("variables.taint", "kubeops_node_taints", "noschedule", "effect: NoSchedule"),
    ),
    "feature gate as text": (
        variable("kubeops_feature_gates", {"UserNamespacesSupport": "yes please"}),
        ("variables.feature_gate", "kubeops_feature_gates", "yes please", "UserNamespacesSupport: true"),
    ),
    "mirror without scheme": (
        variable("kubeops_registry_mirrors", {"docker.io": "mirror:5000"}),
        ("variables.registry_mirror", "kubeops_registry_mirrors", "mirror:5000", "docker.io: ['https://"),
    ),
}


def run(
    inventory: Inventory, directory: Path, *arguments: str, playbook: str = "create_cluster"
) -> subprocess.CompletedProcess[str]:
    """A playbook of the collection against it."""
    path = directory / "hosts.json"
    path.write_text(json.dumps({"all": inventory}))
    command = [str(Path(sys.executable).parent / "ansible-playbook"), "-i", str(path), *arguments]
    environment = {
        **os.environ,
        "ANSIBLE_CONFIG": str(REPOSITORY / "ansible.cfg"),
        "ANSIBLE_COLLECTIONS_PATH": str(REPOSITORY / ".build" / "collections"),
        "ANSIBLE_NOCOLOR": "1",
    }
    environment.pop("KUBEOPS_BUNDLE", None)
    return subprocess.run(
        [*command, playbook if playbook.endswith(".yml") else f"kubeops.cluster.{playbook}"],
        env=environment,
        cwd=directory,
        capture_output=True,
        text=True,
        timeout=120,
        check=False,
    )


def output_of(result: subprocess.CompletedProcess[str]) -> str:
    """All output on one line, for the table wraps its sentences."""
    return " ".join((result.stdout + result.stderr).split())


# Mistakes that do not hide each other, so one run reports them all. A long run also tries each of WRONG on its own.
TOGETHER = {
    "variables": (
        "misspelt variable",
        "wrong type",
        "wrong choice",
        "external etcd by half",
        "taint without a known effect",
        "feature gate as text",
        "mirror without scheme",
        "node name with an underscore",
        "duplicate address",
        "version with a wildcard",
        "subnet with host bits",
        "endpoint is a URL",
        "no bundle",
    ),
    "network": (
        "host in both groups",
        "duplicate node name",
        "version of long ago",
        "subnets overlap",
        "endpoint on the API servers' port",
    ),
    "groups": ("all groups by another tool's names",),
    "template": ("undefined variable",),
}


@pytest.mark.parametrize(
    "mistakes",
    [
        *(pytest.param(names, id=title) for title, names in TOGETHER.items()),
        *(pytest.param((name,), id=name, marks=FULL_ONLY) for name in WRONG if (name,) not in TOGETHER.values()),
    ],
)
def test_refused_before_any_change(mistakes: tuple[str, ...], door: Door, tmp_path: Path) -> None:
    inventory = copy.deepcopy(right(door.port))
    several(*(WRONG[name][0] for name in mistakes))(inventory)
    expected = [part for name in mistakes for part in WRONG[name][1]]
    result = run(inventory, tmp_path)
    assert result.returncode != 0
    assert "nothing has been changed" in output_of(result)
    assert [part for part in expected if part not in output_of(result)] == []
    assert door.knocks == 0


@FULL_ONLY
def test_right_inventory_goes_on_to_the_nodes(door: Door, tmp_path: Path) -> None:
    """What makes the counts above mean something."""
    result = run(right(door.port), tmp_path)
    assert "nothing has been changed" not in output_of(result).partition("Observe the node")[0]
    assert door.knocks >= 5


@FULL_ONLY
def test_an_ignored_rule_is_named_with_its_reason(door: Door, tmp_path: Path) -> None:
    inventory = right(door.port)
    inventory["vars"]["kubeops_pod_subnets"] = "10.0.0.0/16"
    inventory["vars"]["preflight_ignore"] = {"variables.unknown": "ours, for another playbook"}
    result = run(inventory, tmp_path)
    assert "variables.unknown ignored: ours, for another playbook" in output_of(result)
    assert door.knocks >= 5


def kubespray(port: int) -> Inventory:
    """Five hosts in the groups of that tool, with its variable for the address."""
    inventory = right(port)
    groups = inventory["children"]
    for group in groups.values():
        for own in group["hosts"].values():
            own["ip"] = own.pop("kubeops_node_ip")
    control_planes = {host: {} for host in groups["control_plane"]["hosts"]}
    renamed("control_plane", "kube_control_plane")(inventory)
    renamed("workers", "kube_node")(inventory)
    groups["etcd"] = {"hosts": control_planes}
    return inventory


@FULL_ONLY
def test_an_inventory_of_kubespray_is_taken_as_it_is(door: Door, tmp_path: Path) -> None:
    result = run(kubespray(door.port), tmp_path, "-e", "kubeops_addons=coredns,kube-proxy")
    assert "cp1 joins control_plane" in output_of(result)
    assert "nothing has been changed" not in output_of(result).partition("Observe the node")[0]
    assert door.knocks >= 5


# What AWX's surveys and people give with -e, where nothing but text can be given.
AS_TEXT = {
    "kubeops_version": "1.36.3-1.1",
    "kubeops_endpoint": "https://192.0.2.100:8443/",
    "kubeops_api_port": "6443",
    "kubeops_addons": "coredns,kube-proxy",
    "kubeops_api_server_extra_sans": '["api.example.com"]',
    "kubeops_cluster_signing_duration": "365d",
    "kubeops_encryption_at_rest": "yes",
    "kubeops_feature_gates": "UserNamespacesSupport=true",
    "kubeops_kubelet_config": '{"maxPods":"110"}',
    "kubeops_node_labels": "gpu=true,zone=a",
    "kubeops_ignore_preflight": "",
}


@FULL_ONLY
def test_variables_as_text_are_taken_as_they_are_meant(door: Door, tmp_path: Path) -> None:
    given = [word for name, text in AS_TEXT.items() for word in ("-e", f"{name}={text}")]
    result = run(right(door.port), tmp_path, *given)
    assert "nothing has been changed" not in output_of(result)
    assert door.knocks >= 5


@pytest.mark.parametrize(
    ("playbook", "arguments", "expected"),
    [
        ("backup_etcd", ("--limit", "w1"), ("playbook.limit", "choose one of cp1, cp2, cp3")),
        pytest.param("create_cluster", ("--tags", "cni"), ("playbook.tags", "leave --tags out"), marks=FULL_ONLY),
        pytest.param(
            "upgrade_cluster",
            ("-e", '{"kubeops_version": null}'),
            ("playbook.variable", "kubeops_version"),
            marks=FULL_ONLY,
        ),
    ],
)
def test_a_run_that_would_do_nothing_fails(
    playbook: str, arguments: tuple[str, ...], expected: tuple[str, ...], door: Door, tmp_path: Path
) -> None:
    result = run(right(door.port), tmp_path, *arguments, playbook=playbook)
    assert result.returncode != 0
    assert [part for part in expected if part not in output_of(result)] == []
    assert door.knocks == 0


def test_an_empty_group_is_no_success(door: Door, tmp_path: Path) -> None:
    inventory = right(door.port)
    inventory["children"]["control_plane"]["hosts"] = {}
    result = run(inventory, tmp_path, playbook="backup_etcd")
    assert result.returncode != 0
    assert "groups.no_control_plane" in output_of(result)
    assert door.knocks == 0


def test_an_unknown_variable_of_the_playbook_is_refused(door: Door, tmp_path: Path) -> None:
    result = run(right(door.port), tmp_path, "-e", "renew_certificates_force=true", playbook="renew_certificates")
    assert result.returncode != 0
    assert "Fix: use -e renew_certificates_select=all" in output_of(result)
    assert door.knocks == 0


@pytest.mark.parametrize("name", ["dry_run", pytest.param("ansible_check_mode", marks=FULL_ONLY)])
def test_a_dry_run_by_variable_is_refused(name: str, door: Door, tmp_path: Path) -> None:
    given = ("-e", "kubeops_confirm=kubernetes", "-e", f"{name}=true")
    result = run(right(door.port), tmp_path, *given, playbook="reset_cluster")
    assert result.returncode != 0 and "variables.dry_run" in output_of(result) and "add --check" in output_of(result)
    assert door.knocks == 0


@FULL_ONLY
def test_check_mode_accepts_a_dry_run_variable(door: Door, tmp_path: Path) -> None:
    result = run(right(door.port), tmp_path, "--check", "-e", "dry_run=true", playbook="patch_nodes")
    assert "variables.dry_run" not in output_of(result)
    assert door.knocks > 0


@FULL_ONLY
def test_an_unused_variable_is_reported_at_the_start_and_the_end(door: Door, tmp_path: Path) -> None:
    inventory = right(door.port)
    inventory["vars"]["upgrade_cluster_soak"] = "{{ patch_nodes_pause }}"
    given = ("-e", "upgrade_cluster_reboot=true", "-e", "patch_nodes_pause=5")
    before, __, after = output_of(run(inventory, tmp_path, *given, playbook="patch_nodes")).partition("PLAY RECAP")
    assert all("upgrade_cluster_reboot: is not an option of patch_nodes" in part for part in (before, after))
    assert door.knocks > 0


@pytest.mark.parametrize("answers", ["awx-blank-directory.json", pytest.param("awx-blank-null.json", marks=FULL_ONLY)])
def test_a_blank_answer_does_not_override_the_inventory(answers: str, door: Door, tmp_path: Path) -> None:
    inventory = right(door.port)
    inventory["vars"]["etcd_backup_controller_directory"] = "/srv/snapshots/production"
    (tmp_path / "site.yml").write_text(
        "- import_playbook: kubeops.cluster.common.inventory\n"
        "  vars: {playbook_needs: []}\n"
        "- hosts: cp1\n"
        "  tasks: [debug: {msg: 'copied to {{ etcd_backup_controller_directory }}'}]\n"
    )
    file = REPOSITORY / "tests/unit/fixtures/variables" / answers
    result = run(inventory, tmp_path, "-e", f"@{file}", playbook="site.yml")
    assert "copied to /srv/snapshots/production" in output_of(result)
    assert "variables.blank" in output_of(result)


@FULL_ONLY
def test_a_null_error_budget_is_refused_before_the_first_restart(door: Door, tmp_path: Path) -> None:
    inventory = right(door.port)
    inventory["vars"]["rotate_ca_error_budget"] = None
    result = run(inventory, tmp_path, playbook="rotate_ca")
    assert "rotate_ca_error_budget: has no value" in output_of(result)
    assert (result.returncode, door.knocks) == (2, 0)


@FULL_ONLY
@pytest.mark.parametrize(
    ("options", "refused"),
    [
        (["-e", "node=w1"], True),
        (["-e", '{"node": "w1"}'], True),
        (["-e", "node=w1", "--limit", "w1"], False),
        (["-e", "node="], False),
        (["-e", "@{tmp_path}/shared.yml"], False),
    ],
)
def test_a_typed_node_does_not_patch_all_nodes(door: Door, tmp_path: Path, options: list[str], refused: bool) -> None:
    (tmp_path / "shared.yml").write_text("node: w1\n")
    options = [option.replace("{tmp_path}", str(tmp_path)) for option in options]
    result = run(right(door.port), tmp_path, *options, playbook="patch_nodes")
    assert ("patch_nodes acts on all nodes" in output_of(result)) == refused
    assert (door.knocks == 0) == refused
