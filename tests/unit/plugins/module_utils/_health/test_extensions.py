# SPDX-License-Identifier: GPL-3.0-or-later
"""Which admission webhooks without an endpoint can block an upgrade."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._health import extensions

Item = dict[str, Any]
NAMESPACES = {"shop": {"istio.io/rev": "new"}, "empty": {"istio.io/rev": "unused"}, "ci": {}}


class Api:
    """One webhook, whose Service has no endpoint."""

    def __init__(self, hook: Item) -> None:
        client = {"service": {"namespace": "istio-system", "name": "istiod"}}
        hook = {"name": "inject", "clientConfig": client, "rules": rules("pods"), **hook}
        self.lists = {
            "mutatingwebhookconfigurations": [{"metadata": {"name": "istio"}, "webhooks": [hook]}],
            "namespaces": [{"metadata": {"name": name, "labels": labels}} for name, labels in NAMESPACES.items()],
            "pods": [{"metadata": {"namespace": "shop", "labels": {"app": "web"}}}, {"metadata": {"namespace": "ci"}}],
        }

    def items(self, path: str, _fields: object = ()) -> list[Item]:
        return self.lists.get(path.rpartition("/")[2], [])

    each = items

    def get(self, _path: str) -> None:
        return None


def rules(*resources: str) -> list[Item]:
    return [{"apiGroups": [""], "resources": list(resources)}]


def revision(name: str) -> Item:
    return {"namespaceSelector": {"matchExpressions": [{"key": "istio.io/rev", "operator": "In", "values": [name]}]}}


def app(name: str) -> Item:
    return {"objectSelector": {"matchLabels": {"app": name}}}


CASES = {
    "all pods": ({"namespaceSelector": {}, "objectSelector": {}}, True),
    "a revision in use": (revision("new"), True),
    "a retired revision": (revision("old"), False),
    "a namespace without pods": (revision("unused"), False),
    "a pod has opted in": (app("web"), True),
    "no pod has opted in": (app("db"), False),
    "both selectors must match one pod": ({**app("web"), **revision("unused")}, False),
    "other resources have other labels": ({**revision("old"), "rules": rules("pods", "nodes")}, True),
    "fails open": ({"failurePolicy": "Ignore"}, False),
}


@pytest.mark.parametrize(("hook", "blocks"), CASES.values(), ids=CASES)
def test_selectors(hook: Item, blocks: bool) -> None:
    api: Any = Api(hook)
    assert extensions.blocking(api) == ({"istio/inject": "istio-system/istiod"} if blocks else {})
    assert len(extensions.webhooks(api)) == 1, "check_cluster still reports it"
