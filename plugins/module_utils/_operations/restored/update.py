# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Brings restored API objects up to date with the machines. Runs on one control plane node."""

from __future__ import annotations

import base64
from collections.abc import Collection, Iterator, Sequence
from functools import partial
from typing import Any

from ..._core import clock
from ..._core.errors import KubeopsError
from ..._core.plan import Plan, Step
from ..._core.runner import Runner
from ..._health.system_objects import addon_probe, from_kubeadm, workloads
from ..._health.system_objects.model import CLUSTER_INFO, KUBEADM_CONFIG, Item, Key
from ..._kube import kubeconfig
from ..._kube.api import AS_KUBEADM, MERGE_PATCH, ApiClient, object_path
from ..._kubeadm import api_service, cluster_configuration, credentials
from ..._kubeadm.addons import KUBE_PROXY, NAMESPACE
from ..._network.dns.coredns import RESTARTED
from ..ca_rotation import tokens
from . import access, cilium_address, nodes, settings
from .model import CLUSTER, CREATE, DELETE, DNS_RECORD, REPLACE, UPDATE, Before, Machines

RESTART, READMIT = "restart", "readmit"
FINISH = "ansible control_plane:workers -i INVENTORY -m include_role -a name=kubeops.cluster.etcd_aftermath"


def plan(runner: Runner, api: ApiClient, before: Before, machines: Machines, control_planes: Collection[str]) -> Plan:
    """control_planes: the names of their Nodes."""
    restored = {key: item for key in settings.OBJECTS if (item := api.get(key.path))}
    old, kept = settings.text(restored, KUBEADM_CONFIG, CLUSTER), before.settings.get(KUBEADM_CONFIG.name)
    cluster = kept or settings.configuration(old, machines)
    upgraded = cluster_configuration.version(old) != cluster_configuration.version(cluster)
    generated: dict[Key, Item] = {}
    warnings = []
    if upgraded or (cluster != old and not kept):
        try:
            generated = from_kubeadm.objects(runner, api.url, cluster)
            cluster = kept or settings.text(generated, KUBEADM_CONFIG, CLUSTER)
        except KubeopsError as error:
            warnings.append(
                f"The add-ons may have the snapshot's version; run upgrade_cluster. kubeadm failed: {error.seen}"
            )
    maps = list(settings.config_maps(restored, before, machines, cluster))
    found = _nodes(api)
    published = kubeconfig.server(settings.text(restored, CLUSTER_INFO, "kubeconfig")).partition("//")[2]
    steps = (
        *nodes.plan(found, before.nodes),
        *nodes.control_planes({**found, **before.nodes}, control_planes),
        *cilium_address.plan(api, before, published, machines.endpoint or cluster_configuration.endpoint(cluster)),
        *maps,
        *_addons(api, restored, before, generated if upgraded else {}, {step.data["key"] for step in maps}),
        *_leftovers(api),
        *_legacy_tokens(api),
    )
    return Plan(steps, warnings=tuple(warnings))


def _nodes(api: ApiClient) -> dict[str, Item]:
    return {node["metadata"]["name"]: node for node in api.items(object_path("nodes", ""))}


def _addons(
    api: ApiClient, restored: settings.Objects, before: Before, upgraded: settings.Objects, changed: set[Key]
) -> Iterator[Step]:
    for name, key in reversed(addon_probe.WORKLOADS.items()):
        if key not in restored:
            continue
        kept = before.addons.get(name)
        if kept and not all(api.get(reference.path) for reference in workloads.references(kept)):
            kept = None
        wanted = settings.addon(restored[key], kept, upgraded.get(key))
        if wanted != settings.addon(restored[key], None, None) or changed & workloads.references(restored[key]):
            reason = "the snapshot has an older version or older settings"
            yield Step(RESTART, str(key), reason, {"key": key, "body": wanted})


def _leftovers(api: ApiClient) -> Iterator[Step]:
    """Of a run during which the snapshot was taken."""
    if node := api_service.withdrawn(api):
        yield Step(
            READMIT, node, "its API server was in maintenance at the time of the snapshot", {"key": Key("Node", node)}
        )
    for secret in api.items(access.TOKENS):
        if _value(secret, "description") == credentials.DESCRIPTION:
            key = Key("Secret", secret["metadata"]["name"], NAMESPACE)
            yield Step(DELETE, str(key), "the join that it was for has ended", {"key": key})


