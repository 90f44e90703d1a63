# SPDX-License-Identifier: GPL-3.0-or-later
"""Edits of the Corefile, and the validation of DNS settings."""

from __future__ import annotations

import re
from dataclasses import replace
from datetime import date
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._network.dns import cache, coredns, corefile, settings
from ansible_collections.kubeops.cluster.plugins.module_utils._network.dns.corefile import Record, Settings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory import live_settings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.model import Inventory, Surroundings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import dns
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.inventory import rules_dns
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

COREFILE = """.:53 {
    errors
    # Added by an operator.
    rewrite name a.example b.example
    kubernetes cluster.local in-addr.arpa ip6.arpa {
       pods insecure
    }
    forward . /etc/resolv.conf {
       max_concurrent 1000
    }
    cache 30
}
"""
ALL = Settings(["10.0.0.53"], {"corp.test": ["10.0.1.53:5353"]}, {"a.test": ["fd00::1"], "b.corp.test": ["10.0.0.9"]})
NONE = Settings([], {}, {})
EDITED = """.:53 {
    errors
    # Added by an operator.
    rewrite name a.example b.example
    kubernetes cluster.local in-addr.arpa ip6.arpa {
       pods insecure
    }
    forward . 10.0.0.53 {
       max_concurrent 1000
        policy sequential
    }
    cache 30
    hosts {
        fd00:0000:0000:0000:0000:0000:0000:0001 a.test
        fallthrough
    }
}
corp.test:53 {
    errors
    cache 30
    forward . 10.0.1.53:5353
    hosts {
        10.0.0.9 b.corp.test
        fallthrough
    }
}
"""


def test_settings_are_added_kept_and_removed() -> None:
    text, record = corefile.edit(COREFILE, ALL, Record())
    assert text == EDITED
    assert corefile.edit(text, ALL, record) == corefile.edit(text, Settings(), record) == (text, record)
    assert corefile.edit(text, NONE, record) == (COREFILE, Record(zones=[]))
    assert corefile.edit(COREFILE, NONE, Record())[0] == COREFILE


def test_a_file_that_kubeadm_has_reformatted_is_no_drift() -> None:
    migrated = re.sub(r"(?m)^ +(#.*\n)?", "\t", EDITED)
    assert corefile.edit(migrated, ALL, corefile.edit(COREFILE, ALL, Record())[1])[0] == migrated


def test_a_host_follows_when_its_stub_zone_is_removed() -> None:
    text, __ = corefile.edit(EDITED, Settings(stub_zones={}), corefile.edit(COREFILE, ALL, Record())[1])
    assert ("corp.test:53" in text, "10.0.0.9 b.corp.test" in text) == (False, True)


def test_hosts_of_the_operator_stay() -> None:
    own = COREFILE.replace("    cache 30\n", "    hosts {\n      10.1.1.1 own.test a.test\n      fallthrough\n    }\n")
    text, record = corefile.edit(own, Settings(hosts={"a.test": ["10.2.2.2"]}), Record())
    assert re.findall(r"10\..*", text) == ["10.2.2.2 a.test", "10.1.1.1 own.test"]
    assert re.findall(r"10\..*", corefile.edit(text, NONE, record)[0]) == ["10.1.1.1 own.test"]


@pytest.mark.parametrize(
    "text", ["{ forward . 10.0.0.1 }\n", ".:53 {\n", ".:53 {\n errors\n}\n", f"{COREFILE}x corp.test {{\n}}\n", ""]
)
def test_unusual_files_are_refused(text: str) -> None:
    with pytest.raises(Refusal, match="cannot be edited"):
        corefile.edit(text, ALL, Record())


class Api:
    """Two ConfigMaps, and a Deployment that is ready or not. It is cut off after `writes` requests."""

    def __init__(self, writes: int = 99, ready: int = 2) -> None:
        self.writes, self.ready = writes, ready
        self.data: dict[str, dict[str, str]] = {"coredns": {"Corefile": COREFILE}, "kubeops-dns": {}}
        self.loaded = COREFILE

    def get(self, path: str) -> dict[str, Any]:
        status = {"observedGeneration": 1, "replicas": 2, "updatedReplicas": 2, "availableReplicas": self.ready}
        metadata = {"resourceVersion": "1", "generation": 1}
        return {
            "metadata": metadata,
            "spec": {"replicas": 2},
            "status": status,
            "data": self.data[path.rpartition("/")[2]],
        }

    def patch(self, path: str, body: dict[str, Any], _kind: str = "") -> dict[str, Any]:
        self.writes -= 1
        if self.writes == -1:
            raise ConnectionError
        name, __, query = path.rpartition("/")[2].partition("?")
        assert (query == "fieldManager=kubeadm") == (name == "coredns"), "the upgrade would report a manual change"
        self.data[name].update(body.get("data", {}))
        self.loaded = self.data["coredns"]["Corefile"] if "spec" in body else self.loaded
        return {}


