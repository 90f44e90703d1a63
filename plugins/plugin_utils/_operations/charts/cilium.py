# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Cilium as the pod network, from its Helm chart."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from ....module_utils._core.errors import Refusal
from ....module_utils._core.mappings import merge
from ....module_utils._health.verify.model import UNINITIALIZED
from ....module_utils._kube import startup_taint
from ....module_utils._version.pins import pin
from ..._inventory.cluster_nodes import cluster_nodes
from ..._inventory.model import networks_or_none, parse_endpoint
from ..._rules.preflight.rules_cni import cilium_exits
from ..._run.host import Host
from ..create import bundle_files
from . import chart as charts
from . import helm, release, source
from .chart import Chart
from .release import Package, Release

NAME, VARIABLE = "cilium", "kubeops_cilium"
# The default of earlier releases. Its agent exits on new kernels, and its successor needs a kernel with BTF.
PREVIOUS = "1.20.0"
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
    if host["kubeops_cni"] != NAME or host["cni_manifest"]:
        return False
    files = bundle_files.manifest(host["kubeops_bundle"]).get("files", ()) if _offline(host) else ()
    return not any((one.get("kind"), one.get("name")) == ("manifest", NAME) for one in files)


def _offline(host: Host) -> bool:
    return bool(host.get("kubeops_package_source") == "bundle")


def chart(given: Any, values: Mapping[str, Any], default: str = PUBLISHED["version"]) -> Chart:
    """The pinned chart with these values, and the user's settings on top. default: the version, if they have none."""
    own = charts.plain(given or {})
    fixed = sorted({"name", "namespace", "state"} & set(own)) if isinstance(own, dict) else []
    if fixed or not isinstance(own, dict):
        seen = f"it sets {', '.join(fixed)}" if fixed else "it is not a mapping"
        raise Refusal(f"Invalid {VARIABLE}", seen, "set values, or version and sha256", rule="network.cilium")
    by_digest = (version for version, digest in DIGESTS.items() if digest in str(own.get("sha256")).lower())
    version = str(own.get("version") or next(by_digest, default))
    published = {} if "chart" in own else {**PUBLISHED, "version": version, "sha256": DIGESTS.get(version)}
    if isinstance(own.get("values") or {}, dict):  # parse reports other types
        own["values"] = merge(merge(VALUES, values), own.get("values") or {})
    return charts.parse({"name": NAME, "namespace": "kube-system", **published, **own}, VARIABLE)


def cluster_values(host: Host) -> dict[str, Any]:
    """The values that follow from the inventory."""
    families = {network.version for network in networks_or_none(host["kubeops_pod_subnet"])}
    replaces_proxy = "kube-proxy" not in host.get("kubeops_addons", ["kube-proxy"])
    return {
        "ipv4": {"enabled": 4 in families},
        "ipv6": {"enabled": 6 in families},
        # Two replicas never share a node, and workers may have any taint.
        "operator": {"replicas": min(2, len(host.group("control_plane")))},
        "kubeProxyReplacement": replaces_proxy,
        # Without kube-proxy, the Service kubernetes works only after Cilium has started.
        **(dict(zip(("k8sServiceHost", "k8sServicePort"), _endpoint(host))) if replaces_proxy else {}),
    }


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
    """A cluster, bundle or mirror that has the previous default keeps it, as long as all kernels can run it."""
    nodes = (*host.group("control_plane"), *host.group("workers"))
    upgraded = live and charts.numbers(live.version) > charts.numbers(PREVIOUS)
    if upgraded or any(cilium_exits(PREVIOUS, host.node_of(name)) for name in nodes):
        return PUBLISHED["version"]
    files = bundle_files.manifest(host["kubeops_bundle"]).get("files", ()) if _offline(host) else ()
    bundled = [version for version, digest in DIGESTS.items() if any(one.get("sha256") == digest for one in files)]
    if len(bundled) == 1:
        return bundled[0]
    mirrored = chart(host.get(VARIABLE), {}).repository != PUBLISHED["repository"]
    return PREVIOUS if mirrored or (live and live.version == PREVIOUS) else PUBLISHED["version"]


def with_host_ports(described: Chart, live: Release | None) -> Chart:
    """Beside kube-proxy, hostPort needs the plugin portmap (the chart's templates/cilium-configmap.yaml).

    A release that was installed without it stays so, because the change restarts every agent.
    """
    own = described.values.get("cni") or {}
    replaces_proxy = str(described.values.get("kubeProxyReplacement")).lower() == "true"
    custom = not isinstance(own, dict) or any(key in own for key in ("chainingMode", "chainingTarget", "customConf"))
    if replaces_proxy or custom or (live and (live.values.get("cni") or {}).get("chainingMode") != "portmap"):
        return described
    return replace(described, values={**described.values, "cni": {**own, "chainingMode": "portmap"}})


def load(host: Host, live: Release | None = None) -> tuple[Chart, Package]:
    """The inventory's chart, and its verified archive. live: the installed release."""
    described = with_host_ports(chart(host.get(VARIABLE), cluster_values(host), default_version(host, live)), live)
    helm.major()
    return described, source.package(described, host["kubeops_bundle"], host.find, _offline(host))


def validate(host: Host) -> None:
    """Raise KubeopsError unless the controller can load and render the chart."""
    if wanted(host) is not None:
        version = str(host.get("kubeops_version") or "")
        helm.template(*load(host), version, *helm.OPTIONAL_APIS)


def refuse_unsafe(package: Package, force: bool, live: Release) -> None:
    """Raise Refusal for a change that would interrupt the pod network."""
    if release.REVISION not in live.labels and not force:
        raise Refusal(
            "Cilium was not installed by this collection, and its Helm release differs from the inventory",
            f"revision {live.revision} has version {live.version}, and the inventory has {package.version}",
            f"set kubeops_cni to none to leave it alone. To manage it, copy its version and values, including "
            f"ipam.mode, into {VARIABLE}, and run with cni_force_conflicts=true, first with --check --diff",
            rule="network.cilium_unmanaged",
        )
    # https://docs.cilium.io/en/stable/operations/upgrade/
    old, new = charts.numbers(live.version), charts.numbers(package.version)
    if old and new and (old[0] != new[0] or abs(old[1] - new[1]) > 1):
        raise Refusal(
            "Cilium can change only by one minor version at a time",
            f"the cluster has {live.version}, and the inventory has {package.version}",
            f"set version and sha256 in {VARIABLE} to each minor version in between, and run create_cluster",
            rule="network.cilium_skew",
        )
