# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Opens and verifies the backup for a rebuild, on the controller. Its keys are never stored or returned in results."""

from __future__ import annotations

import mmap
import posixpath
import tarfile
import zlib
from pathlib import Path
from typing import Any, TypedDict

import yaml

from ....module_utils._core import clock, paths
from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.runner import Programs, Runner
from ....module_utils._etcd import bolt, packing, sealed, snapshot, snapshot_store, stored_snapshot
from ....module_utils._etcd.sealed import CONTROL_PLANE, Files
from ....module_utils._kube import kubeconfig
from ....module_utils._kubeadm import backup_traits, cluster_configuration, encryption
from ....module_utils._kubeadm.probe import CONTROL_PLANE_LABEL
from ....module_utils._operations.rebuild import needs, stored
from ..._inventory.live_settings import arguments
from ..._inventory.playbooks import BACKUP_KEY, ENCRYPTION_CONFIG
from ..._run.host import Host
from ..etcd import decrypted, since_migration

IDENTITY, DECRYPTION = "kubeops_backup_key", "rebuild_cluster_decryption_file"
ARCHIVE, ENCRYPTION = "rebuild_cluster_keys_archive", "kubeops_encryption_config"


class Backup(TypedDict):
    """file: what the members get. nodes: the addresses of each control plane node. files: the paths of its keys."""

    cluster_name: str
    taken_at: str
    postdated: bool
    path: str
    file: str
    sha256: str
    revision: int
    configuration: str
    kubelet: str
    endpoint: str
    nodes: dict[str, list[str]]
    pod_networks: list[str]
    migrating: bool
    proxy_variables: list[str]
    traits: backup_traits.Traits
    files: list[str]
    left_out: list[str]
    kubernetes_cas: list[str]
    encryption_keys: list[str]


def _file(host: Host, variable: str, purpose: str) -> str:
    path = Path(str(host[variable])).expanduser().absolute()
    if not path.is_file():
        shown = "a key instead of a path" if "AGE-SECRET-KEY" in str(path) else repr(str(host[variable]))
        raise Refusal(f"The rebuild needs {purpose}", f"{variable} is {shown}", "set it to a file on the controller")
    return str(path)


def _backed_up(host: Host, path: str) -> dict[str, Files]:
    """The files of the backup, or else those from an archive of /etc/kubernetes/pki."""
    try:
        found = decrypted.cluster_keys(host, path, IDENTITY)
    except KubeopsError:
        if not host[ARCHIVE]:
            raise
        found = {}  # an AWX credential sets a key even if this backup's key is lost
    if CONTROL_PLANE not in found and not host[ARCHIVE]:
        _refuse_without_keys(host, path)
    if host[ARCHIVE] or CONTROL_PLANE not in found:
        archive = _file(host, ARCHIVE, "an archive of the keys, because this backup has none")
        found.setdefault(CONTROL_PLANE, {}).update(archived(archive))
    return found


def _refuse_without_keys(host: Host, path: str) -> None:
    """Name what is missing, if the backup was taken with keys."""
    part = (snapshot.read_manifest(path) or {}).get(sealed.FIELD) or {}
    if part.get("sealed"):
        decrypted.key_file(host, IDENTITY)
    if part.get("keys_file"):
        raise Refusal(
            "The backup's keys are missing",
            f"{path}{snapshot.KEYS_SUFFIX} does not exist",
            f"copy that file from the node too, or supply the keys with {ARCHIVE} and {ENCRYPTION_CONFIG}",
            rule="incomplete_backup",
        )


def keys(host: Host, path: str, configuration: str) -> dict[str, Files]:
    """All key files, by the kind of host that gets them."""
    found = _backed_up(host, path)
    if host[ENCRYPTION]:
        flags = arguments((yaml.safe_load(configuration) or {}).get("apiServer"))
        text = host.read(_file(host, ENCRYPTION, "the EncryptionConfiguration"))
        found[CONTROL_PLANE][flags.get(encryption.FLAG, paths.ENCRYPTION)] = text
    return found


