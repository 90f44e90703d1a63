# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The service on each control plane node that approves kubelet serving CSRs, by the rules of the playbooks.

It never denies a CSR, and approving one twice does no harm, so the nodes need no lock.
"""

from __future__ import annotations

import sys
import time
from collections.abc import Iterator
from typing import NoReturn

from ..._core.errors import KubeopsError
from ..._kube import api
from ..._kubeadm import kubelet_approve, kubelet_names, kubelet_serving

SECONDS = 10.0
# After a round in which CSRs stayed pending. Each costs a request, and there may be one from every node.
REFUSED_SECONDS = 30.0
PENDING = "left pending"


def approve(client: api.ApiClient) -> Iterator[str]:
    """Approve the CSRs that match, and yield a line for each pending one. If there is none, it sends one request."""
    requests = kubelet_approve.pending(client)
    listed = kubelet_names.read(client) if requests else {}
    for node, request in requests.items():
        name = request["metadata"]["name"]
        reasons = [f"the ConfigMap {kubelet_names.NAME} lacks this node; run approve_kubelet_certificates"]
        if node in listed:
            reasons = kubelet_serving.why_not(request, listed[node], client.get(api.object_path("nodes", node)))
        if reasons:
            yield f"{PENDING} {name} of {node}: {'; '.join(reasons)}"
        else:
            kubelet_approve.approve(client, name)
            yield f"approved {name} of {node}"


def serve() -> NoReturn:
    """Log only what is new. Each round reads admin.conf and the CA again, because they get renewed."""
    logged: list[str] = []
    while True:
        lines: list[str] = []
        try:
            with api.admin() as client:
                lines.extend(approve(client))
        except (KubeopsError, OSError) as error:
            lines.append(f"cannot approve CSRs: {error}")
        sys.stdout.write("".join(f"{line}\n" for line in lines if line not in logged))
        sys.stdout.flush()
        logged = lines
        time.sleep(REFUSED_SECONDS if any(line.startswith(PENDING) for line in lines) else SECONDS)
