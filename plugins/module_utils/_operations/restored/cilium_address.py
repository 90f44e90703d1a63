# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Points the snapshot's Cilium to the present endpoint, if the restore could not keep the running one.

Without kube-proxy, the chart gives its containers the address in two variables (k8sServiceHost, k8sServicePort).
"""

from __future__ import annotations

from collections.abc import Iterator
from copy import deepcopy
from urllib.parse import urlsplit

from ..._core.plan import Step
from ..._health.diagnosis.cilium.model import HOST_VARIABLE, PORT_VARIABLE
from ..._health.system_objects.model import Item, Key
from ..._health.system_objects.workloads import pod_spec
from ..._kube.api import MERGE_PATCH, ApiClient, object_path
from ..._kube.daemon_set import DaemonSet
from ..._network.cni.installed import direct_endpoints
from . import cilium
from .model import Before

REDIRECT = "redirect"


def plan(api: ApiClient, before: Before, old: str, new: str) -> Iterator[Step]:
    """old: the snapshot's endpoint. It stays if the agents worked with it just before the restore."""
    if new in ("", old) or old in before.cilium.get("endpoints", ()):
        return
    for namespace in sorted({agent["metadata"]["namespace"] for agent in cilium.agents(api)}):
        for kind in ("DaemonSet", "Deployment"):
            for item in api.items(Key(kind, "", namespace).path):
                key = Key(kind, item["metadata"]["name"], namespace)
                if key.name.startswith(cilium.NAMES) and old in direct_endpoints([item["spec"]["template"]]):
                    data = {"key": key, "old": old, "new": new, "managers": item["metadata"].get("managedFields", [])}
                    yield Step(REDIRECT, str(key), f"the snapshot has the old endpoint {old}", data)


def moved(workload: Item, endpoint: str) -> Item:
    """The merge patch that gives its containers this address (pure)."""
    url, spec = urlsplit(f"//{endpoint}"), deepcopy(pod_spec(workload))
    values = {HOST_VARIABLE: url.hostname, PORT_VARIABLE: str(url.port)}
    lists = {name: spec[name] for name in ("initContainers", "containers") if name in spec}
    for container in (container for containers in lists.values() for container in containers):
        for entry in container.get("env", ()):
            if entry["name"] in values and "value" in entry:
                entry["value"] = values[entry["name"]]
    return {"spec": {"template": {"spec": lists}}}


def act(api: ApiClient, step: Step) -> None:
    """The old field managers are put back, because Helm 4 refuses to change a field that another one owns."""
    key: Key = step.data["key"]
    if not (live := api.get(key.path)):
        return
    api.patch(key.path, moved(live, step.data["new"]), MERGE_PATCH)
    api.patch(key.path, {"metadata": {"managedFields": step.data["managers"]}}, MERGE_PATCH)
    # A rollout would stop at the first node that is gone.
    for pod in DaemonSet(api, key.namespace, key.name).pods(live).values() if key.kind == "DaemonSet" else ():
        if step.data["old"] in direct_endpoints([pod]):
            api.delete(object_path("pods", pod["metadata"]["name"], key.namespace))
