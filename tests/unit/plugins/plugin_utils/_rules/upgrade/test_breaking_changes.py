# SPDX-License-Identifier: GPL-3.0-or-later
"""Gates for breaking changes, from the objects and files that they read."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.upgrade import breaking, settings

from .test_gates import NODES, Data, healthy_cluster, healthy_node, planned

LABELLED = {"seLinuxOptions": {"level": "s0:c1,c2"}}


def status(rule: str, target: str, cluster: Data, worker: Data) -> str:
    nodes = {name: {**healthy_node(name), **(worker if name == "w1" else {})} for name in NODES}
    found = planned({**healthy_cluster(), **cluster}, nodes, target=target)
    return next(verdict.status for verdict in found.verdicts if verdict.rule == rule)


def pod(name: str, common: Data, own: Data, image: str = "app") -> Data:
    container = {"image": image, "securityContext": own, "volumeMounts": [{"name": "data"}, {"name": "token"}]}
    volumes = [{"name": "data", "persistentVolumeClaim": {"claimName": "shared"}}, {"name": "token", "projected": {}}]
    spec = {"securityContext": common, "containers": [container], "volumes": volumes}
    return {"metadata": {"name": name, "namespace": "shop"}, "spec": spec}


@pytest.mark.parametrize(
    ("first", "second", "mixed"),
    [
        ((LABELLED, {}), ({}, LABELLED), False),
        (({}, {}), ({}, {"privileged": True}), False),
        ((LABELLED, {}), (LABELLED, {"privileged": True}), True),
        ((LABELLED, {}), (LABELLED, {"seLinuxOptions": {"level": "s0:c3,c4"}}), True),
        (({**LABELLED, "seLinuxChangePolicy": "Recursive"}, {}), (LABELLED, {"privileged": True}), False),
    ],
)
def test_pods_that_share_a_claim(first: tuple[Data, Data], second: tuple[Data, Data], mixed: bool) -> None:
    found = breaking.mixed_selinux_labels([pod("a", *first), pod("b", *second)])
    assert found == ({"shop/shared": ["a", "b"]} if mixed else {})


def test_only_some_volumes_are_mounted_with_a_label() -> None:
    sources: Data = {"a": {"csi": {"driver": "block"}}, "b": {"csi": {"driver": "file"}}, "c": {"iscsi": {}}}
    volumes = [{"spec": {**source, "claimRef": {"namespace": "n", "name": name}}} for name, source in sources.items()]
    drivers = [{"metadata": {"name": name}, "spec": {"seLinuxMount": name == "block"}} for name in ("block", "file")]
    assert breaking.selinux_mount_claims([*volumes, {"spec": {"fc": {}}}], drivers) == {"n/a", "n/c"}


@pytest.mark.parametrize(
    ("target", "worker", "expected"),
    [
        ("1.37.0", {"selinux": True}, "error"),
        ("1.36.3", {"selinux": True}, "ok"),
        ("1.37.0", {"selinux": False}, "ok"),
        ("1.37.0", {"selinux": True, "gates": {"kubelet": {"SELinuxMount": True}}}, "ok"),
    ],
)
def test_selinux_mount(target: str, worker: Data, expected: str) -> None:
    conflicts = {"selinux_conflicts": {"shop/shared": ["a", "b"]}}
    assert status("gate.selinux_mount", target, conflicts, worker) == expected


@pytest.mark.parametrize(
    ("text", "target", "expected"),
    [
        ("kubelet:65536:4294901760\n", "1.37.3", "error"),
        ("# ranges\r\n999:65536:4294901760\r\n", "1.37.3", "error"),
        ("kubelet:65536:4294901760\n", "1.37.2", "warning"),
        ("kubelet:65536:4294836224\nother:65536:4294901760\nkubelet:x:1\n", "1.37.3", "ok"),
    ],
)
def test_subordinate_ids(text: str, target: str, expected: str) -> None:
    facts = {"subordinate_ids": {"/etc/subuid": breaking.last_subordinate_id(text, ("kubelet", "999"))}}
    assert status("gate.subordinate_ids", target, {}, facts) == expected


@pytest.mark.parametrize(
    ("image", "expected"),
    [("registry.k8s.io/ingress-nginx/controller:v1.13.0@sha256:ab", "warning"), ("nginx/nginx-ingress:5.0.0", "ok")],
)
def test_ingress_nginx(image: str, expected: str) -> None:
    cluster = {"ingress_nginx": breaking.ingress_nginx([pod("a", {}, {}, image)])}
    assert status("gate.ingress_nginx", "1.36.3", cluster, {}) == expected


def test_a_feature_gate_that_1_38_removes() -> None:
    worker = {"gates": {"kubelet": {"DynamicResourceAllocation": True}}}
    assert [status("removed.feature_gates", one, {}, worker) for one in ("1.37.3", "1.38.0")] == ["ok", "error"]


@pytest.mark.parametrize(
    ("gate", "expected"), [("CPUManager=true", "error"), ('"CPUManager=true"', "error"), ("", "ok")]
)
def test_quotes_hide_no_removed_feature_gate(gate: str, expected: str) -> None:
    unit = "ExecStart={ path=/usr/bin/kubelet ; argv[]=/usr/bin/kubelet $KUBELET_EXTRA_ARGS ; pid=1 }\n"
    unit += "EnvironmentFiles=/etc/default/kubelet (ignore_errors=yes)\n"
    options = settings.kubelet_options("", [unit, f"KUBELET_EXTRA_ARGS=--node-ip=10.9.0.2 --feature-gates={gate}\n"])
    worker = {"gates": {"kubelet": settings.kubelet_gates([], options)}}
    assert status("removed.feature_gates", "1.36.3", {}, worker) == expected


PROFILE = "profiles:\n- plugins:\n    filter:\n      {}:\n      - name: EBSLimits\n"


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        (PROFILE.format("enabled"), "error"),
        (PROFILE.format("disabled"), "ok"),
        ("x: &anchor 1\n" + PROFILE.format("enabled"), "error"),
        ("profiles:\n- schedulerName: default-scheduler\n", "ok"),
        ("kind: KubeSchedulerConfiguration\n", "ok"),
    ],
)
def test_removed_scheduler_plugins(text: str, expected: str) -> None:
    found = breaking.removed_scheduler_plugins(text)
    facts = {"scheduler_plugins": {"/etc/scheduler.yaml": found} if found else {}}
    assert status("removed.scheduler_plugins", "1.36.3", {}, facts) == expected
