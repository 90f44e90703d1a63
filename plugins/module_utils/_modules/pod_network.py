# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module pod_network."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import Any

from .._core import paths
from .._core.module_call import Call
from .._core.runner import Runner
from .._kube import daemon_set
from .._kube.api import ApiClient, admin, object_path, ready_url
from .._kube.apply import plan
from .._kube.apply.kubectl import Kubectl
from .._kube.apply.objects import Object, key
from .._kube.daemon_set import DaemonSet
from .._network.cni import calico, calico_kubespray, calico_probe, calico_settings, policies, policy_manifest
from .._operations.migration import unmanaged_network
from .._operations.repair import network
from . import kube_apply

# The DaemonSets that are updated one node at a time.
AGENTS = {"calico": calico.NODE, "cilium": "cilium"}
CALICO: dict[str, Any] = {
    "encapsulation": {"type": "str", "choices": list(calico.MODES)},
    "mtu": {"type": "int"},
    "as_number": {"type": "int"},
    "bgp_peers": {"type": "list", "elements": "dict"},
}
OPTIONS: dict[str, Any] = {
    "content": {"type": "str", "required": True},
    "plugin": {"type": "str", "required": True},
    "calico": {"type": "dict", "options": CALICO},
    "force_conflicts": {"type": "bool", "default": False},
    "finish": {"type": "bool", "default": False},
    "compare": {"type": "bool", "default": False},
    "restore": {"type": "list", "elements": "str"},
}


def run(module: Call) -> dict[str, Any]:
    """Apply the manifest. If that changes the running agents, suspend their rolling update and name their nodes."""
    params = module.params
    items = kube_apply.read_manifest(None, params["content"])
    settings = calico_settings.Settings(**(params["calico"] or {}))
    if module.check_mode and not Path(paths.ADMIN_CONF).exists():
        first = calico_settings.configure(items, settings, None) if params["plugin"] == "calico" else items
        return plan.make(first, {}, {}).as_result()
    if params["plugin"] == "flannel":
        with admin() as api:
            if policies.is_installed(api):
                policy_manifest.make_flannel_wait(items)
    kubectl = Kubectl(Runner(module), paths.ADMIN_CONF, force_conflicts=params["force_conflicts"], server=ready_url())
    if params["compare"] or params["restore"]:
        return _repair(module, replace(kubectl, force_conflicts=True), items, settings)
    with admin() as api:
        unmanaged_network.require_replaceable(api, items, kubectl.field_manager, accepted=kubectl.force_conflicts)
    agent = _agent(items, params["plugin"])
    if agent is None:
        return kube_apply.ensure(kubectl, items, module.check_mode).as_result()
    with admin() as api:
        agents, removed = DaemonSet(api, key(agent).namespace, key(agent).name), list[Object]()
        if params["plugin"] == "calico":
            live = calico_probe.live(api, agents.namespace)
            kubectl, items = _taking_over(kubectl, items, live), _calico(items, settings, live)
            removed = [*calico_settings.removed_peers(settings, calico_probe.custom(api, "bgppeers"))]
        if params["finish"]:
            kubectl.apply([item for item in items if key(item) == key(agent)])
            agents.mark(None)
            return {"changed": True}
        result = _update(kubectl, agents, items, module.check_mode)
        deleted = kube_apply.remove(kubectl, removed, module.check_mode).as_result()["plan"] if removed else []
        return {**result, "plan": [*result["plan"], *deleted], "changed": result["changed"] or bool(deleted)}


def _repair(module: Call, kubectl: Kubectl, items: list[Object], settings: calico_settings.Settings) -> dict[str, Any]:
    """Compare or restore objects. A rollout that has stopped at a failing node stays suspended."""
    params, agent = module.params, _agent(items, module.params["plugin"])
    with admin() as api:
        if agent and params["plugin"] == "calico":
            live = calico_probe.live(api, key(agent).namespace)
            if live and calico_kubespray.is_pending(live, kubectl.field_manager):
                return {"changed": False, "differences": []}
            items = _calico(items, settings if live else _as_pools(api, settings), live)
        running = DaemonSet(api, key(agent).namespace, key(agent).name).read() if agent else {}
        if running and daemon_set.strategy(running) == daemon_set.ON_DELETE:
            items = [_paused(item) if key(item) == key(running) else item for item in items]
        if params["compare"]:
            return {"changed": False, "differences": network.compare(kubectl, items)}
        if not module.check_mode:
            network.restore(kubectl, api, items, params["restore"])
    return {"changed": True}


