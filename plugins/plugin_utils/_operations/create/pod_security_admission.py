# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cluster-wide Pod Security defaults as the file the API server reads."""

from __future__ import annotations

import json
from collections.abc import Mapping
from typing import Any

ALWAYS_EXEMPT = "kube-system"


def pod_security_admission(settings: Mapping[str, Any]) -> str:
    """The AdmissionConfiguration. kube-system is always exempt: the pod network and kube-proxy are privileged."""
    exemptions = dict(settings.get("exemptions", {}))
    namespaces = sorted({ALWAYS_EXEMPT, *exemptions.get("namespaces", [])})
    defaults = {key: value for key, value in settings.items() if key != "exemptions"}
    plugin = {
        "apiVersion": "pod-security.admission.config.k8s.io/v1",
        "kind": "PodSecurityConfiguration",
        "defaults": defaults,
        "exemptions": {**exemptions, "namespaces": namespaces},
    }
    document = {
        "apiVersion": "apiserver.config.k8s.io/v1",
        "kind": "AdmissionConfiguration",
        "plugins": [{"name": "PodSecurity", "configuration": plugin}],
    }
    return json.dumps(document, indent=2, sort_keys=True) + "\n"
