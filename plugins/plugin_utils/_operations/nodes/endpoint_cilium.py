# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves Cilium's agents to a new control plane endpoint; see playbooks/move_endpoint.yml."""

from __future__ import annotations

from typing import Any

from ..._run.host import Host
from ..._run.inputs import PerHost
from ..._run.step import RoleStep, Steps
from ..charts import cilium, cilium_rollout
from .endpoint import cilium_behind


def chart(host: Host, *, config_maps: PerHost) -> dict[str, Any] | None:
    """None unless the inventory manages a Cilium that uses another endpoint."""
    return cilium.wanted(host) if host.get("kubeops_cni") and cilium_behind(host, config_maps) else None


STEPS: Steps = {
    "endpoint_cilium": RoleStep(
        "move_endpoint", "", chart, compared=False, whole_cluster=True, procedure=cilium_rollout.apply
    ),
}
