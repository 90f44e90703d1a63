# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks and module options for an etcd restore."""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from pathlib import PurePosixPath
from typing import Any

from ansible.module_utils.parsing.convert_bool import boolean

from ....module_utils._core import paths
from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._etcd import access, envelope, snapshot_store
from ..._inventory.cluster_nodes import cluster_nodes
from ..._run.host import Host, unique
from ..._run.inputs import PerHost, Result
from ..._run.step import SHOWN
from . import decrypted
from .etcd import bundle, connection, external, hosts, left_out, listed, members, own
from .etcd_aftermath import version_warning
from .etcd_fetch import Fetched, Selector, selector
from .etcd_newer_snapshots import etcd_newer_snapshots

# Holds the snapshot and its key during the restore.
DIRECTORY = f"{paths.STATE}/etcd-restore"
KEY = f"{DIRECTORY}/decryption"
UNFIT = ("expired", "broken")


def describe_external(host: Host) -> str:
    """Describe kubeops_external_etcd for a refusal."""
    return "is set (etcd is externally managed)" if host.get("kubeops_external_etcd") else "is empty"


def _source(host: Host) -> str:
    """In a rescue, an extra variable must not replace the newest data with an old snapshot."""
    return str(host.get("__etcd_restore_requested") or host["etcd_restore_snapshot"] or "")


def refuse_request(host: Host, *, identity: Result) -> None:
    """Require the confirmation, a snapshot, and every host."""
    name, confirm, snapshot = host["kubeops_cluster_name"], host["kubeops_confirm"], _source(host)
    away = left_out(host)
    problems = {
        f"kubeops_confirm is {json.dumps(confirm)}": confirm != name,
        f"kubeops_snapshot is {json.dumps(snapshot)}": not snapshot,
        f"kubeops_external_etcd {describe_external(host)}": host.get("kubeops_external_etcd"),
        f"the run leaves out {listed(away, 'no host')}": away,
    }
    if any(problems.values()):
        raise Refusal(
            "A restore replaces all cluster data, so it needs a confirmation, a snapshot and all etcd and control "
            "plane hosts",
            f"this is {identity['text']}; " + "; ".join(text for text, failed in problems.items() if failed),
            f"run without --limit, with every host up, with -e kubeops_confirm={name} and -e "
            "kubeops_snapshot=FILE (a file on the controller, or newest for the backup targets). Remove "
            "permanently lost hosts from the inventory. Restore an externally managed etcd with its own tools",
        )
    selector(snapshot)


def refuse_partial(host: Host) -> None:
    """Stop all hosts if any has failed."""
    failed = left_out(host)
    if failed:
        raise KubeopsError(
            f"{listed(failed)} failed, so the restore stops on all hosts. Fix the errors above, then run again with "
            "the same snapshot"
        )


def disk(host: Host) -> dict[str, Any]:
    """Options of etcd_data_facts."""
    return {
        "data_dir": host["etcd_restore_data_dir"] if own(host) else "",
        "static_pod": not external(host),
    }


def refuse_settings(host: Host, *, found: Result) -> None:
    """Refuse if etcd's name or address differs from the inventory's, which the restored data would use.

    A rescue also calls this, before it reaches the restore. found: the result of etcd_data_facts. Unreadable disks are
    skipped.
    """
    if found.get("held"):
        raise Refusal(
            f"stop_cluster has stopped {host.name}, so nothing could start on the restored data",
            fix="run start_cluster. If etcd does not work then, run this playbook again",
        )
    member = own(host)
    actual = found.get("member") or {"name": ""}
    if (
        member
        and actual["name"]
        and (actual["name"] != member["name"] or member["peer_url"] not in actual["peer_urls"])
    ):
        address, name = ("etcd_address", "etcd_name") if external(host) else ("kubeops_node_ip", "kubeops_node_name")
        raise Refusal(
            f"The etcd member on {host.name} has a different name or address than in the inventory, so the restored "
            "members would not find each other",
            f"etcd is configured as {actual['name']} at {listed(actual['peer_urls'])}, but the inventory has "
            f"{member['name']} at {member['peer_url']}",
            f"set the variable {address} for this host to etcd's address; if the name differs, set the variable {name}",
        )
    if member and actual.get("wal_dir"):
        raise Refusal(
            f"etcd on {host.name} has a separate write-ahead log directory, which restore and rescue do not support",
            f"--wal-dir is {actual['wal_dir']}",
            "stop that etcd, move the files to member/wal in its data directory, remove the flag, and start it; if "
            "etcd has quorum, do this on one host at a time",
        )


