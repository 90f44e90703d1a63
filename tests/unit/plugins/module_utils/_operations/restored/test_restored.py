# SPDX-License-Identifier: GPL-3.0-or-later
"""What a restore updates, on the objects and etcd values of a real cluster."""

from __future__ import annotations

import base64
import json
from copy import deepcopy
from datetime import timedelta
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.system_objects import model as system
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import kubeconfig
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rebuild import stored
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.restored import (
    access,
    before,
    nodes,
    settings,
    trust,
    update,
    verify,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.restored.model import (
    Before,
    Machines,
    agreed,
    digest,
    is_managed,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd.since_snapshot import (
    SYSTEM_NAMESPACE,
    differences,
    present_access,
)

RECORDED = json.loads(Path(__file__).with_name("recorded.json").read_text())
OBJECTS = {system.Key.of(item): item for item in RECORDED["objects"]}
NODES = {key.name: item for key, item in OBJECTS.items() if key.kind == "Node"}
VALUES = {key.encode(): base64.b64decode(value) for key, value in RECORDED["etcd"].items()}
CA, OTHER = (OBJECTS[settings.AUTHENTICATION]["data"][f"{kind}client-ca-file"] for kind in ("", "requestheader-"))
SAME = {"version": "v1.33.4", "endpoint": "10.86.50.100:8443", "ca": CA, "front_proxy_ca": OTHER}
SOCKET = "kubeadm.alpha.kubernetes.io/cri-socket"
PROXY = OBJECTS[system.Key("DaemonSet", "kube-proxy", "kube-system")]


def updates(earlier=None, **changed):
    machines = Machines(**{**SAME, **changed})
    cluster = settings.configuration(settings.text(OBJECTS, system.KUBEADM_CONFIG, "ClusterConfiguration"), machines)
    steps = settings.config_maps(OBJECTS, earlier or Before(), machines, cluster)
    return {step.data["key"].name: step.data["body"]["data"] for step in steps}


@pytest.mark.parametrize(
    ("changed", "objects", "planned"),
    [
        ({}, set(), []),
        (vars(Machines()), set(), []),
        ({"ca": f"# root\n{CA}\n"}, set(), []),
        ({"version": "v1.34.3"}, {"kubeadm-config"}, ["Kubernetes v1.34.3 (was v1.33.4)"]),
        ({"ca": OTHER}, {"cluster-info", settings.AUTHENTICATION.name}, ["the cluster CA"]),
        ({"front_proxy_ca": CA}, {settings.AUTHENTICATION.name}, ["the front proxy CA"]),
        (
            {"endpoint": "[::1]:443"},
            {"kubeadm-config", "kube-proxy", "cluster-info"},
            ["the endpoint [::1]:443 (was 10.86.50.100:8443)"],
        ),
    ],
)
def test_the_plan_names_what_is_updated(changed, objects, planned):
    assert set(updates(**changed)) == objects
    assert list(differences(VALUES, Machines(**{**SAME, **changed}), {"nodes": [], "settings": {}})) == planned


def test_cluster_info_gets_both_the_ca_and_the_endpoint():
    text = updates(ca=OTHER, endpoint="api.test:443")["cluster-info"]["kubeconfig"]
    assert (kubeconfig.server(text), kubeconfig.certificate_authority(text, "")) == ("https://api.test:443", OTHER)


def test_newer_settings_and_nodes():
    assert updates(Before({"kubelet-config": "maxPods: 7"})) == {"kubelet-config": {"kubelet": "maxPods: 7"}}
    values = {**VALUES, stored.NODES + b"cp1": b"x", stored.NODES + b"w1": b"x"}
    found = differences(values, Machines(), {"nodes": ["cp1", "w2"], "settings": {"kubeadm-config": digest("new")}})
    assert [line.split()[-1] for line in found] == ["kubeadm-config", "w2", "w1"]


def test_a_stored_config_map_changes_only_in_its_ca():
    old = VALUES[trust.AUTHENTICATION]
    new = trust.with_cas(old, {b"client-ca-file": OTHER})
    assert stored.text(lambda _key: new, (b"", "client-ca-file")) == OTHER
    # Apart from the empty content encoding and content type.
    assert trust.with_cas(new, {b"client-ca-file": CA}) + b'\x1a\x00"\x00' == old


@pytest.mark.parametrize(
    ("value", "ca"), [(b"", OTHER), (b"k8s:enc:secretbox:v1:k:\x01", OTHER), (None, CA), (None, "")]
)
def test_values_that_stay(value, ca):
    assert trust.with_cas(VALUES[stored.ROOT_CA[0]] if value is None else value, {b"ca.crt": ca}) == b""


def test_only_values_of_all_nodes_count():
    assert agreed([SAME, {**SAME, "version": "v1.34.3"}]) == Machines(**{**SAME, "version": ""})
    assert agreed([SAME, {}]) == agreed([]) == Machines()


def test_an_upgrade_changes_only_the_image():
    new = deepcopy(PROXY)
    new["spec"]["template"]["spec"]["containers"][0].update(image="new", command=[])
    (old,), (found,) = (
        one["spec"]["template"]["spec"]["containers"] for one in (PROXY, settings.addon(PROXY, None, new))
    )
    assert found == {**old, "image": "new"}
    assert settings.addon(PROXY, new, None)["spec"]["template"] == new["spec"]["template"]


def test_an_edit_by_hand_is_not_kept():
    edited = deepcopy(PROXY)
    edited["metadata"]["managedFields"].append({"manager": "kubectl-edit", "fieldsV1": {"f:spec": {"f:template": {}}}})
    assert [is_managed(one, "spec", "template") for one in (PROXY, edited)] == [True, False]


def node(name, **spec):
    return nodes.essentials({**NODES[name], "spec": {**NODES[name]["spec"], **spec}})


@pytest.mark.parametrize(
    ("now", "steps"),
    [
        ({"cp1": node("cp1"), "w1": node("w1")}, []),
        ({}, []),
        ({"w2": node("w2")}, ["create Node w2"]),
        ({"w2": node("w1")}, ["delete Node w1", "create Node w2"]),
        ({"w1": node("w2")}, ["replace Node w1"]),
        ({"w1": node("w1", unschedulable=True)}, ["update Node w1"]),
        ({"w1": node("w1", taints=[{"key": "by-mistake", "effect": "NoExecute"}])}, []),
    ],
)
def test_nodes(now, steps):
    found = nodes.plan({name: NODES[name] for name in ("cp1", "w1")}, now)
    assert [f"{step.action} {step.target}" for step in found] == steps


def test_the_cordon_and_taint_of_a_finished_run_go():
    restored = node("w1", unschedulable=True, taints=[{"key": "kubeops.io/unverified", "effect": "NoSchedule"}])
    (step,) = nodes.plan({"w1": restored}, {"w1": node("w1")})
    assert step.data["body"]["spec"] == {"unschedulable": None, "taints": []}


def test_a_node_keeps_the_socket_of_its_new_runtime():
    old, new = (deepcopy(node("w1")) for __ in range(2))
    old["metadata"]["annotations"][SOCKET] = "unix:///var/run/cri-dockerd.sock"
    new["metadata"]["annotations"][SOCKET] = "unix:///var/run/containerd/containerd.sock"
    (step,) = nodes.plan({"w1": old}, {"w1": new})
    assert step.data["body"]["metadata"] == {"annotations": {SOCKET: "unix:///var/run/containerd/containerd.sock"}}


@pytest.mark.parametrize(("driver", "changed"), [("systemd", True), ("cgroupfs", False), ("", False)])
def test_the_machines_cgroup_driver_stays_even_without_an_api_server(driver, changed):
    new = settings.text(OBJECTS, system.KUBELET_CONFIG, "kubelet").replace("Driver: cgroupfs", "Driver: systemd")
    assert updates(cgroup_driver=driver) == ({"kubelet-config": {"kubelet": new}} if changed else {})


def test_an_unknown_control_plane_gets_the_taint_of_its_peers():
    (step,) = nodes.control_planes(NODES, ["cp1", "cp2"])
    assert (step.target, step.data["body"]["spec"]["taints"]) == ("Node cp2", NODES["cp1"]["spec"]["taints"])


@pytest.mark.parametrize(("hours", "machine", "kept"), [(23, "a", True), (25, "a", False), (0, "b", False)])
def test_the_state_of_an_abandoned_restore_is_ignored(hours, machine, kept, tmp_path, monkeypatch):
    monkeypatch.setattr(before, "FILE", str(tmp_path / "before.json"))
    monkeypatch.setattr(before, "_fingerprint", lambda: "a")
    state, later = Before(nodes={"w1": node("w1")}), before.clock.now() + timedelta(hours=hours)
    before.save(state, [TOKEN])
    before.begin(steps := update.removal(["w2"]).steps)
    assert before.pending() == steps
    monkeypatch.setattr(before, "_fingerprint", lambda: machine)
    monkeypatch.setattr(before.clock, "now", lambda: later)
    assert before.saved() == (state if kept else Before())
    assert before.revoked() == ([TOKEN] if kept else [])


TOKEN = "/registry/secrets/kube-system/bootstrap-token-abcdef"
VIEWER = "/registry/clusterrolebindings/kubeops:user:jane:clusterrole:view"
EDITOR = "/registry/rolebindings/shop/kubeops:user:jane:clusterrole:edit"
OTHERS = ["/registry/rolebindings/shop/ci", "/registry/clusterrolebindings/ci", "/registry/minions/w1"]
SYSTEM, SHOP = "/registry/namespaces/kube-system", "/registry/namespaces/shop"


@pytest.mark.parametrize(
    ("now", "deleted"),
    [
        ([], []),
        ([SYSTEM, SHOP, TOKEN, VIEWER, EDITOR], []),
        ([SYSTEM, SHOP], [VIEWER, EDITOR, TOKEN]),
        ([SYSTEM, TOKEN], [VIEWER]),
    ],
    ids=["unknown", "unchanged", "all-revoked", "namespace-deleted"],
)
def test_revoked_access_stays_deleted(now, deleted):
    assert access.revoked([TOKEN, VIEWER, EDITOR, *OTHERS], now) == deleted


@pytest.mark.parametrize(
    ("namespace", "uid", "counts"),
    [
        pytest.param(b"k8s\0 uid-1", "uid-1", True, id="the same cluster"),
        pytest.param(b"k8s\0 uid-1", "uid-2", False, id="created anew"),
        pytest.param(b"k8s:enc:secretbox", "uid-2", True, id="namespaces are encrypted"),
        pytest.param(b"k8s\0 uid-1", "", True, id="saved without a UID"),
    ],
)
def test_a_new_cluster_has_revoked_nothing(namespace, uid, counts):
    assert present_access({SYSTEM_NAMESPACE: namespace}, {"uid": uid, "access": ["key"]}) == (["key"] if counts else [])


@pytest.mark.parametrize(
    ("service", "listed", "probed"),
    [("10.96.0.10", "10.96.0.11", "10.96.0.11"), ("10.96.0.10", "10.96.0.110", "10.96.0.10"), ("", "10.96.0.11", "")],
)
def test_the_nameserver_that_pods_ask_first_is_probed(service, listed, probed):
    assert verify.first_nameserver(service, f"clusterDNS:\n- {listed}\n- 10.96.0.10\n") == probed
