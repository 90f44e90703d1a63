# SPDX-License-Identifier: GPL-3.0-or-later
"""Each host keeps what its own inventory leaves out."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.action import live_settings
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

CLUSTER = """\
apiServer:
  extraArgs:
  - name: event-ttl
    value: 3h
clusterName: kubernetes
controlPlaneEndpoint: k8s.example:6443
networking:
  dnsDomain: cluster.local
  podSubnet: 10.10.0.0/16
  serviceSubnet: 10.96.0.0/12
"""
ANSWER: dict[str, Any] = {
    "cluster": CLUSTER,
    "kubelet": "cgroupDriver: cgroupfs\n",
    "kube_proxy": "",
    "defaults": "",
    "addons": ["coredns", "kube-proxy"],
    "api_port": 6443,
    "runtime": "containerd",
    "network": "none",
    "balanced": False,
    "manual": {},
    "nodes": {"cp1": ["10.0.0.1"]},
}
FLAGS = {"event-ttl": "3h"}


class Broken(dict[str, Any]):
    """Variables of which one refers to what is not defined."""

    def __getitem__(self, name: str) -> Any:
        raise KeyError(name)


def variables(hosts: dict[str, dict[str, Any]], play: dict[str, Any] | None = None, **groups: Any) -> dict[str, Any]:
    return {
        "groups": {"control_plane": [host for host in hosts if host.startswith("cp")], **groups},
        "hostvars": hosts,
        "ansible_play_hosts_all": list(hosts),
        **(play or {}),
    }


@pytest.mark.parametrize(
    ("live", "given", "windows", "expected"),
    [
        ("linux", {}, [], None),
        ("linux", {}, ["win1"], "linux"),
        ("windows", {}, [], "windows"),
        ("linux", {"kubeops_flannel_vxlan": "windows"}, ["win1"], None),
    ],
)
def test_the_vxlan_of_a_live_cluster_stays(
    live: str, given: dict[str, Any], windows: list[str], expected: str | None
) -> None:
    """Windows workers in the inventory do not change it; the variable does."""
    answer = {**ANSWER, "network": "flannel", "vxlan": live}
    found = live_settings.compare(answer, variables({"cp1": given}, windows_workers=windows))
    assert found.kept["cp1"].get("kubeops_flannel_vxlan") == expected


def test_hosts_with_different_variables() -> None:
    given = {"kubeops_pod_subnet": "10.10.0.0/16", "ansible_host": "10.0.0.1"}
    found = live_settings.compare(ANSWER, variables({"cp1": given, "w1": {}}))
    kept = found.kept
    assert kept["w1"] == {**kept["cp1"], "kubeops_pod_subnet": "10.10.0.0/16"}
    assert "kubeops_pod_subnet" not in kept["cp1"]
    assert kept["cp1"]["kubeops_cgroup_driver"] == "cgroupfs"
    assert kept["cp1"]["kubeops_api_server_extra_args"] == FLAGS
    assert found.warnings() == []


def test_each_node_keeps_its_address() -> None:
    """Ansible may reach it in another network."""
    hosts = {"cp1": {"ansible_host": "172.16.0.1"}, "w1": {"ansible_host": "172.16.0.2"}}
    kept = live_settings.compare(ANSWER, variables(hosts)).kept
    assert kept["cp1"]["kubeops_node_ip"] == "10.0.0.1"
    assert "kubeops_node_ip" not in kept["w1"]


def test_variables_of_the_play_count_for_every_host() -> None:
    kept = live_settings.compare(ANSWER, variables({"cp1": {}, "w1": {}}, {"kubeops_cgroup_driver": "systemd"})).kept
    assert all("kubeops_cgroup_driver" not in values for values in kept.values())


def test_what_a_given_mapping_takes_away() -> None:
    found = live_settings.compare(ANSWER, variables({"cp1": {"kubeops_api_server_extra_args": {"v": "2"}}}))
    assert found.lost == {"kubeops_api_server_extra_args": ["event-ttl"]}
    assert "event-ttl" in found.warnings()[0]


def test_a_template_that_fails_is_left_to_the_check_of_the_inventory() -> None:
    broken = Broken(kubeops_api_server_extra_args="{{ nothing }}")
    kept = live_settings.compare(ANSWER, variables({"cp1": broken})).kept
    assert "kubeops_api_server_extra_args" not in kept["cp1"]


@pytest.fixture(params=["one control plane", "group", "vip", "none"])
def balancer(request: pytest.FixtureRequest) -> Iterator[tuple[dict[str, Any], bool]]:
    two: dict[str, dict[str, Any]] = {"cp1": {}, "cp2": {}}
    yield {
        "one control plane": (variables({"cp1": {}}), False),
        "group": (variables(two, load_balancers=["lb1"]), False),
        "vip": (variables({**two, "cp1": {"kubeops_vip": "10.0.0.9"}}), False),
        "none": (variables(two), True),
    }[request.param]


def test_an_unmanaged_load_balancer_stays(balancer: tuple[dict[str, Any], bool]) -> None:
    given, external = balancer
    kept = live_settings.compare(ANSWER, given).kept
    assert (kept["cp1"].get("kubeops_load_balancer") == "external") is external


def by_hand(**nodes: str) -> dict[str, Any]:
    flags = {node: {"kube-apiserver": {"flags": {"v": [value]}, "volumes": {}}} for node, value in nodes.items()}
    return {**ANSWER, "manual": flags}


@pytest.mark.parametrize(
    ("policy", "kept", "left"),
    [
        pytest.param({}, FLAGS, True, id="nothing said"),
        pytest.param({"kubeops_manual_settings": "refuse"}, FLAGS, True, id="refuse"),
        pytest.param({"kubeops_manual_settings": "drop"}, FLAGS, False, id="drop"),
        pytest.param({"kubeops_manual_settings": "keep"}, {**FLAGS, "v": "4"}, False, id="keep"),
    ],
)
def test_what_somebody_set_by_hand(policy: dict[str, str], kept: dict[str, str], left: bool) -> None:
    found = live_settings.compare(by_hand(cp1="4"), variables({"cp1": policy, "cp2": policy}))
    assert found.kept["cp2"]["kubeops_api_server_extra_args"] == kept
    assert bool(found.manual) is left
    assert any("kube-apiserver on cp1: --v=4" in warning for warning in found.warnings()) is left


def test_extra_variables_do_not_hide_what_is_kept() -> None:
    """A fact of the same name would not count."""
    extra = {"kubeops_api_server_extra_args": {"v": "1"}, "kubeops_manual_settings": "keep"}
    found = live_settings.compare(by_hand(cp1="4"), variables({"cp1": extra}))
    counts = live_settings.facts(found.kept["cp1"], extra)
    assert Host({**counts, **extra})["kubeops_api_server_extra_args"] == {**FLAGS, "v": "1"}
    assert "kubeops_api_server_extra_args" not in counts and counts["kubeops_cgroup_driver"] == "cgroupfs"


@pytest.mark.parametrize(
    ("given", "warning"),
    [
        ({}, ""),
        ({"kubeops_api_server_extra_args": {"audit-log-maxage": 90}}, ""),
        ({"kubeops_api_server_extra_args": {"audit-log-maxage": 7}}, "maxage=90, but the value in kubeops_api_server"),
        ({"kubeops_audit_policy": "default"}, "maxage=90, but kubeops_audit_policy decides"),
        ({"control_plane_api_server_extra_volumes": []}, "has the manual volumes oidc"),
    ],
)
def test_keep_names_what_a_variable_overrides(given: dict[str, Any], warning: str) -> None:
    edits = {"flags": {"audit-log-maxage": ["90"]}, "volumes": {"oidc": {"name": "oidc"}}}
    own = {**given, "kubeops_manual_settings": "keep"}
    found = live_settings.compare({**ANSWER, "manual": {"cp1": {"kube-apiserver": edits}}}, variables({"cp1": own}))
    assert [warning in one for one in found.warnings() if "is keep" in one] == ([True] if warning else [])


def test_two_values_cannot_both_be_kept() -> None:
    given = variables({"cp1": {"kubeops_manual_settings": "keep"}})
    with pytest.raises(ValueError, match="a different --v on cp2"):
        live_settings.compare(by_hand(cp1="4", cp2="5"), given)


def test_defaults_of_a_role_in_the_same_play_are_not_given() -> None:
    volumes = [{"name": "webhook", "hostPath": "/etc/webhook", "mountPath": "/etc/webhook"}]
    cluster = f"scheduler:\n  extraVolumes: {volumes}\n{CLUSTER}"
    name = "control_plane_scheduler_extra_volumes"
    found = live_settings.compare({**ANSWER, "cluster": cluster}, variables({"cp1": {}}, {name: []}))
    assert found.kept["cp1"][name] == volumes


@pytest.mark.parametrize(("value", "kept"), [(None, "10.10.0.0/16"), ("", None)])
def test_a_null_is_unset_and_an_empty_string_is_not(value: str | None, kept: str | None) -> None:
    given = {"kubeops_pod_subnet": value}
    for found in (variables({"cp1": given}), variables({"cp1": {}}, given)):
        assert live_settings.compare(ANSWER, found).kept["cp1"].get("kubeops_pod_subnet") == kept
