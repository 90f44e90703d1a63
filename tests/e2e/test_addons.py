# SPDX-License-Identifier: GPL-3.0-or-later
"""Each add-on starts on a live cluster, and does its job with the rights that its manifest gives it."""

from __future__ import annotations

import json
from collections.abc import Iterator

import pytest
from ansible_collections.kubeops.cluster.plugins.filter.addon_images import addon_images
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.addons import FILES, IMAGES

from tests.published_charts import bundled

from .cluster import FULL_ONLY, Cluster

pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(
        not all(bundled("image", name) for name in addon_images(list(IMAGES))),
        reason="the bundle has no images of the add-ons (kubeops_extra_addons, docs/bundle.md)",
    ),
]
WANTED = {"kubeops_extra_addons": list(IMAGES)}
KUBECTL = "kubectl --kubeconfig /etc/kubernetes/admin.conf --namespace kube-system"


@pytest.fixture(scope="module")
def installed(cluster: Cluster) -> Iterator[Cluster]:
    predicted = cluster.run("--check", playbook="install_addons", extra=WANTED)
    run = cluster.run(playbook="install_addons", extra=WANTED)
    assert run.rc == 0, run.tail()
    assert (predicted.rc, predicted.changed_tasks) == (0, run.changed_tasks), predicted.tail()
    yield cluster
    for name in IMAGES:
        cluster.sh("cp1", f"{KUBECTL} delete -f - <<'END'\n{(FILES / f'{name}.yml').read_text()}END")
    cluster.sh("cp1", f"{KUBECTL} delete configmap dns-autoscaler; {KUBECTL} scale deployment coredns --replicas 2")


def soon(cluster: Cluster, arguments: str, line: str) -> None:
    """Within a minute, kubectl prints a line like this one."""
    asked = f"{KUBECTL} {arguments}"
    cluster.sh("cp1", f"for i in $(seq 60); do {asked} | grep '{line}' && exit; sleep 1; done; {asked}; false")


def test_a_second_run_changes_nothing(installed: Cluster) -> None:
    again = installed.run(playbook="install_addons", extra=WANTED)
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_metrics_server_measures_every_node(installed: Cluster) -> None:
    for node in installed.nodes():
        soon(installed, "top nodes", f"^{node} .*[0-9]Mi")


def test_kube_state_metrics_tells_of_the_objects(installed: Cluster) -> None:
    metrics = "get --raw /api/v1/namespaces/kube-system/services/kube-state-metrics:metrics/proxy/metrics"
    soon(installed, metrics, '^kube_node_info{node="w1"')
    assert "forbidden" not in installed.sh("cp1", f"{KUBECTL} logs deployment/kube-state-metrics")


def test_node_problem_detector_adds_its_conditions(installed: Cluster) -> None:
    for node in installed.nodes():
        soon(installed, f"get node {node} -o yaml", "type: ReadonlyFilesystem")


def test_the_dns_autoscaler_follows_its_limits_and_is_no_drift(installed: Cluster) -> None:
    soon(installed, "get configmap dns-autoscaler -o yaml", "nodesPerReplica")
    limits = json.dumps({"data": {"linear": json.dumps({"nodesPerReplica": 2, "min": 3})}})
    installed.sh("cp1", f"{KUBECTL} patch configmap dns-autoscaler --patch '{limits}'")
    soon(installed, "get deployment coredns", " 3/3 ")
    run = installed.run()
    assert (run.rc, run.changed_hosts) == (0, {}), run.changed_tasks
