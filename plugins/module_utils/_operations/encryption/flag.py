# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds --encryption-provider-config and its volume to YAML that kubeadm wrote, and changes nothing else (pure).

Generating the files from the inventory would also apply every other pending change.
"""

from __future__ import annotations

import re
from typing import Any

from ..._core import paths, simple_yaml
from ..._core.errors import Refusal
from ..._kubeadm import v1beta3
from ..._kubeadm.config import API_SERVER_VOLUME as VOLUME
from ..._kubeadm.encryption import FLAG

DIRECTORY = paths.API_SERVER_FILES
_ARGUMENT = f"--{FLAG}={paths.ENCRYPTION}"
_MOUNT = f"    - mountPath: {DIRECTORY}\n      name: {VOLUME}\n      readOnly: true\n"
_VOLUME = f"  - hostPath:\n      path: {DIRECTORY}\n      type: DirectoryOrCreate\n    name: {VOLUME}\n"
_EXTRA_ARGUMENT = f"  - name: {FLAG}\n    value: {paths.ENCRYPTION}\n"
_V1BETA3_ARGUMENT = f"    {FLAG}: {paths.ENCRYPTION}\n"
_EXTRA_VOLUME = (
    f"  - hostPath: {DIRECTORY}\n    mountPath: {DIRECTORY}\n    name: {VOLUME}\n    pathType: DirectoryOrCreate\n"
    "    readOnly: true\n"
)
_API_SERVER = re.compile(r"^apiServer:(?: \{\})?\n((?: .*\n|\n)*)", re.MULTILINE)
_FIELD = re.compile(r"^(?=  \w)", re.MULTILINE)
_ITEM = re.compile(r"^(?=  - )", re.MULTILINE)
_ENTRY = re.compile(r"^(?=    \S)", re.MULTILINE)
_NOT_AS_EXPECTED = (ValueError, LookupError, TypeError, AttributeError)


def in_manifest(text: str) -> str:
    """The API server's static pod manifest with the flag. Raises Refusal if it has an unknown layout."""
    try:
        expected: Any = simple_yaml.parse(text)
        container = expected["spec"]["containers"][0]
        container["command"].insert(1, _ARGUMENT)
        edited = _after(text, "    - kube-apiserver\n", f"    - {_ARGUMENT}\n")
        if DIRECTORY not in [mount["mountPath"] for mount in container["volumeMounts"]]:
            container["volumeMounts"][:0] = simple_yaml.parse(_MOUNT)
            expected["spec"]["volumes"][:0] = simple_yaml.parse(_VOLUME)
            edited = _after(_after(edited, "    volumeMounts:\n", _MOUNT), "  volumes:\n", _VOLUME)
        return _checked(edited, expected)
    except _NOT_AS_EXPECTED as error:
        raise _unknown_layout(f"{paths.MANIFESTS}/kube-apiserver.yaml") from error


def configured(text: str) -> str:
    """The value of the flag in kubeadm's ClusterConfiguration; empty if it has none."""
    try:
        document: Any = simple_yaml.parse(text)
        given = (document.get("apiServer") or {}).get("extraArgs") or []
        flags = given if isinstance(given, dict) else {argument["name"]: argument["value"] for argument in given}
    except _NOT_AS_EXPECTED as error:
        raise _unknown_layout("the kubeadm-config ConfigMap") from error
    return str(flags.get(FLAG, ""))


def in_cluster_configuration(text: str) -> str:
    """kubeadm's ClusterConfiguration with the flag, in the order that create_cluster generates."""
    try:
        expected: Any = simple_yaml.parse(text)
        own = expected["apiServer"] = expected.get("apiServer") or {}
        found = _API_SERVER.search(text)
        fields = {part.partition(":")[0].strip(): part for part in _FIELD.split(found[1] if found else "") if part}
        if expected.get("apiVersion") == v1beta3.API_VERSION:
            at = sum(name < FLAG for name in own.setdefault("extraArgs", {}))
            own["extraArgs"][FLAG] = paths.ENCRYPTION
            _insert(fields, "extraArgs", _ENTRY, at, _V1BETA3_ARGUMENT)
        else:
            at = sum(argument["name"] < FLAG for argument in own.setdefault("extraArgs", []))
            own["extraArgs"][at:at] = simple_yaml.parse(_EXTRA_ARGUMENT)
            _insert(fields, "extraArgs", _ITEM, at, _EXTRA_ARGUMENT)
        if DIRECTORY not in [volume["mountPath"] for volume in own.setdefault("extraVolumes", [])]:
            own["extraVolumes"][:0] = simple_yaml.parse(_EXTRA_VOLUME)
            _insert(fields, "extraVolumes", _ITEM, 0, _EXTRA_VOLUME)
        section = "apiServer:\n" + "".join(fields[name] for name in sorted(fields))
        return _checked(text.replace(found[0], section, 1) if found else section + text, expected)
    except _NOT_AS_EXPECTED as error:
        raise _unknown_layout("the kubeadm-config ConfigMap") from error


def _insert(fields: dict[str, str], name: str, separator: re.Pattern[str], position: int, item: str) -> None:
    """Add an item to the text of a list or mapping."""
    __, *items = separator.split(fields.get(name, ""))
    fields[name] = "".join([f"  {name}:\n", *items[:position], item, *items[position:]])


def _after(text: str, line: str, lines: str) -> str:
    return text.replace(f"\n{line}", f"\n{line}{lines}", 1)


def _checked(edited: str, expected: Any) -> str:
    if simple_yaml.parse(edited) != expected:
        raise ValueError("the edit would change other settings")
    return edited


def _unknown_layout(where: str) -> Refusal:
    return Refusal(
        f"--{FLAG} cannot be added to {where}",
        seen="it is not formatted as kubeadm writes it",
        fix="run create_cluster without kubeops_encryption_at_rest to regenerate it, then run again",
        rule="encryption_layout",
    )
