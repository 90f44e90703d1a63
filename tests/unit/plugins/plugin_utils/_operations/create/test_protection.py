# SPDX-License-Identifier: GPL-3.0-or-later
"""New clusters encrypt Secrets and limit pods, and keep that. Other clusters see no change."""

from __future__ import annotations

import json

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.paths import ENCRYPTION
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.pod_limits import DEFAULTS, in_file
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import live_settings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import control_plane
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.observed import stamped

from tests.role_variables import host

KUBELET, POOL, ENCRYPTED = "kubeops_kubelet_config", "kubeops_node_kubelet_config", "kubeops_encryption_at_rest"
NEW, OLD = ({"kubernetes": {"state": state}} for state in ("absent", "complete"))
OURS = {
    "kubernetes": {"state": "complete", "made_with": {"encryption": ENCRYPTION}},
    "automation": {"pod_limits": DEFAULTS},
}
KEYS = {"automation": {"encryption_keys": True}}
STATIC = {"memoryManagerPolicy": "Static", "reservedMemory": [{"numaNode": 0, "limits": {"memory": "100Mi"}}]}


def here(node, given):
    return host("control_plane", ansible_facts={"kubeops_node": stamped(node)}, **given)


def limits(node, given):
    return {name: value for name, value in control_plane.kubelet(here(node, given)).items() if name in DEFAULTS}


@pytest.mark.parametrize(
    ("node", "given", "encrypts"),
    [
        (NEW, {}, True),
        (OURS, {}, True),
        (OLD, {}, False),
        ({}, {}, False),
        ({**OLD, **KEYS}, {}, True),
        ({"kubernetes": {"state": "complete", "made_with": {"service_subnet": "10.96.0.0/12"}}, **KEYS}, {}, False),
        ({"kubernetes": {"state": "partial", "made_with": {"dns_domain": "cluster.local"}}, **KEYS}, {}, True),
        (NEW, {"__preflight_live": {"as_stored": {}}}, False),
        (NEW, {"__preflight_live": {"as_stored": {"encryption": True}}}, True),
        (NEW, {ENCRYPTED: False}, False),
        (OURS, {ENCRYPTED: "no"}, False),
        (OLD, {ENCRYPTED: True}, True),
        (OLD, {"kubeops_hardening": "cis"}, True),
        (NEW, {"kubeops_api_server_extra_args": {"encryption-provider-config": "/etc/kms.yaml"}}, False),
    ],
)
def test_encryption(node, given, encrypts):
    assert control_plane.encryption_file(here(node, given)) == (ENCRYPTION if encrypts else "")


@pytest.mark.parametrize(
    ("node", "given", "wanted"),
    [
        (NEW, {}, DEFAULTS),
        (OURS, {}, DEFAULTS),
        (OLD, {}, {}),
        (OURS, {KUBELET: {"podPidsLimit": -1}}, {**DEFAULTS, "podPidsLimit": -1}),
        (
            NEW,
            {KUBELET: {"systemReserved": {"memory": "2Gi", "cpu": "1"}}},
            {**DEFAULTS, "systemReserved": {"memory": "2Gi", "cpu": "1", "pid": "2000"}},
        ),
        (NEW, {KUBELET: STATIC}, {**DEFAULTS, "systemReserved": {"pid": "2000"}}),
    ],
)
def test_limits(node, given, wanted):
    assert limits(node, given) == wanted


@pytest.mark.parametrize(("node", "reserved"), [(NEW, {"memory": None}), (OURS, {"memory": None}), (OLD, None)])
def test_the_sum_of_a_pool_with_the_memory_manager_stays_right(node, reserved):
    (patch,) = control_plane.patches(here(node, {POOL: STATIC}))
    assert json.loads(patch["content"]).get("systemReserved") == reserved


@pytest.mark.parametrize("given", [{}, {KUBELET: {"maxPods": 50}}])
@pytest.mark.parametrize("stored", [{}, DEFAULTS, {"podPidsLimit": 4096}])
def test_the_next_run_changes_nothing(stored, given):
    live = live_settings.LiveCluster({}, stored)
    assert (live_settings.kept(live, given), live_settings.taken_away(live, given)) == ({}, {})
    assert limits(OLD, {**given, "__preflight_live": {"as_stored": live_settings.as_stored(live)}}) == stored


def test_the_defaults_are_found_in_the_file_that_kubeadm_writes():
    assert in_file('podPidsLimit: 4096\nsystemReserved:\n  cpu: "1"\n  memory: 512Mi\n  pid: "2000"\n') == DEFAULTS
