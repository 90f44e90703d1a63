# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prometheus' text format, https://prometheus.io/docs/instrumenting/exposition_formats/#text-based-format. Pure."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping

_ESCAPES = str.maketrans({"\\": "\\\\", '"': '\\"', "\n": "\\n"})


def labels(values: Mapping[str, object]) -> str:
    """The escaped labels of one sample; empty if there are none."""
    if not values:
        return ""
    return "{" + ",".join(f'{name}="{str(value).translate(_ESCAPES)}"' for name, value in values.items()) + "}"


def textfile(*metrics: tuple[str, str, Iterable[tuple[Mapping[str, object], float]]]) -> str:
    """Return a node exporter textfile from (name, help, samples). For duplicate labels, the first sample wins."""
    lines = ["# Managed by kubeops.cluster"]
    for name, meaning, samples in metrics:
        values: dict[str, float] = {}
        for found, value in samples:
            values.setdefault(labels(found), value)
        lines += [f"# HELP {name} {meaning}", f"# TYPE {name} gauge"]
        lines += [f"{name}{at} {value:.16g}" for at, value in values.items()]
    return "\n".join(lines) + "\n"


def gauge(text: str, name: str) -> float:
    """Return the value of a metric without labels; 0 if the text does not have it."""
    found = re.search(rf"^{name} (\S+)", text, re.MULTILINE)
    return float(found[1]) if found else 0.0
