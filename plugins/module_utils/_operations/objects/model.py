# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Identifies API objects, and describes what a restore does with them (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, NamedTuple
from urllib.parse import quote

from ..rehearsal import stored

Body = dict[str, Any]

NAMESPACE, SECRET, SERVICE, ACCOUNT, POD = "Namespace", "Secret", "Service", "ServiceAccount", "Pod"
VOLUME, CLAIM, JOB = "PersistentVolume", "PersistentVolumeClaim", "Job.batch"
DEFINITION = "CustomResourceDefinition.apiextensions.k8s.io"
# How an object in the snapshot compares with the cluster. NEW ones are only in the cluster.
MISSING, DIFFERS, SAME, SKIPPED, NEW = "missing", "differs", "same", "skipped", "new"
CREATE, REPLACE, REBIND, FINISH = "create", "replace", "rebind", "finish"
# Annotation of an object that was created, but does not have its owners and field managers yet.
UNFINISHED = "kubeops.io/restoring"


class Key(NamedTuple):
    """An object's identity. kind: with its API group, such as Deployment.apps."""

    kind: str
    namespace: str
    name: str

    def __str__(self) -> str:
        return f"{self.kind} {self.namespace}{'/' if self.namespace else ''}{self.name}"


class Entry(NamedTuple):
    """An object in the snapshot. number: its position in the store. resource: the plural name in its path."""

    key: Key
    version: str
    resource: str
    number: int

    @property
    def collection(self) -> str:
        """The path at which it is created."""
        return collection(self.version, self.resource, self.key.namespace)

    @property
    def path(self) -> str:
        """The path at which it is read."""
        return f"{self.collection}/{quote(self.key.name)}"

    @property
    def definition(self) -> Key:
        """Its CustomResourceDefinition, if it is a custom resource."""
        return Key(DEFINITION, "", f"{self.resource}.{stored.group(self.version)}")


@dataclass
class Item:
    """One object of a plan.

    action: empty for none. notes: for the operator, without values of the object. obstacle: why the action is refused.
    """

    entry: Entry
    state: str
    action: str = ""
    notes: list[str] = field(default_factory=list)
    obstacle: str = ""


def kind_of(version: str, kind: str) -> str:
    """Return the kind with its API group."""
    return f"{kind}.{stored.group(version)}".rstrip(".")


def key_of(body: Mapping[str, Any]) -> Key:
    """Return the identity of an object."""
    metadata = body["metadata"]
    return Key(kind_of(body["apiVersion"], body["kind"]), metadata.get("namespace", ""), metadata["name"])


def collection(version: str, resource: str, namespace: str = "") -> str:
    """Return the path of a resource's objects, in one namespace or in all."""
    inside = f"/namespaces/{quote(namespace)}" if namespace else ""
    return f"{stored.root(version)}{inside}/{resource}"
