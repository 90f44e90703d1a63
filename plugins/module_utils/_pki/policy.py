# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks certificates (pure): a verdict and its reasons for everything that a node stores and serves."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta, timezone
from typing import Any

from .._core import duration
from .._core.errors import KubeopsError
from .._core.ip import as_address
from .._kube.kubeconfig import SECRET_WAYS
from .expected_certificates import (
    API_SERVER,
    CA,
    CLIENT,
    CLIENT_CA,
    CLUSTER_CA,
    KEY,
    KEY_PAIR,
    KUBEADM,
    KUBECONFIG,
    KUBELET,
    OPERATOR,
    PEER,
    SERVER,
    SIGNING_CA,
    Endpoint,
    Entry,
)
from .load import anchors, signed_by
from .model import CERT_SIGN, CLIENT_AUTH, KEY_USAGES, SERVER_AUTH, Certificate, File
from .observe import Found
from .served import Served

OK, WARNING, CRITICAL, EXPIRED, BROKEN = LEVELS = ("ok", "warning", "critical", "expired", "broken")

FIXES = {
    "no_match": "correct the path, or set it only for the hosts that have such files",
    "manifest_missing": "restore the manifest, or generate it with kubeadm init phase control-plane (or etcd)",
    "too_many_files": "use more specific paths",
    "permission_denied": "make the file readable by root: check permissions, SELinux and network file system exports",
    "pem_not_clean": "put each BEGIN and END on its own line, and save the file as UTF-8 without a byte order mark",
    "kubeconfig_wrapped": "put the whole value on one line, without spaces",
    "kubeconfig_invalid": "correct the field; quote strings that look like a number or a boolean",
    "context_missing": "refer to a context, cluster and user that the file defines",
    "unit_missing": "run create_cluster, or remove the host from the etcd group",
}
# Valid files that this check cannot parse.
NOT_READ = {
    "not_read": "rewrite the file with kubectl config view --raw --kubeconfig FILE, or check it with another tool",
    "config_not_read": "remove YAML anchors and tags from the file; until then, the kubelet serving certificate is "
    "checked only on its port and is not renewed",
    "etcd_config_not_read": "remove YAML anchors and tags from the file; until then, the etcd certificates cannot be "
    "checked",
}
# Tolerance: a process start time is only exact if the clock has not been adjusted since.
CLOCK_SECONDS = 2.0
# Suffix of the kubelet's link to the certificate in use; the other files have timestamps.
ROTATED = "-current.pem"
# A joining kubelet writes its own kubeconfig some time after it starts.
BOOTSTRAP_SECONDS = 600.0
RENEW = "renew the certificate"
ROTATE = "rotate the CA while the cluster still works (for kubeadm's CAs, run the rotate_ca playbook)"

_PERCENT = re.compile(r"^(?P<part>\d+(?:\.\d+)?)%$")
# A kubelet calls its own certificate HOST@SECONDS, and the CA that it generates for it HOST-ca@SECONDS:
# https://github.com/kubernetes/client-go/blob/master/util/cert/cert.go, GenerateSelfSignedCertKey
_OF_KUBELET = re.compile(r"(?P<host>.+)@\d+")


@dataclass(frozen=True)
class Reason:
    """Why a verdict is not ok: id, level, what is wrong and what to do."""

    id: str
    level: str
    message: str
    fix: str = ""


@dataclass(frozen=True)
class Threshold:
    """Time left at which a level begins; the smaller of both where both are given."""

    span: timedelta | None = None
    part: float | None = None

    def of(self, lifetime: timedelta) -> timedelta:
        spans = [span for span in (self.span, None if self.part is None else lifetime * self.part) if span is not None]
        return min(spans)


# Rotating a CA takes planning. rotate_ca also starts by default at a tenth of kubeadm's ten years.
CA_PLANNING = timedelta(days=365)
CA_WARNING = Threshold(CA_PLANNING, 0.1)


