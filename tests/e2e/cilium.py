# SPDX-License-Identifier: GPL-3.0-or-later
"""Cilium on the lab's nodes, from a bundle that has its chart and images."""

from __future__ import annotations

import subprocess
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import numbers

from tests.published_charts import bundled


def versions() -> list[str]:
    """Cilium's versions in the bundle, oldest first. Skips the test if there is none."""
    found = sorted(bundled("chart", "cilium"), key=numbers)
    if not found:
        pytest.skip("the bundle has no chart of Cilium")
    return found


def lab_values(version: str) -> dict[str, Any]:
    """What differs from the chart's defaults: no Envoy, and no SYS_RESOURCE, which containers may lack."""
    shown = subprocess.run(
        ["helm", "show", "values", str(bundled("chart", "cilium")[version])], capture_output=True, check=True
    )
    defaults = yaml.safe_load(shown.stdout)["securityContext"]["capabilities"]
    capabilities = {
        container: [name for name in defaults[container] if name != "SYS_RESOURCE"]
        for container in ("ciliumAgent", "cleanCiliumState")
    }
    return {"l7Proxy": False, "envoy": {"enabled": False}, "securityContext": {"capabilities": capabilities}}


def variables(version: str = "", kube_proxy: bool = True) -> dict[str, Any]:
    """The inventory's variables for this version, or for the bundle's newest."""
    version = version or versions()[-1]
    return {
        "kubeops_cni": "cilium",
        "kubeops_cilium": {"chart": "bundle:cilium", "version": version, "values": lab_values(version)},
        **({} if kube_proxy else {"kubeops_addons": ["coredns"]}),
    }
