# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds kubeadm's ConfigMaps that their readers cannot use (pure). Other settings than kubeadm's are not a fault."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from ..._core import simple_yaml
from ..._core.errors import KubeopsError
from ..._kube import kubeconfig
from ..._kubeadm.addons import COREDNS, KUBE_PROXY
from . import model
from .model import Fault, Item, Key

# The area and the symptom of a fault in each.
EFFECTS = {
    model.KUBEADM_CONFIG: (model.JOIN, "kubeadm cannot join or upgrade nodes"),
    model.KUBELET_CONFIG: (model.JOIN, "kubeadm cannot join or upgrade nodes"),
    model.CLUSTER_INFO: (model.DISCOVERY, "joining nodes and load balancers cannot verify the cluster"),
    model.COREFILE: (COREDNS, "new CoreDNS pods cannot resolve the names of Services"),
    model.PROXY_CONFIG: (KUBE_PROXY, "new kube-proxy pods cannot work"),
}
KINDS = {
    "ClusterConfiguration": "ClusterConfiguration",
    "kubelet": "KubeletConfiguration",
    "config.conf": "KubeProxyConfiguration",
}
# Anchors, tags and several documents are valid, but simple_yaml does not read them.
_ADVANCED_YAML = re.compile(r"[:-] +(&|!!)\w|^---", re.MULTILINE)
# What a script or template leaves in a URL: $HOST, {{ host }} or <host>.
_PLACEHOLDER = re.compile(r"[${<]")


def faults(key: Key, live: Item | None, wanted: Item, log: str = "") -> Iterator[Fault]:
    """log: what its readers have logged since it was changed. The repair keeps the keys that are usable."""
    area, symptom = EFFECTS[key]
    if live is None:
        yield Fault(key, area, model.MISSING, symptom, None, wanted)
        return
    data: Mapping[str, str] = live.get("data") or {}
    found = {
        name: reason
        for name, new in wanted["data"].items()
        if (reason := defect(name, data.get(name, ""), new) or _rejection(name, data[name], new, log))
    }
    if found:
        repaired = {**live, "data": {**data, **{name: wanted["data"][name] for name in found}}}
        yield Fault(key, area, " and ".join(found.values()), symptom, live, repaired)


def defect(name: str, text: str, new: str = "") -> str:
    """Why nothing can use this value of a key; empty if it may work. new: kubeadm's value."""
    if not text.strip():
        return f"has no {name}"
    if name in KINDS:
        valid = _is_document(text, KINDS[name])
    elif name == "Corefile":
        code = re.sub(r'"[^"\n]*"|#.*', "", text)
        valid = code.count("{") == code.count("}") and bool(re.search(r"(^|[\s{])(kubernetes|import)\s", code))
    else:
        trusted = _authorities(new)
        server = kubeconfig.server(text)
        valid = ("." in server or ":" in server) and not _PLACEHOLDER.search(server)
        if valid and trusted and trusted.isdisjoint(_authorities(text)):
            return "lacks the cluster's CA"
    return "" if valid else f"has an invalid {name}"


def _is_document(text: str, kind: str) -> bool:
    try:
        document = simple_yaml.parse(text)
    except simple_yaml.NotRead:
        return kind in text and bool(_ADVANCED_YAML.search(text.lstrip().removeprefix("---")))
    return isinstance(document, dict) and document.get("kind") == kind and "apiVersion" in document


def _authorities(text: str) -> set[str]:
    try:
        pem = kubeconfig.certificate_authority(text, "cluster-info")
    except KubeopsError:
        return set()
    return set(re.findall(r"BEGINCERTIFICATE-+([^-]+)", "".join(pem.split())))


def _rejection(name: str, text: str, new: str, log: str) -> str:
    """A reader's complaint about this value. One that quotes a word which the value lacks is about an older value."""
    line = ""
    if name == "kubeconfig.conf" and (server := kubeconfig.server(text)) != kubeconfig.server(new):
        # A proxy on each node is a deliberate difference, and has faults of its own.
        if not kubeconfig.is_loopback(server) and re.search(rf"{re.escape(server)}/.*(dial tcp|x509)", log):
            return f"names the unreachable API server {server} instead of {kubeconfig.server(new)}"
    elif name == "Corefile":
        line = _last(r".*Corefile:\d+ - .*|^plugin/(?!loop|kubernetes|forward: no nameservers)\w+: .*", log)
    elif name == "config.conf":  # NewProxyCommand in cmd/kube-proxy/app/server.go
        line = _last(r"failed (?:complete|validate): .*", log)
    current = all(word in text for word in re.findall(r"""(?:directive|property|value:) \\?['"]([\w./-]+)""", line))
    return f"has a {name} that is rejected ({line})" if line and current and text != new else ""


def _last(pattern: str, log: str) -> str:
    return "".join(re.findall(pattern, log, re.MULTILINE)[-1:])
