# SPDX-License-Identifier: GPL-3.0-or-later
"""What is read on nodes and from the cluster becomes short evidence without secrets."""

from __future__ import annotations

import json
from contextlib import nullcontext
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import (
    api_server,
    cluster,
    containers,
    network,
    node,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis.services import without_endpoints
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import cri
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import logs

JOURNAL = """\
1798001600.100000 w1 kubelet[293]: I1223 04:53:20.1 1 server.go:1] "Started kubelet"
1798001601.200000 w1 kubelet[293]: E1223 04:53:21.2 1 pod.go:1] "Error syncing pod" attempt=1
-- Boot 2f --
1798001609.300000 w1 kubelet[293]: E1223 04:53:29.3 1 pod.go:1] "Error syncing pod" attempt=2
"""


def test_repeated_journal_errors_are_kept_once() -> None:
    found = logs.errors(logs.from_journal(JOURNAL, 1798001610.3))
    assert found == [{"age": 1, "text": 'E1223 04:53:29.3 1 pod.go:1] "Error syncing pod" attempt=2'}]


def test_a_container_s_log_loses_its_prefix() -> None:
    text = "2026-12-23T04:54:06.1Z stderr F Error: unknown flag: --nope\n\n"
    assert logs.from_container(text, 12.9) == [{"age": 12, "text": "Error: unknown flag: --nope"}]


@pytest.mark.parametrize(
    ("said", "kept"),
    [
        ("token abcdef.0123456789abcdef", "token <token>"),
        ("key " + "0123456789abcdef" * 4, "key <certificate key>"),
        ("Authorization: Basic aHVudGVyMg==", "Authorization: Basic ***"),
        ("Authorization: Bearer hunter2", "Authorization: Bearer ***"),
        ('{"password":"hunter2","user":"me"}', '{"password":"***","user":"me"}'),
        ("proxy http://me:hunter2@proxy:3128", "proxy http://***@proxy:3128"),
        ("jwt eyJhbGci.eyJzdWIi.c2ln", "jwt ***"),
        ('secret "registry" not found', 'secret "registry" not found'),
    ],
)
def test_secrets_do_not_get_into_evidence(said: str, kept: str) -> None:
    assert logs.entry(0, f"E1223 {said} at last")["text"] == f"E1223 {kept} at last"


def test_the_newest_container_of_each_name_counts() -> None:
    found = containers.parse(
        [
            cri.Container(name="kube-proxy", attempt=1, namespace="kube-system"),
            cri.Container(name="etcd", attempt=2, namespace="kube-system"),
            cri.Container(name="etcd", attempt=3, namespace="kube-system", running=True),
            cri.Container(name="shop", attempt=9, namespace="default"),
        ]
    )
    assert {name: (entry["running"], entry["attempt"]) for name, entry in found.items()} == {
        "etcd": (True, 3),
        "kube-proxy": (False, 1),
    }


def test_the_log_that_was_written_last(tmp_path: Path) -> None:
    for number, pod in enumerate(("kube-system_etcd-cp1_a", "kube-system_etcd-cp1_b", "default_shop-1_c")):
        file = tmp_path / pod / "etcd" / f"{number}.log"
        file.parent.mkdir(parents=True)
        file.write_text("x")
    assert containers.newest_logs(tmp_path)["etcd"].parent.parent.name == "kube-system_etcd-cp1_b"
    assert containers.newest_logs(tmp_path / "none") == {}


def test_name_servers_and_memory() -> None:
    assert network.nameservers("# nameserver 1.1.1.1\nsearch x\nnameserver 127.0.0.53\n") == ["127.0.0.53"]
    assert node.memory("MemTotal:  2048 kB\nMemAvailable:  1024 kB\n") == {"total_mib": 2, "available_mib": 1}


def service(name: str, selector: dict[str, str] | None, **spec: str) -> dict[str, Any]:
    return {"metadata": {"namespace": "default", "name": name}, "spec": {"selector": selector, **spec}}


def part(name: str, ready: bool | None) -> dict[str, Any]:
    labels = {"kubernetes.io/service-name": name}
    return {"metadata": {"namespace": "default", "labels": labels}, "endpoints": [{"conditions": {"ready": ready}}]}


class Api:
    """Answers of an API server by the beginning of the path; it refuses all others."""

    url = "https://127.0.0.1:6443"

    def __init__(self, **answers: list[dict[str, Any]]) -> None:
        self.answers = answers

    def items(self, path: str, _fields: object = ()) -> list[dict[str, Any]]:
        return list(self.get(path).get("items", ()))

    def get(self, path: str) -> dict[str, Any]:
        name = path.partition("?")[0].rpartition("/")[2]
        if name not in self.answers:
            raise KubeopsError("refused")
        return {"items": self.answers[name]}


def test_a_failed_request_does_not_hide_other_results(monkeypatch: pytest.MonkeyPatch) -> None:
    ended = {"metadata": {"name": "old", "deletionTimestamp": "now"}, "spec": {}, "status": {}}
    there = {"metadata": {"name": "new"}, "spec": {"nodeName": "w1"}, "status": {"phase": "Pending"}}
    monkeypatch.setattr(api_server, "privileged", nullcontext)
    monkeypatch.setattr(api_server.state.ClusterState, "of", lambda _: Api(pods=[ended, there]))
    monkeypatch.setattr(cluster.job, "observe", lambda _: {})
    monkeypatch.setattr(api_server, "_why_not_ready", lambda _: "")
    found = api_server.collect()
    assert found["ready"] and "nodes" not in found and "refused" in found["notes"]["nodes"]
    assert {pod["name"] for pod in found["pods"]} == {"new"}


def test_services_without_endpoints() -> None:
    services = [
        service("served", {"app": "a"}),
        service("idle", {"app": "b"}),
        service("kubernetes", None),
        service("outside", {"app": "c"}, type="ExternalName"),
    ]
    found = without_endpoints(services, [part("served", True), part("idle", False)])
    assert [one["metadata"]["name"] for one in found] == ["idle"]


@pytest.mark.parametrize(
    ("signer", "status", "state"),
    [
        ("kubernetes.io/kube-apiserver-client-kubelet", {}, "pending"),
        ("kubernetes.io/kube-apiserver-client-kubelet", {"conditions": [{"type": "Approved"}]}, "approved"),
        ("kubernetes.io/kube-apiserver-client-kubelet", {"conditions": [], "certificate": "x"}, "issued"),
        ("example.com/other", {}, "issued"),
    ],
)
def test_requests_for_certificates(signer: str, status: dict[str, Any], state: str) -> None:
    made = {"name": "csr-1", "creationTimestamp": "2026-12-23T05:00:00Z"}
    item = {"metadata": made, "spec": {"signerName": signer, "username": "system:node:w2"}, "status": status}
    found = cluster.request_summary(item, datetime(2026, 12, 23, 5, 1, tzinfo=timezone.utc))
    assert (found["state"], found["age"], found["user"]) == (state, 60, "system:node:w2")


@pytest.mark.parametrize(
    "reason",
    [
        "panic: runtime error: invalid memory address or nil pointer dereference",
        "fatal error: concurrent map writes",
        "F0811 13:31:01.771818       1 server.go:488] failed complete: too many open files",
    ],
)
@pytest.mark.parametrize("goroutines", [1, 3000])
def test_the_reason_of_a_crash_survives_its_stack_traces(
    reason: str, goroutines: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    stack = ["goroutine 7 [select]:", "panic({0x1, 0x2})", "\truntime/panic.go:770 +0x132", "main.fail(...)", ""]
    lines = ["E0811 13:31:00.1 1 a.go:1] an earlier error", reason, *stack * goroutines]
    file = tmp_path / "kube-system_etcd-cp1_a" / "etcd" / "0.log"
    file.parent.mkdir(parents=True)
    file.write_text("".join(f"2026-12-23T04:54:06.1Z stderr F {line}\n" for line in lines))
    monkeypatch.setattr(containers, "LOGS", str(tmp_path))
    monkeypatch.setattr(containers, "_listed", dict)
    kept = [line["text"] for line in containers.collect(0)["etcd"]["log"]]
    assert kept == lines[:2]
    assert logs.failure_reason(kept) == reason


def test_a_usage_text_does_not_push_out_the_error() -> None:
    lines = [logs.entry(0, text) for text in ("Error: unknown flag: --nope", *["--timeout duration"] * 50)]
    assert logs.ending(lines, 12)[0]["text"] == "Error: unknown flag: --nope"


def test_a_long_line_keeps_its_root_cause() -> None:
    text = logs.entry(0, f"Failed to create sandbox: {'wrapped: ' * 200}permission denied")["text"]
    assert text.startswith("Failed to create") and text.endswith("permission denied") and len(text) <= logs.WIDTH


@pytest.mark.parametrize(
    ("top", "options", "driver"),
    [
        ({"sandboxImage": "pause"}, {"SystemdCgroup": True}, "systemd"),
        ({"sandboxImage": "pause"}, {"SystemdCgroup": False}, "cgroupfs"),
        ({"sandboxImage": "pause"}, None, "cgroupfs"),
        ({}, {"SystemdCgroup": False}, ""),
    ],
)
def test_the_cgroup_driver_of_containerd(top: dict[str, str], options: dict[str, bool] | None, driver: str) -> None:
    runtimes = {
        "other": {"runtimeType": "io.containerd.runc.v2", "options": {"SystemdCgroup": driver != "systemd"}},
        "runc": {"runtimeType": "io.containerd.runc.v2", "options": options},
    }
    config = {**top, "containerd": {"defaultRuntimeName": "runc", "runtimes": runtimes}}
    assert cri.containerd_driver(json.dumps(config)) == driver
    assert cri.containerd_driver("") == ""


def test_a_log_that_is_gone_does_not_hide_the_others(tmp_path: Path) -> None:
    directory = tmp_path / "kube-system_etcd-cp1_a" / "etcd"
    directory.mkdir(parents=True)
    (directory / "0.log").symlink_to(tmp_path / "removed")
    (directory / "1.log").write_text("x")
    assert containers.newest_logs(tmp_path) == {"etcd": directory / "1.log"}
