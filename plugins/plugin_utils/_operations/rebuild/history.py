# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds out what has changed since a backup. Later backups and the workers know that without a control plane."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any, TypedDict

from ansible.errors import AnsibleError
from ansible.module_utils.parsing.convert_bool import boolean

from ....module_utils._core import clock
from ....module_utils._core.errors import KubeopsError
from ....module_utils._core.finding import some
from ....module_utils._etcd import retention, sealed, snapshot_store
from ....module_utils._etcd.ship.catalog import Catalog
from ....module_utils._kubeadm import backup_traits
from ..._run.host import Host
from ..._run.inputs import PerHost
from ..._run.output_path import output_path
from ..._run.step import SHOWN
from ..etcd import etcd_fetch, rescued_copies
from ..etcd.etcd_newer_snapshots import etcd_newer_snapshots
from .backup import Backup

NONE: Later = {"snapshot": "", "traits": {}}
# With these flags, sa.key does not sign the tokens.
OTHER_SIGNER = ("service-account-signing-key-file", "service-account-signing-endpoint")


class Later(TypedDict, total=False):
    """snapshot: its value for kubeops_snapshot; empty if there is none."""

    snapshot: str
    traits: backup_traits.Traits
    incomplete: bool
    shown: list[str]


def later(host: Host, *, backup: Backup) -> Later:
    """Describe the newest later backup with keys."""
    targets = _targets(host)
    found = [*_on_targets(targets, backup), *_on_controller(host, backup, targets.failed)]
    known = [snapshot for snapshot in found if _traits(snapshot["manifest"])]
    if not backup["taken_at"]:
        known = [snapshot for snapshot in known if snapshot["manifest"].get("revision", 0) > backup["revision"]]
    newer = etcd_newer_snapshots(known, backup["taken_at"], backup["revision"], backup["postdated"])
    newer = [snapshot for snapshot in newer if backup_traits.SA in _traits(snapshot["manifest"])] or newer
    return {
        "snapshot": newer[-1]["path"] if newer else "",
        "traits": _traits(newer[-1]["manifest"]) if newer else {},
        "incomplete": bool(newer and newer[-1]["manifest"][sealed.FIELD].get("missing")),
        "shown": [f"WARNING: a backup location was not checked for newer keys. {error}" for error in targets.failed],
    }


def _traits(manifest: Mapping[str, Any] | None) -> backup_traits.Traits:
    """An earlier version of the backup program records only the cluster CA and the encryption keys."""
    part = (manifest or {}).get(sealed.FIELD) or {}
    cas = [backup_traits.key_id(bytes.fromhex(fingerprint)) for fingerprint in part.get("kubernetes_cas", ())]
    known = {"ca": cas, backup_traits.ENCRYPTION: part.get("encryption_keys", [])[:1]} if cas else {}
    return {**known, **part.get("traits", {})}


def _targets(host: Host) -> Catalog:
    """A rebuild from a file must work without the targets and their secrets."""
    try:
        given = host["etcd_fetch_targets"] or host.get("etcd_backup_targets")
        return etcd_fetch.read_catalog(host) if given else Catalog()
    except KubeopsError as error:
        return Catalog(failed=[str(error)])
    except AnsibleError:
        return Catalog(failed=["etcd_backup_targets uses a variable that this run does not have."])


def _on_targets(targets: Catalog, backup: Backup) -> Iterator[dict[str, Any]]:
    """From the newest, until one has keys or is too old: each manifest costs a request."""
    for entry in reversed(targets.entries):
        manifest = targets.manifest(entry)
        origin = snapshot_store.origin(entry.path, manifest, clock.now())
        yield {**origin, "path": entry.path, "manifest": manifest}
        if not origin["postdated"] and (
            backup_traits.SA in _traits(manifest) or origin["taken_at"] <= backup["taken_at"]
        ):
            return


def _on_controller(host: Host, backup: Backup, failed: list[str]) -> Iterator[dict[str, Any]]:
    """failed: gets the errors."""
    entries: list[retention.Entry] = []
    try:
        entries += snapshot_store.entries(str(Path(backup["path"]).parent))
        if copies := host.get("etcd_backup_controller_directory") or output_path(host.variables, "snapshots"):
            entries += snapshot_store.entries(str(Path(copies).expanduser()))
    except (AnsibleError, OSError) as error:
        failed.append(str(error))
    for entry in entries:
        if entry.cluster_name in (backup["cluster_name"], host["etcd_fetch_cluster_name"]):
            try:
                yield snapshot_store.describe(entry)
            except OSError as error:
                failed.append(str(error))


def retired(backup: Backup, newest: Later, seen: Mapping[str, Mapping[str, Any]]) -> Iterator[str]:
    """The evidence that keys of the backup were replaced (pure). seen: each host's observation."""
    if keys := backup_traits.retired(backup["traits"], newest["traits"]):
        yield f"{newest['snapshot']} has a newer {', '.join(keys)}"
    tokens = [(at, key, name) for name, node in seen.items() for key, at in node["token_signers"].items()]
    own = backup["traits"].get(backup_traits.SA)
    if tokens and own and not any(flag in backup["configuration"] for flag in OTHER_SIGNER):
        __, key, name = max(tokens)
        if key not in own:
            yield f"the newest token of a pod, on {name}, is from another service account key"
    trusted = {name: node["kubernetes_cas"] for name, node in seen.items() if node["kubernetes_cas"]}
    if trusted and {*backup["kubernetes_cas"]}.difference(*trusted.values()):
        yield f"it has a CA that is not trusted by {some(list(trusted))}"


def backup_due(host: Host, *, described: PerHost) -> dict[str, Any]:
    """Whether the newest backup on the nodes is outdated. An unfinished rotation gets its backup when it ends."""
    seen = [found for name in host["ansible_play_hosts"] if (found := described[name].get("described"))]
    manifests = sorted(
        (node["newest"] for node in seen if node["newest"]), key=lambda manifest: manifest.get("taken_at", "")
    )
    changed = backup_traits.changed(_traits(manifests[-1]) if manifests else {}, (node["traits"] for node in seen))
    taken_at = manifests[-1].get("taken_at", "") if manifests else ""
    verifies = boolean(host.get("etcd_backup_prove", True))
    reasons = {
        f"lacks the current {', '.join(changed)}": changed,
        "is from before the end of a migration": any(node["migrated_at"] > taken_at for node in seen),
        "was not verified": verifies and manifests and not manifests[-1].get("proof"),
        "did not finish": any(node["pending"] for node in seen),
    }
    reason = next((text for text, applies in reasons.items() if applies), "")
    due = bool(reason) and not any(node["rotating"] for node in seen)
    if seen:
        etcd_fetch.remove_old_downloads(host, str(host.get("etcd_backup_cluster_name")))
    if manifests:
        rescued_copies.expire(host, manifests[-1])
    return {"due": due, SHOWN: [f"A backup is due: the newest {reason}."] if due else []}
