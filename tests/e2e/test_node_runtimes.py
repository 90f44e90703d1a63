# SPDX-License-Identifier: GPL-3.0-or-later
"""Extra runtimes of a worker, and overrides that the container runtime rejects, ignores or fails with.

crun is Debian's. Debian has no shim for gVisor, so runsc is tested only if KUBEOPS_GVISOR names a directory with runsc
and containerd-shim-runsc-v1. For containerd 2, KUBEOPS_CRUN must name a newer crun than that of Debian 12.
"""

from __future__ import annotations

import json
import os
import shlex
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from tools import packages

from .cluster import FULL_ONLY, Cluster
from .conftest import own_lab

pytestmark = FULL_ONLY

GVISOR = sorted(Path(os.environ.get("KUBEOPS_GVISOR") or "/nowhere").glob("*runsc*"))
RUNTIMES = ["crun", *(["runsc"] if GVISOR else [])]
OVERRIDES, OLD_CRI = "container_runtime_config_overrides", "io.containerd.grpc.v1.cri"
IMAGE = "registry.k8s.io/e2e-test-images/agnhost:2.53"


def set_worker(cluster: Cluster, runtimes: list[str], **variables: Any) -> None:
    hosts = {"w2": {"kubeops_node_runtimes": runtimes, **variables}}
    cluster.extra_inventories[0].write_text(json.dumps({"all": {"hosts": hosts}}))


def copy(cluster: Cluster, source: Path, target: str) -> None:
    key, known = (cluster.inventory.with_name(name) for name in ("id_ed25519", "known_hosts"))
    ssh = ["ssh", "-i", str(key), "-o", f"UserKnownHostsFile={known}", f"root@{cluster.address('w2')}"]
    subprocess.run(
        [*ssh, f"rm -f {target} && cat > {target} && chmod 755 {target}"], input=source.read_bytes(), check=True
    )


def configurations(cluster: Cluster) -> dict[str, str]:
    return {name: cluster.sh(name, "cat /etc/containerd/config.toml") for name in ("cp1", "w1", "w2")}


def run_pods(cluster: Cluster) -> None:
    cluster.kubectl("cp1", "delete pods -l sandboxed")
    for name in RUNTIMES:
        spec = shlex.quote(json.dumps({"spec": {"runtimeClassName": name, "terminationGracePeriodSeconds": 0}}))
        cluster.kubectl("cp1", f"run {name} -l sandboxed=yes --image {IMAGE} --overrides {spec} -- pause")
    cluster.kubectl("cp1", "wait --for=condition=Ready pods -l sandboxed --timeout=90s")
    assert set(cluster.kubectl("cp1", "get pods -l sandboxed -o jsonpath={..nodeName}").split()) == {"w2"}
    assert "crun" in cluster.sh("w2", "cat /run/containerd/io.containerd.runtime.v2.task/k8s.io/*/runtime")
    assert not GVISOR or cluster.sh("w2", "pgrep -f ^runsc-sandbox")


@pytest.fixture(scope="module")
def pool(
    make_cluster: Callable[[str, str, str], Cluster], version: str, tmp_path_factory: pytest.TempPathFactory
) -> Cluster:
    made = make_cluster(own_lab("runtimes"), version, "cp1:control_plane,w1:workers,w2:workers")
    made.extra_inventories.append(tmp_path_factory.mktemp("pool") / "pool.yml")
    set_worker(made, RUNTIMES)
    return made


