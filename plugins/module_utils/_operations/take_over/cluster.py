# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts in the cluster: workloads that use nginx-proxy, and CoreDNS. Also observes Calico."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import Any

from ..._core import clock, files
from ..._core.errors import KubeopsError
from ..._core.plan import Plan, Refused, Step
from ..._core.runner import Runner
from ..._kube import api_object, workload
from ..._kube.api import AS_KUBEADM, MERGE_PATCH, ApiClient, admin, object_path
from ..._kubeadm import cluster_configuration, command, config, output, reconfigure, stored_configuration
from ..._kubeadm.live_settings_probe import FIELD_MANAGER
from ..._network.cni import calico, calico_kubespray, calico_probe, calico_settings
from ..._network.dns import cache, coredns
from ..endpoint.cluster import ANNOTATION
from . import dns_cache, model, plan
from .model import Part, Request

NAMESPACE = "kube-system"
SERVICES_ENDPOINT = object_path("configmaps", plan.SERVICES_ENDPOINT, NAMESPACE)
DNS_SERVICE = "kube-dns"
JSON_PATCH = "application/json-patch+json"
ROLLOUT_SECONDS, SECONDS_FOR_EACH_POD = 300.0, 30.0


def observe(runner: Runner, service_subnet: str) -> dict[str, Any]:
    """What the inventory's new values depend on."""
    argv = ["kubeadm", "config", "images", "list", "--kubernetes-version", reconfigure.own_version()]
    images = runner.run(argv, timeout=30).stdout
    with admin() as api:
        api.require_healthy()
        dns = api.get(coredns.DEPLOYMENT)
        network = calico_probe.live(api, NAMESPACE)
        found = {
            "endpoint": cluster_configuration.endpoint(stored_configuration.read(api)),
            "nodes": [item["metadata"]["name"] for item in api.items(object_path("nodes", ""))],
            "etcd_tag": output.image_tag(images, "etcd"),
            "calico_uses_etcd": bool(network and "etcd_endpoints" in network.config),
            "calico": _calico(network) if network and calico_kubespray.is_pending(network, FIELD_MANAGER) else None,
            "dns_cache": dns_cache.observe(api, service_subnet),
        }
        if not dns or not plan.is_kubesprays(dns):
            return {**found, "coredns": None}
        stays = plan.why_coredns_stays(dns, output.image_tag(images, "coredns"), _conflicts(api, service_subnet))
    return {**found, "coredns": {"stays": stays}}


def _calico(network: calico_settings.Live) -> dict[str, Any]:
    return {
        "image": calico.container(network.daemon_set)["image"],
        "obstacles": calico_kubespray.obstacles(network),
        "encapsulation": calico_kubespray.encapsulation(network),
    }


def _conflicts(api: ApiClient, service_subnet: str) -> list[str]:
    """The Services that have the name or the address of kubeadm's, but not both."""
    named = dns_cache.services(api, f"metadata.namespace={NAMESPACE},metadata.name={DNS_SERVICE}")
    return sorted(named ^ dns_cache.services(api, f"spec.clusterIP={cache.nameservers(service_subnet)[-1]}"))


def _workloads(api: ApiClient) -> Iterator[tuple[str, dict[str, Any]]]:
    """Those that may run before Services work, with their paths."""
    for resource, namespace in (("deployments", NAMESPACE), ("daemonsets", "")):
        for item in api.items(object_path(resource, "", namespace, workload.APPS)):
            yield object_path(resource, item["metadata"]["name"], item["metadata"]["namespace"], workload.APPS), item


def _label(path: str) -> str:
    return "/".join(path.split("/")[-3:])


