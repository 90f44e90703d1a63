# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What one node has to do to reach a stage of the rotation (pure)."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence

from ..._core import paths
from ..._core.plan import Plan, Refused, Step
from ..._pki import expected_certificates
from ..._pki.model import Certificate
from . import key_plan, model
from .model import DROPPED, FINISHED, KUBELET_LEAVES, MADE, MOVED, SIGNED, SWITCHED, TRUSTED, Authority, Node

MAKE = "make"
WRITE_CERT = "write_certificates"
WRITE_KEY = "write_key"
TRUST = "trust"
MANIFEST = "manifest"
REISSUE = "reissue"
KUBELET_CLIENT = "request"
KUBELET_SERVER = "ask_again"
REMOVE = "remove"
RESTART = "restart"
# In the data of WRITE_CERT: the modification time for a file that no component has to read again.
BACKDATED = "backdated"

CONTROLLER_MANAGER_MANIFEST = f"{paths.MANIFESTS}/kube-controller-manager.yaml"
# Files that a rotation writes, by their names among the expected certificates.
_FILES = {
    expected_certificates.ETCD_CA: paths.ETCD_CA,
    expected_certificates.CLUSTER_CA: paths.CA_CERT,
    "controller-manager.conf": f"{paths.KUBERNETES}/controller-manager.conf",
    "scheduler.conf": f"{paths.KUBERNETES}/scheduler.conf",
    "kubelet.conf": paths.KUBELET_CONF,
    "kubelet-client": paths.KUBELET_CLIENT,
}
READ_ONCE: Mapping[str, tuple[str, ...]] = {
    component: tuple(_FILES[name] for name in names if name in _FILES)
    for component, names in expected_certificates.READ_ONCE.items()
}
API_SERVER = "kube-apiserver"
# An API server needs etcd to shut down, and etcd waits for its connections. The second group needs an API server to
# start. A kubelet that restarts after its pods have stopped starts them without delay.
RESTART_GROUPS = (
    (API_SERVER, "etcd"),
    (expected_certificates.CONTROLLER_MANAGER, expected_certificates.SCHEDULER, "kubelet"),
)
# An API server keeps using it for up to five minutes after its replacement, and kubelets stop trusting the old CA
# sooner than that.
API_SERVER_CLIENT = "apiserver-kubelet-client"
_SINGLE = re.compile(r"(--(?:client-ca-file|cluster-signing-cert-file)=)(\S+)")


def plan(stage: str, node: Node) -> Plan:
    """Return the steps that bring this node to the stage; none where it is there or past it."""
    active = [authority for authority in node.authorities.values() if authority.incoming is not None]
    steps = _authority_steps(TRUSTED if stage == SWITCHED else stage, node, active)
    steps += [step for step in key_plan.steps(stage, node) if step.target not in {planned.target for planned in steps}]
    if not active and not node.service_account.incoming:
        return Plan(tuple(steps))
    named = {step.target for step in steps}
    touched = {step.target for step in steps if BACKDATED not in step.data}
    steps += [step for step in restarts(node, touched) if step.target not in named]
    early = [_early(stage, seen) for seen in key_plan.obstacles(stage, node)]
    return Plan(tuple(steps), (*_refusals(stage, node, active), *early))


def _authority_steps(stage: str, node: Node, active: Collection[Authority]) -> list[Step]:
    if not active:
        return _orphans(node) if stage == FINISHED else []
    steps = [step for authority in active for step in _bundle(stage, authority, node)]
    if model.CLUSTER in {authority.name for authority in active}:
        steps += _cluster(stage, node)
    steps += _leaves(stage, node, {authority.name for authority in active})
    if stage == FINISHED:
        steps += [*_clean(node, active), *_orphans(node)]
    return steps


def made(authorities: Collection[Authority], handed_out: Collection[str]) -> Plan:
    """Plan which new CAs are written to this node.

    handed_out: names of those that another control plane created. An existing one is never regenerated, because other
    nodes may trust it.
    """
    steps, refusals = [], []
    for authority in authorities:
        if authority.incoming is None:
            steps.append(Step(MAKE, authority.place.next_cert, "the CA is due for rotation"))
        elif not authority.next_key and authority.key != authority.incoming.public_key:
            if authority.name in handed_out:
                steps.append(Step(MAKE, authority.place.next_cert, f"{authority.place.next_key} is missing"))
            else:
                refusals.append(_keyless(authority.place))
    return Plan(tuple(steps), tuple(refusals))


