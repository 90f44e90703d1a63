# SPDX-License-Identifier: GPL-3.0-or-later
"""New clusters get graceful node shutdown and keep it. Others see no change."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.graceful_shutdown import DEFAULTS
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import live_settings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import control_plane, node_shutdown
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.observed import stamped

from tests.role_variables import host

KUBELET, POOL, PERIOD = "kubeops_kubelet_config", "kubeops_node_kubelet_config", "shutdownGracePeriod"
NEW, OLD = ({"kubernetes": {"state": state}} for state in ("absent", "complete"))
OURS = {**OLD, "automation": {"graceful_shutdown": True, "logind": True}}
BY_PRIORITY = {f"{PERIOD}ByPodPriority": [{"priority": one, f"{PERIOD}Seconds": 100} for one in (0, 1)]}


def settings(node: dict[str, Any], given: dict[str, Any]) -> tuple[dict[str, Any], str]:
    here = host("control_plane", ansible_facts={"kubeops_node": stamped(node)}, **given)
    limit = "".join(file["content"].partition("=")[2].strip() for file in node_shutdown.logind_files(here))
    return {name: value for name, value in control_plane.kubelet(here).items() if PERIOD in name}, limit


@pytest.mark.parametrize(
    ("node", "given", "periods", "limit"),
    [
        (NEW, {}, DEFAULTS, "120"),
        (OURS, {}, DEFAULTS, "120"),
        (OLD, {}, {}, ""),
        ({}, {}, {}, ""),
        ({"kubernetes": {"state": "partial", "markers": {"etcd_data": True}}}, {}, {}, ""),
        (NEW, {"__preflight_live": {"as_stored": {}}}, {}, ""),
        (OURS, {"__preflight_live": {"as_stored": {}, "kubelet_config_lost": True}}, DEFAULTS, "120"),
        (OLD, {"__preflight_live": {"as_stored": {}, "kubelet_config_lost": True}}, {}, ""),
        (OLD, {KUBELET: {PERIOD: "5m"}}, {PERIOD: "5m"}, "300"),
        ({**OLD, "automation": {"graceful_shutdown": True}}, {}, DEFAULTS, "120"),
        (OURS, {KUBELET: {PERIOD: "5m"}}, {PERIOD: "5m"}, "300"),
        (OURS, {KUBELET: {PERIOD: "0s"}}, {PERIOD: "0s"}, "120"),
        (NEW, {KUBELET: BY_PRIORITY}, BY_PRIORITY, "200"),
        (NEW, {POOL: BY_PRIORITY}, {}, "200"),
        (NEW, {"kubeops_feature_gates": {"GracefulNodeShutdown": False}}, {}, "120"),
        (NEW, {"worker_kubelet_extra_args": {"feature-gates": "GracefulNodeShutdown=false"}}, {}, "120"),
    ],
)
def test_periods_and_limit(node: dict[str, Any], given: dict[str, Any], periods: dict[str, Any], limit: str) -> None:
    assert settings(node, given) == (periods, limit)


def test_a_patch_with_periods_replaces_the_defaults(tmp_path: Path) -> None:
    (tmp_path / "kubeletconfiguration.yaml").write_text(f"{PERIOD}: 10s\n")
    assert settings(NEW, {"kubeops_patches": str(tmp_path)}) == ({}, "3600")


@pytest.mark.parametrize("given", [{}, {KUBELET: {"maxPods": 50}}])
@pytest.mark.parametrize("stored", [{}, DEFAULTS])
def test_the_next_run_changes_nothing(stored: dict[str, str], given: dict[str, Any]) -> None:
    live = live_settings.LiveCluster({}, stored)
    told = {"__preflight_live": {"as_stored": live_settings.as_stored(live)}}
    assert (live_settings.kept(live, given), live_settings.taken_away(live, given)) == ({}, {})
    assert settings(OLD, {**given, **told})[0] == stored
