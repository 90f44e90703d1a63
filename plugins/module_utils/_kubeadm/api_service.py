# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Keeps this node's API server out of the Service kubernetes while it runs, restarts or reboots.

Every ten seconds, each API server writes the addresses of all running ones to the Service's EndpointSlice
(ReconcileEndpoints in pkg/controlplane/reconcilers/lease.go). These writes pass admission, so a
ValidatingAdmissionPolicy can deny them. It denies only those that leave exactly the present others as they are.
So a policy that a killed run has left behind never keeps a failed API server in the Service, or the last one out.

The address stays listed as terminating, also after its API server has removed itself. Beside kube-proxy, Cilium sends
the open connections of an address that is gone to another one, which resets them (lb4_local in its bpf/lib/lb.h).

--shutdown-delay-duration cannot do this. An API server must restart to get that flag, and it leaves the Service only
when it stops itself, while kubeadm replaces etcd under a running one.
"""

from __future__ import annotations

import json
import time
from collections.abc import Collection, Iterator, Mapping
from contextlib import contextmanager
from typing import Any
from urllib.parse import urlsplit

from .._core import clock, files, paths
from .._core.errors import KubeopsError
from .._core.ip import bracket
from .._kube import kubeconfig
from .._kube.api import MERGE_PATCH, ApiClient, admin, object_path

NAME = "kubeops-maintenance"
ADMISSION = "admissionregistration.k8s.io/v1"
POLICIES = object_path("validatingadmissionpolicies", "", group=ADMISSION)
BINDINGS = object_path("validatingadmissionpolicybindings", "", group=ADMISSION)
SLICE = object_path("endpointslices", "kubernetes", "default", "discovery.k8s.io/v1")
REQUEST_SECONDS = 5.0
# The API server of the previous maintenance is added again within ten seconds.
OTHERS_SECONDS = 25.0
# API servers load policies every second (policyRefreshInterval in k8s.io/apiserver/pkg/admission/plugin/policy).
POLICY_SECONDS = 15.0
POLL_SECONDS = 0.3
TERMINATING = {"ready": False, "serving": True, "terminating": True}


def enforce(api: ApiClient, node: Mapping[str, Any], address: str, others: Collection[str]) -> None:
    """Create the policy that keeps a Node's API server out, and its binding."""
    if api.create(POLICIES, _policy(node, address, others)) is None:
        raise KubeopsError(
            "the API server stays in the Service kubernetes, because it does not serve ValidatingAdmissionPolicies",
            fix=f"upgrade to Kubernetes 1.30 or newer, and do not disable {ADMISSION}",
        )
    api.create(BINDINGS, {"metadata": _metadata(node), "spec": {"policyName": NAME, "validationActions": ["Deny"]}})


def _policy(node: Mapping[str, Any], address: str, others: Collection[str]) -> dict[str, Any]:
    rule = {"apiGroups": ["discovery.k8s.io"], "apiVersions": ["v1"], "resources": ["endpointslices"]}
    is_out = _are(others, "oldObject", "!has(e.conditions.ready) || e.conditions.ready")
    others_stay = _are(others, "object", f"e.addresses[0] != {json.dumps(address)}")
    message = f"the API server {address} is in maintenance"
    return {
        "metadata": _metadata(node),
        "spec": {
            "failurePolicy": "Ignore",
            "matchConstraints": {
                "namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "default"}},
                "resourceRules": [{**rule, "operations": ["UPDATE"], "resourceNames": ["kubernetes"]}],
            },
            "validations": [{"expression": f"!({is_out} && {others_stay})", "message": message}],
        },
    }


def _are(wanted: Collection[str], variable: str, condition: str) -> str:
    """CEL: the endpoints of an EndpointSlice that meet the condition have exactly these addresses."""
    return f"sets.equivalent({variable}.endpoints.map(e, {condition}, e.addresses[0]), {json.dumps(sorted(wanted))})"


def _metadata(node: Mapping[str, Any]) -> dict[str, Any]:
    """The garbage collector deletes the object along with a Node that is removed."""
    owner = {"apiVersion": "v1", "kind": "Node", **{key: node["metadata"][key] for key in ("name", "uid")}}
    return {"name": NAME, "ownerReferences": [owner]}