def test_preflight_names_the_binary_and_then_pods_run(pool: Cluster, tmp_path: Path) -> None:
    refused = pool.run()
    assert refused.rc != 0 and not refused.changed_hosts and "needs crun" in refused.refusals
    root = packages.DebianRelease("bookworm", tmp_path / "apt").unpack(["crun", "libyajl2"], tmp_path / "root", False)
    for binary in (root / "usr/bin/crun", *GVISOR):
        copy(pool, binary, f"/usr/local/bin/{binary.name}")
    copy(pool, next(root.rglob("libyajl.so.2")), "/usr/lib/libyajl.so.2")
    run_pods(pool.created())
    again = pool.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_removing_a_used_runtime_and_breaking_cri_are_refused(pool: Cluster) -> None:
    before = configurations(pool)
    set_worker(pool, [])
    mirrors = {"registry": {"mirrors": {"docker.io": {"endpoint": ["https://mirror.example.test"]}}}}
    run = pool.run(extra={OVERRIDES: {"plugins": {OLD_CRI: mirrors}}})
    set_worker(pool, RUNTIMES)
    assert run.rc != 0 and "default/crun" in run.refusals and configurations(pool) == before
    assert "kubeops_registry_mirrors" in run.refusals or "2.x reads CRI settings" in run.refusals


def test_a_runtime_that_fails_gets_its_file_back(pool: Cluster) -> None:
    """The kubelet has this port, which no test of the configuration can know."""
    before = configurations(pool)
    run = pool.run(extra={OVERRIDES: {"metrics": {"address": "127.0.0.1:10248"}}})
    assert run.rc != 0 and "was restored, and the runtime responds again" in run.refusals
    assert configurations(pool) == before
    pool.assert_healthy(list(before))


def test_they_survive_an_upgrade_of_the_runtime(pool: Cluster) -> None:
    newer = pool.bundled_runtime()
    if not newer:
        pytest.skip("the bundle has no containerd")
    set_worker(pool, RUNTIMES, **newer, container_runtime_allow_version_change=True)
    assert "cannot start pods under containerd" in pool.run("--limit=w2").refusals
    if not os.environ.get("KUBEOPS_CRUN"):
        set_worker(pool, RUNTIMES)
        pytest.skip("KUBEOPS_CRUN names no crun")
    copy(pool, Path(os.environ["KUBEOPS_CRUN"]), "/usr/local/bin/crun")
    run_pods(pool.created())
    old_section = {OLD_CRI: {"containerd": {"runtimes": {"gvisor": {"runtime_type": "io.containerd.runsc.v1"}}}}}
    run = pool.run("--limit=w2", extra={OVERRIDES: {"plugins": old_section}})
    assert run.rc != 0 and not run.changed_hosts and "no effect" in run.refusals


def test_adoption_finds_them(pool: Cluster, tmp_path: Path) -> None:
    run = pool.run(playbook="adopt_cluster", extra={"adopt_cluster_dest": str(tmp_path / "adopted")})
    assert run.rc == 0, run.tail()
    text = "".join(path.read_text() for path in tmp_path.rglob("*.yml"))
    assert text.count("kubeops_node_runtimes:") == 1 and all(name in text for name in RUNTIMES)


def test_a_restore_names_a_missing_runtime_class(pool: Cluster, tmp_path: Path) -> None:
    pool.kubectl("cp1", f"create deployment boxed --replicas 0 --image {IMAGE}")
    patch = shlex.quote(json.dumps({"spec": {"template": {"spec": {"runtimeClassName": "crun"}}}}))
    pool.kubectl("cp1", f"patch deployment boxed -p {patch}")
    assert pool.run(playbook="backup_etcd", extra={"etcd_backup_controller_directory": str(tmp_path)}).rc == 0
    pool.kubectl("cp1", "delete deployment/boxed runtimeclass/crun")
    (snapshot,) = tmp_path.glob("*.db.age")
    selected = {"kubeops_snapshot": str(snapshot), "restore_objects_kinds": "Deployment"}
    run = pool.run("--check", playbook="restore_objects", extra=selected)
    assert "RuntimeClass.node.k8s.io crun, which is missing" in " ".join(run.output.split()), run.tail()


def test_an_unused_runtime_is_removed_with_its_class(pool: Cluster) -> None:
    pool.kubectl("cp1", "delete pods -l sandboxed")
    set_worker(pool, [])
    assert pool.created().kubectl("cp1", "get runtimeclasses -o name") == ""
    assert "runtime.kubeops.io" not in pool.kubectl("cp1", "get node w2 --show-labels")
