# SPDX-License-Identifier: GPL-3.0-or-later
"""Applications set the pace of patch_nodes: zones, a PodDisruptionBudget, and URLs. The tests build on each other."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator

import pytest

from tests import quiet

from .cluster import FULL_ONLY, Cluster, PlaybookRun
from .conftest import KEEP, own_lab
from .replicas import deployment

pytestmark = FULL_ONLY

ZONES = {"w1": "a", "w2": "b", "w3": "a"}
# It keeps serving until kube-proxy has dropped its endpoint.
WEB = deployment("web").replace("GracePeriodSeconds: 1", "GracePeriodSeconds: 5") + (
    "          lifecycle: {preStop: {sleep: {seconds: 3}}}\n"
)
PINNED = deployment("pinned") + "      nodeSelector: {kubernetes.io/hostname: w1}\n"


@pytest.fixture(scope="module")
def cluster(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Iterator[Cluster]:
    """Every worker needs a reboot. web has a replica on each node of zone a, and pinned has none yet."""
    made = make_cluster(own_lab("pace"), version, "cp1:control_plane,w1:workers,w2:workers,w3:workers").created()
    for node, zone in ZONES.items():
        made.kubectl("cp1", f"label node {node} topology.kubernetes.io/zone={zone}")
        made.sh(node, "touch /run/reboot-required")
    for name, manifest in {"web": WEB, "pinned": PINNED}.items():
        made.kubectl("cp1", f"apply -f - <<'END'{manifest.replace('replicas: 2', 'replicas: 0')}END")
        made.kubectl("cp1", f"expose deployment {name} --port=8080")
    made.kubectl("cp1", "create poddisruptionbudget web --selector=app=web --max-unavailable=1")
    for replicas, others in ((1, "w2 w3"), (2, "w1 w2")):
        made.kubectl("cp1", f"cordon {others}")
        scale(made, "web", replicas)
        made.kubectl("cp1", f"uncordon {others}")
    quiet.wait()
    yield made
    if not KEEP:
        made.remove()


def scale(cluster: Cluster, name: str, replicas: int) -> None:
    cluster.kubectl("cp1", f"scale deployment {name} --replicas={replicas}")
    cluster.kubectl("cp1", f"rollout status deployment {name} --timeout=90s")


def url(cluster: Cluster, name: str) -> str:
    address = cluster.kubectl("cp1", f"get service {name} -o jsonpath={{.spec.clusterIP}}").strip()
    return f"http://{address}:8080/"


def patch(cluster: Cluster, urls: list[str], *options: str) -> tuple[PlaybookRun, str]:
    """The run, and its output in one line."""
    pace = {"upgrade_cluster_at_once": "auto", "upgrade_cluster_urls": urls, "upgrade_cluster_url_budget": 3}
    run = cluster.run(*options, playbook="patch_nodes", extra={"patch_nodes_only": "reboots", **pace})
    said = " ".join(run.output.split())
    print(f"{run.seconds:.0f} s", *re.findall(r"(?:Batches of workers|The API during this run).*?TASK", said), sep="\n")
    return run, said


def not_rebooted(cluster: Cluster) -> list[str]:
    return [node for node in ZONES if cluster.sh(node, "ls /run/reboot-required", check=False).strip()]


def test_check_mode_shows_the_batches_and_refuses_a_url_that_fails(cluster: Cluster) -> None:
    web, pinned = url(cluster, "web"), url(cluster, "pinned")
    run, said = patch(cluster, [web, pinned], "--check")
    limit = "limited by PodDisruptionBudget default/web, which allows 1 disruption(s)"
    assert f"1. w1 (zone a; {limit}) 2. w3 (zone a) 3. w2 (zone b)" in said, run.tail(120)
    assert run.rc != 0 and "fails already" in run.refusals, run.tail()
    assert f"{pinned}:" in run.refusals and f"{web}:" not in run.refusals


def test_a_spent_budget_stops_the_run_after_the_batch(cluster: Cluster) -> None:
    scale(cluster, "pinned", 1)
    pinned = url(cluster, "pinned")
    run, said = patch(cluster, [pinned])
    assert run.rc != 0 and "has spent its budget of 3" in run.refusals, run.tail()
    assert "1. w1 (zone a; limited by free capacity: no other node could run pod default/pinned-" in said
    assert f"At {pinned}:" in said
    assert not_rebooted(cluster) == ["w2", "w3"]
    assert "SchedulingDisabled" not in cluster.kubectl("cp1", "get nodes")


def test_a_whole_zone_reboots_while_the_url_holds(cluster: Cluster) -> None:
    cluster.kubectl("cp1", "delete deployment/pinned poddisruptionbudget/web")
    cluster.sh("w1", "touch /run/reboot-required")
    web = url(cluster, "web")
    run, said = patch(cluster, [web])
    assert run.rc == 0, run.tail()
    assert "1. w1, w3 (zone a) 2. w2 (zone b)" in said
    assert re.search(r"Through the Service kubernetes: \d{2,} requests, 0 failed", said), run.tail()
    assert re.search(rf"At {re.escape(web)}: \d{{2,}} requests, [0-3] failed", said), run.tail()
    assert not_rebooted(cluster) == []
    cluster.assert_healthy(["cp1", *ZONES])
