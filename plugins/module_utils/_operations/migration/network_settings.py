# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Edits the pod subnet in the files of kubeadm, the controller manager and kube-proxy, and nothing else (pure).

Generating them from the inventory would also apply every other pending change.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from typing import Any

from ..._core import simple_yaml
from ..._core.errors import Refusal
from ..._kubeadm import config
from .network_model import ALLOCATE, INTERFACES, MASK_FLAGS, Move

CLUSTER_CIDR = "cluster-cidr"
BY_INTERFACE = "InterfaceNamePrefix"
# The values of detectLocalMode with which kube-proxy masquerades what comes from outside clusterCIDR.
BY_SUBNET = ("", "ClusterCIDR")
_COMMAND = re.compile(r"^( +- )kube-controller-manager\n((?:\1--.*\n)*)", re.MULTILINE)


def flags(move: Move, *, final: bool) -> dict[str, str]:
    """The extra arguments of the controller manager that change; an empty value removes one."""
    if not final:
        return {ALLOCATE: "false"} if move.entry["ranges"] else {}
    return {ALLOCATE: move.entry["allocate"], **{name: move.masks.get(name, "") for name in MASK_FLAGS}}


def stored_flags(document: Mapping[str, Any]) -> dict[str, str]:
    """Those in a ClusterConfiguration. They are a mapping before kubeadm's v1beta4, and a list since."""
    given = (document.get("controllerManager") or {}).get("extraArgs") or {}
    return dict(given) if isinstance(given, dict) else {argument["name"]: argument["value"] for argument in given}


def cluster_configuration(document: Mapping[str, Any], move: Move, *, final: bool) -> dict[str, Any]:
    """kubeadm's ClusterConfiguration during the migration, or after it."""
    subnet, changed = ",".join(move.wanted["subnets"]), flags(move, final=final)
    if final and CLUSTER_CIDR in stored_flags(document):
        changed[CLUSTER_CIDR] = subnet
    section = dict(document.get("controllerManager") or {})
    given, added = section.pop("extraArgs", None), {name: value for name, value in changed.items() if value}
    if document["apiVersion"].endswith("v1beta3"):
        extra: Any = {**{name: value for name, value in (given or {}).items() if name not in changed}, **added}
    else:
        others = [argument for argument in given or () if argument["name"] not in changed]
        extra = sorted([*others, *config.arguments(added)], key=lambda argument: argument["name"])
    return {
        **document,
        "controllerManager": {**section, "extraArgs": extra} if extra else section,
        "networking": {**document["networking"], "podSubnet": subnet} if final else document["networking"],
    }


def controller_manager(manifest: str, move: Move, *, final: bool) -> str:
    """Its static pod manifest, with the flags in kubeadm's order. Raises Refusal if it has an unknown layout."""
    changed = flags(move, final=final)
    if final:
        changed.update({ALLOCATE: changed[ALLOCATE] or "true", CLUSTER_CIDR: ",".join(move.wanted["subnets"])})
    found = _COMMAND.search(manifest)
    if not found or not is_editable(manifest):
        raise Refusal(
            "the manifest of kube-controller-manager is not formatted as kubeadm writes it",
            fix="run create_cluster with the old values to regenerate it",
            rule="migration.layout",
        )
    lines = {line: line.removeprefix(f"{found[1]}--").partition("=")[0] for line in found[2].splitlines(keepends=True)}
    wanted = [f"{found[1]}--{name}={value}\n" for name, value in changed.items() if value]
    kept = [line for line, name in lines.items() if name not in changed or line in wanted]
    if sorted({*kept, *wanted}) == sorted(lines):
        return manifest
    return manifest[: found.start(2)] + "".join(sorted({*kept, *wanted})) + manifest[found.end(2) :]


def is_editable(manifest: str) -> bool:
    """Whether each flag of the controller manager is one line of its command."""
    found = _COMMAND.search(manifest)
    try:
        parsed: Any = simple_yaml.parse(manifest)
        container = parsed["spec"]["containers"][0]
    except (ValueError, LookupError, TypeError):
        return False
    return bool(found and found[2].count("\n") == len(container["command"]) - 1 and not container.get("args"))


def scalar(text: str, name: str) -> str:
    """A field of kube-proxy's configuration."""
    found = re.search(rf"^ *{name}: *[\"']?([^\"'\n]*)", text, re.MULTILINE)
    return found[1].strip() if found else ""


def kube_proxy(text: str, move: Move, *, final: bool) -> str:
    """Its clusterCIDR takes one subnet of a family, so meanwhile it recognizes pods by their interface.

    Otherwise pods of the other subnet would reach Services with a node's address, which NetworkPolicies deny
    (getLocalDetectors in cmd/kube-proxy/app/server_linux.go).
    """
    fields = {"clusterCIDR": ",".join(move.wanted["subnets"])} if final and scalar(text, "clusterCIDR") else {}
    if move.renumbers and move.entry["detect_local"] in BY_SUBNET:
        fields["detectLocalMode"] = move.entry["detect_local"] if final else BY_INTERFACE
        fields["interfaceNamePrefix"] = "" if final else INTERFACES[move.plugin]
    if not all(re.search(rf"^ *{name}:", text, re.MULTILINE) for name in fields):
        fields = {name: value for name, value in fields.items() if name == "clusterCIDR"}
    for name, value in fields.items():
        text = re.sub(rf"^( *{name}:).*", rf"\g<1> {value or chr(34) * 2}", text, flags=re.MULTILINE)
    return text
