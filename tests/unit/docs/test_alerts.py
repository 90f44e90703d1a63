# SPDX-License-Identifier: GPL-3.0-or-later
"""The alert rules, on metrics that the collection's own code writes."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core.finding import ERROR, Finding

from tests.e2e.cluster import FULL_ONLY
from tests.unit.docs import written_metrics as written
from tests.unit.docs.promtool import RULES, promtool, run, with_promtool
from tests.unit.docs.written_metrics import DAY, STEP, History, daily
from tools import paths
from tools.checks import links

ALERTS = {rule["alert"]: rule for group in yaml.safe_load(RULES.read_text())["groups"] for rule in group["rules"]}
YEAR = 365 * DAY
HOUR = DAY / 24


def healthy(days: int) -> History:
    """A cluster that is new at the beginning, and where everything runs every day."""
    history = History()
    for at in daily(days):
        for host in ("cp1", "cp2"):
            history.write(at, host, written.certificates(at, host, YEAR))
        history.write(at, "cp1" if at // DAY % 2 else "cp2", written.backup(at))
        history.write(at, "controller", written.drift(at, 0))
    return history


def firing(tmp_path: Path, history: History, expected: dict[float, list[str]]) -> None:
    """At each day, exactly these alerts fire; each as NAME or NAME LABEL=VALUE."""
    tests = []
    for day, alerts in expected.items():
        labels = [[("alertname", name), *(part.split("=") for part in more)] for name, *more in map(str.split, alerts)]
        series = ["{" + ",".join(f'{name}="{value}"' for name, value in one) + "}" for one in labels]
        tests.append({
            "expr": 'group by (alertname, host, metric) (ALERTS{alertstate="firing",cluster="prod"})',
            "eval_time": f"{int(day * DAY // STEP * STEP)}s",
            "exp_samples": [{"labels": one, "value": 1} for one in series],
        })  # fmt: skip
    run(tmp_path, history, max(expected), promql_expr_test=tests)


@with_promtool
def test_rules_load() -> None:
    promtool("check", "rules", str(RULES))


@with_promtool
def test_no_alert_for_a_new_cluster_nor_for_one_that_is_well(tmp_path: Path) -> None:
    firing(tmp_path, healthy(5), {0.01: [], 0.2: [], 1: [], 3: [], 4.9: []})


@with_promtool
@FULL_ONLY
def test_no_alert_while_the_host_with_the_last_backup_is_down(tmp_path: Path) -> None:
    history = healthy(4)
    for at in daily(4):
        history.write(at, "cp1", written.backup(at))
        history.write(at, "cp2", written.backup(-9 * DAY))
    history.down["cp1"] = (3.5 * DAY, 3.8 * DAY)
    firing(tmp_path, history, {3.4: [], 3.7: [], 3.9: []})


@with_promtool
def test_certificates_that_end(tmp_path: Path) -> None:
    history = healthy(4)
    for at in daily(4, 0.2):
        history.write(at, "cp1", written.certificates(at, "cp1", 3 * DAY, "critical" if at < 3 * DAY else "expired"))
        # Lives for a day, and is renewed in time.
        history.write(at, "cp2", written.certificates(at, "cp2", at + DAY / 2))
    history.write(3.5 * DAY, "cp1", written.certificates(3.5 * DAY, "cp1", YEAR))
    history.down["cp1"] = (2 * DAY, 2 * DAY + HOUR * 3 / 4)
    both = ["KubeopsCertificateExpiry host=cp1", "KubeopsCertificateProblem host=cp1"]
    firing(tmp_path, history, {0.5: both[1:], 1.5: both, 2.01: both, 3.4: both, 3.6: []})


@pytest.mark.parametrize(
    ("day", "state", "playbook"),
    [(1.5, "expires in 1d 12h 0m 0s", "renew_certificates"), (3.5, "has expired", "recover_certificates")],
)
@with_promtool
def test_the_command_fits_the_state_of_the_certificate(tmp_path: Path, day: float, state: str, playbook: str) -> None:
    history = History()
    history.write(0, "cp1", written.certificates(0, "cp1", 3 * DAY, "critical"))
    name = "KubeopsCertificateExpiry"
    description = ALERTS[name]["annotations"]["description"]
    before, __, after = description.partition("{{ if")
    alert = {
        "exp_labels": {"cluster": "prod", "host": "cp1", "severity": "critical"},
        "exp_annotations": {
            "summary": f"Cluster prod, host cp1: a certificate {state}",
            "description": f"{before}{playbook}{after.partition('end }}_certificates')[2]}",
            "runbook": ALERTS[name]["annotations"]["runbook"],
        },
    }
    tests = [{"eval_time": f"{int(day * 24)}h", "alertname": name, "exp_alerts": [alert]}]
    run(tmp_path, history, day, alert_rule_test=tests)


@with_promtool
def test_backups_that_fail(tmp_path: Path) -> None:
    history = healthy(2)
    for at in daily(6)[2:]:
        for host in ("cp1", "cp2"):
            history.write(at, host, written.certificates(at, host, YEAR))
        history.write(at, "controller", written.drift(at, 0))
        history.write(at, "cp1", written.backup(at, proven=at > 5 * DAY))
    old = ["KubeopsEtcdBackupOld"]
    firing(tmp_path, history, {3: [], 3.5: old, 5: old, 5.5: []})


@with_promtool
@FULL_ONLY
def test_drift_counts_when_a_second_check_sees_it(tmp_path: Path) -> None:
    history = healthy(8)
    history.write(1.5 * DAY, "controller", written.drift(1.5 * DAY, 40))  # a run that adds nodes
    for day in (3.1, 4.1, 5.1):
        history.write(day * DAY, "controller", written.drift(day * DAY, 2))
    firing(tmp_path, history, {2: [], 2.2: [], 4: [], 4.5: ["KubeopsDrift"], 6: ["KubeopsDrift"], 6.2: []})


@with_promtool
@FULL_ONLY
def test_regular_checks(tmp_path: Path) -> None:
    history = healthy(12)
    history.write(DAY, "controller", written.regular_check(DAY, 20, Finding("x", ERROR, "it is wrong", "mend it")))
    history.write(2 * DAY, "controller", written.regular_check(2 * DAY, 20))
    firing(tmp_path, history, {1.5: ["KubeopsCheckFailed"], 9.9: [], 10.1: ["KubeopsClusterNotChecked"]})


@with_promtool
@FULL_ONLY
def test_checks_that_run_no_more(tmp_path: Path) -> None:
    stopped = ["KubeopsCertificatesNotChecked", "KubeopsDriftNotChecked", "KubeopsEtcdBackupOld"]
    firing(tmp_path, healthy(1), {2: [], 2.2: stopped, 6: stopped})


@with_promtool
@FULL_ONLY
def test_metrics_that_are_gone(tmp_path: Path) -> None:
    """As after a new directory of the node exporter, or the end of the cluster; the controller keeps its file."""
    history = healthy(5)
    for host, file in history.written:
        if host != "controller":
            history.written[host, file] = {at: text for at, text in history.written[host, file].items() if at < DAY * 2}
            history.write(2 * DAY, host, {file: ""})
    missing = [
        f"KubeopsMetricsMissing metric=kubeops_{name}_timestamp_seconds"
        for name in ("certificate_checked", "etcd_backup_last")
    ]
    firing(tmp_path, history, {2.1: [], 2.5: missing, 3.9: missing, 4.1: []})


@with_promtool
def test_busy_nodes_and_slow_disks(tmp_path: Path) -> None:
    """Per minute: seconds that each of two CPUs is idle, and writes that are faster than each bucket's limit."""
    idle = {"busy": (6, 12), "half": (0, 30)}
    buckets = {"slow": (900, 950, 1000, 1000), "fast": (995, 1000, 1000, 1000)}
    rates = {
        f'node_cpu_seconds_total{{mode="idle",instance="{node}",cpu="{cpu}"}}': seconds
        for node, both in idle.items()
        for cpu, seconds in enumerate(both)
    } | {
        f'etcd_disk_wal_fsync_duration_seconds_bucket{{instance="{member}",le="{limit}"}}': count
        for member, counts in buckets.items()
        for limit, count in zip(("0.128", "0.256", "0.512", "+Inf"), counts, strict=True)
    }
    slow, busy = (
        '{alertname="KubeopsEtcdWritesSlow",instance="slow"}',
        '{alertname="KubeopsNodeCpuHigh",instance="busy"}',
    )
    tests = [
        {
            "expr": 'group by (alertname, instance) (ALERTS{alertstate="firing"})',
            "eval_time": f"{minutes}m",
            "exp_samples": [{"labels": one, "value": 1} for one in expected],
        }
        for minutes, expected in {9: [], 15: [slow], 25: [slow, busy], 40: []}.items()
    ]
    # After half an hour, the targets are gone.
    series = [{"series": name, "values": f"0+{rate}x30"} for name, rate in rates.items()]
    one = {"interval": "1m", "input_series": series, "promql_expr_test": tests}
    (tmp_path / "test.yml").write_text(yaml.safe_dump({"rule_files": [str(RULES)], "tests": [one]}))
    promtool("test", "rules", str(tmp_path / "test.yml"))


