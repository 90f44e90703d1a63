# SPDX-License-Identifier: GPL-3.0-or-later
"""Log messages about rejected settings."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rehearsal import refused

GATES = (
    'Error: invalid argument "Old=true,Locked=false" for "--feature-gates" flag: [unrecognized feature gate: Old, '
    "cannot set feature gate Locked to false, feature is locked to true]"
)


@pytest.mark.parametrize(
    ("log", "found"),
    [
        ("Error: unknown flag: --insecure-port", [("flags", "insecure-port", "")]),
        ("flag provided but not defined: -enable-v2", [("flags", "enable-v2", "")]),
        (GATES, [("feature_gates", "feature-gates", "Old"), ("feature_gates", "feature-gates", "Locked")]),
        (
            'E1223 04:00:00.000000       1 run.go:72] "command failed" err="enable-admission-plugins plugin '
            '\\"PodSecurityPolicy\\" is unknown"',
            [("admission", "enable-admission-plugins", "PodSecurityPolicy")],
        ),
        (
            "unknown api groups foo.k8s.io,bar.k8s.io",
            [("flags", "runtime-config", f"{name}.k8s.io") for name in ("foo", "bar")],
        ),
        # 1.36 names versions, too.
        ('err="unknown api groups foo.k8s.io/v1"', [("flags", "runtime-config", "foo.k8s.io/v1")]),
        (
            'err="group version scheduling.k8s.io/v1alpha1 that has not been registered"',
            [("flags", "runtime-config", "scheduling.k8s.io/v1alpha1")],
        ),
        ('Error: invalid argument "x" for "--event-ttl" flag: time: no duration', [("flags", "event-ttl", "")]),
        ("I1223 04:00:00.000000       1 server.go:1] all is well", []),
    ],
)
def test_settings_are_named(log: str, found: list[tuple[str, str, str]]) -> None:
    assert [(one.rule, one.flag, one.item) for one in refused.read(f"{log}\n{log}\n")] == found


def test_the_reason_is_that_of_the_program() -> None:
    assert [one.why for one in refused.read(GATES)] == [
        "feature gate Old is unknown",
        "feature gate Locked cannot be set to false, feature is locked to true",
    ]


@pytest.mark.parametrize(
    ("log", "slow"),
    [
        (
            'F1223 06:16:13.0 1 hooks.go:204] PostStartHook "rbac/bootstrap-roles" failed: timed out waiting for it',
            True,
        ),
        ("E1223 06:16:13.0 1 a.go:2] context deadline exceeded\nError: unknown flag: --old\nE1 b\nE2 c\nE3 d", False),
        ("Error: no such file", False),
    ],
)
def test_a_busy_host_is_no_fault_of_the_settings(log: str, slow: bool) -> None:
    assert refused.was_slow(log) is slow


def test_last_words_are_the_errors_if_there_are_any() -> None:
    log = "I1223 04:00:00.000000       1 a.go:1] begins\nE1223 04:00:00.000000       1 b.go:2] no such file\nI bye\n"
    assert refused.last_errors(log) == "no such file"
    assert refused.last_errors("one\ntwo\n") == "one / two"
