#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Ansible module that takes, verifies, lists and prunes etcd snapshots."""

from __future__ import annotations

DOCUMENTATION = r"""
module: etcd_snapshot
short_description: Take, verify, list and prune etcd snapshots
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Streams a snapshot from etcd with the node's own certificates, over gRPC or else its HTTPS gateway; no etcdctl is
    needed. See U(https://etcd.io/docs/v3.6/op-guide/recovery/).
  - Checks etcd's trailing SHA-256, and then the database's pages. Only a snapshot that passes gets its final name. A
    manifest is written next to it.
  - Also works, with a warning, if quorum is lost. The member with the highest raft index is then used.
  - Skips, with a warning, endpoints that a restore has left out, even if they have their old quorum.
  - If the gateway is disabled (C(--enable-grpc-gateway=false)), members and their health are read with C(etcdctl).
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
  - kubeops.cluster.etcd
  - kubeops.cluster.etcd_programs
  - kubeops.cluster.etcd_unpacking
  - kubeops.cluster.etcd_retention
options:
  state:
    description:
      - V(taken) takes a snapshot, on every run. If another run is taking one in the same O(directory), it waits for up
        to O(lock_timeout) seconds.
      - V(verified) reads the whole of O(path) and fails, with the reason, unless every byte is as etcd sent it.
      - V(stored) does the same without a key or any binary. It compares a compressed or encrypted file with the hash in
        its manifest. A file that passes is also synced to disk, so that it survives a power failure.
      - V(listed) lists the snapshots in O(directory) without reading their content.
      - V(pruned) removes the snapshots of O(cluster_name) in O(directory) that O(retention) does not keep. It first
        verifies the newest one, and removes only older ones. If an older snapshot has a higher revision, neither it nor
        anything before it is removed, because it may be the only good one. A snapshot whose time is in the future,
        because a clock was wrong, gets a warning, and is neither counted nor removed.
      - Untested snapshots are counted separately, and never displace tested ones.
    type: str
    choices: [taken, verified, stored, listed, pruned]
    default: taken
  directory:
    description:
      - Where snapshots are kept on the node. If it is missing, it is created, and only root can read it.
      - It needs free space equal to the database size (twice that with compression or encryption), plus 64 MiB.
    type: path
    default: /var/lib/kubeops/etcd-snapshots
  path:
    description:
      - The snapshot for O(state=verified) and O(state=stored). Defaults to the newest in O(directory). A future-dated
        snapshot is used only if there is no other.
    type: path
  cluster_name:
    description:
      - Name of the cluster, a part of the file name. Letters, digits, dots, underscores and dashes.
      - Clusters that share a directory or a bucket need different names.
    type: str
    default: kubernetes
  schedule:
    description: Retention class of the snapshot, see O(retention).
    type: str
    choices: [manual, hourly, daily, weekly]
    default: manual
  member:
    description: Name or id of the member to take the snapshot from. Defaults to the healthiest follower.
    type: str
    default: ''
  lock_timeout:
    description:
      - For O(state=taken), seconds to wait for another run that is taking a snapshot in O(directory). The default is
        the longest time that a snapshot and its test restore may take.
    type: int
    default: 4500
  kubernetes_version:
    description: For O(state=taken) on a host without an API server, the Kubernetes version to record in the manifest,
      such as C(v1.36.3).
    type: str
    default: ''
  prove:
    description:
      - For O(state=taken) and O(state=verified), whether to run a test restore into a private, temporary etcd on this
        node. Its revision, number of keys and hash must match those of the source member when the snapshot was taken.
      - The temporary etcd has the lowest priority, and at most 2 GiB more memory than the snapshot's size. It needs
        free disk space of twice that size and 256 MiB. It leaves nothing behind; after a killed run, the next one
        cleans up.
      - If the test cannot run for lack of binaries, disk space, memory or time, or because the source member's hash
        cannot be read, a new snapshot is still kept. C(proof) in its manifest is then null, and the module fails but
        returns RV(snapshot), RV(manifest) and RV(proof). A snapshot whose data differs from the source, or that etcd
        rejects, is discarded.
      - The test makes the source member read all its keys once.
    type: bool
    default: false
  canary:
    description: For O(prove), a key that the snapshot must contain. Defaults to the first key.
    type: str
    default: ''
  compression:
    description: For O(state=taken), how the file is compressed. V(zstd) needs C(zstd) on the node.
    type: str
    choices: [none, gzip, zstd]
    default: none
  encryption:
    description:
      - For O(state=taken), how the file is encrypted. V(age) uses a recipients file, and V(openssl) a passphrase
        (AES-256-CTR, PBKDF2). The hash in the manifest detects any change to the file. Only V(age) protects against an
        attacker who can change both.
    type: str
    choices: [none, age, openssl]
    default: none
  encryption_file:
    description: File on the node with the age recipients, or with the openssl passphrase on its first line.
    type: path
  recipients_file:
    description:
      - For O(state=taken), a file on the node with age recipients. The manifest then also holds the CAs, the service
        account key and the files that the control plane reads, encrypted for them.
      - If these cannot be added, the snapshot is kept, with a warning.
    type: path
    version_added: 1.2.0
  expect_kubernetes_uid:
    description:
      - For O(state=verified), the UID that the kube-system namespace must have in the snapshot. It identifies the
        cluster.
    type: str
    default: ''
  expect_kubernetes_cas:
    description:
      - For O(state=verified), the SHA-256 of the cluster's CA certificates. One of them must be in the snapshot's
        kube-root-ca.crt ConfigMap.
      - One match is enough, this or O(expect_kubernetes_uid). An API server that started on empty data creates a new
        kube-system under the old CA.
    type: list
    elements: str
    default: []
  expect_revision:
    description: For O(state=verified), the minimum revision of the snapshot.
    type: int
    default: 0
"""

