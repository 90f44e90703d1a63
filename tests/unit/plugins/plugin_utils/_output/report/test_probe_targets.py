# SPDX-License-Identifier: GPL-3.0-or-later
"""The report of an upgrade shows the Service and the applications."""

from __future__ import annotations

from ansible_collections.kubeops.cluster.plugins.plugin_utils._output.report import plans

from .sample import NOW, UPGRADE


def test_targets_follow_the_endpoint() -> None:
    service = {"requests": 0, "failed": 0, "unmeasured": "no route"}
    url = {"address": "http://shop/", "requests": 1200, "failed": 2, "unmeasured": ""}
    topic = plans.upgrade({**UPGRADE, "api": {**UPGRADE["api"], "service": service, "urls": [url]}}, NOW)
    assert topic.detail.seen == (
        *plans.upgrade(UPGRADE, NOW).detail.seen,
        ("succeeded at the Service kubernetes", "not measured: no route"),
        ("succeeded at http://shop/", "1,198 of 1,200"),
    )
