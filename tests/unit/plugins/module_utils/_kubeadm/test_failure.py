# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import VERBOSE
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime.cri import Container
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import failure

HARMLESS = 'E1229 00:26:20.091928     512 log.go:32] "RuntimeConfig from runtime service failed" err="rpc error"'
FATAL = 'E1229 00:26:20.191928    512 run.go:72] "command failed" err="failed to parse kubelet flag: unknown flag: --x"'
EXITED = "kubelet.service: Failed with result 'exit-code'."


@pytest.mark.parametrize(
    ("lines", "exited", "reason"),
    [
        ([HARMLESS, FATAL, EXITED, HARMLESS], False, "failed to parse kubelet flag: unknown flag: --x"),
        ([HARMLESS], False, ""),
        (["Error: unknown flag: --x", "Usage:"], True, "unknown flag: --x"),
        (
            ['{"level":"fatal","ts":"1","msg":"discovery failed","error":"no peer"}'],
            True,
            "discovery failed: no peer",
        ),
        (["Error: invalid password=hunter2"], True, "invalid password=***"),
        ([], True, ""),
    ],
)
def test_reason(lines: list[str], exited: bool, reason: str) -> None:
    attempt = failure.of_log(lines, exited=exited)
    assert attempt.reason == reason and "hunter2" not in str(attempt)


def test_the_message_starts_with_the_reason() -> None:
    error = failure.of_log([HARMLESS, FATAL], exited=False).error("kubelet", "exited 3 times", "correct it")
    assert str(error).startswith("kubelet: failed to parse kubelet flag: unknown flag: --x. Seen: it exited 3 times.")
    assert "RuntimeConfig" not in str(error) and HARMLESS in error.details[VERBOSE]
    assert str(failure.Attempt().error("etcd", "exited 3 times", "")) == "etcd exited 3 times."


def test_only_this_component_in_this_attempt_counts(monkeypatch: pytest.MonkeyPatch) -> None:
    class Runtime:
        def containers(self) -> list[Container]:
            found: list[tuple[Any, ...]] = [
                ("earlier", 5, False, True, "etcd"),
                ("this", 11, False, True, "etcd"),
                ("starting", 12, True, False, "etcd"),
                ("other", 13, False, True, "kube-scheduler"),
            ]
            return [Container(*one, namespace="kube-system") for one in found]

        def log(self, container: str) -> list[str]:
            return [f"Error: {container}"]

    monkeypatch.setattr(failure.cri, "local", lambda _seconds: Runtime())
    monkeypatch.setattr(failure, "_journal", lambda *_arguments: [HARMLESS])
    assert failure.observe(Runner(Programs()), "etcd", 10).reason == "this"
    assert failure.observe(Runner(Programs()), "etcd", 20).reason == ""
