# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads a cluster's settings and control plane nodes from values in etcd, without an API server (pure).

Field numbers: generated.proto in k8s.io/apimachinery (pkg/runtime, pkg/apis/meta/v1) and in k8s.io/api/core/v1.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from typing import NamedTuple

from ..._core import grpc, session_proxy
from ..._etcd import identity

NODES = b"/registry/minions/"
# The ConfigMap, and the key in its data.
CLUSTER = (b"/registry/configmaps/kube-system/kubeadm-config", "ClusterConfiguration")
KUBELET = (b"/registry/configmaps/kube-system/kubelet-config", "kubelet")
ROOT_CA = (b"/registry/configmaps/kube-system/kube-root-ca.crt", "ca.crt")
CLUSTER_INFO = (b"/registry/configmaps/kube-public/cluster-info", "kubeconfig")
DAEMON_SETS = b"/registry/daemonsets/"
MIGRATION = b"/registry/configmaps/kube-system/kubeops-migration"
MIRROR_PODS = tuple(f"/registry/pods/kube-system/{name}-".encode() for name in session_proxy.COMPONENTS)
PREFIXES = (NODES, DAEMON_SETS, MIGRATION, *MIRROR_PODS, CLUSTER[0], KUBELET[0], ROOT_CA[0], CLUSTER_INFO[0])
_MAGIC = b"k8s\0"
_RAW, _METADATA, _LABELS, _DATA, _STATUS, _ADDRESSES = 2, 1, 11, 2, 3, 5
_SPEC, _TEMPLATE, _CONTAINERS = 2, 2, 2
NAME, IMAGE, ENV = 1, 2, 7
_ANNOTATIONS, _POD_CIDRS = 12, 7


class Node(NamedTuple):
    """What a migration changes of a Node."""

    pod_cidrs: list[str]
    labels: dict[str, str]
    annotations: dict[str, str]


def text(get: Callable[[bytes], bytes | None], entry: tuple[bytes, str]) -> str:
    """An entry of a ConfigMap; empty if it is missing or encrypted."""
    return dict(_pairs(_object(get(entry[0]) or b""), _DATA)).get(entry[1], "")


def authorities(get: Callable[[bytes], bytes | None]) -> list[str]:
    """SHA-256 of the CA certificates that the cluster's pods trust."""
    return list(identity.fingerprints(text(get, ROOT_CA).encode()))


def nodes(values: Mapping[bytes, bytes], label: str) -> dict[str, list[str]]:
    """The internal addresses of each Node that has this label."""
    found = {key[len(NODES) :].decode(): _object(value) for key, value in values.items() if key.startswith(NODES)}
    return {
        name: [address for kind, address in _pairs(grpc.field(node, _STATUS), _ADDRESSES) if kind == "InternalIP"]
        for name, node in sorted(found.items())
        if label in dict(_pairs(grpc.field(node, _METADATA), _LABELS))
    }


def node_objects(values: Mapping[bytes, bytes]) -> dict[str, Node]:
    """By name. Encrypted ones are left out."""
    found = {key[len(NODES) :].decode(): _object(value) for key, value in values.items() if key.startswith(NODES)}
    return {
        name: Node(
            [cidr.decode() for cidr in grpc.repeated(grpc.field(node, _SPEC), _POD_CIDRS)],
            *(dict(_pairs(grpc.field(node, _METADATA), number)) for number in (_LABELS, _ANNOTATIONS)),
        )
        for name, node in found.items()
        if node
    }


def proxy_variables(values: Mapping[bytes, bytes], names: Iterable[str]) -> list[str]:
    """The proxy variables that all components had on one of these nodes, as session_proxy.inherited finds them."""
    found: set[str] = set()
    for node in names:
        found |= set.intersection(*(_variables(values.get(pod + node.encode(), b"")) for pod in MIRROR_PODS))
    return sorted(name for name in found if name.lower().endswith("_proxy"))


def containers(daemon_set: bytes) -> list[bytes]:
    """Those in the template of a DaemonSet (k8s.io/api/apps/v1); none if it is encrypted."""
    template = grpc.field(grpc.field(_object(daemon_set), _SPEC), _TEMPLATE)
    return grpc.repeated(grpc.field(template, _SPEC), _CONTAINERS)


def _variables(pod: bytes) -> set[str]:
    return {name for name, __ in _pairs(grpc.field(grpc.field(_object(pod), _SPEC), _CONTAINERS), ENV)}


def _object(value: bytes) -> bytes:
    return grpc.field(value[len(_MAGIC) :], _RAW) if value.startswith(_MAGIC) else b""


def _pairs(message: bytes, number: int) -> list[tuple[str, str]]:
    return [(grpc.field(entry, 1).decode(), grpc.field(entry, 2).decode()) for entry in grpc.repeated(message, number)]
