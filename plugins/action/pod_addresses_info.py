# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of pod_addresses_info: asks one control plane for the whole cluster."""

from __future__ import annotations

from typing import Any

from ..plugin_utils._run.control_plane import OnAnyControlPlane


class ActionModule(OnAnyControlPlane):
    """Checks all pods once."""

    MODULE = "kubeops.cluster.pod_addresses_info"

    def before_creation(self) -> dict[str, Any]:
        """There are no pods."""
        return {"changed": False, "pods": {}}