def refuse_data_dir(host: Host, *, found: Result) -> None:
    """Run refuse_settings, and check the data directory of stacked etcd."""
    refuse_settings(host, found=found)
    wanted, used = host["etcd_restore_data_dir"], found["data_dir"]
    if own(host) and not external(host) and wanted != used:
        raise Refusal(
            "The restore would write to a directory that etcd does not use",
            f"its manifest on {host.name} has --data-dir {used}, etcd_restore_data_dir is {wanted}",
            "unset etcd_restore_data_dir to use the directory from the manifest",
        )


def startable(host: Host, bare: Sequence[str]) -> list[str]:
    """Hosts whose member can be started."""
    return [name for name in hosts(host) if name not in bare]


def roles(host: Host, *, units: PerHost, bare: Sequence[str] | None = None) -> dict[str, Any]:
    """Return this host's part in the restore, such as a stacked member or a systemd unit to start.

    bare: the etcd hosts that cannot start a member. By default, those without an etcd unit, as after a reinstall.
    """
    if bare is None:
        bare = [name for name in host.group("etcd") if not (units[name].get("stat") or {}).get("exists", True)]
    member = host.name in hosts(host)
    address = cluster_nodes([host.name], host.hostvars)[0]["address"]
    return {
        "first": startable(host, bare)[:1] == [host.name],
        "bare": list(bare),
        "member": member,
        "members": len(hosts(host)),
        "stacked": member and not external(host),
        "unit": external(host) and host.name in startable(host, bare),
        # kubeadm puts this address into the API server's certificate. A shared endpoint could reach any API server.
        "api": access.url(address, host["kubeops_api_port"]),
        "bin_dir": host["etcd_restore_bin_dir"],
        "directory": DIRECTORY,
        "key": KEY,
    }


def programs(host: Host) -> dict[str, Any] | None:
    """Install etcdutl on external etcd hosts only; stacked etcd has its binaries in its image."""
    return bundle(host, "etcd_restore") if external(host) and own(host) else None


def certificates(host: Host, *, bare: Sequence[str]) -> dict[str, Any] | None:
    """Return cert_check options. A bad certificate would otherwise be noticed only after everything is stopped."""
    groups = [name for name in ("etcd", "control_plane") if host.name in host.group(name)]
    if not host.yes("etcd_restore_certificates") or not groups or host.name in bare:
        return None
    return {"groups": groups}


def refuse_unfit(host: Host, *, checked: Result) -> None:
    """Refuse unusable etcd certificates. Other findings are ignored: an interrupted run may have moved manifests."""
    unfit = [
        f"{entry['path']}: {', '.join(reason['message'] for reason in entry['reasons'])}"
        for entry in checked["certificates"]
        if entry["form"] == "certificate"
        and entry["verdict"] in UNFIT
        and (entry["name"].startswith("etcd") or entry["name"] == "apiserver-etcd-client")
    ]
    if unfit:
        raise Refusal(
            f"etcd or the API server on {host.name} would not work after the restore because of unusable "
            "certificates; nothing was stopped (variable etcd_restore_certificates)",
            "; ".join(unfit),
            "run recover_certificates.yml for expired certificates, or create_cluster.yml on a reinstalled control "
            "plane, then run again",
        )


def identifiers(host: Host, identity: Result, disks: PerHost) -> tuple[list[str], list[str]]:
    """Return the cluster's UIDs and CA hashes. The UID from the API comes before those read from disk."""
    served = identity.get("uid")
    uids = [served] if served else []
    uids += [uid for name in hosts(host) if (uid := (disks[name].get("data") or {}).get("kubernetes_uid"))]
    return uids, unique(*(disks[name]["kubernetes_cas"] for name in host.group("control_plane")))