@pytest.mark.parametrize("name", ALERTS)
def test_every_alert_says_where_and_what_to_do(name: str) -> None:
    rule = ALERTS[name]
    notes = rule["annotations"]
    assert rule["labels"]["severity"] in ("critical", "warning")
    assert "{{ $labels.cluster }}" in notes["summary"]
    assert ("by (cluster, host)" in rule["expr"]) == ("{{ $labels.host }}" in notes["summary"])
    page, __, heading = notes["runbook"].partition("#")
    assert not heading or heading in links.anchors((paths.ROOT / page).read_text())
    for playbook in re.findall(r"kubeops\.cluster\.(\w+)", notes["description"]):
        assert (paths.ROOT / "playbooks" / f"{playbook}.yml").is_file()


def test_the_operator_gets_the_same_rules() -> None:
    rule = yaml.safe_load((RULES.parent / "prometheus_rule.yml").read_text())
    assert rule["spec"] == yaml.safe_load(RULES.read_text())


def test_the_manual_lists_every_alert() -> None:
    listed = re.findall(
        r"^\| `(Kubeops\w+)` \| (\w+) \|", (paths.ROOT / "docs/monitoring.md").read_text(), re.MULTILINE
    )
    assert listed == [(name, rule["labels"]["severity"]) for name, rule in ALERTS.items()]
