# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which of kubeadm's certificates are renewed, and which components have to restart for it (pure).

https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-certs/
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta, timezone

from ..._core import duration
from ..._core.errors import KubeopsError, Refusal
from ..._core.plan import Plan, Refused, Step
from ..._host.runtime.cri import Container
from ..._kube import kubeconfig
from ..._pki import issue, load, policy
from ..._pki.expected_certificates import Entry
from ..._pki.model import Certificate, Unreadable

RENEW = "renew"
RESTART = "restart"
WAKE = "wake"  # a component in crash loop back-off, which a kubelet restart resets
DUE, ALL = "due", "all"
EMBEDDED = ("client-certificate-data", "client-key-data")
# Refusals caused by another control plane or another etcd member.
PEER_RULES = ("control_planes_one_at_a_time", "etcd_quorum")
RECOVER = "run the playbook recover_certificates, with --limit to this host if the others are healthy"
FROM_BACKUP = (
    "restore it from a backup in /var/lib/kubeops/backups, or create it with kubeadm init phase "
    "certs or kubeconfig and this cluster's configuration"
)
NO_LINK = (
    "replace the link with a copy of the file (cp --remove-destination); if another tool manages the file, list only "
    "the other certificates in renew_certificates_names"
)
TO_ITS_CA = (
    "have the issuing CA renew it (the external_ca playbook, if that is the cluster's external CA), or restore that "
    "CA's files; to switch to the CA on this node, run kubeadm certs renew; to skip it, list only the other "
    "certificates in renew_certificates_names"
)


@dataclass(frozen=True)
class Found:
    """One of kubeadm's certificates as found. Keys are secret.

    Attributes:
        certificate, key: PEM; None where it is missing, empty where a kubeconfig embeds none.
        ca_cert, ca_key: of the CA that has to sign it; ca_key is None for an external CA.
        ca_path, ca_key_path: paths of the CA's certificate and key.
        modified: when its file was written, seconds since the epoch.
        defect: why its file cannot be rewritten; empty if it can.
        links: which of its files are symbolic links, and where to.
    """

    entry: Entry
    certificate: bytes | None = None
    key: bytes | None = field(default=None, repr=False)
    ca_cert: bytes | None = None
    ca_key: bytes | None = field(default=None, repr=False)
    modified: float = 0.0
    defect: str = ""
    ca_path: str = ""
    ca_key_path: str = ""
    links: tuple[str, ...] = ()

    @property
    def is_owned(self) -> bool:
        """Whether this is an additional kubeconfig, and not one of kubeadm's."""
        return self.entry.name == self.entry.path


@dataclass(frozen=True)
class RenewalRequest:
    """What the operator asked for.

    Attributes:
        select: ``due`` or ``all``.
        names: narrows it; empty means every name.
        valid_for: how long new certificates last; None if an external CA signs them.
    """

    select: str = DUE
    names: tuple[str, ...] = ()
    renew_before: timedelta = timedelta(days=30)
    valid_for: timedelta | None = None


def plan(found: Sequence[Found], components: Mapping[str, Container], requested: RenewalRequest, now: datetime) -> Plan:
    """Plan the renewals and restarts, each with its reason, or the refusals.

    components: the newest container of every component on this node. One that started before a file was written is
    restarted too, which completes an interrupted run.
    """
    reasons = due(found, requested, now)
    named = [leaf for leaf in found if leaf.entry.name in reasons]
    refusals = [refusal for leaf in named for refusal in unusable(leaf) or _unsignable(leaf, now)]
    steps = [Step(RENEW, name, reason) for name, reason in reasons.items()]
    steps += restarts(found, components, reasons.keys())
    warnings = (*ending_first(found, requested, now), *passed_over(found))
    return Plan(tuple(steps), (*_too_short(requested), *unknown(found, requested), *refusals), warnings=warnings)


def due(found: Sequence[Found], requested: RenewalRequest, now: datetime) -> dict[str, str]:
    """Return the reason for each certificate that is due, by name."""
    chosen = [leaf for leaf in found if not requested.names or leaf.entry.name in requested.names]
    reasons = {leaf.entry.name: _why(leaf, requested, now) for leaf in chosen}
    return {name: reason for name, reason in reasons.items() if reason}


def _why(found: Found, requested: RenewalRequest, now: datetime) -> str:
    if found.certificate is None:
        # admin.conf and super-admin.conf may have been removed on purpose, and kubeadm writes the latter on only one
        # node. Code that needs the API reports a missing admin.conf.
        return "missing" if found.entry.required else ""
    if not (found.certificate or found.defect or found.entry.required):
        return ""  # their user logs in by other means
    if requested.select == ALL:
        return "all certificates were selected"
    try:
        end = issue.validity(found.certificate)[1]
    except KubeopsError as error:
        return f"unreadable: {error.what}"
    left = end - now
    if left <= timedelta(0):
        return f"expired {duration.describe(-left)} ago"
    if defect := key_defect(found):
        return defect
    if end >= _end_of_ca(found):
        return ""  # a new certificate would also expire with the CA
    return f"expires in {duration.describe(left)}" if left <= requested.renew_before else ""


