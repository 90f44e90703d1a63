# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans the encryption keys of every API server (pure).

An API server that meets a Secret that it cannot decrypt fails every list of Secrets. So at every moment, every API
server must have every key that any of them writes with, and every key in etcd. The stages keep that true:

1. ADD: every API server gets all keys, and keeps the one that it writes with.
2. RECORD: kubeadm's configuration gets the flag, so that joins and upgrades keep it.
3. SWITCH: every API server writes with the new key.
4. REWRITE: every Secret gets the new key.
5. REMOVE: on request, keys that neither etcd nor a snapshot needs are removed.

Nothing is remembered between runs: the keys' names have their age, and their order shows the stage.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timezone

from ....module_utils._core import paths
from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._etcd.envelope import IDENTITY
from ....module_utils._kubeadm.encryption import NAMED

ADD, RECORD, SWITCH, REWRITE, REMOVE = ("add", "record", "switch", "rewrite", "remove")
# Stands for a key that is yet to be generated.
NEW = "a new key"
UNDATED = datetime.min.replace(tzinfo=timezone.utc)
CLUSTER = "cluster"


@dataclass(frozen=True)
class Node:
    """A control plane, as the module secrets_encryption observes it."""

    host: str
    name: str
    address: str = ""
    enabled: bool = False
    loaded: bool = True
    keys: Sequence[str] = ()
    fingerprints: Mapping[str, str] = field(default_factory=dict)
    checksum: str = ""

    @property
    def active(self) -> Sequence[str]:
        """The keys that its API server has after a restart. Without the flag, the file has no effect."""
        return self.keys if self.enabled else (IDENTITY,)


@dataclass(frozen=True)
class Cluster:
    """All control planes, and the cluster as one of them observes it. secrets: their number in etcd, by key."""

    nodes: Sequence[Node]
    control_planes: Sequence[str]
    addresses: Sequence[str] = ()
    recorded: bool = False
    secrets: Mapping[str, int] = field(default_factory=dict)

    @property
    def keys(self) -> list[str]:
        """Every key on any node, including files without effect: snapshots may need their keys."""
        return list(dict.fromkeys(key for node in self.nodes for key in (*node.keys, *node.active)))

    @property
    def writers(self) -> set[str]:
        """The keys that API servers write with."""
        return {node.active[0] for node in self.nodes}


@dataclass(frozen=True)
class Snapshot:
    """keys: from its manifest; None if that does not list them."""

    place: str
    taken_at: datetime
    keys: Collection[str] | None = None

    def needs(self, key: str) -> bool:
        """Without a list, it may need any key that existed when it was taken."""
        return created(key) <= self.taken_at if self.keys is None else key in self.keys


@dataclass(frozen=True)
class KeyChange:
    """host: CLUSTER unless an API server restarts. keys: those that it has afterwards, or else only the new key."""

    stage: str
    host: str
    keys: tuple[str, ...]
    change: str
    reason: str


def created(key: str) -> datetime:
    """When the key was generated; UNDATED if its name does not say."""
    try:
        return datetime.strptime(key.rpartition("-")[0], NAMED).replace(tzinfo=timezone.utc)
    except ValueError:
        return UNDATED


def target(cluster: Cluster, created_before: datetime = UNDATED) -> str:
    """The key that all Secrets should have: that of an unfinished rotation, or the current one, or NEW."""
    added = {key for node in cluster.nodes for key in _appended(node.keys) if created(key) > UNDATED}
    candidates = (cluster.writers - {IDENTITY}) | added
    newest = [key for key in candidates if created(key) == max(map(created, candidates))]
    return newest[0] if len(newest) == 1 and created(newest[0]) >= created_before else NEW


def _appended(keys: Sequence[str]) -> Sequence[str]:
    """ADD puts keys last. One before identity has been replaced, maybe manually, and must not come into use again."""
    return keys[keys.index(IDENTITY) + 1 :] if IDENTITY in keys else keys[-1:]


