# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The restore drill: selects the snapshot and the hosts, and evaluates the times."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from datetime import datetime
from pathlib import Path, PurePosixPath
from typing import Any, TypedDict

from ....module_utils._core import clock, paths
from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.files import write_atomic
from ....module_utils._core.finding import ERROR, Finding, table
from ....module_utils._etcd import backup_age, envelope, packing, sealed, stored_snapshot
from ....module_utils._etcd.snapshot import read_manifest, verify
from ....module_utils._kubeadm.backup_traits import encryption_keys
from ....module_utils._operations.rehearsal import place
from ..._inventory.schema import GROUPS
from ..._run.host import Host, named
from ..._run.inputs import Result
from ..etcd import decrypted
from . import drill

ROLE = "drill_restore"
ARCHIVE = f"{paths.STATE}/control-plane-programs.tar.gz"
# They replace the module's fixes, which prepare an upgrade and would change the live cluster.
OTHER_BACKUP = "take a new backup with backup_etcd, and repeat the drill"
KEY_FIX = (
    "with encryption at rest, set kubeops_encryption_config to the configuration that the cluster had at the backup "
    f"(a drill cannot reach a KMS); otherwise {OTHER_BACKUP}"
)


class Plan(TypedDict):
    """backup: the snapshot's path on the controller. snapshot and the two key files are paths on the spare host."""

    host: str
    source: str
    archive: str
    snapshot: str
    files: list[dict[str, str]]
    backup: str
    began: str
    decryption_file: str
    encryption_file: str


def chosen(host: Host, *, stored: Result, fetched: str = "") -> Plan:
    """Select the spare host, the control plane that supplies the binaries, the snapshot, and the files to copy."""
    drill.refuse_production(host)
    present, names = host["ansible_play_hosts"], named(host[f"{ROLE}_host"] or host.get("node"))
    busy = [group for group in GROUPS if set(names) & set(host.group(group))]
    sources = [name for name in host.group("control_plane") if name in present]
    if len(names) != 1 or busy or names[0] not in present or not sources:
        raise Refusal(
            "The drill needs a spare host and a reachable control plane",
            f"node is {', '.join(names) or 'empty'}"
            + (f", which is in the group {busy[0]}" if busy else "")
            + f"; reachable hosts in this run: {', '.join(present)}",
            "set -e node=HOST to one inventory host that is in none of the cluster's groups",
            rule="drill.hosts",
        )
    newest = stored["newest_snapshot"] if host[f"{ROLE}_directory"] else {}
    snapshot = str(fetched or host["kubeops_snapshot"] or newest.get("path") or "")
    if not snapshot:
        raise Refusal(
            "There is no snapshot to restore",
            f"drill_restore_directory is {host[f'{ROLE}_directory'] or 'empty'}, and has no snapshot of cluster "
            f"{host['kubeops_cluster_name']}",
            "take one with backup_etcd and the same -e etcd_backup_controller_directory, or select one with "
            "-e kubeops_snapshot=FILE",
            rule="drill.snapshot",
        )
    snapshot = _typed(snapshot)
    manifest = [f"{snapshot}.json"] if Path(f"{snapshot}.json").is_file() else []
    given = {"decryption_file": "", "encryption_file": _typed(str(host["kubeops_encryption_config"] or ""))}
    missing = [path for path in (snapshot, *given.values()) if path and not Path(path).is_file()]
    if missing:
        raise Refusal(
            "A file that the drill needs is not on the controller",
            ", ".join(missing),
            "correct kubeops_snapshot or kubeops_encryption_config",
            rule="drill.files",
        )
    if packing.of(snapshot).encryption != "none":
        given["decryption_file"] = decrypted.snapshot_key(host, snapshot, "kubeops_backup_key", rule="drill.files")
    began, copied = clock.now(), [snapshot, *manifest]
    if given["decryption_file"] and decrypted.key_stays(snapshot, read_manifest(snapshot)):
        if not host["ansible_check_mode"]:
            stored_snapshot.check(snapshot)
            copied = [decrypted.copy(snapshot, given["decryption_file"])]
        given["decryption_file"] = ""
    given["encryption_file"] = _encryption_file(host, snapshot, copied[0], given["encryption_file"])
    files = [{"src": path, "dest": _place(PurePosixPath(path).name)} for path in copied]
    files += [{"src": path, "dest": _place(name)} for name, path in given.items() if path]
    return {
        "host": names[0],
        "source": sources[0],
        "archive": ARCHIVE,
        "snapshot": files[0]["dest"],
        "files": files,
        "backup": snapshot,
        "began": began.isoformat(),
        "decryption_file": _place("decryption_file") if given["decryption_file"] else "",
        "encryption_file": _place("encryption_file") if given["encryption_file"] else "",
    }


