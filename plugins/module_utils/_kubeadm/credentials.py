# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lets one node into the cluster for a few minutes, from a healthy control plane."""

from __future__ import annotations

import operator
import re
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Any
from urllib.parse import urlsplit

from .._core import clock, files, paths
from .._core.errors import KubeopsError, Refusal
from .._core.runner import Runner
from .._etcd import quorum
from .._etcd.gateway import Gateway, first_answer
from .._etcd.model import Member
from .._static_pods import static_pod
from .._x509 import load
from .._x509.model import CLIENT_AUTH, Unreadable
from . import ca_hash, command, config
from . import cluster_configuration as configuration
from .api import ApiClient, object_path

SPARE_SECONDS = 30.0
SIGNING_SECONDS = 10.0
VOTE_SECONDS = 15.0
TOKEN = re.compile(r"^[a-z0-9]{6}\.[a-z0-9]{16}$")
JOINERS = "system:bootstrappers:kubeadm:default-node-token"
CERTIFICATES = "kubeadm-certs"
NAMESPACE = "kube-system"
DESCRIPTION = "kubeops.cluster: one node joins"
UPLOAD_TIMEOUT = 120.0
# kubeadm's pairs that a member takes for a client's, the API server's own first.
ETCD_CLIENTS = ("apiserver-etcd-client", "etcd/healthcheck-client", "etcd/peer", "etcd/server")
LOST = (
    "look at check_certificates for this host: if a certificate has ended or lost its key, run the playbook "
    "recover_certificates with --limit to this host"
)


def version(api: ApiClient) -> str:
    """Return the version of this control plane's API server."""
    return str((api.get("/version") or {}).get("gitVersion", ""))


def grant_token(api: ApiClient, token: str, expires: datetime) -> None:
    """Create the bootstrap token.

    Format: https://kubernetes.io/docs/reference/access-authn-authz/bootstrap-tokens/
    """
    if not TOKEN.match(token):
        raise KubeopsError("the token is malformed", fix="six and sixteen characters of a-z0-9 with a dot between")
    token_id, _dot, secret = token.partition(".")
    body = {
        "metadata": {"name": f"bootstrap-token-{token_id}", "namespace": NAMESPACE},
        "type": "bootstrap.kubernetes.io/token",
        "stringData": {
            "token-id": token_id,
            "token-secret": secret,
            "description": DESCRIPTION,
            "expiration": f"{expires:%Y-%m-%dT%H:%M:%SZ}",
            "usage-bootstrap-authentication": "true",
            "usage-bootstrap-signing": "true",
            "auth-extra-groups": JOINERS,
        },
    }
    try:
        api.create(object_path("secrets", "", NAMESPACE), body)
    except KubeopsError:
        # The name is random: one that is there is ours, from an API server that was too slow to say so.
        if api.get(object_path("secrets", f"bootstrap-token-{token_id}", NAMESPACE)) is None:
            raise


def await_signature(api: ApiClient, token: str) -> None:
    """Wait a moment until the controller manager has signed cluster-info for the token; a new one starts late.

    kubeadm join waits for that too, but looks only every five seconds (cmd/kubeadm/app/discovery/token/token.go). It
    also reports a signature that never comes.
    """
    path, key = object_path("configmaps", "cluster-info", "kube-public"), f"jws-kubeconfig-{token.partition('.')[0]}"
    with suppress(KubeopsError):
        clock.watch(
            lambda: api.get(path), lambda found: not found or key in found.get("data", {}), SIGNING_SECONDS, 0.2
        )


def await_votes(etcd: Gateway | None, joining: Mapping[str, str]) -> list[str]:
    """Wait a moment until a quorum lists these control planes, addresses by name, as voters; return the others.

    kubeadm join fetches the uploaded certificates before it adds its member, and has no more to do with etcd's members
    after the promotion (cmd/kubeadm/app/cmd/join.go, phases/etcd/local.go). An external etcd shows none of this.
    """
    if not joining:
        return []

    def without_vote() -> list[str]:
        try:
            return quorum.without_vote(etcd.members_by_quorum() if etcd else [], joining)
        except KubeopsError:  # whoever is joining reports what etcd lacks
            return list(joining)

    return clock.watch(without_vote, operator.not_, VOTE_SECONDS, 0.2)


def expiry(now: datetime, minutes: int) -> datetime:
    """Return when a token granted now ends."""
    return now + timedelta(minutes=minutes)