def _legacy_tokens(api: ApiClient) -> Iterator[Step]:
    """The controller manager fills in an empty token (pkg/controller/serviceaccount/tokens_controller.go)."""
    accepted = tokens.published_keys(api)
    for secret in api.items(tokens.LEGACY) if accepted else ():
        if tokens.key_id(_value(secret, "token")) not in {*accepted, ""} and not secret.get("immutable"):
            key = Key("Secret", secret["metadata"]["name"], secret["metadata"]["namespace"])
            reason = "its token is from a retired key; restart or update the clients that have read it"
            yield Step(UPDATE, str(key), reason, {"key": key, "body": {"data": {"token": None}}})


def _value(secret: Item, name: str) -> str:
    return base64.b64decode((secret.get("data") or {}).get(name, "")).decode("ascii", "replace")


def act(api: ApiClient, steps: Sequence[Step], timeout: float) -> None:
    """Repeat rejected steps until the timeout: the pods of a webhook may still be starting, or need another step."""
    for step in (step for step in steps if step.action == REPLACE):
        clock.until(partial(_gone, api, step.data["key"]), timeout)
    left = list(steps)

    def attempt() -> bool:
        results = [(step, _error(api, step)) for step in left]
        left[:] = [step for step, error in results if error]
        if errors := [error for _step, error in results if error]:
            fix = f"run diagnose_cluster, and remove what rejects these changes. Then finish with: {FINISH}"
            raise KubeopsError("the data is restored, but some objects are out of date", "; ".join(errors[:5]), fix)
        return True

    clock.until(attempt, timeout, 2.0)


def _error(api: ApiClient, step: Step) -> str:
    try:
        _apply(api, step)
    except KubeopsError as error:
        return f"{step.action} {step.target}: {error.seen or error.what}"
    return ""


def _gone(api: ApiClient, key: Key) -> bool:
    return not api.delete(key.path)


def _apply(api: ApiClient, step: Step) -> None:
    key: Key = step.data["key"]
    manager = AS_KUBEADM if key.kind == "ConfigMap" and key != DNS_RECORD else ""
    if step.action == READMIT:
        api_service.readmit(api, key.name)
    elif step.action == cilium_address.REDIRECT:
        cilium_address.act(api, step)
    elif step.action == DELETE:
        api.delete(key.path)
    elif step.action in (CREATE, REPLACE) and api.get(key.path) is None:
        api.create(key.collection + manager, step.data["body"])
    elif step.action == UPDATE:
        api.patch(key.path + manager, step.data["body"], MERGE_PATCH)
    elif step.action == RESTART and (live := api.get(key.path)):
        _restart(api, key, live, step.data["body"])


def _restart(api: ApiClient, key: Key, live: dict[str, Any], wanted: Item) -> None:
    annotations = live["metadata"].get("annotations", {})
    others = {name: text for name, text in annotations.items() if not name.startswith(settings.OWN)}
    live["metadata"]["annotations"] = {**others, **wanted["annotations"]}
    live["spec"].update(wanted["spec"])
    live["spec"]["template"]["metadata"].setdefault("annotations", {})[RESTARTED] = clock.now().isoformat()
    api.send("PUT", key.path + AS_KUBEADM, live)
    # A rollout would stop at the first node that is gone. Services keep their rules without kube-proxy.
    if key.name == KUBE_PROXY:
        for pod in addon_probe.pods_of(api, key.name):
            api.delete(object_path("pods", pod["metadata"]["name"], NAMESPACE))


def members(api: ApiClient, before: Before, steps: Sequence[Step], wanted: Collection[str]) -> dict[str, list[str]]:
    """unregistered: wanted nodes whose Node is missing or new. removed: Nodes that the cluster no longer had."""
    known = _nodes(api)
    new = {step.data["key"] for step in steps if step.action in (CREATE, REPLACE, DELETE)}
    return {
        "unregistered": [name for name in wanted if name not in known or Key("Node", name) in new],
        "removed": [name for name in known if before.nodes and name not in before.nodes],
    }


def removal(names: Collection[str]) -> Plan:
    """Delete these Nodes (pure)."""
    keys = [Key("Node", name) for name in names]
    return Plan(tuple(Step(DELETE, str(key), "it was removed after the snapshot", {"key": key}) for key in keys))