EXAMPLES = r"""
- name: Take a snapshot, and verify it with a test restore
  kubeops.cluster.etcd_snapshot:
    cluster_name: prod
    schedule: daily
    prove: true
  register: taken

- name: Verify the newest snapshot
  kubeops.cluster.etcd_snapshot:
    state: verified

- name: List the snapshots
  kubeops.cluster.etcd_snapshot:
    state: listed

- name: Keep seven daily and four weekly snapshots
  kubeops.cluster.etcd_snapshot:
    state: pruned
    cluster_name: prod
    retention:
      daily: {count: 7}
      weekly: {count: 4, days: 31}
"""

RETURN = r"""
snapshot:
  description: Path of the snapshot taken or verified.
  returned: state is taken (also if the test restore could not run, but not in check mode), verified or stored
  type: str
  sample: /var/lib/kubeops/etcd-snapshots/etcd-prod-20261120T010000Z-daily.db
manifest:
  description: >-
    Content of the snapshot's manifest; empty if a verified snapshot has none. If taken with O(prove), C(['keys'])
    has the source member's C(count) of keys, their C(hash) and its C(compact_revision).
  returned: state is taken (not in check mode), verified or stored
  type: dict
  contains:
    format:
      description: Version of the manifest's format.
      type: int
      sample: 1
    cluster_name:
      description: The value of O(cluster_name).
      type: str
      sample: prod
    cluster_id:
      description: etcd's cluster ID, in decimal.
      type: str
      sample: "6012025715201963436"
    schedule:
      description: The retention class.
      type: str
      sample: daily
    taken_at:
      description: When the snapshot was taken, in UTC.
      type: str
      sample: "2026-11-20T01:00:00+00:00"
    duration_seconds:
      description: How long it took to download and check it.
      type: float
    etcd_version:
      description: Version of the source member.
      type: str
      sample: 3.6.8
    kubernetes_version:
      description: Version of this node's API server (in a trial upgrade, the previous one), or O(kubernetes_version).
      type: str
      sample: v1.36.3
    member:
      description: The source member, like RV(member).
      type: dict
    quorum_lost:
      description: Whether etcd had no quorum.
      type: bool
    revision:
      description: etcd's revision in the snapshot.
      type: int
      sample: 1301
    raft_index:
      description: The last Raft entry that the snapshot includes.
      type: int
    size:
      description: Size in bytes, before compression and encryption.
      type: int
    sha256:
      description: Hash of the database, as in etcd's trailer.
      type: str
    stored:
      description: The file on disk.
      type: dict
      contains:
        compression:
          description: V(none), V(gzip) or V(zstd).
          type: str
        encryption:
          description: V(none), V(age) or V(openssl).
          type: str
        size:
          description: Its size in bytes.
          type: int
        sha256:
          description: Hash of the whole file.
          type: str
    kubernetes_uid:
      description: UID of the kube-system namespace, which identifies the cluster; empty if it is unknown.
      returned: if it was taken with version 1.2.0 or later
      type: str
    encryption_keys:
      description: The keys that an API server needs to read the snapshot's Secrets.
      returned: with encryption at rest
      type: list
      elements: str
    rebuild:
      description: >-
        C(missing) lists why the backup cannot rebuild the cluster, and is empty if it can. C(recipients),
        C(kubernetes_cas) and C(encryption_keys) describe the keys. Only the file has their ciphertext.
      returned: if it was taken with O(recipients_file)
      type: dict
    proof:
      description: Result of the test restore, like RV(proof).
      returned: if it was taken with O(prove)
      type: dict
member:
  description: The member that was chosen, or would be.
  returned: state is taken
  type: dict
  contains:
    id:
      description: Member ID, in decimal.
      type: str
      sample: "6662698563040693991"
    name:
      description: Member name.
      type: str
      sample: cp2
    reason:
      description: Why it was chosen.
      type: str
      sample: the healthy follower with the highest raft index
leader:
  description: Name of the leader; empty without quorum.
  returned: state is taken
  type: str
revision:
  description: The member's revision when it was chosen.
  returned: state is taken
  type: int
  version_added: 1.2.0
quorum_lost:
  description: Whether etcd had no quorum.
  returned: state is taken
  type: bool
voters:
  description: Number of voting members, according to the endpoint that was queried.
  returned: state is taken
  type: int
members:
  description: Names of all members, according to the same endpoint.
  returned: state is taken
  type: list
  elements: str
  sample: [cp1, cp2, cp3]
proof:
  description: >-
    Result of the test restore; V(null) if that of a new snapshot could not run. C(['keys']) is its number of keys.
  returned: O(prove) is true, not in check mode
  type: dict
  contains:
    restore_seconds:
      description: Time until the restored etcd responded (RTO).
      type: float
      sample: 2.6
    data_age_seconds:
      description: Age of its data at that point (RPO); V(null) without a manifest.
      type: float
    seconds:
      description: Duration of the whole test.
      type: float
    version:
      description: Version of the temporary etcd.
      type: str
    revision:
      description: Its revision.
      type: int
    hash:
      description: Its hash of the keys.
      type: int
    compared:
      description: The values that were compared with the source; empty if the manifest does not record them.
      type: list
      elements: str
      sample: [revision, keys, hash]
    canary:
      description: The key that was read; V(null) if the snapshot has no keys.
      type: dict
      contains:
        key:
          description: Name of the key.
          type: str
        mod_revision:
          description: Revision of its last change.
          type: int
        size:
          description: Size of its value in bytes.
          type: int
origin:
  description: Where the snapshot comes from, according to its manifest or file name.
  returned: state is verified
  type: dict
  contains:
    cluster_name:
      description: Name of the cluster; empty if unknown.
      type: str
    taken_at:
      description: In UTC and whole seconds, so that it can be compared with RV(snapshots[].taken_at); empty if unknown.
      type: str
    postdated:
      description: Whether that time is in the future.
      type: bool
verification:
  description: What was read from the snapshot itself.
  returned: state is verified, or stored and the snapshot is not packed
  type: dict
  contains:
    proven_by:
      description: V(trailer), V(manifest) if the trailing hash is missing, or V(pages) if O(without_hash) accepted the
        file.
      type: str
    size:
      description: Size in bytes, including the trailing hash.
      type: int
    sha256:
      description: Hash of the database.
      type: str
    revision:
      description: etcd's revision.
      type: int
    raft_index:
      description: The last Raft entry that the snapshot includes.
      type: int
    members:
      description: Member names by hexadecimal ID.
      type: dict
      sample: {5c76a90ae78bcee7: cp2}
    kubernetes_uid:
      description: UID of the kube-system namespace; empty if the data is not from Kubernetes.
      type: str
    kubernetes_cas:
      description: SHA-256 of each of the cluster's CA certificates.
      type: list
      elements: str
    encryption_keys:
      description: The keys that its Secrets are encrypted with.
      type: list
      elements: str
snapshots:
  description: Snapshots in the directory, oldest first.
  returned: state is listed or pruned
  type: list
  elements: dict
  contains:
    path:
      description: The file.
      type: str
    schedule:
      description: Its retention class.
      type: str
    taken_at:
      description: When it was taken, in UTC.
      type: str
    age_seconds:
      description: Its age.
      type: int
    postdated:
      description: Whether it is dated in the future.
      type: bool
    size:
      description: Size of the file in bytes.
      type: int
    condition:
      description: V(complete), V(no manifest) or V(size differs).
      type: str
    manifest:
      description: Its manifest, like RV(manifest); V(null) if that is missing or unreadable.
      type: dict
pruned:
  description: What was removed, or would be.
  returned: state is pruned
  type: list
  elements: dict
  contains:
    path:
      description: The file.
      type: str
    reason:
      description: Why it is not kept.
      type: str
      sample: more than 7 daily snapshots
"""

