# SPDX-License-Identifier: GPL-3.0-or-later
"""Steps that take a backup, return to one, or rescue etcd."""

from __future__ import annotations

import os
import re
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from functools import partial
from typing import Any

from tests.e2e.cluster import REPO
from tests.e2e.disaster import identity, recipient
from tests.e2e.fault_generator.access import retried
from tests.e2e.fault_generator.user import require

from . import writes
from .attempt import Attempt, RefusedError, failure
from .sequence import parse
from .site import Client, Site
from .state import Backup, Writes

STOPPED = "/etc/kubernetes/kubeops/stopped"
# A follower learns of a commit from the leader's next message, and saves it a little later.
COMMIT_SECONDS = 2
VERSION, ENDPOINT, ENCRYPTED = "kubeops_version", "kubeops_endpoint", "kubeops_encryption_at_rest"
# The two fixes with which rebuild_cluster refuses an outdated backup.
LATER_BACKUP = re.compile(r"rebuild with -e kubeops_snapshot=(\S+)\. ")
OLD_SETTING = re.compile(rf"({VERSION}|{ENDPOINT}|{ENCRYPTED}) is \S+, but the backup has ([\w.:]*\w)")


def _manifests(attempt: Attempt) -> list[str]:
    """Oldest first."""
    return sorted(str(file) for file in (attempt.site.directory / "backups").glob("etcd-*.json"))


@contextmanager
def new_backup(attempt: Attempt, number: int = 0) -> Iterator[None]:
    """If backups are set up, the block must take one. It has all writes from before the block, and none from after."""
    site, state = attempt.site, attempt.state
    known = attempt.note("backups", lambda: _manifests(attempt))
    present = attempt.note("writes", lambda: list(state.writes.present))
    yield
    if new := [file for file in _manifests(attempt) if file not in known]:
        content = Writes(present, list(state.writes.absent), state.writes.sent)
        path = new[-1].removesuffix(".json")
        state.backups.append(Backup(number, path, content, site.node_names, state.proxy, site.pod_subnet))
    elif "etcd_backup_recipients" in site.inventory_vars():
        attempt.failures.append(f"backup: {attempt.step.name} has left no new one on the controller")


def backup(attempt: Attempt) -> None:
    """The nodes have neither age nor a package mirror."""
    attempt.site.configure(
        etcd_backup_recipients=[recipient(attempt.site)],
        etcd_backup_encryption="age",
        etcd_backup_controller_directory=str(attempt.site.directory / "backups"),
        etcd_backup_controller_retention={"manual": {"count": 1000}},
    )
    taken = [parse(text).name for text in attempt.state.steps[: attempt.number]].count("backup")
    with new_backup(attempt, taken if attempt.step.name == "backup" else 0):
        attempt.play("backup_etcd")


def _chosen(attempt: Attempt) -> Backup:
    found = [one for one in attempt.state.backups if attempt.step.backup in (0, one.number)]
    require(found, f"the backup for {attempt.step} was not taken")
    return found[-1]


def _inputs(attempt: Attempt, snapshot: str) -> dict[str, object]:
    """The paths are relative to the working directory, which is not the playbook's."""
    return {
        "kubeops_snapshot": os.path.relpath(snapshot, REPO),
        "kubeops_backup_key": os.path.relpath(identity(attempt.site), REPO),
        "kubeops_confirm": attempt.cluster_name,
    }


def _fitting(attempt: Attempt, playbook: str, rule: str, **variables: object) -> Backup:
    """The chosen backup. One with another pod subnet must be refused, and the newest takes its place."""
    source = _chosen(attempt)
    if source.pod_subnet in ("", attempt.site.pod_subnet):
        return source

    def refuse() -> None:
        run = attempt.run(playbook, {**_inputs(attempt, source.path), **variables})
        refused = run.rc and not run.changed_hosts and f"Refused by rule {rule}" in run.refusals
        require(refused, f"the pod subnet {source.pod_subnet} was not refused: {failure(playbook, run)}")

    attempt.once("try a backup from before a migration", refuse)
    return attempt.state.backups[-1]


def restore(attempt: Attempt) -> None:
    source = _fitting(attempt, "restore_etcd", "snapshot_migration", etcd_restore_older=True)
    attempt.play("restore_etcd", **_inputs(attempt, source.path))
    attempt.state.writes = attempt.state.writes.restored(source.writes)


def restore_objects(attempt: Attempt) -> None:
    """The first writes are in every backup."""
    client, deleted = Client(attempt.site), attempt.state.writes.present[:2]
    for number in deleted:
        name = writes.name(number)
        attempt.once(f"delete {name}", partial(client.delete, f"{writes.collection(number)}/{name}"))
    attempt.play(
        "restore_objects",
        **_inputs(attempt, _chosen(attempt).path),
        restore_objects_namespaces=writes.NAMESPACE,
        restore_objects_names=",".join(map(writes.name, deleted)),
    )


