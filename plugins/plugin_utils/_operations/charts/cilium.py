# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cilium as the pod network, from its Helm chart."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import replace
from typing import Any

from ....module_utils._core.errors import Refusal
from ....module_utils._core.mappings import leaves, merge, nested, without
from ....module_utils._health.verify.model import UNINITIALIZED
from ....module_utils._host.runtime import handlers
from ....module_utils._kube import startup_taint
from ....module_utils._version.pins import pin
from ..._inventory.cluster_nodes import cluster_nodes
from ..._inventory.model import networks_or_none, parse_endpoint
from ..._inventory.schema import NODE_RUNTIMES
from ..._run.host import Host, unique
from ..create import bundle_files
from . import chart as charts
from . import cilium_values, helm, source
from .chart import Chart
from .release import Package, Release

NAME, VARIABLE = "cilium", cilium_values.VARIABLE
_PIN = pin(NAME)
DIGESTS = {tag.removeprefix("v"): digest for tag, digest in {**_PIN.earlier, _PIN.version: _PIN.sha256}.items()}
PUBLISHED = {"chart": NAME, "repository": "https://helm.cilium.io", "version": _PIN.number, "sha256": _PIN.sha256}
_ONE_BY_ONE = {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 1}}
_NEW_NODE_TAINTS = (
    "node-role.kubernetes.io/control-plane",
    "node.kubernetes.io/not-ready",
    UNINITIALIZED,
    startup_taint.KEY,
)
# The agent reads its ConfigMap only when it starts, so changed values must restart the pods.
VALUES = {
    "ipam": {"mode": "kubernetes"},
    "rollOutCiliumPods": True,
    "updateStrategy": _ONE_BY_ONE,
    "envoy": {"rollOutPods": True, "updateStrategy": _ONE_BY_ONE},
    "operator": {"rollOutPods": True, "tolerations": [{"key": key, "operator": "Exists"} for key in _NEW_NODE_TAINTS]},
}


def from_chart(host: Host) -> bool:
    """Whether the pod network is Cilium's chart. A manifest in cni_manifest or in the bundle takes precedence."""
    if host["kubeops_cni"] != NAME or host.get("cni_manifest"):
        return False
    files = bundle_files.manifest(host["kubeops_bundle"]).get("files", ()) if _offline(host) else ()
    return not any((file.get("kind"), file.get("name")) == ("manifest", NAME) for file in files)


def _offline(host: Host) -> bool:
    return bool(host.get("kubeops_package_source") == "bundle")


def chart(
    given: Any, values: Mapping[str, Any], default: str = PUBLISHED["version"], base: Mapping[str, Any] = VALUES
) -> Chart:
    """The published chart with base, these values, and the user's settings, each on top of the one before.

    default: the version, if the user has none.
    """
    own = charts.plain(given or {})
    if not isinstance(own, dict) or "state" in own:
        seen = "it sets state" if isinstance(own, dict) else "it is not a mapping"
        raise Refusal(f"Invalid {VARIABLE}", seen, "set values or version", rule="network.cilium")
    by_digest = (version for version, digest in DIGESTS.items() if digest in str(own.get("sha256")).lower())
    version = str(own.get("version") or next(by_digest, default))
    digest = DIGESTS.get(version.removeprefix("v"))
    published = {} if "chart" in own else {**PUBLISHED, "version": version, "sha256": digest}
    if isinstance(own.get("values") or {}, dict):  # parse reports other types
        own["values"] = merge(merge(base, values), own.get("values") or {})
    return charts.parse({"name": NAME, "namespace": "kube-system", **published, **own}, VARIABLE)


def without_cluster(host: Host) -> Chart:
    """The inventory's chart, without the values that only a running cluster has."""
    described = chart(host.get(VARIABLE), {})
    return replace(described, values=without(described.values, cilium_values.kept(described.values)))


def network_values(pod_subnet: Any, addons: Collection[str]) -> dict[str, Any]:
    """The values that follow from kubeops_pod_subnet, which may be empty, and kubeops_addons."""
    families = {network.version for network in networks_or_none(pod_subnet)}
    enabled = {f"ipv{family}": {"enabled": family in families} for family in (4, 6) if families}
    return {**enabled, "kubeProxyReplacement": "kube-proxy" not in addons}


def _required_values(host: Host) -> dict[str, Any]:
    """Without these, the cluster that the inventory describes would not work."""
    values = network_values(host["kubeops_pod_subnet"], host.get("kubeops_addons", ["kube-proxy"]))
    if values["kubeProxyReplacement"]:
        # Without kube-proxy, the Service kubernetes works only after Cilium has started.
        values.update(zip(cilium_values.ENDPOINT, _endpoint(host)))
    given = chart(host.get(VARIABLE), values).values
    at_sockets = (given["kubeProxyReplacement"], leaves(given).get(("socketLB", "enabled")))
    if any(map(cilium_values.is_on, at_sockets)) and _has_sandboxes(host):
        values.update(nested({cilium_values.HOST_SOCKETS_ONLY: True}))
    return values


