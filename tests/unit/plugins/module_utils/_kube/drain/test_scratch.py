# SPDX-License-Identifier: GPL-3.0-or-later
"""Drains, CA rotations and repairs agree on which pods would lose data."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify import addresses
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain import facts, model, predict
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.drain.scratch import SAFE_TO_EVICT, SAFE_VOLUMES
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.ca_rotation import losses, publish


def pod(annotations: dict[str, str], owner: str = "StatefulSet/web", **labels: str) -> dict[str, Any]:
    kind, __, name = owner.partition("/")
    owners = [{"kind": kind, "name": name, "controller": True}] if owner else []
    metadata = {"namespace": "shop", "name": "web-0", "uid": "u", "annotations": annotations, "labels": labels}
    volumes = [{"name": "tmp", "emptyDir": {}}, {"name": "queue", "emptyDir": {"medium": "Memory"}}]
    spec = {"nodeName": "w1", "volumes": volumes}
    return {"metadata": {**metadata, "ownerReferences": owners}, "spec": spec, "status": {"phase": "Running"}}


def drain(item: dict[str, Any]) -> list[predict.Blocker]:
    return predict.blockers(facts.seen(facts.summary((), [item], ())), [["w1"]], predict.Accepted())


def rotation(item: dict[str, Any], mark: str = "", strategy: str = "RollingUpdate") -> list[str]:
    template = {"metadata": {"annotations": {publish.ANNOTATION: mark}}}
    spec = {"template": template, "updateStrategy": {"type": strategy}}
    workload = publish.Workload("StatefulSet", {"metadata": {"namespace": "shop", "name": "web"}, "spec": spec})
    return [refused.evidence for refused in losses.refusals(losses.restarted([workload], "new", [item], ()))]


@pytest.mark.parametrize(
    ("item", "lost"),
    [
        (pod({}), "tmp, queue"),
        (pod({SAFE_TO_EVICT: "true"}), ""),
        (pod({SAFE_TO_EVICT: "True"}), "tmp, queue"),
        (pod({SAFE_TO_EVICT: "false"}), "tmp, queue"),
        (pod({SAFE_VOLUMES: "tmp"}), "queue"),
        (pod({SAFE_VOLUMES: "queue,tmp"}), ""),
        (pod({}, **{"k8s-app": "cilium"}), "queue"),
    ],
)
def test_a_pod_accepts_its_own_losses(item: dict[str, Any], lost: str) -> None:
    expected = [lost] if lost else []
    assert [blocker.message.partition("emptyDir ")[2] for blocker in drain(item)] == expected
    assert [evidence.partition("emptyDir ")[2] for evidence in rotation(item)] == expected
    assert addresses.pods_from_api({"items": [item]})[0].has_data is bool(lost)


def test_a_rotation_refuses_only_for_pods_that_it_would_replace() -> None:
    assert rotation(pod({}), mark="old")
    assert not rotation(pod({}), mark="new")
    assert not rotation(pod({}), strategy="OnDelete")
    assert not rotation(pod({}, "StatefulSet/other"))


def test_a_pod_without_a_controller_must_accept_its_eviction() -> None:
    assert [blocker.rule for blocker in drain(pod({SAFE_VOLUMES: "tmp,queue"}, ""))] == [predict.UNMANAGED]
    assert not drain(pod({SAFE_TO_EVICT: "true"}, ""))


@pytest.mark.parametrize(
    ("owner", "command"),
    [
        ("ReplicaSet/web-5d8", "`kubectl -n shop patch deployment web -p "),
        ("ReplicaSet/web", "`kubectl -n shop annotate --overwrite pod web-0 "),
        ("StatefulSet/web", " && kubectl -n shop patch statefulset web -p "),
        ("Job/import", "`kubectl -n shop annotate --overwrite pod web-0 "),
    ],
)
def test_the_fix_is_for_one_workload_and_keeps_what_it_has_accepted(owner: str, command: str) -> None:
    fix = model.pod(pod({SAFE_VOLUMES: "tmp"}, owner, **{"pod-template-hash": "5d8"})).acceptance
    assert command in fix and "tmp,queue" in fix
    assert ("deletes the data now" in fix) is ("patch" in command)
