# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives a joining control plane node the kube-vip of a running one.

The variables are in kube-vip's pkg/kubevip/config_envvar.go. The copy is JSON, which the kubelet reads from any file.
"""

from __future__ import annotations

import json
import socket
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

from ..._core import files, paths, simple_yaml
from ..._core.errors import Refusal
from ..._core.runner import Runner
from ..._host import unmanaged_pods
from . import kube_vip, probe

STEM = f"{paths.MANIFESTS}/kube-vip"
ADDRESSES = ("bgp_routerid", "bgp_sourceip")
INTERFACES = ("vip_interface", "vip_servicesinterface", "bgp_routerinterface", "bgp_sourceif")
# Stands for the interface with the node's address, whose name only the joining node knows.
OWN_INTERFACE = "<interface of the node>"


def read(runner: Runner, own_address: str, name: str, address: str) -> dict[str, str]:
    """The manifest by path, for the node with this name and address; empty if this node has no kube-vip."""
    pods = (*unmanaged_pods.find(), *unmanaged_pods.manifests(kube_vip.PAUSED))
    source = next((Path(pod.manifest) for pod in pods if kube_vip.of_pod(pod)), None)
    if source is None:
        return {}
    pod: Any = simple_yaml.parse(files.read_text(str(source)) or "", simple_yaml.as_typed)
    interfaces = probe.addresses(runner)
    for variable in _literals(pod):
        if variable["name"] == "vip_nodename":  # two nodes with one name would both hold the address
            variable["value"] = name
        elif variable["name"] in ADDRESSES and variable["value"] in interfaces:
            variable["value"] = address
        elif variable["name"] in INTERFACES and variable["value"] == interfaces.get(own_address):
            variable["value"] = OWN_INTERFACE
    for volume in pod["spec"].get("volumes") or ():
        if volume.get("hostPath", {}).get("path") == f"{paths.KUBERNETES}/super-admin.conf":  # not on joined nodes
            volume["hostPath"]["path"] = paths.ADMIN_CONF
    return {f"{STEM}{source.suffix}": json.dumps(pod)}


def completed(runner: Runner, manifests: Mapping[str, str], address: str) -> Iterator[tuple[str, str]]:
    """The result of read, with this node's interface. Raises Refusal if the pod needs something that the node lacks."""
    for path, text in manifests.items():
        pod, present = json.loads(text), [name for __, name in socket.if_nameindex()]
        named = [variable for variable in _literals(pod) if variable["name"] in INTERFACES]
        for variable in (variable for variable in named if variable["value"] == OWN_INTERFACE):
            variable["value"] = probe.addresses(runner).get(address, f"with {address}")
        mounted = [volume["hostPath"] for volume in pod["spec"].get("volumes") or () if "hostPath" in volume]
        needed = {mount["path"] for mount in mounted if "OrCreate" not in mount.get("type", "")} - {paths.ADMIN_CONF}
        missing = [f"the interface {variable['value']}" for variable in named if variable["value"] not in present]
        missing += [name for name in sorted(needed) if not Path(name).exists()]
        if missing and not kube_vip.find():
            raise Refusal(
                "kube-vip's manifest does not fit this node, so it has not joined",
                seen=f"missing: {', '.join(missing)}",
                fix=f"provide that, or give the node its own manifest in {paths.MANIFESTS}, then run again",
                rule="join.files",
            )
        yield path, json.dumps(pod, indent=2) + "\n"


def install(manifests: Mapping[str, str]) -> None:
    """Write the result of completed, unless the node has a kube-vip.

    Only after kubeadm: the container runtime would create a directory in the place of admin.conf.
    """
    for path, text in manifests.items():
        if not (kube_vip.find() or Path(path).exists()):
            files.write_atomic(path, text, mode=0o600)


def _literals(pod: Any) -> list[dict[str, Any]]:
    containers = pod["spec"]["containers"]
    return [variable for container in containers for variable in container.get("env") or () if variable.get("value")]
