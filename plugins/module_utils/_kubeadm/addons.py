# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds and recreates deleted objects of kubeadm's add-ons. Objects that exist are never changed.

The objects: cmd/kubeadm/app/phases/addons/dns/manifests.go and proxy/manifests.go.
"""

from __future__ import annotations

import json
import re
import tempfile
from collections.abc import Collection, Mapping, Sequence
from typing import Any, NamedTuple

from .._core import paths, simple_yaml
from .._core.plan import Step
from .._core.runner import Runner
from .._kube.api import AS_KUBEADM, ApiClient, object_path
from .._version import kubeadm
from . import cluster_configuration, command, config, dry_run

RECREATE = "recreate"
COREDNS, KUBE_PROXY = config.ADDONS
NAMESPACE = "kube-system"
APPS = "apps/v1"
RBAC = "rbac.authorization.k8s.io/v1"
TIMEOUT_SECONDS = 60.0
# These field managers write kubeadm's add-ons, or only their status.
OWN_MANAGERS = ("kubeadm", "kube-controller-manager", "kubelet")
# Playbooks such as rotate_ca restart the add-ons with these.
OWN_ANNOTATIONS = "metadata.annotations.kubeops.io/"


class Object(NamedTuple):
    """An object of an add-on."""

    addon: str
    kind: str
    name: str
    group: str = ""

    @property
    def path(self) -> str:
        """Its path in the API."""
        namespace = "" if self.kind.startswith("Cluster") else NAMESPACE
        return object_path(f"{self.kind.lower()}s", self.name, namespace, self.group)

    def __str__(self) -> str:
        return f"{self.kind} {self.name}"


# What pods need comes before their workload. kube-proxy's ConfigMap is compared with the settings instead (drift.py).
OBJECTS = (
    Object(COREDNS, "ServiceAccount", "coredns"),
    Object(COREDNS, "ClusterRole", "system:coredns", RBAC),
    Object(COREDNS, "ClusterRoleBinding", "system:coredns", RBAC),
    Object(COREDNS, "ConfigMap", "coredns"),
    Object(COREDNS, "Service", "kube-dns"),
    Object(COREDNS, "Deployment", "coredns", APPS),
    Object(KUBE_PROXY, "ServiceAccount", "kube-proxy"),
    Object(KUBE_PROXY, "ClusterRoleBinding", "kubeadm:node-proxier", RBAC),
    Object(KUBE_PROXY, "DaemonSet", "kube-proxy", APPS),
)
PROXY_CONFIG = Object(KUBE_PROXY, "ConfigMap", "kube-proxy")


def missing(
    api: ApiClient, addons: Collection[str], objects: Sequence[Object] = OBJECTS, *, workloads: bool = True
) -> list[Object]:
    """The objects of these add-ons that the cluster lacks. Another tool's CoreDNS or kube-proxy may use other names.

    workloads: if False, an add-on without its Deployment or DaemonSet was removed on purpose, and lacks nothing.
    """
    live = {part: api.get(part.path) for part in objects if part.addon in addons}
    ours = {
        part.addon for part, item in live.items() if part.group == APPS and (by_kubeadm(item) if item else workloads)
    }
    return [part for part, item in live.items() if item is None and part.addon in ours]


def by_kubeadm(item: Mapping[str, Any]) -> bool:
    """Whether kubeadm has set any field of this object (pure)."""
    return any(entry.get("manager") == "kubeadm" for entry in item["metadata"].get("managedFields", ()))


def manual_fields(item: Mapping[str, Any]) -> dict[str, list[str]]:
    """The fields that kubeadm would overwrite, by the field manager that has set them (pure)."""
    fields: dict[str, list[str]] = {}
    for entry in item.get("metadata", {}).get("managedFields", []):
        if entry.get("subresource") != "status" and entry.get("manager", "") not in OWN_MANAGERS:
            foreign = [path for path in written_fields(entry.get("fieldsV1", {})) if OWN_ANNOTATIONS not in path]
            if foreign:
                fields.setdefault(entry.get("manager", ""), []).extend(foreign)
    return fields


def written_fields(fields: Mapping[str, Any], parent: str = "") -> list[str]:
    """Paths in a fieldsV1: f: is a field, k: an item of a list by its key, v: by its value, the dot the object."""
    found: list[str] = []
    for key, inner in fields.items():
        kind, _colon, name = key.partition(":")
        if kind == "k":
            name = ",".join(map(str, json.loads(name).values()))
        if kind != ".":
            path = f"{parent}.{name}" if kind == "f" else f"{parent}[{name}]"
            found += written_fields(inner, path) or [path.lstrip(".")]
    return found


def steps(objects: Sequence[Object]) -> tuple[Step, ...]:
    """The steps that recreate them (pure)."""
    return tuple(
        Step(RECREATE, str(addon_object), f"the add-on {addon_object.addon} needs it, and it is missing")
        for addon_object in objects
    )


def recreate(runner: Runner, api: ApiClient, objects: Sequence[Object], documents: Sequence[config.Document]) -> None:
    """Create them as kubeadm would. Its own phase would also overwrite the objects that exist."""
    for addon in dict.fromkeys(addon_object.addon for addon_object in objects):
        wanted = printed(runner, addon, documents)
        for addon_object in (candidate for candidate in objects if candidate.addon == addon):
            api.create(addon_object.path.rpartition("/")[0] + AS_KUBEADM, wanted[addon_object.kind])


def printed(runner: Runner, addon: str, documents: Sequence[config.Document]) -> dict[str, Any]:
    """The objects that kubeadm would create for an add-on, by kind."""
    text = config.dump(documents)
    with command.config_file(text) as path:
        argv = ["kubeadm", "init", "phase", "addon", addon, "--config", path]
        if kubeadm.of(cluster_configuration.version(text)).prints_addons:
            return by_kind(runner.run([*argv, "--print-manifest"], timeout=TIMEOUT_SECONDS).stdout)
        with tempfile.TemporaryDirectory(dir=paths.RUN) as scratch:
            return {item["kind"]: item for item in dry_run.created(dry_run.run(runner, [*argv, "--dry-run"], scratch))}


def by_kind(manifest: str) -> dict[str, Any]:
    """The objects in an add-on's manifest (pure). It has one of each kind.

    kubeadm logs patches to the same stream, and starts a patched object in the line of its separator.
    """
    texts = (text for text in re.split(r"^---|^\[patches\].*", manifest, flags=re.MULTILINE) if text.strip())
    items: list[Any] = [simple_yaml.parse(text, simple_yaml.as_typed) for text in texts]
    return {item["kind"]: item for item in items}
