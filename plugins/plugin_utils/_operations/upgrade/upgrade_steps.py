# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The module options of an upgrade that must be computed; None where a task has nothing to do."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Sequence
from typing import Any

import yaml
from ansible.errors import AnsibleActionFail

from ....module_utils._core.errors import Refusal
from ....module_utils._core.mappings import merge
from ....module_utils._host.runtime.model import PAUSE, RUNTIMES, sandbox_image
from ....module_utils._host.runtime.ownership import WRITTEN
from ....module_utils._kube.static_pod import KUBERNETES
from ....module_utils._kubeadm.config import ADDONS
from ..._inventory.cluster_nodes import node_names
from ..._inventory.kubespray import names as kubespray
from ..._rules.installation import PACKAGES_BIN_DIR
from ..._run.host import Host
from ..._run.inputs import Result
from ..._run.maintenance import ETCD, Disruption, DryRun
from ..._run.output_path import as_json, output_path
from ..._run.run_result import reported
from ..._run.step import Steps, cluster_step_on_demand, on_demand
from ..create.control_plane import patches, patches_directory
from ..create.images import configuration
from ..etcd.etcd import stacked
from . import dead_workers
from .upgrade import CONTROL_PLANE, hops, mode, order, plan_result, skipped, unpins_etcd
from .upgrade_order import AUTO, GRADUAL, SHARE, sizes

# States of the module control_plane_version.
ETCD_PATCHED, TRIAL = "etcd_patched", "trial"


def refuse_request(host: Host) -> None:
    """Refuse a plan without a package source, or with a file that cannot be read."""
    if host["kubeops_package_source"] == "preinstalled":
        raise Refusal(
            "An upgrade must install new binaries, but no package source is configured",
            "kubeops_package_source is preinstalled",
            "run with -e kubeops_package_source=bundle (docs/bundle.md), or with repository to replace the binaries "
            "with packages",
            rule="preinstalled",
        )
    patches(host)
    plan(host)


def node_facts(host: Host, *, plan_only: bool) -> dict[str, Any]:
    """What the plan asks every node."""
    found = patches(host)
    return {"patches": patches_directory(found), "patch_files": found, "target": _target(host, plan_only=plan_only)}


def _target(host: Host, *, plan_only: bool) -> dict[str, str]:
    """Where the new binaries come from and go. Unknown for a plan with Kubespray's inventory, which it may upgrade."""
    if plan_only and kubespray.control_planes(host["groups"]):
        return {}
    return {
        "source": str(host["kubeops_package_source"]),
        "bin_dir": _bin_dir(host),
    }


def cluster_facts(host: Host) -> dict[str, bool]:
    """The capacity is large, so it is read only if batches depend on it."""
    wanted = sizes(host["__plan_upgrade_workers_at_once"], host["__plan_upgrade_groups"] or ())
    workers = {*host["ansible_play_hosts"]} - {*host.group(CONTROL_PLANE)}
    grows = GRADUAL in wanted and len(workers) >= 2 * SHARE and host.yes("__plan_upgrade_drain")
    return {"capacity": AUTO in wanted or grows}


def skew(host: Host, *, seen: Result) -> dict[str, Any] | None:
    """All kubelets, also those that the run leaves out, beside the API servers of the next minor version."""
    steps = hops(host)
    is_due = plan_result(host)["allowed"] and steps and steps[0]["kind"] == "minor"
    if not is_due or mode(host) == TRIAL or {"skew.kubelet", "gate.down"} & {*skipped(host)}:
        return None
    cluster = seen["cluster"]
    servers = {name: {"kube-apiserver": steps[0]["to"]} for name in cluster["api_servers"]}
    nodes = [
        {
            "name": node["name"],
            "control_plane": node["name"] in servers,
            "components": {"kubelet": node["version"], **servers.get(node["name"], {})},
        }
        for node in cluster["nodes"]
    ]
    return {"observed": {"nodes": nodes}}


def plan(host: Host) -> dict[str, Any]:
    """The files that the plan reads, and its mode."""
    manifest = f"{host['kubeops_bundle']}/manifest.json" if host["kubeops_package_source"] == "bundle" else ""
    return {
        "bundle": _content(host, manifest, json.loads),
        "release_data": _content(host, host["plan_upgrade_release_data"], yaml.safe_load),
        "unpin_etcd": unpins_etcd(host),
        "trial": mode(host) == "trial",
    }


def on_errors(host: Host) -> dict[str, Any]:
    """Whether a plan with errors fails the run."""
    default_dest = output_path(host.variables, "upgrade-plan.json")
    return {"fail": host.yes("plan_upgrade_fail") and host["plan_upgrade_dest"] in (None, "", default_dest)}


