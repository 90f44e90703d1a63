# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves Cilium's agents to a new control plane endpoint; see playbooks/move_endpoint.yml."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._run.control_plane import ControlPlanes
from ..._run.host import Host
from ..._run.inputs import PerHost
from ..._run.step import Steps, procedure
from ..charts import cilium, cilium_rollout
from .endpoint import cilium_behind, cilium_endpoints, old


def move(planes: ControlPlanes, host: Host, options: Mapping[str, Any], *, config_maps: PerHost) -> dict[str, Any]:
    """Deploy the chart, if the inventory manages a Cilium that uses another endpoint.

    After an interruption, all agents may have the new one although the rollout is unfinished.
    """
    moving = cilium_behind(host, config_maps) or (old(host) and cilium_endpoints(host, config_maps))
    due = moving and host.get("kubeops_cni") and cilium.wanted(host) is not None
    return cilium_rollout.apply(planes, host, options) if due else {}


STEPS: Steps = {"endpoint_cilium": procedure("move_endpoint", move)}