def _encryption_file(host: Host, snapshot: str, copy: str, given: str) -> str:
    """The EncryptionConfiguration for the snapshot's Secrets: the given file, or else that of a complete backup.

    Without their keys, the API server would never become ready. copy: the snapshot as the spare host gets it.
    """
    manifest = read_manifest(snapshot) or {}
    needed = set(manifest.get("encryption_keys", ()) if manifest or packing.of(copy) else verify(copy).encryption_keys)
    if not needed:
        return given
    if external := {key for key in needed if key.partition(":")[0] not in envelope.LOCAL_PROVIDERS}:
        raise Refusal(
            "The drill cannot read Secrets that are encrypted with a key management service (KMS)",
            f"the snapshot needs {', '.join(sorted(external))}, and the drill has no network",
            "test this backup with backup_etcd -e etcd_backup_prove=true, which needs no API server",
            rule="kms",
        )
    if given:
        # The spare host checks a file in which no keys are recognized.
        has = encryption_keys({given: Path(given).read_text(encoding="utf-8", errors="replace")})
        if has and not needed <= {*has}:
            raise _without_key(needed - {*has}, f"{given} has only {', '.join(has)}")
        return given
    text = _backed_up(host, snapshot, manifest, needed)
    if host["ansible_check_mode"]:
        return ""
    target = str(decrypted.directory() / "encryption")
    write_atomic(target, text, mode=0o600)
    return target


def _backed_up(host: Host, snapshot: str, manifest: Mapping[str, Any], needed: set[str]) -> str:
    """The text of a complete backup's EncryptionConfiguration that has these keys."""
    is_sealed = (manifest.get(sealed.FIELD) or {}).get("sealed")
    found = {}
    try:
        found = decrypted.cluster_keys(host, snapshot, "kubeops_backup_key", rule="drill.files")
    except Refusal:
        if packing.of(snapshot).encryption != "openssl":  # then the key is a passphrase
            raise
    if not found and is_sealed:
        raise _without_key(needed, "the backup's keys are encrypted, and kubeops_backup_key is not an age identity")
    if not found:
        raise _without_key(needed, "this is not a complete backup, or its manifest or .keys file is missing")
    for path, text in found.get(sealed.CONTROL_PLANE, {}).items():
        if text and needed <= {*encryption_keys({path: text})}:
            return text
    raise _without_key(needed, "the backup has no EncryptionConfiguration with these keys")


def _without_key(keys: Collection[str], why: str) -> Refusal:
    return Refusal(
        "The snapshot's Secrets are encrypted with a key that the drill does not have",
        f"they need {', '.join(sorted(keys))}; {why}",
        f"set kubeops_encryption_config to a copy of {paths.ENCRYPTION} from the time of the backup. For a complete "
        "backup, leave that out, and set kubeops_backup_key to its age identity",
        rule="encryption_key_missing",
    )


def _typed(path: str) -> str:
    """Return an absolute path, because the copy module resolves relative paths against the playbook."""
    return str(Path(path).expanduser().absolute()) if path else ""


def _place(name: str) -> str:
    return f"{place.DIRECTORY}/{name}"


def _fix(finding: Result) -> str:
    rule = finding["rule"].removeprefix("rehearsal.")
    if rule in ("flags", "feature_gates", "admission"):
        return "check this setting in the cluster's static pod manifests; the backup is not the cause"
    if finding["message"].startswith("etcd "):
        return f"check that the backup is not from a newer etcd than the drill's; otherwise {OTHER_BACKUP}"
    return OTHER_BACKUP if rule == "data" else KEY_FIX


def result(host: Host, *, stored: Result, plan: Plan, done: Result) -> dict[str, Any]:
    """Return the measured times; raises KubeopsError if a target was missed or data is unreadable."""
    fail = host.yes(f"{ROLE}_fail")
    found = [{**finding, "fix": _fix(finding)} for finding in done["findings"]]
    findings = [Finding(**{**fields, "hosts": (plan["host"],)}) for fields in found]
    if fail and any(finding.level == ERROR for finding in findings):
        raise KubeopsError(f"The backup {plan['backup']} cannot be used in this drill\n{table(findings)}\n")
    all_of_it = (clock.now() - datetime.fromisoformat(plan["began"])).total_seconds()
    seconds = {}
    if "api" in done["seconds"]:
        # Reading all objects does not count as restore time.
        seconds["restore"] = round(all_of_it - done["seconds"]["all"] + done["seconds"]["api"], 1)
    taken = stored["newest_snapshot"] if not host["kubeops_snapshot"] else {}
    if host["kubeops_snapshot"] == "newest":
        taken = read_manifest(plan["backup"]) or {}
    if taken:
        seconds["age"] = round(backup_age.seconds(taken["taken_at"], clock.now()))
    targets = {"restore": int(host["drill_restore_target"])}
    if taken:
        targets["age"] = int(host["drill_restore_age_target"])
    what = f"Restore of {plan['backup']} on {plan['host']}, {done['objects']} objects"
    judged = drill.judged(what, seconds, targets, fail=fail)
    return {**judged, "shown": [*judged["shown"], *table(findings).splitlines()], "findings": found}
