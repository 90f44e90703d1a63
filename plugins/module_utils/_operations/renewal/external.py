# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""External CA mode: generates certificate signing requests (CSRs), and checks the signed certificates.

https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-certs/#external-ca-mode
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from datetime import datetime, timedelta
from pathlib import Path

from ..._core import duration, files, paths
from ..._core.errors import KubeopsError
from ..._core.plan import Plan, Refused, Step
from ..._pki import certificate_files, issuance, issue, load, pem
from ..._pki.model import Certificate, Unreadable
from . import renew, renewal
from .renewal import Found

# New keys are kept here until their certificates arrive, so that the pair in use stays intact.
DIRECTORY = f"{paths.PKI}/requests"
AT_ONCE = "install on all control planes in one run, with external_ca_api_required=false and without --limit"
REQUEST = "request"
INSTALL = "install"


def pending_key(name: str) -> str:
    """Where the new key waits."""
    return f"{DIRECTORY}/{name}.key"


def pending_csr(name: str) -> str:
    """Where the CSR is kept, so that the next run returns the same one."""
    return f"{DIRECTORY}/{name}.csr"


def external(found: Sequence[Found]) -> list[Found]:
    """Return those whose CA has no key here."""
    return [leaf for leaf in found if leaf.ca_key is None]


def plan_requests(found: Sequence[Found], requested: renewal.RenewalRequest, now: datetime) -> Plan:
    """Plan the CSRs, each with its reason. Certificates whose CA key is on this node are left to cert_renew."""
    here = external(found)
    reasons = renewal.due(here, requested, now)
    refusals = [refusal for leaf in here if leaf.entry.name in reasons for refusal in renewal.unusable(leaf)]
    steps = tuple(Step(REQUEST, name, reason) for name, reason in reasons.items())
    warnings = renewal.ending_first(here, requested, now)
    return Plan(steps, (*renewal.unknown(found, requested), *refusals), warnings=warnings)


def request(found: Found) -> bytes:
    """Return a CSR with the current certificate's subject and SANs, reusing a pending one."""
    leaf = issue.leaf_of(found.certificate or b"")
    kept = waiting(found)
    if kept is not None:
        return kept
    key = issue.make_key(issue.key_type(found.certificate or b""))
    csr = issue.make_csr(key, leaf)
    Path(DIRECTORY).mkdir(mode=0o700, parents=True, exist_ok=True)
    files.write_atomic(pending_key(found.entry.name), key, certificate_files.KEY_MODE)
    files.write_atomic(pending_csr(found.entry.name), csr, certificate_files.CERT_MODE)
    return csr


def waiting(found: Found) -> bytes | None:
    """Return the pending CSR; None if there is none or it no longer matches."""
    key, csr = files.read_bytes(pending_key(found.entry.name)), files.read_bytes(pending_csr(found.entry.name))
    if key is None or csr is None or not issue.same_key(key, csr):
        return None
    wanted, asked = issue.leaf_of(found.certificate or b""), issue.leaf_of_csr(csr)
    return csr if _same(wanted, asked) else None


def clean(answer: str) -> bytes:
    """Return the signed certificate as clean PEM; an unreadable one is returned unchanged, and refused later."""
    text = answer.encode("utf-8")
    try:
        return pem.clean(text) or text
    except Unreadable:
        return text


def plan_install(found: Sequence[Found], signed: Mapping[str, bytes], now: datetime, least: timedelta) -> Plan:
    """Plan the installation; one certificate that does not match its CSR blocks all of them."""
    known = {leaf.entry.name: leaf for leaf in external(found)}
    steps, refusals = [], []
    for name, answer in signed.items():
        if name not in known:
            fix = "remove the file, or correct its name"
            refusals.append(Refused("certificate_unknown", f"{name} is not one of {', '.join(known)}", "", fix))
        elif not _installed(known[name], answer):
            refusals += renewal.linked(name, known[name].links)
            refusals += [_refused(name, why) for why in problems(known[name], answer, now, least)]
            steps.append(Step(INSTALL, name, "the external CA signed it"))
    return Plan(tuple(steps), tuple(refusals))


def problems(found: Found, answer: bytes, now: datetime, least: timedelta) -> list[str]:
    """Return everything that keeps a certificate from being installed."""
    key = files.read_bytes(pending_key(found.entry.name))
    csr = files.read_bytes(pending_csr(found.entry.name))
    if key is None or csr is None:
        return ["this node has no pending certificate signing request for it"]
    try:
        certificates = load.certificates(answer)
        other = issuance.why_other(issue.leaf_of_csr(csr), answer)
        mine = issue.same_key(key, answer)
    except KubeopsError as error:
        return [f"it cannot be read: {error}"]
    certificate = certificates[0]
    return [
        *([] if mine else ["its public key does not match the certificate signing request"]),
        *([other] if other else []),
        *(["it is a CA certificate"] if certificate.is_ca else []),
        *_why_not_trusted(found, certificates),
        *_why_not_now(certificate, now, least),
    ]


def _why_not_trusted(found: Found, certificates: Sequence[Certificate]) -> list[str]:
    authorities = load.certificates(found.ca_cert or b"")
    if load.anchors(certificates, authorities):
        return []
    known = "; ".join(authority.subject for authority in authorities)
    return [f"its issuer is {certificates[0].issuer}, whose name or key differs from the trusted CAs ({known})"]


def _why_not_now(certificate: Certificate, now: datetime, least: timedelta) -> list[str]:
    if certificate.not_before > now:
        return [f"it is not valid before {certificate.not_before:%Y-%m-%d %H:%M} UTC"]
    if certificate.not_after - now < least:
        return [f"it expires in {duration.describe(certificate.not_after - now)}, less than {duration.describe(least)}"]
    return []


def _installed(found: Found, answer: bytes) -> bool:
    """The same certificate, however it is written; in a kubeconfig it stands with its key."""
    try:
        return load.certificates(answer)[0].der == load.certificates(found.certificate or b"")[0].der
    except Unreadable:
        return False


def _refused(name: str, why: str) -> Refused:
    fix = "have the cluster's CA sign the certificate signing request unchanged; nothing was replaced"
    return Refused("certificate_not_as_asked", f"{name}: {why}", "", fix)


def _same(leaf: issue.Leaf, other: issue.Leaf) -> bool:
    pairs = zip(
        (leaf.organizations, leaf.dns_names, leaf.ip_addresses, leaf.usages),
        (other.organizations, other.dns_names, other.ip_addresses, other.usages),
    )
    return leaf.common_name == other.common_name and all(set(left) == set(right) for left, right in pairs)


def install(found: Found, answer: bytes) -> None:
    """Install the certificate and its pending key. The CSR and the pending key are removed last."""
    name, key = found.entry.name, files.read_bytes(pending_key(found.entry.name)) or b""
    renew.write(found.entry, key, answer)
    files.remove(pending_csr(name))
    files.remove(pending_key(name))
