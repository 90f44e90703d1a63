# SPDX-License-Identifier: GPL-3.0-or-later
"""The check that the virtual address has one holder."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import virtual_address
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

IGNORED = {"vip.in_use": "the switch does proxy ARP"}


def require_one_holder(*names: str, **given: Any) -> None:
    seen = {"held": True, "responders": ["02:00:00:00:00:01"], "advertised_by": "", "detail": ""}
    elections = {name: {"virtual_address": seen} for name in names}
    role = {"kubeops_vip": "10.0.0.100", "kubeops_load_balancer": "haproxy"}
    virtual_address.require_one_holder(Host({"ansible_play_hosts": names, **role, **given}), elections=elections)


def test_another_responder_fails_unless_the_rule_is_ignored() -> None:
    with pytest.raises(KubeopsError, match="so does another machine"):
        require_one_holder("cp1")
    require_one_holder("cp1", preflight_ignore=IGNORED)


def test_split_brain_cannot_be_ignored() -> None:
    with pytest.raises(KubeopsError, match="Several load balancers"):
        require_one_holder("cp1", "cp2", preflight_ignore=IGNORED)
