# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A Cilium agent does not start: it rejects a setting, cannot reach the API, or gets no pod CIDR (pure)."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from typing import Any
from urllib.parse import urlsplit

from .....module_utils._core.ip import bracket
from .....module_utils._health.diagnosis.cilium.model import (
    AGENT,
    CONFIG_MAP,
    CONTAINER,
    HOST_VARIABLE,
    NAMESPACE,
    OPERATOR,
    PORT_VARIABLE,
    ApiAddress,
    Setting,
)
from .....module_utils._health.diagnosis.model import Peer, SystemPod
from .....module_utils._kubeadm import logs
from ..effects import CILIUM_AGENT, CILIUM_WAITING
from ..model import ENDPOINT, LIKELY, Cause, Evidence, Node, quote_peer, quote_pod
from ..remedy import FIREWALL, Fix, container_log, kubectl, patch_call, query

IN_SYSTEM = f"-n {NAMESPACE}"
SETTINGS = query(f"{IN_SYSTEM} get configmap/{CONFIG_MAP} -o yaml", f"{IN_SYSTEM} get ciliumnodeconfigs -o yaml")
VALUES = "Cilium's Helm values (values in kubeops_cilium)"
# Cilium's pkg/k8s/client/cell.go and pkg/status/status_collector.go.
NO_API = ("Unable to contact k8s api-server", "Kubernetes service is not ready")
# Cilium's pkg/node/sync/local_node_sync_wait.go and pkg/k8s/synced/crd.go.
NO_CIDR, NO_CRDS = "PodCIDR not available", "Cilium CRDs necessary"
# Without these, traffic would flow again, but unprotected.
PROTECTIVE = re.compile(r"encrypt|wireguard|ipsec|ztunnel|policy|policies|firewall|auth|tls")
# Running pods have their addresses from these.
ADDRESSING = re.compile(r"^ipam$|^cluster-pool-|^enable-ipv[46]$")
# All nodes must agree on these.
SHARED = re.compile(r"^kube-proxy-replacement$|^routing-mode$|^tunnel")
_ABOUT_SETTINGS = re.compile(
    r"(?i)invalid(?! argument| memory)|unable to parse|cannot parse|must be|requires|cannot be|--[a-z]+-[a-z]"
)
_HARMLESS_VALUE = re.compile(r"true|false|\d{0,3}|.{0,3}")


def causes(seen: Evidence) -> Iterator[Cause]:
    """Nodes with the same cause get one finding, whose command also replaces their pods: these back off for minutes."""
    pods: dict[str, SystemPod] = {}
    groups: dict[Cause, list[Cause]] = {}
    for node in (node for node in seen.reachable if not seen.status_unknown(node.name)):
        for pod in (pod for pod in seen.pods_on(node, AGENT) if not pod["ready"]):
            if cause := _no_api(seen, node, pod) or _bad_setting(seen, node, pod) or _waiting(seen, node, pod):
                pods[node.host] = pod
                groups.setdefault(replace(cause, hosts=(), evidence=()), []).append(cause)
    for common, own in groups.items():
        fix = common.fix
        if fix.command and fix.command.repairs:
            names = " ".join(pods[cause.hosts[0]]["name"] for cause in own)
            restart = f"{IN_SYSTEM} delete pod {names} --ignore-not-found --wait=false"
            fix = replace(fix, command=kubectl(*fix.command.words, restart))
        yield from (replace(cause, fix=fix) for cause in own)


def _log(node: Node, pod: SystemPod, container: str) -> list[str]:
    """Of this pod only. A container that runs again has the line with which it has exited before."""
    found = node.container(container)
    lines = (*found.get("crash", ()), *found.get("log", ())) if found.get("pod") == pod["name"] else ()
    return [line["text"] for line in lines]


def _logged(node: Node, pod: SystemPod, sign: str) -> str:
    lines = ((name, line) for name in (CONTAINER, "config") for line in reversed(_log(node, pod, name)))
    return next((node.quote(f"{name} log", line) for name, line in lines if sign in line), "")


