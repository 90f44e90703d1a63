# SPDX-License-Identifier: GPL-3.0-or-later
"""The order of calls to a node and its cluster: nothing is stopped or removed before both checks pass."""

from __future__ import annotations

from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
from ansible import constants
from ansible.plugins.action import ActionBase
from ansible_collections.kubeops.cluster.plugins.action import kubeadm_join
from ansible_collections.kubeops.cluster.plugins.action.kubeadm_join import ActionModule
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import observed
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.turns import Turns

NODE = {"node": True, "etcd_member": False}
NEITHER = {"node": False, "etcd_member": False}
OBSERVED = {"changed": True, "needs_control_plane": True}
REFUSED = {"failed": True, "msg": "no", "rule": "etcd_quorum", "changed": False}
FORGETTING = ["grant", "prepare", "forget", "join", "revoke"]


class Recorded(ActionModule):
    """The action, with the answers of the machines given."""

    def __init__(self, forget: str, known: dict[str, bool], refuses: str, check_mode: bool) -> None:
        arguments = {"role": "control_plane", "node": {"name": "cp3", "ip": "192.0.2.3"}}
        self._task = cast(Any, SimpleNamespace(args=arguments, check_mode=check_mode))
        self._control_planes = cast(Any, SimpleNamespace(run=self._token))
        self.observed = {**OBSERVED, "forget": forget}
        self.known = known
        self.refuses = refuses
        self.asked: list[str] = []
        self.secrets: list[str] = []

    def _token(self, _module: str, arguments: dict[str, Any], patience: float = 0) -> tuple[str, dict[str, Any]]:
        self.secrets += [arguments["token"], arguments["certificate_key"]]
        asked = {"present": "grant", "forgotten": "forget", "absent": "revoke"}[arguments["state"]]
        return "cp1", self._answer(asked, {"changed": True, "known": self.known, "server_version": "v1.36.3"})

    def _join(self, variables: dict[str, Any], more: dict[str, Any]) -> dict[str, Any]:
        assert more["server_version"] == "v1.36.3", "the node compares its programs with it before any change"
        return self._answer("prepare" if more.get("prepare") else "join", {"changed": True})

    def _answer(self, asked: str, well: dict[str, Any]) -> dict[str, Any]:
        self.asked.append(asked)
        return dict(REFUSED if asked == self.refuses else well)


@pytest.mark.parametrize(
    ("forget", "known", "refuses", "check_mode", "asked", "changed"),
    [
        pytest.param("nothing", NEITHER, "", False, ["grant", "join", "revoke"], True, id="a bare node"),
        pytest.param("node", NODE, "", False, FORGETTING, True, id="resume"),
        pytest.param("member", NODE, "", False, FORGETTING, True, id="reset"),
        pytest.param("member", NEITHER, "", False, ["grant", "join", "revoke"], True, id="reset, nothing to forget"),
        pytest.param("member", NODE, "grant", False, ["grant"], False, id="the cluster refuses"),
        pytest.param("member", NODE, "prepare", False, ["grant", "prepare", "revoke"], False, id="the node refuses"),
        pytest.param(
            "member", NODE, "forget", False, ["grant", "prepare", "forget", "revoke"], True, id="refused later"
        ),
        pytest.param("member", NODE, "", True, ["grant", "join"], True, id="check mode"),
        pytest.param("member", NODE, "grant", True, ["grant"], False, id="check mode, the cluster refuses"),
    ],
)
def test_order(
    forget: str, known: dict[str, bool], refuses: str, check_mode: bool, asked: list[str], changed: bool
) -> None:
    action = Recorded(forget, known, refuses, check_mode)
    result = action._join_with_credentials({}, action.observed)
    assert action.asked == asked
    assert result["changed"] is changed
    assert result.get("failed", False) is bool(refuses)
    assert not any(secret in str(result) for secret in action.secrets)


@pytest.mark.parametrize(
    ("state", "on_partial", "check_mode", "new"),
    [
        ("absent", "fail", False, True),
        ("absent", "reset", False, False),
        ("absent", "fail", True, False),
        ("partial", "fail", False, False),
        (None, "fail", False, False),
    ],
)
def test_only_a_new_node_gets_credentials_without_a_first_look(state, on_partial, check_mode, new) -> None:
    action = Recorded("nothing", NEITHER, "", check_mode)
    action._task.args["on_partial"] = on_partial
    facts = {observed.FACT: observed.stamped({"kubernetes": {"state": state}})} if state else {}
    assert action._is_new({"ansible_facts": facts}) is new


