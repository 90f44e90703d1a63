# SPDX-License-Identifier: GPL-3.0-or-later
"""A first member whose data was created in advance."""

from __future__ import annotations

import shutil
import tempfile
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import static_pod
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import first_member, journal, probe

from tests.embedded_etcd import EtcdCluster, binaries


@pytest.mark.parametrize("etcd", binaries(), ids=str)
def test_it_serves_and_never_bootstraps_again(etcd: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(journal, "unfinished", lambda: {"operation": "init"})
    cluster = EtcdCluster.make(tmp_path, [etcd], more=("--initial-cluster-state=existing",))
    member, data = cluster.members[0], tmp_path / "m1"
    pod = static_pod.parse("".join(f"    - {flag}\n" for flag in member.arguments))
    data.mkdir(mode=0o700)
    with tempfile.TemporaryDirectory() as work:  # a socket needs a short path
        first_member.create_data(Runner(Programs()), str(etcd), pod, work)
    assert [path.name for path in data.iterdir()] == ["member"]
    assert probe.has_unused_data(str(data))
    try:
        cluster.start()
        assert not probe.has_unused_data(str(data))
        cluster.put(b"key", b"value")
        (listed,) = cluster.ask("/v3/cluster/member/list", {})["members"]
        assert (listed["name"], listed["clientURLs"]) == ("m1", [member.url])
        assert listed["peerURLs"] == [pod.argument("initial-advertise-peer-urls")]
        member.kill()
        shutil.rmtree(data)
        member.start()
        assert member.process is not None and member.process.wait(30) != 0
    finally:
        cluster.stop()
