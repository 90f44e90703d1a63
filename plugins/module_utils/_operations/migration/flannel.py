# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""flannel's API objects during a migration, whoever installed it."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any

from ..._kube import api_object
from ..._kube.api import MERGE_PATCH, ApiClient, object_path
from ..._kube.workload import APPS
from . import flannel_settings
from .flannel_settings import NETWORK

Object = Mapping[str, Any]

NAMESPACE, CONFIG, CONTAINER = "kube-flannel", "kube-flannel-cfg", "kube-flannel"
RBAC = "rbac.authorization.k8s.io/v1"
DAEMON_SET = object_path("daemonsets", "kube-flannel-ds", NAMESPACE, APPS)
CONFIG_MAP = object_path("configmaps", CONFIG, NAMESPACE)
# flanneld reads each flag from a variable too (SetFlagsFromEnv in its main.go).
NODE, PATH = "KUBEOPS_NODE_NAME", "FLANNELD_NET_CONFIG_PATH"
# On the pod template, because a changed ConfigMap restarts no pod.
SUBNET = "kubeops.io/pod-subnet"
# Each agent needs 15 seconds to be ready. Traffic does not depend on them, because the kernel keeps the routes.
AT_ONCE = 10


def with_subnets(text: str, subnets: Sequence[str]) -> str:
    """Its network configuration for these subnets (pure)."""
    keys = {"IPv6Network" if ":" in subnet else "Network": subnet for subnet in subnets}
    return json.dumps({**json.loads(text), **keys}, indent=2) + "\n"


def set_subnets(api: ApiClient, nodes: Iterable[str], subnets: Sequence[str], *, replace: bool) -> None:
    """Give these nodes a configuration of their own: flanneld exits if its pod CIDR is outside its network."""
    data = (api.get(CONFIG_MAP) or {})["data"]
    keys = [_key(node) for node in nodes if replace or _key(node) not in data]
    api.patch(CONFIG_MAP, {"data": dict.fromkeys(keys, with_subnets(data[NETWORK], subnets))}, MERGE_PATCH)


def use_own_configurations(api: ApiClient) -> None:
    """This restarts the agents, one at a time. The kernel keeps their routes meanwhile."""
    containers = api_object.containers(api.get(DAEMON_SET) or {})
    others = [entry for candidate in containers if candidate["name"] == CONTAINER for entry in candidate.get("env", ())]
    own: list[dict[str, object]] = [
        {"name": NODE, "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}},
        {"name": PATH, "value": f"/etc/kube-flannel/{_key(f'$({NODE})')}"},
    ]
    order = [{"name": name} for name in dict.fromkeys(entry["name"] for entry in (*others, *own))]
    container = {"name": CONTAINER, "env": own, "$setElementOrder/env": order}
    api.patch(DAEMON_SET, {"spec": {"template": {"spec": {"containers": [container]}}}})


def use_shared_configuration(api: ApiClient, subnets: Sequence[str]) -> None:
    """Restart the agents with net-conf.json, which has these subnets by now."""
    container = {"name": CONTAINER, "env": [{"name": name, "$patch": "delete"} for name in (NODE, PATH)]}
    template = {"metadata": {"annotations": {SUBNET: ",".join(subnets)}}, "spec": {"containers": [container]}}
    api.patch(DAEMON_SET, {"spec": {"template": template}})


def remove_own_configurations(api: ApiClient) -> None:
    """After no agent reads them any more."""
    own = [key for key in (api.get(CONFIG_MAP) or {})["data"] if key.startswith("node-")]
    api.patch(CONFIG_MAP, {"data": dict.fromkeys(own)}, MERGE_PATCH)


def _key(node: str) -> str:
    return f"node-{node}"


def settings(api: ApiClient, daemon_set: Object) -> dict[str, str]:
    """Those that another manifest or pod network may lack."""
    found = (
        api.get(object_path("configmaps", name, daemon_set["metadata"]["namespace"])) for name in _maps(daemon_set)
    )
    data: dict[str, str] = next((item["data"] for item in found if item and NETWORK in item.get("data", ())), {})
    return flannel_settings.unusual(daemon_set, data)


def objects(api: ApiClient, daemon_set: Object) -> list[dict[str, Any]]:
    """What belongs to this DaemonSet alone. Its namespace does if it has nothing else."""
    namespace, account = (
        daemon_set["metadata"]["namespace"],
        daemon_set["spec"]["template"]["spec"].get("serviceAccountName"),
    )
    found = [reference(APPS, "DaemonSet", daemon_set["metadata"]["name"], namespace)]
    found += [reference("v1", "ConfigMap", name, namespace) for name in _maps(daemon_set) if "flannel" in name]
    if "flannel" in (account or ""):
        found += [reference("v1", "ServiceAccount", account, namespace), *_permissions(api, account, namespace)]
    pods = api.items(object_path("pods", "", namespace)) if namespace == NAMESPACE else None
    owners = {owner["uid"] for pod in pods or () for owner in pod["metadata"].get("ownerReferences") or [{"uid": ""}]}
    return [*found, reference("v1", "Namespace", namespace)] if owners == {daemon_set["metadata"]["uid"]} else found


def _maps(daemon_set: Object) -> list[str]:
    volumes = daemon_set["spec"]["template"]["spec"].get("volumes", ())
    return [volume["configMap"]["name"] for volume in volumes if "configMap" in volume]


def _permissions(api: ApiClient, account: str, namespace: str) -> Iterator[dict[str, Any]]:
    for binding in api.items(object_path("clusterrolebindings", "", group=RBAC)):
        if [(subject["name"], subject.get("namespace")) for subject in binding.get("subjects") or ()] == [
            (account, namespace)
        ]:
            yield reference(RBAC, "ClusterRoleBinding", binding["metadata"]["name"])
            if "flannel" in binding["roleRef"]["name"]:
                yield reference(RBAC, "ClusterRole", binding["roleRef"]["name"])


def reference(version: str, kind: str, name: str, namespace: str = "") -> dict[str, Any]:
    """Enough of an object for kubectl to find it (pure)."""
    return {
        "apiVersion": version,
        "kind": kind,
        "metadata": {"name": name, **({"namespace": namespace} if namespace else {})},
    }
