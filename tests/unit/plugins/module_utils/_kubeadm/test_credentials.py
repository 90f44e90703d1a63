# SPDX-License-Identifier: GPL-3.0-or-later
"""What is asked of etcd before a node is let in."""

from __future__ import annotations

import time
from collections.abc import Sequence
from dataclasses import replace
from datetime import datetime, timedelta, timezone
from pathlib import Path
from types import SimpleNamespace
from typing import Any, cast

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.gateway import Gateway
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.model import Member
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import config, credentials
from ansible_collections.kubeops.cluster.plugins.module_utils._x509 import issue

NOW = datetime(2026, 11, 21, 12, 0, 0, tzinfo=timezone.utc)
DAY = timedelta(days=1)
DOWN = "down"
LEARNER = "learner"


def members(**kinds: str) -> list[Member]:
    return [
        Member(name, name, (f"https://{name}:2380",), (), is_learner=kind == LEARNER, healthy=kind != DOWN)
        for name, kind in kinds.items()
    ]


@pytest.mark.parametrize(
    ("etcd", "left"),
    [
        pytest.param(members(cp1="", cp2=""), ["cp1", "cp2"], id="not a member"),
        pytest.param(members(cp1="", cp2="", cp3=DOWN), ["cp1", "cp2"], id="it is down"),
        pytest.param(members(cp1="", cp2="", cp3=LEARNER), ["cp1", "cp2"], id="it never got its vote"),
        pytest.param(members(cp1="", cp2=DOWN, cp3=""), None, id="no quorum without it"),
        pytest.param(members(cp3=""), None, id="the only one"),
    ],
)
def test_a_member_goes_only_where_the_others_have_a_quorum(etcd: list[Member], left: list[str] | None) -> None:
    if left is not None:
        assert [member.name for member in credentials.members_without(etcd, "cp3", "192.0.2.3")] == left
        return
    with pytest.raises(Refusal) as refused:
        credentials.members_without(etcd, "cp3", "192.0.2.3")
    assert refused.value.rule == "etcd_quorum"


@pytest.mark.parametrize(
    ("etcd", "refused"),
    [
        pytest.param(members(cp1="", cp2="", cp3=DOWN), False, id="its own member, to be removed"),
        pytest.param(members(cp1="", cp2="", cp3=LEARNER), False, id="its own learner, to be removed"),
        pytest.param(members(cp1="", cp2="", cp4=LEARNER), True, id="another learner"),
        pytest.param(members(cp1="", cp2="", cp3=DOWN, cp4=LEARNER), True, id="another learner beside its own member"),
    ],
)
def test_room_is_asked_for_before_anything_is_removed(etcd: list[Member], refused: bool) -> None:
    left = credentials.members_without(etcd, "cp3", "192.0.2.3")
    if not refused:
        credentials.require_room(left, "cp3", "192.0.2.3")
        return
    with pytest.raises(Refusal, match="one learner at a time"):
        credentials.require_room(left, "cp3", "192.0.2.3")


