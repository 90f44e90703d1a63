# SPDX-License-Identifier: GPL-3.0-or-later
import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.restored import cilium_nodes

OLD, NEW = "192.0.2.12", "192.0.2.240"


@pytest.mark.parametrize(
    ("published", "own", "ready", "stale"),
    [
        ([OLD], [NEW], "True", True),
        ([NEW], [NEW], "True", False),
        ([NEW], [NEW, "fd00::1"], "True", False),
        ([OLD], [NEW], "Unknown", False),
        ([OLD], [], "True", False),
    ],
)
def test_only_a_running_agent_with_an_old_address_restarts(published, own, ready, stale):
    addresses = [{"type": "InternalIP", "ip": ip} for ip in published]
    addresses.append({"type": "CiliumInternalIP", "ip": "10.244.1.44"})
    status = {
        "addresses": [{"type": "InternalIP", "address": address} for address in own],
        "conditions": [{"type": "Ready", "status": ready}],
    }
    objects = [{"metadata": {"name": name}, "spec": {"addresses": addresses}} for name in ("w1", "removed")]
    assert list(cilium_nodes.stale(objects, [{"metadata": {"name": "w1"}, "status": status}])) == ["w1"] * stale