def made_key(key: model.SigningKey, *, handed_out: bool) -> Plan:
    """Plan whether the new service account key is written to this node, by the same rules."""
    place = model.KEY_PLACE
    if key.incoming and key.incoming in (key.next_key, key.signing):
        return Plan()
    if key.incoming and not handed_out:
        return Plan(refusals=(_keyless(place),))
    return Plan((Step(MAKE, place.next_cert, "the service account key is due for rotation"),))


def wanted(stage: str, authority: Authority) -> tuple[Certificate, ...]:
    """Return the certificates that a CA's file holds at this stage, or later ones that it holds already."""
    incoming = authority.incoming
    if incoming is None or stage == MADE:
        return authority.bundle
    old = tuple(certificate for certificate in authority.bundle if certificate.fingerprint != incoming.fingerprint)
    if stage == TRUSTED:
        return authority.bundle if len(old) < len(authority.bundle) else (*old, incoming)
    return (incoming, *old) if stage in (SIGNED, MOVED) else (incoming,)


def read_once(kubelet_ca: str) -> Mapping[str, tuple[str, ...]]:
    """Return the files that each component reads only at startup, given the API server's kubelet CA file."""
    return {**READ_ONCE, API_SERVER: (*READ_ONCE[API_SERVER], kubelet_ca)} if kubelet_ca else READ_ONCE


def restarts(node: Node, touched: Collection[str] = ()) -> list[Step]:
    """Return the components that started before one of their files was, or would be, written."""
    steps = []
    client = tuple(leaf.path for leaf in node.leaves if _is_new_client(leaf, touched))
    of_key = key_plan.READ_ONCE if node.service_account.incoming else {}
    key_alone = of_key and not any(authority.incoming for authority in node.authorities.values())
    for component, files in read_once(node.kubelet_ca).items():
        of_cas = (*files, *client) if component == API_SERVER else files
        read = (*(() if key_alone else of_cas), *of_key.get(component, ()))
        began = node.began.get(component)
        newer = [path for path in read if path in touched or node.modified.get(path, 0.0) > (began or 0.0)]
        if began is not None and newer:
            steps.append(Step(RESTART, component, f"it read {', '.join(newer)} when it started"))
    return steps


def restart_groups(steps: Sequence[Step]) -> list[list[str]]:
    """The components that restart together, in the order in which they stop."""
    due = {step.target for step in steps}
    return [names for group in RESTART_GROUPS if (names := [name for name in group if name in due])]


def _is_new_client(leaf: model.Leaf, touched: Collection[str]) -> bool:
    """Whether it is the API server's kubelet client certificate, and is or will be signed by the new CA."""
    return leaf.name == API_SERVER_CLIENT and (leaf.moved or leaf.path in touched)


def manager_manifest(manifest: str, single: str) -> str:
    """Return the controller manager's manifest with the file that it signs with, in the directory that it mounts."""
    replacements = {
        old.replace(paths.PKI, directory): single.replace(paths.PKI, directory)
        for old in (paths.CA_CERT, model.SIGNING)
        for directory in (paths.PKI, paths.KUBESPRAY_PKI)
    }
    return _SINGLE.sub(lambda match: match[1] + replacements.get(match[2], match[2]), manifest)


def _bundle(stage: str, authority: Authority, node: Node) -> list[Step]:
    """Write the key first: an interruption then does less harm, and the next run repairs it."""
    steps = []
    incoming = authority.incoming
    if stage == SIGNED and incoming and authority.next_key and authority.key != incoming.public_key:
        steps.append(Step(WRITE_KEY, authority.place.key, "the new CA becomes the signing CA"))
    after = wanted(stage, authority)
    if _prints(after) != _prints(authority.bundle):
        reason = {TRUSTED: "both CAs are trusted", DROPPED: "the old CA is removed"}.get(stage, "the new CA signs")
        data = {"certificates": after, **_backdated(authority, after, node)}
        steps.append(Step(WRITE_CERT, authority.place.cert, reason, data))
    return steps


def _backdated(authority: Authority, after: Collection[Certificate], node: Node) -> dict[str, float]:
    """A new order of etcd's CAs needs no restart, if etcd and the API server have read them all.

    Both load the CAs as a pool, and read their own certificates at each handshake (baseConfig in etcd's
    client/pkg/transport/listener.go). The time must still differ from the old one, or rsync would skip the file.
    """
    written = node.modified.get(authority.place.cert)
    if authority.name != model.ETCD or written is None or set(_prints(after)) != set(_prints(authority.bundle)):
        return {}
    loaded = all(node.began.get(name, 0.0) >= written for name in ("etcd", API_SERVER))
    return {BACKDATED: written - 2} if loaded else {}


