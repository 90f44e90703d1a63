# SPDX-License-Identifier: GPL-3.0-or-later
"""check_cluster names each protection that an existing cluster lacks, unless the inventory turns it off."""

from __future__ import annotations

from datetime import datetime, timezone

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.check.protection import of_kubelet
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.kubelet_settings import Settings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check import protection
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.check.model import Limits, Seen

ALL = ("encryption", "kubelet_verification", "process_limit", "memory_reservation")


def row(variables=None, **nodes):
    seen = Seen(
        datetime(2027, 1, 1, tzinfo=timezone.utc),
        nodes={name: {"protection": found, "notes": {}} for name, found in nodes.items()},
        declined={name: list(protection.declined(variables or {})) for name in nodes},
    )
    return protection.check(seen, Limits())


@pytest.mark.parametrize(
    ("config", "flags", "limited", "reserved"),
    [
        ("kind: KubeletConfiguration\n", [], False, False),
        ('podPidsLimit: 4096\nsystemReserved:\n  memory: 512Mi\n  pid: "2000"\n', [], True, True),
        ("podPidsLimit: -1\nkubeReserved:\n  cpu: 100m\n", [], False, False),
        ('podPidsLimit: 0\nsystemReserved:\n  memory: "0"\n', [], False, False),
        ("podPidsLimit: 4096\n", ["--pod-max-pids=-1", "--kube-reserved=cpu=1,memory=1Gi"], False, True),
    ],
)
def test_the_kubelet_is_read_with_its_flags(config, flags, limited, reserved):
    found = of_kubelet(Settings(config, flags))
    assert found == {"signed_kubelet": False, "process_limit": limited, "memory_reservation": reserved}


@pytest.mark.parametrize(
    ("config", "variable"),
    [("serverTLSBootstrap: true\n", "kubeops_api_server_extra_args"), ("a: b\n", protection.SERVING)],
)
def test_the_fix_depends_on_the_certificates_that_kubelets_have(config, variable):
    node = {**of_kubelet(Settings(config)), **dict.fromkeys(ALL, True), "kubelet_verification": False}
    assert variable in row(cp1=node).findings[0].fix


@pytest.mark.parametrize("name", ALL)
def test_a_missing_protection_is_named_with_its_hosts_and_its_command(name):
    found = row(cp1=dict.fromkeys(ALL, True), cp2={**dict.fromkeys(ALL, True), name: False})
    (finding,) = found.findings
    assert (found.status, finding.rule, finding.hosts) == ("warning", f"protection.{name}", ("cp2",))
    assert "ansible-playbook kubeops.cluster." in finding.fix


def test_what_the_inventory_turns_off_is_no_finding():
    given = {
        "kubeops_encryption_at_rest": "no",
        "kubeops_kubelet_serving_certificates": False,
        "kubeops_kubelet_config": {"podPidsLimit": -1},
        "kubeops_node_kubelet_config": {"systemReserved": {"memory": "0"}},
    }
    found = row(given, cp1=dict.fromkeys(ALL, False))
    assert found.status == "ok" and found.summary.startswith("turned off in the inventory: encryption")


def test_without_a_control_plane_node_the_status_is_unknown():
    assert row(w1={"process_limit": True, "memory_reservation": True}).status == "unknown"
