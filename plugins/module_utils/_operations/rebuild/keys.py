# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collects and seals the keys for a complete backup.

With external etcd, the host that takes the snapshot has no access to the control plane's files. So each host with keys
stores them in etcd, sealed, and the backup copies the ciphertext from there.
"""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Iterable, Mapping
from functools import partial
from typing import Any

from ..._core import files, paths
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._etcd import access, retention, sealed, service_data
from ..._etcd.gateway import Gateway
from ..._etcd.sealed import CONTROL_PLANE, ETCD, Files
from ..._etcd.ship import settings, unit
from ..._etcd.snapshot_store import Completion
from ..._kube import static_pod
from ..._kube.api import API_SERVER_MANIFEST
from ..._kubeadm import backup_traits, component_files
from . import needs, stored

# Outside of /registry, so the API server neither serves nor removes them.
PREFIX = b"/kubeops/sealed-keys/"


def collect() -> dict[str, Files]:
    """This host's files, as a control plane node and as the holder of an external etcd's CA."""
    found = {}
    if files.read_bytes(API_SERVER_MANIFEST):
        shared = _read((*needs.SHARED, *needs.STACKED_CA, paths.HARDENING, paths.KUBELET_KEPT, unit.KEY))
        found[CONTROL_PLANE] = {**component_files.read(component_files.components()), **shared}
    if len(authority := _read(needs.EXTERNAL_CA)) == len(needs.EXTERNAL_CA):
        found[ETCD] = authority
    return found


def _of_timer() -> dict[str, Files]:
    """With these, rebuilt hosts upload their backups as this one does. In Base64: a passphrase may be any bytes."""
    present = settings.installed(files.read_text)
    found = {path: files.read_bytes(path) for path in settings.credentials(present)}
    found[unit.SETTINGS] = settings.text(present).encode()
    encoded: Files = {path: base64.b64encode(content).decode() for path, content in found.items() if content}
    return {sealed.TIMER: encoded} if present else {}


def _read(wanted: Iterable[str]) -> Files:
    return {path: text for path in wanted if (text := files.read_text(path))}


def _record(found: Files, runner: Runner, recipients_file: str) -> dict[str, Any]:
    if not recipients_file:
        return {**needs.summary(found), "recipients": []}
    text = sealed.seal(found, runner, recipients_file)
    return {**needs.summary(found), "recipients": _recipients(recipients_file), "sealed": text}


def _recipients(path: str) -> list[str]:
    return settings.lines(files.read_text(path))


def gateways(kind: str) -> list[Gateway]:
    """How this host reaches an external etcd, as a member or as an API server. Read each time, as members change."""
    if kind == sealed.ETCD:
        # A take-over takes its backup when the host has the CA, but still runs Kubespray's service.
        text = next(filter(None, map(files.read_text, service_data.ENVIRONMENTS)), "")
        urls = re.findall(r'^ETCD_ADVERTISE_CLIENT_URLS="?([^\s",]+)', text, re.MULTILINE)
        return [Gateway(url, **access.EXTERNAL) for url in urls]
    server = static_pod.parse(files.read_text(API_SERVER_MANIFEST) or "")
    client = [server.argument(f"etcd-{name}file") for name in ("ca", "cert", "key")]
    return [Gateway(url, *client) for url in server.argument("etcd-servers").split(",")]


def publish(gateway: Gateway, kind: str, found: Files, runner: Runner, recipients_file: str) -> None:
    """Store the files in etcd, sealed."""
    gateway.put(PREFIX + kind.encode(), json.dumps(_record(found, runner, recipients_file)).encode())


def published(gateway: Gateway, kind: str) -> dict[str, Any]:
    """What publish has stored; empty if nothing."""
    return dict(json.loads(gateway.get(PREFIX + kind.encode()) or b"{}"))


def completion(runner: Runner, recipients_file: str | None) -> Completion | None:
    """The function that completes a manifest; None without recipients."""
    return partial(complete, runner, recipients_file) if recipients_file else None


def complete(runner: Runner, recipients_file: str, gateway: Gateway, manifest: Mapping[str, Any]) -> dict[str, Any]:
    """Without recipients, the keys go into a file of their own. Never raises: the snapshot is still worth keeping."""
    try:
        return _fields(runner, recipients_file, gateway, manifest)
    except (KubeopsError, OSError, ValueError) as error:
        empty: dict[str, Any] = {"recipients": [], "kubernetes_cas": [], "encryption_keys": [], "sealed": {}}
        return {sealed.FIELD: {**empty, "missing": [str(error)]}}


def _fields(runner: Runner, recipients_file: str, gateway: Gateway, manifest: Mapping[str, Any]) -> dict[str, Any]:
    found = {**collect(), **_of_timer()}
    records = {kind: _record(texts, runner, recipients_file) for kind, texts in found.items()}
    for kind in (CONTROL_PLANE, ETCD) if recipients_file else ():
        if kind not in records and (record := published(gateway, kind)):
            records[kind] = record
    if CONTROL_PLANE not in records:
        raise KubeopsError(
            "no control plane node has stored its keys in etcd" if recipients_file else "this host has no API server",
            fix="run backup_etcd while a control plane node is up",
        )
    main, used = records[CONTROL_PLANE], manifest.get("encryption_keys", ())
    configuration = stored.text(gateway.get, stored.CLUSTER)
    missing = list(needs.missing(main, configuration, stored.authorities(gateway.get), used))
    if gateway.get(stored.MIGRATION):
        missing.append(retention.MIGRATING)
    if recipients_file and any(record["recipients"] != _recipients(recipients_file) for record in records.values()):
        missing.append("another host has encrypted its keys for other recipients")
    part = {
        **{name: main[name] for name in ("recipients", "kubernetes_cas", "encryption_keys")},
        "traits": {**main.get("traits", {}), **backup_traits.of_settings(configuration)},
        "missing": missing,
    }
    version = {"kubernetes_version": manifest.get("kubernetes_version") or "".join(part["traits"].get("version", ()))}
    if not recipients_file:
        return {**version, sealed.FIELD: {**part, "keys_file": True}, sealed.PLAIN: found}
    return {**version, sealed.FIELD: {**part, "sealed": {kind: record["sealed"] for kind, record in records.items()}}}
