# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Writes the current CAs into restored etcd data, before any API server serves it.

Later is too late. Kubelets start the snapshot's pods before the controller manager has updated kube-root-ca.crt, and
most programs read that file only once. Aggregated API servers would accept clients of a retired CA meanwhile.
"""

from __future__ import annotations

from collections.abc import Mapping

from ..._core import grpc
from ..._etcd.gateway import Gateway
from ..._etcd.identity import fingerprints
from .model import Machines

NAMESPACES = b"/registry/namespaces"
ROOT_CA = b"/registry/configmaps/%s/kube-root-ca.crt"
AUTHENTICATION = b"/registry/configmaps/kube-system/extension-apiserver-authentication"
MAGIC = b"k8s\0"
# Unknown in k8s.io/apimachinery/pkg/runtime/generated.proto, ConfigMap in k8s.io/api/core/v1/generated.proto.
TYPE, RAW, METADATA, DATA = 1, 2, 1, 2


def outdated(etcd: Gateway, machines: Machines) -> dict[bytes, bytes]:
    """The values to write, by key."""
    root = {b"ca.crt": machines.ca}
    wanted = {
        AUTHENTICATION: {b"client-ca-file": machines.ca, b"requestheader-client-ca-file": machines.front_proxy_ca}
    }
    if with_cas(etcd.get(ROOT_CA % b"kube-system"), root):
        wanted.update((ROOT_CA % key.rpartition(b"/")[2], root) for key, _value in etcd.below(NAMESPACES))
    return {key: value for key, cas in wanted.items() if (value := with_cas(etcd.get(key), cas))}


def with_cas(value: bytes, cas: Mapping[bytes, str]) -> bytes:
    """A stored ConfigMap with these CAs; empty if it has them, or is missing or encrypted (pure)."""
    message = value[len(MAGIC) :] if value.startswith(MAGIC) else b""
    raw = grpc.field(message, RAW)
    data = {grpc.field(entry, 1): grpc.field(entry, 2) for entry in grpc.repeated(raw, DATA)}
    known = {name: pem.encode() for name, pem in cas.items() if name in data and fingerprints(pem.encode())}
    changed = {name: pem for name, pem in known.items() if {*fingerprints(pem)} != {*fingerprints(data[name])}}
    if not changed:
        return b""
    entries = (grpc.with_field(1, name) + grpc.with_field(2, text) for name, text in {**data, **changed}.items())
    raw = grpc.with_field(METADATA, grpc.field(raw, METADATA)) + b"".join(
        grpc.with_field(DATA, entry) for entry in entries
    )
    return MAGIC + grpc.with_field(TYPE, grpc.field(message, TYPE)) + grpc.with_field(RAW, raw)
