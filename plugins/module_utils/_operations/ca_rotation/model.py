# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The observed state of a node in a CA rotation (pure).

https://kubernetes.io/docs/tasks/tls/manual-rotation-of-ca-certificates/
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime, timedelta

from ..._core import duration, paths
from ..._core.errors import Refusal
from ..._pki.model import Certificate

CLUSTER, ETCD, FRONT_PROXY = "ca", "etcd-ca", "front-proxy-ca"
NAMES = (CLUSTER, ETCD, FRONT_PROXY)
# The key that signs service account tokens. It is rotated only on request.
SERVICE_ACCOUNT = "sa"
ROTATABLE = (*NAMES, SERVICE_ACCOUNT)

OBSERVED = "observed"  # not a stage: changes nothing
# The stages in order. A stage does not change a node that is already past it.
NOTHING, MADE, TRUSTED, SIGNED, MOVED, DROPPED, FINISHED = (
    "nothing",
    "made",
    "trusted",
    "signed",
    "moved",
    "dropped",
    "finished",
)
STAGES = (MADE, TRUSTED, SIGNED, MOVED, DROPPED, FINISHED)
# The service account key signs before workloads restart, and the CAs after that, so pods restart once for both.
# The key then counts as SIGNED.
SWITCHED = "switched"

# Leaf certificates that are replaced one stage later, when every controller manager signs with the new CA.
KUBELET_LEAVES = ("kubelet-client", "kubelet.conf", "kubelet-server")
# Only if the cluster signs it (serverTLSBootstrap). The next CSR needs approval.
KUBELET_SERVER = f"{paths.KUBELET}/pki/kubelet-server-current.pem"
SIGNING = f"{paths.PKI}/{paths.CA_SIGNING_NAME}"


@dataclass(frozen=True)
class Place:
    """The paths of a CA on a control plane. The new CA is stored next to it."""

    name: str
    cert: str
    key: str
    common_name: str

    @property
    def next_cert(self) -> str:
        return f"{self.cert[:-4]}-next{self.cert[-4:]}"

    @property
    def next_key(self) -> str:
        return f"{self.key[:-4]}-next.key"


PLACES = (
    Place(CLUSTER, paths.CA_CERT, paths.CA_KEY, "kubernetes"),
    Place(ETCD, paths.ETCD_CA, f"{paths.PKI}/etcd/ca.key", "etcd-ca"),
    Place(FRONT_PROXY, f"{paths.PKI}/front-proxy-ca.crt", f"{paths.PKI}/front-proxy-ca.key", "front-proxy-ca"),
)
# Its public keys take the place of a CA's certificates.
KEY_PLACE = Place(SERVICE_ACCOUNT, f"{paths.PKI}/sa.pub", f"{paths.PKI}/sa.key", "")


@dataclass(frozen=True)
class Authority:
    """One CA on one node.

    Attributes:
        bundle: certificates of its file, in order; the first is the one that signs.
        incoming: the CA that replaces it, None where no rotation is under way here.
        key: public half of the CA's key on this node, empty where there is none.
        next_key: public half of the incoming CA's key.
    """

    place: Place
    bundle: tuple[Certificate, ...] = ()
    incoming: Certificate | None = None
    key: bytes = b""
    next_key: bytes = b""

    @property
    def name(self) -> str:
        return self.place.name

    @property
    def reached(self) -> str:
        """The last stage that its file shows."""
        prints = [certificate.fingerprint for certificate in self.bundle]
        if self.incoming is None:
            return NOTHING
        if self.incoming.fingerprint not in prints:
            return MADE
        if prints[0] != self.incoming.fingerprint:
            return TRUSTED
        return SIGNED if len(prints) > 1 else DROPPED


@dataclass(frozen=True)
class SigningKey:
    """The service account key on one node. Keys are given by their ID in tokens. A worker knows only the new one.

    Attributes:
        trusted: those in sa.pub. signing: the one in sa.key.
        incoming: the one that replaces it; empty if no rotation is in progress. next_key: the one in sa-next.key.
        created: when rotate_ca created the only key in sa.pub; None if that is not known.
        flags: the API server's flags that name other keys than these files.
        old_tokens: pods of this node with a token file that the new key did not sign, as namespace/name.
    """

    trusted: tuple[str, ...] = ()
    signing: str = ""
    incoming: str = ""
    next_key: str = ""
    created: datetime | None = None
    flags: tuple[str, ...] = ()
    old_tokens: tuple[str, ...] = ()

    @property
    def reached(self) -> str:
        """The last stage that the files of a control plane show."""
        if not self.incoming:
            return NOTHING
        if self.incoming not in self.trusted:
            return MADE
        if self.signing != self.incoming:
            return TRUSTED
        return SIGNED if len(self.trusted) > 1 else DROPPED