def addresses(endpoint_slice: Mapping[str, Any] | None) -> set[str]:
    """The addresses in an EndpointSlice that get new connections (pure)."""
    endpoints = (endpoint_slice or {}).get("endpoints") or ()
    ready = (endpoint for endpoint in endpoints if (endpoint.get("conditions") or {}).get("ready", True))
    return {address for endpoint in ready for address in endpoint["addresses"]}


@contextmanager
def client(url: str = "") -> Iterator[ApiClient]:
    """A client of this node's API server, or of the cluster's endpoint if that one is not ready."""
    with admin() as own:
        api = own.at(url or own.url).within(REQUEST_SECONDS)
        yield api if api.ready() else api.at(kubeconfig.server(files.read_text(paths.ADMIN_CONF) or ""))


def withdrawn(api: ApiClient) -> str:
    """The Node whose API server is kept out; empty if there is none."""
    owners = (api.get(f"{POLICIES}/{NAME}") or {}).get("metadata", {}).get("ownerReferences")
    return str(owners[0]["name"]) if owners else ""


def withdraw(api: ApiClient, node: str, url: str, others: int, linger: float) -> bool:
    """Take the API server at this URL out, and give proxies linger seconds to notice. False if it is the only one.

    others: how many other API servers to wait for. After a KubeopsError, the policy may exist.
    """
    address = urlsplit(url).hostname or ""
    _delete(api)
    seen = clock.watch(
        lambda: api.get(SLICE), lambda found: len(addresses(found) - {address}) >= others, OTHERS_SECONDS, POLL_SECONDS
    )
    staying, owner = addresses(seen) - {address}, api.get(object_path("nodes", node))
    if len(staying) < others:
        raise KubeopsError(
            f"the Service kubernetes lists only {len(staying)} of the {others} other API servers",
            fix="check their logs for 'unable to sync kubernetes service'",
        )
    if not (staying and owner and address):
        return False
    enforce(api, owner, address, staying)
    servers = [api.at(f"https://{bracket(other)}:{urlsplit(url).port}") for other in staying]
    left = clock.monotonic()

    def stays_out() -> bool:
        nonlocal left
        denied = all(_denies(server, [*staying, address]) for server in (api, *servers))
        if not mark_terminating(api, address):
            return denied
        left = clock.monotonic()
        return False

    if not clock.until(stays_out, POLICY_SECONDS, POLL_SECONDS):
        raise KubeopsError(
            f"the API servers do not enforce the ValidatingAdmissionPolicy {NAME}",
            fix="check that this admission plugin is enabled, and that the other API servers keep running",
        )
    time.sleep(max(0.0, left + linger - clock.monotonic()))
    return True


def readmit(api: ApiClient, node: str) -> None:
    """Let the API servers add this Node's address again, which they do once it runs."""
    if withdrawn(api) == node:
        _delete(api)


def _delete(api: ApiClient) -> None:
    """The policy goes last, because the next run looks for it."""
    for collection in (BINDINGS, POLICIES):
        api.delete(f"{collection}/{NAME}")


def mark_terminating(api: ApiClient, address: str) -> bool:
    """End new connections to the address, unless it is the last one. Returns whether it was ready."""
    found = api.get(SLICE) or {}
    if address not in addresses(found):
        return False
    if addresses(found) - {address}:
        endpoints = [
            {**endpoint, "conditions": TERMINATING} if address in endpoint["addresses"] else endpoint
            for endpoint in found["endpoints"]
        ]
        unchanged = {"resourceVersion": found["metadata"]["resourceVersion"]}
        api.patch(SLICE, {"metadata": unchanged, "endpoints": endpoints}, MERGE_PATCH)
    return True


def _denies(api: ApiClient, wanted: Collection[str]) -> bool:
    body = {"endpoints": [{"addresses": [address]} for address in wanted]}
    return NAME in api.request(f"{SLICE}?dryRun=All", "PATCH", body, {"Content-Type": MERGE_PATCH}).text
