# SPDX-License-Identifier: GPL-3.0-or-later
"""What preflight refuses with a load balancer on every node."""

from __future__ import annotations

from typing import Any

import pytest

from .test_rules import complete, found, play

LOCAL = {"kubeops_load_balancer": "local", "kubeops_vip": "", "kubeops_endpoint": "127.0.0.1:8443"}
KUBESPRAY = {**LOCAL, "kubeops_endpoint": "192.0.2.11:6443", "kubeops_api_server_extra_sans": ["127.0.0.1"]}
HAPROXY = {"services": {"haproxy": {"active": True}}, "load_balancer": ""}


def listens(process: str, port: int) -> dict[str, Any]:
    return {"listening": [{"port": port, "protocol": "tcp", "address": "127.0.0.1", "process": process}]}


@pytest.mark.parametrize(
    ("variables", "live", "worker", "expected"),
    [
        (LOCAL, False, {}, None),
        (LOCAL, False, HAPROXY, None),
        (LOCAL, False, {**HAPROXY, **listens("haproxy", 80)}, ("load_balancer.unmanaged", "error", "w1")),
        (LOCAL, False, listens("nginx", 8443), ("node.port_taken", "error", "w1")),
        ({**LOCAL, "kubeops_endpoint": "127.0.0.1:6443"}, False, {}, ("endpoint.not_local", "error", "")),
        (KUBESPRAY, False, {}, ("endpoint.not_local", "error", "")),
        (LOCAL, True, {**HAPROXY, "load_balancer": "local", **listens("haproxy", 8443)}, None),
        (LOCAL, True, {"load_balancer": "central"}, ("load_balancer.switch", "error", "w1")),
        ({}, True, {"load_balancer": "local"}, ("load_balancer.switch", "error", "w1")),
        ({**LOCAL, "kubeops_endpoint": "192.0.2.9:6443"}, True, {}, ("load_balancer.switch", "error", "")),
        (
            KUBESPRAY,
            True,
            {"load_balancer": "static_pod", **listens("nginx", 6443)},
            ("endpoint.on_node", "warning", ""),
        ),
    ],
)
def test_rules(variables: dict[str, Any], live: bool, worker: dict[str, Any], expected: tuple[str, ...] | None) -> None:
    given = play(**variables)
    if live:
        complete(given, "https://127.0.0.1:8443")
    given["facts"]["w1"].update(worker)
    assert found(given) == ({expected} if expected else set())
