# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Evaluates the API probe's statistics: whether they are current, and whether too many requests failed (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._core.errors import KubeopsError

# The probe writes its statistics every second; a busy disk may delay that.
STALE_SECONDS = 60.0


def answered(account: Mapping[str, Any]) -> int:
    """The number of successful requests."""
    return int(account.get("requests", 0)) - int(account.get("failed", 0))


def why_blind(active: bool, age: float | None) -> str:
    """Why the probe is not counting; empty if it is. age: seconds since it wrote statistics, None if it never did."""
    if not active:
        return "the unit kubeops-api-probe is not active"
    if age is None:
        return "the probe has not written any statistics"
    return f"the probe last wrote its statistics {age:.0f} s ago" if age > STALE_SECONDS else ""


def require_budget(account: Mapping[str, Any], budget: int, blind: str) -> None:
    """Raise KubeopsError if failures exceed the budget or were not counted. A negative budget disables the check."""
    if budget < 0:
        return
    _require_counting(blind)
    if account["failed"] <= budget:
        return
    first = "; ".join(f"{entry['at']} {entry['request']}: {entry['reason']}" for entry in account["failures"][:3])
    raise KubeopsError(
        f"{account['failed']} of {account['requests']} requests of the API test client failed; the limit is {budget}",
        seen=f"longest API outage {account['longest_outage']} s; {first}",
        fix="check the load balancer and the API servers, then run the playbook again; to tolerate more "
        "failures, raise upgrade_cluster_error_budget or rotate_ca_error_budget",
        details={"account": dict(account)},
    )


def urls_undecided(account: Mapping[str, Any], budget: int) -> bool:
    """Whether a URL fails now, and none has spent its budget yet."""
    urls = account.get("urls", ())
    return any(url["failing"] for url in urls) and all(url["failed"] <= budget for url in urls)


def require_url_budget(account: Mapping[str, Any], budget: int, blind: str) -> None:
    """Like require_budget, for each application URL on its own."""
    if budget < 0 or not account.get("urls"):
        return
    _require_counting(blind)
    spent = [
        f"{url['address']}: {url['failed']} of {url['requests']} requests failed, the first at "
        f"{url['failures'][0]['at']} ({url['failures'][0]['reason']})"
        for url in account["urls"]
        if url["failed"] > budget
    ]
    if spent:
        raise KubeopsError(
            f"an application has spent its budget of {budget} failed requests, so no further node is started",
            seen="; ".join(spent),
            fix="check its replicas, readiness probe and PodDisruptionBudget, then run the playbook again; to "
            "tolerate more failures, raise upgrade_cluster_url_budget",
        )


def _require_counting(blind: str) -> None:
    if blind:
        raise KubeopsError(
            "the API test client is not running, so failed API requests cannot be counted",
            seen=blind,
            fix="check journalctl -u kubeops-api-probe on this control plane node, then run the playbook again",
        )
