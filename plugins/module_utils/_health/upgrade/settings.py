# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads component settings from flags and from the kubelet configuration (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping, Sequence
from typing import Any, TypedDict

from ..._core import paths, simple_yaml
from ..._host.systemd import environment
from ..._kubeadm import installation, kubelet_flags

_FLAG = re.compile(r"--([a-z0-9-]+)")
ADMISSION_FLAGS = ("enable-admission-plugins", "disable-admission-plugins", "admission-control")
# Each component's place in kubeadm's ClusterConfiguration.
_PARTS = {"kube-apiserver": "apiServer", "kube-controller-manager": "controllerManager", "kube-scheduler": "scheduler"}


class Summary(TypedDict):
    """What the upgrade rules need of a component's flags. Other values are left out, because they may be secret."""

    flags: list[str]
    gates: dict[str, bool]
    admission_plugins: list[str]
    cloud_provider: str


def summary(flags: Mapping[str, Any]) -> Summary:
    """flags: by name, a value or a list of values."""
    return {
        "flags": sorted(flags),
        "gates": feature_gates(_joined(flags.get("feature-gates", ""))),
        "admission_plugins": admission_plugin_names(flags),
        "cloud_provider": _joined(flags.get("cloud-provider", "")),
    }


def _joined(value: Any) -> str:
    return ",".join(map(str, value)) if isinstance(value, list) else str(value)


def admission_plugin_names(flags: Mapping[str, Any]) -> list[str]:
    """The plugins that the API server's flags enable or disable. It refuses an unknown name in either."""
    return sorted({name for flag in ADMISSION_FLAGS for name in re.findall(r"\w+", _joined(flags.get(flag, "")))})


def configured(configuration: str) -> dict[str, Summary]:
    """By component, the extraArgs in kubeadm's ClusterConfiguration; for kubeadm, its own feature gates."""
    parts = {component: simple_yaml.top_level(configuration, key) for component, key in _PARTS.items()}
    parts["etcd"] = (simple_yaml.top_level(configuration, "etcd") or {}).get("local")
    found = {name: summary(_by_name((part or {}).get("extraArgs") or {})) for name, part in parts.items()}
    return {**found, "kubeadm": {**summary({}), "gates": yaml_gates(configuration)}}


def _by_name(arguments: Any) -> Mapping[str, Any]:
    """extraArgs are a mapping before kubeadm's v1beta4, and a list since, in which a name can repeat."""
    if isinstance(arguments, Mapping):
        return arguments
    found: dict[str, list[str]] = {}
    for argument in arguments:
        found.setdefault(argument["name"], []).append(argument.get("value", ""))
    return found


def kubelet_options(own: str, others: Sequence[str]) -> str:
    """All kubelet flags as a command line, except those that an upgrade removes from kubeadm-flags.env.

    own: that file; others: what systemctl shows of the kubelet's unit, then its other environment files in order.
    """
    unit, *texts = others
    named = [path for path in installation.environment_files(unit) if path != paths.KUBELET_FLAGS]
    kept = kubelet_flags.without(own, kubelet_flags.WRITTEN_BY_KUBEADM)
    return kubelet_flags.command_line(
        installation.next_flags(unit, {paths.KUBELET_FLAGS: kept, **dict(zip(named, texts))})
    )


def flag_names(options: str) -> list[str]:
    """Names of the flags in a command line or an environment file, sorted."""
    return sorted(set(_FLAG.findall(options)))


def flag_value(options: str, name: str) -> str:
    """All values of a repeatable flag, joined by commas; empty if the flag is not set."""
    return ",".join(kubelet_flags.values(environment.flags_of(environment.words(options)), name))


def feature_gates(value: str) -> dict[str, bool]:
    """From the value of --feature-gates: "A=true,B=false"."""
    pairs = (part.partition("=") for part in value.strip("\"'").split(",") if "=" in part)
    return {name.strip(): text.strip().lower() in ("true", "t", "1") for name, _equals, text in pairs}


def yaml_gates(document: str) -> dict[str, bool]:
    """The mapping featureGates at the top of a YAML document."""
    gates = simple_yaml.top_level(document, "featureGates", simple_yaml.as_typed)
    return {name: on for name, on in gates.items() if isinstance(on, bool)} if isinstance(gates, dict) else {}


def kubelet_gates(documents: Iterable[str], options: str) -> dict[str, bool]:
    """The kubelet's feature gates. Later configurations override earlier ones, and flags override all of them."""
    found: dict[str, bool] = {}
    for document in documents:
        found.update(yaml_gates(document))
    return {**found, **feature_gates(flag_value(options, "feature-gates"))}
