# SPDX-License-Identifier: GPL-3.0-or-later
"""The stages of the service account key, and the search for tokens of the old key."""

from __future__ import annotations

import base64
import json
from dataclasses import replace
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock, files, mount_table
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.plan import Step
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.ca_rotation import (
    key_files,
    key_plan,
    model,
    plan,
    report,
    tokens,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import issue, load, pem

PUBLIC, PRIVATE = model.KEY_PLACE.cert, model.KEY_PLACE.key
API, MANAGER = "kube-apiserver", "kube-controller-manager"
MADE = model.SigningKey(("old",), "old", "new", "new")
TRUSTED = replace(MADE, trusted=("old", "new"))
SIGNED = replace(TRUSTED, signing="new")
DROPPED = replace(SIGNED, trusted=("new",))
BEGAN = dict.fromkeys(("etcd", API, MANAGER, "kube-scheduler", "kubelet"), 10.0)
# The kubelet has renewed its certificate since it started, which is no reason for a restart here.
RENEWED = {"/var/lib/kubelet/pki/kubelet-client-current.pem": 20.0}


def control_plane(key: model.SigningKey, written: str = "") -> model.Node:
    return model.Node(manager="m", began=BEGAN, modified={**RENEWED, written: 20.0}, service_account=key)


@pytest.mark.parametrize(
    ("stage", "node", "targets"),
    [
        ("trusted", control_plane(MADE), [PUBLIC, API]),
        ("trusted", control_plane(TRUSTED, PUBLIC), [API]),
        ("switched", control_plane(TRUSTED), [PRIVATE, API, MANAGER]),
        ("trusted", control_plane(SIGNED, PRIVATE), [API, MANAGER]),
        ("moved", control_plane(replace(SIGNED, old_tokens=("a/b",))), ["kubelet"]),
        ("moved", model.Node(service_account=model.SigningKey(incoming="new", old_tokens=("a/b",))), ["kubelet"]),
        ("trusted", model.Node(service_account=model.SigningKey(incoming="new", old_tokens=("a/b",))), []),
        ("dropped", control_plane(SIGNED), [PUBLIC, API]),
        ("finished", control_plane(DROPPED), [model.KEY_PLACE.next_cert, model.KEY_PLACE.next_key]),
        ("finished", control_plane(replace(DROPPED, incoming="")), [model.KEY_PLACE.next_key]),
        *((stage, control_plane(DROPPED), []) for stage in ("trusted", "switched", "signed", "moved", "dropped")),
    ],
)
def test_steps(stage: str, node: model.Node, targets: list[str]) -> None:
    planned = plan.plan(stage, node)
    assert ([step.target for step in planned.steps], planned.refusals) == (targets, ())


@pytest.mark.parametrize(
    ("stage", "key"),
    [
        ("switched", MADE),
        ("moved", TRUSTED),
        ("dropped", TRUSTED),
        ("dropped", replace(SIGNED, old_tokens=("a/b",))),
        ("finished", SIGNED),
    ],
)
def test_no_stage_can_be_skipped(stage: str, key: model.SigningKey) -> None:
    assert [one.rule for one in plan.plan(stage, control_plane(key)).refusals] == ["ca_stage"]


def test_a_new_key_is_never_generated_twice() -> None:
    assert plan.made_key(model.SigningKey(("old",), "old"), handed_out=False).changed
    assert not plan.made_key(MADE, handed_out=True).changed
    assert plan.made_key(replace(MADE, next_key=""), handed_out=True).changed
    assert plan.made_key(replace(MADE, next_key=""), handed_out=False).refusals


@pytest.mark.parametrize("kind", ["rsa-2048", "ecdsa-p384"])
def test_the_files_go_through_every_stage(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, kind: str) -> None:
    place = replace(model.KEY_PLACE, cert=str(tmp_path / "sa.pub"), key=str(tmp_path / "sa.key"))
    monkeypatch.setattr(key_files, "KEY_PLACE", place)
    monkeypatch.setattr(files, "keep_aside", lambda *_arguments: None)
    old, before = issue.make_key(kind), clock.now()
    Path(place.key).write_bytes(old)
    Path(place.cert).write_bytes(pem.written([("PUBLIC KEY", load.private_key(old).public_key)]).rstrip())
    assert key_plan.is_due(key_files.observe(), datetime(2000, 1, 1, tzinfo=timezone.utc))
    for path, content in zip((place.next_cert, place.next_key), key_files.generate()):
        Path(path).write_bytes(content)
    reached = [key_files.observe().reached]
    for action, target in ((key_plan.ADD, place.cert), (key_plan.SWITCH, place.key), (key_plan.DROP, place.cert)):
        key_files.write(Step(action, target, ""))
        reached.append(key_files.observe().reached)
        assert not pem.why_not_for_go(Path(place.cert).read_bytes())
    assert reached == ["made", "trusted", "signed", "dropped"]
    assert load.private_key(Path(place.key).read_bytes()).key_bits == load.private_key(old).key_bits
    Path(place.next_cert).unlink()
    assert not key_plan.is_due(key_files.observe(), before)
    assert key_plan.is_due(key_files.observe(), clock.now() + timedelta(seconds=1))


@pytest.mark.parametrize(
    ("trusted", "flag", "rule"),
    [
        (("old", "other"), "key-file=/etc/kubernetes/ssl/sa.pub", "sa_unclear"),
        (("other",), "signing-key-file=/etc/kubernetes/pki/sa.key", "sa_unclear"),
        (("old",), "key-file=/etc/kubernetes/pki/more.pub", "sa_unmanaged"),
        (("old",), "signing-endpoint=/run/signer.sock", "sa_unmanaged"),
    ],
)
def test_other_keys_are_refused(trusted: tuple[str, ...], flag: str, rule: str) -> None:
    flags = key_files.other_flags(f"    - --service-account-{flag}\n")
    with pytest.raises(Refusal) as raised:
        key_plan.require_rotatable(model.SigningKey(trusted, "old", flags=flags))
    assert raised.value.rule == rule


def token(key: str, uid: str = "") -> str:
    claims = {"kubernetes.io": {"namespace": "shop", "pod": {"name": f"pod-{uid}", "uid": uid}}}
    parts = [
        base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") for part in ({"kid": key}, claims)
    ]
    return ".".join([*parts, "signature"])


def test_only_the_kubelets_own_tokens_count(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    volumes = {"1": token("old", "1"), "2": token("new", "2"), "3": token("old", "elsewhere"), "4": "grü.ße", "5": ""}
    for uid, text in volumes.items():
        volume = Path(f"{tmp_path}/{uid}{tokens.PROJECTED}access")
        (volume / "..2026/deep").mkdir(parents=True)
        (volume / "..2026/deep/token").write_text(text)
        (volume / "..data").symlink_to("..2026")
    mounts = (f"9 1 0:9 / {tmp_path}/{uid}{tokens.PROJECTED}access rw - tmpfs none rw\n" for uid in (*volumes, "gone"))
    (tmp_path / "mounts").write_text("".join(mounts))
    monkeypatch.setattr(mount_table, "MOUNTINFO", tmp_path / "mounts")
    monkeypatch.setattr(tokens, "REFRESH_TIMEOUT", 0)
    assert tokens.old_in_pods("new") == ("shop/pod-1",)
    with pytest.raises(KubeopsError, match="kubectl -n shop delete pod pod-1"):
        tokens.wait_for_pods("new")


@pytest.mark.parametrize(
    "use",
    [
        {"volumes": [{"secret": {"secretName": "old"}}]},
        {"volumes": [{"projected": {"sources": [{"secret": {"name": "old"}}]}}]},
        {"initContainers": [{"envFrom": [{"secretRef": {"name": "old"}}]}]},
        {"containers": [{"env": [{"value": "a"}, {"valueFrom": {"secretKeyRef": {"name": "old"}}}]}]},
    ],
)
def test_legacy_secrets_are_named_with_their_pods(use: dict[str, Any]) -> None:
    secrets = [
        {"metadata": {"namespace": "ci", "name": key}, "data": {"token": base64.b64encode(token(key).encode())}}
        for key in ("old", "new", "invalid-already")
    ]
    pods = [{"metadata": {"namespace": name, "name": name}, "spec": {"containers": [], **use}} for name in ("ci", "x")]
    assert tokens.legacy(secrets, pods, SIGNED) == [tokens.LegacySecret("ci", "old", pods=("ci",))]
    assert tokens.legacy(secrets, pods, DROPPED) == []


def test_the_plan_shows_how_far_each_node_is() -> None:
    def result(reached: str, old: bool) -> dict[str, Any]:
        key = [{"name": "sa", "reached": reached, "incoming": "new"}] if reached else []
        return {"node_name": "", "authorities": key, "old_tokens": ["a/b"] * old}

    def progress(**results: dict[str, Any]) -> dict[str, str]:
        table = report.report({"authorities": ["sa"]}, results, ["cp1", "cp2"], [], [])["table"]
        return {line.split()[0]: line.rpartition(": ")[2] for line in table[1:]}

    switching = progress(cp1=result("signed", True), cp2=result("trusted", True), w1=result("", False))
    assert list(switching) == list(report.stages_of(["sa"]))
    assert (switching["switched"], switching["moved"]) == ("done on cp1; to do on cp2", "to do on cp1, cp2, w1")
    moving = progress(cp1=result("signed", False), cp2=result("signed", True), w1=result("", True))
    assert moving["moved"] == "done on cp1; to do on cp2, w1"
