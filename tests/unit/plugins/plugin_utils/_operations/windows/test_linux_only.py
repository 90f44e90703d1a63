# SPDX-License-Identifier: GPL-3.0-or-later
"""Windows workers count even if the playbooks cannot connect to them."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import firewall
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.nodes import add_nodes, endpoint, reset
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host


def test_a_new_endpoint_does_not_reach_windows_workers() -> None:
    variables = {"groups": {"control_plane": ["cp1"]}, "kubeops_endpoint": "192.0.2.100:8443"}
    endpoint.refuse_malformed(Host(variables))
    with pytest.raises(Refusal, match="win1"):
        endpoint.refuse_malformed(Host({**variables, "groups": {"windows_workers": ["win1"]}}))


def test_a_new_endpoint_is_refused_for_windows_nodes_outside_of_the_inventory() -> None:
    host = Host({"groups": {}, observed.LIVE: {"windows_nodes": {"win1": {}}}})
    with pytest.raises(Refusal, match="win1"):
        endpoint.refuse_dropping(host, balancers={}, config_maps={})


def test_a_host_without_connection_variables_is_not_forgotten() -> None:
    variables = {
        "groups": {"windows_workers": ["win1"], "kubeops_left_alone": ["win1"]},
        "hostvars": {"win1": {"ansible_host": "10.1.0.9"}},
        "ansible_play_hosts_all": [],
        observed.INVENTORY: {"host_networks": ["10.0.0.1/32"]},
    }
    host = Host(variables)
    assert firewall.sources(host) == ["10.0.0.1/32", "10.1.0.9/32"]
    assert add_nodes.unknown(host, {"win1": ""}) == []
    assert "win1" in reset.summary(host, saved={})["shown"][0]
    with pytest.raises(Refusal, match="win1"):
        endpoint.refuse_malformed(host)
