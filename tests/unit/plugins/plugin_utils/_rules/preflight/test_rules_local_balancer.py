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


EXTERNAL = {**KUBESPRAY, "kubeops_load_balancer": "external"}


@pytest.mark.parametrize(
    ("variables", "server", "new", "facts", "expected"),
    [
        (KUBESPRAY, "127.0.0.1:6443", "w1", {}, None),
        (EXTERNAL, "127.0.0.1:6443", "w1", {}, ("load_balancer.missing", "error", "w1")),
        (EXTERNAL, "localhost:6443", "cp9", {}, ("load_balancer.missing", "warning", "w1")),
        (EXTERNAL, "127.0.0.1:6443", "w1", {"load_balancer": "static_pod"}, None),
        (EXTERNAL, "127.0.0.1:6443", "w1", listens("envoy", 6443), None),
        (EXTERNAL, "192.0.2.11:6443", "w1", {}, None),
        (KUBESPRAY, "127.0.0.1:7445", "w1", {}, ("load_balancer.missing", "error", "w1")),
        (KUBESPRAY, "127.0.0.1:6443", "cp3", {}, ("load_balancer.backends", "warning", "cp3")),
        (LOCAL, "127.0.0.1:8443", "cp3", {}, None),
    ],
)
def test_kube_proxy_on_loopback(
    variables: dict[str, Any], server: str, new: str, facts: dict[str, Any], expected: tuple[str, ...] | None
) -> None:
    given = {**play(**variables), "proxy_server": f"https://{server}"}
    complete(given, "https://127.0.0.1:6443")
    given["facts"].get(new, {}).update(kubernetes={"state": "absent"}, listening=[])
    given["facts"]["w1"].update(facts)
    assert {one for one in found(given) if one[0].startswith("load_balancer.")} == ({expected} if expected else set())