def upload_certificates(runner: Runner, api: ApiClient, certificate_key: str) -> str:
    """Store the control plane certificates in the cluster, encrypted with the key; return the name of their owner.

    That is a token which kubeadm makes to limit their life (cmd/kubeadm/app/phases/copycerts/copycerts.go).
    """
    local = urlsplit(api.url)
    document = config.upload_certs_document(certificate_key, local.hostname or "", local.port or 443)
    text = config.dump([document]) + "---\n" + cluster_configuration(api)
    with command.config_file(text) as path:
        command.run(
            runner,
            ["init", "phase", "upload-certs", "--upload-certs", "--skip-certificate-key-print", "--config", path],
            UPLOAD_TIMEOUT,
        )
    return next(iter(_owners(api) or ()), "")


def revoke(api: ApiClient, token_id: str, certificates: bool, owner: str = "") -> bool:
    """Delete the token, and the uploaded certificates with the token that limits their life.

    owner: name of the latter. A cluster has one place for certificates, and the next control plane may use it by now.
    """
    gone = api.delete(object_path("secrets", f"bootstrap-token-{token_id}", NAMESPACE))
    if certificates:
        gone = _revoke_certificates(api, owner) or gone
    return gone


def endpoint(api: ApiClient) -> str:
    """Return host:port by which nodes join: the cluster's endpoint, else this API server."""
    return configuration.endpoint(cluster_configuration(api)) or api.url.partition("//")[2]


def cluster_configuration(api: ApiClient) -> str:
    """Return the text of kubeadm's ClusterConfiguration."""
    found = api.get(object_path("configmaps", "kubeadm-config", NAMESPACE))
    if found is None:
        raise KubeopsError(
            "the cluster holds no kubeadm-config ConfigMap",
            seen=f"{api.url} answers, the object does not exist",
            fix="kubeadm init did not end: run again with kubeops_on_partial=resume",
        )
    return str(found["data"]["ClusterConfiguration"])


def hashes() -> list[str]:
    """Return the CA hashes a joining node pins."""
    return ca_hash.ca_cert_hashes(files.read_text(paths.CA_CERT) or "")


def local_etcd() -> Gateway | None:
    """Return the gateway of this node's etcd, None where etcd is external."""
    manifest = files.read_text(f"{paths.MANIFESTS}/etcd.yaml")
    if manifest is None:
        return None
    url = static_pod.parse(manifest).argument("advertise-client-urls")
    return Gateway(url, paths.ETCD_CA, *_etcd_client())


def _etcd_client() -> tuple[str, str]:
    """Certificate and key to ask etcd with: the first pair that it takes, since the API server's may be lost."""
    pairs = [(f"{paths.PKI}/{name}.crt", f"{paths.PKI}/{name}.key") for name in ETCD_CLIENTS]
    return next((pair for pair in pairs if _is_taken(*pair)), pairs[0])


def _is_taken(cert_file: str, key_file: str) -> bool:
    certificate, key, authority = (files.read_bytes(path) or b"" for path in (cert_file, key_file, paths.ETCD_CA))
    try:
        leaf, authorities = load.certificates(certificate)[0], load.certificates(authority)
        whole = load.private_key(key).public_key == leaf.public_key and CLIENT_AUTH in leaf.usages
    except Unreadable:
        return False
    return whole and leaf.not_before <= clock.now() < leaf.not_after and bool(load.anchors([leaf], authorities))


def api_server() -> static_pod.StaticPod:
    """Return what this node's API server is started with."""
    return static_pod.parse(files.read_text(f"{paths.MANIFESTS}/kube-apiserver.yaml") or "")


def external_etcd() -> list[Gateway]:
    """Return a gateway for each endpoint of an etcd that is not this node's own, as its API server uses it."""
    apiserver = api_server()
    if not apiserver.arguments or static_pod.uses_local_etcd(apiserver):
        return []
    identity = [apiserver.argument(f"etcd-{name}") for name in ("cafile", "certfile", "keyfile")]
    return [Gateway(url, *identity) for url in apiserver.argument("etcd-servers").split(",") if url]


def require_room(members: Sequence[Member], name: str, address: str) -> None:
    """Raise Refusal unless etcd can take another member now, or has this one already."""
    reason = "" if quorum.find(members, name, address) else quorum.why_not_add(members)
    if reason:
        raise Refusal(
            "etcd cannot take another member now",
            seen=reason,
            fix="bring the members named back, or remove them from the cluster, then run again",
            rule="etcd_quorum",
            details={"etcd_members": [member.as_dict() for member in members]},
        )


def members_without(members: Sequence[Member], name: str, address: str) -> list[Member]:
    """Return the members without a node's own; raises Refusal where it may not be removed now."""
    own = quorum.find(members, name, address)
    if own:
        _require_removable(members, own)
    return [member for member in members if member is not own]


