# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Steps of the playbook encrypt_secrets. Each observes all control planes again, and acts only if it is next."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from functools import cached_property
from pathlib import Path
from typing import Any

from ansible.utils.display import Display

from ....module_utils._core import clock, paths, timestamps
from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.finding import some
from ....module_utils._etcd import snapshot_store
from ....module_utils._etcd.envelope import IDENTITY
from ....module_utils._kubeadm import encryption
from ..._inventory import reading
from ..._run import cluster_lock
from ..._run.control_plane import GROUP, ControlPlanes
from ..._run.host import Host, unique
from ..._run.maintenance import API_SERVER, Disruption, Maintenance, error_of, lock_of, succeeded
from ..._run.output_path import output_path
from ..._run.step import COLLECTION, Steps, procedure
from ..create import old_copies
from ..etcd import etcd
from . import clear_text, keys
from .keys import Cluster, KeyChange, Node, Snapshot

PLAYBOOK = "encrypt_secrets"
CREATED_BEFORE, REMOVE_OLD_KEYS = f"{PLAYBOOK}_key_created_before", f"{PLAYBOOK}_remove_old_keys"
SNAPSHOTS = f"{paths.STATE}/etcd-snapshots"

display = Display()


def created_before(given: Any, now: datetime) -> datetime:
    """The variable as a time in whole seconds. One in the future would rotate the key in every run."""
    if not given:
        return keys.UNDATED
    fix = "write a past date or time, as 2026-11-21 or 2026-11-21T12:00:00Z"
    try:
        moment = timestamps.moment(str(given)).replace(microsecond=0)
    except ValueError as error:
        raise Refusal(f"{CREATED_BEFORE} is not a valid date or time", repr(str(given)), fix) from error
    if moment > now:
        raise Refusal(f"{CREATED_BEFORE} is in the future", f"{given}; it is {now:%Y-%m-%dT%H:%M:%SZ} now", fix)
    return moment


@dataclass
class Run:
    """One task's view of the cluster. Everything is read at most once."""

    nodes: ControlPlanes
    host: Host

    @cached_property
    def removes(self) -> bool:
        """Whether old keys are to be removed."""
        given = self.host.get("encrypt_secrets_remove_old_keys") or False
        try:
            return bool(reading.read(given, "bool"))
        except reading.NotRead as error:
            raise Refusal(f"{REMOVE_OLD_KEYS} is not a Boolean", repr(given), "write true or false") from error

    @cached_property
    def cluster(self) -> Cluster:
        """etcd is read last, after any module of a killed run has finished."""
        hosts = self.host.group(GROUP)
        seen = {name: self.call(name, state="observed", cluster=name == hosts[-1]) for name in hosts}
        return Cluster([Node(name, **seen[name]["node"]) for name in hosts], **seen[hosts[-1]]["cluster"])

    @cached_property
    def snapshots(self) -> list[Snapshot]:
        """Those on the etcd hosts and on the controller. Others may have been copied anywhere."""
        directory = self.host.get("etcd_backup_controller_directory") or output_path(self.host.variables, "snapshots")
        here = snapshot_store.listed(str(Path(directory).expanduser())) if directory else []
        listed: dict[str, Sequence[Mapping[str, Any]]] = {"controller": here}
        listed.update({name: list(self._listed(name)) for name in etcd.hosts(self.host)})
        return [
            Snapshot(
                f"{place}:{snapshot['path']}",
                datetime.fromisoformat(snapshot["taken_at"]),
                (snapshot["manifest"] or {}).get("encryption_keys"),
            )
            for place, found in listed.items()
            for snapshot in found
        ]

    def _listed(self, name: str) -> Iterator[Mapping[str, Any]]:
        variables = ("etcd_backup_directory", "upgrade_cluster_snapshot_directory")
        for directory in unique([self.host.hostvars[name].get(variable) or SNAPSHOTS for variable in variables]):
            result = self.nodes.run_on(name, f"{COLLECTION}etcd_snapshot", {"state": "listed", "directory": directory})
            if result.get("failed") and self.removes:
                raise error_of(result, name)
            if result.get("failed"):
                display.warning(f"The snapshots on {name} could not be listed: {result.get('msg')}")
            yield from result.get("snapshots", ())

    def needing(self, key: str) -> list[str]:
        """The snapshots that need this key."""
        return [snapshot.place for snapshot in self.snapshots if snapshot.needs(key)]

    @cached_property
    def steps(self) -> list[KeyChange]:
        """What remains to be done."""
        before = created_before(self.host.get("encrypt_secrets_key_created_before"), clock.now())
        kept = [key for key in self.cluster.keys if self.needing(key)] if self.removes else None
        return keys.plan(self.cluster, before, kept)

    def call(self, name: str, **options: Any) -> dict[str, Any]:
        """Run the module on a control plane; raises KubeopsError if it fails."""
        return succeeded(self._try(name, **options), name)

    def _try(self, name: str, **options: Any) -> dict[str, Any]:
        result = self.nodes.run_on(name, f"{COLLECTION}secrets_encryption", options)
        result.pop("invocation", None)
        return result

    def restart(self, step: KeyChange) -> dict[str, Any]:
        """Give one API server its keys, in maintenance."""
        node = next(node for node in self.cluster.nodes if node.host == step.host)
        names, secrets = self._with_secrets(step.keys, node)
        audited = self.host.get("kubeops_hardening") == "cis"
        options = {"names": names, "secrets": secrets, "checksum": node.checksum, "audited": audited}
        maintenance = Maintenance(self.nodes, self.host, node.host, Disruption([API_SERVER], node=node.name))
        return maintenance.around(lambda: self._try(node.host, state="configured", **options))

    def _with_secrets(self, wanted: Sequence[str], node: Node) -> tuple[list[str], dict[str, str]]:
        """The names of the keys, and the secrets that the node lacks. They pass only through this process."""
        names, secrets = list(wanted), {}
        if keys.NEW in names:
            # Newer than all others, even if the controller's clock is behind.
            moment = max(clock.now(), *(keys.created(key) + timedelta(seconds=1) for key in self.cluster.keys))
            name, secret = encryption.new_key(moment)
            names[names.index(keys.NEW)], secrets[name] = name, secret
        for other in self.cluster.nodes:
            if missing := sorted(({*names} & {*other.keys}) - {IDENTITY, *node.keys, *secrets}):
                secrets.update(self.call(other.host, state="exported", names=missing)["secrets"])
        return names, secrets


