# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of pod_cidr_info: runs it on a healthy control plane node."""

from __future__ import annotations

from ..plugin_utils._run.control_plane import OnAnyControlPlane


class ActionModule(OnAnyControlPlane):
    """Reads node addresses and pod CIDRs from one control plane."""

    MODULE = "kubeops.cluster.pod_cidr_info"