from collections.abc import Mapping
from contextlib import AbstractContextManager, nullcontext
from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock
from ..module_utils._core.errors import KubeopsError, Refusal
from ..module_utils._core.forms import CLUSTER_NAME
from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._etcd import argspec, identity, retention, sealed, snapshot, snapshot_store, stored_snapshot
from ..module_utils._etcd.choice import Choice
from ..module_utils._etcd.packing import COMPRESSIONS, ENCRYPTIONS
from ..module_utils._etcd.prove import prove
from ..module_utils._operations.rebuild import backup, keys


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            **argspec.CONNECTION,
            **argspec.PROGRAMS,
            **argspec.UNPACKING,
            "without_hash": {"type": "bool", "default": False},
            "prove": {"type": "bool", "default": False},
            "canary": {"type": "str", "default": ""},
            "compression": {"type": "str", "choices": list(COMPRESSIONS), "default": "none"},
            "encryption": {"type": "str", "choices": list(ENCRYPTIONS), "default": "none"},
            "encryption_file": {"type": "path", "no_log": False},
            "recipients_file": {"type": "path"},
            "state": {"type": "str", "choices": list(STATES), "default": "taken"},
            "directory": {"type": "path", "default": "/var/lib/kubeops/etcd-snapshots"},
            "path": {"type": "path"},
            "cluster_name": {"type": "str", "default": "kubernetes"},
            "schedule": {"type": "str", "choices": list(retention.CLASSES), "default": "manual"},
            "member": {"type": "str", "default": ""},
            "lock_timeout": {"type": "int", "default": 4500},
            "kubernetes_version": {"type": "str", "default": ""},
            "retention": argspec.RETENTION,
            "expect_kubernetes_uid": {"type": "str", "default": ""},
            "expect_kubernetes_cas": {"type": "list", "elements": "str", "default": []},
            "expect_revision": {"type": "int", "default": 0},
        },
        supports_check_mode=True,
    )
    run_module(module, lambda given: STATES[given.params["state"]](given))


