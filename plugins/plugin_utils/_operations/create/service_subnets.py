# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The additional Service subnets of a cluster that is being created."""

from __future__ import annotations

from typing import Any

from ....module_utils._kube.apply.objects import as_list
from ....module_utils._network import service_ranges
from ..._inventory.model import listed_networks
from ..._inventory.schema import EXTRA_SERVICE_SUBNETS
from ..._run.host import Host, unique
from ..._run.step import Steps, cluster_step
from . import new_nodes


def missing(host: Host) -> dict[str, Any] | None:
    """Options of kube_apply; None if the cluster has them all. Preflight refuses a missing one once it is in use."""
    wanted = unique([str(subnet) for subnet in listed_networks(host.get(EXTRA_SERVICE_SUBNETS))])
    absent = [subnet for subnet in wanted if subnet not in (host.live.get("service_subnets") or ())]
    if not absent or (host.get("ansible_check_mode") and new_nodes.cluster_is_new(host)):
        return None
    return {"content": as_list(map(service_ranges.document, absent))}


STEPS: Steps = {"service_subnets": cluster_step("cni", "kube_apply", missing)}
