# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""When a member that was restarted is back, and what happens where it does not come back."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Plan, Step
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.model import Member
from ansible_collections.kubeops.cluster.plugins.module_utils._host.files.model import FileRequest
from ansible_collections.kubeops.cluster.plugins.module_utils._host.files.transaction import Transaction
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.etcd_instance import act, plan
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.etcd_instance.act import Host
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.etcd_instance.daemon import EtcdExitedError

GOOD, BAD = "ETCD_QUOTA_BACKEND_BYTES=8000000000\n", "ETCD_QUOTA_BACKEND_BYTES=8GB\n"


def host(cluster: object, daemon: object = None, folder: Path = Path("/none"), wanted: str = "") -> Host:
    files = [FileRequest(str(folder / "etcd.env"), wanted, backup=False)] if wanted else []
    return Host(
        cast(Any, cluster), cast(Any, daemon), Transaction(Runner(Programs()), files),
        "e3", "https://e3:2379", "https://e3:2380", str(folder), timeout=0.0,
    )  # fmt: skip


@pytest.mark.parametrize(
    ("leader", "errors", "back"),
    [
        ("1", (), True),
        ("0", (), False),
        ("1", ("etcdserver: no leader",), False),
        ("1", ("memberID:3 alarm:CORRUPT ",), False),
        # A restart lifts no alarm.
        ("1", ("memberID:3 alarm:NOSPACE ", "memberID:1 alarm:NOSPACE "), True),
    ],
)
def test_a_member_is_back_once_it_votes(leader: str, errors: tuple[str, ...], back: bool) -> None:
    status = {"header": {"member_id": "3"}, "leader": leader, "errors": errors}
    cluster = SimpleNamespace(status=lambda _url: status)
    assert host(cluster)._leads_or_follows() is back


@dataclass
class Etcd:
    """Runs with settings that it understands."""

    settings: Path
    starts: list[str] = field(default_factory=list)
    fails_on: str = BAD
    failure: KubeopsError = field(default_factory=lambda: EtcdExitedError("systemctl restart etcd.service failed"))

    def active(self) -> bool:
        return True

    def lacks(self) -> str:
        return ""

    def unsettled(self) -> str:
        return ""

    def restart(self) -> None:
        self.starts.append(self.settings.read_text())
        if self.starts[-1] == self.fails_on:
            raise self.failure

    def status(self, _url: str) -> dict[str, object]:
        return {"header": {"member_id": "3"}, "leader": "1"}

    def members(self) -> tuple[None, str]:
        return None, "not asked"

    def at(self, _url: str) -> Etcd:
        return self

    def alarms(self) -> list[tuple[str, str]]:
        return []


@pytest.fixture
def restarted(tmp_path: Path) -> Callable[[str, str, str], tuple[Etcd, str]]:
    """(earlier settings, wanted ones, those that etcd fails on) -> etcd after a restart, and the error."""

    def restart(earlier: str, wanted: str, fails_on: str) -> tuple[Etcd, str]:
        (tmp_path / "member" / "wal").mkdir(parents=True)
        (tmp_path / "member" / "wal" / "0.wal").touch()
        etcd = Etcd(tmp_path / "etcd.env", fails_on=fails_on)
        if earlier:
            etcd.settings.write_text(earlier)
        member = host(etcd, etcd, tmp_path, wanted)
        changes, seen = member.observe()
        assert (len(changes.steps), seen.stale) == (1, "its binary, unit or settings changed")
        try:
            member.carry_out(Plan((Step(plan.RESTART, "e3", seen.stale),)), changes)
        except KubeopsError as error:
            return etcd, error.what
        return etcd, ""

    return restart


def test_settings_are_written_for_the_restart(restarted: Callable[[str, str, str], tuple[Etcd, str]]) -> None:
    etcd, error = restarted(GOOD, "ETCD_SNAPSHOT_COUNT=20000\n", BAD)
    assert (etcd.starts, error) == (["ETCD_SNAPSHOT_COUNT=20000\n"], "")


def test_settings_that_etcd_does_not_start_with_are_put_back(
    restarted: Callable[[str, str, str], tuple[Etcd, str]],
) -> None:
    etcd, error = restarted(GOOD, BAD, BAD)
    assert etcd.starts == [BAD, GOOD]
    assert error.endswith("failed; its previous files were restored, and it is running again")


@pytest.mark.parametrize(
    ("steps", "failure"),
    [
        ([plan.RESTART], KubeopsError("systemctl restart did not end within 180 s")),
        # It moved, and the others know it where it is now.
        ([plan.ANNOUNCE, plan.RESTART], EtcdExitedError("systemctl restart etcd.service failed")),
    ],
    ids=["only slow", "joins anew"],
)
def test_settings_stay_where_etcd_may_yet_come_up_or_is_another_member(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, steps: list[str], failure: KubeopsError
) -> None:
    (tmp_path / "member" / "wal").mkdir(parents=True)
    (tmp_path / "member" / "wal" / "0.wal").touch()
    etcd = Etcd(tmp_path / "etcd.env", failure=failure)
    etcd.settings.write_text(GOOD)
    member = host(etcd, etcd, tmp_path, BAD)
    monkeypatch.setattr(Host, "_announced", lambda _host: True)
    changes, _seen = member.observe()
    with pytest.raises(KubeopsError) as raised:
        member.carry_out(Plan(tuple(Step(action, "e3", "") for action in steps)), changes)
    assert (raised.value, etcd.starts, etcd.settings.read_text()) == (failure, [BAD], BAD)


def test_without_earlier_settings_the_new_ones_stay(restarted: Callable[[str, str, str], tuple[Etcd, str]]) -> None:
    etcd, error = restarted("", BAD, BAD)
    assert (etcd.starts, etcd.settings.read_text()) == ([BAD], BAD)
    assert error == "systemctl restart etcd.service failed"


@pytest.mark.parametrize(
    ("healthy", "stale"),
    [
        ((True,), ""),
        ((True, True, True), "it would begin anew"),
        # Only a whole cluster spares one.
        ((True, True, False), ""),
    ],
)
def test_a_member_is_settled_once_it_has_others(
    monkeypatch: pytest.MonkeyPatch, healthy: tuple[bool, ...], stale: str
) -> None:
    monkeypatch.setattr(act, "HEALTHY_SECONDS", 0.0)
    members = tuple(Member(str(number), f"cp{number}", (), (), healthy=well) for number, well in enumerate(healthy))
    cluster = SimpleNamespace(members=lambda: (members, ""))
    daemon = SimpleNamespace(active=lambda: True, lacks=lambda: "", unsettled=lambda: "it would begin anew")
    assert host(cluster, daemon).observe()[1].stale == stale
