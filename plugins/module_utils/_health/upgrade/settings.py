# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads component settings from flags and from the kubelet configuration (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterable

from ..._core import simple_yaml
from ..._kubeadm import kubelet_flags

_FLAG = re.compile(r"--([a-z0-9-]+)")


def kubelet_options(own: str, others: Iterable[str]) -> str:
    """All kubelet flags, except those that an upgrade removes from kubeadm-flags.env.

    own: that file; others: the kubelet unit with its drop-ins, and its other environment files.
    """
    kept = kubelet_flags.without(own, kubelet_flags.WRITTEN_BY_KUBEADM)
    lines = (line for text in (kept, *others) for line in text.splitlines())
    return "\n".join(line for line in lines if not line.lstrip().startswith("#"))


def flag_names(options: str) -> list[str]:
    """Names of the flags in a command line or an environment file, sorted."""
    return sorted(set(_FLAG.findall(options)))


def flag_value(options: str, name: str) -> str:
    """All values of a repeatable flag, joined by commas; empty if the flag is not set."""
    return ",".join(re.findall(rf"--{name}[= ]([^\s\"']+)", options))


def feature_gates(value: str) -> dict[str, bool]:
    """From the value of --feature-gates: "A=true,B=false"."""
    pairs = (part.partition("=") for part in value.strip("\"'").split(",") if "=" in part)
    return {name.strip(): text.strip().lower() == "true" for name, _equals, text in pairs}


def yaml_scalar(document: str, key: str) -> str:
    """A top-level scalar of a YAML document; empty if it is missing."""
    value = simple_yaml.top_level(document, key)
    return value if isinstance(value, str) else ""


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
