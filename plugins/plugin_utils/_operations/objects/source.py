# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Opens the snapshot on the controller, so that its private key stays there, and chooses the node that serves it."""

from __future__ import annotations

import secrets
import shutil
from pathlib import Path
from typing import Any, TypedDict

from ....module_utils._core import files, paths
from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.runner import Programs, Runner
from ....module_utils._etcd import envelope, identity, packing, sealed, stored_snapshot
from ....module_utils._etcd.packing import Packer
from ..._run.host import Host
from ..._run.inputs import PerHost, Result
from ..etcd import decrypted

DIRECTORY = f"{paths.STATE}/snapshot-objects"
KEY = "kubeops_backup_key"


class Source(TypedDict):
    """plain: the path of the unpacked snapshot. facts: the fields of snapshot.Facts."""

    path: str
    plain: str
    facts: dict[str, Any]


def path_of(host: Host, variable: str) -> str:
    """The absolute path in a variable; empty if it is not set."""
    return str(Path(host[variable]).expanduser().resolve()) if host[variable] else ""


def backup_key(host: Host) -> str:
    """The path of the backup's key; empty if it is not set."""
    return decrypted.key_file(host, KEY, rule="objects.request") if host[KEY] else ""


def opened(host: Host, *, path: str) -> Source:
    """Verify and unpack the snapshot."""
    path = str(Path(path).expanduser())
    if packing.of(path).encryption != "none" and not (host[KEY] or decrypted.saved_key(host, path)):
        fix = "set kubeops_backup_key to the age identity or passphrase file on the controller"
        raise Refusal("the snapshot is encrypted", path, fix, rule="packing_key")
    try:
        with stored_snapshot.opened(path, _packer(host, path)) as (plain, facts):
            kept = plain if plain == path else shutil.move(plain, _temporary())
    except OSError as error:
        raise KubeopsError(f"{path} cannot be opened on the controller", str(error)) from error
    return {"path": path, "plain": kept, "facts": facts.as_dict()}


def chosen(host: Host, *, source: Source, checked: PerHost) -> dict[str, Any]:
    """Choose the node, and list the files that it needs. Refuses a snapshot that does not fit the cluster."""
    names = host["ansible_play_hosts"]
    node = next((name for name in names if "cluster" in checked[name]), "")
    if not node:
        replies = "; ".join(f"{name}: {checked[name].get('msg')}" for name in names)
        fix = "correct that on one of them, or run diagnose_cluster"
        raise Refusal("no control plane node in this run can read the snapshot", replies, fix, rule="objects.hosts")
    cluster = checked[node]["cluster"]
    _refuse_other_cluster(host, source["facts"], cluster)
    keys = path_of(host, "kubeops_encryption_config") or _old_keys(host, source, cluster)
    # A dry run takes no lock, so it must not touch the copy of a real run. Two dry runs notice each other by the name.
    directory = DIRECTORY + ("-check" if host["ansible_check_mode"] else "")
    uploaded = {"snapshot": f"{directory}/{secrets.token_hex(8)}.db", "encryption_file": keys and f"{directory}/keys"}
    uploads = [{"src": src, "dest": dest} for src, dest in zip((source["plain"], keys), uploaded.values()) if src]
    return {"host": node, "directory": directory, "uploads": uploads, **uploaded}


def discard(_host: Host) -> None:
    """Remove what was decrypted on the controller."""
    shutil.rmtree(decrypted.directory())


def _refuse_other_cluster(host: Host, facts: Result, cluster: Result) -> None:
    same = identity.is_same(cluster["uid"], cluster["cas"], facts["kubernetes_uid"], facts["kubernetes_cas"])
    if not same and not host.yes("restore_objects_other_cluster"):
        raise Refusal(
            "the snapshot is from another cluster",
            f"the UID of kube-system is {facts['kubernetes_uid'] or 'missing'} in it, and {cluster['uid']} here",
            "use a snapshot of this cluster, or set restore_objects_other_cluster to true",
            rule="other_cluster",
        )


def _old_keys(host: Host, source: Source, cluster: Result) -> str:
    """The EncryptionConfiguration from a complete backup; empty if the node has all keys, or if that is unknown."""
    needed = {key for key in source["facts"]["encryption_keys"] if key.partition(":")[0] in envelope.LOCAL_PROVIDERS}
    missing = needed - set(cluster["encryption_keys"] or needed)
    if not missing:
        return ""
    unsealed = decrypted.cluster_keys(host, source["path"], KEY, rule="objects.request")
    keys = unsealed.get(sealed.CONTROL_PLANE, {}).get(paths.ENCRYPTION)
    if not keys:
        raise Refusal(
            "the snapshot's Secrets are encrypted with a key that the cluster does not have",
            ", ".join(sorted(missing)),
            "for a complete backup, set kubeops_backup_key to its age identity; otherwise set "
            f"kubeops_encryption_config to a copy of {paths.ENCRYPTION} with that key",
            rule="encryption_key_missing",
        )
    target = _temporary()
    files.write_atomic(target, keys, mode=0o600)
    return target


def _packer(host: Host, path: str) -> Packer:
    return Packer(Runner(Programs()), decrypted.saved_key(host, path) or backup_key(host))


def _temporary() -> str:
    return str(decrypted.directory() / secrets.token_hex(8))
