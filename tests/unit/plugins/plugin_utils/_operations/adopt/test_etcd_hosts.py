# SPDX-License-Identifier: GPL-3.0-or-later
"""An etcd that is not on exactly the control plane nodes becomes the group etcd."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import etcd_hosts, inventory_update
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests import kubespray_cluster as theirs

MIXED = ("cp0", "cp1", "w3")
SETTINGS = {"ETCD_ELECTION_TIMEOUT": "5000", "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK": "True"}


def host(group: Sequence[str] = (), own: Mapping[str, Any] | None = None, **given: Any) -> Host:
    given = {"kubeops_external_etcd": theirs.VARIABLES["kubeops_external_etcd"], **given}
    hostvars = {
        name: {"ansible_host": address, "group_names": ["etcd"] * (name in group), **given, **(own or {}).get(name, {})}
        for name, address in theirs.MACHINES.items()
    }
    groups = {"control_plane": list(theirs.CONTROL_PLANES), "workers": ["w3"], "etcd": list(group)}
    return Host({"groups": groups, "hostvars": hostvars, "inventory_hostname": "cp0", **given})


def found(members: Sequence[str], moved: Sequence[str] = (), machines: Sequence[str] = (*theirs.ADDRESSES,)) -> Any:
    return {
        name: {"etcd": theirs.service(name, members) if name in {*members} - {*moved} else None}
        | {"etcd_managed": name in moved}
        for name in machines
    }


def refusal(here: Host, seen: Any) -> Refusal:
    with pytest.raises(Refusal) as error:
        etcd_hosts.layout(here, seen)
    return error.value


@pytest.mark.parametrize(
    ("members", "stacked"),
    [
        (theirs.CONTROL_PLANES, True),
        (MIXED, False),
        (("cp0",), False),
        ((*theirs.CONTROL_PLANES, "e4"), False),
        ((), False),
    ],
)
def test_only_the_members_of_exactly_the_control_planes_become_static_pods(
    members: Sequence[str], stacked: bool
) -> None:
    assert etcd_hosts.is_stacked(host(), found(members)) is stacked


def test_version_and_settings_are_carried_over() -> None:
    layout = etcd_hosts.layout(host(), found(MIXED))
    assert layout.hosts == {name: {} for name in MIXED}
    assert layout.shared == {"kubeops_external_etcd": {}, "etcd_version": "3.5.29", "etcd_settings": SETTINGS}
    assert "etcd.kube-system" in layout.notes[-1]


def test_a_bundle_has_its_own_version_and_the_inventorys_settings_take_precedence() -> None:
    here = host(kubeops_package_source="bundle", etcd_settings={"ETCD_ELECTION_TIMEOUT": "9000"})
    shared = etcd_hosts.layout(here, found(MIXED)).shared
    assert "etcd_version" not in shared and shared["etcd_settings"] == {**SETTINGS, "ETCD_ELECTION_TIMEOUT": "9000"}


def test_what_differs_between_members_is_set_for_their_hosts() -> None:
    seen = found(MIXED)
    seen["w3"]["etcd"]["flags"].update({"data-dir": "/srv/etcd/", "listen-client-urls": "https://0.0.0.0:2379"})
    seen["cp1"]["etcd"]["members"][0]["name"] = "cp1"
    layout = etcd_hosts.layout(host(own={"cp0": {"ansible_host": "192.0.2.1"}}), seen)
    listens = {**SETTINGS, "ETCD_LISTEN_CLIENT_URLS": "https://0.0.0.0:2379"}
    assert layout.hosts == {
        "cp0": {"etcd_address": "10.8.0.2", "etcd_settings": SETTINGS},
        "cp1": {"etcd_name": "etcd-cp1", "etcd_settings": SETTINGS},
        "w3": {"etcd_data_dir": "/srv/etcd", "etcd_settings": listens},
    }


@pytest.mark.parametrize("moved", [(), ("cp0",), MIXED])
def test_a_repeated_run_needs_no_other_variables(moved: Sequence[str]) -> None:
    written = etcd_hosts.layout(host(), found(MIXED)).shared
    seen = found(MIXED, moved)
    for service in etcd_hosts.services(seen).values():
        service["members"][0]["healthy"] = "cp0" not in moved
    layout = etcd_hosts.layout(host(MIXED, **written), seen)
    assert (layout.shared, layout.hosts) == ({}, {name: {} for name in MIXED})


def test_the_printed_lines_add_a_dedicated_host() -> None:
    members = ("cp0", "w3", "e4")
    lines = refusal(host(), found(members)).fix.partition("\n")[2].rpartition("\n")[0]
    hosts = {"cp0": {}, "w3": {}, "etcd-e4": {"ansible_host": "10.9.0.6"}}
    assert yaml.safe_load(lines) == {"etcd": {"hosts": hosts}}
    layout = etcd_hosts.layout(host(members), found(members, machines=[*theirs.MACHINES]))
    assert layout.hosts == {name: {} for name in members}


def test_without_a_member_on_a_node_the_endpoints_name_the_hosts() -> None:
    here = host(kubeops_external_etcd={"endpoints": ["https://[2001:db8::7]:2379"]})
    assert "etcd1:\n      ansible_host: 2001:db8::7\n" in refusal(here, found(())).fix


def test_no_member_is_added_or_restarted_beside_one_that_is_down() -> None:
    assert refusal(host(["cp2"]), found(MIXED)).seen == "cp2 has no etcd.service of Kubespray"
    seen = found(MIXED)
    for service in etcd_hosts.services(seen).values():
        service["members"][2]["healthy"] = False
    assert refusal(host(), seen).seen == "the etcd members etcd-w3 are not healthy"


def test_another_etcd_on_a_node_is_refused() -> None:
    seen = found(MIXED)
    seen["cp2"]["etcd"] = theirs.service("cp2", ["cp2"])
    assert "not of one cluster" in refusal(host(), seen).seen


@pytest.mark.parametrize("version", ["3.5.28", "3.6.5"])
def test_another_minor_version_or_a_downgrade_is_refused(version: str) -> None:
    bundled = [f"tools/etcd/v{version}/amd64/etcd"]
    with pytest.raises(Refusal, match=f"runs etcd 3.5.29, and would get {version}"):
        etcd_hosts.refuse_version(host(etcd_source="bundle"), running="3.5.29", bundled=bundled)


def test_the_group_is_appended_once(tmp_path: Path) -> None:
    path, text = tmp_path / "hosts.yml", "# Ours.\n---\nall:\n  hosts:\n    w3: {}\n"
    path.write_text(text)
    assert inventory_update.add_group(str(path), "etcd", {"w3": {}}, check=True).changed and path.read_text() == text
    inventory_update.add_group(str(path), "etcd", {"w3": {}}, check=False)
    assert path.read_text().startswith(text) and yaml.safe_load(path.read_text())["etcd"] == {"hosts": {"w3": {}}}
    with pytest.raises(Refusal, match="it has the group etcd already"):
        inventory_update.add_group(str(path), "etcd", {"cp0": {}}, check=False)


@pytest.mark.parametrize(("name", "text"), [("hosts.ini", "[workers]\nw3\n"), ("hosts.yml", '{"all": {}}')])
def test_an_inventory_in_another_format_is_left_to_the_user(tmp_path: Path, name: str, text: str) -> None:
    (tmp_path / name).write_text(text)
    with pytest.raises(Refusal, match="etcd:\n  hosts:\n    w3"):
        inventory_update.add_group(str(tmp_path / name), "etcd", {"w3": {}}, check=False)
    assert (tmp_path / name).read_text() == text
