# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds the fields of an add-on's workload or Service that keep it from working (pure).

Operators change these objects, and pods also fail for other reasons. So a field counts only if it differs from
kubeadm's, no pod works with it, and it can cause the way in which they fail.
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Iterator, Sequence
from copy import deepcopy
from dataclasses import dataclass
from typing import Any

from ..._core.finding import some
from ..._kube import api_object
from ..._kubeadm.addons import COREDNS, NAMESPACE
from .model import CONTROL_PLANE, Fault, Item, Key

OF_CONTAINER = ("image", "command", "args", "resources")
# Their values can be secret, or are too long for a sentence.
NOT_SHOWN = ("command", "args", "affinity", "volumes")
# A field, a pattern for the status of a pod that it breaks, and the symptom.
SIGNS = (
    ("image", r"ErrImage|ImagePull|InvalidImageName", "its image cannot be pulled"),
    ("resources", r"OOMKilled|Insufficient ", "its pods lack resources"),
    ("affinity", r"0/(\d+) nodes are available: \1 node\(s\) didn't match", "its pods fit on no node"),
)
_CRASHES = r"CrashLoopBackOff|RunContainerError|CreateContainerError|exitCode"


@dataclass(frozen=True)
class Seen:
    """pods: all of the workload. current: those of its present template. absent: missing objects that it refers to."""

    live: Item
    pods: Sequence[Item]
    current: Sequence[Item]
    nodes: Sequence[Item]
    absent: Collection[Key] = ()
    log: str = ""


def pod_spec(workload: Item) -> Any:
    """The spec in its pod template."""
    return workload["spec"]["template"]["spec"]


def references(workload: Item) -> set[Key]:
    """The ServiceAccount and the ConfigMaps that its pods need."""
    spec = pod_spec(workload)
    maps = [volume["configMap"] for volume in spec.get("volumes", ()) if "configMap" in volume]
    account = Key("ServiceAccount", spec.get("serviceAccountName", "default"), NAMESPACE)
    return {
        account,
        *(Key("ConfigMap", config_map["name"], NAMESPACE) for config_map in maps if not config_map.get("optional")),
    }


def faults(wanted: Item, seen: Seen) -> Iterator[Fault]:
    """At most one fault, whose repair changes only the fields that it names."""
    repaired, differences, symptoms = deepcopy(seen.live), [], []
    for name, symptom in dict(_suspects(wanted, seen)).items():
        old, new = _holder(repaired, name).get(name), _holder(wanted, name).get(name)
        if name == "image":  # that of a pod which still works may come from a mirror
            working = (pod["spec"]["containers"][0]["image"] for pod in seen.pods if api_object.is_ready(pod))
            new = next(working, new)
        if old != new:
            _holder(repaired, name)[name] = new
            shown = f"{name} {json.dumps(old)} instead of {json.dumps(new)}"
            differences.append(f"a changed field {name}" if name in NOT_SHOWN else shown)
            symptoms.append(symptom)
    if differences:
        key = Key.of(wanted)
        yield Fault(key, key.name, f"has {' and '.join(differences)}", symptoms[0], seen.live, repaired)


def _holder(workload: Item, name: str) -> Any:
    if name == "replicas":
        return workload["spec"]
    return pod_spec(workload)["containers"][0] if name in OF_CONTAINER else pod_spec(workload)


def _suspects(wanted: Item, seen: Seen) -> Iterator[tuple[str, str]]:
    spec, status = pod_spec(seen.live), seen.live.get("status", {})
    if seen.live["spec"].get("replicas") == 0:
        yield "replicas", "it has no pods"
    if seen.nodes and not any(selects(spec.get("nodeSelector") or {}, node) for node in seen.nodes):
        yield "nodeSelector", "its pods fit on no node"
    elif seen.nodes and status.get("observedGeneration") and status.get("desiredNumberScheduled") == 0:
        yield from ((name, "its pods fit on no node") for name in ("affinity", "tolerations", "nodeName"))
    for key in set(seen.absent) - references(wanted):
        yield "volumes" if key.kind == "ConfigMap" else "serviceAccountName", f"its pods wait for the missing {key}"
    # A pod without a readiness probe is Ready between two crashes, so the majority decides.
    if 2 * sum(map(api_object.is_ready, seen.current)) < len(seen.current):
        yield from _by_status(wanted, seen)


