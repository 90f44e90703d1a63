# SPDX-License-Identifier: GPL-3.0-or-later
"""Every job template of the AWX pattern, started with ansible-runner as AWX starts it, but without a container."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field
from pathlib import Path

import pytest

from tests import awx_jobs, published_charts

from .cluster import BUNDLE, FIVE_NODES, FULL_ONLY, Cluster

CONFIRMED = {"kubeops_confirm": "kubernetes"}
CHECK = "--check"


@dataclass(frozen=True)
class Job:
    """answers: to its survey, with {version}, {snapshot} and {output} filled in. options: job type and limit.

    writes: below the cluster's output directory. refusal: words of it, where the job has to fail.
    """

    answers: Mapping[str, str] = field(default_factory=dict)
    options: str = ""
    writes: str = ""
    refusal: str = ""


# In this order. What takes minutes or destroys something has tests of its own, and is a job of the type Check here.
JOBS = {
    "create_cluster": Job({"kubeops_fail_on_drift": "false"}, writes="kubeconfig"),
    "add_nodes": Job({"node": "w2"}),
    "adopt_cluster": Job(options="--limit cp1", writes="inventory/hosts.yml"),
    "approve_kubelet_certificates": Job(
        {"kubeops_kubelet_serving_certificates": "false"}, refusal="nothing to approve"
    ),
    "backup_etcd": Job(
        {"etcd_backup_schedule": "daily", "etcd_backup_prove": "true"}, "--limit cp2", "snapshots/*.db.age"
    ),
    "ship_backup": Job({"etcd_backup_controller_directory": "{output}/shipped"}, "--limit cp2", "shipped/*.db.age"),
    "build_bundle": Job(
        {
            "kubeops_bundle": "{output}/bundle",
            "bundle_kubernetes_versions": "{version}",
            "bundle_archs": "amd64\narm64",
            "bundle_crictl_version": "v1.36.0",
            "bundle_cni_version": "v1.9.0",
        },
        CHECK,
    ),
    "change_address": Job({"node": "cp2,w1"}, CHECK),
    "check_certificates": Job({"check_certificates_fail_on": "critical"}, "--limit cp1,w1", "report.html"),
    "check_cluster": Job({"check_cluster_fail_on": "never"}, writes="check.json"),
    "check_fleet": Job({"check_fleet_fail_on": "error", "kubeops_report": "{output}/fleet.html"}, writes="fleet.html"),
    "configure_awx": Job({"configure_awx_organization": "Default"}, refusal="CONTROLLER_HOST"),
    "diagnose_cluster": Job(writes="diagnosis.json"),
    "drill_node_failure": Job({"node": "w1", **CONFIRMED}, CHECK),
    "drill_restore": Job({"node": "spare1"}),
    "encrypt_secrets": Job({"encrypt_secrets_remove_old_keys": "false"}, CHECK),
    "external_ca": Job({"external_ca_state": "requested", "external_ca_api_required": "true"}, CHECK),
    "install_addons": Job(
        {"kubeops_extra_addons": "metrics-server,kube-state-metrics\nnode-problem-detector, dns-autoscaler"}, CHECK
    ),
    "issue_kubeconfig": Job(
        {"issue_kubeconfig_user": "jane", "issue_kubeconfig_lifetime": "1h"}, writes="kubeconfigs/jane.conf"
    ),
    "list_backups": Job(refusal="No backup target is configured"),
    "maintain_etcd": Job({"maintain_etcd_free_mib": "50"}),
    "migrate_cluster": Job({"upgrade_cluster_at_once": "50%"}, CHECK),
    "move_endpoint": Job(options=CHECK),
    "patch_nodes": Job({"patch_nodes_only": "runtime,reboots"}, CHECK),
    "plan_upgrade": Job({"kubeops_version": "{version}"}, writes="upgrade-plan.json"),
    "rebuild_cluster": Job({"kubeops_snapshot": "{snapshot}", **CONFIRMED}, CHECK, refusal="archive"),
    "recover_certificates": Job({"recover_certificates_before": "2d"}),
    "rehearse_upgrade": Job({"kubeops_version": "{version}"}, CHECK),
    "remove_node": Job({"node": "w2", **CONFIRMED}, CHECK),
    "renew_certificates": Job({"renew_certificates_select": "all"}, f"{CHECK} --diff"),
    "repair_cluster": Job({"node": "w1"}, CHECK),
    "replace_control_plane": Job({"node": "cp3", **CONFIRMED}, CHECK),
    "rescue_etcd": Job({"node": "cp3", **CONFIRMED}, CHECK),
    "reset_cluster": Job({"reset_cluster_snapshot": "true", **CONFIRMED}, CHECK),
    "reset_node": Job({"node": "w2", **CONFIRMED}, refusal="remove_node"),
    "restore_etcd": Job({"kubeops_snapshot": "{snapshot}", "etcd_restore_older": "true", **CONFIRMED}, CHECK),
    "restore_objects": Job({"kubeops_snapshot": "{snapshot}", "restore_objects_namespaces": "default"}, CHECK),
    "rotate_ca": Job(CONFIRMED),
    "start_cluster": Job({"start_cluster_timeout": "300"}),
    "stop_cluster": Job({"stop_cluster_power_off": "false"}, CHECK),
    "take_over_cluster": Job(refusal="cannot be taken over"),
    "upgrade_cluster": Job({"kubeops_version": "{version}", "upgrade_cluster_at_once": "50%"}, CHECK),
    "verify_windows": Job(refusal="no managed Windows workers to verify"),
}


@pytest.fixture(scope="module")
def kept(cluster: Cluster, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    """What AWX keeps between jobs: inventory, facts, and the directory for their files."""
    directory = tmp_path_factory.mktemp("awx")
    cluster.up(f"{FIVE_NODES},spare1:workers")
    inventory = cluster.inventory_data()
    del inventory["all"]["children"]["workers"]["hosts"]["spare1"]
    inventory["all"]["vars"].update(
        cluster.extra_vars,
        kubeops_version=cluster.version,
        kubeops_bundle=str(BUNDLE),
        kubeops_output_directory=str(directory),
        check_fleet_kubectl=str(max(published_charts.bundled("binary", "kubectl").values())),
        check_fleet_kubeconfigs=[str(directory / "kubernetes/kubeconfig")],
    )
    (directory / "hosts.json").write_text(json.dumps(inventory))
    yield directory
    cluster.lab("rm", "--id", cluster.lab_id, "spare1")


def test_every_template_has_a_job_that_answers_its_survey() -> None:
    templates = awx_jobs.templates()
    assert set(JOBS) == set(templates)
    for name, job in JOBS.items():
        assert set(job.answers) <= awx_jobs.questions(templates[name])


@FULL_ONLY
@pytest.mark.parametrize("name", JOBS)
def test_job(name: str, kept: Path, version: str) -> None:
    job, output = JOBS[name], kept / "kubernetes"
    values = {"version": version, "output": output, "snapshot": max(output.glob("snapshots/*.db.age"), default="")}
    answers = {key: text.format(**values) for key, text in job.answers.items()}
    run = awx_jobs.Launcher(kept).launch(name, answers, job.options)
    assert (run.rc != 0) == bool(job.refusal), run.tail()
    assert job.refusal in run.refusals, run.tail()
    assert not job.writes or list(output.glob(job.writes)), run.tail()
