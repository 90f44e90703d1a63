# SPDX-License-Identifier: GPL-3.0-or-later
"""What later backups, tokens and mirror pods tell about a cluster, and when a new backup is due."""

from __future__ import annotations

import base64
import json
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.grpc import with_field
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import backup_traits
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.ca_rotation import tokens
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rebuild import probe, stored
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.rebuild import history
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host


def save(directory: Path, year: int, key: str, revision: int = 9, cluster: str = "prod") -> None:
    directory.mkdir(exist_ok=True)
    path = directory / f"etcd-{cluster}-{year}0101T000000Z-manual.db"
    path.touch()
    keys = {"rebuild": {"traits": {"sa": [key]}, "missing": []}} if key else {}
    manifest = {"proof": {"keys": 1}, "revision": revision, "taken_at": f"{year}-01-01T00:00:00+00:00", **keys}
    Path(f"{path}.json").write_text(json.dumps(manifest))


def later(root: Path, *targets: Any) -> dict[str, Any]:
    given = {"etcd_fetch_targets": list(targets), "etcd_backup_controller_directory": str(root / "copies")}
    backup = {"path": str(root / "a.db"), "taken_at": "2021-01-01T00:00:00+00:00", "revision": 5, "postdated": False}
    return history.later(Host({**given, "etcd_fetch_cluster_name": "prod"}), backup={**backup, "cluster_name": "prod"})


@pytest.mark.parametrize(
    ("backups", "keys"),
    [
        ([("", 2020, "older"), ("", 2021, "same")], None),
        ([("", 2022, "a"), ("copies", 2023, "b")], ["b"]),
        ([("", 2022, "a"), ("", 2023, "")], ["a"]),
        ([("", 2022, "a", 9, "test")], None),
        ([("", 2999, "postdated", 4)], None),
    ],
)
def test_the_newest_later_backup_with_keys_counts(tmp_path: Path, backups: list[Any], keys: list[str] | None) -> None:
    for directory, *rest in backups:
        save(tmp_path / directory, *rest)
    assert later(tmp_path)["traits"].get("sa") == keys


def test_a_manifest_without_traits_counts_unless_another_has_them(tmp_path: Path) -> None:
    save(tmp_path, 2023, "")
    part = {"kubernetes_cas": ["fbff"], "encryption_keys": ["two", "one"]}
    next(tmp_path.glob("*.json")).write_text(json.dumps({"rebuild": part}))
    assert later(tmp_path)["traits"] == {"ca": ["-_8"], "encryption": ["two"]}
    save(tmp_path, 2022, "a")
    assert later(tmp_path)["traits"] == {"sa": ["a"]}


def test_an_unusable_target_is_a_warning(tmp_path: Path) -> None:
    assert "was not checked for newer keys" in later(tmp_path, {"type": "tape"})[history.SHOWN][0]


@pytest.mark.parametrize(
    ("keys", "rotating", "due"),
    [([], False, True), (["old", "new"], False, False), (["new", "old"], False, True), (["old"], True, False)],
)
def test_a_backup_is_due_until_the_newest_has_the_keys(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, keys: list[str], rotating: bool, due: bool
) -> None:
    monkeypatch.setattr(backup_traits, "observe", lambda: {"sa": ["new"], "encryption": []})
    monkeypatch.setattr(probe.paths, "PKI", str(tmp_path))
    (tmp_path / ("sa-next.key" if rotating else "sa.key")).touch()
    for name, year, key in zip(("cp2", "cp1"), (2020, 2021), keys):
        save(tmp_path / name, year, key)
    seen = {name: {"described": probe.described(str(tmp_path / name), "prod")} for name in ("cp1", "cp2")}
    assert history.backup_due(Host({"ansible_play_hosts": list(seen)}), described=seen)["due"] == due


@pytest.mark.parametrize(("ended", "due"), [("2021-01-01T00:00:01+00:00", True), ("2021-01-01T00:00:00+00:00", False)])
def test_a_backup_is_due_after_a_migration(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, ended: str, due: bool
) -> None:
    monkeypatch.setattr(backup_traits, "observe", lambda: {"sa": ["same"]})
    monkeypatch.setattr(probe.paths, "MIGRATION_ENDED", str(tmp_path / "ended"))
    (tmp_path / "ended").write_text(ended)
    save(tmp_path, 2021, "same")
    seen = {"cp1": {"described": probe.described(str(tmp_path), "prod")}}
    assert history.backup_due(Host({"ansible_play_hosts": ["cp1"]}), described=seen)["due"] == due


def test_a_backup_is_due_if_the_newest_is_unverified() -> None:
    seen = {"traits": {}, "pending": False, "migrated_at": "", "rotating": False, "newest": {"taken_at": "2021"}}
    decided = history.backup_due(Host({"ansible_play_hosts": ["cp1"]}), described={"cp1": {"described": seen}})
    assert decided[history.SHOWN] == ["A backup is due: the newest was not verified."]


def test_each_signer_has_the_time_of_its_newest_token(monkeypatch: pytest.MonkeyPatch) -> None:
    issued = [({"kid": key}, {"iat": at}) for key, at in (("a", 3), ("a", 1), ("b", 2), ("", 4), ("c", None))]
    texts = [".".join(base64.urlsafe_b64encode(json.dumps(part).encode()).decode() for part in one) for one in issued]
    monkeypatch.setattr(tokens, "_projected", lambda: [("pod", text) for text in texts])
    assert tokens.signers() == {"a": 3, "b": 2}


def test_a_proxy_is_inherited_if_all_components_had_it() -> None:
    def pod(*names: bytes) -> bytes:
        container = b"".join(with_field(7, with_field(1, name)) for name in (b"HTTPS_PROXY", b"TZ", *names))
        return b"k8s\0" + with_field(2, with_field(2, with_field(2, container)))

    values = {prefix + b"cp1": one for prefix, one in zip(stored.MIRROR_PODS, (pod(b"http_proxy"), pod(), pod()))}
    assert stored.proxy_variables(values, ["cp1", "cp2"]) == ["HTTPS_PROXY"]
