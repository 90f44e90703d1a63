# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

from types import SimpleNamespace
from typing import Any, cast

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.apply import objects, plan
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.apply.kubectl import Kubectl


def item(kind: str, name: str, namespace: str = "", api: str = "v1", **more: Any) -> dict[str, Any]:
    metadata = {"name": name, **({"namespace": namespace} if namespace else {})}
    return {"apiVersion": api, "kind": kind, "metadata": metadata, **more}


NAMESPACE = item("Namespace", "net")
CONFIG = item("ConfigMap", "cfg", "net", data={"a": "1"})
DEFINITION = item(
    "CustomResourceDefinition",
    "pools.example.org",
    api="apiextensions.k8s.io/v1",
    spec={"group": "example.org", "names": {"kind": "Pool"}},
)
POOL = item("Pool", "default", api="example.org/v1")


def keyed(*items: objects.Object) -> dict[objects.Key, objects.Object]:
    return {objects.key(each): each for each in items}


def test_flatten_opens_lists_and_drops_empty_documents() -> None:
    listed = {"apiVersion": "v1", "kind": "List", "items": [CONFIG, {"kind": "PodList", "items": [POOL]}]}
    assert objects.flatten([None, {}, NAMESPACE, listed]) == [NAMESPACE, CONFIG, POOL]


@pytest.mark.parametrize("text", ["", "\n"])
def test_no_answer_is_no_object(text: str) -> None:
    assert objects.from_answer(text) == {}


def test_key_ignores_the_api_version_and_a_missing_namespace() -> None:
    assert objects.key(item("Pod", "a")) == objects.key(item("Pod", "a", "default"))
    assert objects.key(item("X", "a", api="g/v1")) == objects.key(item("X", "a", api="g/v1beta1"))


def test_comparable_leaves_out_what_the_server_writes() -> None:
    live = {**CONFIG, "metadata": {**CONFIG["metadata"], "uid": "u", "managedFields": [], "generation": 3}, "status": 1}
    assert objects.comparable(live) == CONFIG


@pytest.mark.parametrize(
    ("live", "judged"),
    [
        ([], [NAMESPACE, DEFINITION]),
        ([NAMESPACE], [NAMESPACE, CONFIG, DEFINITION]),
        ([NAMESPACE, DEFINITION], [NAMESPACE, CONFIG, DEFINITION, POOL]),
    ],
)
def test_dry_run_waits_for_namespaces_and_definitions(live: list[Any], judged: list[Any]) -> None:
    assert plan.ready_for_dry_run([NAMESPACE, CONFIG, DEFINITION, POOL], keyed(*live)) == judged


def test_plan_creates_updates_and_leaves_alone() -> None:
    changed = {**CONFIG, "data": {"a": "2"}}
    decided = plan.make([NAMESPACE, CONFIG, POOL], keyed(NAMESPACE, CONFIG), keyed(NAMESPACE, changed))
    assert [(step.action, step.target) for step in decided.steps] == [
        ("update", "ConfigMap net/cfg"),
        ("create", "Pool default"),
    ]
    assert '"a": "1"' in str(decided.before)
    assert '"a": "2"' in str(decided.after)


def test_defaults_of_the_server_are_no_change() -> None:
    stored = {**CONFIG, "immutable": False}
    assert not plan.make([CONFIG], keyed(stored), keyed(stored)).changed


def test_a_diff_tells_which_values_of_a_secret_change_and_none_of_them() -> None:
    applied = {"metadata": {"name": "login", "annotations": {plan.LAST_APPLIED: '{"data": {"a": "b2xk"}}'}}}
    live = item("Secret", "login", data={"a": "b2xk", "b": "c2FtZQ=="}, **applied)
    wanted = item("Secret", "login", data={"a": "bmV3", "b": "c2FtZQ=="}, stringData={"c": "plain\ntext"})
    decided = plan.make([wanted], keyed(live), keyed(wanted))
    assert decided.changed
    text = f"{decided.before}{decided.after}"
    assert [value for value in ("b2xk", "bmV3", "c2FtZQ", "plain") if value in text] == []
    assert '"a": "(secret, new)"' in str(decided.after)
    assert '"b": "(secret)"' in str(decided.after)


def test_a_new_secret_is_hidden_too() -> None:
    decided = plan.make([item("Secret", "login", data={"a": "bmV3"})], {}, {})
    assert '"a": "(secret)"' in str(decided.after)


class Busy:
    """A runner whose API server does not answer at first."""

    def __init__(self, *errors: str) -> None:
        self.errors = list(errors)

    def run(self, _argv: list[str], **_options: Any) -> SimpleNamespace:
        if self.errors:
            raise KubeopsError("kubectl get failed", seen=self.errors.pop(0))
        return SimpleNamespace(stdout="")


def test_an_api_server_that_is_busy_is_asked_again() -> None:
    busy = Busy("Unable to connect to the server: unexpected EOF")
    assert Kubectl(cast("Any", busy), "admin.conf", timeout=5).live([NAMESPACE]) == {}
    wrong = Busy("error: the manifest is wrong", "never asked for")
    with pytest.raises(KubeopsError, match="the manifest is wrong"):
        Kubectl(cast("Any", wrong), "admin.conf", timeout=5).live([NAMESPACE])
    assert wrong.errors == ["never asked for"]


def test_a_definition_without_conditions_is_awaited() -> None:
    early = Busy("error: .status.conditions accessor error: <nil> is of the type <nil>, expected []interface{}")
    Kubectl(cast("Any", early), "admin.conf", timeout=5).apply([DEFINITION])
    assert not early.errors


def test_only_objects_with_the_labels_of_the_manifest_are_removed() -> None:
    def labelled(name: str, **labels: str) -> dict[str, Any]:
        made = item("ConfigMap", name)
        return {**made, "metadata": {**made["metadata"], "labels": labels}}

    wanted = [labelled(name, app="a") for name in ("ours", "theirs", "gone")]
    live = keyed(labelled("ours", app="a", more="b"), labelled("theirs", more="b"), labelled("other", app="a"))
    found = plan.make_removal(wanted, live)
    assert [(step.action, step.target) for step in found.steps] == [("delete", "ConfigMap ours")]