def _plan_clients(request: Request) -> Plan:
    """The annotation on the ConfigMap tells a repeated run that the pods have to follow."""
    wanted = request.endpoint
    with admin() as api:
        found, workloads = api.get(SERVICES_ENDPOINT) or {"metadata": {}}, dict(_workloads(api))
    data = found.get("data") or {}
    server = f"https://{data.get(plan.HOST)}:{data.get(plan.PORT)}"
    update = Step("update", f"ConfigMap {plan.SERVICES_ENDPOINT}", f"it points to {server}")
    steps = [update] if wanted.left(server) else []
    if steps or api_object.annotation(found, ANNOTATION) == wanted.url:
        steps += [
            Step("roll out", _label(path), "its pods use nginx-proxy", {"path": path})
            for path, item in workloads.items()
            if item["metadata"]["namespace"] == NAMESPACE
            and plan.reads_services_endpoint(item)
            and api_object.annotation(item["spec"]["template"], ANNOTATION) != wanted.url
        ]
    refusals = [
        Refused(
            "take_over.fixed_endpoint",
            f"{_label(path)} connects to {place}, which would go away",
            "",
            plan.endpoint_fix(item),
        )
        for path, item in workloads.items()
        for place in plan.proxied_endpoints(item, request.helm_release)
        if wanted.left(f"https://{place}")
    ]
    return Plan(tuple(steps), tuple(refusals))


def _move_clients(request: Request, planned: Plan) -> None:
    host, __, port = request.endpoint.endpoint.rpartition(":")
    marked = {"metadata": {"annotations": {ANNOTATION: request.endpoint.url}}}
    with admin() as api:
        for step in planned.steps:
            if "path" not in step.data:
                api.patch(SERVICES_ENDPOINT, {**marked, "data": {plan.HOST: host, plan.PORT: port}}, MERGE_PATCH)
                continue
            api.patch(step.data["path"], {"spec": {"template": marked}})
            if why := _await_rollout(api, step.data["path"]):
                fix = "check its pods, and run again once they are ready; nginx-proxy keeps running until then"
                raise KubeopsError(f"{step.target} was not rolled out", why, fix)


def _await_rollout(api: ApiClient, path: str) -> str:
    """Why the rollout is incomplete in the end; empty if it is complete."""
    pods = (api.get(path) or {}).get("status", {}).get("desiredNumberScheduled", 0)
    seconds = ROLLOUT_SECONDS + SECONDS_FOR_EACH_POD * pods
    return clock.watch(lambda: workload.pending(item) if (item := api.get(path)) else "", lambda why: not why, seconds)


def _plan_dns(request: Request) -> Plan:
    """kubeadm keeps the Corefile and the replica count. Kubespray's Service stays, because the DNS cache uses it."""
    init, cluster, *_others = request.documents
    if "addon/coredns" in init["skipPhases"]:
        return Plan()
    with admin() as api:
        found = api.get(coredns.DEPLOYMENT)
        served = api.get(object_path("services", DNS_SERVICE, NAMESPACE))
    if not found or (served and not plan.is_kubesprays(found)):
        return Plan()
    stays = (observe(request.runner, cluster["networking"]["serviceSubnet"])["coredns"] or {}).get("stays")
    if stays:
        evidence = f"CoreDNS cannot be taken over, because {stays}"
        return Plan(refusals=(Refused("take_over.coredns", evidence, "kubeops_addons", "remove coredns from it"),))
    return Plan((Step("replace", "Deployment coredns", "kubeadm's is upgraded with the cluster; the Corefile stays"),))


def _replace_dns(request: Request, _planned: Plan) -> None:
    with admin() as api:
        old = api.get(coredns.DEPLOYMENT) or {}
        if plan.is_kubesprays(old):
            objects = [old, api.get(coredns.CONFIG)]
            files.write_atomic(model.kept_path("coredns.json"), json.dumps(objects, indent=2) + "\n", mode=0o600)
        managers = plan.as_kubeadms(old["metadata"].get("managedFields", ()))
        api.patch(coredns.DEPLOYMENT + AS_KUBEADM, {"metadata": {"managedFields": managers}}, MERGE_PATCH)
        with command.config_file(config.dump(request.documents)) as path:
            argv = ["init", "phase", "addon", "coredns", "--config", path]
            command.run(request.runner, argv, reconfigure.PHASE_TIMEOUT)
        if why := _await_rollout(api, coredns.DEPLOYMENT):
            restored: Any = [{"op": "replace", "path": "/spec/template", "value": old["spec"]["template"]}]
            api.patch(coredns.DEPLOYMENT + AS_KUBEADM, restored, JSON_PATCH)
            fix = "check the events of the pods with the label k8s-app=kube-dns, then run again"
            raise KubeopsError("kubeadm's CoreDNS did not become ready, so the previous pods were restored", why, fix)


PARTS = {"clients": Part(_plan_clients, _move_clients), "dns": Part(_plan_dns, _replace_dns)}
