# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which kind of load balancer a host has. Part of the node's facts, so it imports little."""

from __future__ import annotations

from pathlib import Path

from ..._core import files, paths
from .model import HAPROXY_CONFIG, MANAGED

LOCAL, CENTRAL, STATIC_POD = "local", "central", "static_pod"
LOCAL_HEADER = f"{MANAGED}\n# Serves only this node (kubeops_load_balancer: local)."
# Kubespray (roles/kubernetes/node/tasks/loadbalancer) and kubekey run these on their workers.
STATIC_PODS = ("nginx-proxy.yml", "nginx-proxy.yaml", "haproxy.yml", "haproxy.yaml")


def of_config(config: str) -> str:
    """LOCAL or CENTRAL for a haproxy.cfg that this collection wrote; otherwise empty."""
    return LOCAL if config.startswith(LOCAL_HEADER) else CENTRAL if config.startswith(MANAGED) else ""


def of_host() -> str:
    """The kind of this host's load balancer; empty if it has none that is known."""
    static_pod = any(Path(paths.MANIFESTS, name).exists() for name in STATIC_PODS)
    return of_config(files.read_text(HAPROXY_CONFIG) or "") or (STATIC_POD if static_pod else "")
