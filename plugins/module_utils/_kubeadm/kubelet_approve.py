# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Approves kubelet serving CSRs, and verifies that each certificate is served."""

from __future__ import annotations

import base64
import operator
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from typing import Any, TypeVar

from .._core import clock, files, paths
from .._core.errors import KubeopsError, Refusal
from .._kube import api_object
from .._kube.api import ApiClient, approve_csr, object_path
from .._pki import load, served
from .._pki.expected_certificates import Endpoint
from .._pki.model import Certificate
from . import kubelet_serving

GROUP = "certificates.k8s.io/v1"
REQUESTS = (
    f"{object_path('certificatesigningrequests', '', group=GROUP)}"
    f"?fieldSelector=spec.signerName={kubelet_serving.SIGNER}"
)
KUBELET_PORT = 10250
POLL_SECONDS = 0.2
# In check mode, if the kubelet has not sent a CSR yet.
TO_COME = "to come"

_Seen = TypeVar("_Seen")


@dataclass(frozen=True)
class Outcome:
    """The result for one node.

    Attributes:
        approved: name of the request approved, empty where none was due.
        request: name of the request that was checked.
        reasons: why its newest request was refused; none where it was not.
        failure: what its kubelet did not do, and the advice; empty where it did.
        served: endpoint, serial and not_after of what its kubelet serves.
    """

    node: str
    approved: str = ""
    request: str = ""
    reasons: tuple[str, ...] = ()
    failure: str = ""
    served: Mapping[str, str] | None = None

    def as_dict(self) -> dict[str, Any]:
        """Plain data for results."""
        return {
            "node": self.node,
            "approved": self.approved,
            "request": self.request,
            "reasons": list(self.reasons),
            "failure": self.failure,
            "served": dict(self.served or {}),
        }


def run(api: ApiClient, nodes: Sequence[kubelet_serving.Wanted], timeout: float, *, act: bool) -> list[Outcome]:
    """Handle the nodes side by side; act: False only says what would be approved.

    A kubelet's failure is recorded in its outcome (see fault), so that other nodes still get their certificates. An
    unreachable API or a missing signer ends the run, because it would affect every node.
    """
    sent = pending(api)
    with ThreadPoolExecutor(served.THREADS) as pool:
        return list(pool.map(lambda node: _node(api, node, sent.get(node.name), timeout, act), nodes))


def pending(api: ApiClient) -> dict[str, Mapping[str, Any]]:
    """Each kubelet's pending serving CSR, by Node name."""
    return kubelet_serving.all_pending(api.items(REQUESTS))


def unsigned(api: ApiClient) -> list[str]:
    """The Nodes of the cluster, also outside of the inventory, that serve no certificate of the cluster CA."""
    endpoints = {}
    for node in api.items(object_path("nodes", "")):
        name = node["metadata"]["name"]
        endpoints[name] = _endpoint(kubelet_serving.Wanted(name, (*api_object.internal_ips(node), name)), node)
    seen = served.all_served(endpoints.values())
    return [name for name, endpoint in endpoints.items() if not _is_of_cluster(seen[endpoint].certificate)]


def fault(outcomes: Sequence[Outcome]) -> KubeopsError | None:
    """The problem to report: refused CSRs first, then kubelets that failed."""
    refused = [
        f"{outcome.node} ({outcome.request}): {'; '.join(outcome.reasons)}" for outcome in outcomes if outcome.reasons
    ]
    failed = [f"{outcome.node}: {outcome.failure}" for outcome in outcomes if outcome.failure]
    seen = " | ".join([*refused, *failed])
    if refused:
        return Refusal(
            "a kubelet's serving certificate signing request does not match the inventory or its Node",
            seen=seen,
            fix="correct kubeops_node_ip or kubelet_serving_extra_names of that host, or deny the request with "
            "kubectl certificate deny and find out who created it",
            rule="serving_request_differs",
        )
    if failed:
        others = len(outcomes) - len(failed)
        return KubeopsError(
            f"{len(failed)} of {len(outcomes)} kubelets do not serve a certificate signed by the cluster CA",
            seen=seen,
            fix=f"repair these nodes, then run again; the other {others} are done",
        )
    return None


def _node(
    api: ApiClient, wanted: kubelet_serving.Wanted, request: Mapping[str, Any] | None, timeout: float, act: bool
) -> Outcome:
    node = api.get(object_path("nodes", wanted.name))
    endpoint = _endpoint(wanted, node or {})
    patience = 0.0 if api_object.is_lost(node) or not act else timeout
    settled = request is not None or _is_of_cluster(served.served(endpoint).certificate)
    if patience and not settled:
        settled, request = _wait_for_request(api, wanted, endpoint, patience)
        node = api.get(object_path("nodes", wanted.name))  # it may have reported its addresses, or stopped reporting
    if request is None:
        return _without_request(wanted, endpoint, settled, _silent(wanted, node, patience) if act else "")
    # A kubelet that has just restarted no longer has the key of its pending CSR, and sends another one.
    for _attempt in range(2):
        name, failure = str(request["metadata"]["name"]), ""
        if reasons := kubelet_serving.why_not(request, wanted, node):
            return Outcome(wanted.name, request=name, reasons=tuple(reasons))
        if act:
            approve(api, name)
            failure = _wait_until_served(endpoint, _issued(api, name, timeout), timeout)
        if not failure or (request := _pending(api, wanted)) is None:
            break
    return Outcome(wanted.name, approved=name, request=name, failure=failure, served=_shown(endpoint))


