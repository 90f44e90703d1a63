# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin for kubelet_csr_approve: runs the module on any healthy control plane."""

from __future__ import annotations

from typing import Any

from ..plugin_utils._run.control_plane import OnAnyControlPlane


class ActionModule(OnAnyControlPlane):
    """One call for all nodes, on one control plane."""

    MODULE = "kubeops.cluster.kubelet_csr_approve"

    def before_creation(self) -> dict[str, Any]:
        """Every node would get a certificate."""
        return {"changed": True, "nodes": []}
