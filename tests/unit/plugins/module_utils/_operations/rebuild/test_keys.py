# SPDX-License-Identifier: GPL-3.0-or-later
"""Where a host stores its keys for a complete backup."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import files
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import sealed
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rebuild import keys


def test_the_etcd_ca_is_stored_through_the_service_that_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    texts = {"/etc/etcd.env": "ETCD_ADVERTISE_CLIENT_URLS=https://192.0.2.1:2379\n"}
    monkeypatch.setattr(files, "read_text", texts.get)
    monkeypatch.setattr(keys, "Gateway", lambda url, **_client: url)
    assert list(map(str, keys.gateways(sealed.ETCD))) == ["https://192.0.2.1:2379"]
    texts["/etc/etcd/etcd.env"] = 'ETCD_ADVERTISE_CLIENT_URLS="https://192.0.2.2:2379"\n'
    assert list(map(str, keys.gateways(sealed.ETCD))) == ["https://192.0.2.2:2379"]
