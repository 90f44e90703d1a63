# SPDX-License-Identifier: GPL-3.0-or-later
"""Programs that do not start: scripts in the place of etcd and the API server."""

from __future__ import annotations

import json
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Serving
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rehearsal import copy, trial

SLOW = "F1223 06:16:13.0 1 hooks.go:204] PostStartHook failed: timed out waiting for the condition\n"
COPY = copy.Copy("v1.36.3", "3.6.8", (), (), (), "", "")


class Programs:
    """Each start ends at once with the next of these logs; an empty one goes on running."""

    def __init__(self, *logs: str) -> None:
        self.logs, self.started, self.environments = list(logs), [], []

    @contextmanager
    def serving(self, argv: Sequence[str], log: str, _directory: str, env: object) -> Iterator[Serving]:
        self.environments.append(env)
        self.started.append([word for word in argv if word.startswith("--")])
        said = self.logs.pop(0)
        Path(log).write_text(said)
        yield Serving(lambda: 1 if said else None)


@pytest.fixture
def started(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Any:
    monkeypatch.setattr(trial.Trial, "_limited", lambda _, words: list(words))

    def start(runner: Any, *flags: str) -> tuple[bool, list[str]]:
        one = trial.Trial(tmp_path, runner, 2000, COPY)
        with ExitStack() as held:
            ready = one._start(held, copy.API_SERVER, flags, lambda: not runner.logs)
        return ready, [finding.rule for finding in one.findings]

    return start


def test_it_is_started_without_what_it_does_not_take(started: Any) -> None:
    runner = Programs("Error: unknown flag: --old\n", "unrecognized feature gate: Gone\n", "")
    ready, rules = started(runner, "--old=1", "--feature-gates=Gone=true,Kept=true")
    assert ready
    assert rules == ["rehearsal.flags", "rehearsal.feature_gates"]
    assert runner.started[-1] == ["--feature-gates=Kept=true"]


def test_go_collects_garbage_before_the_memory_limit(started: Any) -> None:
    runner = Programs("")
    started(runner)
    assert runner.environments == [{"GOMEMLIMIT": "900"}]


def test_a_flag_of_the_rehearsal_is_no_finding(started: Any) -> None:
    assert started(Programs("Error: unknown flag: --watch-cache\n", ""), trial.DIRECT) == (True, [])


def test_a_reason_that_nobody_knows_ends_the_attempts(started: Any) -> None:
    assert started(Programs("E1 1 a.go:1] no such file\n", "unused")) == (False, ["rehearsal.start"])


def test_an_api_server_that_never_gets_ready_is_read_all_the_same(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """As 1.36 does with a kind switched on whose objects it cannot read."""
    answers = ["", "[+]ping ok\n[-]informer-sync failed: reason withheld\n"]
    times = iter([0.0, 0.0, 120.0, 120.0])
    monkeypatch.setattr(trial.Trial, "_api", SimpleNamespace(ready=lambda: False))
    monkeypatch.setattr(trial.Trial, "_ready_text", lambda _: answers.pop(0) if len(answers) > 1 else answers[0])
    monkeypatch.setattr(trial.clock, "monotonic", lambda: next(times))
    (tmp_path / "kube-apiserver.3.log").write_text(
        'E1223 04:00:00.0 1 a.go:1] failed to list *v1alpha2.Workload: no kind "Workload"\n'
    )
    one = trial.Trial(tmp_path, cast(Any, None), 0, COPY)
    assert [one._api_answers() for _try in range(3)] == [False, False, True]
    assert "failing checks: informer-sync: failed to list *v1alpha2.Workload" in one.findings[0].message


def test_a_busy_host_gets_more_attempts_and_is_no_finding(started: Any) -> None:
    assert started(Programs(SLOW, SLOW, "")) == (True, [])
    with pytest.raises(KubeopsError, match="too busy"):
        started(Programs(SLOW, SLOW, SLOW, ""))


KEYS = "apiVersion: apiserver.config.k8s.io/v1\nkind: EncryptionConfiguration\nresources: [{secret: c2VjcmV0}]\n"


@pytest.mark.parametrize("text", [KEYS, json.dumps(yaml.safe_load(KEYS))])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16"])
def test_an_encryption_configuration_is_copied(tmp_path: Path, text: str, encoding: str) -> None:
    (tmp_path / "keys").write_text(text, encoding)
    (tmp_path / copy.API_SERVER).mkdir()
    COPY.opening(str(tmp_path / "keys"), tmp_path)
    assert (tmp_path / copy.API_SERVER / copy.ENCRYPTION).read_text(encoding) == text


@pytest.mark.parametrize("text", [f"# {KEYS}", KEYS.replace("kind", "Kinds"), '{"password": "c2VjcmV0"}'])
def test_a_file_that_the_api_server_would_quote_is_refused(tmp_path: Path, text: str) -> None:
    (tmp_path / "keys").write_text(text)
    with pytest.raises(KubeopsError, match="not an EncryptionConfiguration") as refused:
        COPY.opening(str(tmp_path / "keys"), tmp_path)
    assert "c2VjcmV0" not in str(refused.value)


WEBHOOKS = {"MutatingAdmissionWebhook", "ValidatingAdmissionWebhook"}


@pytest.mark.parametrize("method", ["run", "serving"])
@pytest.mark.parametrize(
    ("flag", "lists"),
    [
        ("enable-admission-plugins=A", {"enable-admission-plugins": {"A"}, "disable-admission-plugins": WEBHOOKS}),
        ("enable-admission-plugins=MutatingAdmissionWebhook", {"disable-admission-plugins": WEBHOOKS}),
        ("disable-admission-plugins=A", {"disable-admission-plugins": {"A", *WEBHOOKS}}),
        ("admission-control=A,ValidatingAdmissionWebhook", {"admission-control": {"A"}}),
    ],
)
def test_the_api_server_calls_no_admission_webhook(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, method: str, flag: str, lists: dict[str, set[str]]
) -> None:
    """It rejects a plugin that is in both lists, and --admission-control beside either."""
    runner: Any = Programs("", "")
    monkeypatch.setattr(trial.network, "leave", lambda *_: None)
    monkeypatch.setattr(trial.Trial, "_limited", lambda _, words: list(words))
    for name in ("_restore", "_etcd_answers", "_api_answers", "_read", "_api", "_etcd"):
        monkeypatch.setattr(trial.Trial, name, lambda *_, **__: True)
    temporary = trial.Trial(tmp_path, runner, 0, replace(COPY, api_server=[f"--{flag}"]))
    if method == "run":
        temporary.run("snapshot")
    else:
        with temporary.serving("snapshot"):
            pass
    found: dict[str, set[str]] = {}
    for name, __, plugins in (word[2:].partition("=") for word in runner.started[-1] if "admission" in word):
        found.setdefault(name, set()).update(plugins.split(","))
    assert found == lists
