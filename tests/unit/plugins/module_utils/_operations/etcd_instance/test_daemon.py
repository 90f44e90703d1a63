# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What etcd cannot be started without, and how long a start may take."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import Any, cast

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Result, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host import static_pods
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime.cri import Container
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import component, containers, probe
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.etcd_instance import unit
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.etcd_instance.daemon import StaticPod, Unit


@pytest.mark.parametrize("place", ["manifests", "stopped", ""])
def test_a_static_pod_needs_its_manifest(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, place: str) -> None:
    monkeypatch.setattr(paths, "MANIFESTS", str(tmp_path / "manifests"))
    monkeypatch.setattr(static_pods, "STOPPED", str(tmp_path / "stopped"))
    if place:
        (tmp_path / place).mkdir()
        (tmp_path / place / "etcd.yaml").write_text("kind: Pod\n")
    lacks = StaticPod("cp3", "https://192.0.2.13:2380").lacks()
    assert lacks == ("" if place else f"{tmp_path}/manifests/etcd.yaml, and no stopped copy of it")


ADVERTISED = "    - --name=cp1\n    - --initial-advertise-peer-urls=https://192.0.2.11:2380\n"
ALONE = f"{ADVERTISED}    - --initial-cluster=cp1=https://192.0.2.11:2380\n"
BESIDE_OTHERS = f"{ALONE}    - --initial-cluster-state=existing\n"


def test_a_member_beside_others_is_restarted_so_that_it_begins_no_cluster(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The manifest is never away: a run that is killed meanwhile leaves a member that starts."""
    monkeypatch.setattr(paths, "MANIFESTS", str(tmp_path))
    monkeypatch.setattr(static_pods, "STOPPED", str(tmp_path / "stopped"))
    monkeypatch.setattr(static_pods, "KUBELET_SECONDS", 0)
    monkeypatch.setattr(component, "_has_other_members", lambda: False)
    monkeypatch.setattr(component.StaticPod, "healthy", lambda _pod: True)
    manifest = tmp_path / "etcd.yaml"
    manifest.write_text(ALONE)
    monkeypatch.setattr(containers, "newest", lambda: {"etcd": Container(manifest.read_text(), running=True)})
    daemon = StaticPod("cp1", "https://192.0.2.11:2380")
    assert "bootstrap a new cluster" in daemon.unsettled()
    daemon.restart()
    assert (manifest.read_text(), daemon.unsettled()) == (BESIDE_OTHERS, "")


def test_without_clients_the_kubelet_only_starts_it_again(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """It never sees the old manifest and the new one at the same time, and is started whatever happens."""
    done: list[str] = []
    manifest = tmp_path / "etcd.yaml"
    manifest.write_text(ALONE)

    def run(_self: Runner, argv: Sequence[str], **_options: Any) -> Result:
        done.append(f"{' '.join(argv)} ({'settled' if manifest.read_text() == BESIDE_OTHERS else 'alone'})")
        return Result(0, "", "", 0.0, tuple(argv))

    monkeypatch.setattr(paths, "MANIFESTS", str(tmp_path))
    monkeypatch.setattr(Runner, "run", run)
    monkeypatch.setattr(containers, "stop", lambda name, _grace: done.append(f"stop {name}"))
    monkeypatch.setattr(probe, "own_node", lambda _url: {})
    monkeypatch.setattr(static_pods, "stop_sandboxes", lambda names: done.append(f"end {' '.join(names)}"))
    StaticPod("cp1", "https://192.0.2.11:2380", in_use=False).restart()
    cancel, timer = "systemctl stop kubeops-kubelet-return.timer", done.pop(1)
    assert timer.startswith("systemd-run") and timer.endswith("systemctl start kubelet (alone)")
    assert done == [
        f"{cancel} (alone)", "systemctl stop kubelet (alone)", "stop kube-apiserver", "stop etcd",
        "end kube-apiserver etcd", "systemctl start kubelet (settled)", f"{cancel} (settled)",
    ]  # fmt: skip


def test_the_api_server_is_restarted_for_a_new_member(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Its etcd clients would otherwise stay in back-off while /readyz passes."""
    restarted: list[str] = []
    monkeypatch.setattr(paths, "MANIFESTS", str(tmp_path))
    monkeypatch.setattr(component.StaticPod, "restart", lambda pod: restarted.append(pod.name))
    (tmp_path / "kube-apiserver.yaml").touch()
    StaticPod("cp1", "https://192.0.2.11:2380").reconnect_client()
    assert restarted == ["kube-apiserver"]


def test_a_start_has_the_time_that_is_given() -> None:
    """A member that receives a large database is ready only after that."""
    given: dict[str, float] = {}

    class Recorder:
        def run(self, argv: Sequence[str], *, timeout: float = 0, check: bool = True) -> Result:
            given[argv[1]] = timeout
            return Result(0, "", "", 0.0, tuple(argv))

    Unit(cast(Any, Recorder()), "etcd.service", "e3", "https://e3:2380", "/none", 1800.0).start()
    assert given["start"] == 1800.0
    assert "TimeoutStartSec=infinity" in unit.service("/bin/etcd", "/data").splitlines()