def _has_sandboxes(host: Host) -> bool:
    nodes = unique(host.group("control_plane"), host.group("workers"))
    return any(handlers.sandboxes(host.hostvars[name].get(NODE_RUNTIMES)) for name in nodes)


def cluster_values(host: Host) -> dict[str, Any]:
    """The values that follow from the inventory."""
    # Two replicas never share a node, and workers may have any taint.
    return {**_required_values(host), "operator": {"replicas": min(2, len(host.group("control_plane")))}}


def _endpoint(host: Host) -> tuple[str, int]:
    address, port = parse_endpoint(str(host.get("kubeops_endpoint") or "")) or (
        cluster_nodes(host.group("control_plane")[:1], host.hostvars)[0]["address"],
        int(host.setting("kubeops_api_port")),
    )
    return "127.0.0.1" if host.get("kubeops_load_balancer") == "local" else address, port


def wanted(host: Host) -> dict[str, Any] | None:
    """None unless this run deploys the chart: runs for workers or joining nodes leave the pod network as it is."""
    has_control_plane = not set(host.group("control_plane")).isdisjoint(host["ansible_play_hosts"])
    return {} if from_chart(host) and host.joining is None and has_control_plane else None


def default_version(host: Host, live: Release | None) -> str:
    """A running cluster keeps its version. A new one gets that of its bundle, or else the pinned one."""
    if live:
        return live.version
    files = bundle_files.manifest(host["kubeops_bundle"]).get("files", ()) if _offline(host) else ()
    bundled = [version for version, digest in DIGESTS.items() if any(file.get("sha256") == digest for file in files)]
    return max(bundled, key=charts.numbers, default=PUBLISHED["version"])


def with_host_ports(described: Chart, live: Release | None) -> Chart:
    """Beside kube-proxy, hostPort needs the plugin portmap (the chart's templates/cilium-configmap.yaml).

    A release that was installed without it stays so, because the change restarts every agent.
    """
    own = described.values.get("cni") or {}
    replaces_proxy = cilium_values.is_on(described.values.get("kubeProxyReplacement"))
    custom = not isinstance(own, dict) or any(key in own for key in ("chainingMode", "chainingTarget", "customConf"))
    if replaces_proxy or custom or (live and (live.values.get("cni") or {}).get("chainingMode") != "portmap"):
        return described
    return replace(described, values={**described.values, "cni": {**own, "chainingMode": "portmap"}})


def describe(host: Host, live: Release | None, version: str) -> Chart:
    """The chart with the values that the release should have at this version. live: the installed release.

    A release that others installed gets this collection's defaults only with its next change, since they restart pods.
    """
    given = host.get(VARIABLE)
    recorded: dict[str, Any] = {**cilium_values.compatibility(live, version), **cilium_values.socket_scope(live)}
    # Agents with different ports cannot reach each other.
    if port := live.values.get("tunnelPort") if live else host.live.get("cilium_port"):
        recorded["tunnelPort"] = port
    if live and version == live.version:
        bare = chart(given, _required_values(host), version, recorded)
        if not cilium_values.differing(live, cilium_values.completed(bare.values, live)):
            return replace(bare, values=live.values)
    ipam = {"ipam": {"mode": cilium_values.ipam_mode(live, live.values)}} if live else {}
    described = with_host_ports(chart(given, cluster_values(host), version, {**VALUES, **ipam, **recorded}), live)
    return replace(described, values=cilium_values.completed(described.values, live))


def _package(host: Host, default: str) -> Package:
    located = chart(host.get(VARIABLE), {}, default)
    helm.major()
    return source.package(located, host["kubeops_bundle"], host.find, _offline(host))


def load(host: Host, live: Release | None = None) -> tuple[Chart, Package]:
    """The inventory's chart, and its verified archive. live: the installed release."""
    package = _package(host, default_version(host, live))
    return describe(host, live, package.version), package


def validate(host: Host) -> None:
    """Raise KubeopsError unless the controller can load and render the chart.

    Only the plan reads a running release, so the version comes from the agents' image, and secret values are missing.
    """
    if wanted(host) is None:
        return
    running, kubernetes = host.live.get("cilium_version") or "", str(host.get("kubeops_version") or "")
    if NAME not in (host.live.get("networks") or ()):
        helm.template(*load(host), kubernetes, *helm.OPTIONAL_APIS)
    elif running in DIGESTS or names_version(host):
        package = _package(host, running if running in DIGESTS else PUBLISHED["version"])
        described = chart(host.get(VARIABLE), cluster_values(host), package.version)
        if not cilium_values.kept(described.values):
            helm.template(described, package, kubernetes, *helm.OPTIONAL_APIS)


def names_version(host: Host) -> bool:
    """Whether the inventory decides the version."""
    given = host.get(VARIABLE) or {}
    return not isinstance(given, Mapping) or any(given.get(key) for key in ("version", "sha256", "chart"))
