# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Issues user certificates and manages RBAC bindings through the Kubernetes API.

https://kubernetes.io/docs/reference/access-authn-authz/certificate-signing-requests/
"""

from __future__ import annotations

import base64
import shlex
from collections.abc import Iterator, Mapping, Sequence
from datetime import timedelta
from typing import Any

from ..._core import clock
from ..._core.errors import KubeopsError, Refusal
from ..._core.plan import Step
from ..._kube.api import ApiClient, approve_csr, object_path
from . import model

SIGNER = "kubernetes.io/kube-apiserver-client"
CSR_GROUP = "certificates.k8s.io/v1"
RBAC = "rbac.authorization.k8s.io/v1"
TIMEOUT = 60.0
POLL_SECONDS = 0.5


def sign(client: ApiClient, csr: str, span: timedelta) -> str:
    """Create, approve and delete a CertificateSigningRequest; return the certificate as PEM."""
    made = client.create(object_path("certificatesigningrequests", "", group=CSR_GROUP), _request(csr, span)) or {}
    path = object_path("certificatesigningrequests", str(made.get("metadata", {}).get("name", "")), group=CSR_GROUP)
    try:
        approve_csr(client, path, "KubeopsUserKubeconfig", "requested by the cluster administrator")
        return _signed(client, path)
    finally:
        client.delete(path)


def missing(client: ApiClient, wanted: Sequence[Mapping[str, Any]]) -> list[Step]:
    """Return the bindings to create; raises Refusal if a namespace or role is missing, or a binding differs."""
    steps = []
    for binding in wanted:
        _require_namespace(client, binding["metadata"].get("namespace", ""))
        _require_role(client, binding)
        found = client.get(_path(binding))
        if found is None:
            steps.append(Step("bind", _label(binding), "the binding does not exist", {"body": binding}))
        elif any(found.get(key) != binding[key] for key in ("roleRef", "subjects")):
            raise Refusal(
                f"{_label(binding)} already exists with a different role or different subjects",
                seen=f"roleRef {found.get('roleRef')}, subjects {found.get('subjects')}",
                fix="delete the binding, then run again",
                rule="binding_differs",
            )
    return steps


def unwanted(client: ApiClient, person: model.Person, wanted: Sequence[Mapping[str, Any]]) -> list[Step]:
    """Return the bindings to delete: those created by this module for the user that are no longer wanted."""
    kept = {_path(binding) for binding in wanted}
    mine = [binding for binding in _bindings(client) if model.is_of(person, binding)]
    reason = "the binding is no longer requested"
    return [
        Step("unbind", _label(binding), reason, {"body": binding}) for binding in mine if _path(binding) not in kept
    ]


def _bindings(client: ApiClient) -> Iterator[dict[str, Any]]:
    """Every binding of the cluster; in a list the API leaves out each one's kind."""
    for kind in ("ClusterRoleBinding", "RoleBinding"):
        listed = client.each(object_path(f"{kind.lower()}s", "", group=RBAC))
        yield from ({**item, "kind": kind} for item in listed)


def bind(client: ApiClient, steps: Sequence[Step]) -> None:
    """Create the missing bindings and delete the unwanted ones."""
    for step in steps:
        body = step.data["body"]
        if step.action == "bind":
            client.create(_path({**body, "metadata": {**body["metadata"], "name": ""}}), body)
        else:
            client.delete(_path(body))


def _request(csr: str, span: timedelta) -> dict[str, Any]:
    return {
        "apiVersion": CSR_GROUP,
        "kind": "CertificateSigningRequest",
        "metadata": {"generateName": "kubeops-user-"},
        "spec": {
            "request": base64.b64encode(csr.encode()).decode("ascii"),
            "signerName": SIGNER,
            "expirationSeconds": int(span.total_seconds()),
            "usages": ["client auth"],
        },
    }


def _signed(client: ApiClient, path: str) -> str:

    def look() -> tuple[str, list[str]]:
        status = (client.get(path) or {}).get("status", {})
        conditions = status.get("conditions", [])
        failed = [str(entry.get("message")) for entry in conditions if entry["type"] in ("Failed", "Denied")]
        return status.get("certificate", ""), failed

    certificate, failed = clock.watch(look, any, TIMEOUT, POLL_SECONDS)
    if not certificate:
        raise KubeopsError(
            "the cluster did not sign the user's certificate",
            seen="; ".join(failed) or f"no certificate was issued within {TIMEOUT:g} s",
            fix="check that a kube-controller-manager is the leader and has the CA key (--cluster-signing-key-file)",
        )
    return base64.b64decode(certificate).decode("ascii")


def _require_namespace(client: ApiClient, name: str) -> None:
    if name and client.get(object_path("namespaces", name)) is None:
        raise Refusal(
            f"the namespace {name} of a binding does not exist",
            fix=f"correct the name, or run kubectl create namespace {shlex.quote(name)}",
            rule="namespace_missing",
        )


def _require_role(client: ApiClient, binding: Mapping[str, Any]) -> None:
    role = binding["roleRef"]
    namespace = binding["metadata"].get("namespace", "") if role["kind"] == "Role" else ""
    resource = "roles" if role["kind"] == "Role" else "clusterroles"
    if client.get(object_path(resource, role["name"], namespace, RBAC)) is None:
        raise Refusal(
            f"{role['kind']} {role['name']} does not exist" + (f" in {namespace}" if namespace else ""),
            fix="create the role first, or bind an existing role",
            rule="role_missing",
        )


def _path(binding: Mapping[str, Any]) -> str:
    metadata = binding["metadata"]
    return object_path(f"{binding['kind'].lower()}s", metadata["name"], metadata.get("namespace", ""), RBAC)


def _label(binding: Mapping[str, Any]) -> str:
    metadata = binding["metadata"]
    inside = f"{metadata['namespace']}/" if metadata.get("namespace") else ""
    return f"{binding['kind']} {inside}{metadata['name']}"