def key_defect(found: Found) -> str:
    """Why the key of a readable certificate is unusable; empty if it is usable."""
    if not found.certificate or found.defect:
        return ""
    if found.key is None:
        return "its key is missing"
    try:
        leaf, key = load.certificates(found.certificate)[0], load.private_key(found.key)
    except Unreadable as error:
        return f"unreadable: {error.what}"
    return "" if key.public_key == leaf.public_key else "its key belongs to another certificate"


def ending_first(found: Sequence[Found], requested: RenewalRequest, now: datetime) -> tuple[str, ...]:
    """Return a warning for each CA that expires within renew_before."""
    ends = {leaf.entry.authority: _end_of_ca(leaf) for leaf in found}
    return tuple(
        f"The CA {name} expires in {duration.describe(end - now)}, as does everything that it signs: renewal cannot "
        "help. Fix: replace the CA (playbook rotate_ca) while the cluster still works."
        for name, end in ends.items()
        if timedelta(0) < end - now <= requested.renew_before
    )


def passed_over(found: Sequence[Found]) -> tuple[str, ...]:
    """Return a warning for each additional kubeconfig that embeds no certificate."""
    return tuple(
        f"{leaf.entry.path} was not renewed, because it does not embed a client certificate in kubeadm's format: it is "
        "JSON, refers to a certificate file, or uses other credentials. Fix: rewrite it in kubeadm's format, or "
        "remove it from renew_certificates_kubeconfigs."
        for leaf in found
        if leaf.is_owned and leaf.certificate == b"" and not leaf.defect
    )


def _end_of_ca(found: Found) -> datetime:
    """The CA's expiry; datetime.max for an unreadable CA, which is refused elsewhere."""
    try:
        return issue.validity(found.ca_cert or b"")[1]
    except KubeopsError:
        return datetime.max.replace(tzinfo=timezone.utc)


def _too_short(requested: RenewalRequest) -> list[Refused]:
    """A certificate that is due as soon as it is issued would be renewed, with restarts, in every run."""
    if requested.valid_for is None or requested.valid_for > requested.renew_before:
        return []
    seen = (
        f"valid for {duration.describe(requested.valid_for)}, due {duration.describe(requested.renew_before)} before "
        "expiration"
    )
    fix = "make it longer than renew_certificates_before"
    return [Refused("valid_for_too_short", seen, "renew_certificates_valid_for", fix)]


def restarts(found: Sequence[Found], components: Mapping[str, Container], renewed: Collection[str] = ()) -> list[Step]:
    """Return the components to restart, for the current files and for those about to be renewed."""
    steps = (_restart(found, name, container, renewed) for name, container in components.items())
    return [step for step in steps if step]


def _restart(found: Sequence[Found], name: str, container: Container, renewed: Collection[str]) -> Step | None:
    """The API server and etcd reload their certificates; a component that is down reads all files when it starts."""
    for leaf in found:
        entry = leaf.entry
        if name not in (entry.read_once if container.running else entry.readers):
            continue
        new = entry.name in renewed
        if container.running and new:
            return Step(RESTART, name, f"it reads {entry.name} only when it starts")
        if container.running and leaf.modified > container.began:
            return Step(RESTART, name, f"it started before {entry.name} was written")
        if not container.running and (new or leaf.modified > container.began):
            return Step(WAKE, name, f"it is down, and {entry.name} has changed since its last start")
    return None


def over(found: Sequence[Found], now: datetime) -> list[str]:
    """Return the names of unusable certificates: they have expired, or have lost their key."""
    return [
        leaf.entry.name
        for leaf in found
        if leaf.certificate and (_left(leaf.certificate, now) <= timedelta(0) or key_defect(leaf))
    ]


def _left(certificate: bytes, now: datetime) -> timedelta:
    """The remaining validity; timedelta.max for an unreadable certificate, which is refused elsewhere."""
    try:
        return issue.validity(certificate)[1] - now
    except KubeopsError:
        return timedelta.max


def not_permitted(error: KubeopsError, ended: Sequence[str], remedy: str = RECOVER) -> KubeopsError:
    """Return why this control plane's certificates may not be renewed now, with a suitable fix.

    ended: its certificates that have expired or lost their key. API requests that involve one of them fail.
    """
    rule = error.rule if isinstance(error, Refusal) else ""
    if rule in PEER_RULES:
        return error
    if ended:
        return Refusal(
            "certificates of this control plane have expired or lost their key, so the health of the cluster cannot "
            "be checked",
            f"{', '.join(ended)}; {error}",
            remedy,
            rule="certificates_over",
        )
    if rule == "control_plane_not_healthy":
        fix = (
            "repair it first: check the kube-apiserver log, journalctl -u kubelet, and check_certificates; to restore "
            "a PKI backup on a control plane that is down, set renew_certificates_api_required=false"
        )
        return Refusal(error.what, error.seen, fix, rule=rule)
    return error


