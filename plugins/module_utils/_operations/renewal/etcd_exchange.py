# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The timer's renewal of an external etcd's certificates, through etcd itself: only one host has the CA key.

A host stores a certificate that is due in etcd. The CA host replaces it with one for the same key and names, which the
host installs in its next run. No key travels, and a renewed certificate is useless without the key of the old one.

etcd and its clients read the files for every handshake: baseConfig in etcd's client/pkg/transport/listener.go.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from datetime import datetime, timedelta
from hashlib import sha256
from pathlib import Path

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError, Refusal
from ..._etcd import sealed
from ..._etcd.gateway import Gateway, current_answer
from ..._pki import certificate_files, issuance, issue
from ..rebuild import keys
from ..rebuild.needs import EXTERNAL_CA

# Outside of /registry, so the API server neither serves nor removes them.
DIRECTORY = b"/kubeops/certificates"
API_SERVER_CLIENT = f"{paths.KUBEOPS}/external-etcd/client.crt"
MEMBER = tuple(f"{paths.ETCD_ROLE_PKI}/{name}.crt" for name in ("server", "peer", "client"))
# The remaining share of the validity at which a certificate is due, and at which the timer fails. Between them, the CA
# host may be down.
DUE, OVERDUE = 1 / 3, 1 / 12


def renew(valid_for: timedelta) -> Iterator[str]:
    """Do this host's part, and yield lines for the journal. Raises Refusal if a certificate is overdue."""
    due, problem = _expiring(valid_for * DUE), "the timer on the host with the etcd CA's key has not renewed them"
    is_ca_host = Path(EXTERNAL_CA[1]).exists()
    try:
        if due or is_ca_host:
            gateway = current_answer(keys.gateways(sealed.ETCD if Path(MEMBER[0]).exists() else sealed.CONTROL_PLANE))[
                0
            ]
            yield from _request(gateway, due)
            yield from _sign(gateway, valid_for) if is_ca_host else ()
            yield from _install(gateway, due)
    except KubeopsError as error:  # such as in a stopped cluster
        problem = str(error)
        yield f"etcd's certificates are left for the next run: {problem}"
    if overdue := _expiring(valid_for * OVERDUE):
        raise Refusal(
            f"certificates for etcd expire soon: {', '.join(overdue)}", problem, "run the playbook renew_certificates"
        )


def _end(certificate: bytes) -> datetime:
    return issue.validity(certificate)[1]


def _authority(path: str) -> bytes:
    return Path(path).with_name("ca.crt").read_bytes()


def _expiring(within: timedelta) -> dict[str, bytes]:
    """By path. A certificate that ends with its CA cannot be extended."""
    found = {path: pem for path in (*MEMBER, API_SERVER_CLIENT) if (pem := files.read_bytes(path))}
    limit = clock.now() + within
    return {path: pem for path, pem in found.items() if _end(pem) < min(limit, _end(_authority(path)))}


def _entry(certificate: bytes) -> bytes:
    """The etcd key of a request. Its value stops matching it once it has been renewed."""
    return b"%s/%s" % (DIRECTORY, sha256(certificate).hexdigest().encode())


def _is_renewal(stored: bytes, path: str, certificate: bytes) -> bool:
    key = files.read_bytes(str(Path(path).with_suffix(".key")))
    unfit = issuance.why_due(issue.leaf_of(certificate), stored, key, _authority(path), clock.now(), timedelta(0))
    return not unfit and _end(stored) > _end(certificate)


def _request(gateway: Gateway, due: dict[str, bytes]) -> Iterator[str]:
    for path, certificate in due.items():
        if not _is_renewal(gateway.get(_entry(certificate)), path, certificate):
            gateway.put(_entry(certificate), certificate)
            yield f"requested the renewal of {path}"


def _sign(gateway: Gateway, valid_for: timedelta) -> Iterator[str]:
    """Each request is renewed once, so that an entry that nobody collects expires."""
    authority = certificate_files.read_authority(*EXTERNAL_CA)
    for entry, stored in list(gateway.below(DIRECTORY)):
        if not _is_valid(stored, authority.cert):
            gateway.delete(entry)
        elif entry == _entry(stored):
            gateway.put(entry, issue.extend(stored, authority.cert, authority.key, clock.now(), valid_for))
            yield f"signed a certificate for {issue.leaf_of(stored).common_name}"


def _is_valid(certificate: bytes, ca_cert: bytes) -> bool:
    with suppress(KubeopsError):
        return issue.is_issued_by(certificate, ca_cert) and _end(certificate) > clock.now()
    return False


def _install(gateway: Gateway, due: dict[str, bytes]) -> Iterator[str]:
    for path, certificate in due.items():
        stored = gateway.get(_entry(certificate))
        if _is_renewal(stored, path, certificate):
            certificate_files.write_certificate(path, stored, certificate_files.Owner())
            gateway.delete(_entry(certificate))
            yield f"renewed {path} until {_end(stored):%Y-%m-%d}"
