# SPDX-License-Identifier: GPL-3.0-or-later
"""Which CiliumEndpoints a restore replaces, on the objects of a real cluster."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.restored.cilium_endpoints import stale

RECORDED = json.loads(Path(__file__).with_name("cilium.json").read_text())
ENDPOINT, POD = RECORDED["endpoint"], RECORDED["pod"]
OWN = POD["status"]["podIPs"][0]["ip"]


@pytest.mark.parametrize(
    ("addresses", "changed", "replaced"),
    [
        ([OWN], {}, False),
        (["fd00::7", OWN], {}, False),
        (["10.244.0.7"], {}, True),
        (["10.244.0.7", "fd00::7"], {}, True),
        ([], {}, False),
        (["10.244.0.7"], {"status": {}}, False),
        (["10.244.0.7"], {"metadata": {**ENDPOINT["metadata"], "namespace": "other"}}, False),
    ],
)
def test_only_an_endpoint_with_another_address_is_replaced(addresses, changed, replaced):
    pod = {**POD, "status": {"podIPs": [{"ip": address} for address in addresses]}}
    assert list(stale([{**ENDPOINT, **changed}], [pod])) == [pod] * replaced
