# SPDX-License-Identifier: GPL-3.0-or-later
"""What a copy of a control plane shows of an upgrade: real programs, kubeadm's flags, data of the release before."""

from __future__ import annotations

import contextlib
import json
import multiprocessing
import os
import signal
import time
from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import programs, snapshot
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rehearsal import (
    binaries_archive,
    copy,
    network,
    stored,
    trial,
)

from tests.e2e.cluster import BUNDLE, FULL_ONLY
from tests.e2e.conftest import bundle_versions

BEFORE, AFTER = ("", "", *{one.rpartition(".")[0]: f"v{one}" for one in bundle_versions()}.values())[-2:]
DROPS_WORKLOADS = BEFORE.startswith("v1.35.")
NEEDS_1_36 = pytest.mark.skipif(not DROPS_WORKLOADS, reason="the bundle's newest releases are not 1.35 and 1.36")
MEMORY = 2 * 1024**3
# 1.36 has another version of it, and reads this one no more.
WORKLOADS = "/apis/scheduling.k8s.io/v1alpha1/namespaces/default/workloads"
SWITCHED_ON = ("--runtime-config=scheduling.k8s.io/v1alpha1=true", "--feature-gates=GenericWorkload=true")
ALPHA = ("--runtime-config=api/alpha=true", SWITCHED_ON[1]) if DROPS_WORKLOADS else ()
WORKLOAD = {
    "apiVersion": "scheduling.k8s.io/v1alpha1",
    "kind": "Workload",
    "metadata": {"name": "old"},
    "spec": {"podGroups": [{"name": "all", "policy": {"basic": {}}}]},
}

pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(os.geteuid() != 0, reason="network namespaces need root"),
    pytest.mark.skipif(not BEFORE, reason=f"no bundle with two minor versions at {BUNDLE}"),
]


def made(directory: Path, version: str, *flags: str) -> copy.Copy:
    """A control plane without data."""
    found = json.loads((BUNDLE / "manifest.json").read_text())["files"]
    images = {}
    for name, wanted in copy.PROGRAMS.items():
        file = next(one for one in found if f"/{name}:" in one["name"] and version in one["kubernetes"])
        images[name] = file["name"]
        (directory / name / "bin").mkdir(parents=True)
        programs.unpack(str(BUNDLE / file["path"]), wanted, str(directory / name / "bin"))
        copy._copy_libraries(Runner(Programs()), directory / name / "bin" / name, directory / name)
    kubeadm = str(BUNDLE / "kubernetes" / version / "amd64" / "kubeadm")
    return binaries_archive.create(Runner(Programs()), directory, kubeadm, images, flags)


def apart(function: Callable[..., Any], *arguments: object) -> Any:
    """Call it in a process of its own, which loses its network."""
    with multiprocessing.get_context("fork").Pool(1) as pool:
        return pool.apply(function, arguments)


def seed(directory: Path, made_before: copy.Copy, snapshots: Sequence[str]) -> dict[str, Any]:
    """Take a snapshot of a new cluster, and another with an object that the next release cannot read."""
    runner, told = Runner(Programs()), {}
    first = trial.Trial(directory, runner, MEMORY, made_before)
    network.leave(runner, made_before.addresses)
    (directory / "etcd/var/lib").mkdir(parents=True)
    flags = (*made_before.api_server, *(SWITCHED_ON if DROPS_WORKLOADS else ()))
    with ExitStack() as held:
        assert first._start(held, copy.ETCD, made_before.etcd, first._etcd_answers), first.findings
        assert first._start(held, copy.API_SERVER, flags, first._api_answers), first.findings
        kinds = stored.names(stored.served(first._api))
        for path in snapshots:
            snapshot.save(first._etcd.snapshot(), path)
            revision = snapshot.pages(path, deep=False).revision
            told[path] = {"kinds": kinds, "keys": {"revision": revision, **first._etcd.keys_at(revision)}}
            first._api.create(WORKLOADS, WORKLOAD) if path != snapshots[-1] else None
    return told


def tried(directory: Path, known: copy.Copy, path: str) -> dict[str, Any]:
    return trial.Trial(directory, Runner(Programs()), MEMORY, known).run(path)


def errors(found: dict[str, Any]) -> str:
    """Each with its rule."""
    return "\n".join(f"{one.rule} {one.message}" for one in found["findings"] if one.level == "error")


@pytest.fixture(scope="module")
def data(tmp_path_factory: pytest.TempPathFactory) -> dict[str, Any]:
    """Snapshots of the release before: one that the next can read, and one that it cannot."""
    directory = tmp_path_factory.mktemp("before")
    paths = [str(directory / f"{name}.db") for name in ("readable", "with-workload")]
    return dict(apart(seed, directory, made(directory, BEFORE), paths))


