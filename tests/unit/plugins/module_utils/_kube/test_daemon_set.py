# SPDX-License-Identifier: GPL-3.0-or-later
"""A rolling update that a node which is down has stalled."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.daemon_set import REVISION, DaemonSet

ITEM = {
    "metadata": {"uid": "own", "generation": 2},
    "spec": {"selector": {}},
    "status": {"observedGeneration": 2, "desiredNumberScheduled": 4},
}


def owned(name: str, revision: str) -> dict[str, Any]:
    return {"name": name, "labels": {REVISION: revision}, "ownerReferences": [{"uid": "own"}]}


class Api:
    """states: old, new, starting or ending, for the pod on each node."""

    def __init__(self, states: str) -> None:
        self.states, self.deleted = dict(zip("abcd", states.split())), ""

    def get(self, _path: str) -> dict[str, Any]:
        return ITEM

    def items(self, path: str) -> list[dict[str, Any]]:
        if "controllerrevisions" in path:
            return [{"revision": 2, "metadata": owned("", "new")}]
        return [
            {
                "metadata": {
                    **owned(node, "new" if state in ("new", "starting") else "old"),
                    "deletionTimestamp": "now" if state == "ending" else None,
                },
                "spec": {"nodeName": node},
                "status": {"conditions": [{"type": "Ready", "status": str(state in ("old", "new"))}]},
            }
            for node, state in self.states.items()
        ]

    def delete(self, path: str) -> None:
        self.deleted += path[-1]


@pytest.mark.parametrize(
    ("states", "down", "at_once", "deleted", "done"),
    [
        ("old old old ending", "d", 10, "a", False),
        ("ending old old ending", "d", 10, "", False),
        ("starting old old ending", "d", 10, "", False),
        ("new old old ending", "d", 1, "b", False),
        ("new old old ending", "d", 10, "bc", False),
        ("new new starting ending", "d", 1, "", False),
        ("new new new ending", "d", 1, "", True),
        ("new new new starting", "d", 1, "", True),
        ("new new new starting", "", 1, "", False),
        ("old old old old", "", 10, "", False),
        ("new starting old old", "", 10, "cd", False),
    ],
)
def test_pods_are_replaced_on_the_other_nodes(states: str, down: str, at_once: int, deleted: str, done: bool) -> None:
    api = Api(states)
    assert DaemonSet(api, "kube-system", "kube-proxy").advance(ITEM, list(down), at_once) is done
    assert api.deleted == deleted
