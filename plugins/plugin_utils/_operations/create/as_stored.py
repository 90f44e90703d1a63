# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps a running cluster's own spelling of settings that the inventory has not changed, so nothing restarts (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ....module_utils._kubeadm import config, overlay
from ..._inventory.live_settings import canonical

KIND = "ClusterConfiguration"


def applied(cluster: Mapping[str, Any], stored: Mapping[str, Any]) -> dict[str, Any]:
    """The module option cluster with the values of live_settings.as_stored that it agrees with."""
    subnets = [name for name in ("pod_subnet", "service_subnet") if name in stored]
    found = {
        **cluster,
        **{name: stored[name] for name in subnets if canonical(stored[name]) == canonical(cluster[name])},
    }
    plugins = stored.get(config.ADMISSION)
    if plugins and plugins == cluster["api_server"]["extra_args"].get(config.ADMISSION):
        # NodeRestriction is added to the flag before the overlay is merged, so an overlay can keep it out.
        own = {"apiServer": {"extraArgs": config.arguments({config.ADMISSION: plugins})}}
        users = overlay.read(KIND, cluster["extra"].get(KIND) or {}).fields
        found["extra"] = {**cluster["extra"], KIND: overlay.laid_over(own, users)}
    return found
