# SPDX-License-Identifier: GPL-3.0-or-later
"""Rewriting Secrets in a real etcd. The API server's part, one write for each patch, is played by the test."""

from __future__ import annotations

import random
from collections.abc import Callable

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.usage import MIB
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import ApiClient
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.static_pod import StaticPod
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import own_etcd
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.encryption import cluster

from tests.embedded_etcd import EtcdCluster, binaries, minor

KEY, ENVELOPE, DIRECTORY = "secretbox:new", b"k8s:enc:secretbox:v1:new:", b"/registry/secrets/"
QUOTA = 16 * MIB


@pytest.mark.parametrize(
    ("quota", "filled", "compacts", "error"),
    [
        (QUOTA, 0.1, False, ""),
        (-1, 0.1, False, ""),
        (QUOTA, 0.6, True, ""),
        (QUOTA, 0.96, False, "etcd is too close to its quota"),
    ],
)
def test_the_old_revisions_never_fill_the_quota(
    make_cluster: Callable[..., EtcdCluster],
    monkeypatch: pytest.MonkeyPatch,
    quota: int,
    filled: float,
    compacts: bool,
    error: str,
) -> None:
    if not binaries():
        pytest.skip("no etcd binary")
    # The transactions of writes and compactions are scaled down with the quota.
    compaction = f"--{'experimental-' if minor(binaries()[-1]) == '3.5' else ''}compaction-batch-limit=4"
    etcd = make_cluster(more=(f"--quota-backend-bytes={quota}", "--backend-batch-limit=1", compaction))
    gateway, chance, releases = etcd.gateway(), random.Random(1), dict[str, bytes]()
    while int(gateway.status()["dbSize"]) < filled * QUOTA:
        name = f"team-{chance.randrange(50)}/sh.helm.release.v1.web.v{len(releases)}"
        releases[name] = bytes(chance.randrange(20_000, 200_000))
        gateway.put(DIRECTORY + name.encode(), releases[name])

    def patch(_api: ApiClient, name: str) -> str:
        try:
            gateway.put(DIRECTORY + name.encode(), ENVELOPE + releases[name])
        except KubeopsError as failure:
            return failure.seen
        return ""

    flags = {"servers": gateway.url, "cafile": gateway.ca_file, "certfile": gateway.cert_file}
    arguments = {f"etcd-{name}": [value] for name, value in {**flags, "keyfile": gateway.key_file}.items()}
    monkeypatch.setattr(own_etcd, "api_server", lambda: StaticPod(arguments=arguments))
    monkeypatch.setattr(cluster, "_patch", patch)
    api = ApiClient(gateway.url, gateway.ca_file, "")
    if error:
        with pytest.raises(KubeopsError, match=error):
            cluster.rewrite(api, KEY)
    else:
        assert cluster.rewrite(api, KEY) == len(releases)
        assert cluster.counted(api) == {KEY: len(releases)}
    assert not gateway.alarms()
    assert (gateway.content_at(0)[1] > 0) == compacts