def refuse_request(run: Run) -> None:
    """Refuse what needs no observation."""
    host, name = run.host, run.host.setting("kubeops_cluster_name")
    created_before(host.get("encrypt_secrets_key_created_before"), clock.now())
    if left_out := [member for member in host.group(GROUP) if member not in host["ansible_play_hosts"]]:
        raise Refusal(
            "encryption keys must be changed on all control planes in one run",
            f"this run leaves out {some(left_out)}",
            "run without --limit",
            rule="encryption_control_planes",
        )
    if str(host.get("kubeops_encryption_at_rest")).lower() in reading.SWITCHES[False]:
        raise Refusal("kubeops_encryption_at_rest is false", fix="set it to true in the inventory, then run again")
    if run.removes and host.get("kubeops_confirm") != name and not host["ansible_check_mode"]:
        raise Refusal(
            "removing old encryption keys needs a confirmation",
            "snapshots on backup targets or elsewhere are not checked, and may need these keys",
            f"keep {paths.ENCRYPTION} for snapshots without keys, then run with -e kubeops_confirm={name}",
            rule="confirm",
        )


def plan(nodes: ControlPlanes, host: Host, _options: Mapping[str, Any]) -> dict[str, Any]:
    """The changes for submit_plan, and the stages that have any."""
    run = Run(nodes, host)
    refuse_request(run)
    changes: list[dict[str, Any]] = [
        {"stage": PLAYBOOK, "host": step.host, "change": step.change, "reason": step.reason} for step in run.steps
    ]
    stages = unique([step.stage for step in run.steps])
    members = clear_text.observe(nodes, host)
    if scrubs := list(clear_text.changes(members, host["ansible_play_hosts"])):
        changes, stages = [*changes, *scrubs], [*stages, clear_text.STAGE]
    changed = bool(changes) and host["ansible_check_mode"]
    return {"changed": changed, "changes": changes, "stages": stages, "rotate": clear_text.can_rotate(members)}


def carry_out(nodes: ControlPlanes, host: Host, options: Mapping[str, Any]) -> dict[str, Any]:
    """This host's or the cluster's step of a stage. Refuses while an earlier stage is unfinished anywhere."""
    run, stage = Run(nodes, host), options["stage"]
    step = next((step for step in run.steps if step.stage == stage and step.host in (host.name, keys.CLUSTER)), None)
    if step is None:
        return {}
    if run.steps[0].stage != stage:
        raise _unfinished(run.steps[0])
    if step.host != keys.CLUSTER:
        return run.restart(step)
    lock_of(nodes, host).take(cluster_lock.this_holder(host))
    return run.call(host.name, state="recorded" if stage == keys.RECORD else "rewritten", names=list(step.keys))


def verify(nodes: ControlPlanes, host: Host, _options: Mapping[str, Any], *, stages: Sequence[str]) -> dict[str, Any]:
    """Require an empty plan, and describe the keys. In check mode, describe them as they are."""
    run = Run(nodes, host)
    if run.steps and not host["ansible_check_mode"]:
        raise _unfinished(run.steps[0])
    old = {key: run.needing(key) for key in run.cluster.keys if key not in (IDENTITY, *run.cluster.writers)}
    lines = summary(run.cluster, old)
    members = clear_text.observe(nodes, host)
    if (left := clear_text.due(members)) and not host["ansible_check_mode"]:
        raise KubeopsError("etcd's files still contain unencrypted Secrets", some(left), "run the playbook again")
    # A manifest lists the keys of live Secrets, and not those of old revisions.
    backups = [snapshot.place for snapshot in run.snapshots] if clear_text.STAGE in stages else run.needing(IDENTITY)
    remains = clear_text.remains(members, backups, old_copies.retention(host)["days"])
    return {"lines": lines, "secrets": dict(run.cluster.secrets), "old_keys": old, "clear_text": remains}


def summary(cluster: Cluster, old: Mapping[str, Sequence[str]]) -> list[str]:
    """What etcd has, and which snapshots need each old key (pure)."""
    counts = [
        f"{count} Secrets in {'plain text' if key == IDENTITY else f'etcd are encrypted with {key}'}."
        for key, count in cluster.secrets.items()
    ]
    lines = counts or ["etcd has no Secrets."]
    for key, places in old.items():
        if places:
            lines += [f"The key {key} is kept for these snapshots:", *(f"  {place}" for place in places)]
        elif key not in cluster.secrets:
            lines.append(f"No snapshot on the etcd hosts or the controller needs the key {key}.")
    return lines


def _unfinished(step: KeyChange) -> KubeopsError:
    return KubeopsError(
        "the cluster changed during this run, so it stops",
        seen=f"still to do on {step.host}: {step.change} ({step.reason})",
        fix="run the playbook again",
    )


STEPS: Steps = {
    "encryption_plan": procedure(PLAYBOOK, plan),
    "encryption_stage": procedure(PLAYBOOK, carry_out),
    "encryption_verify": procedure(PLAYBOOK, verify),
}