def _require_name(name: str) -> None:
    """Retention would take an empty name for any cluster."""
    if not CLUSTER_NAME.fullmatch(name):
        problem = "has characters that are not allowed in snapshot file names" if name else "is empty"
        fix = "use letters, digits, '.', '_' and '-'"
        raise Refusal(f"cluster_name {problem}", seen=f"cluster_name={name}", fix=fix, rule="cluster_name")


def taken(module: AnsibleModule) -> dict[str, Any]:
    """Choose a member and take a snapshot from it."""
    options = module.params
    _require_name(options["cluster_name"])
    runner = Runner(module)
    request = snapshot_store.Request.of(options, keys.completion(runner, options["recipients_file"]))
    source, packer = argspec.source(options, runner), argspec.packer(options, runner)
    turn: AbstractContextManager[None] = nullcontext()
    if not module.check_mode:
        turn = snapshot_store.turn(request.directory, options["lock_timeout"])
    with turn, snapshot_store.reachable(argspec.gateways(options), source) as gateways:
        gateway, chosen = snapshot_store.choose(gateways, request.member)
        result = _chosen(chosen)
        if not module.check_mode:
            result["snapshot"], result["manifest"] = snapshot_store.take(gateway, chosen, request, source, packer)
            result.update({"proof": result["manifest"]["proof"]} if request.prove else {})
            missing = result["manifest"].get(sealed.FIELD, {}).get("missing", ())
            result["warnings"] += [f"this backup cannot rebuild the cluster: {reason}" for reason in missing]
    return result


