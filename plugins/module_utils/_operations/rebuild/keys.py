# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Collects and seals the keys for a complete backup.

With external etcd, the host that takes the snapshot has no access to the control plane's files. So each host with keys
stores them in etcd, sealed, and the backup copies the ciphertext from there.
"""

from __future__ import annotations

import json
from collections.abc import Iterable, Mapping
from functools import partial
from typing import Any

from ..._core import files, paths
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._etcd import sealed
from ..._etcd.gateway import Gateway
from ..._etcd.sealed import CONTROL_PLANE, ETCD, Files
from ..._etcd.snapshot_store import Completion
from ..._kube.api import API_SERVER_MANIFEST
from ..._kubeadm import backup_traits, component_files
from . import needs, stored

# Outside of /registry, so the API server neither serves nor removes them.
PREFIX = b"/kubeops/sealed-keys/"


def collect() -> dict[str, Files]:
    """This host's files, as a control plane node and as the holder of an external etcd's CA."""
    found = {}
    if files.read_bytes(API_SERVER_MANIFEST):
        shared = _read((*needs.SHARED, *needs.STACKED_CA, paths.HARDENING))
        found[CONTROL_PLANE] = {**component_files.read(component_files.components()), **shared}
    if len(authority := _read(needs.EXTERNAL_CA)) == len(needs.EXTERNAL_CA):
        found[ETCD] = authority
    return found


def _read(wanted: Iterable[str]) -> Files:
    return {path: text for path in wanted if (text := files.read_text(path))}


def _record(found: Files, runner: Runner, recipients_file: str) -> dict[str, Any]:
    text = sealed.seal(found, runner, recipients_file)
    return {**needs.summary(found), "recipients": _recipients(recipients_file), "sealed": text}


def _recipients(path: str) -> list[str]:
    return sorted(line for line in (files.read_text(path) or "").splitlines() if line and not line.startswith("#"))


def publish(gateway: Gateway, kind: str, found: Files, runner: Runner, recipients_file: str) -> None:
    """Store the files in etcd, sealed."""
    gateway.put(PREFIX + kind.encode(), json.dumps(_record(found, runner, recipients_file)).encode())


def published(gateway: Gateway, kind: str) -> dict[str, Any]:
    """What publish has stored; empty if nothing."""
    return dict(json.loads(gateway.get(PREFIX + kind.encode()) or b"{}"))


def completion(runner: Runner, recipients_file: str | None) -> Completion | None:
    """The function that completes a manifest; None without recipients."""
    return partial(_complete, runner, recipients_file) if recipients_file else None


def _complete(runner: Runner, recipients_file: str, gateway: Gateway, manifest: Mapping[str, Any]) -> dict[str, Any]:
    """Never raises: a snapshot without keys is still worth keeping."""
    try:
        return {sealed.FIELD: _part(runner, recipients_file, gateway, manifest)}
    except (KubeopsError, OSError, ValueError) as error:
        empty: dict[str, Any] = {"recipients": [], "kubernetes_cas": [], "encryption_keys": [], "sealed": {}}
        return {sealed.FIELD: {**empty, "missing": [str(error)]}}


def _part(runner: Runner, recipients_file: str, gateway: Gateway, manifest: Mapping[str, Any]) -> dict[str, Any]:
    own = {kind: _record(found, runner, recipients_file) for kind, found in collect().items()}
    records = {kind: record for kind in (CONTROL_PLANE, ETCD) if (record := own.get(kind) or published(gateway, kind))}
    if CONTROL_PLANE not in records:
        raise KubeopsError(
            "no control plane node has stored its keys in etcd",
            fix="set etcd_backup_recipients for all hosts, and run backup_etcd without --limit",
        )
    main, used = records[CONTROL_PLANE], manifest.get("encryption_keys", ())
    configuration = stored.text(gateway.get, stored.CLUSTER)
    missing = list(needs.missing(main, configuration, stored.authorities(gateway.get), used))
    if any(record["recipients"] != _recipients(recipients_file) for record in records.values()):
        missing.append("another host has encrypted its keys for other recipients")
    return {
        **{name: main[name] for name in ("recipients", "kubernetes_cas", "encryption_keys")},
        "traits": {**main.get("traits", {}), **backup_traits.of_settings(configuration)},
        "missing": missing,
        "sealed": {kind: record["sealed"] for kind, record in records.items()},
    }
