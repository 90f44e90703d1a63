# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads a control plane node and the cluster before a restore, and keeps that in a file until the restore has ended."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from typing import Any

from ..._core import clock, files, paths, simple_yaml
from ..._core.errors import KubeopsError
from ..._core.plan import Step
from ..._health.system_objects import config_maps
from ..._health.system_objects.addon_probe import WORKLOADS
from ..._health.system_objects.model import COREFILE, KUBEADM_CONFIG, Key
from ..._host import static_pods
from ..._kube import kubeconfig, static_pod, upgrade_trial, workload
from ..._kube.api import ApiClient, object_path
from ..._kubeadm.local_health import API_SERVER
from ..._kubeadm.privileged import privileged
from ..._network.dns import cache
from . import access, cilium, nodes
from .model import DNS_RECORD, SETTINGS, Before, Machines, digest, is_managed

FILE = f"{paths.STATE}/before-restore.json"
FORMAT = 1
# An older file is from a restore that was abandoned.
VALID = timedelta(days=1)
TIME = "%Y-%m-%dT%H:%M:%SZ"


def machine() -> Machines:
    """Read this node's files."""
    manifest, kubelet = static_pods.manifest_text(API_SERVER), files.read_text(paths.KUBELET_CONFIG) or ""
    return Machines(
        version=upgrade_trial.committed(manifest),
        endpoint=kubeconfig.server(files.read_text(paths.ADMIN_CONF) or "").partition("//")[2],
        ca=_authority(manifest, "client-ca-file", "ca.crt"),
        front_proxy_ca=_authority(manifest, "requestheader-client-ca-file", "front-proxy-ca.crt"),
        # During a migration, the stored driver is not that of every node.
        cgroup_driver="" if Path(paths.MIGRATION).exists() else simple_yaml.scalar(kubelet, "cgroupDriver"),
    )


def _authority(manifest: str, flag: str, name: str) -> str:
    """Empty if the cluster publishes a bundle of the user's instead of kubeadm's file."""
    used = [static_pod.parse(manifest).argument(flag)]
    if name == "ca.crt":
        used.append(static_pod.parse(static_pods.manifest_text("kube-controller-manager")).argument("root-ca-file"))
    text = files.read_text(f"{paths.PKI}/{name}") or ""
    return text if all(path and files.read_text(path) == text for path in used) else ""


def current() -> Before:
    """The cluster now. After an interrupted restore, the API may serve the snapshot, so the saved state counts."""
    live, stored = Before(), _stored()
    with suppress(KubeopsError), privileged() as api:
        api.require_healthy()
        live = _read(api)
    if not stored:
        return live
    joined = {name: node for name, node in live.nodes.items() if node["metadata"]["creationTimestamp"] > stored["time"]}
    granted = {*saved().access}.intersection(live.access or saved().access)
    return replace(saved(), nodes={**saved().nodes, **joined}, access=sorted(granted))


def _read(api: ApiClient) -> Before:
    """Leaves out what is broken or was edited by hand, since the restore may be meant to undo that."""
    maps = {key: item for key in SETTINGS if (item := api.get(key.path))}
    if KUBEADM_CONFIG not in maps:  # etcd has lost its data
        return Before()
    texts = {key: (item.get("data") or {}).get(SETTINGS[key], "") for key, item in maps.items()}
    settings = {
        key.name: text
        for key, text in texts.items()
        if is_managed(maps[key], "data", SETTINGS[key]) and not config_maps.defect(SETTINGS[key], text)
    }
    if COREFILE.name in settings and texts.get(DNS_RECORD):
        settings[DNS_RECORD.name] = texts[DNS_RECORD]
    addons = {
        name: item
        for name, key in WORKLOADS.items()
        if (item := api.get(key.path)) and is_managed(item, "spec", "template", "spec") and workload.rolled_out(item)
    }
    found = {node["metadata"]["name"]: nodes.essentials(node) for node in api.items(object_path("nodes", ""))}
    known = Before(settings, addons, found, cilium=cilium.read(api))
    with suppress(KubeopsError):  # one Secret that cannot be decrypted fails the list; the plan warns
        system = api.get(object_path("namespaces", "kube-system")) or {}
        return replace(known, access=access.present(api), uid=system.get("metadata", {}).get("uid", ""))
    return known


def save(before: Before, revoked_keys: Sequence[str] = (), parts: Mapping[str, str] | None = None) -> None:
    """Write the file. An empty state is saved too, so that a repeated run does not take the snapshot for it."""
    time = _stored().get("time") or clock.now().strftime(TIME)
    Path(FILE).parent.mkdir(parents=True, exist_ok=True)
    content = {"format": FORMAT, "time": time, "machine": _fingerprint(), "cluster": vars(before)}
    to_do = {"revoked": list(revoked_keys), "network": {**network(), **(parts or {})}}
    files.write_atomic(FILE, json.dumps({**content, **to_do}), mode=0o600)


def saved() -> Before:
    """What save has written."""
    return Before(**_stored().get("cluster", {}))


def revoked() -> list[str]:
    """The keys that an unfinished restore must delete. A rescue that finishes it does not have its snapshot."""
    return list(_stored().get("revoked", ()))


def network() -> dict[str, str]:
    """The parts of the network that matched the inventory before an unfinished restore, with their options' hash."""
    return dict(_stored().get("network", {}))


def uses_dns_cache() -> bool:
    """Whether this node's kubelet gives pods the address of the DNS cache."""
    subnet = static_pod.parse(static_pods.manifest_text(API_SERVER)).argument("service-cluster-ip-range")
    with suppress(ValueError):  # the node has no manifest
        return cache.nameservers(subnet)[0] in (files.read_text(paths.KUBELET_CONFIG) or "").split()
    return False


def pending() -> tuple[Step, ...]:
    """The steps of an update that has not ended. They cannot be planned again once some of them are done."""
    found = _stored().get("pending", ())
    return tuple(Step(**{**step, "data": {**step["data"], "key": Key(*step["data"]["key"])}}) for step in found)


def begin(steps: Sequence[Step]) -> None:
    """Keep the steps of an update. The next restore discards them."""
    if steps and (stored := _stored()):
        files.write_atomic(FILE, json.dumps({**stored, "pending": list(map(vars, steps))}), mode=0o600)


def _stored() -> dict[str, Any]:
    """Empty if the file is missing, damaged or old, or if this node has changed since."""
    with suppress(ValueError, KeyError, TypeError):
        found: dict[str, Any] = json.loads(files.read_text(FILE) or "")
        recent = found["time"] > (clock.now() - VALID).strftime(TIME)
        if recent and (found["format"], found["machine"]) == (FORMAT, _fingerprint()):
            return found
    return {}


def _fingerprint() -> str:
    manifests = [static_pods.manifest_text(name) for name in (API_SERVER, "kube-controller-manager", "kube-scheduler")]
    own = {name: value for name, value in vars(machine()).items() if name != "cgroup_driver"}  # the file has it
    return digest(json.dumps([own, manifests, files.read_text(paths.KUBELET_CONFIG)]))
