# SPDX-License-Identifier: GPL-3.0-or-later
"""The limits of the regular check come from variables."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.health import check
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check.model import Limits
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.fleet import saved
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.fleet.model import Seen
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.inputs import NO_RESULTS
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.observed import stamped

from tests import migrations
from tests.rehearsal import Rehearsal
from tests.role_variables import host
from tools import paths


def test_the_role_s_defaults_are_those_of_the_rules() -> None:
    assert check.limits(host("check_cluster")) == Limits()


def test_text_from_the_command_line_counts_and_nonsense_is_refused() -> None:
    assert check.limits(host("check_cluster", check_cluster_cpu_percent="55")).cpu_percent == 55
    with pytest.raises(Refusal, match="check_cluster_cpu_percent is not a number"):
        check.begin(host("check_cluster", check_cluster_cpu_percent="80 %"))


@pytest.mark.parametrize(
    ("days", "warning"), [(30, "30d,10%"), (90, "90d,25%"), ("365", "365d,100%"), (1000, "1000d,100%")]
)
def test_certificates_of_a_year_are_warned_of_by_days(days: int | str, warning: str) -> None:
    """Of the two, the one that comes later counts."""
    given = check.node(host("check_cluster", check_cluster_certificate_days=days), clusters=NO_RESULTS)
    assert given["certificates"]["warning"] == warning


def test_a_host_that_is_no_node_tries_no_ways_of_pods() -> None:
    targets = {"dns_address": "10.96.0.10", "api_address": "", "dns_pods": [], "sources": {}}
    told = {name: {"versions": {"nodes": [{"name": "cp1"}]}, "targets": targets} for name in ("cp1", "w1")}
    assert check.node(host("check_cluster", "cp1"), clusters=told)["paths"]["dns_address"] == "10.96.0.10"
    assert check.node(host("check_cluster", "w1"), clusters=told)["paths"] == {}


def test_versions_that_this_run_has_read_are_not_read_again() -> None:
    facts = {"kubeops_node": stamped({"binaries": {"kubelet": {"version": "v1.36.3"}}, "kernel": "6.1"})}
    given = check.node(host("check_cluster", ansible_facts=facts), clusters=NO_RESULTS)["facts"]
    assert given == {"binaries": {"kubelet": {"version": "v1.36.3"}}}


def test_a_member_that_is_no_static_pod_has_metrics_and_data_elsewhere() -> None:
    assert check.node(host("check_cluster"), clusters=NO_RESULTS)["etcd_metrics"] == ""
    groups = {"control_plane": ["cp2"], "etcd": ["cp1"]}
    given = check.node(host("check_cluster", groups=groups, etcd_data_dir="/srv/etcd"), clusters=NO_RESULTS)
    assert (given["etcd_metrics"], given["disks"]) == ("http://127.0.0.1:2381", ["/srv/etcd"])


def running(**versions: str) -> Host:
    """A host of a run that has seen these kubelets."""
    seen = {name: stamped({"binaries": {"kubelet": {"version": version}}}) for name, version in versions.items()}
    hostvars = {name: {"ansible_facts": {"kubeops_node": seen.get(name, {})}} for name in ("cp1", "cp2", "w1")}
    return Host({"groups": {"control_plane": ["cp1", "cp2"], "workers": ["w1"]}, "hostvars": hostvars})


@pytest.mark.parametrize(
    ("versions", "expected"),
    [
        ({"cp1": "v1.34.3", "w1": "v1.33.4"}, "1.34.3"),
        ({"cp1": "v1.34.9", "cp2": "v1.34.10"}, "1.34.10"),
        ({"w1": "v1.33.4"}, "1.33.4"),
    ],
)
def test_without_kubeops_version_the_running_one_counts(versions: dict[str, str], expected: str) -> None:
    assert check.running_version(running(**versions)) == {"version": expected}


def test_without_kubeops_version_and_without_a_node_the_check_is_refused() -> None:
    with pytest.raises(Refusal, match="kubeops_version is not set"):
        check.running_version(running())


@pytest.mark.parametrize(("group", "expected"), [("kube_control_plane", True), ("control_plane", False)])
def test_drift_is_not_compared_with_the_inventory_of_kubespray(group: str, expected: bool) -> None:
    facts = {"kubeops_node": stamped({"kubernetes": {"kubespray": True}})}
    here = Host(
        {"groups": {group: ["cp1"]}, "ansible_play_hosts": ["cp1"], "hostvars": {"cp1": {"ansible_facts": facts}}}
    )
    assert check.ownership(here) == {"kubespray": expected, "compares": not expected}


def reported(live: dict[str, str], **facts: dict[str, Any]) -> dict[str, Any]:
    """Of a run that has only the nodes' facts."""
    hostvars = {name: {"ansible_facts": {"kubeops_node": stamped(facts.get(name, {}))}} for name in ("cp1", "w1")}
    groups = {"control_plane": ["cp1"], "workers": ["w1"]}
    run = {"ansible_play_hosts": list(facts), "ansible_play_hosts_all": list(facts), "__preflight_live": live}
    here = host("check_cluster", groups=groups, hostvars=hostvars, check_cluster_dest="check.json", **run)
    owner = check.ownership(here)
    given: Any = {"plan": {}, "cluster_health": {}, "node_health": NO_RESULTS}
    return {**check.report(here, start={"began": 0}, owner=owner, patches={"rows": [], "lines": []}, **given), **owner}


@pytest.mark.parametrize(
    "limited", [False, True], ids=["the control plane node's facts", "only a worker takes part in the run"]
)
def test_a_migration_is_no_drift(limited: bool) -> None:
    if limited:
        found = reported({"migration": migrations.record(network=migrations.TO_CALICO)}, w1={})
    else:
        found = reported({}, cp1=migrations.facts(network=migrations.TO_CALICO), w1={})
    (line,) = (line for line in found["shown"] if "migration" in line)
    assert line.split()[:2] == ["ok", "Drift"] and not found["compares"]
    assert "from flannel to calico" in line and line.endswith("kubeops.cluster.migrate_cluster")
    result = saved.parse("check.json", found["written"]["check.json"])
    cells = {one.check.name: one for one in saved.cells(Seen("prod", saved=result), result.checked_at)}
    assert (cells["drift"].figure.split()[0], cells["drift"].check.status) == ("migrating", "ok")


def test_a_half_changed_node_is_a_finding() -> None:
    found = reported({}, cp1=migrations.facts(), w1=migrations.facts("network"))
    (finding,) = (one for one in found["data"]["checks"][0]["findings"] if one["rule"] == "migration.pending")
    assert finding["hosts"] == ["w1"] and finding["fix"].endswith("kubeops.cluster.migrate_cluster")


def test_one_host_reads_the_targets_and_a_missing_secret_stops_no_check(tmp_path: Path) -> None:
    target = {"type": "s3", "endpoint": "e", "bucket": "b", "access_key": "a", "secret_key": "{{ vaulted }}"}
    variables = yaml.safe_load((paths.ROOT / "roles/check_cluster/defaults/main.yml").read_text())
    task = {"kubeops.cluster.node_step": {"function": "health/check.py:node", "per_host": {"clusters": "unset"}}}
    stage = Rehearsal(tmp_path, {"control_plane": ["cp1", "cp2"]})
    done = stage.run([task, {**task, "vars": {"vaulted": "secret"}}], **variables, etcd_backup_targets=[target])
    assert done.returncode == 0, done.stdout + done.stderr
    given = [
        (call.host, one["secret_key"])
        for call in stage.calls
        for one in call.asked["target_credentials"].get("targets", ())
    ]
    assert given == [("cp1", "secret")]
