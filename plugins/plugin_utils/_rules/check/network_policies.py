# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether the cluster's NetworkPolicies are enforced (pure)."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from ....module_utils._core.finding import ERROR, WARNING, Finding, merge, some
from ....module_utils._network.cni.policies import IGNORING, Enforcement
from ....module_utils._network.cni.policy_manifest import LABEL, NAME, NAMESPACE
from ....module_utils._network.cni.policy_scripts import COMMENT_LENGTH
from .model import Check, Seen

CLUSTER = ("cluster",)
VARIABLE = "kubeops_network_policies"


def added_to(check: Check, seen: Seen) -> Check:
    """The check of the network, with what it has to say about NetworkPolicies."""
    found: Enforcement | None = seen.cluster.get("network_policies")
    if found is None:
        note = seen.cluster.get("notes", {}).get("network_policies")
        return _unknown(check, f"NetworkPolicies could not be read: {note}") if note else check
    if found["installed"] or found["others"]:
        return replace(check, findings=(*check.findings, *merge(_gaps(found, seen))))
    if not found["networks"] or not IGNORING.issuperset(found["networks"]):
        network = " and ".join(found["networks"]) or "the pod network"
        return _unknown(check, f"cannot tell whether {network} enforces NetworkPolicies")
    summary = f"NetworkPolicies are not enforced. {check.summary}"
    return replace(check, summary=summary, findings=(*check.findings, *_ignored(found, seen)))


def _unknown(check: Check, reason: str) -> Check:
    return replace(check, unread="; ".join(filter(None, (check.unread, reason))))


def _ignored(found: Enforcement, seen: Seen) -> Iterator[Finding]:
    fix = f"set {VARIABLE} to true in the inventory, then run {seen.commands.playbook('create_cluster')}"
    if found["namespaces"]:
        message = f"nothing enforces the NetworkPolicies in {some(found['namespaces'], 10)}, so they block no traffic"
        yield Finding("network.policies_ignored", ERROR, message, f"check what they allow, {fix}", CLUSTER)
    elif "flannel" in found["networks"] and not any("network_policies" in own for own in seen.declined.values()):
        message = "a NetworkPolicy would be accepted, but block no traffic"
        yield Finding("network.policies_off", WARNING, message, fix, CLUSTER)


def _gaps(found: Enforcement, seen: Seen) -> Iterator[Finding]:
    hosts = {node: host for host, node in seen.names.items()}
    for node, reason in found["down"].items():
        effect = "a new policy would have no effect"
        if found["namespaces"]:
            effect = "policies may have no effect, and new pods no network"
        message = f"the NetworkPolicy controller is not running, so {effect}: {reason}"
        fix = (
            f"see why with kubectl -n {NAMESPACE} describe pods -l {LABEL}={NAME}. If its DaemonSet was changed or "
            f"deleted, run {seen.commands.playbook('create_cluster')}"
        )
        level = ERROR if found["namespaces"] else WARNING
        yield Finding("network.policy_controller", level, message, fix, (hosts.get(node, node),))
    if found["installed"] and found["mixed"]:
        message = (
            "the names of these NetworkPolicies are too long, so between the pods that they select, traffic passes if "
            f"either its ingress or its egress is allowed: {some(found['mixed'], 10)}"
        )
        fix = f"shorten each namespace and name to {COMMENT_LENGTH - 3} characters in all"
        yield Finding("network.policies_mixed", ERROR, message, fix, CLUSTER)
    if found["installed"] and found["namespaces"] and found["windows"]:
        message = "NetworkPolicies do not apply to pods on Windows nodes"
        fix = "keep pods that need isolation on Linux nodes"
        windows = tuple(hosts.get(node, node) for node in found["windows"])
        yield Finding("network.policies_windows", WARNING, message, fix, windows)
