# SPDX-License-Identifier: GPL-3.0-or-later
"""The module waits until a node that has just joined has its pod CIDR."""

from __future__ import annotations

from contextlib import nullcontext
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.modules import pod_cidr_info


def test_it_reads_again_until_the_cidr_is_allocated(monkeypatch: pytest.MonkeyPatch) -> None:
    joined = {"metadata": {"name": "w1"}, "status": {"addresses": [{"type": "InternalIP", "address": "10.0.0.2"}]}}
    answers = {"/api/v1/nodes": iter([[joined], [{**joined, "spec": {"podCIDRs": ["10.244.1.0/24"]}}]])}
    api = SimpleNamespace(items=lambda path: next(answers[path]))
    monkeypatch.setattr(pod_cidr_info, "admin", lambda: nullcontext(api))
    monkeypatch.setattr(pod_cidr_info, "POLL_SECONDS", 0)
    module: Any = SimpleNamespace(params={"wait_for": ["w1"], "timeout": 5}, check_mode=False)
    assert pod_cidr_info.run(module)["nodes"] == [
        {"name": "w1", "addresses": ["10.0.0.2"], "pod_cidrs": ["10.244.1.0/24"]}
    ]
