# SPDX-License-Identifier: GPL-3.0-or-later
"""The plan of a migration of the pod network or of its addresses, from its first run to its last."""

from __future__ import annotations

import json

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import (
    flannel_settings,
    network_cluster,
    record,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.migration import network, plan, steps
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.migration.model import Scene
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

HOSTS = ("cp1", "w1", "w2")
SUBNET = "10.244.0.0/16"
FLANNEL = [
    {"apiVersion": "apps/v1", "kind": "DaemonSet", "metadata": {"name": "kube-flannel-ds", "namespace": "kube-flannel"}}
]
POOL = {"cidr": SUBNET, "nodeSelector": "all()", "blockSize": 26}
MASK = {"kubeops_controller_manager_extra_args": {"node-cidr-mask-size": 25}}


def planned(running="flannel", *, stored=None, cluster=None, nodes=None, hosts=HOSTS, proxy=None, argo=(), **inventory):
    """nodes: by host, what differs in its observation, or in that of its Node. proxy: the same of kube-proxy."""
    own = {name: (nodes or {}).get(name, {}) for name in HOSTS}
    given = {"kubeops_cni": running, "kubeops_pod_subnet": SUBNET, **inventory}
    roles = {"kubeops_cni": given["kubeops_cni"] or "flannel", "kubeops_pod_subnet": given["kubeops_pod_subnet"]}
    run = {"inventory_hostname": "cp1", "hostvars": dict.fromkeys(HOSTS, given), "groups": {"control_plane": ["cp1"]}}
    run["ansible_check_mode"] = False
    run["ansible_play_hosts"] = list(hosts)
    host = Host({"cni_manifest": "", "kubeops_endpoint": "10.0.0.100:6443", **given, **roles, **run})
    node = {"addresses": [], "labelled": False, "finalizers": [], "tunnel_ends": []}
    state = {
        "networks": [running], "subnet": SUBNET, "flags": {}, "detect_local": "", "policies": [], "absent": [],
        "enforced": False, "cilium": {"defined": False, "tunnel_port": ""},
        "nodes": {name: {**node, "pod_cidrs": [f"10.244.{at}.0/24"], **own[name]} for at, name in enumerate(HOSTS)},
        "pools": [POOL] if running == "calico" else [], "flannel": FLANNEL, "flannel_settings": {}, **(cluster or {}),
    }  # fmt: skip
    seen = {"active": running, "routes": {}, "editable": True, "iptables": True}
    states = {
        name: {"name": name, "pending": own[name].get("pending", []), "kinds": {"network": {**seen, **own[name]}}}
        for name in hosts
    }
    proxy = {"runs": True, "mode": "", "settings": [], "sctp": [], "balanced": [], **(proxy or {})}
    versions = {name: own[name].get("version", "v1.34.3") for name in HOSTS}
    kinds, theirs = {"network": state, "kube_proxy": proxy}, {area: [f"object of {area}"] for area in argo}
    scene = Scene(host, states, {"nodes": versions, "kinds": kinds, "argo_cd": theirs}, stored)
    return plan.combined(scene, {kind: plan.KINDS[kind](scene) for kind in ("network", "kube_proxy")})


def errors(found):
    return [one["rule"] for one in found["findings"] if one["level"] == "error"]


def due(found):
    return [name for name, kinds in found["due"].items() if kinds]


def begun(phase="nodes", running="flannel", **inventory):
    """The record as the next run reads it."""
    return record.parse(json.dumps(planned(running, **inventory)["records"][phase]))


@pytest.mark.parametrize(
    ("running", "inventory"),
    [
        ("flannel", {}),
        ("flannel", {"kubeops_cni": None}),
        ("flannel", {"kubeops_cni": "none"}),
        ("cilium", {}),
        ("calico", MASK),
        ("flannel", {"kubeops_pod_subnet": "no subnet, which preflight reports"}),
    ],
)
def test_nothing_to_do(running, inventory):
    found = planned(running, **inventory)
    assert (found["records"], found["findings"], due(found), found["begins"]) == ({}, [], [], False)


@pytest.mark.parametrize(
    ("running", "inventory", "text", "drained"),
    [
        ("flannel", {"kubeops_cni": "calico"}, "the pod network from flannel to calico", HOSTS),
        ("bridge", {"kubeops_cni": "flannel"}, "the pod network from bridge to flannel", HOSTS),
        ("bridge", MASK, "each node's pod CIDR from /24 to /25", HOSTS),
        ("flannel", {"kubeops_pod_subnet": "10.244.0.0/15"}, f"the pod subnet from {SUBNET} to 10.244.0.0/15", ()),
        ("calico", {"kubeops_pod_subnet": "10.244.0.0/15"}, f"the pod subnet from {SUBNET} to 10.244.0.0/15", ()),
        ("calico", {"kubeops_pod_subnet": "10.9.0.0/16"}, f"the pod subnet from {SUBNET} to 10.9.0.0/16", HOSTS),
    ],
)
def test_only_nodes_whose_pods_must_move_are_drained(running, inventory, text, drained):
    found = planned(running, **inventory)
    assert (found["text"], due(found), errors(found), found["begins"]) == (text, list(drained), [], True)
    assert found["after"]


def test_calico_gets_pools_for_what_a_larger_subnet_adds():
    entry = begun(running="calico", kubeops_pod_subnet="10.244.0.0/15")["kinds"]["network"]
    assert (entry["retired_pools"], entry["added_pools"]) == ([], ["10.245.0.0/16"])


def test_nodes_are_resized_although_create_cluster_has_stored_the_size():
    found = planned(
        cluster={"flags": {"node-cidr-mask-size": "25"}}, nodes={"w2": {"pod_cidrs": ["10.244.9.0/25"]}}, **MASK
    )
    assert due(found) == ["cp1", "w1"]


CALICO, OTHER = {"kubeops_cni": "calico"}, {"kubeops_pod_subnet": "172.20.0.0/16"}


@pytest.mark.parametrize(
    ("rule", "words", "arguments"),
    [
        ("network", "BGP peers and encryption", {"running": "calico", "kubeops_cni": "cilium"}),
        ("network", "cluster with Cilium", {"running": "cilium", **OTHER}),
        ("network", "set it to cilium", {"running": "cilium", "kubeops_cni": "flannel"}),
        ("network", "set it to calico", {"running": "calico", "kubeops_cni": "flannel"}),
        ("network", "set it to none", {"running": "weave", **CALICO}),
        ("network", "same migration", {**CALICO, **OTHER}),
        ("network", "does not manage", {"kubeops_cni": "none", **OTHER}),
        ("network", "IP families", {"kubeops_pod_subnet": "172.20.0.0/16,fd00::/56"}),
        ("network", "names of its manifest", {"cluster": {"flannel": []}, **OTHER}),
        ("room", "larger subnet", {"kubeops_pod_subnet": "172.20.0.0/23"}),
        (
            "room",
            "larger pod subnet first",
            {"cluster": {"subnet": "10.244.0.0/22"}, "kubeops_pod_subnet": "10.244.0.0/22", **CALICO},
        ),
        ("routes", "172.20.5.0/24 (wg0)", {"nodes": {"w1": {"routes": {"172.20.5.0/24": "wg0"}}}, **OTHER}),
        ("routes", "172.16.0.0/12", {"nodes": {"w1": {"routes": {"172.16.0.0/12": "eth1"}}}, **OTHER}),
        ("finalizer", "wrangler", {"nodes": {"w1": {"finalizers": ["wrangler.cattle.io/node"]}}, **OTHER}),
        ("iptables", "not installed", {"nodes": {"cp1": {"iptables": False}}, **OTHER}),
        ("layout", "kube-controller-manager", {"nodes": {"cp1": {"editable": False}}, **OTHER}),
        ("cni_configuration", "Multus", {"nodes": {"w1": {"active": "/etc/cni/net.d/00-multus.conf"}}, **CALICO}),
        ("calico", "BGP", {"kubeops_calico_encapsulation": "ipip", **CALICO}),
        ("calico", "4789", {"cluster": {"flannel_settings": {"backend.port": "4789"}}, **CALICO}),
        ("calico", "earlier installation", {"cluster": {"pools": [POOL]}, **CALICO}),
        ("calico", "overlaps Calico's IP pool", {"running": "calico", "kubeops_pod_subnet": "10.244.0.0/17"}),
        (
            "calico",
            "rack",
            {"running": "calico", "cluster": {"pools": [{**POOL, "nodeSelector": "rack == 'a'"}]}, **OTHER},
        ),
        ("left_out", "w2", {"hosts": HOSTS[:2], **CALICO}),
    ],
)
def test_refusals(rule, words, arguments):
    found = planned(**arguments)
    assert errors(found) == [f"migration.{rule}"]
    assert words in json.dumps(found["findings"])


@pytest.mark.parametrize("destination", ["128.0.0.0/1", "10.244.7.0/24", "192.168.0.0/16"])
def test_routes_that_pods_do_not_hide(destination):
    assert errors(planned(nodes={"w1": {"routes": {destination: "eth0"}}}, **OTHER)) == []


def policy(namespace, name, **spec):
    metadata = {"namespace": namespace, "name": name}
    return network_cluster.policy(
        {"metadata": metadata, "spec": {"podSelector": {}, "policyTypes": ["Ingress"], **spec}}
    )


def allowing(*blocks):
    return policy("db", "clients", ingress=[{"from": [{"ipBlock": {"cidr": one}} for one in blocks]}])


DENY = policy("kube-system", "deny")


@pytest.mark.parametrize(
    ("running", "inventory", "policies", "levels"),
    [
        ("flannel", CALICO, [DENY], ["error", "warning"]),
        ("flannel", CALICO, [DENY, policy("kube-system", "dns", ingress=[{}])], ["warning"]),
        ("flannel", CALICO, [policy("kube-system", "other", podSelector={"matchLabels": {"a": "b"}})], ["warning"]),
        ("calico", OTHER, [allowing(SUBNET)], ["error"]),
        ("calico", {"kubeops_pod_subnet": "10.244.0.0/15"}, [allowing(SUBNET)], ["error"]),
        ("flannel", OTHER, [allowing(SUBNET)], ["warning"]),
        ("calico", OTHER, [allowing("10.0.0.0/8")], ["warning"]),
        ("calico", OTHER, [allowing(SUBNET, "172.20.0.0/16"), allowing("0.0.0.0/0"), allowing("fd00::/8")], []),
    ],
)
def test_network_policies_that_would_cut_pods_off(running, inventory, policies, levels):
    found = planned(running, cluster={"policies": policies}, **inventory)["findings"]
    assert [one["level"] for one in found if one["rule"] == "migration.network_policies"] == levels


def test_the_plan_says_when_network_policies_begin_to_apply():
    (finding,) = planned(cluster={"policies": [policy("db", "deny"), policy("shop", "web")]}, **CALICO)["findings"]
    assert finding["level"] == "warning" and "NetworkPolicies: db/deny, shop/web. They begin" in finding["message"]


@pytest.mark.parametrize(
    ("running", "wanted", "enforced", "said"),
    [("flannel", "calico", True, ""), ("bridge", "flannel", True, ""), ("bridge", "flannel", False, "will ignore")],
)
def test_the_plan_names_network_policies_that_stay_ignored(running, wanted, enforced, said):
    cluster = {"policies": [policy("db", "deny")], "enforced": enforced}
    found = planned(running, cluster=cluster, kubeops_cni=wanted)["findings"]
    messages = [one["message"] for one in found if one["rule"] == "migration.network_policies"]
    assert [said in message for message in messages] == ([True] if said else [])


HALF = {"cluster": {"networks": ["calico", "flannel"]}, "nodes": {"cp1": {"active": "calico"}}}


def test_the_next_run_goes_on_or_back():
    stored = begun(**CALICO)
    on, back = planned(stored=stored, **HALF, **CALICO), planned(stored=stored, **HALF)
    assert (due(on), on["begins"], on["settings"]["network"]["forward"]) == (["w1", "w2"], False, True)
    assert (due(back), errors(back), back["settings"]["network"]["forward"]) == (["cp1"], [], False)
    assert "remove calico" in back["after"][0]["change"]


def test_a_node_gets_its_own_old_range_back():
    back = planned(stored=begun(**OTHER), nodes={"w1": {"pod_cidrs": ["172.20.1.0/24"]}})
    assert due(back) == ["w1"] and "10.244.1.0/24" in back["work"]["w1"][0]["change"]


def test_a_later_run_may_be_limited_but_does_not_finish():
    found = planned(stored=begun(**CALICO), hosts=["w1"], **CALICO)
    assert (errors(found), found["absent"], found["after"]) == ([], ["cp1", "w2"], [])


def test_a_node_that_has_not_passed_its_test_is_due_first():
    found = planned(stored=begun(**CALICO), nodes={"w1": {"active": "calico", "pending": ["network"]}}, **CALICO)
    assert found["pending"] == ["w1"] and "w1" in due(found)


@pytest.mark.parametrize("inventory", [{"kubeops_cni": "bridge"}, {"kubeops_cni": None}, {**CALICO, **OTHER}])
def test_other_values_are_refused_meanwhile_and_resume_no_node(inventory):
    found = planned(stored=begun(**CALICO), nodes={"w1": {"pending": ["network"]}}, **inventory)
    assert (errors(found), found["pending"]) == (["migration.other"], [])


def test_there_is_no_way_back_once_the_old_state_is_being_removed():
    stored = begun("finish", **CALICO)
    assert errors(planned(stored=stored)) == ["migration.finishing"]
    assert errors(planned(stored=stored, **CALICO)) == []


def test_the_latest_phase_of_any_control_plane_node_counts():
    assert record.newest([begun("nodes", **CALICO), None, begun("finish", **CALICO)])["phase"] == "finish"


@pytest.mark.parametrize(
    ("name", "busy", "expected"), [("a", [], ["b"]), ("b", ["b", "c"], ["a", "d"]), ("d", [], ["c"])]
)
def test_a_node_is_tested_with_its_neighbours_in_the_order(name, busy, expected):
    assert steps.peers(name, "abcd", busy) == expected


ARGUMENTS = ["--ip-masq", "--kube-subnet-mgr", "--iface=$(KUBEOPS_NODE_IP)"]
WIREGUARD = {"Type": "wireguard", "PersistentKeepaliveInterval": 25, "PSK": "s3cret"}


def flannel_objects(backend, args=ARGUMENTS, env=(), plugins=(), **settings):
    container = {"name": "kube-flannel", "command": ["/opt/bin/flanneld"], "args": args, "env": list(env)}
    chain = [{"type": "flannel", "delegate": {"hairpinMode": True}}, {"type": "portmap"}, *plugins]
    data = {
        "net-conf.json": json.dumps({"Network": SUBNET, "EnableNFTables": False, "Backend": backend, **settings}),
        "cni-conf.json": json.dumps({"name": "cbr0", "plugins": chain}),
    }
    return {**FLANNEL[0], "spec": {"template": {"spec": {"containers": [container]}}}}, data


def flannel_with(backend, **more):
    return {"flannel_settings": flannel_settings.unusual(*flannel_objects(backend, **more))}


def test_the_usual_flannel_loses_nothing():
    nodes = {"w1": {"addresses": ["10.0.0.2"], "tunnel_ends": ["10.0.0.2"]}}
    assert planned(cluster=flannel_with({"Type": "vxlan"}), nodes=nodes, **CALICO)["findings"] == []


@pytest.mark.parametrize("backend", [WIREGUARD, {"type": "ipsec", "psk": "s3cret"}, {"Type": "extension"}, None])
def test_encryption_is_dropped_only_with_consent(backend):
    state = flannel_with(backend)
    assert "s3cret" not in json.dumps(state)
    for skip in ({}, {"migration": "another rule"}):
        assert errors(planned(cluster=state, plan_upgrade_skip=skip, **CALICO)) == ["migration.encryption"]
    found = planned(cluster=state, plan_upgrade_skip={"migration.encryption": "one rack now"}, **CALICO)
    assert errors(found) == [] and "one rack now" in json.dumps(found["findings"])


@pytest.mark.parametrize(("backend", "refused"), [({"Type": "vxlan"}, ["migration.encryption"]), (WIREGUARD, [])])
def test_another_subnet_keeps_encryption_only_if_the_manifest_has_it(monkeypatch, backend, refused):
    agents, data = flannel_objects(backend)
    items = [agents, {"kind": "ConfigMap", "metadata": {"name": "kube-flannel-cfg"}, "data": data}]
    monkeypatch.setattr(network.cluster, "pod_network", lambda _host: {"content": json.dumps({"items": items})})
    assert errors(planned(cluster=flannel_with(WIREGUARD), **OTHER)) == refused


def test_pod_traffic_does_not_leave_a_vpn():
    nodes = {"w1": {"addresses": ["10.0.0.2"], "tunnel_ends": ["100.64.0.2"]}}
    state = flannel_with({"Type": "vxlan"}, args=["--ip-masq", "--iface", "tailscale0"])
    assert errors(planned(cluster=state, nodes=nodes, **CALICO)) == ["migration.interface"]


def test_other_and_unknown_settings_of_flannel_are_named():
    more = {"args": ["-new-flag", "1"], "env": [{"name": "FLANNELD_IPTABLES_RESYNC", "value": "9"}], "NewKey": 1}
    state = flannel_with({"Type": "host-gw", "MTU": 1300}, plugins=[{"type": "bandwidth"}], **more)
    (finding,) = planned(cluster=state, **CALICO)["findings"]
    assert finding["message"].partition(": ")[2] == (
        "--ip-masq=false, --iptables-resync, --new-flag, backend.mtu=1300, backend.type=host-gw, cni.bandwidth, newkey"
    )


OUTSIDE = {**POOL, "cidr": "192.168.0.0/16"}


@pytest.mark.parametrize("subnet", ["172.20.0.0/16", "192.168.0.0/16", "10.244.0.0/15"])
@pytest.mark.parametrize("unusable", [None, {"disabled": True}, {"allowedUses": ["LoadBalancer"]}])
def test_a_pool_in_use_outside_the_pod_subnet_is_named_and_refused(subnet, unusable):
    pools = [OUTSIDE, *([{**POOL, **unusable}] if unusable else [])]
    found = planned("calico", cluster={"pools": pools}, kubeops_pod_subnet=subnet)
    assert set(errors(found)) == {"migration.calico"}
    assert "pools in use: 192.168.0.0/16" in json.dumps(found["findings"])
    assert "contains the current one" not in json.dumps(found["findings"])


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({"disabled": True, "natOutgoing": True}, []),
        ({"ipipMode": "Never", "natOutgoing": False}, []),
        ({"blockSize": 28}, [("migration.settings", "warning")]),
        ({"namespaceSelector": "team == 'a'"}, [("migration.pool_settings", "error")]),
        ({"newField": 1}, [("migration.pool_settings", "error")]),
    ],
)
def test_what_only_a_deleted_pool_has(fields, expected):
    pools = [{**POOL, "cidr": "10.244.0.0/17"}, {**POOL, "cidr": "10.244.128.0/17", **fields}]
    found = planned("calico", cluster={"pools": pools}, **OTHER)["findings"]
    assert [(one["rule"], one["level"]) for one in found if "settings" in one["rule"]] == expected


RENUMBERED = {"kubeops_pod_subnet": "10.200.0.0/16"}


@pytest.mark.parametrize(
    ("running", "inventory", "refused"),
    [
        ("flannel", {}, set()),
        ("flannel", RENUMBERED, {"network", "kube-proxy", "kubeadm-config"}),
        ("calico", RENUMBERED, {"network", "kube-proxy", "kubeadm-config", SUBNET}),
        ("flannel", {"kubeops_cni": "calico"}, {"network", "policies"}),
        ("cilium", {"kubeops_addons": ["coredns"]}, {"network", "kube-proxy", "kubeadm-config"}),
    ],
)
def test_objects_of_argo_cd_refuse_only_a_migration_that_changes_them(running, inventory, refused):
    areas = ("network", "policies", "kube-proxy", "kubeadm-config", "kubelet-config", SUBNET, "172.30.0.0/16")
    found = {area for area in areas if "migration.argo_cd" in errors(planned(running, argo=[area], **inventory))}
    assert found == refused
