# SPDX-License-Identifier: GPL-3.0-or-later
"""Which member a host's timer takes its snapshot from, and what happens to the snapshot."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager, nullcontext
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import snapshot_store
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.choice import Choice, Status
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.model import Member
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rebuild import backup, program


@pytest.mark.parametrize(
    ("own_leads", "best", "lost", "taken"),
    [
        (False, "m2", False, "m1"),
        (True, "m2", False, "m1"),
        (True, "m1", False, "m1"),
        (True, "m2", True, "m1"),
        (None, "m2", True, "m2"),
    ],
)
def test_every_host_takes_its_own(
    monkeypatch: pytest.MonkeyPatch, own_leads: bool | None, best: str, lost: bool, taken: str
) -> None:
    """own_leads: None where the member of this host does not answer."""

    def choose(_gateways: object, wanted: str) -> tuple[str, Choice]:
        if wanted and own_leads is None:
            raise Refusal("etcd member m1 did not answer")
        name = wanted or best
        leader = "m1" if own_leads else ""
        return name, Choice(Status(Member(name, name, (), ()), leader=leader), "any", quorum_lost=lost)

    monkeypatch.setattr(snapshot_store, "choose", choose)
    found = backup.choose([], "m1")
    assert found[0] == taken and found[1].quorum_lost is lost
    assert (found[1].reason == "the member of this host") is (own_leads is not None)


MANIFEST = {
    "cluster_name": "prod", "taken_at": "2026-11-20T01:00:00+00:00", "duration_seconds": 1.0, "size": 4128,
    "revision": 7, "member": {"name": "m1", "reason": "the member of this host"},
}  # fmt: skip
SETTINGS = {
    "cluster_name": "prod", "directory": "/s", "member": "m1", "metric_directory": "/m", "retention": {}, "image": "",
    "host": "cp1", "schedule": "hourly", "prove": True, "canary": "", "kubernetes_version": "", "compression": "none",
    "encryption": "none", "encryption_file": "", "recipients": ["age1"], "external": False, "targets": [{}],
}  # fmt: skip
UNPROVEN = snapshot_store.UnprovenError("not proven", details={"snapshot": "/s/a.db", "manifest": MANIFEST})
LOST = OSError("read-only file system")


@pytest.mark.parametrize(
    ("failing", "success"),
    [
        ({}, True),
        ({"prune": LOST}, True),
        ({"prune": KubeopsError("cannot be removed")}, True),
        ({"ship": KubeopsError("did not get there")}, False),
        ({"take": UNPROVEN}, False),
        ({"tell": LOST}, True),
        ({"take": UNPROVEN, "prune": LOST, "ship": KubeopsError("did not get there"), "tell": LOST}, False),
    ],
)
def test_no_step_depends_on_another_and_all_that_failed_is_told(
    monkeypatch: pytest.MonkeyPatch, failing: dict[str, Exception], success: bool
) -> None:
    done: list[str] = []

    def step(name: str, result: object = None) -> Callable[..., Any]:
        def take_it(*_arguments: object, **_options: object) -> object:
            done.append(name)
            if name in failing:
                raise failing[name]
            return result

        return take_it

    def tell(_directory: str, outcome: backup.Outcome) -> None:
        step("tell")()
        done.append(f"success={not outcome.failures}")

    @contextmanager
    def held(name: str) -> Iterator[None]:
        done.append(f"{name} begins")
        yield
        done.append(f"{name} ends")

    monkeypatch.setattr(backup.argspec, "source", lambda *_: None)
    monkeypatch.setattr(backup.export, "exported", lambda path, *_: nullcontext(path))
    monkeypatch.setattr(backup, "places", lambda *_: [])
    monkeypatch.setattr(backup.disk_space, "headroom", lambda *_: 0)
    monkeypatch.setattr(backup.disk_space, "prune_early", lambda *_: [])
    monkeypatch.setattr(backup.argspec, "gateways", lambda *_: [])
    monkeypatch.setattr(snapshot_store, "turn", lambda *_: held("turn"))
    monkeypatch.setattr(snapshot_store, "reachable", lambda *_: held("reach"))
    chosen = Choice(Status(Member("1", "m1", (), ())), "any", quorum_lost=False)
    monkeypatch.setattr(backup, "choose", step("choose", ({}, chosen)))
    monkeypatch.setattr(snapshot_store, "take", step("take", ("/s/a.db", MANIFEST)))
    monkeypatch.setattr(snapshot_store, "prune", step("prune"))
    monkeypatch.setattr(backup.ship, "ship", step("ship", [{}]))
    monkeypatch.setattr(backup, "_write_metrics", tell)
    monkeypatch.setattr(
        snapshot_store, "dated", lambda *_: ([], snapshot_store.named(["/s/etcd-prod-20271120T010000Z-hourly.db"]))
    )
    if failing:
        with pytest.raises(KubeopsError) as raised:
            program.scheduled(SETTINGS, None)
        assert all(str(error) in str(raised.value) for error in failing.values())
    else:
        line, warning = program.scheduled(SETTINGS, None).splitlines()
        assert "uploaded to 1 target" in line and "hourly.db is dated in the future" in warning
    # The members are queried after the other run has finished, and uploads do not block other runs.
    taken = ["turn begins", "reach begins", "choose", "prune", "take", "reach ends", "turn ends"]
    assert done == [*taken, "prune", "ship", "tell", *([f"success={success}"] if "tell" not in failing else [])]
