# SPDX-License-Identifier: GPL-3.0-or-later
"""The input of check_fleet. tests/integration/fleet has everything that needs kubectl."""

from __future__ import annotations

import base64
from datetime import date
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import Minor
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.fleet import contexts, fleet, served


def test_dates_as_yaml_and_json_give_them() -> None:
    found = fleet.end_of_life({"eks": {"1.30": date(2026, 7, 23), "1.33": "2027-07-29"}})
    assert found == {("EKS", Minor(1, 30)): date(2026, 7, 23), ("EKS", Minor(1, 33)): date(2027, 7, 29)}


@pytest.mark.parametrize(
    "given",
    [
        {"EKS": {1.30: "2026-07-23"}},
        {"ECS": {}},
        {"EKS": "2026-07-23"},
        {"EKS": {"1.30": "soon"}},
        {"EKS": {"1": "2026-07-23"}},
    ],
)
def test_invalid_dates_are_refused(given: dict[str, Any]) -> None:
    with pytest.raises(Refusal, match="check_fleet_end_of_life"):
        fleet.end_of_life(given)


@pytest.mark.parametrize("name", ["kubeconfigs", "results", "kubectl"])
def test_a_missing_file_is_refused(name: str) -> None:
    missing = "/nonexistent/kubectl"
    with pytest.raises(Refusal, match=f"check_fleet_{name}"):
        fleet.observe(fleet.Sources(**{"kubectl": missing, name: missing if name == "kubectl" else [missing]}), 1)


@pytest.mark.parametrize(
    ("claims", "years"),
    [
        (b'{"iat": 1790000000, "exp": 1810000000}', (2026, 2027)),
        (b'{"sub": "a legacy token"}', None),
        (b'{"exp": 1e99}', None),
        (b"[]", None),
        (b"\xff", None),
    ],
)
def test_the_period_of_a_token(claims: bytes, years: tuple[int, int] | None) -> None:
    found = contexts.token_period(f"e30.{base64.urlsafe_b64encode(claims).decode().rstrip('=')}.c2ln")
    assert (found and tuple(one.year for one in found)) == years


@pytest.mark.parametrize(
    ("host", "exempt", "direct"),
    [
        ("api.example.com", "", False),
        ("localhost", "", True),
        ("127.0.0.5", "", True),
        ("api.example.com", "other, .example.com", True),
        ("api.example.com", "example.com:6443", True),
        ("api.example.com", "example.com:443", False),
        ("notexample.com", "example.com", False),
        ("10.1.2.3", "10.0.0.0/8", True),
        ("11.1.2.3", "10.0.0.0/8", False),
        ("10.1.2.3", "*", True),
    ],
)
def test_the_proxy_of_the_environment(host: str, exempt: str, direct: bool) -> None:
    assert served.proxy_of(host, 6443, {"https_proxy": "proxy:3128", "NO_PROXY": exempt}) == (
        "" if direct else "proxy:3128"
    )
