# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a failing node's files are generated from. A healthy peer runs this alone, so it imports little."""

from __future__ import annotations

from typing import Any

from ..._health.system_objects.config_maps import defect
from ..._host import static_pods
from ..._kube.api import config_map_data
from ..._kubeadm.privileged import privileged
from ..._kubeadm.probe import own_node_name
from .model import STATIC_PODS


def read() -> dict[str, Any]:
    """On a healthy control plane node: the cluster's settings, and this node's manifests. They may contain secrets."""
    with privileged() as api:
        stored = {
            key: config_map_data(api, name).get(key, "")
            for name, key in (("kubeadm-config", "ClusterConfiguration"), ("kubelet-config", "kubelet"))
        }
    usable = all("\nkind: " in text for text in stored.values()) and not defect("kubelet", stored["kubelet"])
    return {
        "documents": list(stored.values()) if usable else [],
        "manifests": {name: static_pods.manifest_text(name) for name in STATIC_PODS},
        "name": own_node_name(),
    }
