# SPDX-License-Identifier: GPL-3.0-or-later
"""Whatever step a run is interrupted at, every API server can read every Secret, and the next run finishes."""

from __future__ import annotations

import itertools
from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timezone
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.encryption import encrypt_secrets, keys
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.encryption.keys import Cluster, Node, Snapshot
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import etcd_restore
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

PLAIN, KEY1 = "identity", "secretbox:key1"
OLD, FRESH = "secretbox:key-20260101T000000Z-aaaa", "secretbox:key-20261201T000000Z-bbbb"
JUNE = datetime(2026, 6, 1, tzinfo=timezone.utc)


def cluster(*files: Sequence[str], secrets: Sequence[str] = (), **more: Any) -> Cluster:
    nodes = [Node(f"cp{at}", f"cp{at}", enabled=bool(own), keys=tuple(own)) for at, own in enumerate(files)]
    given = {"recorded": all(files), "secrets": dict.fromkeys(secrets or files[0][:1] or [PLAIN], 1), **more}
    return Cluster(nodes, [node.name for node in nodes], **given)


def after(before: Cluster, step: keys.KeyChange) -> Cluster:
    """Clients write through every API server between two steps."""
    if step.stage == keys.RECORD:
        return replace(before, recorded=True)
    if step.stage == keys.REWRITE:
        return replace(before, secrets=dict.fromkeys(before.writers, 1))
    own = tuple(FRESH if key == keys.NEW else key for key in step.keys)
    nodes = [
        replace(one, enabled=True, loaded=True, keys=own) if one.host == step.host else one for one in before.nodes
    ]
    return replace(before, nodes=nodes, secrets=dict.fromkeys({*before.secrets, *(one.active[0] for one in nodes)}, 1))


STARTS = {
    "plain text": cluster([], [], []),
    "one node": cluster([]),
    "a key without a date": cluster(*[[KEY1, PLAIN]] * 3),
    "a second rotation": cluster(*[[OLD, KEY1, PLAIN]] * 3),
    "no identity provider": cluster(*[["aescbc:mine"]] * 3),
    "a restored snapshot": cluster(*[[OLD, KEY1, PLAIN]] * 3, secrets=[KEY1, PLAIN], recorded=False),
}


@pytest.mark.parametrize(("start", "kept", "pick"), [*itertools.product(STARTS, (None, (), (KEY1,)), (0, -1))])
def test_every_secret_stays_readable(start: str, kept: Sequence[str] | None, pick: int) -> None:
    """Each step is planned from scratch, as after a kill. pick: the order of hosts does not matter."""
    now = STARTS[start]
    predicted, done = len(keys.plan(now, JUNE, kept)), 0
    while steps := keys.plan(now, JUNE, kept):
        now, done = after(now, [step for step in steps if step.stage == steps[0].stage][pick]), done + 1
        assert all({*now.secrets} <= {*node.active} for node in now.nodes), now
        assert now.recorded or FRESH not in now.secrets
        assert done <= predicted
    assert (done, now.writers, {*now.secrets}) == (predicted, {FRESH}, {FRESH})
    stay = {key for key in STARTS[start].keys if kept is None or key in (*kept, PLAIN)}
    assert [{*node.keys} for node in now.nodes] == [{FRESH, *stay}] * len(now.nodes)


@pytest.mark.parametrize(
    ("found", "wanted"),
    [
        (cluster([KEY1, PLAIN, FRESH], [KEY1, PLAIN]), FRESH),
        (cluster([FRESH, OLD, PLAIN], [OLD, PLAIN, FRESH]), FRESH),
        (cluster([KEY1, PLAIN]), KEY1),
        (cluster(["secretbox:manual", OLD, PLAIN]), "secretbox:manual"),
        (cluster([KEY1, "aescbc:b"], ["aescbc:b", KEY1]), keys.NEW),
    ],
)
def test_without_a_date_a_rotation_is_continued_but_not_begun(found: Cluster, wanted: str) -> None:
    assert keys.target(found) == wanted


