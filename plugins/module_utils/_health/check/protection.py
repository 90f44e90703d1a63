# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads which of a new cluster's protections this node has. Changes nothing."""

from __future__ import annotations

import re
from typing import TypedDict

from ..._core import files, paths, simple_yaml
from ..._etcd.envelope import IDENTITY
from ..._host.hardening.profiles import KUBELET_CA
from ..._kube import static_pod
from ..._kubeadm import encryption, kubelet_managers, kubelet_settings, pod_limits


class Protection(TypedDict, total=False):
    """The first two are present on a node with an API server, and the others on a node with a kubelet."""

    encryption: bool
    kubelet_verification: bool
    signed_kubelet: bool
    process_limit: bool
    memory_reservation: bool


def look() -> Protection:
    """From the API server's manifest, and from the kubelet's configuration and flags."""
    found: Protection = {}
    if manifest := files.read_text(f"{paths.MANIFESTS}/kube-apiserver.yaml"):
        api_server = static_pod.parse(manifest)
        keys = encryption.readable(api_server)
        # The first provider writes. A file that this collection cannot read is an external one, such as for KMS.
        found["encryption"] = keys[0] != IDENTITY if keys else bool(api_server.argument(encryption.FLAG))
        found["kubelet_verification"] = bool(api_server.argument(KUBELET_CA))
    if config := kubelet_settings.config():
        found.update(of_kubelet(kubelet_settings.Settings(config, kubelet_settings.running_flags())))
    return found


def of_kubelet(settings: kubelet_settings.Settings) -> Protection:
    """Any limit counts, not only the default (pure). podPidsLimit is -1 or 0 without one."""
    limit = kubelet_managers.field_value(settings, pod_limits.PIDS)
    amounts = (kubelet_managers.entry(settings, field, "memory") for field in ("kubeReserved", pod_limits.RESERVED))
    return {
        "signed_kubelet": simple_yaml.top_level(settings.config, "serverTLSBootstrap") == "true",
        "process_limit": bool(re.match("[1-9]", str(limit))),
        "memory_reservation": any(re.search("[1-9]", amount) for amount in amounts),
    }
