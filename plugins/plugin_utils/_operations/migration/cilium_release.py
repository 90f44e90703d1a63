# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cilium's Helm release during a migration. At the end, create_cluster's own step gives it the inventory's values.

Meanwhile the agents have the update strategy OnDelete, so that only a node's turn restarts one.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from typing import Any

from ....module_utils._core.errors import Refusal
from ....module_utils._core.mappings import merge
from ....module_utils._kube.daemon_set import ON_DELETE
from ....module_utils._operations.migration.network_model import LABEL, Move
from ..._run.control_plane import ControlPlanes
from ..._run.host import Host
from ..._run.inputs import Result
from ..._run.maintenance import succeeded
from ..._run.step import Steps, procedure
from ..charts import cilium, cilium_rollout, deploy, helm
from ..charts.chart import Chart
from ..charts.release import Package, Release

ENDPOINT = ("k8sServiceHost", "k8sServicePort")
CHAINING = "cni-chaining-mode"
# How the agent's options for Services begin (the chart's templates/cilium-configmap.yaml).
SERVICE_OPTIONS = (
    "kube-proxy-replacement", "bpf-lb-", "node-port-", "nodeport-", "enable-health-check-", "enable-sctp", CHAINING,
)  # fmt: skip
_HELD = {"updateStrategy": {"type": ON_DELETE}}


def beside_another(values: Mapping[str, Any], subnets: Sequence[str]) -> dict[str, Any]:
    """Its values beside another pod network, after Documentation/installation/k8s-install-migration.rst (pure)."""
    placed = {**_HELD, "nodeSelector": {LABEL: "true"}}
    temporary = {
        **placed,
        "envoy": placed,
        # Pods of the other network have no identity, so policies would deny their traffic.
        "policyEnforcementMode": "never",
        # With a tunnel, this only keeps traffic to those pods from being masqueraded.
        "ipv4NativeRoutingCIDR": subnets[0],
        "bpf": {"hostLegacyRouting": True},
        "cni": {"exclusive": False},
        # Nothing would remove the taint from a node that goes back.
        "operator": {"unmanagedPodWatcher": {"restart": False}, "setNodeTaints": False},
    }
    return merge(values, temporary)


def service_options(live: Mapping[str, str], final: Mapping[str, str]) -> dict[str, str]:
    """The agent's options for Services that differ in its final ConfigMap (pure)."""
    wanted = {CHAINING: "none", **final}.items()
    return {name: value for name, value in wanted if name.startswith(SERVICE_OPTIONS) and live.get(name, "") != value}


def _load(planes: ControlPlanes, host: Host) -> tuple[Chart, Package, Release | None]:
    live = deploy.installed(planes, cilium.chart({}, {}))
    return (*cilium.load(host, live), live)


def _ensure(planes: ControlPlanes, host: Host, chart: Chart, package: Package | None) -> Result:
    options = deploy.Options(cilium_rollout.SECONDS, host.yes("cni_force_conflicts"), wait=False)
    return {"changed": deploy.ensure(planes, chart, package, options).changed}


def check(planes: ControlPlanes, host: Host, _options: Result, *, replaces_proxy: bool) -> Result:
    """Raise KubeopsError unless the controller can render the chart, and the release is one that may be changed."""
    if not replaces_proxy:
        cilium.validate(host)
        return {}
    __, package, live = _load(planes, host)
    if not live or live.version != package.version:
        raise Refusal(
            "To replace kube-proxy, Cilium must be a Helm release, and keep its version",
            f"the inventory has {package.version}, and the cluster has {live.version if live else 'no release cilium'}",
            "put kube-proxy back into kubeops_addons and run create_cluster. Then remove it, and run migrate_cluster",
            rule="migration.cilium",
        )
    for planned in cilium_rollout.compared(planes, host).values():  # what the last step would refuse
        succeeded(planned)
    return {}


def install(planes: ControlPlanes, host: Host, _options: Result, *, settings: Result) -> Result:
    """Install the release without an agent on any node."""
    chart, package, __ = _load(planes, host)
    values = beside_another(chart.values, Move.of(settings).subnets)
    return _ensure(planes, host, replace(chart, values=values), package)


def uninstall(planes: ControlPlanes, host: Host, _options: Result) -> Result:
    """On the way back, when no node has an agent any more."""
    return _ensure(planes, host, cilium.chart({}, {}), None)


def connect_directly(planes: ControlPlanes, host: Host, _options: Result) -> Result:
    """Give new agents the API's endpoint, and change nothing else. Returns the options of a changed node's agent."""
    chart, package, live = _load(planes, host)
    endpoint = {name: chart.values[name] for name in ENDPOINT}
    held = replace(chart, values=merge(live.values if live else {}, {**_HELD, "envoy": _HELD, **endpoint}))
    options = service_options(*(_configuration(host, described, package) for described in (held, chart)))
    return {**_ensure(planes, host, held, package), "options": options}


def _configuration(host: Host, chart: Chart, package: Package) -> dict[str, str]:
    rendered = helm.objects(chart, helm.template(chart, package, str(host["kubeops_version"]), *helm.OPTIONAL_APIS))
    return next(dict(item["data"]) for item in rendered if item["metadata"]["name"] == "cilium-config")


STEPS: Steps = {
    "migration_check_cilium": procedure("migrate_cluster", check),
    "migration_install_cilium": procedure("migrate_cluster", install),
    "migration_uninstall_cilium": procedure("migrate_cluster", uninstall),
    "migration_connect_cilium": procedure("migrate_cluster", connect_directly),
}
