# SPDX-License-Identifier: GPL-3.0-or-later
"""Kubespray's Calico gets the upstream manifest and keeps its settings."""

from __future__ import annotations

import json
from contextlib import nullcontext
from dataclasses import replace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni import calico, calico_kubespray
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni.calico_settings import (
    Live,
    Settings,
    configure,
)

from tests import kubespray_cluster as theirs

from .test_calico_settings import manifest

FROM_CONFIG = {"valueFrom": {"configMapKeyRef": {"name": "calico-config", "key": "veth_mtu"}}}
ACTION = "FELIX_DEFAULTENDPOINTTOHOSTACTION"


def fitted(live: Live, mtu: int | None = None) -> tuple[dict[str, Any], dict[str, Any], dict[str, str]]:
    """The pod, the environment of calico-node, and the ConfigMap's data."""
    upstream = manifest()
    pod = upstream[0]["spec"]["template"]["spec"]
    pod["containers"][0]["env"] += [{"name": ACTION, "value": "ACCEPT"}, {"name": "FELIX_VXLANMTU", **FROM_CONFIG}]
    pod["containers"][0]["env"] += [{"name": "IP6_AUTODETECTION_METHOD", "value": calico.INTERNAL_IP}]
    daemon_set, config = configure(upstream, calico_kubespray.with_defaults(Settings(mtu=mtu), live), live)
    calico_kubespray.inherit([daemon_set, config], live, mtu)
    env = {entry.pop("name"): entry for entry in map(dict, calico.container(daemon_set)["env"])}
    return daemon_set["spec"]["template"]["spec"], env, config["data"]


def test_the_settings_stay() -> None:
    live = theirs.calico()
    pod, env, config = fitted(live)
    assert (env[ACTION], env["FELIX_VXLANMTU"]) == ({"value": "RETURN"}, FROM_CONFIG)
    assert "IP6_AUTODETECTION_METHOD" not in env
    assert config["cni_network_config"] == live.config["cni_network_config"]
    assert pod["containers"][0]["resources"] == calico.container(live.daemon_set)["resources"]


def test_what_only_kubespray_sets_is_in_the_manifest_because_the_apply_would_remove_it() -> None:
    __, env, config = fitted(theirs.calico())
    assert list(env).index("NODEIP") < list(env).index(calico.AUTODETECTION)
    assert (env["FELIX_CHAININSERTMODE"], config["cluster_type"]) == ({"value": "Insert"}, "kubespray")


def test_the_pools_decide_the_encapsulation_so_bird_does_not_start() -> None:
    __, env, config = fitted(theirs.calico())
    assert (env[calico.POOL_VXLAN], config["calico_backend"]) == ({"value": "Always"}, "vxlan")


@pytest.mark.parametrize(("wanted", "mtu"), [(None, 1400), (8000, 8000)])
def test_a_fixed_mtu_stays_until_the_variable_changes_it(wanted: int | None, mtu: int) -> None:
    __, env, config = fitted(theirs.calico(mtu=1400), wanted)
    assert env["FELIX_VXLANMTU"] == {"value": str(mtu)}
    assert json.loads(config["cni_network_config"])["plugins"][0]["mtu"] == mtu


def test_it_is_pending_until_both_workloads_are_applied() -> None:
    live, ours = theirs.calico(), {"metadata": {"managedFields": [{"manager": "kubeops"}]}}
    states = [live, replace(live, daemon_set=ours), replace(live, daemon_set=ours, controllers=ours)]
    assert [calico_kubespray.is_pending(one, "kubeops") for one in states] == [True, True, False]
    assert not calico_kubespray.is_pending(replace(live, config={}), "kubeops")


@pytest.mark.parametrize(
    ("change", "word"),
    [
        ({"typha_service_name": "calico-typha"}, "Typha"),
        ({"calico_backend": "none"}, "routing"),
        ({"etcd_endpoints": "https://10.8.0.2:2379"}, "etcd"),
        ({"cni_network_config": '{"ipam": {"type": "host-local"}}'}, "address management"),
    ],
)
def test_obstacles(change: dict[str, str], word: str) -> None:
    live = theirs.calico()
    assert calico_kubespray.obstacles(live) == []
    (found,) = calico_kubespray.obstacles(replace(live, config={**live.config, **change}))
    assert word in found


def test_a_downgrade_is_refused() -> None:
    calico_kubespray.refuse([], "registry:5000/calico/node:v3.31.5", "quay.io/calico/node:v3.32.1")
    with pytest.raises(Refusal, match="and the manifest has"):
        calico_kubespray.refuse([], "quay.io/calico/node:v3.32.2", "quay.io/calico/node:v3.32.1")


def with_nftables_mode(version: str, mode: str) -> Live:
    live = theirs.calico()
    calico.container(live.daemon_set)["image"] = f"quay.io/calico/node:{version}"
    calico.set_env(calico.container(live.daemon_set), {"FELIX_NFTABLESMODE": mode} if mode else {})
    return live


@pytest.mark.parametrize(
    ("version", "mode", "kept"),
    [("v3.32.1", "Disabled", False), ("v3.31.7", "Disabled", True), ("v3.32.1", "Enabled", True)],
)
def test_a_calico_that_can_follow_kube_proxy_loses_kubesprays_default(version: str, mode: str, kept: bool) -> None:
    documents = manifest()
    calico.container(documents[0])["image"] = f"quay.io/calico/node:{version}"
    calico_kubespray.inherit(documents, with_nftables_mode("v3.31.7", mode), None)
    assert ({"name": "FELIX_NFTABLESMODE", "value": mode} in calico.container(documents[0])["env"]) == kept


@pytest.mark.parametrize(
    ("version", "mode", "stored", "refused"),
    [
        ("v3.29.3", "", "", True),
        ("v3.31.7", "", "Enabled", False),
        ("v3.32.1", "", "", False),
        ("v3.32.1", "", "Disabled", True),
        ("v3.32.1", "Disabled", "Enabled", True),
    ],
)
def test_nftables_needs_a_calico_that_uses_it(version: str, mode: str, stored: str, refused: bool) -> None:
    felix = [{"metadata": {"name": "default"}, "spec": {"nftablesMode": stored}}]
    with pytest.raises(Refusal, match="iptables") if refused else nullcontext():
        calico_kubespray.require_nftables(with_nftables_mode(version, mode), felix)
