# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about what Ansible's session on a host brings with it: its Python and its proxy (pure)."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._core import interpreter
from ....module_utils._core.finding import ERROR, WARNING, Finding
from ..._inventory.model import networks_or_none
from ..._inventory.schema import EXTRA_SERVICE_SUBNETS
from .model import ETCD, Observed, Thresholds

MANUAL = "docs/preparing_nodes.md#proxy"


def python(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Hosts of an external etcd issue certificates with the library. Other hosts need it only for later checks."""
    for host, facts in observed.machines():
        found = facts.get("python") or {}
        if (path := found.get("other")) and not found.get("cryptography") and not observed.only_balances(host):
            level = ERROR if host in observed.inventory.group(ETCD) and not observed.works(host) else WARNING
            message = f"Ansible uses {path}, which lacks cryptography and cannot use python3-cryptography"
            yield Finding("node.python", level, message, interpreter.cryptography_fix(path), hosts=(host,))


def proxy(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Only the HTTPS proxy matters: the API server uses TLS for webhooks and aggregated APIs."""
    for host in observed.inventory.control_planes:
        found = observed.facts.get(host, {}).get("proxy") or {}
        if "https_proxy" in map(str.lower, found.get("inherited", ())):
            if missing := ",".join(_proxied_subnets(observed, found["no_proxy"])):
                message = f"the API server has inherited the host's https_proxy, and uses it for {missing}"
                fix = f"add {missing},.svc to no_proxy in /etc/environment, and run create_cluster; see {MANUAL}"
                yield Finding("node.proxy", WARNING, message, fix, hosts=(host,))
        elif "https_proxy" in map(str.lower, found.get("session", ())) and not observed.cluster_exists:
            message = "the host's environment has https_proxy, which the control plane will not use"
            fix = f"nothing, unless the API server needs it, for example for OIDC; see {MANUAL}"
            yield Finding("node.proxy", WARNING, message, fix, hosts=(host,))


def _proxied_subnets(observed: Observed, no_proxy: str) -> Iterator[str]:
    entries = [entry.strip() for entry in no_proxy.split(",")]
    direct = [network for entry in entries for network in networks_or_none(entry)]
    for variable in () if "*" in entries else ("kubeops_service_subnet", EXTRA_SERVICE_SUBNETS, "kubeops_pod_subnet"):
        for subnet in observed.inventory.networks(variable):
            if not any(subnet[0] in network and subnet[-1] in network for network in direct):
                yield str(subnet)


RULES = (python, proxy)
