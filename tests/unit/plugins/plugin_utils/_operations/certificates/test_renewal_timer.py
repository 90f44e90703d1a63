# SPDX-License-Identifier: GPL-3.0-or-later
"""The renewal timer's settings, and its program."""

from __future__ import annotations

import json
import subprocess
import sys
from contextlib import nullcontext, redirect_stdout
from datetime import timedelta
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.renewal import procedure, unattended
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.certificates import renewal_timer
from ansible_collections.kubeops.cluster.plugins.plugin_utils._plan.decide import Change
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check import renewal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check.model import Seen
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import node_program
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tools import paths


def host(**given: object) -> Host:
    values = {"timer": "present", "timer_interval": "12h", "before": "30d", "valid_for": "365d", **given}
    extra = {"ClusterConfiguration": {"certificateValidityPeriod": values.pop("period", "")}}
    variables = {f"renew_certificates_{name}": value for name, value in values.items()}
    etcd = {"e1": {"etcd_certificate_valid_for": given["etcd"]}} if "etcd" in given else {}
    inventory = {"groups": {"control_plane": ["cp1"], "etcd": [*etcd]}, "hostvars": etcd}
    return Host(
        {**variables, **inventory, "inventory_hostname": given.get("name", "cp1"), "kubeops_kubeadm_extra": extra}
    )


@pytest.mark.parametrize(
    ("given", "minutes"),
    [
        ({}, (365 * 1440, 30 * 1440, 720)),
        ({"period": "87600h0m0s"}, (365 * 1440, 30 * 1440, 720)),
        ({"period": "2160h0m0s"}, (90 * 1440, 30 * 1440, 720)),
        ({"period": "1h30m0s"}, (90, 60, 6)),
        ({"period": "1h30m", "valid_for": "100d"}, (100 * 1440, 30 * 1440, 9)),
        ({"etcd": "1d"}, (365 * 1440, 30 * 1440, 48)),
        ({"before": "1d"}, (365 * 1440, 1440, 144)),
    ],
)
def test_the_defaults_fit_short_lived_certificates(given: dict[str, object], minutes: tuple[int, ...]) -> None:
    assert renewal_timer.schedule(host(**given)) == renewal_timer.Schedule(*(timedelta(minutes=n) for n in minutes))


@pytest.mark.parametrize(
    ("timer", "service", "stage", "rules"),
    [
        ("active", "inactive", "renew_certificates", []),
        ("active", "failed", "worker", ["certificates.timer_failed"]),
        ("inactive", "inactive", "renew_certificates", ["certificates.no_timer"]),
        ("inactive", "inactive", "worker", []),
    ],
)
def test_a_missing_or_failing_timer_is_a_finding(timer: str, service: str, stage: str, rules: list[str]) -> None:
    states = {renewal.TIMER: timer, renewal.APPROVER: "active", renewal.SERVICE: service}
    nodes = {"cp1": {"renewal": states}, "w1": {"renewal": {}}}
    seen = Seen(clock.now(), nodes=nodes, changes=[Change(stage, "cp1", "write", "missing")])
    assert [finding.rule for finding in renewal.findings(seen)] == rules


@pytest.mark.parametrize(
    "given",
    [
        {"timer": True},
        {"timer_interval": "11d"},
        {"timer_interval": 12},
        {"before": "20s"},
        {"before": "1d", "valid_for": "1d"},
    ],
)
def test_bad_settings_are_refused(given: dict[str, object]) -> None:
    renewal_timer.request(host())
    with pytest.raises(KubeopsError, match=f"renew_certificates_{next(iter(given))}"):
        renewal_timer.request(host(**given))


@pytest.mark.parametrize(("name", "units"), [("cp1", [renewal.TIMER, renewal.APPROVER]), ("e1", [renewal.TIMER])])
def test_etcd_hosts_renew_only_their_own_certificates(name: str, units: list[str]) -> None:
    options = renewal_timer.timer(host(name=name, etcd="1d", max_outage=5, kubeconfigs=[]))
    assert options and [service["name"] for service in options["services"]] == units
    settings = json.loads(options["files"][0]["content"])
    assert settings["etcd_valid_for"] == "86400s" and ("renew" in settings) == (name == "cp1")


def test_the_timer_restarts_nothing_that_serves_clients() -> None:
    unattended.refuse_disruption([{"action": "restart", "target": "kube-scheduler", "reason": ""}], {})
    with pytest.raises(KubeopsError, match="does not restart etcd"):
        unattended.refuse_disruption([{"action": "restart", "target": "etcd", "reason": ""}], {})
    with pytest.raises(KubeopsError, match="kubeadm join did not finish"):
        unattended.refuse_disruption([], {"operation": "join"})


def test_the_program_needs_no_ansible(tmp_path: Path) -> None:
    program = tmp_path / "program"
    program.write_bytes(node_program.build(paths.ROOT / "plugins/module_utils", "_operations.renewal.unattended"))
    start = f"import runpy, sys; sys.modules['ansible'] = None; runpy.run_path({str(program)!r}, run_name='__main__')"
    done = subprocess.run(
        [sys.executable, "-c", start, tmp_path / "missing"], capture_output=True, text=True, check=False
    )
    assert (done.returncode, done.stderr.partition(":")[0]) == (1, "certificate renewal failed"), done.stderr


def test_kubeconfigs_may_be_in_a_home_directory(monkeypatch: pytest.MonkeyPatch) -> None:
    seen: list[str] = []

    def ensure(_runner: object, options: dict[str, list[str]], **_flags: bool) -> dict[str, object]:
        seen.extend(options["kubeconfigs"])
        return {"changed": False, "plan": [], "warnings": [], "static_pods": []}

    monkeypatch.setenv("HOME", "/root")
    monkeypatch.setattr(procedure, "ensure", ensure)
    unattended.renew({"kubeconfigs": ["~/.kube/config", "~no-such-user/config"]})
    assert seen == ["/root/.kube/config", "~no-such-user/config"]


def test_renewals_are_logged_before_the_metrics_are_written(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    settings, journal, logged = tmp_path / "settings", tmp_path / "journal", []
    settings.write_text('{"renew": {"renew_before": "30d"}}')
    monkeypatch.setattr(unattended.signal, "signal", lambda *_arguments: None)
    monkeypatch.setattr(unattended, "renew", lambda _options: ["renew apiserver: expires in 9 days"])
    monkeypatch.setattr(unattended, "report", lambda _settings: logged.append(journal.read_text()))
    with journal.open("w") as buffered, redirect_stdout(buffered):
        assert unattended.main([str(settings)]) == 0
    assert logged == ["renew apiserver: expires in 9 days\n"]


@pytest.mark.parametrize(("action", "waits"), [("renew", True), ("restart", False)])
def test_the_timer_waits_for_a_playbook_only_to_renew(
    monkeypatch: pytest.MonkeyPatch, action: str, waits: bool
) -> None:
    planned = {"changed": True, "plan": [{"action": action}]}
    patience = []

    def held(_client: object, _job: str, seconds: float) -> None:
        patience.append(seconds)
        raise Refusal("another run is changing this cluster", rule=unattended.node_lock.RULE)

    monkeypatch.setattr(procedure, "ensure", lambda *_arguments, **_flags: planned)
    monkeypatch.setattr(unattended.api, "admin", nullcontext)
    monkeypatch.setattr(unattended.node_lock, "held", held)
    with pytest.raises(Refusal) if waits else nullcontext():
        unattended.renew({"kubeconfigs": []})
    assert patience == [unattended.LOCK_SECONDS if waits else 0]
