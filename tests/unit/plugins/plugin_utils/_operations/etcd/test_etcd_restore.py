# SPDX-License-Identifier: GPL-3.0-or-later
"""What a restore of etcd refuses, and which hosts can start a member."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import etcd_rescue, etcd_restore
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.inputs import NO_RESULTS

from tests.etcd_hosts import refused, seen_by

ROLE = "etcd_restore"
AT = {"ansible_host": "192.0.2.11"}
ASKED = {"kubeops_cluster_name": "prod", "kubeops_confirm": "prod", "etcd_restore_snapshot": "/a.db"}


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({}, ""),
        ({"etcd_restore_snapshot": "~/a.db"}, ""),
        ({"kubeops_confirm": "lab"}, 'kubeops_confirm is "lab"'),
        ({"etcd_restore_snapshot": ""}, 'kubeops_snapshot is ""'),
        ({"etcd_restore_snapshot": "a.db"}, "The snapshot was not found"),
        ({"etcd_restore_snapshot": "a.db", "__etcd_restore_requested": "/rescued.db"}, ""),
        (
            {"ansible_play_hosts": ["e1"]},
            "leaves out e2. Fix: .* Remove permanently lost hosts from the inventory",
        ),
        ({"kubeops_external_etcd": {"endpoints": ["https://e:2379"]}}, "etcd is externally managed"),
    ],
)
def test_what_has_to_be_asked_for(given: dict[str, Any], message: str) -> None:
    """Also with an inventory of etcd alone."""
    here = seen_by(ROLE, {"e1": {}, "e2": {}}, **{**ASKED, **given})
    with refused(message):
        etcd_restore.refuse_request(here, identity={"text": "a cluster"})


@pytest.mark.parametrize(
    ("member", "message"),
    [
        ({"name": "cp1", "peer_urls": ["https://192.0.2.11:2380"]}, ""),
        ({"name": "cp1", "peer_urls": ["https://192.0.2.11:2380"], "wal_dir": ""}, ""),
        # A restore would leave the old log there, and a rescue not read it.
        ({"name": "cp1", "peer_urls": ["https://192.0.2.11:2380"], "wal_dir": "/wal"}, "--wal-dir is /wal"),
        # The inventory has an address of a VPN, or another name.
        ({"name": "cp1", "peer_urls": ["https://10.8.0.11:2380"]}, "set the variable kubeops_node_ip"),
        ({"name": "cp1.example.com", "peer_urls": ["https://192.0.2.11:2380"]}, "set the variable kubeops_node_name"),
        # No etcd is set up, as on a host that was installed anew; or its disk gives errors.
        ({"name": "", "peer_urls": [""]}, ""),
        (None, ""),
    ],
)
def test_the_members_are_told_what_a_restore_makes(member: dict[str, Any] | None, message: str) -> None:
    found = {"member": member} if member else {"msg": "I/O error"}
    with refused(message):
        etcd_restore.refuse_settings(seen_by(ROLE, {"cp1": AT}), found=found)


def test_a_stopped_cluster_must_be_started_first() -> None:
    with refused("run start_cluster"):
        etcd_restore.refuse_settings(seen_by(ROLE, {"cp1": AT}), found={"held": True})


@pytest.mark.parametrize(
    ("hosts", "given", "directory"),
    [
        ({"cp1": {}}, {}, "/var/lib/etcd"),
        ({"cp1": {}}, {"disk": {"msg": "a disk that cannot be looked at"}}, "/var/lib/etcd"),
        ({"cp1": {}}, {"disk": {"data_dir": "/srv/etcd"}, "etcd_data_dir": "/data"}, "/srv/etcd"),
        ({"e1": {}}, {"disk": {"data_dir": "/srv/etcd"}, "etcd_data_dir": "/data"}, "/data"),
        ({"e1": {}}, {}, "/var/lib/etcd"),
    ],
)
def test_data_directory(hosts: dict[str, Any], given: dict[str, Any], directory: str) -> None:
    """Of kubeadm's etcd it is that of its manifest, once a host was looked at."""
    disk = given.pop("disk", None)
    registered = {"__etcd_restore_disk": disk} if disk else {}
    restore = etcd_restore.disk(seen_by(ROLE, hosts, **given, **registered))
    rescue = etcd_rescue.disk(seen_by("etcd_rescue", hosts, **given), found=disk or {})
    assert rescue is not None
    assert restore["data_dir"] == rescue["data_dir"] == directory
    assert restore["static_pod"] is rescue["static_pod"] is ("cp1" in hosts), "the manifest is asked"


@pytest.mark.parametrize(
    ("given", "directory"),
    [({}, "/var/lib/kubeops/etcd-snapshots"), ({"etcd_backup_directory": "/srv/etcd"}, "/srv/etcd")],
)
def test_snapshots_are_looked_for_where_backups_are_kept(given: dict[str, str], directory: str) -> None:
    for role in (ROLE, "etcd_rescue"):
        assert seen_by(role, {"cp1": {}}, **given)[f"{role}_snapshot_directory"] == directory


