# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Verifies that the collection's controller enforces NetworkPolicies."""

from __future__ import annotations

from collections.abc import Collection, Sequence

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._core.finding import some
from ..._core.ip import bracket
from ..._kube.api import MERGE_PATCH, ApiClient, object_path
from ..._network.cni import policies
from ..._network.cni.policy_manifest import LABEL, NAME, NAMESPACE
from . import local, paths, pods

POLICIES = object_path("networkpolicies", "", pods.NAMESPACE, "networking.k8s.io/v1")
SELECTED = f"-n {NAMESPACE} -l {LABEL}={NAME}"
SYNC_SECONDS = 60.0
POLL_SECONDS = 0.2


def require_running(api: ApiClient, names: Collection[str], timeout: float) -> None:
    """Wait for the controller on these nodes."""
    nodes = [node for node in api.items(policies.NODES) if node["metadata"]["name"] in names]
    if down := clock.watch(lambda: policies.down(nodes, api.items(policies.PODS)), lambda found: not found, timeout):
        raise KubeopsError(
            f"the NetworkPolicy controller is not running after {timeout:g} s",
            some([f"{node}: {reason}" for node, reason in down.items()]),
            f"see why with kubectl describe pods {SELECTED}. If the nodes cannot pull its image, set cni_policy_image",
        )


def require_blocked(api: ApiClient, servers: Sequence[pods.Pod], clients: Sequence[pods.Pod], own_node: str) -> bool:
    """Deny ingress to the test pods, which have been reached before, and wait until none accepts a connection.

    The controller stays ready if it cannot write its rules, so only traffic shows that. Returns False if the
    namespace's policies are not those of the test.
    """
    allowing = [item["metadata"]["name"] for item in api.items(POLICIES) if item["spec"].get("ingress")]
    if allowing != [pods.NAME]:
        return False
    process = next((paths.owner(pod["address"]) for pod in clients if pod["node"] == own_node), None)
    # No policy keeps a node from its own pods.
    nodes = {f"{bracket(pod['address'])}:{pods.PORT}": pod["node"] for pod in servers}
    targets = [target for target, node in nodes.items() if process or node != own_node]
    deny = {"policyTypes": ["Ingress"], "ingress": None, "egress": None}
    api.patch(f"{POLICIES}/{pods.NAME}", {"spec": deny}, MERGE_PATCH)

    def all_blocked() -> bool:
        errors = local.connection_errors(targets, process)
        targets[:] = [target for target in targets if not errors.get(target)]
        return not targets

    if not clock.until(all_blocked, SYNC_SECONDS, POLL_SECONDS):
        raise KubeopsError(
            "a NetworkPolicy that denies all ingress has no effect",
            f"the test pods on {some([nodes[target] for target in targets])} still accept connections",
            f"see why with kubectl logs {SELECTED}. The kernel needs the modules ip_set, xt_set, xt_physdev, xt_NFLOG "
            "and br_netfilter",
        )
    return True
