# SPDX-License-Identifier: GPL-3.0-or-later
"""Any operation after any other: sequences with a known risk, and three seeds. Each test has its own cluster.

Each seed draws a restore, a rebuild and a rotation. KUBEOPS_E2E_SEED replaces the seeds.
To continue after a failure, see: python -m tests.e2e.life --help
"""

from __future__ import annotations

import os
import shutil
import subprocess
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

import pytest

from .cluster import FIVE_NODES, FULL_ONLY, REPO, Cluster
from .conftest import KEEP, bundle_versions, own_lab
from .life.runner import Runner
from .life.sequence import Step, drawn, parse
from .life.site import Site

pytestmark = [FULL_ONLY, pytest.mark.skipif(not shutil.which("age"), reason="age is not installed")]

MakeSite = Callable[[str], Site]
RELEASED = "447c55f6"
STEPS = 15
SEQUENCES = {
    "old_snapshot": "backup upgrade rotate_ca move_endpoint restore:1",
    "revoked_access": "issue_kubeconfig backup revoke_access restore:1",
    "interrupted_restore": "backup dns_cache restore:1@kill:15+create_cluster",
    "retired_key": "backup rotate_sa rebuild:1",
    "proxy_and_patch": "inherit_proxy patch_coredns patch_coredns backup rebuild:1",
    "rollback_and_shutdown": "failed_upgrade stop_cluster start_cluster",
}


@pytest.fixture
def make_site(make_cluster: Callable[[str, str, str], Cluster], tmp_path: Path) -> Iterator[MakeSite]:
    """Empty machines, with an inventory for the bundle's oldest version."""
    lab = Cluster(own_lab("life"), bundle_versions()[0])

    def make(nodes: str) -> Site:
        lab.remove()
        make_cluster(lab.lab_id, lab.version, nodes)
        site = Site(lab.lab_id, tmp_path / "life")
        site.configure(**lab.variables())
        return site

    yield make
    if not KEEP:
        lab.remove()


def assert_passes(runner: Runner, steps: Sequence[Step]) -> None:
    runner.plan(steps)
    failures = runner.run()
    assert not failures, "\n".join([*failures, f"Replay: {runner.replay}", f"Logs: {runner.site.directory}"])


def assert_seed_passes(site: Site, seed: int, first: Sequence[Step] = ()) -> None:
    runner = Runner(site)
    assert_passes(runner, [*first, *drawn(int(os.environ.get("KUBEOPS_E2E_SEED") or seed), STEPS, runner.start, first)])


@pytest.mark.parametrize("name", SEQUENCES)
def test_sequence(make_site: MakeSite, name: str) -> None:
    if "upgrade" in SEQUENCES[name] and len(bundle_versions()) < 2:
        pytest.skip("the bundle has only one Kubernetes version")
    site = make_site(FIVE_NODES)
    site.created()
    assert_passes(Runner(site), [parse(text) for text in SEQUENCES[name].split()])


@pytest.mark.parametrize(
    ("seed", "nodes"), [(9, FIVE_NODES), (10, f"{FIVE_NODES},e1:etcd,e2:etcd,e3:etcd")], ids=["stacked", "external"]
)
def test_seed(make_site: MakeSite, seed: int, nodes: str) -> None:
    site = make_site(nodes)
    site.created()
    assert_seed_passes(site, seed)


def test_seed_on_a_cluster_of_the_released_collection(make_site: MakeSite, tmp_path: Path) -> None:
    """The first step applies what the collection has changed since."""
    archive = subprocess.run(["git", "archive", RELEASED], cwd=REPO, capture_output=True, check=False)
    if archive.returncode:
        pytest.skip(f"this copy of the repository does not have the commit {RELEASED}")
    tree = tmp_path / "ansible_collections/kubeops/cluster"
    tree.mkdir(parents=True)
    subprocess.run(["tar", "-xC", tree], input=archive.stdout, check=True)
    site = make_site(FIVE_NODES)
    collections = f"{tmp_path}{os.pathsep}{site.environment['ANSIBLE_COLLECTIONS_PATH']}"
    environment = {**site.environment, "ANSIBLE_COLLECTIONS_PATH": collections}
    subprocess.run(site.command(), cwd=tree, env=environment, stdin=subprocess.DEVNULL, check=True)
    assert_seed_passes(site, 13, [Step("create")])