def test_reinstalled_etcd_hosts() -> None:
    there, gone = ({"stat": {"exists": exists}} for exists in (True, False))
    units = {"e1": there, "e2": gone, "e3": {}, "cp1": {}}
    hosts: dict[str, dict[str, Any]] = {name: {} for name in units}
    first = etcd_restore.roles(seen_by(ROLE, hosts), units=units)
    assert (first["bare"], first["unit"], first["stacked"], first["first"]) == (["e2"], True, False, True)
    for name, groups in (("e1", ["etcd"]), ("e2", None), ("cp1", ["control_plane"])):
        asked = etcd_restore.certificates(seen_by(ROLE, {name: {}, **hosts}), bare=first["bare"])
        assert (asked["groups"] if asked else None) == groups
    assert not etcd_restore.roles(seen_by(ROLE, {"e2": {}, **hosts}), units=units)["unit"]
    assert not etcd_restore.roles(seen_by(ROLE, hosts), units=units, bare=["e1"])["unit"]


@pytest.mark.parametrize(
    ("address", "port", "url"),
    [("192.0.2.11", 6443, "https://192.0.2.11:6443"), ("2001:db8::11", 8443, "https://[2001:db8::11]:8443")],
)
def test_every_api_server_is_asked_itself(address: str, port: int, url: str) -> None:
    here = seen_by(ROLE, {"cp1": {"kubeops_node_ip": f"{address},192.0.2.99"}}, kubeops_api_port=port)
    assert etcd_restore.roles(here, units=NO_RESULTS)["api"] == url


@pytest.mark.parametrize(
    ("name", "verdict", "message"),
    [
        ("etcd-server", "expired", "/etcd-server: it is over"),
        ("apiserver", "expired", ""),
        ("etcd-peer", "warning", ""),
    ],
)
def test_certificates_that_would_keep_etcd_down(name: str, verdict: str, message: str) -> None:
    entry = {"form": "certificate", "name": name, "path": f"/{name}", "verdict": verdict}
    checked = {"certificates": [{**entry, "reasons": [{"message": "it is over"}]}]}
    with refused(message):
        etcd_restore.refuse_unfit(seen_by(ROLE, {"cp1": {}}), checked=checked)


def snapshots(found: list[tuple[int, int]]) -> dict[str, Any]:
    """As a look at a directory tells of them. Those of 2027 are postdated."""
    listed = [
        {
            "path": f"{year}@{revision}", "taken_at": f"{year}-11-{revision - 30}T01:00:00+00:00",
            "postdated": year > 2026, "manifest": {"revision": revision},
        }
        for year, revision in found
    ]  # fmt: skip
    newest = next((one for one in listed if not one["postdated"]), {})
    return {"newest_snapshot": newest, "postdated_snapshots": [one for one in listed if one["postdated"]]}


@pytest.mark.parametrize(
    ("of_member", "beside", "cluster", "message"),
    [
        ([(2026, 50)], [(2026, 50)], "prod", ""),
        ([(2026, 60)], [(2026, 50)], "prod", "the controller: 2026@60 .revision 60"),
        ([(2026, 50), (2027, 40)], [], "prod", ""),
        ([(2026, 50)], [(2027, 60)], "prod", "2027@60"),
        ([], [], "prod", ""),
        ([], [], "lab", "it is from cluster lab, but this is prod"),
        # The data in it was compared, or nothing is known of this cluster.
        ([], [], "", ""),
        ([], [], None, "it is from cluster unknown"),
    ],
)
def test_a_snapshot_has_to_be_the_newest_of_this_cluster(
    of_member: list[tuple[int, int]], beside: list[tuple[int, int]], cluster: str | None, message: str
) -> None:
    """One of revision 50, taken in November 2026."""
    origin = {"cluster_name": cluster or "", "taken_at": "2026-11-20T01:00:00+00:00", "postdated": False}
    disk = {**snapshots(of_member), "kubernetes_cas": ["ab"] if cluster is not None else [], "data": {}}
    here = seen_by(ROLE, {"cp1": {}}, **ASKED)
    verified = {"origin": origin, "verification": {"revision": 50}, "manifest": {}}
    with refused(message):
        found = etcd_restore.refuse_snapshot(
            here, verified=verified, identity={}, controller=[snapshots(beside)], disks={"cp1": disk}
        )
        assert found["files"] == ["/a.db"]