def verification(host: Host, *, identity: Result, disks: PerHost) -> dict[str, Any]:
    """What etcd_snapshot must find in the snapshot."""
    uids, cas = ([], []) if host.yes("etcd_restore_other_cluster") else identifiers(host, identity, disks)
    return {"expect_kubernetes_uid": uids[0] if uids else "", "expect_kubernetes_cas": cas}


def find_key(host: Host, *, path: str) -> dict[str, str]:
    """Refuse a missing key here: a module would log a passphrase that was given instead of its path."""
    return {"file": decrypted.restore_key(host, path)}


def known_snapshots(host: Host, disks: PerHost, controller: Sequence[Result]) -> list[Mapping[str, Any]]:
    """Snapshots of this cluster on its hosts and on the controller."""
    looked = [*(disks[name] for name in unique(host.group("control_plane"), hosts(host))), *controller]
    found = [result["newest_snapshot"] for result in looked]
    found += [snapshot for result in looked for snapshot in result["postdated_snapshots"]]
    return [snapshot for at, snapshot in enumerate(found) if snapshot and snapshot not in found[:at]]


def refuse_snapshot(
    host: Host,
    *,
    verified: Result,
    identity: Result,
    controller: Sequence[Result],
    disks: PerHost,
    fetched: Fetched | None = None,
) -> dict[str, Any]:
    """Refuse a snapshot that is from another cluster, is not the newest, or is of unknown origin.

    files, key: the files to copy to the members.
    """
    path, name = _path(host, fetched), host["kubeops_cluster_name"]
    origin, revision = verified["origin"], verified["verification"]["revision"]
    # A file without a cluster name is accepted if its data was compared with this cluster's identity.
    names = [name, ""] if any(identifiers(host, identity, disks)) else [name]
    if not host.yes("etcd_restore_other_cluster") and origin["cluster_name"] not in names:
        raise Refusal(
            f"Refused by rule another_cluster (variable etcd_restore_other_cluster): {path} is not from this cluster",
            f"according to its manifest or file name it is from cluster {origin['cluster_name'] or 'unknown'}, but "
            f"this is {name}",
            "use a snapshot of this cluster, with its manifest next to it; to restore another cluster's data, run "
            "with -e etcd_restore_other_cluster=true",
            rule="another_cluster",
        )
    taken_at = origin["taken_at"] or "an unknown time"
    snapshots = known_snapshots(host, disks, controller)
    newer = etcd_newer_snapshots(snapshots, origin["taken_at"], revision, origin["postdated"])
    newer += [
        {"path": name, "manifest": {"revision": "unknown"}} for name in (fetched["newer"][-1:] if fetched else ())
    ]
    # Whoever names a time does not want the snapshots after it.
    in_time = Selector(before=(selector(_source(host)) or Selector()).before)
    newer = [other for other in newer if all(map(in_time.matches, snapshot_store.named([other["path"]])))]
    if not boolean(host.passed("etcd_restore_older")) and (newer or not origin["taken_at"]):
        raise Refusal(
            f"Refused by rule older_snapshot (variable etcd_restore_older): {path} is not the newest snapshot, or its "
            "age is unknown",
            f"it was taken at {taken_at} and has revision {revision}; newer snapshots on the members, the targets "
            f"or the controller: {listed((other['path'] for other in newer), 'none known')} (revision "
            f"{listed((str(other['manifest']['revision']) for other in newer), 'unknown')}). Future-dated snapshots "
            "are compared by revision",
            "use the newest snapshot, with its manifest next to it, or run with -e etcd_restore_older=true",
            rule="older_snapshot",
        )
    refuse_missing_keys(host, verified, disks)
    version = (verified["manifest"] or {}).get("kubernetes_version") or ""
    warning = version_warning(version, str(host.get("kubeops_version") or ""), planned=True)
    files = [path, f"{path}.json"] if verified["manifest"] else [path]
    key = decrypted.restore_key(host, path)
    return {
        "files": [decrypted.copy(path, key)] if _key_stays(verified, path) else files,
        **({"key": key} if key and not _key_stays(verified, path) else {}),
        "taken_at": taken_at,
        **({SHOWN: warning} if warning else {}),
    }


