# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""New clusters get API servers that stop quickly; live ones keep what they have."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create.api_server_defaults import (
    api_server_defaults,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed

NEW = {"shutdown-send-retry-after": "true", "shutdown-watch-termination-grace-period": "5s"}


def host(state: str, shutdown: str = "") -> dict[str, Any]:
    kubernetes = {"state": state, "made_with": {"shutdown": shutdown}}
    return {"ansible_facts": {"kubeops_node": observed.stamped({"kubernetes": kubernetes})}}


@pytest.mark.parametrize(
    ("nodes", "flags"),
    [
        pytest.param([host("absent"), host("absent")], NEW, id="new"),
        pytest.param([host("absent"), {}], {}, id="one was not looked at, as with --limit"),
        pytest.param([host("complete"), host("absent")], {}, id="live, and one joins"),
        pytest.param([host("absent"), host("complete", "5s")], NEW, id="made with them"),
        pytest.param([host("partial", "5s"), host("absent")], NEW, id="kubeadm init was killed"),
        pytest.param(
            [host("complete", "20s")], {**NEW, "shutdown-watch-termination-grace-period": "20s"}, id="by its owner"
        ),
    ],
)
def test_flags(nodes: list[dict[str, Any]], flags: dict[str, str]) -> None:
    names = [f"cp{number}" for number in range(len(nodes))]
    assert api_server_defaults(names, dict(zip(names, nodes))) == flags
