# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Damaged certificates, keys and kubeconfigs of kubeadm, by the rules of cert_check. Read-only."""

from __future__ import annotations

import hashlib
import socket
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from urllib.parse import urlsplit

from ..._core import clock, files, paths
from ..._core.errors import Unreadable
from ..._pki import check, expected_certificates, load, observe, policy
from ..._pki.expected_certificates import CA, KUBECONFIG, Entry
from ..ca_rotation.model import KEY_PLACE, KUBELET_SERVER, PLACES
from .model import CONTROLLER_MANAGER, COPY, GENERATE, ISSUE, KUBELET, NEEDS, REMOVE, TOOLS, Difference, lost

# The private key of each file that all control plane nodes share.
SHARED = {place.cert: place.key for place in (*PLACES, KEY_PLACE)}
# The phase of kubeadm init that writes each file of a node.
PHASES = {
    **{
        f"{paths.PKI}/{name}.crt": f"certs {name.replace('/', '-')}"
        for name in (
            "apiserver", "apiserver-kubelet-client", "apiserver-etcd-client", "front-proxy-client", "etcd/server",
            "etcd/peer", "etcd/healthcheck-client",
        )
    },
    **{
        f"{paths.KUBERNETES}/{name}.conf": f"kubeconfig {name}"
        for name in ("admin", "super-admin", "controller-manager", "scheduler")
    },
}  # fmt: skip
KUBELET_SERVING = f"{paths.KUBELET_PKI}/kubelet.crt"
OF_AUTHORITY = ("wrong_ca", "trusts_wrong_ca")
CONNECT_SECONDS = 2.0


def rotating() -> bool:
    """Whether rotate_ca has begun on this node, and has not finished."""
    return any(Path(place.next_key).exists() for place in (*PLACES, KEY_PLACE))


def token_keys() -> list[str]:
    """Fingerprints of the public keys with which the API server verifies ServiceAccount tokens."""
    try:
        keys = load.public_keys(files.read_bytes(KEY_PLACE.cert) or b"")
    except Unreadable:
        return []
    return [hashlib.sha256(key.public_key).hexdigest()[:16] for key in keys]


def damage(group: str, endpoint: str) -> Iterator[Difference]:
    """group: the node's inventory group. endpoint: the control plane endpoint, if the inventory has one."""
    layout = observe.layout(groups=[group])
    host = urlsplit(f"//{endpoint}").hostname or ""
    signing = layout.controller_manager.argument("cluster-signing-key-file") if layout.controller_manager else ""
    names = (host,) if host in layout.endpoint_hosts else ()
    entries: dict[str, Entry] = {}
    for listed in expected_certificates.certificates(layout):
        entry = replace(listed, path=_usual_path(listed.path), key_path=_usual_path(listed.key_path))
        entries.setdefault(entry.path, _expected(entry, names, _usual_path(signing)))
    found = observe.observe(list(entries.values()))
    never = policy.Threshold(timedelta(0))
    standard = policy.Standard(clock.now(), never, never, check.authorities(found))
    broken = {
        observed.entry.path: [
            why for why in policy.judge(observed, standard) if why.level == policy.BROKEN and why.id != "not_yet_valid"
        ]
        for observed in found
    }
    own = layout.api_server.argument("advertise-address") if layout.api_server else ""
    port = layout.api_server.argument("secure-port") if layout.api_server else ""
    servers = (endpoint, f"{own}:{port}", f"[{own}]:{port}") if endpoint and (own or not layout.api_server) else ()
    yield from judge(found, broken)
    yield from (difference for difference in _wrong_servers(found, servers) if not broken[difference.path])


def _usual_path(path: str) -> str:
    """On Kubespray's nodes, pki is a link to the directory that the manifests name."""
    target = Path(paths.PKI).resolve()
    return str(paths.PKI / Path(path).relative_to(target)) if Path(path).is_relative_to(target) else path


def _expected(entry: Entry, names: tuple[str, ...], signing_key: str) -> Entry:
    """Other names and users come from manifests and the hostname, which may be what is wrong."""
    return replace(
        entry,
        wanted_names=names if entry.path == paths.API_SERVER_CERT else (),
        wanted_user=entry.wanted_user if entry.path in PHASES and entry.readers else "",
        required=entry.required or entry.path == paths.ADMIN_CONF,
        key_required=entry.key_required or entry.key_path == signing_key,
    )


