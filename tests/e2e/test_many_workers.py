# SPDX-License-Identifier: GPL-3.0-or-later
"""An upgrade at the default pace, with enough workers for batches, and a dead one. The tests build on each other."""

from __future__ import annotations

import json
import re
import time
from collections.abc import Callable, Iterator
from datetime import datetime, timedelta, timezone

import pytest

from tests import quiet

from . import load
from .cluster import FULL_ONLY, Cluster
from .conftest import KEEP, bundle_versions, own_lab
from .test_pace import WEB, url

pytestmark = FULL_ONLY

*RUNNING, DEAD = WORKERS = [f"w{number}" for number in range(1, 22)]
COUNTS_AS_DOWN = timedelta(minutes=5)
# Its two replicas start on workers that would otherwise share a batch.
NEIGHBOURS = ("w10", "w11")


@pytest.fixture(scope="module")
def cluster(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Iterator[Cluster]:
    older = bundle_versions()[0]
    if older == version:
        pytest.skip("the bundle has one version of Kubernetes only")
    nodes = ",".join(["cp1:control_plane", *(f"{name}:workers" for name in WORKERS)])
    made = make_cluster(own_lab("many"), older, nodes).created()
    made.extra_vars["kubeops_run_by"] = "night shift"
    made.lab("stop", "--id", made.lab_id, DEAD)
    others = " ".join(name for name in WORKERS if name not in NEIGHBOURS)
    made.kubectl("cp1", f"cordon {others}")
    load.apply(made, WEB)
    made.kubectl("cp1", "expose deployment web --port=8080")
    made.kubectl("cp1", "rollout status deployment web --timeout=120s")
    made.kubectl("cp1", f"uncordon {others}")
    while not has_been_down(made, DEAD):
        time.sleep(5)
    quiet.wait()
    yield made
    if not KEEP:
        made.remove()


def has_been_down(cluster: Cluster, name: str) -> bool:
    conditions = json.loads(cluster.kubectl("cp1", f"get node {name} -o json"))["status"]["conditions"]
    ready = next(condition for condition in conditions if condition["type"] == "Ready")
    since = datetime.fromisoformat(ready["lastTransitionTime"])
    return ready["status"] != "True" and datetime.now(timezone.utc) - since > COUNTS_AS_DOWN


def test_the_upgrade_goes_in_batches_and_without_the_dead_worker(cluster: Cluster, version: str) -> None:
    web, locks = url(cluster, "web"), []
    run = cluster.run_while(
        "Uncordon the node",
        lambda: locks.append(cluster.sh("cp1", "cat /run/kubeops-cluster.lock")),
        "upgrade_cluster",
        {"kubeops_version": version, "upgrade_cluster_urls": [web]},
    )
    said = " ".join(run.output.split())
    print(
        f"{run.seconds:.0f} s", *re.findall(r"nodes? [\d-]+ of \d+, .*? left|At http.*? failed", said), *locks, sep="\n"
    )
    assert run.rc == 0, run.tail()
    versions = {name: node["version"] for name, node in cluster.nodes().items()}
    assert versions == {**dict.fromkeys(["cp1", *RUNNING], f"v{version}"), DEAD: f"v{cluster.version}"}
    assert re.search(r"node 2 of 21, .* left.* nodes 3-4 of 21, ", said), "a canary, and then a tenth"
    assert re.search(rf"At {re.escape(web)}: \d{{3,}} requests, 0 failed", said), run.tail()
    assert f"[{DEAD}]: UNREACHABLE" not in run.output
    assert "night shift" in locks[0] and "node 1 of 21" in locks[0]


def test_a_later_run_catches_it_up(cluster: Cluster, version: str) -> None:
    cluster.lab("start", "--id", cluster.lab_id, DEAD)
    cluster.kubectl("cp1", f"wait --for=condition=Ready node/{DEAD} --timeout=180s")
    cluster.version = version
    # The first test has run the test with pods, which saturates two cores with this many nodes.
    run = cluster.run(playbook="upgrade_cluster", extra={"upgrade_cluster_verify_depth": "quick"})
    assert run.rc == 0, run.tail()
    cluster.assert_healthy(["cp1", *WORKERS])
    assert set(run.changed_hosts) - {"cp1"} == {DEAD}


def test_the_check_says_who_did_it(cluster: Cluster) -> None:
    run = cluster.run("--limit=cp1", playbook="check_cluster")
    assert len(re.findall(r"UTC +upgrade_cluster +night shift.*? succeeded", run.output)) == 2, run.tail(120)
