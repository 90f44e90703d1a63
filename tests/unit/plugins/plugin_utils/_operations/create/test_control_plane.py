# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubeadm configuration of a control plane."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import control_plane
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests.role_variables import host


@pytest.mark.parametrize(
    ("given", "path", "value"),
    [
        ({}, "endpoint", ""),
        ({"kubeops_swap": "tolerate"}, "kubelet.failSwapOn", False),
        ({"kubeops_kubelet_config": {"maxPods": 99}}, "kubelet.maxPods", 99),
        ({"kubeops_kubelet_config": {"cgroupDriver": "cgroupfs"}}, "kubelet.cgroupDriver", "cgroupfs"),
        ({"kubeops_kubelet_serving_certificates": "yes"}, "kubelet.serverTLSBootstrap", True),
        (
            {"kubeops_cluster_signing_duration": "9h"},
            "controller_manager.extra_args",
            {"cluster-signing-duration": "9h"},
        ),
        ({}, "controller_manager.extra_args", {}),
        (
            {"kubeops_encryption_at_rest": "true"},
            "encryption_file",
            "/etc/kubernetes/kubeops/api-server/encryption.json",
        ),
        ({"kubeops_encryption_at_rest": False}, "encryption_file", ""),
        ({}, "audit_policy_file", ""),
        ({}, "admission_file", ""),
        ({}, "external_etcd", {}),
        ({"kubeops_external_etcd": {"endpoints": ["https://e:2379"]}}, "external_etcd.endpoints", ["https://e:2379"]),
    ],
)
def test_cluster(given: dict[str, Any], path: str, value: object) -> None:
    found: Any = control_plane.cluster(host("control_plane", **given))
    for name in path.split("."):
        found = found[name]
    assert found == value


def test_what_the_api_server_reads_is_written() -> None:
    """A changed file is a new name, and so a new flag: kubeadm restarts what reads it."""
    given = host("control_plane", kubeops_audit_policy="newest", kubeops_pod_security={"enforce": "baseline"})
    wanted, written = control_plane.cluster(given), control_plane.files(given)
    assert written is not None
    paths = [file["path"] for file in written["files"]]
    assert {wanted["audit_policy_file"], wanted["admission_file"]} == set(paths)
    other = control_plane.admission(host("control_plane", kubeops_pod_security={"enforce": "restricted"}))
    assert other[0] not in paths


def test_patches_go_along(tmp_path: Path) -> None:
    (tmp_path / "etcd0.yaml").write_text("a: 1")
    given = host("control_plane", kubeops_patches=str(tmp_path))
    written = control_plane.files(given)
    assert written and written["files"][0]["path"] == f"{control_plane.node(given)['patches']}/etcd0.yaml"


def test_keys_of_an_external_etcd_are_secret(tmp_path: Path) -> None:
    files = {name: str(tmp_path / name) for name in ("ca_file", "cert_file", "key_file")}
    for name, path in files.items():
        Path(path).write_text(name)
    given = host("control_plane", kubeops_external_etcd={"endpoints": ["https://e:2379"], **files})
    written = control_plane.files(given)
    assert written and [(file["content"], file["mode"], file["secret"]) for file in written["files"]] == [
        ("ca_file", "0644", False), ("cert_file", "0644", False), ("key_file", "0600", True)
    ]  # fmt: skip


def test_an_external_etcd_behind_a_local_proxy_needs_no_certificates() -> None:
    given = host("control_plane", kubeops_external_etcd={"endpoints": ["http://127.0.0.1:2379"]})
    assert control_plane.files(given) is None
    assert control_plane.cluster(given)["external_etcd"] == {"endpoints": ["http://127.0.0.1:2379"]}


def test_files_that_control_planes_have_are_not_written() -> None:
    theirs = {"endpoints": ["https://e:2379"], "ca_file": "/ca", "cert_file": "/crt", "key_file": "/key"}
    given = host("control_plane", kubeops_external_etcd={**theirs, "on_nodes": True})
    assert control_plane.files(given) is None
    assert control_plane.external_etcd(given) == theirs


def test_flags_of_a_kubelet_that_nobody_named_stay() -> None:
    assert control_plane.settings(host("control_plane"))["keep_kubelet_flags"]
    given = host("control_plane", control_plane_kubelet_extra_args={"v": "3"})
    assert not control_plane.settings(given)["keep_kubelet_flags"]


@pytest.mark.parametrize(
    ("settled", "init_host", "found"),
    [
        pytest.param({"cp1": None, "cp2": None}, "cp1", ["cp1"], id="a new cluster"),
        pytest.param({"cp1": True, "cp2": True}, "", [], id="a second run"),
        pytest.param({"cp1": False, "cp2": True}, "", ["cp1"], id="made by an earlier release"),
        pytest.param({"cp1": False, "cp2": None}, "", ["cp1"], id="one that has grown"),
        pytest.param({"cp1": False}, "", [], id="it is alone"),
    ],
)
def test_members_of_etcd_that_would_begin_a_cluster(settled: dict[str, Any], init_host: str, found: list[str]) -> None:
    assert control_plane.unsettled(observed_host(settled), init_host) == found


