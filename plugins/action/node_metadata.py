# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of node_metadata: runs it on a healthy control plane node."""

from __future__ import annotations

from typing import Any

from ..plugin_utils._run.control_plane import OnAnyControlPlane


class ActionModule(OnAnyControlPlane):
    """One call for all nodes, on one control plane."""

    MODULE = "kubeops.cluster.node_metadata"

    def before_creation(self) -> dict[str, Any]:
        """Report a change if any labels or taints are set."""
        nodes = self._task.args.get("nodes", {}).values()
        return {"changed": any(node.get("labels") or node.get("taints") is not None for node in nodes), "patched": []}
