# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of node_drain: runs it on a healthy control plane node."""

from __future__ import annotations

from functools import partial
from typing import Any

from ..module_utils._core import clock
from ..module_utils._kube.drain.down_nodes import GRACE_SECONDS
from ..plugin_utils._run.control_plane import OnAnyControlPlane

# Each attempt reads all pods.
POLL_SECONDS = 10.0


class ActionModule(OnAnyControlPlane):
    """Drains nodes from one control plane."""

    MODULE = "kubeops.cluster.node_drain"

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Repeat the module while it refuses, before any change, because of a node that has just gone down."""
        attempt = partial(super().run, tmp, task_vars)
        result = attempt()
        if "wait" in result:
            self._display.display(f"Waiting {result['wait']['what']}")
            result = clock.watch(attempt, lambda found: "wait" not in found, GRACE_SECONDS, POLL_SECONDS)
            result.pop("wait", None)
        return result