def plan(cluster: Cluster, created_before: datetime = UNDATED, kept: Collection[str] | None = None) -> list[KeyChange]:
    """All remaining steps, in order; raises Refusal. kept: old keys that must stay; None keeps all."""
    require_consistent(cluster)
    key = target(cluster, created_before)
    old = [] if kept is None else [other for other in cluster.keys if other not in (key, IDENTITY, *kept)]
    # Keys that an interrupted removal has left on some nodes are not handed out again.
    unused = {*old} - cluster.writers - {*cluster.secrets}
    shared = [key, *(other for other in cluster.keys if other not in unused)]
    added = [_with(node, (*node.active, *node.keys, *shared)) for node in cluster.nodes]
    switched = [_with(node, (key, *node.keys)) for node in added]
    removed = [_with(node, [other for other in node.keys if other not in old]) for node in switched]
    stale = sum(count for other, count in cluster.secrets.items() if other != key)
    record = KeyChange(
        RECORD, CLUSTER, (key,), "add the flag to the kubeadm-config ConfigMap", "joins and upgrades need it"
    )
    rewrite = KeyChange(
        REWRITE, CLUSTER, (key,), f"rewrite all Secrets with {key}", "etcd has other keys or plain text"
    )
    return [
        *_restarts(ADD, cluster.nodes, added),
        *([] if cluster.recorded else [record]),
        *_restarts(SWITCH, added, switched),
        *([rewrite] if stale or cluster.writers != {key} else []),
        *_restarts(REMOVE, switched, removed),
    ]


def _with(node: Node, keys: Sequence[str]) -> Node:
    return replace(node, enabled=True, loaded=True, keys=tuple(dict.fromkeys(keys)))


def _restarts(stage: str, before: Sequence[Node], after: Sequence[Node]) -> Iterator[KeyChange]:
    for old, new in zip(before, after):
        difference = ", ".join(sorted({*old.active} ^ {*new.keys}))
        change, reason = {
            ADD: (f"to read with {difference}", "all API servers need a key before any writes with it"),
            SWITCH: (f"to write with {new.keys[0]}", f"it writes with {old.active[0]}"),
            REMOVE: (f"without {difference}", "no Secret and no known snapshot needs it"),
        }[stage]
        if stage == ADD and not difference:
            change, reason = "with its current keys", "it started before they were written"
        if not (old.enabled and old.loaded) or tuple(old.keys) != new.keys:
            yield KeyChange(stage, new.host, tuple(new.keys), f"restart kube-apiserver {change}", reason)


def require_consistent(cluster: Cluster) -> None:
    """Raise Refusal if the stages cannot be shown to keep every Secret readable."""
    _require_all_api_servers(cluster)
    for key in cluster.keys:
        having = {node.host: node.fingerprints[key] for node in cluster.nodes if key in node.fingerprints}
        if len({*having.values()}) > 1:
            raise Refusal(
                f"control planes have different encryption keys with the same name, {key}",
                "fingerprints: " + ", ".join(f"{host} {value}" for host, value in having.items()),
                f"find the API server that can read all Secrets, copy its {paths.ENCRYPTION} to the others, and keep a "
                "copy of theirs",
                rule="encryption_keys_differ",
            )
    if lost := {key: count for key, count in cluster.secrets.items() if key not in cluster.keys}:
        raise Refusal(
            "etcd has Secrets that no control plane can decrypt",
            ", ".join(f"{count} with {key}" for key, count in lost.items()),
            f"add that key to the end of the keys in {paths.ENCRYPTION} on one control plane, from your copy of the "
            f"file or from an earlier version in {paths.BACKUPS}, then run again",
            rule="encryption_key_missing",
        )
    for node in cluster.nodes:
        if not node.loaded:
            _require_safe_restart(cluster, node)


def _require_all_api_servers(cluster: Cluster) -> None:
    names, addresses = {node.name for node in cluster.nodes}, {node.address for node in cluster.nodes}
    unknown = sorted(({*cluster.control_planes} - names) | ({*cluster.addresses} - addresses))
    unregistered = sorted(names - {*cluster.control_planes})
    if unknown or unregistered:
        raise Refusal(
            "the control planes in the inventory are not those of the cluster",
            f"not in the inventory: {some(unknown) or 'none'}; not in the cluster: {some(unregistered) or 'none'}",
            "correct the group control_plane, or remove control planes that are gone with remove_node",
            rule="encryption_control_planes",
        )


def _require_safe_restart(cluster: Cluster, node: Node) -> None:
    """A restart activates a file that may have been edited manually. The others must be able to read its first key."""
    key = node.active[0]
    unready = [other.host for other in cluster.nodes if other != node and not (other.loaded and key in other.active)]
    if unready and key not in cluster.secrets and key != IDENTITY:
        raise Refusal(
            f"after a restart, the API server on {node.host} would write Secrets that others may not be able to read",
            f"{paths.ENCRYPTION} has changed since it started. Its first key is {key}, which may not be loaded on "
            f"{some(unready)}",
            f"in that file on {node.host}, move the key that encrypts the Secrets now to the top "
            f"({some(sorted(cluster.secrets)) or 'none'}), then run again",
            rule="encryption_not_loaded",
        )