def judge(found: Sequence[observe.Found], broken: Mapping[str, Sequence[policy.Reason]]) -> Iterator[Difference]:
    """The files to blame for these reasons, which are by path (pure)."""
    authorities = {observed.entry.name: observed for observed in reversed(found) if observed.entry.use == CA}
    replaced = {name for name in authorities if _signed_nothing(name, found, broken)}
    for observed in found:
        path, authority = observed.entry.path, authorities.get(observed.entry.authority)
        doubtful = authority is not None and (authority.entry.name in replaced or broken[authority.entry.path])
        reasons = [why.message for why in broken[path] if not (doubtful and why.id in OF_AUTHORITY)]
        if observed.entry.name in replaced:
            reasons.append("it did not sign this node's certificates")
        if not reasons:
            continue
        if path in SHARED:
            yield _difference(observed, reasons[0], COPY)
        elif path in PHASES and observed.entry.managed_by == expected_certificates.KUBEADM:
            difference = replace(_difference(observed, reasons[0], ISSUE), source=PHASES[path])
            if authority and not doubtful and authority.key is None:
                fix = "With an external CA, run external_ca. Otherwise copy the key from another control plane node"
                difference = replace(difference, obstacle=f"the node lacks the key of {authority.entry.path}. {fix}")
            yield difference
        elif path == paths.KUBELET_CONF and not (observed.server and broken.get(paths.KUBELET_CLIENT)):
            yield _difference(observed, reasons[0], GENERATE)
        elif path == KUBELET_SERVING and (not observed.certificates or policy.made_by_kubelet(observed.certificates)):
            yield _difference(observed, reasons[0], REMOVE)
        elif path == KUBELET_SERVER and observed.file.problem != "missing" and not observed.certificates:
            # As after a power cut. The kubelet exits: Current in client-go's util/certificate/certificate_store.go.
            yield _difference(observed, reasons[0], REMOVE)


def _signed_nothing(name: str, found: Sequence[observe.Found], broken: Mapping[str, Sequence[policy.Reason]]) -> bool:
    """If no certificate fits a CA, it is the CA that was replaced. One certificate is too few to tell."""
    leaves = [observed for observed in found if observed.entry.authority == name and observed.certificates]
    return len(leaves) > 1 and all(
        any(why.id == "wrong_ca" for why in broken[observed.entry.path]) for observed in leaves
    )


def _component(entry: Entry) -> str:
    return next((name for name in NEEDS if name in entry.readers), TOOLS)


def _difference(found: observe.Found, reason: str, remedy: str) -> Difference:
    """Of a certificate and a key that do not match, the one that changed last is named."""
    file, key = found.file, found.key_file
    if key and found.entry.form != KUBECONFIG:
        public = {pem_key.public_key for pem_key in found.public} | {
            certificate.public_key for certificate in found.certificates
        }
        if found.key is None or (found.key.public_key not in public and key.modified >= file.modified):
            file = key
    problem = lost(None if file.problem == "missing" else file.data) or f"is unusable: {reason}"
    if file is key and found.entry.use == CA:  # the others read only the certificate
        return Difference(file.path, problem, CONTROLLER_MANAGER if file.path == paths.CA_KEY else TOOLS, remedy)
    return Difference(file.path, problem, _component(found.entry), remedy)


def _wrong_servers(found: Sequence[observe.Found], servers: Sequence[str]) -> Iterator[Difference]:
    """A loopback address may be a local load balancer that is down."""
    for observed in found:
        path, server = observed.entry.path, observed.server.partition("//")[2].rstrip("/")
        ours = path in PHASES or path == paths.KUBELET_CONF
        if ours and servers and server and server not in servers and not _connects(observed.server):
            problem = f"names the API server {observed.server}, which is not this cluster's, and does not respond"
            remedy = GENERATE if _component(observed.entry) == KUBELET else ISSUE
            local = server in (f"{host}:{servers[0].rpartition(':')[2]}" for host in ("localhost", "127.0.0.1"))
            if not local:
                yield Difference(path, problem, _component(observed.entry), remedy, source=PHASES.get(path, ""))


def _connects(url: str) -> bool:
    try:
        parts = urlsplit(url)
        socket.create_connection((parts.hostname, parts.port or 443), CONNECT_SECONDS).close()
    except (OSError, ValueError):
        return False
    return True
