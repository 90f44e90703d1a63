# SPDX-License-Identifier: GPL-3.0-or-later
"""Everything that uses the Service subnet also knows the additional ones."""

from __future__ import annotations

import json
from datetime import date

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni import windows_manifest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import live_settings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import firewall, service_subnets
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.live.scene import Scene
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Evidence
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules_network, rules_services
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight import (
    rules_cni,
    rules_node,
    rules_session,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.preflight.model import Observed, Thresholds
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

NAME, ONE = "kubeops_extra_service_subnets", "10.112.0.0/16"
AROUND = Surroundings(date(2026, 9, 1))
DUAL = {"kubeops_service_subnet": "10.96.0.0/12,fd00:96::/112", "kubeops_pod_subnet": "10.244.0.0/16,fd00:244::/56"}


def inventory(subnets, **variables):
    given = {"kubeops_version": "1.33.4", "ansible_host": "192.0.2.11", NAME: subnets, **variables}
    return Inventory({"control_plane": ["cp1"]}, {"cp1": given})


def found(subnets, **variables):
    rules = (*rules_network.RULES, *rules_services.RULES)
    return [one for rule in rules for one in rule(inventory(subnets, **variables), AROUND)]


@pytest.mark.parametrize(
    ("subnets", "variables", "rules"),
    [
        ([ONE, "10.96.0.0/11"], {}, []),
        (["fd00:97::/64"], DUAL, []),
        ([], {"kubeops_version": "1.32.3"}, []),
        ([ONE], {"kubeops_version": "1.32.3"}, ["network.service_version"]),
        (["10.112.0.1/16", "10.112.0.0", f"{ONE},10.113.0.0/16", None], {}, ["network.invalid_subnet"] * 4),
        (["fd00:97::/112"], {}, ["network.service_family"]),
        (["fd00:97::/48", "10.112.0.0/31"], DUAL, ["network.subnet_size"] * 2),
        ([ONE], {"kubeops_vip": "10.112.0.9"}, ["vip.in_subnet"]),
    ],
)
def test_inventories(subnets, variables, rules):
    assert [one.rule for one in found(subnets, **variables) if one.variable in (NAME, "kubeops_vip")] == rules


@pytest.mark.parametrize(("subnet", "rule"), [("10.244.8.0/24", "overlap"), ("192.0.2.0/24", "nodes_in_subnet")])
def test_the_suggested_subnet_is_free(subnet, rule):
    (finding,) = found([ONE, subnet])
    suggested = yaml.safe_load(finding.fix.partition("write ")[2])[NAME]
    assert (finding.rule, suggested[0], len(suggested), found(suggested)) == (f"network.{rule}", ONE, 2, [])


@pytest.mark.parametrize(
    ("subnets", "live", "state", "message"),
    [
        ([ONE], None, {}, ""),
        ([ONE], [], {}, ""),
        ([ONE], [], {"in_service": True}, f"lacks {ONE}"),
        ([ONE], [], {"live_networks": ["flannel"]}, f"lacks {ONE}"),
        ([ONE], [], {"in_service": True, "migrating": True}, ""),
        ([ONE], [ONE], {"in_service": True}, ""),
        (None, [ONE], {"in_service": True}, ""),
        ([], [ONE], {}, f"also has {ONE}"),
    ],
)
def test_a_running_cluster(subnets, live, state, message):
    seen = Observed(inventory(subnets), AROUND, {}, live_service_subnets=live, **state)
    refused = [(one.message, one.fix[:19]) for one in rules_cni.service_subnets(seen, Thresholds())]
    assert refused == ([(f"the running cluster {message}", "run migrate_cluster")] if message else [])


def test_rules_about_nodes():
    facts = {
        "addresses": [{"address": "192.0.2.11", "prefix": 24}],
        "proxy": {"inherited": ["https_proxy"], "no_proxy": "10.0.0.0/8"},
        "kubernetes": {"state": "complete", "made_with": {"service_subnet": "10.32.0.0/16"}},
    }
    seen = Observed(inventory(["192.0.2.128/25"]), AROUND, {"cp1": facts})
    (overlap,) = rules_node.node_networks(seen, Thresholds())
    (proxy,) = rules_session.proxy(seen, Thresholds())
    (first,) = rules_node.immutable_settings(seen, Thresholds())
    assert (overlap.variable, "add 192.0.2.128/25," in proxy.fix, NAME in first.fix) == (NAME, True, True)


def test_an_unset_variable_keeps_the_cluster_s_subnets():
    live = live_settings.LiveCluster({}, service_subnets=(ONE,))
    assert live_settings.kept(live, {})[NAME] == [ONE]
    assert NAME not in live_settings.kept(live, {NAME: True})


def test_the_firewall_trusts_them(monkeypatch):
    monkeypatch.setattr(Host, "node", {"firewalls": ["ufw"]})
    hostvars = {"w1": {"ansible_host": "192.0.2.11"}}
    host = Host({"inventory_hostname": "w1", "groups": {"workers": ["w1"]}, "hostvars": hostvars, NAME: [ONE]})
    assert firewall.rules(host)["service_subnets"] == ["10.96.0.0/12", ONE]


def test_create_cluster_applies_only_missing_ones():
    live = {observed.LIVE: observed.stamped({"service_subnets": [ONE]})}
    assert service_subnets.missing(Host({NAME: [ONE], **live})) is None
    (item,) = json.loads(service_subnets.missing(Host({NAME: [ONE, "fd00:97::/112"], **live}))["content"])["items"]
    assert (item["metadata"]["name"], item["spec"]) == ("kubeops-fd00-97-112", {"cidrs": ["fd00:97::/112"]})


def test_windows_nodes_route_them():
    scripts = dict.fromkeys(("common.ps1", "flannel.ps1", "kube-proxy.ps1"), "")
    text = windows_manifest.documents("10.244.0.0/16", f"10.96.0.0/12,{ONE}", scripts)[0]["data"]["cni-conf.json"]
    nat, __, route, __ = (one["value"]["Settings"] for one in json.loads(text)["plugins"][0]["delegate"]["policies"])
    assert (nat["Exceptions"][-1], route["DestinationPrefix"]) == (ONE, ONE)


def test_the_diagnosis_knows_them():
    scene = Scene(Evidence([], {"service_subnets": [ONE]}))
    assert (scene.ranges("service_subnet"), scene.ranges("pod_subnet")) == ([ONE], [])
