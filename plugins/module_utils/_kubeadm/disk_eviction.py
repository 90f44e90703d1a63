# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The free disk space below which this node's kubelet evicts pods."""

from __future__ import annotations

from .._core import simple_yaml
from .._kube.drain import quantities
from . import kubelet_settings

# Kubernetes' pkg/kubelet/eviction/defaults_linux.go. loadConfigFile in its cmd/kubelet/app/server.go applies them.
DEFAULTS = {"nodefs.available": "10%", "imagefs.available": "15%"}


def threshold(total: int) -> int:
    """The higher of its two hard thresholds, for a file system of this size. Both numbers are bytes."""
    config = kubelet_settings.config()
    given = simple_yaml.top_level(config, "evictionHard")
    merges = given in (None, "") or simple_yaml.scalar(config, "mergeDefaultEvictionSettings") == "true"
    signals = {**(DEFAULTS if merges else {}), **(given or {})}
    return max(_bytes(signals.get(name) or "0", total) for name in DEFAULTS)


def _bytes(text: str, total: int) -> int:
    """100% turns a threshold off: parseThresholdStatement in pkg/kubelet/eviction/helpers.go."""
    if text.endswith("%"):
        return 0 if text == "100%" else int(total * float(text[:-1]) / 100)
    return quantities.amounts({"": text})[""] // 1000