def require_spare_member(others: Sequence[str] = ()) -> None:
    """Raise Refusal where etcd would not keep its quorum without this node's member.

    others: addresses of further members, which answer where this one serves a certificate that has lost its key. A
    member that has just restarted is down for some seconds, and is waited for.
    """
    refusal = clock.watch(lambda: _why_not_spared(others), operator.not_, SPARE_SECONDS)
    if refusal:
        raise refusal


def _why_not_spared(others: Sequence[str]) -> Refusal | None:
    gateway = local_etcd()
    if gateway is None:
        return None
    manifest = static_pod.parse(files.read_text(f"{paths.MANIFESTS}/etcd.yaml") or "")
    members = _members([replace(gateway, url=url) for url in static_pod.etcd_urls(manifest, others)])
    own = manifest.argument("name")
    reason = quorum.why_not_stop(members, own)
    if not reason:
        return None
    silent = any(member.name == own and not member.works for member in members)
    return Refusal(
        "etcd cannot do without this node's member now",
        seen=reason,
        fix=f"bring the members named back, then run again{f'; {LOST}' if silent else ''}",
        rule="etcd_quorum",
        details={"etcd_members": [member.as_dict() for member in members]},
    )


def _members(gateways: Sequence[Gateway]) -> list[Member]:
    try:
        return first_answer(gateways)[0].members_with_health()
    except KubeopsError as error:
        what = "no member of etcd says whether the others could do without this node's"
        raise KubeopsError(what, error.seen, LOST, error.details) from error


def forget(api: ApiClient, etcd: Gateway | None, name: str, address: str) -> list[str]:
    """Remove a node's etcd member and Node object, and say what was removed.

    Raises Refusal, before anything is removed, when the members that remain would
    have no quorum.
    """
    removed = []
    members = etcd.members_with_health() if etcd else []
    member = quorum.find(members, name, address)
    if etcd and member:
        _require_removable(members, member)
        etcd.remove(member.id)
        removed.append(f"etcd member {member.name or member.id}")
    if api.delete(object_path("nodes", name)):
        removed.append(f"Node {name}")
    return removed


def forget_as_asked(api: ApiClient, etcd: Gateway | None, node: config.Node, what: str) -> list[str]:
    """Remove nothing, the Node object, or the etcd member too; or say no more than that the node is not Ready."""
    if what == "nothing":
        return []
    if what == "readiness":
        return _forget_readiness(api, node.name)
    return forget(api, etcd if what == "member" else None, node.name, node.address)


def _forget_readiness(api: ApiClient, name: str) -> list[str]:
    """Say of a node whose kubelet was stopped what the node controller would say 50 s later; its pods stay."""
    now = f"{clock.now():%Y-%m-%dT%H:%M:%SZ}"
    ready = {
        "type": "Ready",
        "status": "Unknown",
        "reason": "JoinsAgain",
        "message": "its kubelet was stopped, and starts again when the node has joined",
        "lastHeartbeatTime": now,
        "lastTransitionTime": now,
    }
    path = f"{object_path('nodes', name)}/status"
    return [f"readiness of Node {name}"] if api.patch(path, {"status": {"conditions": [ready]}}) else []


def known(api: ApiClient, members: Sequence[Member], name: str, address: str) -> dict[str, Any]:
    """Return what the cluster knows of a node: its Node object and its etcd member."""
    return {
        "node": api.get(object_path("nodes", name)) is not None,
        "etcd_member": quorum.find(members, name, address) is not None,
    }


def _require_removable(members: Sequence[Member], member: Member) -> None:
    reason = quorum.why_not_remove(members, member.id)
    if reason:
        raise Refusal(
            f"etcd member {member.name or member.id} cannot be removed now",
            seen=reason,
            fix="bring the other members back first",
            rule="etcd_quorum",
            details={"etcd_members": [entry.as_dict() for entry in members]},
        )


def _revoke_certificates(api: ApiClient, owner: str) -> bool:
    owners = _owners(api)
    if owner and owner not in (owners or ()):
        return api.delete(object_path("secrets", owner, NAMESPACE))
    if owners is None:
        return False
    for name in (*owners, CERTIFICATES):
        api.delete(object_path("secrets", name, NAMESPACE))
    return True


def _owners(api: ApiClient) -> list[str] | None:
    """Of the uploaded certificates; None where there are no certificates."""
    secret = api.get(object_path("secrets", CERTIFICATES, NAMESPACE))
    return None if secret is None else [owner["name"] for owner in secret["metadata"].get("ownerReferences", [])]