def _by_status(wanted: Item, seen: Seen) -> Iterator[tuple[str, str]]:
    status = json.dumps([pod.get("status") for pod in seen.current])
    yield from ((name, symptom) for name, sign, symptom in SIGNS if re.search(sign, status))
    own, new = _holder(seen.live, "image"), _holder(wanted, "image")
    if re.search(f"{_CRASHES}|startedAt", status) and new["name"] not in own["image"]:
        yield "image", "its pods do not become ready"
    if re.search(_CRASHES, status):
        words, needed = ({*container.get("command", ()), *container.get("args", ())} for container in (own, new))
        errors = "\n".join(re.findall(r".*(?:unknown|invalid|not defined|extra command).*", seen.log))
        if needed - words or any(word.lstrip("-").partition("=")[0] in _words(errors) for word in words - needed):
            yield from ((name, "its pods are crash looping") for name in ("command", "args"))
        elif "exec: " in status:
            yield "command", "its pods cannot start"


def _words(text: str) -> list[str]:
    return re.findall(r"\w[\w-]*", text)


def selects(selector: Item, item: Item) -> bool:
    """Whether an object has all these labels."""
    return bool(selector.items() <= (item["metadata"].get("labels") or {}).items())


def dns_service(live: Item, wanted: Item, deployment: Item, pods: Sequence[Item], corefile: str) -> Iterator[Fault]:
    """The Service does not lead from port 53 of every node to a port of CoreDNS. pods: those of its namespace."""
    spec, template, wrong = live["spec"], deployment["spec"]["template"], {}
    if not (spec.get("selector") and any(selects(spec["selector"], pod) for pod in (template, *pods))):
        wrong["selector"] = "a selector that matches no pod" if spec.get("selector") else "no selector"
    declared = [port for container in template["spec"]["containers"] for port in container.get("ports", ())]
    served = {port.get(key) for port in declared if port["protocol"] == "UDP" for key in ("name", "containerPort")}
    served |= {53, *map(int, re.findall(r":(\d+)\s*\{", corefile))}
    if not any((p["port"], p["protocol"]) == (53, "UDP") and p["targetPort"] in served for p in spec.get("ports", ())):
        wrong["ports"] = "no UDP port 53 that leads to CoreDNS"
    if spec.get("internalTrafficPolicy") == "Local" and "selector" not in wrong:
        serving = {pod["spec"].get("nodeName") for pod in pods if selects(spec.get("selector") or {}, pod)}
        if others := sorted({pod["spec"].get("nodeName") for pod in pods} - serving - {None}):
            wrong["internalTrafficPolicy"] = f"internalTrafficPolicy Local, but no pod on {some(others)}"
    if wrong:
        right = {"internalTrafficPolicy": "Cluster", **wanted["spec"]}
        repaired = {**live, "spec": {**spec, **{name: right[name] for name in wrong}}}
        difference = f"has {' and '.join(wrong.values())}"
        yield Fault(Key.of(wanted), COREDNS, difference, "DNS queries do not reach CoreDNS", live, repaired)


def api_service(live: Item, port: int) -> Iterator[Fault]:
    """A running API server recreates its Service, but does not correct it (controller/kubernetesservice)."""
    spec, https = live["spec"], {"name": "https", "port": 443, "protocol": "TCP"}
    has_port = any(https.items() <= exposed.items() for exposed in spec.get("ports", ()))
    if spec.get("selector") or not has_port:
        ports = spec["ports"] if has_port else [{**https, "targetPort": port}]
        repaired = {**live, "spec": {**spec, "selector": None, "ports": ports}}
        difference = "has a selector" if has_port else "lacks the port https (443)"
        yield Fault(Key.of(live), CONTROL_PLANE, difference, "pods cannot rely on reaching the API", live, repaired)
