# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Updates the endpoint that kube-proxy and joining nodes get from the cluster."""

from __future__ import annotations

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._core.plan import Plan
from ..._core.runner import Runner
from ..._kube import api_object, kubeconfig
from ..._kube.api import AS_KUBEADM, MERGE_PATCH, ApiClient, admin, object_path
from ..._kube.workload import remaining, rolled_out
from ..._kubeadm import command, stored_configuration
from ..._network.cni import installed
from ..ca_rotation.publish import CLUSTER_INFO
from . import plan
from .certificate import node_document

PROXY_CONFIG = object_path("configmaps", "kube-proxy", "kube-system")
PROXY = object_path("daemonsets", "kube-proxy", "kube-system", "apps/v1")
CILIUM_PODS = object_path("pods", "") + "?labelSelector=k8s-app%3Dcilium"
PROXY_PODS = object_path("pods", "", "kube-system") + "?labelSelector=k8s-app%3Dkube-proxy"
PROXY_KEY = "kubeconfig.conf"
# Set on the ConfigMap and on the pod template. The pods are replaced if the two differ.
ANNOTATION = "kubeops.io/endpoint"
UPLOAD_SECONDS = 120.0
ROLLOUT_SECONDS = 300.0


def observe(wanted: plan.Wanted) -> Plan:
    """Read the ConfigMaps, and plan."""
    with admin() as api:
        api.require_healthy()
        proxy, pods, info = api.get(PROXY_CONFIG) or {}, api.get(PROXY) or {}, api.get(CLUSTER_INFO) or {}
        annotation = api_object.annotation(proxy, ANNOTATION)
        seen = plan.Cluster(
            configuration=stored_configuration.read(api),
            proxy=kubeconfig.server(proxy.get("data", {}).get(PROXY_KEY, "")),
            info=kubeconfig.server(info.get("data", {}).get("kubeconfig", "")),
            proxy_behind=bool(pods and annotation)
            and api_object.annotation(pods["spec"]["template"], ANNOTATION) != annotation,
        )
    return plan.cluster(wanted, seen)


def cilium_endpoints() -> list[str]:
    """The API endpoints that Cilium's agents have from the chart's k8sServiceHost and k8sServicePort."""
    with admin() as api:
        return installed.direct_endpoints(api.items(CILIUM_PODS))


def old_proxy_pods() -> list[str]:
    """The kube-proxy pods that have not been replaced since the endpoint changed."""
    with admin() as api:
        template = (api.get(PROXY) or {}).get("spec", {}).get("template", {})
        marks = (api_object.annotation(item, ANNOTATION) for item in (api.get(PROXY_CONFIG) or {}, template))
        url = next(filter(None, marks), "")
        return [
            pod["metadata"]["name"]
            for pod in (api.items(PROXY_PODS) if url else ())
            if api_object.annotation(pod, ANNOTATION) != url and not pod["metadata"].get("deletionTimestamp")
        ]


def act(runner: Runner, planned: Plan, wanted: plan.Wanted) -> list[str]:
    """Carry out the steps, and return warnings."""
    with admin() as api:
        for step in planned.steps:
            if step.target == plan.KUBE_PROXY:
                _update(api, PROXY_CONFIG, PROXY_KEY, wanted)
            elif step.target == plan.PROXY_PODS:
                annotations = {"annotations": {ANNOTATION: wanted.url}}
                api.patch(PROXY, {"spec": {"template": {"metadata": annotations}}})
            elif step.target == plan.CLUSTER_INFO:
                _update(api, CLUSTER_INFO, "kubeconfig", wanted)
            else:
                with command.config_file(node_document(api) + step.data["text"]) as path:
                    command.run(runner, ["init", "phase", "upload-config", "kubeadm", "--config", path], UPLOAD_SECONDS)
        restarted = any(step.target == plan.PROXY_PODS for step in planned.steps)
        return [] if not restarted or _replaced(api) else [_NOT_REPLACED]


_NOT_REPLACED = (
    f"the restart of kube-proxy made no progress for {ROLLOUT_SECONDS:g} s, and some pods may use the old endpoint. "
    "Keep the old endpoint until this command succeeds: kubectl -n kube-system rollout status daemonset/kube-proxy"
)


def _update(api: ApiClient, path: str, key: str, wanted: plan.Wanted) -> None:
    text = str((api.get(path) or {})["data"][key])
    body = {
        "metadata": {"annotations": {ANNOTATION: wanted.url}},
        "data": {key: kubeconfig.with_server(text, wanted.url)},
    }
    api.patch(path + AS_KUBEADM, body, MERGE_PATCH)


def _replaced(api: ApiClient) -> bool:
    try:
        return rolled_out(clock.watch(lambda: api.get(PROXY), rolled_out, ROLLOUT_SECONDS, remaining=remaining))
    except KubeopsError:
        return False  # the API server may have just restarted