@dataclass(frozen=True)
class Standard:
    """The time, thresholds and context against which everything is checked.

    Attributes:
        ca_warning: replaces warning for the expected CAs, which take longer to rotate.
        authorities: certificates of every expected CA, by the name of its entry.
        served: what each endpoint serves.
        started: when each component's process began, seconds since the epoch; those that run.
    """

    now: datetime
    warning: Threshold
    critical: Threshold
    authorities: Mapping[str, Sequence[Certificate]] = field(default_factory=dict)
    served: Mapping[Endpoint, Served] = field(default_factory=dict)
    started: Mapping[str, float] = field(default_factory=dict)
    ca_warning: Threshold = CA_WARNING


def threshold(text: str, option: str) -> Threshold:
    """Read 30d, 10% or both with a comma; raises KubeopsError naming the option."""
    span, part = None, None
    for word in text.replace(" ", "").split(","):
        percent = _PERCENT.match(word)
        if percent:
            part = float(percent["part"]) / 100
            if part > 1:
                raise KubeopsError(f"{option} is more than the whole lifetime", seen=text, fix="at most 100%")
        else:
            span = duration.parse(word, option)
    return Threshold(span, part)


def judge(found: Found, standard: Standard) -> tuple[Reason, ...]:
    """Every reason, worst first; none means ok."""
    return _worst_first(_reasons(found, standard))


def judge_served(served: Served, standard: Standard, names: Sequence[str] = ()) -> tuple[Reason, ...]:
    """Like judge, for a certificate without a file. names are the ones that its clients connect to."""
    if served.certificate is None:
        return tuple(silence(served))
    return _worst_first((*expiry(served.certificate, standard), *lacking(served.certificate, names)))


def _worst_first(reasons: Iterable[Reason]) -> tuple[Reason, ...]:
    return tuple(sorted(reasons, key=lambda reason: -LEVELS.index(reason.level)))


def verdict(reasons: Sequence[Reason]) -> str:
    """The worst level among the reasons."""
    return max((reason.level for reason in reasons), key=LEVELS.index, default=OK)


def expiry(certificate: Certificate, standard: Standard) -> Iterator[Reason]:
    """Not yet valid, expired, or expiring soon."""
    now, left = standard.now, certificate.not_after - standard.now
    if certificate.not_before > now:
        ahead = duration.describe(certificate.not_before - now)
        yield Reason(
            "not_yet_valid",
            BROKEN,
            f"the certificate is not valid yet; it becomes valid in {ahead}",
            "correct the clock, or issue a new certificate",
        )
    if left <= timedelta(0):
        yield Reason("expired", EXPIRED, f"the certificate expired {duration.describe(-left)} ago", RENEW)
    elif left <= standard.critical.of(certificate.lifetime):
        yield Reason("expires_soon", CRITICAL, f"the certificate expires in {duration.describe(left)}", RENEW)
    elif left <= standard.warning.of(certificate.lifetime):
        yield Reason("expires_soon", WARNING, f"the certificate expires in {duration.describe(left)}", RENEW)


def _is_near(authority: Certificate, standard: Standard) -> bool:
    """Whether a CA is within its warning period."""
    return authority.not_after - standard.now <= standard.ca_warning.of(authority.lifetime)


def made_by_kubelet(certificates: Sequence[Certificate]) -> bool:
    """Tell whether a kubelet generated this leaf and CA itself; an operator's have other names."""
    leaf = certificates[0]
    own = _OF_KUBELET.fullmatch(leaf.common_name)
    host = re.escape(own["host"]) if own else ""
    authorities = [ca for ca in certificates[1:] if own and re.fullmatch(rf"{host}-ca@\d+", ca.common_name)]
    return any(ca.self_issued and signed_by(leaf, ca) for ca in authorities)


def silence(served: Served | None) -> Iterator[Reason]:
    """A port that was probed and served no certificate."""
    if served is not None and served.certificate is None:
        text = f"{served.endpoint} serves no certificate ({served.failure})"
        yield Reason("no_answer", WARNING, text, "check that the service is running and reachable")


