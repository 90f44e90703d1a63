# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restores the API objects of kubeadm and the API server that are missing or broken. Runs on one control plane node."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from ..._core import clock, files, paths, simple_yaml
from ..._core.errors import KubeopsError
from ..._core.plan import Plan, Refused, Step, refuse
from ..._core.runner import Runner
from ..._health.system_objects import addon_probe, default_roles, model, probe
from ..._health.system_objects.model import Fault
from ..._kube import api_object, argo_cd, static_pod, workload
from ..._kube.api import API_SERVER_MANIFEST, AS_KUBEADM, MERGE_PATCH, ApiClient, object_path
from ..._kubeadm import component, config
from ..._kubeadm.addons import NAMESPACE
from ..._kubeadm.local_health import API_SERVER
from ..._kubeadm.privileged import privileged
from ..._network.dns.coredns import RESTARTED
from . import kept

RESTORE, RESTART = "restore", "restart"
VERIFY_SECONDS = 30.0
ROLLOUT_SECONDS = 120.0
FROM_INVENTORY = "is generated from the inventory. Settings that were only in the cluster are lost."
WARNINGS = {
    model.COREFILE: "gets kubeadm's Corefile. Run create_cluster to add the inventory's DNS settings again.",
    model.KUBEADM_CONFIG: FROM_INVENTORY,
    model.KUBELET_CONFIG: FROM_INVENTORY,
    model.PROXY_CONFIG: FROM_INVENTORY,
    model.ADMINS: "gives every copy of admin.conf its rights back.",
    probe.PUBLIC_ACCESS: "lets anonymous clients read cluster-info again.",
}


def plan(runner: Runner, documents: Sequence[config.Document]) -> Plan:
    """One step for each fault that diagnosis finds, except in Argo CD's objects.

    documents: the inventory's, for settings that are lost.
    """
    with privileged() as api:
        faults = [fault for fault in probe.faults(runner, api, documents) if not argo_cd.manages(fault.live)]
        refusals = _refusals(api, faults, documents)
    steps = [
        Step(RESTORE, str(fault.key), "it {difference}, so {symptom}".format(**fault.as_dict()), {"fault": fault})
        for fault in faults
    ]
    if any(fault.repaired is None for fault in faults):
        steps.append(Step(RESTART, API_SERVER, "it restores its default roles and bindings when it starts"))
    warnings = tuple(f"The {fault.key} {WARNINGS[fault.key]}" for fault in faults if fault.key in WARNINGS)
    before = {str(fault.key): fault.as_dict()["difference"] for fault in faults}
    return Plan(tuple(steps), refusals, before, dict.fromkeys(before, "restored"), warnings)


def restarts_api_server(planned: Plan) -> bool:
    """Whether act restarts this node's API server."""
    return any(step.action == RESTART for step in planned.steps)


def _refusals(api: ApiClient, faults: Sequence[Fault], documents: Sequence[config.Document]) -> tuple[Refused, ...]:
    missing = {fault.key for fault in faults if fault.live is None}
    if {model.KUBEADM_CONFIG, model.CLUSTER_INFO, model.ADMINS} <= missing:
        # With cluster-info, the load balancers would send clients to an API server without the cluster's data.
        seen = f"{api.url} has none of kubeadm's objects, so its etcd is probably empty"
        return (Refused("repair.empty_cluster", seen, "", "restore etcd from a backup with restore_etcd"),)
    lost = [fault for fault in faults if WARNINGS.get(fault.key) == FROM_INVENTORY]
    if lost and not documents:
        seen = f"the {lost[0].key} can only be generated from the inventory"
        return (Refused("repair.lost_settings", seen, "", "use the inventory that the cluster was created with"),)
    new = next((fault.repaired for fault in lost if fault.key == model.KUBEADM_CONFIG), None)
    fix = "make the inventory describe this cluster, because kubeadm-config is generated from it"
    found = _contradictions(new["data"][probe.CLUSTER]) if new else ()
    return tuple(Refused("repair.lost_settings", seen, variable, fix) for variable, seen in found)


