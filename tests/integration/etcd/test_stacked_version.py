# SPDX-License-Identifier: GPL-3.0-or-later
"""A new image tag of stacked etcd is compared with the versions that real members report."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import kubeadm_reconfigure

from tests.embedded_etcd import EtcdCluster


@pytest.mark.parametrize(("step", "rule"), [(-1, "etcd_downgrade"), (2, "etcd_one_minor_at_a_time")])
def test_an_unsafe_tag_is_refused(single: EtcdCluster, step: int, rule: str, monkeypatch: pytest.MonkeyPatch) -> None:
    etcd = single.gateway()
    assert clock.until(lambda: etcd.cluster_version() != "not_decided", 10)
    monkeypatch.setattr(kubeadm_reconfigure.own_etcd, "local_etcd", lambda: etcd)
    minor = int(etcd.status()["version"].split(".")[1])
    live, wanted = (f"    image: registry.k8s.io/etcd:3.{number}.40-0\n" for number in (minor, minor + step))
    with pytest.raises(Refusal, match=rule):
        kubeadm_reconfigure.require_safe_etcd_version(live, wanted)
