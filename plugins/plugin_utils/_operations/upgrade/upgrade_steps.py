# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What modules are told in an upgrade; None where there is nothing for them to do."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from typing import Any

import yaml
from ansible.errors import AnsibleActionFail

from ....module_utils._core.errors import Refusal
from ....module_utils._etcd.access import EXTERNAL
from ....module_utils._etcd.choice import taker
from ....module_utils._host.runtime.model import PAUSE, RUNTIMES, sandbox_image
from ....module_utils._host.runtime.ownership import WRITTEN
from ..._inventory.kubespray import names as kubespray
from ..._rules.installation import PACKAGES_BIN_DIR
from ..._run.host import Host
from ..._run.maintenance import ETCD, Disruption, DryRun
from ..._run.output_path import as_json, output_path
from ..._run.run_result import reported
from ..._run.step import COMMAND, Plans, Steps, cluster_step_on_demand, on_demand
from ..create.control_plane import client_files, patches, patches_directory
from ..nodes import maintenance
from .upgrade import CONTROL_PLANE, hops, mode, names, order, skipped, unpins_etcd

# For the note on a node that is cordoned.
REASON = "upgrade_cluster"
ON_WORKERS = ("kube-proxy", "coredns", "pause")
PLAN = (
    "workers", "workers_at_once", "max_unavailable", "canary", "groups", "drain", "delete_empty_dir", "evict_unmanaged",
    "end_of_life", "skip", "disk_free_mib", "certificate_hours",
)  # fmt: skip


def node_facts(host: Host) -> dict[str, Any]:
    """What the plan asks every node. Patches are where create_cluster has put them."""
    return {
        "patches": patches_directory(patches(host, "plan_upgrade")),
        "disk_paths": list(host["plan_upgrade_disk_free_mib"]),
        "settle_timeout": host["plan_upgrade_settle_timeout"],
        "target": _target(host),
    }


def _target(host: Host) -> dict[str, str]:
    """Where the new binaries come from and go. Unknown for a plan with Kubespray's inventory, which it may upgrade."""
    if kubespray.control_planes(host["groups"]) and not host.get("__upgrade_cluster_playbook"):
        return {}
    return {
        "source": str(host.get("upgrade_cluster_package_source") or host["plan_upgrade_package_source"]),
        "bin_dir": str(host.get("upgrade_cluster_bin_dir") or PACKAGES_BIN_DIR),
    }


def plan(host: Host) -> dict[str, Any]:
    """What was observed, what can be installed, and the pace."""
    if host["plan_upgrade_package_source"] == "preinstalled":
        raise Refusal(
            "An upgrade must install new binaries, but no package source is configured",
            "kubeops_package_source is preinstalled",
            "run with -e kubeops_package_source=bundle (docs/bundle.md), or with repository to replace the binaries "
            "with packages",
            rule="preinstalled",
        )
    seen, listed = host["__plan_upgrade_seen"], host.get("__plan_upgrade_listed") or {}
    default_dest = output_path(host.variables, "upgrade-plan.json")
    manifest = f"{host['plan_upgrade_bundle']}/manifest.json" if host["plan_upgrade_package_source"] == "bundle" else ""
    return {
        "cluster": seen.get("cluster") or {},
        "cluster_error": seen.get("msg") or "",
        "target": host["plan_upgrade_version"],
        "available": host["plan_upgrade_available"] or listed.get("versions") or [],
        "bundle": _content(host, manifest, json.loads),
        "release_data": _content(host, host["plan_upgrade_release_data"], yaml.safe_load),
        "etcd_upgrade": host["plan_upgrade_etcd"],
        "unpin_etcd": unpins_etcd(host),
        "trial": mode(host) == "trial",
        "fail": host.yes("plan_upgrade_fail") and host["plan_upgrade_dest"] in ("", default_dest),
        **{name: host[f"plan_upgrade_{name}"] for name in PLAN},
    }


def plan_file(host: Host) -> dict[str, Any]:
    """The plan as a file for other tools, if requested."""
    return {"written": {host["plan_upgrade_dest"]: as_json(host["plan_upgrade_result"])}}


def planned(host: Host) -> dict[str, Any]:
    """For workflows. A plan that refuses fails before, unless plan_upgrade_fail or plan_upgrade_dest let it pass."""
    found = host["plan_upgrade_result"]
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


def readiness(host: Host) -> dict[str, Any] | None:
    """Nodes may fail after their upgrade, so readiness is checked throughout the run."""
    return None if "gate.nodes" in skipped(host) else {"nodes": names(host["ansible_play_hosts"], host)}


def _drain(host: Host) -> dict[str, Any]:
    options = ("delete_empty_dir", "evict_unmanaged", "wait_for", "wait_timeout")
    return {name: host[f"upgrade_cluster_{name}"] for name in options}