def _reasons(found: Found, standard: Standard) -> Iterator[Reason]:
    for problem, text in found.problems:
        yield _unread(found, problem, text)
    yield from _permissions(found)
    yield from _link(found)
    yield from _restart(found, standard)
    yield from _key(found)
    yield from _credentials(found)
    if found.leaf is not None:
        yield from _ending(found, found.leaf, standard)
        yield from _rest(found, found.leaf, standard)
        yield from unlike(found.entry, found.leaf)
        yield from _chain(found, found.leaf, standard)
        yield from _serving(found, found.leaf, standard)
    yield from _trust(found, standard)


def _unread(found: Found, problem: str, text: str) -> Reason:
    """People may write YAML that this parser does not support; kubeadm does not."""
    if problem in NOT_READ and found.entry.managed_by == OPERATOR:
        return Reason(problem, WARNING, text, NOT_READ[problem])
    return Reason(problem, BROKEN, text, FIXES.get(problem, "restore it from a backup, or create a new one"))


def _ending(found: Found, leaf: Certificate, standard: Standard) -> Iterator[Reason]:
    """Like expiry, with specific fixes for kubelet certificates and for CAs, which get an earlier warning."""
    is_ca = found.entry.use == CA
    fix = ROTATE if is_ca else _of_kubelet(found) if found.entry.managed_by == KUBELET else RENEW
    for reason in expiry(leaf, replace(standard, warning=standard.ca_warning) if is_ca else standard):
        yield replace(reason, fix=fix if reason.fix == RENEW else reason.fix)


def _of_kubelet(found: Found) -> str:
    if found.entry.use == SERVER and found.entry.authority:
        return "run the approve_kubelet_certificates playbook"
    if found.entry.use == SERVER:
        own = made_by_kubelet(found.certificates)
        return (
            "run the renew_certificates playbook"
            if own
            else "install a new certificate and key, then restart the kubelet"
        )
    return (
        "find out why the kubelet does not rotate it (journalctl -u kubelet), or run the recover_certificates playbook"
    )


def _rest(found: Found, leaf: Certificate, standard: Standard) -> Iterator[Reason]:
    """The other certificates in the file. An old CA left in a bundle breaks nothing."""
    total = len(found.certificates)
    for number, other in enumerate(found.certificates[1:], 2):
        for reason in expiry(other, standard):
            text = f"certificate {number} of {total} in the file, {other.subject}: {reason.message}"
            level = WARNING if leaf.is_ca else reason.level
            fix = "remove that certificate from the file" if leaf.is_ca else reason.fix
            yield replace(reason, level=level, message=text, fix=fix)


def _credentials(found: Found) -> Iterator[Reason]:
    """A component's kubeconfig without any client certificate."""
    if found.entry.form != KUBECONFIG or found.entry.use != CLIENT or found.certificates or found.problems:
        return
    if not found.other:
        text = "no user in the kubeconfig has a client certificate or other credentials"
        yield Reason("no_credentials", BROKEN, text, "restore it from a backup, or create a new one")
    elif found.entry.required:
        text = f"the kubeconfig authenticates by {found.other}, whose expiry cannot be checked"
        yield Reason("other_credentials", WARNING, text, "check that this is intended")


def _is_secret(found: Found) -> bool:
    """Whether the file itself may hold a private key or a token."""
    if found.entry.form != KUBECONFIG:
        return found.key is not None or found.entry.form == KEY
    without_secret = not found.certificates and not found.problems and found.other not in SECRET_WAYS
    return not without_secret