def plan_file(host: Host) -> dict[str, Any]:
    """The plan as a file for other tools, if requested."""
    return {"written": {host["plan_upgrade_dest"]: as_json(plan_result(host))}}


def planned(host: Host) -> dict[str, Any]:
    """For workflows. A plan that refuses fails before, unless plan_upgrade_fail or plan_upgrade_dest let it pass."""
    found = plan_result(host)
    return reported(
        "plan",
        playbook="plan_upgrade",
        cluster=str(host.setting("kubeops_cluster_name")),
        changes=sum(len(hop["steps"]) for hop in found["road"]["hops"]),
        seconds=found["disruption"]["seconds"],
        file=host["plan_upgrade_dest"],
        version=found["road"]["target"],
        allowed=found["allowed"],
        refused_by=[entry["rule"] for entry in found["verdicts"] if entry["status"] == "error"],
    )


def _content(host: Host, path: str, parse: Callable[[str], Any]) -> Any:
    try:
        return parse(host.read(path)) if path else {}
    except (OSError, ValueError, yaml.YAMLError) as error:
        seen = " ".join(str(error).split())
        raise AnsibleActionFail(
            f"{path} cannot be read. Seen: {seen}. Fix: correct the file, or use another one."
        ) from error


def drainable(host: Host) -> dict[str, Any] | None:
    """Simulate all drains of this step before the first one."""
    batches = order(host)["drains"]
    if not batches or not host.yes("upgrade_cluster_drain") or "gate.drain" in skipped(host):
        return None
    return {"batches": batches}


def drain(host: Host, *, batch: Sequence[str]) -> dict[str, Any]:
    """This node, while others of its batch are drained too. Without a drain, its extended resources are recorded."""
    names = dict(zip(batch, node_names(batch, host.hostvars)))
    nodes = {"batches": [[names[host.name]]], "beside": list(names.values())}
    if not host.yes("upgrade_cluster_drain"):
        return {**nodes, "state": "recorded"}
    same = ("delete_empty_dir", "evict_unmanaged", "wait_for", "wait_timeout")
    return {
        **nodes,
        "reason": "upgrade_cluster",
        "timeout": int(host["upgrade_cluster_drain_timeout"]) + dead_workers.replacement_seconds(host),
        **{name: host[f"upgrade_cluster_{name}"] for name in same},
    }


def download(host: Host) -> dict[str, str] | None:
    """None for a worker that has this version already, while the run catches up others."""
    version = hops(host)[0]["to"]
    if host.name in host.group(CONTROL_PLANE) or any(host.name in batch for batch in order(host)["batches"]):
        return {"version": version}
    kubelet = host["ansible_facts"]["kubeops_upgrade"]["binaries"].get("kubelet") or ""
    return None if kubelet.removeprefix("v") == version else {"version": version}


def kubeadm_patches(host: Host) -> dict[str, Any] | None:
    """Files with kubeadm's patches."""
    found = patches(host)
    return {"files": found} if found else None


def kubeadm(host: Host) -> dict[str, Any]:
    """kubeadm upgrade, on a control plane or for a kubelet's configuration."""
    return {
        "version": hops(host)[0]["to"],
        "patches": patches_directory(patches(host)),
        "etcd_upgrade": host["upgrade_cluster_etcd"],
        "ignore_preflight": host["kubeops_ignore_preflight"],
        **{name: host[f"upgrade_cluster_{name}"] for name in ("certificate_renewal", "manifests_timeout")},
    }


def kubeadm_disruption(_host: Host, _dry_run: DryRun, *, load_balancers: Sequence[str]) -> Disruption:
    """kubeadm restarts every static pod."""
    return Disruption(load_balancers=load_balancers)


def static_pods(_host: Host, *, state: str, version: str) -> dict[str, Any]:
    """An etcd patch release, a trial, or its rollback, which has no version."""
    return {"state": state, "version": version} if version else {"state": state}


def static_pods_disruption(
    _host: Host, _dry_run: DryRun, *, state: str, api_ready: bool, load_balancers: Sequence[str]
) -> Disruption:
    """An etcd patch release restarts only etcd, and a trial and its rollback restart everything else."""
    if state == ETCD_PATCHED:
        return Disruption([ETCD], load_balancers=load_balancers)
    if state == TRIAL:
        return Disruption(KUBERNETES, load_balancers=load_balancers)
    # An API server that is down has no clients to lose, so the guard does not apply to it.
    return Disruption(KUBERNETES, repair=not api_ready)