@pytest.mark.parametrize("place", ["member", "target"])
@pytest.mark.parametrize(
    ("wanted", "message"),
    [
        ("before:2026-11-25", ""),
        ("before:2026-12-01", "older_snapshot"),
        ("etcd-prod-20261120T010000Z-daily.db", "older_snapshot"),
    ],
)
def test_only_a_time_excuses_later_snapshots(place: str, wanted: str, message: str) -> None:
    later = "etcd-prod-20261130T010000Z-daily.db"
    disk = {**snapshots([(2026, 60 if place == "member" else 50)]), "kubernetes_cas": [], "data": {}}
    disk["newest_snapshot"]["path"] = later
    origin = {"cluster_name": "prod", "taken_at": "2026-11-20T01:00:00+00:00", "postdated": False}
    with refused(message):
        found = etcd_restore.refuse_snapshot(
            seen_by(ROLE, {"cp1": {}}, **{**ASKED, "etcd_restore_snapshot": wanted}),
            verified={"origin": origin, "verification": {"revision": 50}, "manifest": {}},
            fetched={"path": "/downloaded.db", "newer": [later] if place == "target" else []},
            identity={},
            controller=[],
            disks={"cp1": disk},
        )
        assert found["files"] == ["/downloaded.db"]


def test_every_restore_makes_another_cluster_above_all_that_clients_have_seen() -> None:
    disk = {**snapshots([(2026, 60)]), "data": {"served_revision": 70}, "kubernetes_cas": []}
    verified = {"verification": {"sha256": "0123456789abcdef", "revision": 50}}
    given: dict[str, Any] = {
        "verified": verified,
        "controller": [],
        "copied": [{"changed": True}],
        "disks": {"cp1": disk},
    }
    for stopped, revision in ((NO_RESULTS, 70), ({"cp1": {"data": {"served_revision": 900}}}, 900)):
        wanted = etcd_restore.restore(seen_by(ROLE, {"cp1": {}}, **ASKED), stopped=stopped, **given)
        assert wanted is not None
        assert (wanted["above_revision"], wanted["cluster_token"]) == (revision, f"prod-0123456789ab-{revision}")
    unforeseen = seen_by(ROLE, {"cp1": {}}, **ASKED, ansible_check_mode=True)
    assert etcd_restore.restore(unforeseen, stopped=NO_RESULTS, **given) is None


@pytest.mark.parametrize(
    ("data", "expected"),
    [({"damage": "invalid database"}, 10**15), ({"served_revision": 3}, 10**15), ({"served_revision": 60}, 60)],
)
def test_the_clock_replaces_disks_that_have_forgotten_an_earlier_restore(data: dict[str, Any], expected: int) -> None:
    disks = {"cp1": {**snapshots([(2026, 60)]), "data": data, "clock_revision": 10**15}}
    assert etcd_restore.above(seen_by(ROLE, {"cp1": {}}, **ASKED), disks, NO_RESULTS, [], 50) == expected


def test_one_host_that_failed_stops_all() -> None:
    with pytest.raises(KubeopsError, match=r"^cp2 failed, so the restore stops on all hosts"):
        etcd_restore.refuse_partial(seen_by(ROLE, {"cp1": {}, "cp2": {}}, ansible_play_hosts=["cp1"]))


@pytest.mark.parametrize(("served", "expected"), [("of-api", "of-api"), ("", "of-disk")])
def test_the_snapshot_is_compared_with_the_uid_from_the_api_or_else_from_disk(served: str, expected: str) -> None:
    disk = {"data": {"kubernetes_uid": "of-disk"}, "kubernetes_cas": []}
    found = etcd_restore.verification(
        seen_by(ROLE, {"cp1": {}}, **ASKED), identity={"uid": served}, disks={"cp1": disk}
    )
    assert found["expect_kubernetes_uid"] == expected


def test_a_relative_key_is_in_the_working_directory_or_else_beside_the_playbook(tmp_path, monkeypatch) -> None:
    monkeypatch.chdir(tmp_path)
    here = seen_by(ROLE, {"cp1": {}}, **ASKED, kubeops_backup_key="key")
    beside = tmp_path / "playbooks"
    beside.mkdir()
    here = replace(here, find=lambda path: str(beside / path))
    for key in (beside / "key", tmp_path / "key"):
        key.touch()
        assert etcd_restore.find_key(here, path="etcd.db.age") == {"file": str(key)}


@pytest.mark.parametrize("value", ["s3cret", "/s3cret+A=", "Qm/s3cret", "~s3cret", "s3cret" * 60, "/etc/mistyped"])
def test_a_missing_key_is_shown_only_if_it_is_certainly_a_path(value: str) -> None:
    here = seen_by(ROLE, {"cp1": {}}, **ASKED, kubeops_backup_key=value)
    assert etcd_restore.find_key(here, path="etcd.db.gz") == {"file": ""}
    with pytest.raises(KubeopsError, match="kubeops_backup_key is not a file") as refused:
        etcd_restore.find_key(here, path="etcd.db.age")
    assert (value in str(refused.value)) == ("s3cret" not in value)