def _no_api(seen: Evidence, node: Node, pod: SystemPod) -> Cause | None:
    """An address is wrong if the node cannot connect to it, but to the endpoint."""
    server = None if seen.cilium.get("ignores_address") else node.cilium.get("server")
    problem = node.cilium.get("problem", "")
    reported = node.quote("agent's status", problem) if NO_API[1] in problem else _logged(node, pod, NO_API[0])
    closed = server is not None and server["result"] != "open"
    if not (closed or reported):
        return None
    what = "Cilium's agent cannot reach the API server"
    lines: tuple[str, ...] = (reported, quote_pod(pod))
    text = (
        f"check k8sServiceHost and k8sServicePort in {VALUES}. If it implements Services, they must name the endpoint"
    )
    fix = Fix(text, query(f"{IN_SYSTEM} describe daemonset {AGENT}"))
    if not (server and closed):
        return Cause("cilium.api", (node.host,), what, lines, fix, LIKELY, "pods.agent")
    what, lines = f"{what} at {_address(server)}", (quote_peer(node, server), *lines)
    endpoint, workloads = _endpoint(seen, node), seen.cilium.get("api_addresses")
    by_service = server["address"] == (seen.cluster.get("targets") or {}).get("api_address")
    if by_service and seen.pods("kube-proxy"):
        return Cause("cilium.api", (node.host,), what, lines, fix, LIKELY, "pods.agent")
    if not endpoint:
        fix = Fix("check the firewalls and routes between the node and that address", FIREWALL)
        return Cause("cilium.api", (node.host,), what, lines, fix, LIKELY, "pods.agent")
    if by_service:
        what += ", the Service address that only the agent itself implements"
    if workloads and (by_service or not _works_elsewhere(seen, server)):
        fix = _pointed_to(*endpoint, workloads)
    return Cause("cilium.api", (node.host,), what, lines, fix, kind=CILIUM_AGENT)


def _address(peer: Peer) -> str:
    return f"{bracket(peer['address'])}:{peer['port']}"


def _endpoint(seen: Evidence, node: Node) -> tuple[str, int] | None:
    """Address and port, if the node reaches it. A cluster without an endpoint has one control plane node."""
    wanted = ENDPOINT if seen.endpoint else seen.access.api_host
    if node.host == wanted and node.api_ready:
        own = urlsplit(seen.access.api_url)
        return (node.address, own.port) if own.port else None
    peers = (peer for peer in node.observed.get("peers") or () if peer["host"] == wanted)
    first = next(peers, None)
    return (first["address"], first["port"]) if first and first["result"] == "open" else None


def _works_elsewhere(seen: Evidence, server: Peer) -> bool:
    """Whether another node reaches the same address, or may do so. Then this node's way there is at fault."""
    probed = {node.name for node in seen.reachable}
    if any(pod["ready"] and pod["node"] not in probed for pod in seen.pods(AGENT)):
        return True
    others = (node.cilium.get("server") for node in seen.reachable)
    return any(other and _address(other) == _address(server) and other["result"] == "open" for other in others)


def _pointed_to(address: str, port: int, workloads: Mapping[str, ApiAddress]) -> Fix:
    """The operator is changed too if it has the same address."""
    old = workloads[f"daemonset/{AGENT}"]["variables"]
    same = {name: given["containers"] for name, given in workloads.items() if given["variables"] == old}
    values = {HOST_VARIABLE: address, PORT_VARIABLE: str(port)}
    new = [{"name": name, "value": value, "valueFrom": None} for name, value in values.items()]
    before = {entry["name"]: {"value": None, **entry} for entry in old}
    restored = [before.get(name, {"name": name, "$patch": "delete"}) for name in values]

    def patches(variables: Sequence[Mapping[str, Any]]) -> Iterator[str]:
        for workload, containers in same.items():
            spec = {part: [{"name": name, "env": variables} for name in names] for part, names in containers.items()}
            yield patch_call(workload, {"spec": {"template": {"spec": spec}}}, NAMESPACE)

    return Fix(
        f"point it to the control plane endpoint {bracket(address)}:{port}, which this node reaches. Then correct "
        f"k8sServiceHost and k8sServicePort in {VALUES}",
        kubectl(*patches(new)),
        risk="agents that still run with another address restart too",
        undo=kubectl(*patches(restored)),
    )


def _bad_setting(seen: Evidence, node: Node, pod: SystemPod) -> Cause | None:
    """A setting is to blame if it was changed, and if the agent names it or its value when it exits."""
    reason = logs.exit_reason(_log(node, pod, CONTAINER))
    changed = [
        setting
        for setting in seen.cilium.get("settings", ())
        if (node.name in setting["nodes"] if setting["node_config"] else not seen.cilium.get("accepted"))
    ]
    named = _named(changed, reason)
    if not (named or _ABOUT_SETTINGS.search(reason)) or NO_CRDS in reason:
        return None
    lines = (node.quote(f"{CONTAINER} log", reason), *map(_change, named or changed[:2]), quote_pod(pod))
    fix = Fix(
        f"correct the setting in the message, in {VALUES}, the ConfigMap {CONFIG_MAP} or a CiliumNodeConfig", SETTINGS
    )
    if not named:
        return Cause(
            "cilium.setting", (node.host,), "Cilium's agent exits when it starts", lines, fix, LIKELY, "pods.agent"
        )
    keys = [setting["key"] for setting in named]
    if any(map(PROTECTIVE.search, keys)):
        fix = Fix(f"{fix.text}. Do not just take the change back: it may protect the pods' traffic", SETTINGS)
    elif not seen.migration and all(_can_go_back(setting, changed, reason) for setting in named):
        fix = _taken_back(named)
    what = f"Cilium's agent exits because of the setting {', '.join(keys)}"
    return Cause("cilium.setting", (node.host,), what, lines, fix, kind=CILIUM_AGENT)


