# SPDX-License-Identifier: GPL-3.0-or-later
"""Which static pod manifests are regenerated, with manifests that kubeadm wrote."""

from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import initial_flags
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import static_pod
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import lost_manifests

from .test_repair import observed
from .test_state import CONTROL_PLANE, WORKER

FIXTURES = Path(__file__).parents[3] / "fixtures" / "kubeadm"
API_SERVER = (FIXTURES / "1.33.4" / "kube-apiserver.yaml").read_text()
WANTED = {"etcd": (FIXTURES / "1.36.3" / "etcd.yaml").read_text(), "kube-apiserver": API_SERVER}


@pytest.mark.parametrize(
    ("text", "valid"),
    [
        (API_SERVER, True),
        (API_SERVER.replace("\n", "\r\n"), True),
        ("", False),
        (API_SERVER[: API_SERVER.index("    image:")], False),
        (API_SERVER.replace("    - --allow-privileged", "\t- --allow-privileged"), False),
        (API_SERVER.replace("    image:", "     image:"), False),
        (API_SERVER.replace("kind: Pod", "kind: pod"), False),
    ],
)
def test_what_is_a_pod(text, valid):
    assert static_pod.is_pod(text) == valid


@pytest.mark.parametrize(
    ("markers", "established"),
    [
        (replace(CONTROL_PLANE, manifests=()), True),
        (replace(CONTROL_PLANE, unfinished="reset"), False),
        (replace(CONTROL_PLANE, kubelet_conf=False), False),
        (replace(CONTROL_PLANE, bootstrap_conf=True), False),
        (replace(CONTROL_PLANE, etcd_member=False), False),
        (WORKER, False),
    ],
)
def test_only_a_finished_control_plane_is_repaired(markers, established):
    assert lost_manifests.established(observed(markers)) == established


def test_a_regenerated_etcd_cannot_bootstrap_a_new_cluster():
    assert initial_flags.begins_a_cluster(static_pod.parse(WANTED["etcd"]))
    (step,) = lost_manifests.plan(WANTED, {**WANTED, "etcd": None}, ["etcd"], "v1.33.4").steps
    assert not initial_flags.begins_a_cluster(static_pod.parse(step.data["text"]))


def test_a_repair_is_no_upgrade():
    planned = lost_manifests.plan(WANTED, {**WANTED, "etcd": None}, ["etcd"], "v1.34.3")
    assert (planned.steps, [refused.rule for refused in planned.refusals]) == ((), ["version_change"])