def _pending(api: ApiClient, wanted: kubelet_serving.Wanted) -> Mapping[str, Any] | None:
    return pending(api).get(wanted.name)


def _without_request(wanted: kubelet_serving.Wanted, endpoint: Endpoint, settled: bool, silent: str) -> Outcome:
    """A kubelet that already serves a good certificate, has no CSR yet (check mode: silent is empty), or sent none."""
    to_come = TO_COME if not settled and not silent else ""
    return Outcome(wanted.name, to_come, failure="" if settled else silent, served=_shown(endpoint))


def _wait_for_request(
    api: ApiClient, wanted: kubelet_serving.Wanted, endpoint: Endpoint, timeout: float
) -> tuple[bool, Mapping[str, Any] | None]:
    """Whether the wait is over: there is a CSR, or a certificate signed by the cluster CA is in use."""

    def look() -> tuple[bool, Mapping[str, Any] | None]:
        found = _pending(api, wanted)
        return found is not None or _is_of_cluster(served.served(endpoint).certificate), found

    return _wait(look, timeout)


def _silent(wanted: kubelet_serving.Wanted, node: Mapping[str, Any] | None, patience: float) -> str:
    text = f"the kubelet does not serve a certificate signed by the cluster CA, and sent no CSR as {wanted.user}"
    if api_object.is_lost(node):
        return f"{text}; it has stopped posting status (Ready is Unknown): bring the node back online"
    return (
        f"{text} within {patience:g} s: check that the control plane reaches its TCP port {KUBELET_PORT}, and run "
        "create_cluster to enable serverTLSBootstrap; if an earlier CSR was never approved, restart the kubelet"
    )


def approve(api: ApiClient, name: str) -> None:
    """Approve a CSR to which kubelet_serving.why_not has no objection."""
    message = "User, groups, subject, names and addresses match the inventory and the Node."
    approve_csr(api, object_path("certificatesigningrequests", name, group=GROUP), "MatchesInventory", message)


def _issued(api: ApiClient, name: str, timeout: float) -> Certificate:
    def look() -> tuple[bool, bytes]:
        found = api.get(object_path("certificatesigningrequests", name, group=GROUP)) or {}
        pem = base64.b64decode((found.get("status") or {}).get("certificate") or "")
        return bool(pem), pem

    done, pem = _wait(look, timeout)
    if not done:
        raise KubeopsError(
            f"the CSR {name} was approved, but no certificate was issued within {timeout:g} s",
            fix="check the logs of kube-controller-manager, which signs the certificates",
        )
    return load.certificates(pem)[0]


def _wait_until_served(endpoint: Endpoint, issued: Certificate, timeout: float) -> str:
    """Return the problem if the kubelet does not serve the new certificate; empty if it does."""

    def look() -> tuple[bool, str]:
        serial = served.served(endpoint).serial
        return serial == issued.serial, serial

    done, serial = _wait(look, timeout)
    if done:
        return ""
    return (
        f"{endpoint} serves serial {serial or 'none'} after {timeout:g} s instead of the issued {issued.serial}: "
        "check the kubelet log on that node, and that no firewall blocks this port"
    )


def _wait(look: Callable[[], tuple[bool, _Seen]], timeout: float) -> tuple[bool, _Seen]:
    """Poll until done or timed out; returns the last result."""
    return clock.watch(look, operator.itemgetter(0), timeout, POLL_SECONDS)


def _is_of_cluster(certificate: Certificate | None) -> bool:
    if certificate is None or certificate.not_after <= clock.now():
        return False
    authorities = load.certificates(files.read_bytes(paths.CA_CERT) or b"")
    return any(load.signed_by(certificate, authority) for authority in authorities)


def _endpoint(wanted: kubelet_serving.Wanted, node: Mapping[str, Any]) -> Endpoint:
    port = ((node.get("status") or {}).get("daemonEndpoints") or {}).get("kubeletEndpoint", {}).get("Port")
    return Endpoint(wanted.addresses[0], int(port or KUBELET_PORT), "kubelet")


def _shown(endpoint: Endpoint) -> dict[str, str]:
    seen = served.served(endpoint)
    until = f"{seen.certificate.not_after:%Y-%m-%dT%H:%M:%SZ}" if seen.certificate else ""
    return {"endpoint": str(endpoint), "serial": seen.serial, "not_after": until}
