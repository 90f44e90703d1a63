# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Audit policies as kube-apiserver reads them (pure).

In Kubernetes: staging/src/k8s.io/apiserver/pkg/audit/policy/reader.go and pkg/apis/audit/validation/validation.go.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

VERSION = "audit.k8s.io/v1"
LEVELS = ("None", "Metadata", "Request", "RequestResponse")
STAGES = ("RequestReceived", "ResponseStarted", "ResponseComplete", "Panic")

Problem = tuple[str, str]


def problem(policy: Any) -> Problem | None:
    """The document's first problem and its fix, or None."""
    if not isinstance(policy, Mapping):
        return "is not an audit policy", f"start it with apiVersion: {VERSION} and kind: Policy"
    if policy.get("apiVersion") != VERSION or policy.get("kind") != "Policy":
        seen = f"{policy.get('apiVersion')}, {policy.get('kind')}"
        return f"has the unsupported apiVersion and kind {seen}", f"set apiVersion: {VERSION} and kind: Policy in it"
    rules = policy.get("rules")
    if not isinstance(rules, list) or not rules:
        return "has no rules, so the API server would not start", "add a rule, such as level: Metadata"
    found = [*_stages(policy, "the policy")]
    for number, rule in enumerate(rules, 1):
        found += _rule(rule, f"rule {number}")
    return found[0] if found else None


def _rule(rule: Any, where: str) -> Iterator[Problem]:
    if not isinstance(rule, Mapping):
        yield f"{where} is not a mapping", "give it a level, and the requests that it matches"
        return
    if rule.get("level") not in LEVELS:
        yield f"{where} has the level {rule.get('level')}, which is invalid", f"use one of {', '.join(LEVELS)}"
    yield from _stages(rule, where)
    urls, resources = _items(rule, "nonResourceURLs"), _items(rule, "resources")
    if urls and (resources or rule.get("namespaces")):
        yield (
            f"{where} matches both non-resource URLs and resources",
            "split it into one rule with nonResourceURLs and one without",
        )
    for url in map(str, urls):
        if url != "*" and (not url.startswith("/") or "*" in url[:-1]):
            yield f"{where} has the invalid URL {url}", "start it with /, and use * only at the end"
    for entry in resources:
        if isinstance(entry, Mapping) and "/" in str(entry.get("group") or ""):
            group = str(entry["group"])
            yield f"{where} has a version in the API group {group}", f"remove the version: {group.partition('/')[0]}"
        if isinstance(entry, Mapping) and entry.get("resourceNames") and not entry.get("resources"):
            yield f"{where} has resourceNames without resources", "add resources to that entry"


def _stages(part: Mapping[str, Any], where: str) -> Iterator[Problem]:
    unknown = [str(stage) for stage in _items(part, "omitStages") if stage not in STAGES]
    if unknown:
        yield f"{where} has the unknown stage {unknown[0]} in omitStages", f"use one of {', '.join(STAGES)}"


def _items(part: Mapping[str, Any], name: str) -> list[Any]:
    value = part.get(name)
    return value if isinstance(value, list) else []
