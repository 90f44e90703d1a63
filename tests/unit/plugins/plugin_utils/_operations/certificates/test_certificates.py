# SPDX-License-Identifier: GPL-3.0-or-later
"""Requested certificates that do not exist."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.certificates import certificates
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

CONF, OWNED = "super-admin.conf", "/root/.kube/config"
OPTIONS = {
    "external_ca_state": "requested",
    "renew_certificates_kubeconfig_dest": "",
    "renew_certificates_restore": "",
}


@pytest.mark.parametrize(
    ("named", "missing"),
    [
        pytest.param([[], [CONF, OWNED]], [], id="one has it"),
        pytest.param([[], []], [CONF, OWNED], id="none has it"),
        pytest.param([], [], id="nothing was named"),
    ],
)
def test_what_no_control_plane_of_the_run_has(named: list[list[str]], missing: list[str]) -> None:
    answers = [{name: name in found for name in (CONF, OWNED)} for found in named] or [{}, {}]
    results = {f"cp{number}": {"named": answer} for number, answer in enumerate(answers)}
    run = {"ansible_play_hosts": list(results), "ansible_play_batch": list(results), **OPTIONS}
    last = Host({"inventory_hostname": "cp1", **run})
    assert certificates.requested(last, results=results) == {"certificates": missing}
    assert certificates.renewed(last, results=results) == {
        "certificates": missing[:1],
        "kubeconfigs": missing[1:],
        "copied": False,
    }
    for other in (
        Host({"inventory_hostname": "cp0", **run}),
        Host(
            {"inventory_hostname": "cp1", **run, "renew_certificates_restore": "now", "external_ca_state": "installed"}
        ),
    ):
        assert certificates.requested(other, results=results) == {"certificates": []}
        assert certificates.renewed(other, results=results) == {"certificates": [], "kubeconfigs": [], "copied": False}


@pytest.mark.parametrize(
    ("batch", "copies"),
    [(["cp1"], ["cp1"]), (["cp1", "cp2"], ["cp2"])],
    ids=["one after the other, the last one down", "at once, the last one down"],
)
def test_a_control_plane_that_is_down_keeps_nobody_from_the_copy(batch: list[str], copies: list[str]) -> None:
    results: dict[str, Any] = {name: {"named": {}} for name in ("cp1", "cp2")}
    known = {"ansible_play_hosts": ["cp1", "cp2"], "ansible_play_batch": batch, **OPTIONS}
    known["renew_certificates_kubeconfig_dest"] = "admin.conf"
    hosts = [Host({"inventory_hostname": name, **known}) for name in batch]
    assert [host.name for host in hosts if certificates.renewed(host, results=results)["copied"]] == copies


def test_the_report_is_also_there_without_its_table() -> None:
    known = {"groups": {"workers": ["w1"]}, "hostvars": {"w1": {}}, "ansible_play_hosts_all": ["w1"]}
    found = certificates.checked(
        Host({**known, "check_certificates_fail_on": "warning", "check_certificates_dest": ""}), results={"w1": {}}
    )
    assert found["report"] == {**found["data"], "table": found["report"]["table"]}
    assert found["data"]["not_checked"]
    assert found["ansible_stats"]["data"]["kubeops_certificates_result"]["not_checked"] == ["w1"]
