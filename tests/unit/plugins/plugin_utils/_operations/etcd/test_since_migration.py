# SPDX-License-Identifier: GPL-3.0-or-later
"""Which snapshots can be restored during and after a migration. tests/integration has them as etcd stores them."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.grpc import with_field
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration.network_model import LABEL
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rebuild import stored
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import since_migration
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.commands import Commands

from tests.migrations import NEW, OLD, OTHER_SUBNET, STARTED, TO_CALICO, TO_CONTAINERD, TO_FLANNEL, record

Data = dict[str, Any]
OWN, DOCKER = "10.244.0.0/24", "unix:///var/run/cri-dockerd.sock"
SAME, LABELLED, RESIZED = ({"cp1": state} for state in ([[OWN], False], [[OWN], True], [["10.244.9.0/25"], False]))
DAEMON_SETS = {"flannel": b"kube-flannel/kube-flannel-ds-amd64", "calico": b"calico-system/calico-node"}


def pairs(number: int, entries: dict[str, str]) -> bytes:
    each = (with_field(1, key.encode()) + with_field(2, value.encode()) for key, value in entries.items())
    return b"".join(with_field(number, one) for one in each)


def snapshot(*networks: str, phase: str = "", started: str = STARTED, labelled: bool = False) -> dict[bytes, bytes]:
    annotations = {since_migration.VERIFIED_NETWORK: " ".join((*networks, OLD))}
    annotations[since_migration.SOCKET_ANNOTATION] = DOCKER
    metadata = pairs(11, {LABEL: "true"} if labelled else {}) + pairs(12, annotations)
    objects = {
        stored.NODES + b"cp1": with_field(1, metadata) + with_field(2, with_field(7, OWN.encode())),
        stored.CLUSTER[0]: pairs(2, {"ClusterConfiguration": f"networking:\n  podSubnet: {OLD}\n"}),
        **{stored.DAEMON_SETS + DAEMON_SETS[name]: b"" for name in networks if name in DAEMON_SETS},
        **({stored.MIGRATION: pairs(2, {"started": started, "phase": phase})} if phase else {}),
    }
    return {key: b"k8s\0" + with_field(2, value) for key, value in objects.items()}


def check(values: dict[bytes, bytes], present: Data, **changed: Any) -> list[str]:
    machine: Any = {
        "name": "cp1", "migration": "", "migrated": True, "plugin": "bridge", "pod_subnet": OLD, "pod_cidrs": [OWN],
        "socket": "/run/cri-dockerd.sock", **changed,
    }  # fmt: skip
    return since_migration.check(values, [machine], present, Commands())


@pytest.mark.parametrize(
    ("values", "present", "machine"),
    [
        pytest.param(snapshot("bridge"), {}, {}, id="no migration"),
        pytest.param(snapshot("flannel"), SAME, {"plugin": "calico", "migrated": False}, id="applied by accident"),
        pytest.param(snapshot("calico"), SAME, {"pod_subnet": NEW, "migrated": False}, id="flag edited by hand"),
        pytest.param(snapshot("flannel"), {}, {"plugin": "flannel", "pod_cidrs": ["10.244.7.1/24"]}, id="joined again"),
        pytest.param(snapshot("flannel", "calico"), SAME, {"plugin": "calico"}, id="both, by the user"),
        pytest.param(snapshot("none"), SAME, {"plugin": "flannel"}, id="flannel outside Kubernetes"),
        pytest.param(snapshot("flannel"), {}, {"plugin": "", "pod_subnet": "", "pod_cidrs": []}, id="lost files"),
        pytest.param(snapshot("bridge"), {}, {"pod_subnet": "10.244.0.0/15"}, id="a larger subnet"),
        pytest.param(snapshot("bridge"), {}, {"pod_subnet": f"{OLD},fd00::/56"}, id="a second family"),
        pytest.param(snapshot("bridge"), RESIZED, {"pod_cidrs": ["10.244.9.0/25"]}, id="Nodes are replaced"),
        pytest.param(snapshot("bridge"), SAME, {"socket": "/run/containerd/containerd.sock"}, id="socket is kept"),
    ],
)
def test_a_snapshot_that_fits(values: dict[bytes, bytes], present: Data, machine: Data) -> None:
    assert check(values, present, **machine) == []


@pytest.mark.parametrize(
    ("values", "present", "machine", "seen"),
    [
        (snapshot("flannel"), SAME, {"plugin": "calico"}, "has flannel, but the nodes have calico"),
        (snapshot("bridge"), {}, {"plugin": "flannel"}, "has bridge, but the nodes have flannel"),
        (snapshot("bridge"), SAME, {"pod_subnet": NEW}, f"pod subnet {OLD}, but the nodes have {NEW}"),
        (snapshot("calico"), SAME, {"plugin": "calico", "pod_subnet": "10.244.0.0/17"}, "have 10.244.0.0/17"),
        (snapshot("bridge"), {}, {"pod_cidrs": ["10.244.9.0/25"]}, "of /24, but the nodes have /25"),
        (snapshot("flannel"), RESIZED, {"plugin": "flannel", "pod_cidrs": ["10.244.9.1/25"]}, "nodes have /25"),
        (snapshot("flannel", "calico", phase="nodes"), SAME, {"plugin": "calico"}, "which has ended"),
        (snapshot("flannel"), SAME, {"plugin": "calico", "migration": record(runtime=TO_CONTAINERD)}, "have calico"),
        (snapshot("flannel"), SAME, {"migration": record(network=TO_CALICO)}, "not from its present phase"),
        (snapshot(phase="begin"), SAME, {"migration": record(network=TO_CALICO)}, "not from its present phase"),
        (snapshot(phase="nodes"), {}, {"migration": record("finish", network=TO_CALICO)}, "not from its present"),
        (snapshot(phase="nodes", started="2026"), {}, {"migration": record(network=TO_CALICO)}, "not from its"),
        (snapshot(phase="nodes"), LABELLED, {"migration": record(network=TO_FLANNEL)}, "has changed cp1 since"),
    ],
)
def test_a_snapshot_that_does_not_fit(values: dict[bytes, bytes], present: Data, machine: Data, seen: str) -> None:
    with pytest.raises(Refusal, match=f"Seen: .*{seen}.*Fix: .*restore_objects"):
        check(values, present, **machine)


@pytest.mark.parametrize(
    ("values", "present", "machine", "line"),
    [
        (snapshot(phase="nodes", labelled=True), LABELLED, {"migration": record(network=TO_FLANNEL)}, "right after"),
        (snapshot(phase="nodes"), {}, {"migration": record(network=TO_FLANNEL)}, "right after"),
        (snapshot(phase="nodes"), RESIZED, {"migration": record(network=OTHER_SUBNET)}, "right after"),
        (snapshot("bridge"), SAME, {"migration": record(runtime=TO_CONTAINERD)}, "right after"),
        (snapshot("calico"), SAME, {"plugin": "calico", "pod_subnet": "10.244.0.0/15"}, "Calico's IP pools"),
        (snapshot("bridge"), {}, {"socket": "/run/containerd/containerd.sock"}, "socket=unix:///run/containerd/"),
    ],
)
def test_the_plan_says_what_is_left_to_do(values: dict[bytes, bytes], present: Data, machine: Data, line: str) -> None:
    (found,) = check(values, present, **machine)
    assert line in found