@pytest.fixture
def etcd_pki(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """A control plane of kubeadm's with a member of etcd and all its pairs."""
    (tmp_path / "etcd").mkdir()
    key = issue.make_key("ecdsa-p256")
    authority = issue.make_ca(key, "etcd-ca", NOW - DAY, 400 * DAY)
    (tmp_path / "etcd" / "ca.crt").write_bytes(authority)
    for name in credentials.ETCD_CLIENTS:
        write_pair(tmp_path, name, issue.issue(issue.Leaf(name), authority, key, NOW, 90 * DAY, "ecdsa-p256"))
    (tmp_path / "etcd.yaml").write_text(
        "    - --name=cp1\n    - --advertise-client-urls=https://192.0.2.1:2379\n", encoding="ascii"
    )
    monkeypatch.setattr(credentials.paths, "PKI", str(tmp_path))
    monkeypatch.setattr(credentials.paths, "ETCD_CA", str(tmp_path / "etcd" / "ca.crt"))
    monkeypatch.setattr(credentials.paths, "MANIFESTS", str(tmp_path))
    monkeypatch.setattr(credentials.clock, "now", lambda: NOW)
    return tmp_path


def write_pair(pki: Path, name: str, pair: tuple[bytes, bytes]) -> None:
    (pki / f"{name}.key").write_bytes(pair[0])
    (pki / f"{name}.crt").write_bytes(pair[1])


def foreign(days: int = 90) -> tuple[bytes, bytes]:
    key = issue.make_key("ecdsa-p256")
    authority = issue.make_ca(key, "etcd-ca", NOW - DAY, 400 * DAY)
    return issue.issue(issue.Leaf("other"), authority, key, NOW, days * DAY, "ecdsa-p256")


def test_etcd_is_asked_with_a_pair_that_it_takes(etcd_pki: Path) -> None:
    def asked() -> str:
        gateway = credentials.local_etcd()
        assert gateway is not None
        assert gateway.key_file == gateway.cert_file.replace(".crt", ".key")
        return str(Path(gateway.cert_file).relative_to(etcd_pki))

    assert asked() == "apiserver-etcd-client.crt"
    (etcd_pki / "apiserver-etcd-client.key").unlink()
    assert asked() == "etcd/healthcheck-client.crt"
    write_pair(etcd_pki, "etcd/healthcheck-client", foreign())
    assert asked() == "etcd/peer.crt"
    (etcd_pki / "etcd" / "peer.key").write_bytes(issue.make_key("ecdsa-p256"))
    assert asked() == "etcd/server.crt"
    (etcd_pki / "etcd" / "server.crt").write_bytes(b"text")
    assert asked() == "apiserver-etcd-client.crt"


def test_a_pair_that_has_ended_is_none(etcd_pki: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(credentials.clock, "now", lambda: NOW + 91 * DAY)
    pairs = [(str(etcd_pki / f"{name}.crt"), str(etcd_pki / f"{name}.key")) for name in credentials.ETCD_CLIENTS]
    assert not any(credentials._is_taken(*pair) for pair in pairs)


@pytest.mark.parametrize(
    ("answering", "healthy", "said"),
    [
        (("192.0.2.1", "192.0.2.2"), ("cp1", "cp2", "cp3"), ""),
        (("192.0.2.2",), ("cp2", "cp3"), ""),
        (("192.0.2.1", "192.0.2.2"), ("cp1", "cp2"), "bring the members named back, then run again."),
        (("192.0.2.2",), ("cp2",), "recover_certificates with --limit to this host"),
        ((), (), "recover_certificates with --limit to this host"),
    ],
    ids=["all well", "the others answer", "another one is down", "another one is down too", "nobody answers"],
)
def test_the_others_are_asked_where_this_member_cannot_be(
    etcd_pki: Path,
    monkeypatch: pytest.MonkeyPatch,
    answering: Sequence[str],
    healthy: Sequence[str],
    said: str,
) -> None:
    listed = [replace(member, healthy=member.name in healthy) for member in members(cp1="", cp2="", cp3="")]

    def answer(gateway: Gateway) -> list[Member]:
        if not any(f"//{address}:2379" in gateway.url for address in answering):
            raise KubeopsError(f"no answer from {gateway.url}")
        return listed

    monkeypatch.setattr(credentials, "SPARE_SECONDS", 0.0)
    monkeypatch.setattr(Gateway, "members", answer)
    monkeypatch.setattr(Gateway, "members_with_health", answer)
    if not said:
        credentials.require_spare_member(["192.0.2.2"])
        return
    with pytest.raises(KubeopsError) as refused:
        credentials.require_spare_member(["192.0.2.2"])
    assert str(refused.value).endswith(said if said.endswith(".") else f"{said}.")
    assert (getattr(refused.value, "rule", "") == "etcd_quorum") is bool(answering)


def test_a_node_that_is_resumed_keeps_its_object_and_is_only_no_more_ready() -> None:
    """kubeadm lets nobody join under the name of a Ready node."""
    sent: list[tuple[str, object]] = []

    def patch(path: str, body: object) -> object:
        sent.append((path, body))
        return body

    node = config.Node("w1", "192.0.2.21")
    told = credentials.forget_as_asked(cast(Any, SimpleNamespace(patch=patch)), None, node, "readiness")
    ((path, body),) = sent
    assert (told, path) == (["readiness of Node w1"], "/api/v1/nodes/w1/status")
    assert [(each["type"], each["status"]) for each in cast(Any, body)["status"]["conditions"]] == [
        ("Ready", "Unknown")
    ]


class SlowApi:
    """Refuses to create a Secret. stored: what it has by then."""

    def __init__(self, stored: dict[str, Any] | None) -> None:
        self.stored = stored

    def create(self, path: str, _body: dict[str, Any]) -> None:
        raise KubeopsError(f"the API server refused POST {path}", seen="HTTP 409: already exists")

    def get(self, path: str) -> dict[str, Any] | None:
        assert path.endswith("/secrets/bootstrap-token-abcdef")
        return self.stored


def test_a_token_that_a_slow_api_server_has_made_is_made() -> None:
    expires = datetime(2026, 12, 22, tzinfo=timezone.utc)
    credentials.grant_token(cast("Any", SlowApi({"kind": "Secret"})), "abcdef.0123456789abcdef", expires)
    with pytest.raises(KubeopsError, match="refused POST"):
        credentials.grant_token(cast("Any", SlowApi(None)), "abcdef.0123456789abcdef", expires)


UNSIGNED: dict[str, Any] = {"data": {"kubeconfig": "", "jws-kubeconfig-others": ""}}
SIGNED: dict[str, Any] = {"data": {"kubeconfig": "", "jws-kubeconfig-abcdef": ""}}


@pytest.mark.parametrize(("answers", "asked"), [([UNSIGNED, UNSIGNED, SIGNED, SIGNED], 3), ([None, SIGNED], 1)])
def test_a_token_is_handed_out_once_it_is_signed(
    monkeypatch: pytest.MonkeyPatch, answers: list[dict[str, Any] | None], asked: int
) -> None:
    left = list(answers)
    monkeypatch.setattr(time, "sleep", lambda _: None)
    credentials.await_signature(cast(Any, SimpleNamespace(get=lambda _: left.pop(0))), "abcdef.0123456789abcdef")
    assert len(answers) - len(left) == asked


@pytest.mark.parametrize("silent", [False, True])
def test_a_signature_that_does_not_come_is_left_to_kubeadm(monkeypatch: pytest.MonkeyPatch, silent: bool) -> None:
    asked: list[str] = []

    def get(path: str) -> dict[str, Any]:
        asked.append(path)
        if silent:
            raise KubeopsError("no answer")
        return UNSIGNED

    monkeypatch.setattr(credentials, "SIGNING_SECONDS", 0.0)
    credentials.await_signature(cast(Any, SimpleNamespace(get=get)), "abcdef.0123456789abcdef")
    assert asked == ["/api/v1/namespaces/kube-public/configmaps/cluster-info"]


NAMELESS = Member("2", "", ("https://192.0.2.2:2380",), ())


@pytest.mark.parametrize(
    ("listed", "awaited"),
    [
        pytest.param(members(cp1=""), ["cp2"], id="not announced"),
        pytest.param(members(cp1="", cp2=LEARNER), ["cp2"], id="a learner"),
        pytest.param(members(cp1="", cp2=""), [], id="a voter"),
        pytest.param([*members(cp1=""), NAMELESS], [], id="a voter that has not published its name"),
        pytest.param(None, ["cp2"], id="no quorum"),
    ],
)
def test_the_next_control_plane_waits_for_a_vote(
    monkeypatch: pytest.MonkeyPatch, listed: list[Member] | None, awaited: list[str]
) -> None:
    def by_quorum() -> list[Member]:
        if listed is None:
            raise KubeopsError("etcd does not answer")
        return listed

    monkeypatch.setattr(credentials, "VOTE_SECONDS", 0.0)
    etcd = cast(Any, SimpleNamespace(members_by_quorum=by_quorum))
    assert credentials.await_votes(etcd, {"cp2": "192.0.2.2"}) == awaited


@pytest.mark.parametrize(
    ("uploaded_by", "owner", "deleted"),
    [
        pytest.param("ours", "ours", ["ours", "kubeadm-certs"], id="its own"),
        pytest.param("theirs", "ours", ["ours"], id="those of the next control plane"),
        pytest.param("", "ours", ["ours"], id="the next one has ended already"),
        pytest.param("theirs", "", ["theirs", "kubeadm-certs"], id="no owner is named"),
        pytest.param("", "", [], id="nothing"),
    ],
)
def test_which_certificates_are_revoked(uploaded_by: str, owner: str, deleted: list[str]) -> None:
    secret = {"metadata": {"ownerReferences": [{"name": uploaded_by}]}} if uploaded_by else None
    asked: list[str] = []
    api = cast(Any, SimpleNamespace(get=lambda _path: secret, delete=asked.append))
    credentials.revoke(api, "abcdef", certificates=True, owner=owner)
    assert [path.rpartition("/")[2] for path in asked] == ["bootstrap-token-abcdef", *deleted]
