# SPDX-License-Identifier: GPL-3.0-or-later
"""Every playbook that says that a cluster works has tried it with new pods, or says that it has not."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from .cluster import FULL_ONLY, Cluster
from .conftest import own_lab

pytestmark = FULL_ONLY
FIRST = "cp1:control_plane,w1:workers"
CONFIRM = {"kubeops_confirm": "kubernetes"}
PASSED = "Pods on cp1, w1, w2 reach each other"
NO_PODS = {
    "apiVersion": "v1",
    "kind": "List",
    "items": [
        {
            "apiVersion": "admissionregistration.k8s.io/v1",
            "kind": "ValidatingAdmissionPolicy",
            "metadata": {"name": "known-images"},
            "spec": {
                "matchConstraints": {
                    "resourceRules": [
                        {"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}
                    ]
                },
                "validations": [{"expression": "!object.spec.containers[0].image.contains('agnhost')"}],
            },
        },
        {
            "apiVersion": "admissionregistration.k8s.io/v1",
            "kind": "ValidatingAdmissionPolicyBinding",
            "metadata": {"name": "known-images"},
            "spec": {"policyName": "known-images", "validationActions": ["Deny"]},
        },
    ],
}


@pytest.fixture(scope="module")
def small(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    return make_cluster(own_lab("pods"), version, FIRST).created()


def diagnosed(cluster: Cluster, tmp_path: Path, *options: str, **extra: str) -> tuple[list[dict[str, Any]], str]:
    dest = tmp_path / "causes.json"
    run = cluster.run(*options, playbook="diagnose_cluster", extra={"kubeops_json": str(dest), **extra})
    assert run.rc == 0 and not run.changed_hosts, run.tail()
    return json.loads(dest.read_text()) if dest.exists() else [], run.output


def namespaces(cluster: Cluster) -> list[str]:
    active = cluster.kubectl("cp1", "get namespaces -o name --field-selector status.phase=Active").split()
    return [name.partition("/")[2] for name in active if "kubeops-verify" in name]


@contextmanager
def without_route(cluster: Cluster) -> Iterator[None]:
    """Between the workers. CoreDNS stays reachable on the control plane node."""
    cluster.sh("w1", "ip route del " + cluster.kubectl("cp1", "get node w2 -o jsonpath={.spec.podCIDR}"))
    try:
        yield
    finally:
        cluster.sh("w1", "systemctl restart kubeops-pod-routes")


def test_a_new_node_opens_only_when_the_others_reach_it(small: Cluster) -> None:
    small.up(f"{FIRST},w2:workers")
    taints = "get node w2 -o jsonpath={.spec.taints}"
    run = small.run("--limit", "w2", playbook="add_nodes")
    assert run.rc == 0 and "cannot reach pods on new nodes" in " ".join(run.output.split()), run.tail()
    assert "kubeops.io/unverified" in small.kubectl("cp1", taints)
    run = small.run(playbook="add_nodes")
    assert run.rc == 0, run.tail()
    assert "kubeops.io/unverified" not in small.kubectl("cp1", taints)
    assert f"via {small.address('w2')}" in small.sh("w1", "ip route")
    assert not small.run("--check").changed_hosts


def test_a_healthy_cluster_has_no_finding_and_keeps_nothing(small: Cluster, tmp_path: Path) -> None:
    # Test pods must not get a priority with which they could preempt others.
    small.kubectl("cp1", "create priorityclass usual --value 1000 --global-default")
    found, output = diagnosed(small, tmp_path)
    small.kubectl("cp1", "delete priorityclass usual")
    assert found == [] and "Nothing wrong was found" in output and "new pods on 3 nodes" in " ".join(output.split())
    assert namespaces(small) == [] and "kubeops-verify" not in small.sh("cp1", "systemctl list-timers --all")


@pytest.mark.parametrize(
    ("options", "extra", "reason"),
    [
        (("--check",), {}, "--check starts no pods"),
        ((), {"cluster_verify_depth": "quick"}, "cluster_verify_depth is quick"),
        ((), {"cluster_verify_image": "localhost:1/missing:1"}, "the image is not available"),
    ],
    ids=["check mode", "turned off", "no image"],
)
def test_what_was_not_tested_is_named(
    small: Cluster, tmp_path: Path, options: tuple[str, ...], extra: dict[str, str], reason: str
) -> None:
    found, output = diagnosed(small, tmp_path, *options, **extra)
    assert "Nothing wrong" not in output and reason in output, output
    assert [one["rule"] for one in found] == ([] if options else ["unhealthy.not_tested"])


def test_forbidden_pods_are_no_fault(small: Cluster, tmp_path: Path) -> None:
    small.sh("cp1", f"cat > /root/policy.json <<'END'\n{json.dumps(NO_PODS)}\nEND")
    small.kubectl("cp1", "create -f /root/policy.json")
    try:
        found, __ = diagnosed(small, tmp_path)
    finally:
        small.kubectl("cp1", "delete -f /root/policy.json")
    assert [one["rule"] for one in found] == ["unhealthy.not_tested"]
    assert "known-images" in found[0]["evidence"][0]


def test_a_killed_diagnosis_leaves_nothing_behind(small: Cluster) -> None:
    assert small.run_killed_in("Test DNS, Service and pod connectivity", 0, "diagnose_cluster") is None
    (left,) = namespaces(small)
    assert f"{left}.timer" in small.sh("cp1", "systemctl list-timers")
    small.sh("cp1", f"systemctl start {left}.service")  # as its timer does
    deadline = time.monotonic() + 20
    while namespaces(small) and time.monotonic() < deadline:
        time.sleep(1)
    assert namespaces(small) == []


def test_a_missing_route_between_two_nodes(small: Cluster, tmp_path: Path) -> None:
    with without_route(small):
        found, output = diagnosed(small, tmp_path)
        checked = small.run(playbook="check_cluster")
    assert found and "w1" in found[0]["hosts"] and "cp1" not in found[0]["hosts"], output
    assert checked.rc != 0 and "network.test_pod" in checked.output, checked.tail()


def test_a_start_ends_with_the_test(small: Cluster) -> None:
    run = small.run(playbook="stop_cluster", extra=CONFIRM)
    assert run.rc == 0, run.tail()
    run = small.run(playbook="start_cluster")
    assert run.rc == 0 and PASSED in run.output, run.tail()


def test_a_restore_ends_green_only_if_pods_reach_each_other(small: Cluster, tmp_path: Path) -> None:
    run = small.run(playbook="backup_etcd", extra={"etcd_backup_controller_directory": str(tmp_path)})
    assert run.rc == 0, run.tail()
    (snapshot,) = tmp_path.glob("*.db.age")
    restore = {**CONFIRM, "kubeops_snapshot": str(snapshot)}
    rule = f"FORWARD -d {small.kubectl('cp1', 'get node w2 -o jsonpath={.spec.podCIDR}')} -p tcp -j DROP"
    small.sh("w1", f"iptables -I {rule}")
    try:
        run = small.run(playbook="restore_etcd", extra=restore)
    finally:
        small.sh("w1", f"iptables -D {rule}")
    assert run.rc != 0 and "the data is restored, but the test with pods has failed" in run.output, run.tail()
    run = small.run(playbook="restore_etcd", extra=restore)
    assert run.rc == 0 and PASSED in run.output, run.tail()
