# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks before kubeadm init and reset: is there another API server at the endpoint, or another etcd member."""

from __future__ import annotations

import json
import ssl
from collections.abc import Sequence
from typing import TYPE_CHECKING
from urllib.parse import urlsplit

from .._core import files, http, paths
from .._core.errors import KubeopsError, Refusal
from .._core.plan import Plan
from .._etcd.model import Member
from . import own_etcd, plan

if TYPE_CHECKING:
    from .._core.node_model import Kubernetes, MarkerData

HTTPS_PORT = 443
TIMEOUT_SECONDS = 2.0


def require_no_other_cluster(observed: Kubernetes, planned: Plan, endpoint: str) -> None:
    """Raise Refusal when init would create a second cluster, or reset would break one."""
    if endpoint:
        _require_silent(endpoint)
    if planned.steps[0].action == plan.RESET:
        require_alone(observed["markers"], _etcd_members())


def api_server_status(endpoint: str) -> int | None:
    """The HTTP status with which an API server responds at the endpoint; None if there is none."""
    try:
        answer = http.request(f"https://{endpoint}/version", insecure=True, timeout=TIMEOUT_SECONDS)
    except KubeopsError:
        return None
    return answer.status if _is_api_server(answer) else None


def _require_silent(endpoint: str) -> None:
    """No API server but this node's own, from an init that stopped late, may answer."""
    status = api_server_status(endpoint)
    if status and not _is_own(endpoint):
        raise Refusal(
            "a Kubernetes API server is already running at the endpoint, and this node is not part of its cluster",
            seen=f"https://{endpoint}/version answered with HTTP {status}",
            fix="run against the control planes of that cluster, or set kubeops_endpoint to an unused address",
            rule="endpoint_in_use",
        )


def _is_api_server(answer: http.Response) -> bool:
    try:
        body = json.loads(answer.body)
    except ValueError:
        return False
    return isinstance(body, dict) and ("gitVersion" in body or body.get("kind") == "Status")


def _is_own(endpoint: str) -> bool:
    """Tell whether the endpoint leads to this node: every API server has a certificate of its own."""
    own = files.read_text(paths.API_SERVER_CERT)
    address = urlsplit(f"https://{endpoint}")
    try:
        served = http.peer_certificate(address.hostname or "", address.port or HTTPS_PORT, TIMEOUT_SECONDS)
        return own is not None and served == ssl.PEM_cert_to_DER_cert(own)
    except (OSError, ValueError):
        return False


def _etcd_members() -> Sequence[Member] | None:
    """Members that this node's etcd names; None if it is not responding."""
    etcd = own_etcd.local_etcd()
    if etcd is None:
        return None
    try:
        return etcd.members()
    except KubeopsError:
        return None


def require_alone(markers: MarkerData, members: Sequence[Member] | None) -> None:
    """Raise Refusal unless this node's etcd is known to have no other members (pure).

    members is None if etcd is not responding, which is expected after an interrupted reset: that reset has checked.
    """
    if not markers["etcd_data"]:
        return
    if members is None and markers["unfinished"] != plan.RESET:
        raise Refusal(
            "cannot check whether this node's etcd has other members, so resetting the node could break their cluster",
            seen="etcd has data on this node but is not responding",
            fix="get etcd running (check the container runtime, the kubelet and crictl logs), or continue with "
            "kubeops_on_partial=resume; if it is the only member, copy its data elsewhere, and run kubeadm reset here",
            rule="etcd_silent",
        )
    if members is not None and len(members) > 1:
        raise Refusal(
            "this node's etcd has other members, so resetting the node to bootstrap a new cluster would break theirs",
            seen="etcd members: " + ", ".join(member.name or member.id for member in members),
            fix="repair the node instead with kubeops_on_partial=resume",
            rule="etcd_has_other_members",
        )
