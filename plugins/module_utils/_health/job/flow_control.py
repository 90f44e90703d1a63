# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether API Priority and Fairness lets the controllers' requests through. Changes nothing.

The API server classifies a request after impersonation, and names the FlowSchema in a header:
https://kubernetes.io/docs/reference/debug-cluster/flow-control/
"""

from __future__ import annotations

from dataclasses import replace
from itertools import product
from typing import TypedDict

from ..._core.errors import KubeopsError
from ..._kube.api import TOO_MANY_REQUESTS, ApiClient, object_path
from ..._kube.workload import APPS
from ..state import uncached
from . import sample
from .sample import Item

SCHEMAS = "/apis/flowcontrol.apiserver.k8s.io/v1/flowschemas"
SCHEMA_HEADER = "x-kubernetes-pf-flowschema-uid"
DEFAULT = "apf.kubernetes.io/autoupdate-spec"
CONTROLLERS = ("replicaset", "deployment", "statefulset", "job", "endpointslice", "daemon-set")
USERS = (
    "system:kube-controller-manager",
    "system:kube-scheduler",
    *(f"system:serviceaccount:kube-system:{name}-controller" for name in CONTROLLERS),
)
# A request waits in its queue for a quarter of its timeout. The writes are dry runs of empty objects.
REQUESTS = (
    ("GET", f"{object_path('pods', 'kubeops-none', 'default')}?timeout=4s"),
    ("POST", f"{object_path('pods', '', 'default')}?timeout=4s&dryRun=All"),
    ("PUT", f"{object_path('replicasets', 'kubeops-none', 'default', APPS)}/status?timeout=4s&dryRun=All"),
)


class Starved(TypedDict):
    """A FlowSchema whose requests are rejected. only_system: it is no default, and names only parts of Kubernetes."""

    schema: str
    level: str
    users: list[str]
    only_system: bool


def starved(api: ApiClient) -> list[Starved]:
    """Default FlowSchemas are not tested. With those, HTTP 429 means only that the API server is busy."""
    every = api.items(SCHEMAS)
    levels = api.items(SCHEMAS.replace("flowschemas", "prioritylevelconfigurations"))
    own_levels = {level["metadata"]["name"] for level in levels if not _is_default(level)}
    schemas = {
        schema["metadata"]["uid"]: schema for schema in every if not _is_default(schema) or _level(schema) in own_levels
    }
    client = replace(uncached(api, sample.REQUEST_SECONDS), retries=False)

    def test(attempt: tuple[str, tuple[str, str]]) -> str | None:
        user, (method, path) = attempt
        try:
            answer = client.request(path, method, None if method == "GET" else {}, {"Impersonate-User": user})
        except KubeopsError:
            return None
        return answer.headers.get(SCHEMA_HEADER, "") if answer.status == TOO_MANY_REQUESTS else ""

    first = sample.attempt(test, list(product(USERS, REQUESTS))) if schemas else {}
    # In a level with one seat, these requests reject each other. So one for each FlowSchema is repeated alone.
    examples = {uid: attempt for attempt, uid in first.items() if uid in schemas}
    confirmed = {uid for uid, attempt in examples.items() if test(attempt) == uid}
    rejected = {attempt: uid for attempt, uid in first.items() if uid in confirmed}
    return [
        Starved(
            schema=schema["metadata"]["name"],
            level=_level(schema),
            users=users,
            only_system=_is_only_for_system(schema),
        )
        for uid, schema in schemas.items()
        if (users := sorted({user for (user, __), schema in rejected.items() if schema == uid}))
    ]


def _is_default(item: Item) -> bool:
    return (item["metadata"].get("annotations") or {}).get(DEFAULT) == "true"


def _level(schema: Item) -> str:
    return str(schema["spec"]["priorityLevelConfiguration"]["name"])


def _is_only_for_system(schema: Item) -> bool:
    subjects = [subject for rule in schema["spec"].get("rules", ()) for subject in rule["subjects"]]
    names = (
        subject.get("user", {}).get("name")
        or "system:serviceaccount:{namespace}:{name}".format(**subject["serviceAccount"])
        if subject["kind"] != "Group"
        else ""
        for subject in subjects
    )
    return not _is_default(schema) and all(name in USERS for name in names)