def _key_stays(verified: Result, path: str) -> bool:
    return decrypted.key_stays(path, verified.get("manifest"))


def _path(host: Host, fetched: Fetched | None) -> str:
    return str(fetched["path"] if fetched else _source(host))


def refuse_missing_keys(host: Host, verified: Result, disks: PerHost) -> None:
    """Refuse a snapshot with Secrets that an API server could not decrypt."""
    used = verified["verification"].get("encryption_keys") or ()
    needed = {key for key in used if key.partition(":")[0] in envelope.LOCAL_PROVIDERS}
    has = {name: disks[name].get("encryption_keys") for name in host.group("control_plane")}
    missing = {name: sorted(needed - {*keys}) for name, keys in has.items() if keys is not None and needed - {*keys}}
    if missing and host.yes("etcd_restore_encryption_keys"):
        raise Refusal(
            "Refused by rule encryption_key_missing (variable etcd_restore_encryption_keys): the snapshot's Secrets "
            "are encrypted with a key that an API server does not have; nothing was stopped",
            "; ".join(f"{name} lacks {listed(keys)}" for name, keys in missing.items()),
            f"add that key to the end of the keys in {paths.ENCRYPTION} on every control plane, from your copy of the "
            f"file or from an earlier version in {paths.BACKUPS}, then run again (docs/encryption.md)",
            rule="encryption_key_missing",
        )


def above(host: Host, disks: PerHost, stopped: PerHost, controller: Sequence[Result], restored: int) -> int:
    """Return the highest revision that clients may have seen. A running member's is read once it is stopped.

    restored: the snapshot's revision. Disks that are behind a snapshot were lost, damaged or bootstrapped anew.
    """
    looked = [results[name] for results in (disks, stopped) for name in hosts(host)]
    served = max(int((result.get("data") or {}).get("served_revision", 0)) for result in looked)
    snapshots = known_snapshots(host, disks, controller)
    saved = max([restored, *(int((snapshot["manifest"] or {}).get("revision", 0)) for snapshot in snapshots)])
    return served if served >= saved else max(saved, *(result.get("clock_revision", 0) for result in looked))


def restore(
    host: Host,
    *,
    verified: Result,
    controller: Sequence[Result],
    copied: Sequence[Result],
    disks: PerHost,
    stopped: PerHost,
    fetched: Fetched | None = None,
) -> dict[str, Any] | None:
    """Return etcd_restore options; None in check mode if the member does not have the snapshot or binaries yet."""
    member = own(host)
    if not member or (host["ansible_check_mode"] and any(copy.get("changed") for copy in copied)):
        return None
    digest = verified["verification"]["sha256"]
    revision = above(host, disks, stopped, controller, verified["verification"]["revision"])
    path = _path(host, fetched)
    return {
        "snapshot": f"{DIRECTORY}/{decrypted.name(path) if _key_stays(verified, path) else PurePosixPath(path).name}",
        "expect_sha256": digest,
        "name": member["name"],
        "initial_cluster": {peer["name"]: peer["peer_url"] for peer in members(host)},
        # A new token for every restore gives a new cluster ID, so a member with older data cannot join.
        "cluster_token": f"{host['kubeops_cluster_name']}-{digest[:12]}-{revision}",
        "above_revision": revision,
        "decryption_file": KEY if host["kubeops_backup_key"] else "",
    }


def cluster(host: Host, *, bare: Sequence[str]) -> dict[str, Any] | None:
    """Return etcd_verify options, on hosts that started a member."""
    if host.name not in startable(host, bare):
        return None
    found = members(host)
    return {
        **connection(host),
        "members": [member["name"] for member in found],
        "excused": [member["name"] for member in found if member["host"] not in startable(host, bare)],
    }