def _permissions(found: Found) -> Iterator[Reason]:
    secret = found.key_file or (found.file if _is_secret(found) else None)
    for file in dict.fromkeys(filter(None, (found.file, found.key_file))):
        if file.problem:
            continue
        if file is secret and file.mode & 0o004:
            yield _mode(file, "world_readable", CRITICAL, "every user on the node can read this secret", "chmod 0600")
        elif file is secret and file.mode & 0o040 and file.group != "root":
            yield _mode(file, "group_readable", WARNING, f"the group {file.group} can read this secret", "chmod 0600")
        if file.mode & 0o022:
            yield _mode(file, "writable_by_others", CRITICAL, "users other than its owner can modify it", "chmod go-w")
        owners = found.entry.owners
        if owners is not None and file.uid != 0 and file.owner not in owners:
            yield Reason("owner", WARNING, f"{file.path} is owned by {file.owner}", f"chown root:root {file.path}")


def _mode(file: File, rule: str, level: str, text: str, fix: str) -> Reason:
    return Reason(rule, level, f"{file.path} has mode {file.mode:04o}: {text}", f"{fix} {file.real_path or file.path}")


def _key(found: Found) -> Iterator[Reason]:
    others = {public.public_key for public in found.public} or {leaf.public_key for leaf in found.certificates[:1]}
    if found.key is not None and others and found.key.public_key not in others:
        where = found.entry.key_path or found.entry.path
        fix = "restore the matching certificate and key from a backup, or issue a new certificate"
        yield Reason("key_mismatch", BROKEN, f"the private key in {where} does not match the certificate", fix)
    if found.leaf and found.key is None and found.entry.use in (CLIENT, SERVER, PEER) and not found.problems:
        yield Reason(
            "key_missing",
            BROKEN,
            "the private key of the certificate is missing",
            "restore the key from a backup, or issue a new certificate",
        )


def _link(found: Found) -> Iterator[Reason]:
    """The kubelet rotates only a link, not a regular file: updateSymlink in client-go's certificate_store.go."""
    file = found.file
    if file.path.endswith(ROTATED) and not file.problem and file.real_path.endswith(ROTATED):
        text = f"{file.path} is a regular file, so the kubelet cannot rotate it: it expects a symbolic link"
        kept = file.path.replace(ROTATED, "-kept.pem")
        yield Reason("not_a_link", CRITICAL, text, f"mv {file.path} {kept} && ln -s {kept} {file.path}")


def missed(found: Found, component: str, began: float) -> bool:
    """Whether a component that reads a file only when it starts began before the file was written."""
    if component == KUBELET:
        # A link points to a certificate that the kubelet obtained itself and already uses.
        linked = found.file.real_path != found.file.path
        return not linked and found.file.modified > began + BOOTSTRAP_SECONDS
    if (
        component == "etcd"
        and found.entry.managed_by != KUBEADM
        and any(certificate.is_ca for certificate in found.certificates)
    ):
        # A control plane that joins gets the CA of an external etcd once more, from kubeadm.
        return any(certificate.not_before.timestamp() > began for certificate in found.certificates)
    return _written(found, component) > began + CLOCK_SECONDS


def _written(found: Found, component: str) -> float:
    """The API server reads all service account keys, the controller manager only the signing key."""
    if found.entry.form != KEY_PAIR or found.key_file is None:
        return found.file.modified
    return max(found.key_file.modified, found.file.modified if component == API_SERVER else 0.0)


def _restart(found: Found, standard: Standard) -> Iterator[Reason]:
    for component in found.entry.read_once:
        began = standard.started.get(component)
        if began is not None and not found.file.problem and missed(found, component, began):
            written = datetime.fromtimestamp(_written(found, component), timezone.utc)
            text = (
                f"{component} started before this file was written ({written:%Y-%m-%d %H:%M:%S} UTC), so it may "
                "still use the old content"
            )
            yield Reason("not_restarted", CRITICAL, text, f"restart {component}")


def unlike(entry: Entry, leaf: Certificate) -> Iterator[Reason]:
    """The usages, subject and SANs that this entry requires and the certificate lacks."""
    yield from _use(entry, leaf)
    yield from lacking(leaf, entry.wanted_names)


