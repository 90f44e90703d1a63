# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The steps of playbooks/take_over_cluster.yml."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from ....module_utils._core.finding import some
from ....module_utils._operations.take_over.model import BIN_DIR, KEPT
from ..._inventory.cluster_nodes import cluster_nodes
from ..._inventory.schema import CONTROL_PLANE
from ..._rules.installation import PACKAGES_BIN_DIR
from ..._run import local_balancers
from ..._run.host import Host
from ..._run.inputs import PerHost
from ..._run.maintenance import API_SERVER, Disruption, DryRun, of_plan
from ..._run.step import SHOWN, Steps, on_demand, procedure
from ..charts import cilium
from ..create import control_plane, kubelet_unit, kubernetes_packages, kubespray_units
from . import etcd_hosts
from .take_over_hosts import linux_nodes, of_machines, of_nodes
from .take_over_inventory import Decided, inventory
from .take_over_refusals import manual_settings

ROLE = "take_over_cluster"
NODE_PARTS = ("timer", "kubelet", "binaries", "proxy")
CONTROL_PLANE_PARTS = ("etcd_files", "etcd", "api_server")
CLUSTER_PARTS = ("clients", "dns")
OUTAGE = {
    "change": "stop the API up to three times, for up to 20 s each",
    "reason": "this is the only control plane node; pods keep running",
}


def observation(host: Host) -> dict[str, Any]:
    """Options of the module take_over that read Kubespray's settings."""
    return {"service_subnet": host.setting("kubeops_service_subnet")} if host.name in host.group(CONTROL_PLANE) else {}


def kubelet(host: Host) -> dict[str, Any]:
    """kubeadm's unit, for Kubespray's binary, and the drop-ins for its reserved cgroups."""
    return {"unit_files": {**kubelet_unit.files(BIN_DIR), **kubespray_units.cgroup_files(host)}}


def binaries(host: Host) -> dict[str, Any]:
    """Where the package source installs them."""
    from_bundle = host.setting("kubeops_package_source") == "bundle"
    return {"bin_dir": (from_bundle and host.get("kubernetes_packages_bin_dir")) or PACKAGES_BIN_DIR}


def images(host: Host) -> dict[str, Any] | None:
    """Options of bundle_install; None without a bundle."""
    bundle = kubernetes_packages.bundle(host)
    return {**bundle, "kinds": ["image"]} if bundle else None


def part_options(host: Host, parts: Sequence[str], old_endpoints: Sequence[str]) -> dict[str, Any]:
    """Options of the module take_over."""
    return {
        "parts": list(parts),
        "endpoint": host["kubeops_endpoint"],
        "old_endpoints": list(old_endpoints),
        "api_port": host.setting("kubeops_api_port"),
        **kubelet(host),
        **binaries(host),
        **({} if {*parts} <= {*NODE_PARTS} else control_plane.documents(host)),
    }


def everything(host: Host, *, old_endpoints: Sequence[str]) -> dict[str, Any]:
    """All parts of a host, for the plan. One control plane node also plans those of the cluster."""
    control_planes = host.group(CONTROL_PLANE)
    own = CONTROL_PLANE_PARTS if host.name in control_planes else ()
    shared = CLUSTER_PARTS if host.name == control_planes[0] else ()
    options = part_options(host, (*NODE_PARTS, *own, *shared), old_endpoints)
    if host.name in host.group("etcd"):
        of_node = options["parts"] if host.name in linux_nodes(host) else ()
        options["parts"] = [*of_node, *etcd_hosts.preparation(host)["parts"], "etcd_remains"]
    if not own:
        return options
    return {
        **options,
        "manual": manual_settings(host.live.get("manual") or {}),
        "accept_losses": host.accepts_losses,
        "patch_files": control_plane.patches(host),
        "helm_release": cilium.without_cluster(host).name if cilium.from_chart(host) else "",
    }


def due(host: Host, *, decided: Decided, read: PerHost, parts: PerHost) -> dict[str, Any]:
    """The hosts for the plays that act; none if nothing is left. An etcd member that is down comes first."""
    found = of_nodes(host, read)
    planned = decided["etcd_hosts"] or any(parts[name].get("plan") for name in etcd_hosts.machines(host))
    if not (planned or decided["moves"] or decided["runtimes"] or decided["variables"]):
        return {"hosts": [], "changes": []}
    last = {"change": "run create_cluster", "reason": "as the last step, it applies the inventory and verifies"}
    outages = [{"stage": ROLE, "host": name, **OUTAGE} for name in host.group(CONTROL_PLANE)]
    return {
        "hosts": sorted(found, key=lambda name: not (found[name].get("etcd") or {}).get("interrupted")),
        "changes": [
            *(outages if len(outages) == 1 else ()),
            *({"stage": "cluster_verify", "host": name, **last} for name in found),
        ],
    }


def backup(host: Host, *, read: PerHost) -> dict[str, Any]:
    """If a host still has the service, the backup is taken there, with Kubespray's client certificate and binaries."""
    for name, found in of_machines(host, read).items():
        if service := found.get("etcd"):
            urls = [url for member in service["members"] for url in member["client_urls"]]
            client = {file: service["client"][file] for file in ("ca_file", "cert_file", "key_file")}
            return {"hosts": [name], "connection": {"endpoints": urls, **client}}
    return {"hosts": (host.group("etcd") or host.group(CONTROL_PLANE))[:1], "connection": {}}


def member_disruption(_host: Host, dry_run: DryRun) -> Disruption | None:
    """The guard knows only members in static pods, so the module checks etcd's quorum itself."""
    return Disruption([API_SERVER]) if any(step["action"] == "replace" for step in dry_run()["plan"]) else None


def summary(host: Host) -> dict[str, Any]:
    """What the operator has to do."""
    addresses = [node["address"] for node in cluster_nodes(host.group(CONTROL_PLANE), host.hostvars)]
    lines = [
        f"The cluster has been taken over. Do not run Kubespray against it again. Its files are in {KEPT}.",
        "Commit the inventory's new variables.",
    ]
    direct = (
        f"A kubeconfig that names one of {some(addresses)}, such as /root/.kube/config, still depends on that node."
    )
    return {SHOWN: [*lines, direct] if len(addresses) > 1 and local_balancers.in_use(host) else lines}


def etcd_member(host: Host, *, old_endpoints: Sequence[str]) -> dict[str, Any]:
    """Replace the etcd service with a static pod."""
    return part_options(host, ["etcd"], old_endpoints)


def api_server(host: Host, *, old_endpoints: Sequence[str]) -> dict[str, Any]:
    """Point the API server at that pod."""
    return part_options(host, ["api_server"], old_endpoints)


STEPS: Steps = {
    "take_over_inventory": procedure(ROLE, inventory),
    "take_over_etcd": on_demand(ROLE, "take_over", etcd_member, disrupts=member_disruption),
    "take_over_api_server": on_demand(
        ROLE, "take_over", api_server, disrupts=lambda _host, dry_run: of_plan(dry_run())
    ),
}
