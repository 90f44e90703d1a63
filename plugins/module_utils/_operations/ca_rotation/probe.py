# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes how far a node is in the rotation of its CAs. Changes nothing, needs no API."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from functools import lru_cache
from pathlib import Path

from ..._core import files, paths, processes
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._kube import kubeconfig, static_pod
from ..._kubeadm import containers
from ..._pki import load
from ..._pki.model import Certificate
from ..renewal import renew, renewal
from ..renewal.renewal import Found
from . import key_files, key_plan, model, plan, tokens

KUBECONFIGS = ("admin.conf", "super-admin.conf", "controller-manager.conf", "scheduler.conf", "kubelet.conf")


def control_plane() -> bool:
    """Tell whether this node runs a controller manager of kubeadm's."""
    return Path(plan.CONTROLLER_MANAGER_MANIFEST).exists()


def places() -> list[model.Place]:
    """Return this node's CAs: a worker has only the cluster CA, and an external etcd's CA is not included."""
    known = model.PLACES if control_plane() else model.PLACES[:1]
    without = () if Path(f"{paths.MANIFESTS}/etcd.yaml").exists() else (model.ETCD,)
    return [place for place in known if Path(place.cert).exists() and place.name not in without]


def observe(
    runner: Runner, names: Sequence[str], incoming: Mapping[str, str], kubeconfigs: Sequence[str] = ()
) -> model.Node:
    """Read the node.

    incoming: PEM of the new CAs by name, for a node that does not store them.
    kubeconfigs: additional ones on a control plane that are rotated with kubeadm's.
    """
    found = renew.observe(runner, kubeconfigs).found if control_plane() else []
    odd = {observed.entry.path: why for observed in found if observed.is_owned and (why := _odd(observed))}
    kept = [observed for observed in found if observed.certificate and observed.entry.path not in odd]
    here = [place for place in places() if place.name in names]
    authorities = {place.name: authority(place, incoming.get(place.name, "")) for place in here}
    leaves = [*_leaves(kept, authorities), *_kubelet_leaves(authorities)]
    client = [leaf.path for leaf in leaves if leaf.name == plan.API_SERVER_CLIENT]
    kubelets = kubelet_ca()
    return model.Node(
        authorities=authorities,
        trust=_trust([observed.entry.path for observed in kept if observed.is_owned]),
        leaves=leaves,
        passed_over=odd,
        manager=files.read_text(plan.CONTROLLER_MANAGER_MANIFEST) or "",
        kubelet_ca=kubelets,
        signing=_prints(files.read_bytes(model.SIGNING)),
        began=began(runner),
        modified=_modified([*plan.read_once(kubelets).values(), *key_plan.READ_ONCE.values(), client]),
        service_account=signing_key(incoming) if model.SERVICE_ACCOUNT in names else model.SigningKey(),
    )


def signing_key(incoming: Mapping[str, str]) -> model.SigningKey:
    """Read the service account key and, during its rotation, the tokens of this node's pods."""
    key = key_files.observe(incoming.get(model.SERVICE_ACCOUNT, ""))
    return replace(key, old_tokens=tokens.old_in_pods(key.incoming)) if key.incoming else key


def kubelet_ca() -> str:
    """Return the file by which this node's API server verifies kubelets; empty where it does not, or none is here."""
    pod = static_pod.parse(files.read_text(f"{paths.MANIFESTS}/{plan.API_SERVER}.yaml") or "")
    # Plans name the files of Kubespray's directory by the link to it.
    return pod.argument("kubelet-certificate-authority").replace(f"{paths.KUBESPRAY_PKI}/", f"{paths.PKI}/")


def authority(place: model.Place, incoming: str = "") -> model.Authority:
    """Read one CA."""
    waiting = files.read_bytes(place.next_cert) or incoming.encode("ascii")
    return model.Authority(
        place,
        bundle=load.certificates(files.read_bytes(place.cert) or b""),
        incoming=load.certificates(waiting)[0] if waiting else None,
        key=_public(place.key),
        next_key=_public(place.next_key),
    )


def began(runner: Runner) -> dict[str, float]:
    """Return the start times of the kubelet and of each running control plane component."""
    found = processes.started(["kubelet"])
    if control_plane():
        newest = containers.newest()
        found.update(
            {
                name: container.began
                for name, container in newest.items()
                if container.running and name in plan.READ_ONCE
            }
        )
    return found


def _odd(found: Found) -> str:
    """Why an additional kubeconfig cannot be rotated; empty if it can, or does not exist."""
    if found.certificate is None:
        return ""
    path = found.entry.path
    if refused := renewal.unusable(found):
        return refused[0].evidence.removeprefix(f"{path}: {path}: ")
    text = files.read_text(path) or ""
    if (count := kubeconfig.count(text, kubeconfig.CA_DATA)) > 1:
        return f"certificate-authority-data occurs {count} times"
    try:
        _prints(kubeconfig.certificate_authority(text, path).encode("ascii"))
    except KubeopsError as error:
        return error.what
    return ""


def _trust(owned: Sequence[str]) -> dict[str, tuple[str, ...]]:
    """The CAs that each kubeconfig embeds. One that refers to a CA file trusts that file's content."""
    found = {}
    for path in (*(f"{paths.KUBERNETES}/{name}" for name in KUBECONFIGS), *owned):
        pem = kubeconfig.certificate_authority(files.read_text(path) or "", path)
        if pem:
            found[path] = _prints(pem.encode("ascii"))
    return found


def _leaves(found: Sequence[Found], authorities: Mapping[str, model.Authority]) -> list[model.Leaf]:
    return [
        _leaf(
            observed.entry.name, observed.entry.path, observed.certificate or b"", authorities[observed.entry.authority]
        )
        for observed in found
        if observed.entry.authority in authorities
    ]


def _kubelet_leaves(authorities: Mapping[str, model.Authority]) -> list[model.Leaf]:
    cluster = authorities.get(model.CLUSTER)
    if cluster is None:
        return []
    own = kubeconfig.identity(files.read_text(paths.KUBELET_CONF) or "", paths.KUBELET_CONF)
    pairs = (
        ("kubelet.conf", paths.KUBELET_CONF, own.pem.encode("ascii")),
        ("kubelet-client", paths.KUBELET_CLIENT, files.read_bytes(paths.KUBELET_CLIENT)),
        ("kubelet-server", model.KUBELET_SERVER, files.read_bytes(model.KUBELET_SERVER)),
    )
    return [_leaf(name, path, pem, cluster) for name, path, pem in pairs if pem]


def _leaf(name: str, path: str, pem: bytes, signer: model.Authority) -> model.Leaf:
    moved = signer.incoming is not None and load.signed_by(load.certificates(pem)[0], signer.incoming)
    return model.Leaf(name, path, signer.name, moved)


def _public(path: str) -> bytes:
    key = files.read_bytes(path)
    return _public_part(key) if key else b""


@lru_cache(maxsize=16)
def _public_part(key: bytes) -> bytes:
    """A stage observes the node many times, and cryptography before 39 tests an RSA key's primes at each load."""
    return load.private_key(key).public_key


def _prints(pem: bytes | None) -> tuple[str, ...]:
    found: tuple[Certificate, ...] = load.certificates(pem) if pem else ()
    return tuple(certificate.fingerprint for certificate in found)


def _modified(read_once: Sequence[Sequence[str]]) -> dict[str, float]:
    read = {Path(path) for known in read_once for path in known}
    return {str(path): path.stat().st_mtime for path in read if path.exists()}
