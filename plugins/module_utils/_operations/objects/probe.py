# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads objects from the API server that serves a snapshot, and from the live cluster."""

from __future__ import annotations

import json
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from typing import Any
from urllib.parse import quote

from ..._core.errors import KubeopsError, Refusal
from ..._etcd.gateway import Gateway
from ..._kube.api import ApiClient, object_path
from ..rehearsal import stored
from ..rehearsal.stored import Resource
from . import operators, rules, store
from .model import DEFINITION, NAMESPACE, SERVICE, VOLUME, Body, Key, collection, kind_of
from .selection import RULE, Selection, is_named

# Read even if they are not selected, because selected objects may depend on them.
SUPPORTING = (NAMESPACE, DEFINITION, VOLUME, SERVICE)
DEFINITIONS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"


def objects(api: ApiClient, version: str, resource: str, kind: str, namespaces: Sequence[str]) -> Iterator[Body]:
    """Yield a resource's objects in these namespaces, or in all. Items of a list do not name their own kind."""
    for namespace in namespaces or [""]:
        for body in stored.listed(api, collection(version, resource, namespace)):
            yield {"apiVersion": version, "kind": kind.partition(".")[0], **body}


def read_snapshot(api: ApiClient, etcd: Gateway, prefix: str, selection: Selection, path: str) -> None:
    """Write the store. prefix: that of the API server's keys in etcd."""
    resources = _resources(api)
    _refuse_unknown(api, selection, list(resources.values()))
    kinds = {kind: [resource.version, resource.name, resource.namespaced] for kind, resource in resources.items()}
    covered = {kind for kind, resource in resources.items() if selection.covers(resource)}
    found = (
        (resource.name, body)
        for kind, resource in resources.items()
        if kind in covered or kind in SUPPORTING
        for body in _stored(api, etcd, prefix, resource, selection.namespaces if resource.namespaced else ())
    )
    store.write(path, found, selection, kinds, covered)


def _resources(api: ApiClient) -> dict[str, Resource]:
    """One version of each kind: the preferred one, or for a custom resource the one that needs no conversion."""
    storage = {
        (f"{definition['spec']['group']}/{version['name']}", definition["spec"]["names"]["plural"])
        for definition in stored.listed(api, DEFINITIONS)
        for version in definition["spec"]["versions"]
        if version["storage"]
    }
    found: dict[str, Resource] = {}
    for resource in stored.served(api):
        kind = kind_of(resource.version, resource.kind)
        preferred = kind not in found or (resource.version, resource.name) in storage
        if resource.listed and kind not in rules.TRANSIENT and preferred:
            found[kind] = resource
    return found


def _refuse_unknown(api: ApiClient, selection: Selection, resources: Sequence[Resource]) -> None:
    if absent := [name for name in selection.namespaces if not api.get(object_path("namespaces", name))]:
        fix = "correct restore_objects_namespaces, or use a snapshot from before the deletion"
        raise Refusal("the snapshot does not have this namespace", ", ".join(absent), fix, rule=RULE)
    for kind in selection.kinds:
        named = [resource for resource in resources if is_named(resource, kind)]
        if not named:
            fix = "correct restore_objects_kinds; docs/restore_objects.md lists the kinds that are never restored"
            raise Refusal("the snapshot has no such kind that can be restored", kind, fix, rule=RULE)
        if not any(map(selection.covers, named)):
            fix = "restore it in a run without restore_objects_namespaces"
            raise Refusal("restore_objects_kinds has a kind that is not namespaced", kind, fix, rule=RULE)


def _stored(
    api: ApiClient, etcd: Gateway, prefix: str, resource: Resource, namespaces: Sequence[str]
) -> Iterator[Body]:
    """Conversion webhooks are unreachable from the copy. Objects that need one are read from etcd, as they are."""
    seen = set()
    try:
        for body in objects(api, resource.version, resource.name, resource.kind, namespaces):
            seen.add(body["metadata"].get("uid"))
            yield body
    except KubeopsError as error:
        fix = "raise restore_objects_memory, or select other kinds with restore_objects_kinds"
        unreadable = KubeopsError(f"the snapshot's {resource.name} cannot be read", error.seen, fix)
        if not resource.custom:
            raise unreadable from error
        for __, value in etcd.below(f"{prefix}/{stored.group(resource.version)}/{resource.name}".encode()):
            if not value.startswith(b"{"):  # encrypted
                raise unreadable from error
            body = json.loads(value)
            if body["metadata"]["uid"] not in seen:
                yield body


class Live:
    """One observation of the live cluster. Each part is read once, on demand."""

    def __init__(self, api: ApiClient) -> None:
        self.api = api
        self._kinds: dict[str, dict[str, Any]] = {}
        self._versions: dict[str, list[str]] = {"": ["v1"]}
        self._uids: dict[str, str] = {}

    def kinds(self, version: str) -> Mapping[str, Any]:
        """Return the resources that are served in an API version, by kind."""
        if version not in self._kinds:
            served = (self.api.get(stored.root(version)) or {}).get("resources") or ()
            self._kinds[version] = {
                kind_of(version, resource["kind"]): resource for resource in served if "/" not in resource["name"]
            }
        return self._kinds[version]

    def owner_uid(self, reference: Mapping[str, Any], namespace: str) -> str:
        """Return the UID of the object with the kind and name of an owner; empty if it is gone or terminating."""
        version = reference["apiVersion"]
        resource = self.kinds(version).get(kind_of(version, reference["kind"]))
        if not resource:
            return ""
        parent = collection(version, resource["name"], namespace if resource["namespaced"] else "")
        path = f"{parent}/{quote(reference['name'])}"
        if path not in self._uids:
            owner = self.api.get(path)
            self._uids[path] = owner["metadata"]["uid"] if owner and not rules.terminating(owner) else ""
        return self._uids[path]

    def has(self, key: Key) -> bool:
        """Whether the object exists, in any version of its API, and is not terminating."""
        kind, __, group = key.kind.partition(".")
        if group not in self._versions:
            served = (self.api.get(f"/apis/{quote(group, safe='')}") or {}).get("versions", ())
            self._versions[group] = [group_version["groupVersion"] for group_version in served]
        version = next((candidate for candidate in self._versions[group] if key.kind in self.kinds(candidate)), "")
        return bool(version and self.owner_uid({"apiVersion": version, "kind": kind, "name": key.name}, key.namespace))

    def owners(self, body: Body) -> list[Body]:
        """Return the references to those of its owners that exist, with their current UIDs."""
        namespace = body["metadata"].get("namespace", "")
        found = ((owner, uid) for owner in rules.owners(body) if (uid := self.owner_uid(owner, namespace)))
        return [
            {**owner, "uid": uid} for owner, uid in found if uid == owner["uid"] or not operators.adopts(owner, body)
        ]

    @cached_property
    def allocated(self) -> dict[str | int, Key]:
        """The Service that has each cluster IP and node port."""
        return {
            address: Key(SERVICE, service["metadata"]["namespace"], service["metadata"]["name"])
            for service in stored.listed(self.api, "/api/v1/services")
            for address in rules.addresses(service)
        }