@pytest.mark.parametrize("writes", range(4))
def test_an_interrupted_change_is_completed_and_can_be_undone(writes: int) -> None:
    api: Any = Api(writes)
    with pytest.raises(ConnectionError):
        coredns.act(api, coredns.observe(api), ALL, 1)
    for wanted, text in ((ALL, EDITED), (NONE, COREFILE)):
        assert coredns.plan(coredns.observe(api), wanted).changed
        coredns.act(api, coredns.observe(api), wanted, 1)
        assert (api.loaded, coredns.plan(coredns.observe(api), wanted).changed) == (text, False)


def test_it_rolls_back_if_coredns_is_not_ready() -> None:
    api: Any = Api(ready=1)
    with pytest.raises(KubeopsError, match="did not become ready"):
        coredns.act(api, coredns.observe(api), replace(ALL, hosts=None), 1e-9)
    assert (api.loaded, coredns.plan(coredns.observe(api), NONE).changed) == (COREFILE, False)


def test_settings_as_people_write_them() -> None:
    assert settings.servers(["10.0.0.1:53", "FD00::1", "[fd00::2]:54"]) == ["10.0.0.1:53", "fd00::1", "[fd00::2]:54"]
    assert settings.stub_zones({"Corp.Test.": "10.0.0.1, 10.0.0.2"}) == {"corp.test": ["10.0.0.1", "10.0.0.2"]}


@pytest.mark.parametrize(
    ("given", "words"),
    [
        ({"upstreams": ["dns.example"]}, "not an IP address"),
        ({"upstreams": ["tls://10.0.0.1"]}, "'tls://10.0.0.1' is not"),
        ({"upstreams": ["10.0.0.1:0"]}, "invalid port"),
        ({"upstreams": ["127.0.0.53"]}, "loop"),
        ({"upstreams": ["10.96.0.10:53"]}, "loop"),
        ({"stub_zones": {"local": ["10.0.0.1"]}}, "would hide"),
        ({"stub_zones": {"a.test": []}}, "no address"),
        ({"stub_zones": {"a.test {": ["10.0.0.1"]}}, "not a DNS name"),
        ({"hosts": {"10.0.0.1": "a.test"}}, "not a DNS name"),
        ({"hosts": {"a.test": ["fe80::1%a\n}"]}}, "not an IP address"),
    ],
)
def test_invalid_settings(given: dict[str, Any], words: str) -> None:
    variables = {f"kubeops_dns_{name}": value for name, value in given.items()}
    inventory = Inventory({"control_plane": ["cp1"]}, {"cp1": variables})
    (finding,) = rules_dns.values(inventory, Surroundings(date(2026, 9, 1)))
    assert words in finding.message


def test_a_live_cache_is_kept_by_its_own_variable() -> None:
    assert cache.nameservers("10.96.0.0/12,fd00::/112") == ["10.96.0.11", "10.96.0.10"]
    live = live_settings.LiveCluster(
        {"networking": {"serviceSubnet": "10.96.0.0/12"}}, {"clusterDNS": cache.nameservers("10.96.0.0/12")}
    )
    assert live_settings.kept(live, {}) == {"kubeops_dns_cache": True}
    assert live_settings.kept(live, {"kubeops_dns_cache": True}) == {}


@pytest.mark.parametrize(("provider", "waits"), [("", True), ("external", False)])
def test_it_does_not_wait_for_coredns_on_uninitialized_nodes(provider: str, waits: bool) -> None:
    play = {"groups": {"control_plane": ["cp1"]}, "ansible_play_hosts": ["cp1"], "kubeops_cni": "calico"}
    options = dns.settings(Host({**play, "kubeops_dns_cache": True, "kubeops_cloud_provider": provider}))
    assert options and options["pod_network"] == waits
