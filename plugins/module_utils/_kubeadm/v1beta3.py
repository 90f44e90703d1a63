# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Converts configuration files to kubeadm's v1beta3, for versions that cannot read v1beta4 (pure).

All other code builds v1beta4. https://kubernetes.io/docs/reference/config-api/kubeadm-config.v1beta3/
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

from .._core import simple_yaml
from .._core.errors import Refusal
from .._version import kubeadm
from . import cluster_configuration, config

API_VERSION = "kubeadm.k8s.io/v1beta3"
FLAGS = ("extraArgs", "kubeletExtraArgs")
# Fields that v1beta3 lacks, with the value that an old kubeadm always uses.
FIXED: Mapping[str, object] = {
    "caCertificateValidityPeriod": "87600h",
    "certificateValidityPeriod": "8760h",
    "dryRun": False,
    "encryptionAlgorithm": "RSA-2048",
    "extraEnvs": None,
    "httpEndpoints": None,
    "imagePullSerial": True,
}
# Only notes of skipped phases. An old kubeadm upgrade skips the add-ons whose ConfigMap is missing.
NOTES = ("disabled", "proxy")
REMOVE = "remove it from kubeops_kubeadm_extra"
_SEPARATOR = re.compile(r"^---[ \t]*\n", re.MULTILINE)


def for_kubeadm(text: str, version: str = "") -> str:
    """Return a configuration file in a form that kubeadm can read; raises Refusal for a setting that it lacks.

    version: that of kubeadm, if the file has no kubernetesVersion. Documents are JSON, or YAML that kubeadm stored.
    """
    version = version or cluster_configuration.version(text)
    if kubeadm.of(version).reads_v1beta4:
        return text
    documents = [_parse(part) for part in _SEPARATOR.split(text) if part.strip()]
    # These versions take a file that begins with a brace for one JSON document (SplitYAMLDocuments in util/marshal.go).
    return "---\n" + config.dump(_convert(documents, version))


def _parse(text: str) -> config.Document:
    document: Any = json.loads(text) if text.lstrip().startswith("{") else simple_yaml.parse(text, simple_yaml.as_typed)
    return dict(document)


def _convert(documents: list[config.Document], version: str) -> list[config.Document]:
    """v1beta3 has only two of the timeouts, in other places."""
    new = [source for source in documents if source.get("apiVersion") == config.API_VERSION]
    timeouts = {name: value for source in new for name, value in (source.get("timeouts") or {}).items()}
    for name in sorted(timeouts.keys() - {config.STARTUP_TIMEOUT, "discovery"}):
        raise _unsupported(version, f"timeouts.{name} is set", REMOVE)
    converted = []
    for document in documents:
        if document not in new:
            converted.append(document)
            continue
        old = _fields(
            {name: value for name, value in document.items() if name != "timeouts"}, document["kind"], version
        )
        if document["kind"] == "ClusterConfiguration" and timeouts.get(config.STARTUP_TIMEOUT):
            old["apiServer"] = {
                **(old.get("apiServer") or {}),
                "timeoutForControlPlane": timeouts[config.STARTUP_TIMEOUT],
            }
        if document["kind"] == "JoinConfiguration" and timeouts.get("discovery"):
            old["discovery"]["timeout"] = timeouts["discovery"]
        converted.append({**old, "apiVersion": API_VERSION})
    return converted


def _fields(section: Mapping[str, Any], path: str, version: str) -> config.Document:
    old: config.Document = {}
    for name, value in section.items():
        where = f"{path}.{name}"
        if name in FIXED:
            if value not in (None, "", []) and not _same(value, FIXED[name]):
                raise _unsupported(version, f"{where} is set", REMOVE)
        elif name in FLAGS and isinstance(value, list):
            old[name] = _flags(value, where, version)
        elif name not in NOTES:
            old[name] = _fields(value, where, version) if isinstance(value, Mapping) else value
    return old


def _same(value: object, fixed: object) -> bool:
    """kubeadm stores 8760h as 8760h0m0s."""
    return fixed == (value.removesuffix("0m0s") if isinstance(value, str) else value)


def _flags(flags: list[Mapping[str, str]], path: str, version: str) -> dict[str, str]:
    by_name: dict[str, str] = {}
    for flag in flags:
        if by_name.setdefault(flag["name"], flag["value"]) != flag["value"]:
            raise _unsupported(version, f"{path} has several values for {flag['name']}", "give the flag one value")
    return by_name


def _unsupported(version: str, seen: str, fix: str) -> Refusal:
    return Refusal(
        f"kubeadm {version} does not support this setting",
        seen,
        f"{fix} until upgrade_cluster has brought the cluster to {kubeadm.V1BETA4_SINCE} or newer",
        rule="kubeadm.v1beta3",
    )
