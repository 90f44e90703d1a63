# SPDX-License-Identifier: GPL-3.0-or-later
"""A real API server evaluates the policy that keeps another out of the Service. The addresses are only data."""

from __future__ import annotations

import re
from collections.abc import Iterator

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH, ApiClient
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import api_service
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server

SLICES = api_service.SLICE.rpartition("/")[0]


def listed(servers: str) -> dict[str, object]:
    """One digit for each API server. A terminating one is followed by t."""
    return {
        "endpoints": [
            {"addresses": [f"10.0.0.{digit}"], "conditions": api_service.TERMINATING if mark else {"ready": True}}
            for digit, mark in re.findall(r"(\d)(t?)", servers)
        ]
    }


def allows(api: ApiClient, old: str, new: str, name: str = "kubernetes") -> bool:
    before, after = listed(old), listed(new)
    api.delete(f"{SLICES}/{name}")
    api.create(SLICES, {"metadata": {"name": name}, "addressType": "IPv4", **before})
    return api.request(f"{SLICES}/{name}", "PATCH", after, {"Content-Type": MERGE_PATCH}).status == 200


@pytest.fixture
def api(tmp_path_factory: pytest.TempPathFactory) -> Iterator[ApiClient]:
    directory = tmp_path_factory.mktemp("api")
    with api_server.running(directory) as session:
        client = ApiClient(session.url, str(directory / CA), str(directory / IDENTITY))
        assert clock.until(lambda: allows(client, "23", "123"), 60)
        yield client


def test_only_the_return_to_a_complete_service_is_denied(api: ApiClient) -> None:
    api_service.enforce(api, {"metadata": {"name": "cp1", "uid": "1"}}, "10.0.0.1", ["10.0.0.2", "10.0.0.3"])
    assert clock.until(lambda: not allows(api, "32", "213"), 60)
    assert not allows(api, "1t23", "123")
    assert not allows(api, "1t23", "23"), "an API server removes itself before it has answered its last requests"
    assert allows(api, "123", "123") and api_service.mark_terminating(api, "10.0.0.1")
    assert api.get(api_service.SLICE)["endpoints"] == listed("1t23")["endpoints"]
    assert not api_service.mark_terminating(api, "10.0.0.1")
    allowed = {
        "it leaves": ("123", "23"),
        "another fails while it terminates": ("1t23", "12"),
        "both fail": ("1t23", "2"),
        "another fails": ("23", "12"),
        "another fails while it is down": ("23", "2"),
        "it is the last one": ("23", "1"),
        "another returns": ("2", "123"),
        "another joins": ("23", "1234"),
        "it has a new address": ("23", "234"),
        "all were down": ("", "123"),
        "another Service": ("23", "123", "shop"),
    }
    assert [case for case, change in allowed.items() if not allows(api, *change)] == []

    api_service.readmit(api, "cp2")
    assert api_service.withdrawn(api) == "cp1"
    api_service.readmit(api, "cp1")
    assert api.items(api_service.POLICIES) == api.items(api_service.BINDINGS) == []
    assert clock.until(lambda: allows(api, "23", "123"), 60)
