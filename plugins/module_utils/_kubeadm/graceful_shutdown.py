# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The kubelet settings for graceful node shutdown that new clusters get (pure).

Without logind, the kubelet logs "Failed to start node shutdown manager" and runs as usual (pkg/kubelet/kubelet.go).
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

# 85 s for applications, then a little more than the 30 s of static pods. In kubeadm's spelling, because these exact
# values tell a cluster that has the defaults from one with its own settings.
DEFAULTS = {"shutdownGracePeriod": "2m0s", "shutdownGracePeriodCriticalPods": "35s"}


def in_document(kubelet: Mapping[str, Any]) -> bool:
    """Whether a KubeletConfiguration has the defaults."""
    return all(kubelet.get(name) == value for name, value in DEFAULTS.items())


def in_file(text: str) -> bool:
    """The same for the config.yaml that kubeadm has written."""
    return all(f"{name}: {value}" in text.splitlines() for name, value in DEFAULTS.items())