def test_an_external_etcd_is_left_alone() -> None:
    given = observed_host({"cp1": False, "cp2": False}, kubeops_external_etcd={"endpoints": ["https://e:2379"]})
    assert control_plane.unsettled(given, "cp1") == []


def observed_host(settled: dict[str, Any], **given: Any) -> Host:
    """A control plane beside others, by what their facts say of their etcd."""
    stamp = observed.stamped({})
    hostvars = {
        name: {"ansible_facts": {"kubeops_node": {**stamp, "kubernetes": {"etcd_settled": one}}}}
        for name, one in settled.items()
    }
    groups = {"control_plane": list(settled)}
    return host("control_plane", groups=groups, hostvars=hostvars, ansible_play_hosts=list(settled), **given)


BARE = dict.fromkeys(("cp1", "cp2", "cp3", "cp4"), "absent")


def joining_host(states: dict[str, str], name: str = "cp1", **given: Any) -> Host:
    """One of the control planes, by how far Kubernetes is on them."""
    stamp = observed.stamped({})
    hostvars = {
        other: {"ansible_facts": {"kubeops_node": {**stamp, "kubernetes": {"state": state}}}}
        for other, state in states.items()
    }
    known = {"groups": {"control_plane": list(states)}, "hostvars": hostvars, "ansible_play_hosts": list(states)}
    return host("control_plane", name, **{**known, "ansible_facts": hostvars[name]["ansible_facts"], **given})


@pytest.mark.parametrize(
    ("states", "init_host", "given", "found"),
    [
        pytest.param(BARE, "cp2", {}, ["cp1", "cp3", "cp4"], id="a new cluster"),
        pytest.param({**BARE, "cp1": "complete"}, "", {}, [], id="a cluster in use"),
        pytest.param({**BARE, "cp3": "partial"}, "cp1", {}, [], id="a join half done"),
        pytest.param(BARE, "cp1", {"kubeops_external_etcd": {"endpoints": ["https://e:2379"]}}, [], id="external etcd"),
    ],
)
def test_whose_joins_overlap(states: dict[str, str], init_host: str, given: dict[str, Any], found: list[str]) -> None:
    assert control_plane.overlapping(joining_host(states, **given), init_host) == found


@pytest.mark.parametrize(
    ("name", "overlapping", "left", "after"),
    [
        pytest.param("cp2", ["cp2", "cp3", "cp4"], list(BARE), [], id="the first"),
        pytest.param("cp4", ["cp2", "cp3", "cp4"], list(BARE), ["cp2", "cp3"], id="the last"),
        pytest.param("cp4", ["cp2", "cp3", "cp4"], ["cp1", "cp3", "cp4"], ["cp3"], id="one has failed since the plan"),
        pytest.param("cp3", ["cp2", "cp3", "cp4"], list(BARE)[::-1], ["cp4"], id="a play with another order"),
        pytest.param("cp4", [], list(BARE), [], id="one at a time"),
    ],
)
def test_whom_a_join_waits_for(name: str, overlapping: list[str], left: list[str], after: list[str]) -> None:
    given = joining_host(BARE, name, ansible_play_batch=left)
    options = control_plane.join(given, overlapping=overlapping, verified_later=False)
    assert [node["host"] for node in options["after"]] == after


def test_a_second_cluster_is_refused() -> None:
    facts = {"state": "complete", "role": "control_plane", "api_ready": False, "kubelet_healthy": True}
    stamped = {"kubeops_node": {**observed.stamped({}), "kubernetes": facts}}
    given = host("control_plane", groups={"control_plane": ["cp1"]}, hostvars={"cp1": {"ansible_facts": stamped}})
    with pytest.raises(KubeopsError, match="no API server is ready"):
        control_plane.plan(given)


@pytest.mark.parametrize(("given", "signs"), [({}, "e1"), ({"etcd_ca_host": "e3"}, "e3")])
def test_the_host_of_etcds_ca_signs_for_the_api_servers(given: dict[str, str], signs: str) -> None:
    hostvars = {"cp1": {}, "e1": {"group_names": ["etcd"], **given}}
    wanted = control_plane.etcd_client(host("control_plane", groups={"etcd": ["e1"]}, hostvars=hostvars))
    assert wanted and wanted["authority"]["host"] == signs
    assert control_plane.etcd_client(host("control_plane")) is None


@pytest.mark.parametrize(
    ("others", "ready", "due"),
    [([], False, True), ([], True, False), (["cp2"], False, False)],
    ids=["alone and down", "alone and well", "beside another"],
)
def test_an_api_server_is_brought_back_before_repairs_only_where_no_other_was_seen(
    others: list[str], ready: bool, due: bool
) -> None:
    facts = {
        "kubeops_node": observed.stamped({"kubernetes": {"state": "complete", "api_ready": ready, "evidence": []}})
    }
    hostvars = {name: {"ansible_facts": facts if name in ("cp1", *others) else {}} for name in ("cp1", "cp2")}
    # Of a play for hosts with something to do, it may be the only one all the same.
    run = {"ansible_play_hosts": ["cp1"], "ansible_facts": facts}
    found = control_plane.revival(host("control_plane", hostvars=hostvars, **run))
    assert found == {"due": due, "damaged": [] if ready else ["cp1", *others]}
