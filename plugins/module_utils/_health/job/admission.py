# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether admission accepts the writes that every cluster needs. All are dry runs, so nothing is stored.

A policy that rejects a made-up pod may be doing its job. So copies of pods that are running are tried too.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from functools import partial
from typing import Any

from ..._core.errors import KubeopsError
from ..._kube.api import MERGE_PATCH, ApiClient, object_path
from ..._kubeadm.addons import APPS, NAMESPACE
from ..diagnosis.extensions import ADMISSION, CONFIGURATIONS, COORDINATION, POD
from ..state import uncached
from . import sample
from .sample import Item

# Why a write is tried: a made-up pod or other object, what the cluster itself writes, an application's pod, a deletion.
TEST_POD, TEST_OBJECT, SYSTEM, APPLICATION, DELETION = "test pod", "test object", "system", "application", "deletion"
MAX_APPLICATIONS = 4
ENFORCE = "pod-security.kubernetes.io/enforce"
# How the plugins of k8s.io/apiserver/pkg/admission/plugin and plugin/pkg/admission name what has rejected a request.
CULPRITS = (
    ("ValidatingAdmissionPolicyBinding", r"ValidatingAdmissionPolicy '[^']+' with binding '([^']+)'"),
    ("ValidatingAdmissionPolicy", r"ValidatingAdmissionPolicy '([^']+)'"),
    ("MutatingAdmissionPolicy", r"""policy ['"]([^'"]+)['"] (?:with binding \S+ )?denied request"""),
    ("webhook", r'admission webhook "([^"]+)"'),
    ("ResourceQuota", r"(?:exceeded|failed|status unknown for) quota: ([\w.-]+)"),
    ("LimitRange", r"()(?:usage per (?:Container|Pod)|limit to request ratio)"),
    ("PodSecurity", r"()violates PodSecurity"),
    ("ServiceAccount", r'serviceaccount "([^"]+)" not found'),
)
NAMESPACED = ("ResourceQuota", "LimitRange", "PodSecurity", "ServiceAccount")
# A binding may deny each namespace that has no parameter on purpose: CollectParams in plugin/policy/generic.
MALFUNCTION = re.compile(
    r"failed to configure (binding|policy)(?!: no params found)|compilation (error|failed)|denying all modifications"
)
# diagnosis/extensions.py reports webhooks that are down.
_NO_VERDICT = re.compile(r"failed calling webhook|not support dry run|not yet (ready|synced)|being terminated|User \"")


@dataclass(frozen=True)
class Write:
    """One dry run. what: its description in a finding."""

    what: str
    purpose: str
    namespace: str
    method: str
    path: str
    body: Item = field(compare=False, repr=False)


def check(api: ApiClient) -> dict[str, Any]:
    """accepted: the writes that passed. rejections: by culprit, each with whether it is an outage."""
    events = sample.warnings(api, "FailedCreate")
    writes = _writes(api, sample.running(api), {event["metadata"]["namespace"] for event in events})
    results = sample.attempt(partial(_send, uncached(api, sample.REQUEST_SECONDS)), writes)
    groups: dict[tuple[str, str, str], list[Write]] = {}
    for write in filter(results.get, results):
        groups.setdefault(culprit(results[write], write.namespace), []).append(write)
    rejections = []
    for key, own in groups.items():
        failed = [event for event in events if culprit(event.get("message", ""), event["metadata"]["namespace"]) == key]
        confirmed = bool(failed) or _denies_everything(api, own, results[own[0]])
        rejections.append(
            {
                **_located(api, *key),
                "blocks": list(dict.fromkeys(write.what for write in own)),
                "message": sample.short(results[own[0]]),
                "workloads": sorted({"{kind} {name}".format(**event["involvedObject"]) for event in failed})[:3],
                "outage": is_outage(own, results, confirmed),
            }
        )
    accepted = {write.purpose for write, error in results.items() if not error}
    return {"accepted": sorted(accepted), "rejections": rejections}


def rejection(api: ApiClient, namespace: str, template: Item) -> tuple[str, dict[str, str]]:
    """Why a pod of this template cannot be created now, and the culprit; both empty if it can."""
    write = _creation("pods", SYSTEM, namespace, _copy(template))
    error = _send(uncached(api, sample.REQUEST_SECONDS), write)
    return (sample.short(error), _located(api, *culprit(error, namespace))) if error else ("", {})


def is_outage(rejected: Sequence[Write], results: Mapping[Write, str], confirmed: bool) -> bool:
    """Whether one culprit's rejections harm more than one application (pure). confirmed: it rejects real pods too."""
    purposes = [write.purpose for write in rejected]
    accepted = {write.purpose for write, error in results.items() if not error}
    if SYSTEM in purposes or any(MALFUNCTION.search(results[write]) for write in rejected):
        return True
    if DELETION in purposes and DELETION not in accepted:
        return True
    if TEST_POD in purposes and APPLICATION not in accepted and (confirmed or APPLICATION in purposes):
        return True
    return confirmed and purposes.count(APPLICATION) > 1


def culprit(message: str, namespace: str) -> tuple[str, str, str]:
    """Kind, name and namespace of what has rejected a request; all empty for another admission plugin (pure)."""
    for kind, pattern in CULPRITS:
        if found := re.search(pattern, message):
            return kind, found[1], namespace if kind in NAMESPACED else ""
    return "", "", ""