def _use(entry: Entry, leaf: Certificate) -> Iterator[Reason]:
    use, user = entry.use, entry.wanted_user
    needed = {SERVER: (SERVER_AUTH,), CLIENT: (CLIENT_AUTH,), PEER: (SERVER_AUTH, CLIENT_AUTH)}.get(use, ())
    missing = [usage for usage in needed if usage not in leaf.usages]
    if use == CA and not leaf.is_ca:
        yield Reason("not_a_ca", BROKEN, f"{leaf.subject} is not a CA certificate", "restore the CA certificate")
    elif use == CA and CERT_SIGN not in leaf.usages and set(KEY_USAGES.values()) & set(leaf.usages):
        # RFC 5280, 4.2.1.3: where the extension is there, it has to allow this; Go refuses what such a CA signed.
        text = f"the CA's key usage ({', '.join(leaf.usages)}) does not allow it to sign certificates"
        yield Reason(
            "not_a_ca", BROKEN, text, "create a new CA certificate with the same key, and with the usage cert sign"
        )
    if missing:
        yield Reason(
            "usage",
            BROKEN,
            f"the certificate lacks the usage {' and '.join(missing)}",
            "install the correct certificate",
        )
    if user and leaf.common_name != user:
        yield Reason(
            "wrong_user",
            BROKEN,
            f"the certificate is for {leaf.common_name}, not for {user}",
            "install the correct certificate",
        )


def lacking(leaf: Certificate, names: Sequence[str]) -> Iterator[Reason]:
    """Names and addresses that clients connect to and a server's certificate does not have."""
    missing = [name for name in names if not _covers(leaf, name)]
    if missing:
        yield Reason(
            "san_missing",
            BROKEN,
            f"the certificate lacks the subject alternative names {', '.join(missing)}",
            "issue a new certificate with these names",
        )


def _covers(leaf: Certificate, name: str) -> bool:
    if address := as_address(name):
        return str(address) in leaf.ip_addresses
    wanted = name.lower().rstrip(".")
    wildcard = f"*.{wanted.partition('.')[2]}"
    return any(has.lower() in (wanted, wildcard) for has in leaf.dns_names)


def _chain(found: Found, leaf: Certificate, standard: Standard) -> Iterator[Reason]:
    name = found.entry.authority
    authorities = _signers(found.entry, standard)
    if authorities:
        signers = anchors(found.certificates, authorities)
        if signers:
            yield from _outlived(leaf, name, max(signers, key=lambda signer: signer.not_after), standard)
        elif found.entry.only_authority:
            text = f"the certificate was not signed by the CA {name}; its issuer is {leaf.issuer}"
            yield Reason("wrong_ca", BROKEN, text, "issue a new certificate, or restore the correct CA")


def _outlived(leaf: Certificate, name: str, signer: Certificate, standard: Standard) -> Iterator[Reason]:
    """A certificate that expires with or after its CA. No action is needed while the CA is valid for years."""
    end = f"{signer.not_after:%Y-%m-%d %H:%M} UTC"
    if leaf.not_after > signer.not_after and signer.not_after - standard.now <= CA_PLANNING:
        yield Reason("outlives_ca", WARNING, f"the certificate outlives its CA {name}, which expires on {end}", ROTATE)
    elif leaf.not_after == signer.not_after and _is_near(signer, standard):
        text = f"the certificate expires with its CA {name} on {end}, so renewing it would not extend it"
        yield Reason("ends_with_ca", WARNING, text, ROTATE)


def _signers(entry: Entry, standard: Standard) -> Sequence[Certificate]:
    """The CAs that may have signed it, including the API server's client CA and the CA that signs kubelet CSRs."""
    known = standard.authorities.get(entry.authority, ())
    if not known or entry.authority != CLUSTER_CA:
        return known
    more = [CLIENT_CA] if entry.use not in (SERVER, PEER) else []
    more += [SIGNING_CA] if entry.managed_by == KUBELET else []
    return (*known, *(ca for name in more for ca in standard.authorities.get(name, ())))