def sandbox(host: Host) -> dict[str, Any] | None:
    """Replace another version's default sandbox image in a managed runtime configuration, and nothing else."""
    runtime = host["ansible_facts"].get("kubeops_upgrade", {}).get("runtime") or {}
    if not runtime.get("managed") or host.get("container_runtime_sandbox_image"):
        return None
    name, __, tag = sandbox_image(host["kubeops_image_repository"], hops(host)[0]["to"]).rpartition(":")
    others = "|".join(map(re.escape, sorted(set(PAUSE.values()) - {tag})))
    return {
        "path": WRITTEN[runtime["name"]],
        "regexp": rf"(?<=[\"=]{re.escape(name)}:)(?:{others})(?=[\"\s])",
        "replace": tag,
    }


def runtime_restart(host: Host) -> dict[str, Any]:
    """Containers keep running."""
    runtime = RUNTIMES[host["kubeops_container_runtime"]]
    return {"units": list(runtime.units), "sockets": [runtime.socket]}


def runtime_socket(host: Host) -> dict[str, str]:
    """Where images are imported or pulled."""
    return {"socket": RUNTIMES[host["kubeops_container_runtime"]].socket}


def images(host: Host, *, stored: Result | None = None) -> dict[str, Any]:
    """The configuration from which the target's kubeadm lists its images, and those that this node does not need.

    stored: the cluster's image settings, which kubeadm uses whatever the inventory says. A rehearsal has none.
    """
    extra = {"ClusterConfiguration": stored} if stored else host.setting("kubeops_kubeadm_extra")
    if unpins_etcd(host):  # the pin is removed after the downloads
        extra = merge(extra, {"ClusterConfiguration": {"etcd": {"local": {"imageTag": ""}}}})
    version, socket = host["upgrade_cluster_hop"]["to"], f"unix://{runtime_socket(host)['socket']}"
    text = configuration(version, host["kubeops_image_repository"], socket, extra)
    return {"configuration": text, "unused": _unused_images(host)}


def _unused_images(host: Host) -> list[str]:
    """kubeadm wants a stacked etcd's image even if it does not upgrade it (RunPullImagesCheck in its preflight)."""
    from_bundle = host["kubeops_package_source"] == "bundle"
    if from_bundle and {"all", "imagepull"} & {name.lower() for name in host["kubeops_ignore_preflight"]}:
        return [*KUBERNETES, ETCD, *ADDONS, "pause"]
    unused = [name for name in ADDONS if name not in host["kubeops_addons"]]
    if host.name not in host.group(CONTROL_PLANE):
        return [*unused, *KUBERNETES, ETCD]
    if not from_bundle:
        return []
    return unused if stacked(host) else [*unused, ETCD]


def _bin_dir(host: Host) -> str:
    return str(host.get("upgrade_cluster_bin_dir") or PACKAGES_BIN_DIR)


def current_kubeadm(host: Host) -> dict[str, Any]:
    """The kubeadm to keep."""
    return {"src": f"{_bin_dir(host)}/kubeadm"}


def binary(host: Host, *, name: str) -> dict[str, Any]:
    """Where a binary from the bundle goes."""
    return {"dest": f"{_bin_dir(host)}/{name}"}


def tools(host: Host) -> dict[str, Any]:
    """Which of a bundle's tools to install, and where its binaries go; None for the module's default."""
    return {
        "tools": host.get("kubernetes_packages_tools"),
        "bin_dir": _bin_dir(host),
        "cni_bin_dir": host.get("kubernetes_packages_cni_bin_dir") or None,
    }


def unpin_etcd(_host: Host) -> dict[str, Any]:
    """Options of control_plane_version."""
    return {"state": "etcd_unpinned"}


def kube_proxy(host: Host) -> dict[str, Any]:
    """Options of kube_proxy_pod."""
    return {"node": node_names([host.name], host.hostvars)[0]}


STEPS: Steps = {
    "rolling_drain": cluster_step_on_demand("rolling_update", "node_drain", drain),
    "upgrade_kube_proxy": cluster_step_on_demand("upgrade_cluster", "kube_proxy_pod", kube_proxy),
    "upgrade_unpin_etcd": cluster_step_on_demand("upgrade_cluster", "control_plane_version", unpin_etcd),
    "upgrade_static_pods": on_demand(
        "upgrade_cluster", "control_plane_version", static_pods, disrupts=static_pods_disruption
    ),
    "upgrade_control_plane": on_demand("upgrade_cluster", "kubeadm_upgrade", kubeadm, disrupts=kubeadm_disruption),
}