class Waiting(Recorded):
    """The last of three that join. cp2 never gets its vote, and ends its task after so many questions."""

    def __init__(self, directory: Path, questions: int, check_mode: bool = False, elsewhere: bool = False) -> None:
        super().__init__("nothing", NEITHER, "", check_mode)
        self._task.args["after"] = [{"host": name, "name": name, "address": name} for name in ("cp1", "cp2")]
        self._turns = Turns(directory / "turns")
        self._turns.begin("cp1")
        if not elsewhere:
            self._turns.begin("cp2")
        self.questions = questions
        self.unhelpful: dict[str, Any] = {"changed": False, "waits_for": ["cp2"]}
        self.awaited: list[list[str]] = []

    def _token(self, _module: str, arguments: dict[str, Any], patience: float = 0) -> tuple[str, dict[str, Any]]:
        if arguments["state"] == "absent":
            self.owner = arguments["certificates_owner"]
            return super()._token(_module, arguments)
        self.awaited.append([node["name"] for node in arguments["after"]])
        if len(self.awaited) == self.questions:
            self._turns.end("cp2")
        if "cp2" in self.awaited[-1]:
            return "cp0", self.unhelpful
        return "cp0", {**super()._token(_module, arguments)[1], "certificates_owner": "its own"}


@pytest.mark.parametrize("silent", [False, True], ids=["it has no vote", "no API server answers meanwhile"])
def test_one_is_waited_for_until_it_has_ended(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, silent: bool) -> None:
    monkeypatch.setattr(kubeadm_join, "PAUSE_SECONDS", 0.0)
    action = Waiting(tmp_path, questions=2)
    if silent:
        action.unhelpful = {"failed": True, "msg": "nobody", "rule": "no_healthy_control_plane"}
    assert action._join_with_credentials({}, action.observed)["changed"]
    assert action.awaited == [["cp1", "cp2"], ["cp1", "cp2"], ["cp1"]]
    assert (action.asked, action.owner) == (["grant", "join", "revoke"], "its own")


def test_one_that_runs_other_tasks_is_not_waited_for(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Ansible keeps a host in the batch that a rescue has taken out of the role."""
    monkeypatch.setattr(kubeadm_join, "BEGIN_SECONDS", 0.0)
    action = Waiting(tmp_path, questions=0, elsewhere=True)
    assert action._join_with_credentials({}, action.observed)["changed"]
    assert action.awaited == [["cp1"]]


def test_a_check_run_waits_for_nobody(tmp_path: Path) -> None:
    action = Waiting(tmp_path, questions=0, check_mode=True)
    action._join_with_credentials({}, action.observed)
    assert action.awaited == [[]]


def test_a_turn_that_never_comes_is_an_error(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(kubeadm_join, "TURN_SECONDS", 0.0)
    action = Waiting(tmp_path, questions=0)
    result = action._join_with_credentials({}, action.observed)
    assert (result["failed"], result["changed"], action.asked) == (True, False, [])
    assert "not yet voting etcd members: cp2" in result["msg"]


def test_a_host_that_is_lost_has_ended_its_turn(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def unreachable(*_arguments: object) -> None:
        raise ConnectionError

    monkeypatch.setattr(ActionBase, "run", lambda *_: {})
    monkeypatch.setattr(constants, "DEFAULT_LOCAL_TMP", str(tmp_path))
    monkeypatch.setattr(Recorded, "_join", unreachable)
    action = Recorded("nothing", NEITHER, "", check_mode=False)
    action._task._uuid = "this task"
    with pytest.raises(ConnectionError):
        action.run(None, {"inventory_hostname": "cp3", "groups": {}})
    turns, later = Turns.of(action._task), Turns.of(cast(Any, SimpleNamespace(_uuid="another task")))
    assert (turns.begun("cp3"), turns.running("cp3")) == (True, False)
    assert not turns.begun("cp2") and not later.begun("cp3")