def unknown(found: Sequence[Found], requested: RenewalRequest) -> list[Refused]:
    """Return a refusal for every requested name that is not a known certificate."""
    known = [leaf.entry.name for leaf in found]
    return [
        Refused(
            "certificate_unknown",
            f"{name} is not one of {', '.join(known)}",
            "names",
            "correct the name, or leave names empty for all",
        )
        for name in requested.names
        if name not in known
    ]


def unusable(found: Found) -> list[Refused]:
    """Return a refusal if the certificate cannot serve as a template for the new one, or cannot be written."""
    name, path = found.entry.name, found.entry.path
    if found.links:
        return linked(name, found.links)
    if found.certificate is None:
        return [
            Refused(
                "certificate_missing",
                f"{name}: {path} is missing, so its subject and names are unknown",
                "",
                FROM_BACKUP,
            )
        ]
    seen = found.defect or _unreadable(found.certificate)
    misplaced = "" if seen else _misplaced(found)
    if not seen and not misplaced:
        return []
    fix = f"{FROM_BACKUP}; to skip it, list only the other certificates in renew_certificates_names"
    rule = "certificate_unreadable" if seen else "certificate_misplaced"
    return [Refused(rule, f"{name}: {path}: {seen or misplaced}", "", fix)]


def linked(name: str, links: Sequence[str]) -> list[Refused]:
    """Return a refusal for each link: the tool that manages its target would not know of the new certificate."""
    return [Refused("certificate_linked", f"{name}: {link}", "", NO_LINK) for link in links]


def _unreadable(certificate: bytes) -> str:
    if not certificate:
        return "the kubeconfig has no embedded client certificate"
    try:
        load.certificates(certificate)
        return "" if issue.leaf_of(certificate).common_name else "it has no common name"
    except KubeopsError as error:
        return error.what


def _misplaced(found: Found) -> str:
    """If certificate and key do not match, the evidence that the certificate is the wrong file.

    A renewal would copy its wrong subject and SANs.
    """
    defect = key_defect(found)
    if not defect:
        return ""
    certificates = load.certificates(found.certificate or b"")
    reasons = [reason.message for reason in policy.unlike(found.entry, certificates[0])]
    if _of_another_ca(certificates, found.ca_cert):
        reasons.append(f"the CA {found.entry.authority} did not sign it")
    return f"{defect}, and {'; '.join(reasons)}" if reasons else ""


def _of_another_ca(certificates: Sequence[Certificate], ca_cert: bytes | None) -> bool:
    try:
        return not load.anchors(certificates, load.certificates(ca_cert or b""))
    except Unreadable:
        return False  # that is refused by its own reason


def _unsignable(found: Found, now: datetime) -> list[Refused]:
    name = found.entry.name
    if found.ca_cert is None or found.ca_key is None:
        return [
            Refused(
                "certificate_externally_managed",
                f"{name}: the key of its CA ({found.entry.authority}) is not on this node",
                "",
                "have the external CA sign it (playbook external_ca), or copy the key, with mode 0600, from a control "
                "plane node that has it",
            )
        ]
    try:
        issue.require_able(found.ca_cert, found.ca_key, now)
    except KubeopsError as error:
        rule = error.rule if isinstance(error, Refusal) else "ca_unreadable"
        return [Refused(rule, f"{name}: {error.what}: {error.seen}", "", error.fix or FROM_BACKUP)]
    return _externally_signed(found)


def _externally_signed(found: Found) -> list[Refused]:
    """Refuse a certificate signed by another CA: clients of that CA would not trust the new one."""
    certificates = load.certificates(found.certificate or b"")
    if not _of_another_ca(certificates, found.ca_cert):
        return []
    seen = f"the CA in {found.ca_path} did not sign {found.entry.path}; its issuer is {certificates[0].issuer}"
    return [Refused("certificate_externally_managed", f"{found.entry.name}: {seen}", "", TO_ITS_CA)]


def foreign(certificate: bytes, ca_cert: bytes | None) -> str:
    """Why a kubeconfig that kubeadm did not write does not belong to this cluster; empty if it does."""
    try:
        certificates = load.certificates(certificate)
    except Unreadable:
        return ""  # that is refused by its own reason
    if not _of_another_ca(certificates, ca_cert):
        return ""
    return "the cluster CA did not sign its client certificate, so it is from another cluster or an earlier CA"


def embedded(data: bytes) -> tuple[bytes, str]:
    """Return certificate and key of a kubeconfig, empty where it embeds none, and what is not as kubeadm writes it."""
    try:
        text = data.decode("utf-8")
        pem = kubeconfig.identity(text, "a kubeconfig").pem.encode("ascii")
    except (KubeopsError, ValueError):
        return b"", "it cannot be read"
    several = [f"{name} occurs {count} times" for name in EMBEDDED if (count := kubeconfig.count(text, name)) != 1]
    return pem, "; ".join(several) if pem else ""