def drainable(host: Host) -> dict[str, Any] | None:
    """Simulate all drains of this step before the first one."""
    batches = order(host)["drains"]
    if not batches or not host.yes("upgrade_cluster_drain") or "gate.drain" in skipped(host):
        return None
    return {"batches": batches, "state": "drainable", **_drain(host)}


def drain(host: Host) -> dict[str, Any] | None:
    """This node, while others of its batch are drained too."""
    if not host.yes("upgrade_cluster_drain"):
        return None
    return {
        "batches": [names([host.name], host)],
        "beside": names(host["__upgrade_cluster_batch"], host),
        "reason": REASON,
        "timeout": host["upgrade_cluster_drain_timeout"],
        **_drain(host),
    }


def kubeadm_patches(host: Host) -> dict[str, Any] | None:
    """Files with kubeadm's patches."""
    found = patches(host, "upgrade_cluster")
    return {"files": found} if found else None


def kubeadm(host: Host) -> dict[str, Any]:
    """kubeadm upgrade, on a control plane or for a kubelet's configuration."""
    same = ("ignore_preflight", "certificate_renewal", "manifests_timeout")
    return {
        "version": hops(host)[0]["to"],
        "patches": patches_directory(patches(host, "upgrade_cluster")),
        "etcd_upgrade": host["upgrade_cluster_etcd"],
        **{name: host[f"upgrade_cluster_{name}"] for name in same},
    }


def disruption(host: Host) -> Disruption | None:
    """kubeadm, a kubelet of another minor version and a reboot all restart every static pod."""
    if host["upgrade_cluster_group"] != CONTROL_PLANE:
        return None
    return Disruption(load_balancers=host["__upgrade_cluster_run"]["load_balancers"])


def etcd_patch(host: Host) -> dict[str, Any]:
    """The patch release that etcd must run before its next minor version."""
    return {"state": "etcd_patched", "version": hops(host)[0]["etcd_patch"]}


def etcd_disruption(host: Host, _dry_run: DryRun) -> Disruption:
    """This node's API server has no storage while its etcd restarts."""
    return Disruption([ETCD], load_balancers=host["__upgrade_cluster_run"]["load_balancers"])


def sandbox(host: Host) -> dict[str, Any] | None:
    """Replace another version's default sandbox image in a managed runtime configuration, and nothing else."""
    runtime = host["ansible_facts"].get("kubeops_upgrade", {}).get("runtime") or {}
    if not runtime.get("managed") or host.get("container_runtime_sandbox_image"):
        return None
    name, __, tag = sandbox_image(host["upgrade_cluster_image_repository"], hops(host)[0]["to"]).rpartition(":")
    others = "|".join(map(re.escape, sorted(set(PAUSE.values()) - {tag})))
    return {
        "path": WRITTEN[runtime["name"]],
        "regexp": rf"(?<=[\"=]{re.escape(name)}:)(?:{others})(?=[\"\s])",
        "replace": tag,
    }


def runtime_restart(host: Host) -> dict[str, Any]:
    """Containers keep running."""
    runtime = RUNTIMES[host["upgrade_cluster_container_runtime"]]
    return {"units": list(runtime.units), "sockets": [runtime.socket]}


def _bundle(host: Host) -> dict[str, Any]:
    return {
        "bundle": host["upgrade_cluster_bundle"],
        "bundle_on_node": host["upgrade_cluster_bundle_on_node"],
        "kubernetes_version": hops(host)[0]["to"],
    }


def prefetched(host: Host) -> dict[str, Any]:
    """Download images and binaries, without replacing those in use."""
    runtime = host["upgrade_cluster_container_runtime"]
    return {
        **_bundle(host),
        "kinds": ["binary", "image"],
        "control_plane": host.name in host.group(CONTROL_PLANE),
        "bin_dir": host["__upgrade_cluster_release"],
        "runtime": runtime,
        "socket": RUNTIMES[runtime].socket,
        "allow_version_change": True,
    }


def _images(host: Host, verb: str, *more: str) -> dict[str, Any]:
    """A command of the target kubeadm, which is beside the one in use."""
    kubeadm = f"{host['__upgrade_cluster_release']}/kubeadm"
    version, repository = hops(host)[0]["to"], host["upgrade_cluster_image_repository"]
    options = [f"--kubernetes-version=v{version}", f"--image-repository={repository}", *more]
    return {"argv": [kubeadm, "config", "images", verb, *options]}


def control_plane_images(host: Host) -> dict[str, Any] | None:
    """Pull all that kubeadm names."""
    socket = RUNTIMES[host["upgrade_cluster_container_runtime"]].socket
    return _images(host, "pull", f"--cri-socket=unix://{socket}") if host.name in host.group(CONTROL_PLANE) else None