def _trust(found: Found, standard: Standard) -> Iterator[Reason]:
    """Check the CAs that a kubeconfig trusts. One valid CA in a bundle is enough."""
    if not found.authority:
        return
    last = max(found.authority, key=lambda ca: ca.not_after)
    for reason in expiry(last, standard):
        text = f"the kubeconfig's CA, {last.subject}: {reason.message}"
        yield replace(
            reason, message=text, fix="regenerate the kubeconfig; if the cluster CA itself is expiring, rotate it"
        )
    name = found.entry.authority
    trusted = {authority.fingerprint for authority in standard.authorities.get(name, ())}
    if trusted and not trusted.intersection(ca.fingerprint for ca in found.authority):
        yield Reason(
            "trusts_wrong_ca", BROKEN, f"the kubeconfig does not trust the CA {name}", "regenerate the kubeconfig"
        )


def _serving(found: Found, leaf: Certificate, standard: Standard) -> Iterator[Reason]:
    for endpoint in found.entry.endpoints:
        served = standard.served.get(endpoint)
        yield from silence(served)
        if served and served.certificate and served.certificate.fingerprint != leaf.fingerprint:
            text = (
                f"{endpoint} serves serial {served.certificate.serial}, which expires on "
                f"{served.certificate.not_after:%Y-%m-%d %H:%M} UTC; the file has serial {leaf.serial}"
            )
            fix = f"restart {', '.join(found.entry.readers) or 'the service'} if it does not reload the file by itself"
            yield Reason("served_differs", CRITICAL, text, fix)


def as_dict(found: Found, reasons: Sequence[Reason], standard: Standard) -> dict[str, Any]:
    """One entry of the module's result."""
    leaf = found.leaf
    served = [
        _served(standard.served[endpoint], leaf) for endpoint in found.entry.endpoints if endpoint in standard.served
    ]
    return {
        "name": found.entry.name,
        "path": found.file.path,
        "key_path": found.entry.key_path,
        "form": found.entry.form,
        "managed_by": found.entry.managed_by,
        "mode": f"{found.file.mode:04o}",
        "owner": found.file.owner,
        "group": found.file.group,
        "served": served,
        **judged(leaf, reasons, standard.now),
    }


def served_as_dict(served: Served, reasons: Sequence[Reason], now: datetime) -> dict[str, Any]:
    """An entry for a served certificate that has no file."""
    empty = {"key_path": "", "form": "served", "managed_by": served.endpoint.name, "mode": "", "owner": "", "group": ""}
    name = f"{served.endpoint.name} (served)" if served.endpoint.name else str(served.endpoint)
    shown = [_served(served, None)]
    return {
        "name": name,
        "path": str(served.endpoint),
        **empty,
        "served": shown,
        **judged(served.certificate, reasons, now),
    }


def order(row: Mapping[str, Any]) -> tuple[bool, float, str]:
    """Sorting key: what cannot be read first, then by the time left."""
    left = row["seconds_left"]
    return left is not None, left or 0.0, row["path"]


def judged(leaf: Certificate | None, reasons: Sequence[Reason], now: datetime) -> dict[str, Any]:
    """The part of an entry that is about the certificate itself."""
    left = (leaf.not_after - now).total_seconds() if leaf else None
    return {
        "verdict": verdict(reasons),
        "reasons": [vars(reason) for reason in reasons],
        "seconds_left": left,
        "days_left": None if left is None else int(left // 86400),
        "certificate": leaf.as_dict() if leaf else None,
    }


def _served(served: Served, leaf: Certificate | None) -> dict[str, Any]:
    certificate = served.certificate
    return {
        "endpoint": str(served.endpoint),
        "serial": certificate.serial if certificate else "",
        "not_after": f"{certificate.not_after:%Y-%m-%dT%H:%M:%SZ}" if certificate else "",
        "matches": None if certificate is None or leaf is None else certificate.fingerprint == leaf.fingerprint,
        "failure": served.failure,
    }