def _can_go_back(setting: Setting, changed: Sequence[Setting], reason: str) -> bool:
    """A release's change may be months old. Other agents may run with a shared setting, unless its value is invalid."""
    edited_since = setting["origin"].startswith("revision") and any(
        other["origin"] != setting["origin"] for other in changed
    )
    invalid = _has_value(setting, _innermost(reason)) and "invalid" in _innermost(reason).lower()
    doubtful = setting["node_config"] or edited_since or ADDRESSING.search(setting["key"])
    return not doubtful and (invalid or not SHARED.search(setting["key"]))


def _innermost(reason: str) -> str:
    """Go puts the root cause last. What comes before it names the part of the agent that has failed."""
    return reason.rpartition(": ")[2]


def _has_value(setting: Setting, text: str) -> bool:
    value = setting["value"] or ""
    return not _HARMLESS_VALUE.fullmatch(value) and bool(re.search(rf"[\"'=: ]{re.escape(value)}(?![\w./-])", text))


def _named(settings: Sequence[Setting], reason: str) -> list[Setting]:
    """Messages have a key as an option, or in words: invalid routing mode. A quoted value is the best sign."""
    words = f" {' '.join(re.findall('[a-z0-9]+', _innermost(reason).lower()))} "

    def has_key(setting: Setting) -> bool:
        key = setting["key"]
        in_words = "-" in key and f" {key.replace('-', ' ')} " in words
        return in_words or bool(re.search(rf"--{re.escape(key)}(?![\w-])", reason))

    by_key, by_value = list(filter(has_key, settings)), [setting for setting in settings if _has_value(setting, reason)]
    both = [setting for setting in by_key if setting in by_value]
    return both or by_key or (by_value if _ABOUT_SETTINGS.search(reason) else [])


def _change(setting: Setting) -> str:
    value, before = (
        json.dumps(text) if text is not None else "not set" for text in (setting["value"], setting["before"])
    )
    earlier = "" if setting["node_config"] else f"; before that, it was {before}"
    return logs.redacted(f"{setting['key']} is {value}, from {setting['origin']}{earlier}")


def _taken_back(settings: Sequence[Setting]) -> Fix:
    def patches(undo: bool) -> Iterator[str]:
        for setting in settings:
            data = {setting["key"]: setting["value"] if undo else setting["before"]}
            yield patch_call(f"configmap/{CONFIG_MAP}", {"data": data}, NAMESPACE)

    text = "take the change back, and restart the agents that fail"
    if any(setting["origin"].startswith("revision") for setting in settings):
        text += f". Then correct {VALUES}, or the next upgrade sets it again"
    risk = "the change is lost for all agents, when they start next"
    return Fix(text, kubectl(*patches(undo=False)), risk=risk, undo=kubectl(*patches(undo=True)))


def _waiting(seen: Evidence, node: Node, pod: SystemPod) -> Cause | None:
    """The operator registers the CRDs and, unless ipam.mode is kubernetes, gives each node its pod CIDR."""
    if error := (seen.cilium.get("pool_errors") or {}).get(node.name):
        text = (
            f"add a CIDR to ipam.operator.clusterPoolIPv4PodCIDRList in {VALUES}, and restart {OPERATOR}. Never change "
            "the CIDRs that the list has, or the mask size"
        )
        fix = Fix(text, query("get ciliumnodes -o custom-columns=NAME:.metadata.name,CIDRS:.spec.ipam.podCIDRs"))
        what = "Cilium's agent cannot start, because the cluster's address pool has no pod CIDR for the node"
        lines = (f"CiliumNode {node.name}: {error}", _logged(node, pod, NO_CIDR), quote_pod(pod))
        return Cause("cilium.addresses", (node.host,), what, lines, fix, kind=CILIUM_AGENT)
    no_cidr = _logged(node, pod, NO_CIDR)
    if no_cidr and not (seen.node_objects.get(node.name) or {}).get("pod_cidrs"):
        return None  # known_errors.py has the fix
    if line := no_cidr or _logged(node, pod, NO_CRDS):
        fix = Fix("read the operator's log", container_log(OPERATOR))
        what = "Cilium's agent waits for the operator"
        return Cause("cilium.operator", (node.host,), what, (line, quote_pod(pod)), fix, LIKELY, CILIUM_WAITING)
    return None
