# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes and changes the EncryptionConfiguration of this control plane."""

from __future__ import annotations

import hashlib
import re
from collections.abc import Collection, Mapping, Sequence
from pathlib import Path
from typing import Any

from ..._core import files, paths, processes
from ..._core.errors import KubeopsError, Refusal
from ..._core.runner import Runner
from ..._etcd.envelope import IDENTITY
from ..._kube.api import API_SERVER_MANIFEST, ApiClient
from ..._kubeadm import component, containers, encryption, own_etcd, probe
from ..._kubeadm.encryption import FLAG
from ..._kubeadm.local_health import API_SERVER
from . import flag

UNMANAGED = "encryption_unmanaged"
# k8s.io/apiserver/pkg/server/options/encryptionconfig/metrics. Older API servers do not have it.
_LOADED = re.compile(r'^apiserver_encryption_config_controller_last_config_info\{.*\bhash="sha256:(\w+)"', re.MULTILINE)


def keys() -> dict[str, str]:
    """The keys in the file, with their secrets; none if there is no file."""
    text = files.read_text(paths.ENCRYPTION)
    try:
        return {} if text is None else encryption.parse(text)
    except ValueError as error:
        raise _unmanaged(f"{paths.ENCRYPTION}: {error}") from error


def is_enabled() -> bool:
    """Whether the manifest has the flag. Raises Refusal if it names another file."""
    path = own_etcd.api_server().argument(FLAG)
    if path not in ("", paths.ENCRYPTION):
        raise _unmanaged(f"the API server has --{FLAG}={path}")
    return bool(path)


def observe(api: ApiClient) -> dict[str, Any]:
    """This node's state, without secrets; the module secrets_encryption documents it."""
    enabled, found = is_enabled(), keys()
    if enabled and not found:
        raise Refusal(
            "the API server's EncryptionConfiguration is missing; it must not restart",
            seen=f"{paths.ENCRYPTION} does not exist",
            fix=f"copy it from another control plane, or from {paths.BACKUPS}",
            rule="encryption_file_missing",
        )
    if not enabled:
        flag.in_manifest(files.read_text(API_SERVER_MANIFEST) or "")  # refuses before any node is changed
    files.require_no_link(paths.ENCRYPTION)
    return {
        "name": probe.own_node_name(),
        "address": own_etcd.api_server().argument("advertise-address"),
        "enabled": enabled,
        "loaded": _is_loaded(api, enabled=enabled),
        "keys": list(found),
        "fingerprints": {name: hashlib.sha256(f"{name} {found[name]}".encode()).hexdigest()[:16] for name in found},
        "checksum": files.sha256(paths.ENCRYPTION) or "",
    }


def _is_loaded(api: ApiClient, *, enabled: bool) -> bool:
    """Whether the running API server has what the manifest and the file say now."""
    running = [processes.arguments(pid) for pid in processes.running(API_SERVER)]
    if [any(word.startswith(f"--{FLAG}=") for word in words) for words in running] != [enabled]:
        return False
    if not enabled:
        return True
    reported = _LOADED.search(api.request("/metrics", headers={"Accept": "text/plain"}).text)
    if reported:
        return reported[1] == files.sha256(paths.ENCRYPTION)
    container = containers.newest().get(API_SERVER)
    return container is not None and container.began > Path(paths.ENCRYPTION).stat().st_mtime


def texts(names: Sequence[str], more: Mapping[str, str], in_use: Collection[str], *, audited: bool) -> dict[str, str]:
    """The files that give the API server these keys, by path. more: secrets that this node does not have.

    in_use: keys that must stay. audited: write a new file as YAML; an existing one keeps its format.
    """
    known = {IDENTITY: "", **more, **keys()}
    if lost := sorted({*in_use} - {*names}):
        raise Refusal(
            "the API server would lose a key that Secrets are still encrypted with",
            seen=f"etcd has Secrets with {', '.join(lost)}",
            fix="run the playbook encrypt_secrets again",
            rule="encryption_key_in_use",
        )
    before = files.read_text(paths.ENCRYPTION)
    as_yaml = audited if before is None else not before.lstrip().startswith("{")
    wanted = {paths.ENCRYPTION: encryption.render({name: known[name] for name in names}, audited=as_yaml)}
    if not is_enabled():
        wanted[API_SERVER_MANIFEST] = flag.in_manifest(files.read_text(API_SERVER_MANIFEST) or "")
    return wanted


def restart(runner: Runner, api: ApiClient, wanted: Mapping[str, str]) -> None:
    """Restart the API server with these files. If it does not become healthy, they are rolled back."""
    Path(paths.API_SERVER_FILES).mkdir(mode=0o700, parents=True, exist_ok=True)
    component.StaticPod(runner, API_SERVER).replace(wanted)
    if not _is_loaded(api, enabled=True):
        raise KubeopsError(
            "the API server was restarted, but does not run with the new EncryptionConfiguration",
            fix=f"check that its manifest mounts {paths.API_SERVER_FILES} from the host, then run again",
        )


def _unmanaged(seen: str) -> Refusal:
    return Refusal(
        "this cluster's encryption at rest is externally managed",
        seen,
        f"rotate its keys manually. Only {paths.ENCRYPTION} with local keys for Secrets is supported",
        rule=UNMANAGED,
    )