def _chosen(chosen: Choice) -> dict[str, Any]:
    warnings = chosen.split_brain_warnings
    if chosen.quorum_lost:
        warnings.append("etcd has lost quorum; a new snapshot may lack writes that its member did not receive")
    return {"changed": True, **backup.described(chosen), "warnings": warnings}


def verified(module: AnsibleModule) -> dict[str, Any]:
    """Verify a whole snapshot, and compare it with the expected cluster and revision."""
    options, runner = module.params, Runner(module)
    path = options["path"] or _newest(options["directory"])
    manifest = sealed.shown(snapshot.read_manifest(path) or {})
    with stored_snapshot.opened(path, argspec.unpacker(options, runner), without_hash=options["without_hash"]) as (
        plain,
        facts,
    ):
        _refuse_other_cluster(path, facts, options)
        _refuse_older(path, facts, options["expect_revision"])
        result = {"changed": False, "snapshot": path, "manifest": manifest, "verification": facts.as_dict()}
        result["origin"] = snapshot_store.origin(path, manifest, clock.now())
        if options["prove"] and not module.check_mode:
            hashed, source = facts.proven_by == "trailer", argspec.source(options, runner)
            result["proof"] = prove(plain, facts.revision, manifest, source, options["canary"], hashed=hashed)
    return result


def stored(module: AnsibleModule) -> dict[str, Any]:
    """Verify a stored snapshot without a key."""
    path = module.params["path"] or _newest(module.params["directory"])
    facts = stored_snapshot.check(path)
    snapshot.settle(path)
    extra = {"verification": facts.as_dict()} if facts else {}
    return {"changed": False, "snapshot": path, "manifest": sealed.shown(snapshot.read_manifest(path) or {}), **extra}


def _refuse_other_cluster(path: str, facts: snapshot.Facts, wanted: Mapping[str, Any]) -> None:
    uid, cas = wanted["expect_kubernetes_uid"], tuple(wanted["expect_kubernetes_cas"])
    if not identity.is_same(uid, cas, facts.kubernetes_uid, facts.kubernetes_cas):
        raise Refusal(
            f"{path} is a snapshot of another cluster",
            seen=f"kube-system UID {facts.kubernetes_uid or 'not found'}, "
            f"CA {', '.join(facts.kubernetes_cas) or 'not found'}",
            fix=f"use a snapshot of the cluster with UID {uid or 'unknown'} or CA {', '.join(cas) or 'unknown'}",
            rule="another_cluster",
        )


def _refuse_older(path: str, facts: snapshot.Facts, revision: int) -> None:
    if facts.revision < revision:
        raise Refusal(
            f"{path} is too old",
            seen=f"revision {facts.revision}, expected {revision} or newer",
            fix="use a newer snapshot, or lower expect_revision",
            rule="too_old",
        )


def listed(module: AnsibleModule) -> dict[str, Any]:
    """List the directory."""
    return {"changed": False, "snapshots": snapshot_store.listed(module.params["directory"])}


def pruned(module: AnsibleModule) -> dict[str, Any]:
    """Remove what the retention does not keep."""
    directory, cluster_name = module.params["directory"], module.params["cluster_name"]
    _require_name(cluster_name)
    select = snapshot_store.surplus if module.check_mode else snapshot_store.prune
    surplus = select(directory, cluster_name, retention.rules(module.params["retention"]))
    gone = {entry.path for entry, __ in surplus}
    return {
        "changed": bool(surplus),
        "pruned": [{"path": entry.path, "reason": reason} for entry, reason in surplus],
        "snapshots": [described for described in snapshot_store.listed(directory) if described["path"] not in gone],
        "warnings": [snapshot_store.warning(entry.path) for entry in snapshot_store.dated(directory, cluster_name)[1]],
    }


def _newest(directory: str) -> str:
    dated, postdated = snapshot_store.dated(directory)
    if not (dated or postdated):
        raise KubeopsError(f"there is no snapshot in {directory}", fix="take a snapshot, or set path")
    return (dated or postdated)[-1].path


STATES = {"taken": taken, "verified": verified, "stored": stored, "listed": listed, "pruned": pruned}

if __name__ == "__main__":
    main()