def _contradictions(new: str) -> Iterator[tuple[str, str]]:
    """The variables in which a new ClusterConfiguration differs from this node's manifests, each with the difference.

    The next join or upgrade would apply it. See getAPIServerCommand and getControllerManagerCommand in kubeadm.
    """
    api_server = static_pod.parse(files.read_text(API_SERVER_MANIFEST) or "")
    manager = static_pod.parse(files.read_text(f"{paths.MANIFESTS}/kube-controller-manager.yaml") or "")
    running = api_server.argument("service-cluster-ip-range")
    if (subnet := simple_yaml.top_level(new, "networking")["serviceSubnet"]) != running:
        yield "kubeops_service_subnet", f"the inventory has the Service subnet {subnet}, but the cluster has {running}"
    domain = api_server.argument("service-account-issuer").partition("//kubernetes.default.svc.")[2]
    words = {word.strip("\"'") for word in new.split()}
    for variable, what, value in (
        ("kubeops_pod_subnet", "pod subnet", manager.argument("cluster-cidr")),
        ("kubeops_dns_domain", "DNS domain", domain),
        ("kubeops_encryption_at_rest", "encryption configuration", api_server.argument("encryption-provider-config")),
    ):
        if value and value not in words:
            yield variable, f"the cluster has the {what} {value}, but the inventory does not"


def act(runner: Runner, planned: Plan) -> None:
    """Carry out the plan, and wait until its faults are gone and the affected add-ons have working pods."""
    refuse(planned.refusals)
    faults: list[Fault] = [step.data["fault"] for step in planned.steps if step.action == RESTORE]
    if not faults:
        return
    addons = [name for name in reversed(config.ADDONS) if any(other.area == name for other in faults)]
    with privileged() as api:
        for fault in faults:
            _keep(fault)
            _write(api, fault)
        if restarts_api_server(planned):
            component.StaticPod(runner, API_SERVER).restart()
        for addon in addons:
            _restart_pods(api, addon, {other.key.kind for other in faults if other.area == addon})
        for addon in addons:
            _require_pods(api, addon)
        _verify(runner, api, {other.key for other in faults})


def _keep(fault: Fault) -> None:
    """Roles and bindings come from lists, whose items have no type."""
    if fault.live is not None:
        kept.keep(fault.key, {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": fault.key.kind, **fault.live})


def _write(api: ApiClient, fault: Fault) -> None:
    path, live, new = fault.key.path, fault.live, fault.repaired
    if new is None:
        api.patch(path, {"metadata": {"annotations": {default_roles.AUTOUPDATE: "true"}}}, MERGE_PATCH)
    elif live is None or live.get("immutable") or live.get("roleRef") != new.get("roleRef"):
        if live:
            api.delete_unchanged(path, live)
        api.create(fault.key.collection + AS_KUBEADM, kept.as_new(new))
    else:
        # A controller's update of the status is no conflict. Any other change since the plan is one.
        now = (api.get(path) or live)["metadata"]
        same = "generation" in now and now["generation"] == live["metadata"]["generation"]
        api.send("PUT", path + AS_KUBEADM, {**new, "metadata": now} if same else new)


def _restart_pods(api: ApiClient, addon: str, kinds: set[str]) -> None:
    """Running pods keep old settings, and tokens of a deleted ServiceAccount. Failing ones wait in a long back-off."""
    failing = [pod for pod in addon_probe.pods_of(api, addon) if not api_object.is_ready(pod)]
    if addon_probe.WORKLOADS[addon].kind in kinds or kinds == {"Service"}:
        return
    template = {"metadata": {"annotations": {RESTARTED: clock.now().isoformat()}}}
    api.patch(addon_probe.WORKLOADS[addon].path + AS_KUBEADM, {"spec": {"template": template}})
    for pod in failing:
        api.delete(object_path("pods", pod["metadata"]["name"], NAMESPACE))


def _require_pods(api: ApiClient, addon: str) -> None:
    """A rollout may outlast the wait in a large cluster, or with a node that is down. Then one new pod is proof."""
    key = addon_probe.WORKLOADS[addon]
    live = clock.watch(lambda: api.get(key.path), workload.rolled_out, ROLLOUT_SECONDS)
    if live and not any(map(api_object.is_ready, addon_probe.current(api, live, addon_probe.pods_of(api, addon)))):
        what = f"the objects of {addon} were restored, but its pods are not ready"
        raise KubeopsError(what, workload.pending(live), "run diagnose_cluster")


def _verify(runner: Runner, api: ApiClient, keys: set[model.Key]) -> None:
    def remaining() -> list[Fault]:
        return [fault for fault in probe.faults(runner, api) if fault.key in keys]

    if left := clock.watch(remaining, lambda found: not found, VERIFY_SECONDS, 2.0):
        raise KubeopsError(
            "some objects are still broken after their repair",
            seen="; ".join("the {object} {difference}".format(**fault.as_dict()) for fault in left),
            fix=f"check whether a controller or a webhook changes them; the previous objects are in {paths.BACKUPS}",
        )
