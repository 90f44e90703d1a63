# SPDX-License-Identifier: GPL-3.0-or-later
"""The options of a node removal, and the other hosts that it affects."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.nodes import remove_node
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.inputs import NO_RESULTS

from tests.role_variables import Variables

CONTROL_PLANES = ["cp1", "cp2", "cp3"]
PROGRAMS = {name: {"path": f"/usr/sbin/{name}"} for name in ("haproxy", "keepalived")}
SEEN = {"binaries": PROGRAMS, "kubernetes": {"cluster_ca": "ours", "kubelet_healthy": True}}


def member(name: str, works: bool) -> dict[str, Any]:
    return {
        "id": f"id-{name}",
        "name": name,
        "peer_urls": [f"https://{name}:2380"],
        "client_urls": [],
        "is_learner": False,
        "healthy": works,
        "works": works,
    }


def host(leaving: str, off: str = "", ready: str = "", **given: Any) -> Host:
    """Three control planes, a worker, and cp4, which has not joined yet.

    Those in off do not answer; of those in ready, the cluster still believes that they do.
    """
    groups = {"control_plane": [*CONTROL_PLANES, "cp4"], "workers": ["w1"]}
    names = [*groups["control_plane"], "w1"]
    facts = {name: {"kubeops_node": {} if name in off else observed.stamped(SEEN)} for name in names}
    nodes = [
        {"name": name, "ready": name not in off or name in ready, "roles": ["control-plane"] if name != "w1" else []}
        for name in [*CONTROL_PLANES, "w1"]
    ]
    cluster = {
        "nodes": nodes,
        "endpoint": "10.0.0.100:8443",
        "etcd_members": [member(name, name not in off) for name in CONTROL_PLANES],
    }
    known = {
        "inventory_hostname": "cp1",
        "groups": groups,
        "hostvars": {name: {"ansible_facts": facts[name]} for name in names},
        "ansible_play_hosts_all": names,
        "ansible_play_hosts": names,
        "kubeops_leaving": leaving,
        "kubeops_confirm": "kubernetes",
        "queried": {"ansible_facts": {"kubeops_cluster": cluster}, "control_plane": "cp3"},
    }
    return Host(Variables("remove_node", **{**known, **given}))


def request(here: Host) -> None:
    remove_node.request(here, identity={"text": "the cluster kubernetes"})


def doubts(here: Host) -> dict[str, Any]:
    return remove_node.doubts(here, queried=here["queried"])


def plan(here: Host, **kubelets: Any) -> dict[str, Any]:
    return remove_node.plan(here, queried=here["queried"], kubelets=kubelets, resets=NO_RESULTS)


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({"kubeops_confirm": "other"}, "run with -e kubeops_confirm=kubernetes"),
        ({"kubeops_leaving": "cp1,cp2,cp3,cp4"}, "removing the last control plane node would destroy"),
        (
            {"groups": {"control_plane": ["cp1", "cp2"], "etcd": ["cp1"]}},
            "cp1 also runs an external etcd member",
        ),
        ({"ansible_play_hosts_all": ["cp1", "cp2"]}, "--limit leaves out cp3, cp4"),
    ],
)
def test_what_is_refused_without_the_cluster(given: dict[str, Any], message: str) -> None:
    request(host("cp1"))
    with pytest.raises(Refusal) as refused:
        request(host(**{"leaving": "cp1", **given}))
    assert message in str(refused.value)


def test_nobody_that_stays_answers() -> None:
    told = {"failed": True, "msg": "no", "seen": "cp2: unreachable"}
    with pytest.raises(Refusal, match=r"cp2: unreachable.*rescue_etcd"):
        doubts(host("cp1", queried=told))


def test_a_host_that_failed_meanwhile() -> None:
    with pytest.raises(KubeopsError, match=r"cp1 failed \(see the errors above\)"):
        plan(host("cp1,cp2", ansible_play_hosts=["cp2", "cp3"]))


def test_during_a_ca_rotation_a_node_is_removed_but_not_replaced() -> None:
    rotating: dict[str, Any] = {observed.LIVE: {"rotating_ca": True}}
    assert plan(host("cp1", **rotating))["turns"]
    with pytest.raises(Refusal, match="a CA rotation is unfinished"):
        plan(host("cp1", remove_node_returning=["cp1"], **rotating))


def test_a_live_control_plane() -> None:
    found = plan(host("cp1"))
    (turn,) = found["turns"]
    assert (turn["member"], turn["drained"], turn["cleaned"]) == ("id-cp1", True, True)
    # Its own haproxy may have the virtual address. That of cp4 does not run yet.
    assert turn["balancers"] == ["cp2", "cp3", "cp1"]
    assert found["balancers"] == ["cp2", "cp3"]
    assert found["taking_part"] == ["cp1", "cp2", "cp3"]
    assert plan(host("w1"))["balancers"] == []


def test_names_and_load_balancers_as_the_cluster_has_them() -> None:
    kept = {"kept": {"cp1": {"kubeops_node_name": "cp2"}}}
    assert plan(host("cp1", __preflight_live=kept))["turns"][0]["member"] == "id-cp2"
    found = plan(host("cp1", kubeops_load_balancer="external"))
    assert (found["balancers"], found["turns"][0]["balancers"], found["taking_part"]) == ([], [], ["cp1", "cp2", "cp3"])


def test_a_machine_that_was_reinstalled_a_moment_ago() -> None:
    """It answers, and its kubelet does not."""
    bare = {"kubeops_node": observed.stamped({"binaries": PROGRAMS, "kubernetes": {"kubelet_healthy": None}})}
    seen = host("cp1")
    hostvars = {**seen.hostvars, "cp1": {"ansible_facts": bare}}
    assert doubts(seen) == {"names": []}
    assert doubts(host("cp1", hostvars=hostvars)) == {"names": ["cp1"]}


def test_a_dead_one_beside_a_worker() -> None:
    found = plan(host("cp2,w1", off="cp2"))
    worker, dead = found["turns"]
    assert (worker["host"], worker["balancers"], worker["cordoned"]) == ("w1", [], ["w1"])
    assert (dead["host"], dead["balancers"], dead["drained"], dead["cleaned"]) == ("cp2", [], False, False)
    assert found["drained"] == ["w1"]


def test_a_machine_that_was_switched_off_a_moment_ago() -> None:
    late = host("cp1", off="cp1", ready="cp1")
    assert doubts(late) == {"names": ["cp1"]}
    assert plan(late)["drained"] == ["cp1"]  # only Ansible does not reach it
    silent = {"nodes": {"silent": ["cp1"]}}
    assert plan(host("cp1", off="cp1", ready="cp1"), **silent)["drained"] == []


LAST = "Now delete these hosts from the inventory:"
NOTHING = {"silent": [], "deaf": [], "balancers": ["cp3"], "control_planes": 3}


@pytest.mark.parametrize(
    ("leaving", "decided", "text"),
    [
        ("w1", {"balancers": [], "control_planes": 2}, f"{LAST} w1."),
        ("w1", {"silent": ["w1"]}, f"{LAST} w1. w1 was unreachable, so the machine was not reset."),
        ("cp1", {}, f"{LAST} cp1."),
        ("cp1", {"deaf": ["cp2"]}, f"{LAST} cp1. cp2 was unreachable. When it is back, run create_cluster"),
        ("cp1", {"control_planes": 2}, f"{LAST} cp1. Two control planes are left, so the cluster cannot tolerate"),
    ],
)
def test_what_is_left_for_the_user(leaving: str, decided: dict[str, Any], text: str) -> None:
    """The machine was cleaned by then, and what was seen of it is forgotten."""
    found = remove_node.next_steps(host(leaving, off=leaving), decided={**NOTHING, **decided})["text"]
    assert found.startswith(text) and found.count(".") <= text.count(".") + 2
    again = host(leaving, remove_node_returning=[leaving])
    assert remove_node.next_steps(again, decided=NOTHING) == {"text": ""}


def test_who_did_not_answer() -> None:
    found = plan(host("cp2,w1", off="cp2"))
    assert (found["silent"], found["deaf"]) == (["cp2"], [])
    found = plan(host("cp1", hostvars={**host("cp1").hostvars, "cp2": {"ansible_facts": {}}}))
    assert (found["silent"], found["deaf"], found["control_planes"]) == ([], ["cp2"], 2)
