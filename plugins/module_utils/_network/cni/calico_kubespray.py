# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fits Calico's manifest to an installation by Kubespray, so that its settings stay in effect (pure).

Server-side apply leaves the fields that only Kubespray has set. The others are copied from the cluster here. See the
templates of Kubespray's role network_plugin/calico.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from typing import Any

from ..._core.errors import Refusal
from ..._version.version import numbers
from . import calico
from .calico_settings import AUTOMATIC_MTU, CONFIG, Document, Live, Settings

CONTROLLERS = "calico-kube-controllers"
_NETWORK = "cni_network_config"
_MTU = ("CNI_MTU", "FELIX_IPINIPMTU", "FELIX_VXLANMTU", "FELIX_WIREGUARDMTU")


def installed(live: Live) -> bool:
    """Whether Kubespray installed this Calico. That stays true after a take-over."""
    return live.config.get("cluster_type", "").startswith("kubespray")


def is_pending(live: Live, manager: str) -> bool:
    """Whether this field manager has yet to take over one of the workloads."""
    owners = [{entry.get("manager") for entry in one["metadata"].get("managedFields", ())} for one in _workloads(live)]
    return installed(live) and any(manager not in names for names in owners)


def encapsulation(live: Live) -> str:
    """That of the IPv4 pools; empty if they differ. Kubespray creates them itself, so its DaemonSet does not tell."""
    specs = [pool["spec"] for pool in live.pools if ":" not in pool["spec"]["cidr"]]
    found = {calico.encapsulation_of(spec.get("ipipMode", ""), spec.get("vxlanMode", "")) for spec in specs}
    return found.pop() if len(found) == 1 else ""


def obstacles(live: Live) -> list[str]:
    """What the upstream manifest cannot replace."""
    found = {
        "it stores its data in etcd": "etcd_endpoints" in live.config,
        "it uses Typha": live.config.get("typha_service_name", "none") != "none",
        "it does not use Calico's IP address management": "calico-ipam" not in live.config.get(_NETWORK, ""),
        "it has no IPv4 pool, or pools with different encapsulations": not encapsulation(live),
        "it has its own API server": live.has_api_server,
    }
    return [reason for reason in found if found[reason]]


def node_image(documents: Iterable[Mapping[str, Any]]) -> str:
    """The image of calico-node; empty if there is none."""
    found = (calico.container(one) for one in documents if one.get("kind") == "DaemonSet")
    return next((str(container["image"]) for container in found if container), "")


def version_of(image: str) -> tuple[int, ...]:
    """The numbers of an image's tag."""
    return tuple(numbers(image.partition("@")[0].rpartition("/")[2].partition(":")[2]))


def refuse(reasons: Iterable[str], running: str, wanted: str) -> None:
    """Raise Refusal for these obstacles, and for a downgrade from the running image to the wanted one."""
    newer = [f"it runs {running}, and the manifest has {wanted}"] * (version_of(wanted) < version_of(running))
    seen = "; ".join([*reasons, *newer])
    if seen:
        what, fix = "Kubespray's Calico cannot be taken over", "set kubeops_cni to none, which leaves it as it is"
        raise Refusal(what, seen, fix, rule="take_over.calico")


def with_defaults(wanted: Settings, live: Live) -> Settings:
    """Fill in what Kubespray keeps in other places than the upstream manifest."""
    entries = (entry for one in _containers(live.daemon_set) for entry in one.get("env") or ())
    fixed = next((int(entry["value"]) for entry in entries if entry["name"] == _MTU[0] and entry.get("value")), None)
    mtu = fixed if wanted.mtu is None else wanted.mtu
    return replace(wanted, encapsulation=wanted.encapsulation or encapsulation(live) or None, mtu=mtu)


def inherit(documents: list[Document], live: Live) -> None:
    """Give the configured manifest the cluster's CNI configuration, scheduling, resources and environment."""
    by_name = {(one["kind"], one["metadata"]["name"]): one for one in documents}
    config = by_name["ConfigMap", CONFIG]["data"]
    mtu = config.get("veth_mtu", AUTOMATIC_MTU)
    config[_NETWORK] = re.sub(r'("mtu":\s*)\d+', rf"\g<1>{mtu}", live.config[_NETWORK])
    for kind, theirs in zip(("DaemonSet", "Deployment"), _workloads(live)):
        ours = by_name.get((kind, theirs["metadata"]["name"]))
        if ours:
            _inherit_pod(ours, theirs, mtu)


def _inherit_pod(ours: Document, theirs: Mapping[str, Any], mtu: str) -> None:
    pod = theirs["spec"]["template"]["spec"]
    ours["spec"]["template"]["spec"].update({key: pod[key] for key in ("nodeSelector", "tolerations") if key in pod})
    for container in _containers(ours):
        same = next((one for one in _containers(theirs) if _is_same(container, one)), None)
        if same:
            # Under another name, Kubespray's container would stay beside this one, with its old image.
            container.update({key: same[key] for key in ("name", "resources") if same.get(key)})
            known = {entry["name"]: entry for entry in same.get("env") or ()}
            for entry in container.get("env") or ():
                _inherit_variable(entry, known.get(entry["name"]), mtu)


def _is_same(ours: Mapping[str, Any], theirs: Mapping[str, Any]) -> bool:
    return bool(ours["name"] == theirs["name"] or (ours.get("command") and ours["command"] == theirs.get("command")))


def _inherit_variable(entry: Document, theirs: Mapping[str, Any] | None, mtu: str) -> None:
    """An entry cannot change between value and valueFrom while Kubespray's field manager owns one of them."""
    if theirs and "POOL_" not in entry["name"]:
        entry.clear()
        entry.update(theirs, **({"value": mtu} if theirs["name"] in _MTU and "value" in theirs else {}))


def _workloads(live: Live) -> list[Mapping[str, Any]]:
    return [live.daemon_set, *filter(None, [live.controllers])]


def _containers(workload: Mapping[str, Any]) -> Iterator[Document]:
    pod = workload["spec"]["template"]["spec"]
    yield from (*pod.get("initContainers", ()), *pod["containers"])