def test_an_upgrade_that_works_has_no_finding(data: dict[str, Any], tmp_path: Path) -> None:
    path, known = next(iter(data.items()))
    target = made(tmp_path, AFTER)
    found = apart(tried, tmp_path, replace(target, api_server=(*target.api_server, *ALPHA), **known), path)
    assert found["findings"] == []
    assert found["objects"] > 100
    assert 0 <= found["seconds"]["restore"] <= found["seconds"]["etcd"] < found["seconds"]["api"]


@pytest.mark.parametrize("flag", ["--service-cluster-ip-range=fd00:96::/112", f"--emulated-version={BEFORE[1:5]}"])
def test_a_restore_drill_with_a_flag_of_the_cluster(tmp_path: Path, flag: str) -> None:
    live, spare, path = tmp_path / "live", tmp_path / "spare", str(tmp_path / "snapshot.db")
    apart(seed, live, made(live, AFTER, flag), [path])
    found = apart(tried, spare, made(spare, AFTER, flag), path)
    assert found["findings"] == [] and found["objects"] > 100


@NEEDS_1_36
def test_everything_that_would_fail_is_named_in_one_run(data: dict[str, Any], tmp_path: Path) -> None:
    path, known = list(data.items())[-1]
    target = made(tmp_path, AFTER)
    # --insecure-port was removed in 1.24; the others are those of the cluster.
    plugins = "--enable-admission-plugins=NodeRestriction,PodSecurityPolicy"
    flags = (*target.api_server, SWITCHED_ON[0], "--insecure-port=0", plugins)
    keys = {**known["keys"], "count": known["keys"]["count"] + 1}
    found = apart(tried, tmp_path, replace(target, api_server=flags, kinds=known["kinds"], keys=keys), path)
    wrong = errors(found)
    assert len(wrong.splitlines()) == 5, wrong
    assert "rehearsal.flags kube-apiserver: --insecure-port is unknown" in wrong
    assert "rehearsal.flags kube-apiserver: --runtime-config: the API scheduling.k8s.io/v1alpha1 is unknown" in wrong
    assert "rehearsal.admission kube-apiserver: the admission plugin PodSecurityPolicy" in wrong
    assert "rehearsal.stored_apis etcd stores Workload objects in scheduling.k8s.io/v1alpha1" in wrong
    assert "rehearsal.data " in wrong and "count is" in wrong


@NEEDS_1_36
def test_objects_in_a_version_that_is_gone_cannot_be_read(data: dict[str, Any], tmp_path: Path) -> None:
    path, known = list(data.items())[-1]
    target = made(tmp_path, AFTER)
    found = apart(tried, tmp_path, replace(target, api_server=(*target.api_server, *ALPHA), **known), path)
    assert "rehearsal.start kube-apiserver does not become ready; failing checks: informer-sync" in errors(found)
    assert f"rehearsal.stored_apis {AFTER} cannot read workloads.scheduling.k8s.io: " in errors(found)


def inside(directory: Path) -> list[str]:
    """Processes that see nothing but this copy."""
    found = []
    for root in Path("/proc").glob("[0-9]*/root"):
        with contextlib.suppress(OSError):
            if str(root.readlink()).startswith(f"{directory}/"):
                found.append(root.parent.name)
    return found


def within(seconds: float, done: Callable[[], bool]) -> bool:
    deadline = time.monotonic() + seconds
    while not done() and time.monotonic() < deadline:
        time.sleep(0.2)
    return done()


def killed_while_reading(directory: Path, known: copy.Copy, path: str) -> str:
    """The error after SIGKILL, which is how the kernel enforces a memory limit. The lab has no such limits."""
    read = stored.unreadable

    def kill_first(*arguments: Any) -> Any:
        for pid in inside(directory):
            if Path("/proc", pid, "comm").read_text().strip() == copy.API_SERVER:
                os.kill(int(pid), signal.SIGKILL)
        return read(*arguments)

    stored.unreadable = kill_first  # only in this process
    try:
        return errors(tried(directory, known, path))
    except KubeopsError as error:
        return str(error)


def test_a_killed_api_server_is_no_fault_of_the_data(data: dict[str, Any], tmp_path: Path) -> None:
    message = apart(killed_while_reading, tmp_path, made(tmp_path, AFTER), next(iter(data)))
    assert "kube-apiserver was killed" in message and "drill_restore_memory" in message


def test_programs_end_with_a_run_that_is_killed(data: dict[str, Any], tmp_path: Path) -> None:
    path, known = next(iter(data.items()))
    arguments = (tmp_path, replace(made(tmp_path, AFTER), **known), path)
    run = multiprocessing.get_context("fork").Process(target=tried, args=arguments)
    run.start()
    assert within(300, lambda: len(inside(tmp_path)) == 2), "etcd and the API server"
    networks = {Path("/proc", pid, "ns", "net").readlink() for pid in inside(tmp_path)}
    assert len(networks) == 1 and Path("/proc/self/ns/net").readlink() not in networks
    run.kill()
    run.join()
    assert within(10, lambda: not inside(tmp_path))