def rebuild(attempt: Attempt) -> None:
    site = attempt.site
    lost = ("control_plane", "etcd")
    groups = attempt.note("machines", lambda: {host: group for group in lost for host in site.hosts(group)})
    attempt.once("replace the machines", lambda: site.install(groups, proxy=attempt.state.proxy))
    _rebuild_from(attempt, _fitting(attempt, "rebuild_cluster", "other_settings"))


def reset_cluster(attempt: Attempt) -> None:
    backup(attempt)
    last = str(attempt.directory / "last-snapshot")
    attempt.play("reset_cluster", kubeops_confirm=attempt.cluster_name, reset_cluster_snapshot_directory=last)
    _rebuild_from(attempt, _chosen(attempt))


def _rebuild_from(attempt: Attempt, source: Backup) -> None:
    """It ends with this backup's data and the present inventory, whichever fixes that takes."""
    site, state = attempt.site, attempt.state
    state.revoked = []  # no API server knows what was revoked
    names = (VERSION, ENDPOINT, ENCRYPTED, "kubeops_vip")
    present = attempt.note("settings", lambda: {name: site.inventory_vars().get(name) for name in names})
    snapshot, old = _rebuild_with_fixes(attempt, source.path, present)
    # docs/disaster_recovery.md leaves the Nodes of removed workers to the user.
    for node in sorted({node for one in state.backups for node in one.nodes} - {*site.node_names}):
        attempt.once(f"delete the Node {node}", partial(Client(site).delete, f"/api/v1/nodes/{node}"))
    if ENDPOINT in old:
        attempt.move_endpoint(old[ENDPOINT], str(present[ENDPOINT]))
    for name, playbook in ((VERSION, "upgrade_cluster"), (ENCRYPTED, "encrypt_secrets")):
        if name in old:
            site.configure(**{name: present[name]})
            attempt.play(playbook)
    if old or source.nodes != site.node_names:
        attempt.update_routes()
    if snapshot != source.path:
        attempt.play("restore_etcd", **_inputs(attempt, source.path), etcd_restore_older=True)
    else:
        state.proxy = source.proxy
    state.writes = state.writes.restored(source.writes)


def _rebuild_with_fixes(attempt: Attempt, wanted: str, present: dict[str, Any]) -> tuple[str, dict[str, Any]]:
    """Returns the snapshot that was accepted, and the old settings that it needed."""
    while True:
        snapshot, old = attempt.state.notes.get("fix", (wanted, {}))
        attempt.site.configure(**{**present, **old})
        limit = ["--limit", "!workers"] if VERSION in old or ENDPOINT in old else []
        try:
            attempt.play("rebuild_cluster", "", limit, **_inputs(attempt, snapshot))
        except RefusedError as error:
            if (later := LATER_BACKUP.search(str(error))) and snapshot == wanted != later[1]:
                attempt.state.notes["fix"] = (later[1], {})
            elif not old and (settings := _old_settings(str(error))):
                attempt.state.notes["fix"] = (snapshot, settings)
            else:
                raise
            attempt.say(f"refused; following its fix: {attempt.state.notes['fix']}")
        else:
            return snapshot, old


def _old_settings(refusal: str) -> dict[str, Any]:
    settings = dict(OLD_SETTING.findall(refusal))
    if ENDPOINT in settings:
        settings["kubeops_vip"] = settings[ENDPOINT].rpartition(":")[0]
    if ENCRYPTED in settings:
        settings[ENCRYPTED] = False
    return settings


def rescue_member(attempt: Attempt) -> None:
    host = attempt.one_of(_members(attempt))
    attempt.once(f"delete etcd's data on {host}", lambda: lose_data(attempt.site, [host]))
    attempt.play("rescue_etcd", node=host, kubeops_confirm=attempt.cluster_name)


def rescue_quorum(attempt: Attempt) -> None:
    members = _members(attempt)
    lost = [host for host in members if host != attempt.one_of(members)]
    attempt.once(f"delete etcd's data on {', '.join(lost)}", lambda: lose_data(attempt.site, lost))
    attempt.play("rescue_etcd", kubeops_confirm=attempt.cluster_name, etcd_rescue_directory=str(attempt.directory))


def _members(attempt: Attempt) -> list[str]:
    return attempt.site.hosts("etcd") or attempt.site.hosts("control_plane")


def lose_data(site: Site, hosts: Sequence[str]) -> None:
    client = Client(site)
    move = f"mkdir -p {STOPPED}; find /etc/kubernetes/manifests -name etcd.yaml -exec mv -t {STOPPED} {{}} +"
    time.sleep(COMMIT_SECONDS)
    for host in hosts:
        client.sh(host, "systemctl stop etcd" if client.etcd else move)
    for host in hosts:
        retried(partial(client.sh, host, "! pgrep -x etcd >&2"), 90)
        client.sh(host, "rm -rf /var/lib/etcd/member")