def test_a_file_without_the_flag_does_not_encrypt_at_the_first_restart() -> None:
    nodes = [Node(name, name, keys=(KEY1, PLAIN)) for name in ("a", "b")]
    first = keys.plan(Cluster(nodes, ["a", "b"], secrets={PLAIN: 1}))[0]
    assert first.keys == (PLAIN, KEY1, keys.NEW)


def changed(found: Cluster, *at: int, **fields: Any) -> Cluster:
    return replace(found, nodes=[replace(node, **fields) if n in at else node for n, node in enumerate(found.nodes)])


def test_a_restart_that_was_interrupted_comes_first() -> None:
    found = changed(cluster([OLD, PLAIN, FRESH], [FRESH, OLD, PLAIN]), 1, loaded=False)
    assert [(step.stage, step.host) for step in keys.plan(found)][:2] == [("add", "cp1"), ("switch", "cp0")]


HEALTHY = cluster([KEY1], [KEY1])


@pytest.mark.parametrize(
    ("found", "rule"),
    [
        (replace(HEALTHY, control_planes=["cp0", "cp1", "cp2"]), "encryption_control_planes"),
        (replace(HEALTHY, control_planes=["cp0"]), "encryption_control_planes"),
        (replace(HEALTHY, addresses=["10.0.0.9"]), "encryption_control_planes"),
        (replace(HEALTHY, secrets={OLD: 2}), "encryption_key_missing"),
        (changed(changed(HEALTHY, 0, fingerprints={KEY1: "a"}), 1, fingerprints={KEY1: "b"}), "encryption_keys_differ"),
        (changed(HEALTHY, 0, 1, keys=(FRESH, KEY1), loaded=False), "encryption_not_loaded"),
        (changed(HEALTHY, 0, keys=(FRESH, KEY1), loaded=False), "encryption_not_loaded"),
    ],
)
def test_refusals(found: Cluster, rule: str) -> None:
    with pytest.raises(Refusal) as refused:
        keys.plan(found)
    assert refused.value.rule == rule


def test_a_snapshot_that_lists_no_keys_needs_all_older_ones() -> None:
    assert [Snapshot("s", JUNE).needs(key) for key in (KEY1, OLD, FRESH)] == [True, True, False]
    assert [Snapshot("s", JUNE, [OLD]).needs(key) for key in (KEY1, OLD, FRESH)] == [False, True, False]


def test_the_date() -> None:
    for given in ("2026-06-01", JUNE.date(), JUNE, "2026-06-01T02:00:00.5+02:00", " 2026-06-01T00:00:00Z"):
        assert encrypt_secrets.created_before(given, JUNE) == JUNE
    for given, words in (("2026-06-02", "in the future"), ("yesterday", "not a valid date")):
        with pytest.raises(Refusal, match=words):
            encrypt_secrets.created_before(given, JUNE)


@pytest.mark.parametrize(
    ("needed", "has", "check", "refused"),
    [
        ([OLD], [FRESH, PLAIN], True, True),
        ([OLD], [PLAIN], True, True),
        ([OLD], [FRESH, PLAIN], False, False),
        ([OLD], [FRESH, OLD], True, False),
        ([OLD], None, True, False),
        (["kms:vault"], [PLAIN], True, False),
    ],
)
def test_a_restore_needs_the_keys(needed: list[str], has: list[str] | None, check: bool, refused: bool) -> None:
    disks: dict[str, Any] = {"cp1": {"encryption_keys": needed}, "cp2": {"encryption_keys": has}}
    verified = {"verification": {"encryption_keys": needed}}
    variables = {"groups": {"control_plane": list(disks)}, "etcd_restore_encryption_keys": check}
    if refused:
        with pytest.raises(Refusal, match=f"Seen: cp2 lacks {OLD}"):
            etcd_restore.refuse_missing_keys(Host(variables), verified, disks)
    else:
        etcd_restore.refuse_missing_keys(Host(variables), verified, disks)