def _writes(api: ApiClient, running: Sequence[Item], troubled: set[str]) -> list[Write]:
    owned = [pod for pod in running if pod["metadata"].get("ownerReferences")]
    # The newest pod of each namespace is the most likely to meet today's policies.
    newest = {p["metadata"]["namespace"]: p for p in sorted(owned, key=lambda p: p["metadata"]["creationTimestamp"])}
    names = sorted(newest.keys() - {NAMESPACE}, key=lambda name: (name not in troubled, name))[:MAX_APPLICATIONS]
    dns = [pod for pod in owned if (pod["metadata"].get("labels") or {}).get("k8s-app") == "kube-dns"][:1]
    chosen = [*((pod, SYSTEM) for pod in dns), *((newest[name], APPLICATION) for name in names)]
    pods = [(whole, purpose) for pod, purpose in chosen if (whole := _whole(api, pod["metadata"]))]
    lease = object_path("leases", "kube-controller-manager", NAMESPACE, COORDINATION)
    labels = {"app": "kubeops-dry-run"}
    spec = {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": POD["spec"]}}
    return [
        *(_creation("pods", TEST_POD, name, POD) for name in ("default", "kube-public")),
        *(_creation("pods", purpose, pod["metadata"]["namespace"], _copy(pod)) for pod, purpose in pods),
        *(_deletion(pod["metadata"]) for pod, _purpose in pods[:2]),
        *(() if dns else (_creation("pods", TEST_POD, NAMESPACE, POD),)),
        _creation("configmaps", TEST_OBJECT, "default", {"metadata": POD["metadata"]}),
        _creation("deployments", TEST_OBJECT, "default", {"metadata": POD["metadata"], "spec": spec}, APPS),
        Write("the controller manager's Lease", SYSTEM, NAMESPACE, "PATCH", lease, {}),
    ]


def _whole(api: ApiClient, pod: Item) -> Item | None:
    return api.get(object_path("pods", pod["name"], pod["namespace"]))


def _creation(resource: str, purpose: str, namespace: str, body: Item, group: str = "") -> Write:
    path = object_path(resource, "", namespace, group)
    return Write(f"new {resource} in {namespace}", purpose, namespace, "POST", path, body)


def _deletion(pod: Item) -> Write:
    """A DELETE with a body ignores the options in its URL."""
    path = object_path("pods", pod["name"], pod["namespace"])
    return Write("the deletion of pods", DELETION, pod["namespace"], "DELETE", path, {"dryRun": ["All"]})


def _copy(pod: Item) -> Item:
    """The pod as its controller would create it again."""
    metadata = {name: pod["metadata"].get(name) for name in ("labels", "annotations", "ownerReferences")}
    assigned = ("nodeName", "ephemeralContainers", "priority", "preemptionPolicy", "overhead")
    return {
        "metadata": {**metadata, "generateName": pod["metadata"].get("generateName", "kubeops-dry-run-")},
        "spec": {name: value for name, value in pod["spec"].items() if name not in assigned},
    }


def _send(api: ApiClient, write: Write) -> str | None:
    """None if the response says nothing about admission."""
    headers = {"Content-Type": MERGE_PATCH} if write.method == "PATCH" else {}
    try:
        answer = api.request(f"{write.path}?dryRun=All", write.method, write.body, headers)
    except KubeopsError:
        return None
    error = sample.message(answer)
    by_admission = answer.status == 403 or any(culprit(error, ""))
    return None if error and (not by_admission or _NO_VERDICT.search(error)) else error


def _denies_everything(api: ApiClient, rejected: Sequence[Write], message: str) -> bool:
    """Whether a policy is unconditional, and not just for the namespace default, which many clusters keep empty."""
    named = re.search(dict(CULPRITS)["ValidatingAdmissionPolicy"], message)
    if not named or len({write.namespace for write in rejected}) == 1:
        return False
    spec = (api.get(object_path("validatingadmissionpolicies", named[1], group=ADMISSION)) or {}).get("spec", {})
    return not spec.get("matchConditions") and any(
        validation["expression"] == "false" for validation in spec.get("validations", ())
    )


def _located(api: ApiClient, kind: str, name: str, namespace: str) -> dict[str, str]:
    """The culprit, with what its message does not say, but a command needs."""
    found = {"kind": kind, "name": name, "namespace": namespace}
    if kind == "webhook":
        for resource in CONFIGURATIONS:
            for item in api.items(object_path(f"{resource}s", "", group=ADMISSION)):
                if any(hook["name"] == name for hook in item.get("webhooks") or ()):
                    found["configuration"] = f"{resource} {item['metadata']['name']}"
    elif kind == "ValidatingAdmissionPolicyBinding":
        binding = api.get(object_path("validatingadmissionpolicybindings", name, group=ADMISSION)) or {}
        found["parameter_namespace"] = binding.get("spec", {}).get("paramRef", {}).get("namespace", "")
    elif kind == "LimitRange":
        ranges = [limit_range["metadata"] for limit_range in api.items(object_path("limitranges", "", namespace))]
        found["name"] = max(ranges, key=lambda limit_range: limit_range["creationTimestamp"], default={"name": ""})[
            "name"
        ]
    elif kind == "PodSecurity":
        labels = (api.get(object_path("namespaces", namespace)) or {}).get("metadata", {}).get("labels", {})
        found["level"] = labels.get(ENFORCE, "")
    return found
