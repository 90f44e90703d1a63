# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds admission webhooks that can block an upgrade (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from ..._kube.drain.model import selected

# The resources that kubeadm, kubelets and drains write during an upgrade, by API group.
WRITTEN = {
    "": (
        "configmaps",
        "nodes",
        "nodes/status",
        "pods",
        "pods/eviction",
        "pods/status",
        "secrets",
        "serviceaccounts",
        "services",
    ),
    "apps": ("daemonsets", "deployments"),
    "batch": ("jobs",),
    "coordination.k8s.io": ("leases",),
    "rbac.authorization.k8s.io": ("clusterrolebindings", "clusterroles", "rolebindings", "roles"),
}


def webhook_summary(
    configuration: Mapping[str, Any], webhook: Mapping[str, Any], serving: bool | None
) -> dict[str, Any]:
    """Return name, fails_closed, touches (matched resources that an upgrade writes) and serving (None for a URL)."""
    return {
        "name": f"{configuration['metadata']['name']}/{webhook.get('name', '')}",
        "fails_closed": webhook.get("failurePolicy", "Fail") == "Fail",
        "touches": sorted({resource for rule in webhook.get("rules") or [] for resource in touches(rule)}),
        "serving": serving,
    }


def blocks(summary: Mapping[str, Any]) -> bool:
    """Whether the webhook is down, so that the API rejects something that an upgrade writes."""
    return bool(summary["fails_closed"] and summary["touches"]) and summary["serving"] is False


def intercepts(webhook: Mapping[str, Any], pod: Mapping[str, Any], namespace: Mapping[str, Any]) -> bool:
    """Whether the API calls the webhook to create a pod. pod, namespace: their metadata.

    See Matcher in k8s.io/apiserver/pkg/admission/plugin/webhook/predicates/rules, where pods/* also matches pods.
    CEL is not evaluated: a match condition that names the pod's namespace is taken to exclude it.
    """
    needed = {"operations": {"CREATE", "*"}, "apiGroups": {"", "*"}, "resources": {"pods", "*", "pods/*", "*/*"}}
    rules = (rule for rule in webhook.get("rules") or () if rule.get("scope") != "Cluster")
    return (
        any(all(values.intersection(rule.get(key, ())) for key, values in needed.items()) for rule in rules)
        and selected(webhook.get("objectSelector") or {}, pod.get("labels") or {})
        and selected(webhook.get("namespaceSelector") or {}, namespace.get("labels") or {})
        and not any(namespace["name"] in condition["expression"] for condition in webhook.get("matchConditions") or ())
    )


def touches(rule: Mapping[str, Any]) -> list[str]:
    """The rule's resources, including wildcards, that match something that an upgrade writes."""
    groups = rule.get("apiGroups", ())
    written = [name for group, names in WRITTEN.items() if "*" in groups or group in groups for name in names]
    return [wanted for wanted in rule.get("resources", ()) if any(_matches(wanted, name) for name in written)]


def _matches(wanted: str, name: str) -> bool:
    """https://kubernetes.io/docs/reference/access-authn-authz/extensible-admission-controllers/#matching-requests-rules"""
    if "/" not in wanted:
        return wanted == name or (wanted == "*" and "/" not in name)
    resource, _slash, part = wanted.partition("/")
    of, _slash, subresource = name.partition("/")
    if wanted == "*/*":
        return True
    return bool(subresource) and resource in ("*", of) and part in ("*", subresource)
