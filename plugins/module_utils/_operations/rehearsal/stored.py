# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists the kinds of objects stored in etcd, and checks that an API server can read them."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any

from ..._core import grpc
from ..._core.errors import KubeopsError
from ..._etcd.gateway import Gateway
from ..._kube.api import ApiClient

PREFIX = "/registry"
# https://github.com/kubernetes/kubernetes/blob/v1.36.0/staging/src/k8s.io/apimachinery/pkg/runtime/serializer/protobuf/protobuf.go
PROTOBUF = b"k8s\x00"
# Its keys have one more path level than those of other resources.
DEEPER = "services"
PAGE = 250
# An object that cannot be decoded or decrypted causes HTTP 500, but so do these errors of etcd and its client.
_OF_ETCD = re.compile(r"etcdserver: |rpc error: |context (deadline exceeded|canceled)")


@dataclass(frozen=True)
class Resource:
    """An API resource. version: group and version, such as apps/v1. custom: from a CustomResourceDefinition."""

    version: str
    name: str
    kind: str
    listed: bool = True
    custom: bool = False
    namespaced: bool = False
    short_names: tuple[str, ...] = ()

    @property
    def path(self) -> str:
        """Where it is listed."""
        return f"{root(self.version)}/{self.name}"


@dataclass(frozen=True)
class Stored:
    """A kind stored in etcd, with the key of its first object."""

    version: str
    kind: str
    key: str


def group(version: str) -> str:
    """Return the API group: apps for apps/v1, empty for v1."""
    return version.rpartition("/")[0]


def served(api: ApiClient) -> list[Resource]:
    """Return the resources that this API server serves itself, without aggregated APIs.

    The list is complete once /readyz passes: the post-start hooks start-apiextensions-controllers
    (apiextensions-apiserver) and apiservice-registration-controller (kube-aggregator) wait for discovery.
    """
    definitions = api.items("/apis/apiextensions.k8s.io/v1/customresourcedefinitions")
    custom = {(definition["spec"]["group"], definition["spec"]["names"]["plural"]) for definition in definitions}
    others = {
        f"{api_service['spec'].get('group', '')}/{api_service['spec']['version']}"
        for api_service in api.items("/apis/apiregistration.k8s.io/v1/apiservices")
        if api_service["spec"].get("service")
    }
    groups = (api.get("/apis") or {}).get("groups") or []
    versions = [
        "v1",
        *(group_version["groupVersion"] for api_group in groups for group_version in api_group["versions"]),
    ]
    return [
        Resource(
            version,
            resource["name"],
            resource["kind"],
            "list" in resource["verbs"],
            (group(version), resource["name"]) in custom,
            bool(resource.get("namespaced")),
            tuple(resource.get("shortNames") or ()),
        )
        for version in versions
        if version not in others
        for resource in (api.get(root(version)) or {}).get("resources") or []
        if "/" not in resource["name"]
    ]


def count(api: ApiClient, resource: Resource) -> int:
    """Read all objects of a resource; raises KubeopsError where one cannot be read."""
    return sum(1 for __ in listed(api, resource.path))


def listed(api: ApiClient, path: str) -> Iterator[dict[str, Any]]:
    """Yield the objects of a collection, with one page in memory at a time; none if it is not served."""
    return api.each(path, page=PAGE)


def kinds(etcd: Gateway, prefix: str = PREFIX) -> Iterator[Stored]:
    """Yield one entry per resource that has objects. Encrypted resources are skipped."""
    at = f"{prefix}/".encode()
    while found := etcd.first_from(at):
        key, value = found
        if not key.startswith(f"{prefix}/".encode()):
            return
        words = key.decode("utf-8", "replace")[len(prefix) + 1 :].split("/")
        deep = 2 if "." in words[0] or words[0] == DEEPER else 1
        # "0" sorts right after "/", so the next key belongs to another resource.
        at = "/".join([prefix, *words[:deep]]).encode() + b"0"
        version, kind = of_value(value)
        if kind:
            yield Stored(version, kind, key.decode("utf-8", "replace"))


def of_value(value: bytes) -> tuple[str, str]:
    """Return a stored object's API version and kind; empty if they cannot be read (pure)."""
    if value.startswith(PROTOBUF):
        type_meta = grpc.field(value[len(PROTOBUF) :], 1)
        return grpc.field(type_meta, 1).decode(), grpc.field(type_meta, 2).decode()
    try:
        read: Any = json.loads(value) if value.startswith(b"{") else {}
    except ValueError:
        read = {}
    return str(read.get("apiVersion", "")), str(read.get("kind", ""))


def dropped(stored: Iterable[Stored], before: Iterable[str], after: Iterable[Resource]) -> list[Stored]:
    """Return the stored kinds that the new API server no longer serves (pure). before: from names()."""
    left = set(before) - set(names(after))
    return [stored_kind for stored_kind in stored if _name(stored_kind.version, stored_kind.kind) in left]


def names(resources: Iterable[Resource]) -> list[str]:
    """Kinds with their groups, without their versions (pure)."""
    return sorted({_name(resource.version, resource.kind) for resource in resources})


def _name(version: str, kind: str) -> str:
    return f"{kind}.{group(version)}".rstrip(".")


def root(version: str) -> str:
    """Return the path of an API version."""
    return f"/apis/{version}" if "/" in version else f"/api/{version}"


def unreadable(api: ApiClient, resources: Iterable[Resource]) -> tuple[int, dict[str, str]]:
    """Read all objects of built-in resources; returns their count, and the error for each unreadable resource.

    Custom resources are skipped: they have their own versions, and their conversion webhooks are unreachable.
    Raises KubeopsError for an error that says nothing about the objects, such as a timeout.
    """
    objects, errors, seen = 0, {}, set()
    for resource in resources:
        name = f"{resource.name}.{group(resource.version)}".rstrip(".")
        if not resource.listed or resource.custom or name in seen:
            continue
        seen.add(name)
        try:
            objects += count(api, resource)
        except KubeopsError as error:
            if error.details.get("status") != 500 or _OF_ETCD.search(error.seen):
                raise KubeopsError(
                    f"it is unknown whether the temporary API server can read {name}",
                    seen=f"{error.what}: {error.seen}",
                    fix="run again when the host is under less load, or with a higher memory limit",
                ) from error
            errors[name] = error.seen
    return objects, errors