def image_list(host: Host) -> dict[str, Any]:
    """Name them, one on each line."""
    return _images(host, "list")


def worker_images(host: Host) -> dict[str, Any]:
    """Pull those of that list that run on workers."""
    listed = host["__upgrade_cluster_listed"]["stdout"].split()
    images = [image for image in listed if image.rpartition("/")[2].partition(":")[0] in ON_WORKERS]
    return {"version": hops(host)[0]["to"], "state": "pulled", "images": images}


def tools(host: Host) -> dict[str, Any]:
    """What else a bundle has, to where the role kubernetes_packages brought it first."""
    given = {name: host.get(f"kubernetes_packages_{name}") for name in ("tools", "cni_bin_dir")}
    return {
        **_bundle(host),
        "kinds": ["tool", "cni_plugins"],
        "bin_dir": host["upgrade_cluster_bin_dir"],
        **{name: value for name, value in given.items() if value is not None},
    }


def etcd_hosts(host: Host) -> list[str]:
    """Hosts of the inventory with a member, or with a client of an etcd that others run."""
    return host.group("etcd") or list(order(host)["control_planes"])


def snapshot_choice(host: Host) -> dict[str, Any]:
    """Of which member a snapshot is taken. Hosts with an etcd have a client; control planes have the API server's."""
    theirs = host.get("kubeops_external_etcd") or {}
    client = EXTERNAL if host.group("etcd") else {"endpoints": theirs.get("endpoints"), **client_files(theirs)}
    return {
        "state": "taken",
        "directory": host["upgrade_cluster_snapshot_directory"],
        "cluster_name": host["upgrade_cluster_name"],
        **{name: client[name] for name in ("endpoints", *EXTERNAL) if client.get(name)},
    }


def snapshot(host: Host) -> dict[str, Any]:
    """Taken, verified and tested with the binaries of the running etcd."""
    return {
        **snapshot_choice(host),
        "member": host["__upgrade_cluster_choice"]["member"]["name"],
        "prove": host["upgrade_cluster_snapshot_prove"],
    }


def snapshot_host(host: Host) -> dict[str, str]:
    """The member's own host, whichever is there where that is not part of the run."""
    hosts, chosen = etcd_hosts(host), host["__upgrade_cluster_choice"]
    known = hosts if host.group("etcd") else names(hosts, host)
    return {"host": taker(chosen["member"]["name"], chosen.get("leader", ""), dict(zip(hosts, known)))}


STEPS: Steps = {
    "upgrade_node_facts": on_demand("upgrade_cluster", "upgrade_node_facts", node_facts),
    "upgrade_plan": on_demand("upgrade_cluster", "upgrade_plan", plan),
    "upgrade_readiness": on_demand("upgrade_cluster", "nodes_ready", readiness),
    "upgrade_drains": on_demand("upgrade_cluster", "node_drain", drainable),
    "upgrade_patches": on_demand("upgrade_cluster", "managed_files", kubeadm_patches),
    "upgrade_prefetch": on_demand("upgrade_cluster", "bundle_install", prefetched),
    "upgrade_control_plane_images": on_demand("upgrade_cluster", COMMAND, control_plane_images),
    "upgrade_image_list": on_demand("upgrade_cluster", COMMAND, image_list),
    "upgrade_worker_images": on_demand("upgrade_cluster", "kubelet_upgrade", worker_images),
    "upgrade_tools": on_demand("upgrade_cluster", "bundle_install", tools),
    "upgrade_snapshot_choice": on_demand("upgrade_cluster", "etcd_snapshot", snapshot_choice),
    "upgrade_snapshot": on_demand("upgrade_cluster", "etcd_snapshot", snapshot),
    "upgrade_kubeadm": on_demand("upgrade_cluster", "kubeadm_upgrade", kubeadm),
    "upgrade_etcd_patch": on_demand("upgrade_cluster", "control_plane_version", etcd_patch, disrupts=etcd_disruption),
    "upgrade_unpin_etcd": cluster_step_on_demand(
        "upgrade_cluster", "control_plane_version", lambda _host: {"state": "etcd_unpinned"}
    ),
    "upgrade_sandbox_image": on_demand("upgrade_cluster", "ansible.builtin.replace", sandbox),
    "upgrade_runtime_restart": on_demand("upgrade_cluster", "runtime_restart", runtime_restart),
    "upgrade_drain": on_demand("upgrade_cluster", "node_drain", drain),
    "upgrade_control_plane": on_demand(
        "upgrade_cluster", "kubeadm_upgrade", kubeadm, disrupts=lambda host, _dry_run: disruption(host)
    ),
    **maintenance.steps("upgrade", disruption),
}
PLANS: Plans = {
    "plan_upgrade": plan_file,
    "plan_upgrade_outcome": planned,
    "upgrade_cluster_snapshot": snapshot_host,
}