def _as_pools(api: ApiClient, settings: calico_settings.Settings) -> calico_settings.Settings:
    """Without Calico's DaemonSet, only its IP pools tell the encapsulation."""
    pools = (pool["spec"] for pool in calico_probe.custom(api, "ippools") if ":" not in pool["spec"]["cidr"])
    used = (calico.encapsulation_of(pool.get("ipipMode", ""), pool.get("vxlanMode", "")) for pool in pools)
    return replace(settings, encapsulation=settings.encapsulation or next(used, None))


def _agent(items: list[Object], plugin: str) -> Object | None:
    daemon_sets = (item for item in items if key(item).kind == "DaemonSet")
    return next((item for item in daemon_sets if key(item).name == AGENTS.get(plugin)), None)


def _calico(items: list[Object], wanted: calico_settings.Settings, live: calico_settings.Live | None) -> list[Object]:
    """The manifest with Calico's settings."""
    if not (live and calico_kubespray.installed(live)):
        return [*calico_settings.configure(items, wanted, live)]
    documents = calico_settings.configure(items, calico_kubespray.with_defaults(wanted, live), live)
    calico_kubespray.inherit(documents, live, wanted.mtu)
    return [*documents]


def _taking_over(kubectl: Kubectl, items: list[Object], live: calico_settings.Live | None) -> Kubectl:
    """Kubespray's field manager owns the fields until the manifest has been applied once."""
    if not (live and calico_kubespray.is_pending(live, kubectl.field_manager)):
        return kubectl
    running, wanted = calico.container(live.daemon_set)["image"], calico_kubespray.node_image(items)
    calico_kubespray.refuse(calico_kubespray.obstacles(live), running, wanted)
    return replace(kubectl, force_conflicts=True)


def _update(kubectl: Kubectl, agents: DaemonSet, items: list[Object], check_mode: bool) -> dict[str, Any]:
    decided, live = kube_apply.observed_plan(kubectl, items), agents.read()
    (wanted,) = (item for item in items if (key(item).kind, key(item).name) == ("DaemonSet", agents.name))
    if not (decided.changed and live and _needs_rollout(kubectl, wanted, live)):
        if decided.changed and not check_mode:
            kube_apply.apply(kubectl, items)
        return decided.as_result()
    result = replace(decided, steps=(*decided.steps, daemon_set.replacement(agents.name))).as_result()
    if check_mode:
        return result
    kubectl.apply([_paused(item) if item is wanted else item for item in items])
    outdated = agents.outdated(live)
    last = daemon_set.last_node(live)
    nodes, skipped = daemon_set.in_order(outdated, last, agents.api.items(object_path("nodes", "")))
    rollout = {"namespace": agents.namespace, "name": agents.name, "nodes": nodes, "skipped": skipped, "last": last}
    return {**result, "rollout": rollout}


def _needs_rollout(kubectl: Kubectl, wanted: Object, live: Object) -> bool:
    """Whether the template changes, or an earlier rollout is unfinished. A manifest with OnDelete opts out."""
    if daemon_set.strategy(wanted) == daemon_set.ON_DELETE:
        return False
    if daemon_set.strategy(live) == daemon_set.ON_DELETE:
        return True
    return bool(kubectl.dry_run([wanted])[key(wanted)]["spec"]["template"] != live["spec"]["template"])


def _paused(item: Object) -> Object:
    strategy = {**(item["spec"].get("updateStrategy") or {}), "type": daemon_set.ON_DELETE}
    return {**item, "spec": {**item["spec"], "updateStrategy": strategy}}