@dataclass(frozen=True)
class Leaf:
    """A certificate or kubeconfig of this node: whether the incoming CA signed it."""

    name: str
    path: str
    authority: str
    moved: bool


@dataclass(frozen=True)
class Node:
    """What is on the node.

    Attributes:
        authorities: those that are rotated, by name.
        trust: fingerprints that each kubeconfig trusts, by path.
        leaves: kubeadm's certificates, and the kubelet's client certificate.
        manager: manifest of the controller manager, empty on a worker.
        kubelet_ca: file by which the API server verifies kubelets, empty where it does not.
        signing: fingerprints in the file that the controller manager signs with during the rotation.
        passed_over: why an additional kubeconfig cannot be rotated, by path.
        began: when each component started, seconds since the epoch.
        modified: when each file was written, seconds since the epoch.
        service_account: empty unless that key was selected.
    """

    authorities: Mapping[str, Authority] = field(default_factory=dict)
    trust: Mapping[str, tuple[str, ...]] = field(default_factory=dict)
    leaves: Sequence[Leaf] = ()
    manager: str = ""
    kubelet_ca: str = ""
    signing: tuple[str, ...] = ()
    passed_over: Mapping[str, str] = field(default_factory=dict)
    began: Mapping[str, float] = field(default_factory=dict)
    modified: Mapping[str, float] = field(default_factory=dict)
    service_account: SigningKey = SigningKey()

    @property
    def control_plane(self) -> bool:
        return bool(self.manager)

    def warnings(self) -> tuple[str, ...]:
        """A warning for each kubeconfig that will keep the old CA."""
        return tuple(
            f"{path} is not updated by the CA rotation: {why}. Fix: regenerate it afterwards in kubeadm's format, or "
            "remove it from rotate_ca_kubeconfigs."
            for path, why in self.passed_over.items()
        )

    def replaced(self, *, with_key: bool) -> list[str]:
        """The files that the whole rotation replaces. with_key: it includes this node's service account key."""
        places = [*(authority.place for authority in self.authorities.values()), *([KEY_PLACE] if with_key else [])]
        pairs = [path for place in places for path in (place.cert, place.key)[: 2 if self.control_plane else 1]]
        kubeconfigs = list(self.trust) if CLUSTER in self.authorities else []
        keys = [f"{leaf.path[:-4]}.key" for leaf in self.leaves if leaf.path.endswith(".crt")]
        return list(dict.fromkeys([*kubeconfigs, *pairs, *(leaf.path for leaf in self.leaves), *keys]))

    def behind(self, stage: str) -> list[str]:
        """The leaf certificates that the old CA signed, which block the node's next stage."""
        active = {authority.name for authority in self.authorities.values() if authority.incoming is not None}
        due = [leaf.name for leaf in self.leaves if not leaf.moved and leaf.authority in active]
        return [name for name in due if stage == MOVED or name not in KUBELET_LEAVES]


def require_an_end(
    made_before: datetime | None, ca_valid_for: timedelta, ends_within: timedelta, now: datetime
) -> None:
    """Raise Refusal if a new CA would be due at once: every run would start another rotation."""
    if made_before and made_before > now:
        raise Refusal(
            "made_before is in the future, so the new CAs would be due too",
            seen=f"{made_before:%Y-%m-%dT%H:%M:%SZ}, and it is {now:%Y-%m-%dT%H:%M:%SZ}",
            fix="set rotate_ca_made_before to a time in the past",
            rule="ca_due_again",
        )
    if ca_valid_for <= ends_within:
        raise Refusal(
            "new CAs would be due as soon as they are created",
            seen=f"valid for {duration.describe(ca_valid_for)}, due {duration.describe(ends_within)} before expiration",
            fix="make rotate_ca_ca_valid_for longer than rotate_ca_ends_within",
            rule="ca_due_again",
        )


def fetched(stage: str, authorities: Collection[str], *, control_plane: bool) -> list[Place]:
    """Return the new CAs that a node must fetch from their holder at this stage.

    A control plane creates or receives them, with their keys, in the stage made. A worker needs only the cluster CA
    and the public service account key, and does not store them separately.
    """
    if control_plane and stage != MADE:
        return []
    places = (*PLACES, KEY_PLACE) if control_plane else (PLACES[0], KEY_PLACE)
    return [place for place in places if place.name in authorities]


def require_one(authority: Authority) -> None:
    """Raise Refusal where a file holds several CAs and rotate_ca did not start a rotation."""
    if authority.incoming is None and len(authority.bundle) > 1:
        raise Refusal(
            f"{authority.place.cert} holds {len(authority.bundle)} CAs, and rotate_ca did not start a rotation",
            seen="; ".join(
                f"{certificate.subject} until {certificate.not_after:%Y-%m-%d}" for certificate in authority.bundle
            ),
            fix="finish the manual rotation: on every node, keep only the CA that is in use in that file",
            rule="ca_unclear",
        )
