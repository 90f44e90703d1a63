# SPDX-License-Identifier: GPL-3.0-or-later
"""Selectors, refusals, pages, exports and the plan to approve."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.objects import model, report, store
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.objects.selection import Selection
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.objects import (
    export,
    query,
    restore_objects,
    source,
)
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests import shop
from tools import paths

OBJECTS = shop.objects("shop")


def host(check: bool = False, **given: Any) -> Host:
    defaults = yaml.safe_load((paths.ROOT / "roles/restore_objects/defaults/main.yml").read_text())
    own = {name if name.startswith("kubeops_") else f"restore_objects_{name}": value for name, value in given.items()}
    defaults["kubeops_snapshot"] = "newest"
    return Host({**defaults, **own, "ansible_check_mode": check, "ansible_play_hosts": ["cp1", "cp2"]})


@pytest.mark.parametrize(
    ("selector", "matches"),
    [
        ("app=web", True), ("app == db", False), ("app!=web", False), ("tier!=db", True), ("app", True),
        ("!app", False), ("app in (db, web), !tier", True), ("app notin (db,web)", False), ("app=web,tier", False),
        ("empty=", True), ("app=", False),
    ],
)  # fmt: skip
def test_label_selectors(selector: str, matches: bool) -> None:
    body = shop.manifest("v1", "Secret", "a", metadata={"labels": {"app": "web", "empty": ""}})
    assert Selection(labels=selector).matches(body) == matches


@pytest.mark.parametrize(("text", "bits"), [("a", 0b011), ("a > `0`", 0b010), ("contains(b, 'x')", 0b100), ("c", 0)])
def test_queries(text: str, bits: int) -> None:
    assert int(query.matches(text, [{"a": 0}, {"a": 1}, {"a": "", "b": "xy"}]), 16) == bits


@pytest.mark.parametrize(
    ("given", "message"),
    [
        ({"kubeops_snapshot": ""}, "kubeops_snapshot is empty"),
        ({}, "needs a selection"),
        ({"names": ["a"], "overwrite": True}, "kubeops_confirm=kubernetes"),
        ({"labels": "app: web"}, "not a label selector"),
        ({"labels": " "}, "not a label selector"),
        ({"query": "kind = 'Pod'"}, "restore_objects_query is not valid"),
        ({"query": "lower(kind)"}, "Unknown function"),
        ({"dest": "/"}, "restore_objects_dest is not a file"),
        ({"kubeops_backup_key": "/"}, "kubeops_backup_key is not a file"),
    ],
)
def test_bad_requests(given: dict[str, Any], message: str) -> None:
    with pytest.raises(Refusal, match=message):
        restore_objects.refuse_request(host(**given))


def test_the_snapshot_must_fit_the_first_usable_node(tmp_path: Path) -> None:
    def chosen(here: Host, uid: str = "ours", key: str = "secretbox:new") -> dict[str, Any]:
        facts = {"kubernetes_uid": uid, "kubernetes_cas": [uid], "encryption_keys": [key]}
        cluster = {"uid": "ours", "cas": ["ours"], "encryption_keys": ["secretbox:new"]}
        opened = {"path": str(tmp_path / "a.db"), "plain": "a.db", "facts": facts}
        return source.chosen(here, source=opened, checked={"cp1": {"unreachable": True}, "cp2": {"cluster": cluster}})

    assert chosen(host(other_cluster=True), uid="theirs")["host"] == "cp2"
    assert chosen(host())["directory"] != chosen(host(check=True))["directory"]
    assert chosen(host(kubeops_encryption_config="/keys"), key="secretbox:old")["uploads"][1]["src"] == "/keys"
    with pytest.raises(Refusal, match="another cluster"):
        chosen(host(), uid="theirs")
    with pytest.raises(Refusal, match="secretbox:old"):
        chosen(host(), key="secretbox:old")


def test_an_approval_covers_the_snapshot_and_unlisted_objects() -> None:
    def changes(last: str, sha256: str) -> str:
        keys = [model.Key("Secret", "shop", str(name)) for name in (*range(report.ROWS), last)]
        items = [model.Item(model.Entry(key, "v1", "secrets", 0), model.MISSING, model.CREATE) for key in keys]
        planned = {"summary": report.summary(items, []), "digest": report.digest(items)}
        found = restore_objects.changes(host(), planned=planned, source={"path": "a", "facts": {"sha256": sha256}})
        assert f"shop/{last}" not in str(found)
        return str([one["change"] for one in found["changes"]])

    assert len({changes("x", "1"), changes("y", "1"), changes("x", "2")}) == 3


@pytest.mark.parametrize("size", [1, 300, 10**6])
def test_pages_have_each_object_once(size: int, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(store, "PAGE_BYTES", size)
    path = str(tmp_path / "a")
    store.write_pages(path, OBJECTS)
    pages = [store.page(path, 0)]
    while offset := pages[-1]["next_offset"]:
        pages.append(store.page(path, offset))
    assert [body for one in pages for body in store.unpacked(one["page"])] == OBJECTS


def test_an_export_is_private_atomic_and_keeps_the_old_file(tmp_path: Path) -> None:
    def interrupted() -> Iterator[shop.Body]:
        yield OBJECTS[0]
        raise KubeopsError("the node is unreachable")

    path = tmp_path / "shop.yml"
    path.write_text("mine")
    with pytest.raises(KubeopsError):
        export.write(path, interrupted())
    assert list(tmp_path.iterdir()) == [path]
    assert Path(export.write(path, OBJECTS)[1]).read_text() == "mine"
    assert list(yaml.safe_load_all(path.read_text())) == OBJECTS
    assert path.stat().st_mode & 0o777 == 0o600
    assert export.write(path, OBJECTS) == (False, "")


@pytest.mark.parametrize(("different", "overwrite", "advised"), [(1, False, True), (1, True, False), (0, False, False)])
@pytest.mark.parametrize("done", [{"skipped": True}, {"backup_file": ""}])
def test_the_result_says_how_to_overwrite_what_was_left_out(different, overwrite, advised, done):
    planned = {"summary": {"actions": {}, "states": {model.DIFFERS: different}}}
    shown = restore_objects.outcome(host(overwrite=overwrite), planned=planned, done=done)["shown"]
    assert ("restore_objects_overwrite=true" in shown[-1]) == advised