def archived(path: str) -> Files:
    """The shared keys in a tar archive, next to its sa.key. Other files are those of one old node."""
    try:
        with tarfile.open(path) as archive:
            members = {posixpath.normpath(entry.name): entry for entry in archive if entry.isfile()}
            root = min((posixpath.dirname(name) for name in members if Path(name).name == "sa.key"), default="")
            found: Files = {}
            for target in (*needs.SHARED, *needs.STACKED_CA):
                member = members.get(posixpath.join(root, posixpath.relpath(target, paths.PKI)))
                if member and (content := archive.extractfile(member)):
                    found[target] = content.read().decode()
            return found
    except (tarfile.TarError, EOFError, OSError, ValueError, zlib.error) as error:
        raise Refusal(
            f"{path} is not a complete tar archive (variable {ARCHIVE})",
            str(error).splitlines()[0],
            f"use an archive of {paths.PKI}",
        ) from error


def _read(path: str, key_file: str, *, without_hash: bool) -> tuple[snapshot.Facts, dict[bytes, bytes]]:
    opened = stored_snapshot.opened(path, packing.Packer(Runner(Programs()), key_file), without_hash=without_hash)
    with opened as (plain, facts):
        with Path(plain).open("rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as data:
            values = bolt.values(data, stored.PREFIXES)
        return facts, values


def verified(host: Host, *, path: str) -> Backup:
    """Describe the backup; raises KubeopsError if it is damaged or incomplete."""
    path = str(Path(path).expanduser())
    if not Path(path).is_file():
        raise snapshot.missing(path)
    _backed_up(host, path)  # a wrong key is reported before the whole snapshot is read
    variable, shown = (DECRYPTION, DECRYPTION) if host[DECRYPTION] else (IDENTITY, BACKUP_KEY)
    key_file = decrypted.snapshot_key(host, path, variable, shown=shown)
    facts, values = _read(path, key_file, without_hash=host.yes("rebuild_cluster_without_hash"))
    configuration, server = stored.text(values.get, stored.CLUSTER), stored.text(values.get, stored.CLUSTER_INFO)
    files = keys(host, path, configuration)[CONTROL_PLANE]
    has, cas = needs.summary(files), stored.authorities(values.get)
    _refuse_incomplete(path, list(needs.missing(has, configuration, cas, facts.encryption_keys)))
    nodes = stored.nodes(values, CONTROL_PLANE_LABEL)
    origin = snapshot_store.origin(path, snapshot.read_manifest(path) or {}, clock.now())
    return {
        "cluster_name": origin["cluster_name"],
        "taken_at": origin["taken_at"],
        "postdated": origin["postdated"],
        "path": path,
        "file": path if host["ansible_check_mode"] else decrypted.copy(path, key_file),
        "sha256": facts.sha256,
        "revision": facts.revision,
        "configuration": configuration,
        "kubelet": stored.text(values.get, stored.KUBELET),
        "endpoint": cluster_configuration.endpoint(configuration) or kubeconfig.server(server).partition("//")[2],
        "nodes": nodes,
        "pod_networks": since_migration.pod_networks(values),
        "migrating": stored.MIGRATION in values,
        "proxy_variables": stored.proxy_variables(values, nodes),
        "traits": has["traits"],
        "files": sorted(files),
        "left_out": sorted(path for path, text in files.items() if text is None),
        "kubernetes_cas": has["kubernetes_cas"],
        "encryption_keys": has["encryption_keys"],
    }


def _refuse_incomplete(path: str, missing: list[str]) -> None:
    if missing:
        raise Refusal(
            f"Refused by rule incomplete_backup: {path} cannot rebuild the cluster",
            "; ".join(missing),
            f"use another backup, or supply this cluster's keys with {ARCHIVE} and {ENCRYPTION_CONFIG}",
            rule="incomplete_backup",
        )


def documents(backup: Backup) -> tuple[dict[str, Any], dict[str, Any]]:
    """The ClusterConfiguration and the KubeletConfiguration of a verified backup."""
    return yaml.safe_load(str(backup["configuration"])), yaml.safe_load(str(backup["kubelet"])) or {}