def _cluster(stage: str, node: Node) -> list[Step]:
    """Kubeconfigs, and what the controller manager signs with."""
    after = wanted(stage, node.authorities[model.CLUSTER])
    steps = [
        Step(TRUST, path, "it must trust the same CAs as the node", {"certificates": after})
        for path, prints in node.trust.items()
        if stage != MADE and set(prints) != set(_prints(after))
    ]
    return [*_signing(stage, node, after), *steps]


def _signing(stage: str, node: Node, after: tuple[Certificate, ...]) -> list[Step]:
    if not node.control_plane or stage in (MADE, FINISHED):
        return []
    single = paths.CA_CERT if len(after) == 1 else model.SIGNING
    steps = []
    if single == model.SIGNING and node.signing != _prints(after[:1]):
        reason = "the controller manager cannot sign with a CA bundle"
        steps.append(Step(WRITE_CERT, model.SIGNING, reason, {"certificates": after[:1]}))
    text = manager_manifest(node.manager, single)
    if text != node.manager:
        steps.append(Step(MANIFEST, CONTROLLER_MANAGER_MANIFEST, f"it signs with {single}", {"text": text}))
    return steps


def _leaves(stage: str, node: Node, active: Collection[str]) -> list[Step]:
    due = [leaf for leaf in node.leaves if leaf.authority in active and not leaf.moved]
    if stage == SIGNED:
        return [
            Step(REISSUE, leaf.path, "the old CA signed it", {"name": leaf.name})
            for leaf in due
            if leaf.name not in KUBELET_LEAVES
        ]
    if stage == MOVED:
        return [step for leaf in due if leaf.name in KUBELET_LEAVES for step in _kubelet(leaf)]
    return []


def _kubelet(leaf: model.Leaf) -> list[Step]:
    if leaf.path != model.KUBELET_SERVER:
        return [Step(KUBELET_CLIENT, leaf.path, "the old CA signed it")]
    # The kubelet requests a serving certificate at startup if it has none.
    return [
        Step(KUBELET_SERVER, leaf.path, "the old CA signed it"),
        Step(RESTART, "kubelet", "it requests a certificate when it starts"),
    ]


def _clean(node: Node, active: Collection[Authority]) -> list[Step]:
    """Remove the certificate before its key: without the key, it would look like an unfinished rotation."""
    files = [path for authority in active for path in (authority.place.next_cert, authority.place.next_key)]
    if not node.control_plane:
        return []
    signing = [model.SIGNING] if node.signing else []
    return [Step(REMOVE, path, "the rotation is complete") for path in (*signing, *files)]


def _orphans(node: Node) -> list[Step]:
    """Keys left by a run that was interrupted between removing a certificate and its key."""
    alone = [authority for authority in node.authorities.values() if authority.incoming is None and authority.next_key]
    return [
        Step(REMOVE, authority.place.next_key, "its certificate was removed, and the rotation is complete")
        for authority in alone
    ]


def _keyless(place: model.Place) -> Refused:
    return Refused(
        "ca_incoming_key_missing",
        f"{place.next_cert} exists without {place.next_key}",
        "",
        "copy the key from another control plane node; if no node trusts that CA yet, remove the certificate",
    )


def _refusals(stage: str, node: Node, active: Collection[Authority]) -> list[Refused]:
    """Refuse a stage that the node is not ready for."""
    if stage in (SIGNED, MOVED):
        return [
            _early(stage, f"{authority.place.cert} does not contain the new CA yet")
            for authority in active
            if authority.reached == MADE
        ]
    if stage == DROPPED:
        return [_early(stage, f"the old CA signed {name}") for name in node.behind(MOVED)]
    if stage == FINISHED:
        return [
            _early(stage, f"{authority.place.cert} is at the stage {authority.reached}")
            for authority in active
            if authority.reached != DROPPED
        ]
    return []


def _early(stage: str, seen: str) -> Refused:
    return Refused(
        "ca_stage",
        f"the node is not ready for the stage {stage}: {seen}",
        "",
        "run the rotate_ca playbook, which runs all stages in order",
    )


def _prints(certificates: Collection[Certificate]) -> tuple[str, ...]:
    return tuple(certificate.fingerprint for certificate in certificates)
