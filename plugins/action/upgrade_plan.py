# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""upgrade_plan: puts together what the play observed, asks the pure rules, prints one table."""

from __future__ import annotations

import json
import shutil
import subprocess
from collections.abc import Callable, Iterable, Mapping
from functools import cache
from typing import TYPE_CHECKING, Any, Protocol, Union

from ansible.errors import AnsibleActionFail
from ansible.utils.display import Display

from ..module_utils._core import clock
from ..module_utils._health.upgrade.assemble import Seen
from ..module_utils._kube.drain.predict import Accepted
from ..module_utils._version import etcd
from ..module_utils._version.model import component_version
from ..module_utils._version.releases import KNOWN
from ..module_utils._version.upgrade_path import Bundled, UpgradeRequest
from ..module_utils._version.version import KubeVersion
from ..plugin_utils._inventory.cluster_nodes import node_names
from ..plugin_utils._operations.upgrade.upgrade_order import batch_lines, paced, upgrade_order
from ..plugin_utils._rules.upgrade import patch
from ..plugin_utils._rules.upgrade.gates import Limits, is_blocked
from ..plugin_utils._rules.upgrade.plan import Batches, Options, Pace, UpgradePlan, plan, plan_without_cluster, table
from ..plugin_utils._run import commands, runs, several_lines
from ..plugin_utils._run.host import OnceForAllHosts

if TYPE_CHECKING:
    from ..module_utils._version.upgrade_path import HopData
    from ..plugin_utils._rules.upgrade.result import Order

KUBECTL_TIMEOUT = 10
FACT = "kubeops_upgrade"
PACE = ("max_unavailable", "canary", "groups")

display = Display()


class Hop(Protocol):
    """One step of an upgrade or of patching."""

    def as_dict(self) -> HopData:
        """Plain data, with the names of the nodes to change."""


Made = Union[UpgradePlan, patch.PatchPlan]
Ordering = Callable[[Hop], "Order"]


class ActionModule(OnceForAllHosts):
    """Plans, or refuses."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """The plan as result and as a table; a refusal fails where asked."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        __, given = self.validate_argument_spec(argument_spec=SPEC)
        try:
            order = ordering(task_vars or {}, given)
            made = (planned if given["work"] is None else patched)(task_vars or {}, given, order)
            result["order"] = order(made.path.hops[0]) if made.path.hops else {}
        except (ValueError, KeyError) as error:
            name = "migration" if given["migration"] else "upgrade" if given["work"] is None else "patching"
            raise AnsibleActionFail(f"The {name} cannot be planned. Seen: {error}. Fix: correct that value.") from error
        return concluded(result, made, given["fail"])


SPEC: dict[str, Any] = {
    "cluster": {"type": "dict", "required": True},
    "cluster_error": {"type": "str", "default": ""},
    "target": {"type": "str"},
    "work": {"type": "dict"},
    "migration": {"type": "dict"},
    "available": {"type": "list", "elements": "str", "default": []},
    "bundle": {"type": "dict", "default": {}},
    "down": {"type": "list", "elements": "str", "default": []},
    "workers": {"type": "str", "choices": ["every_hop", "last_hop"], "default": "every_hop"},
    "workers_at_once": {"type": "raw", "default": 1},
    "max_unavailable": {"type": "raw", "default": 0},
    "canary": {"type": "int", "default": 0},
    "groups": {"type": "list", "elements": "dict", "default": []},
    "drain": {"type": "bool", "default": True},
    "delete_empty_dir": {"type": "bool", "default": False},
    "evict_unmanaged": {"type": "bool", "default": False},
    "drain_timeout": {"type": "int", "default": 300},
    "release_data": {"type": "dict", "default": {}},
    "etcd_upgrade": {"type": "bool", "default": True},
    "unpin_etcd": {"type": "bool", "default": False},
    "trial": {"type": "bool", "default": False},
    "end_of_life": {"type": "str", "choices": ["warning", "error"], "default": "warning"},
    "skip": {"type": "dict", "default": {}},
    "disk_free_mib": {"type": "dict", "default": {}},
    "certificate_hours": {"type": "float", "default": 24.0},
    "fail": {"type": "bool", "default": True},
}


def planned(variables: Mapping[str, Any], given: Mapping[str, Any], order: Ordering) -> UpgradePlan:
    """The plan. Raises ValueError or KeyError where something given is malformed."""
    require_known(given["groups"], variables["groups"]["all"])
    seen = observed(variables, given["cluster"], down(variables, given))
    wanted = options(given, lambda hop: order(hop)["drains"])
    if not given["cluster"]:
        return plan_without_cluster(seen, given["cluster_error"], wanted)
    return plan(seen, clients(), wanted, clock.now().date())


def patched(variables: Mapping[str, Any], given: Mapping[str, Any], order: Ordering) -> patch.PatchPlan:
    """The plan for patching nodes without changing the Kubernetes version."""
    require_known(given["groups"], variables["groups"]["all"])
    require_reasons(given["skip"])
    migration = patch.Migration.of(given["migration"]) if given.get("migration") else None
    wanted = patch.Options(limits(given), given["skip"], lambda hop: order(hop)["drains"], accepted(given), migration)
    seen = observed(variables, given["cluster"], down(variables, given))
    if not given["cluster"]:
        return patch.plan_without_cluster(seen, given["cluster_error"], wanted)
    names = {host: fact["name"] for host, fact in facts(variables).items()}
    return patch.plan(seen, {names[host]: work for host, work in given["work"].items() if host in names}, wanted)


def down(variables: Mapping[str, Any], given: Mapping[str, Any]) -> dict[str, str]:
    """Node names of the hosts that were left out because they are down."""
    hosts = [host for host in given.get("down", ()) if host not in variables["ansible_play_hosts"]]
    return dict(zip(hosts, node_names(hosts, variables["hostvars"])))


def observed(variables: Mapping[str, Any], cluster: Mapping[str, Any], left_out: Mapping[str, str]) -> Seen:
    """Facts of this play's reachable hosts. Older facts from a fact cache are ignored. left_out: see down()."""
    nodes, known = facts(variables), {*variables["ansible_play_hosts"], *left_out}
    gone = tuple(host for host in variables["ansible_play_hosts_all"] if host not in known)
    unjoined = tuple(host for host in variables["ansible_play_hosts"] if host not in nodes)
    other_run = runs.other(cluster.get("run", {}))
    versions = {node["name"]: node["version"] for node in cluster.get("nodes", ()) if node["name"] in left_out.values()}
    if versions:
        cluster = {**cluster, "nodes": [node for node in cluster["nodes"] if node["name"] not in versions]}
    return Seen(cluster, {fact["name"]: fact for fact in nodes.values()}, gone, unjoined, other_run, versions)


def facts(variables: Mapping[str, Any]) -> dict[str, Mapping[str, Any]]:
    """The upgrade facts by host, without unreachable hosts and hosts that have not joined."""
    hosts = [host for host in variables["ansible_play_hosts_all"] if host in variables["ansible_play_hosts"]]
    found = {host: variables["hostvars"][host].get("ansible_facts", {}).get(FACT) for host in hosts}
    return {host: fact for host, fact in found.items() if fact and fact["name"]}


def require_known(groups: Iterable[Mapping[str, Any]], hosts: Iterable[str]) -> None:
    """Raises ValueError for a group with a host that the inventory does not have."""
    known = set(hosts)
    for group in paced(groups):
        unknown = [str(host) for host in group["hosts"] if host not in known]
        if unknown:
            raise ValueError(f"group {group.get('name', 'without a name')}: the inventory has no host {unknown[0]}")


def ordering(variables: Mapping[str, Any], given: Mapping[str, Any]) -> Ordering:
    """The order in which upgrade_cluster processes the nodes of a step."""
    nodes = [{"host": host, "name": fact["name"]} for host, fact in facts(variables).items()]
    control_planes = variables["groups"].get("control_plane", [])
    pace = {"at_once": given["workers_at_once"], **{name: given[name] for name in PACE}}
    pace["capacity"] = given.get("cluster", {}).get("capacity")
    pace["down"] = len(down(variables, given))
    pace["single"] = {host for group in ("load_balancers", "etcd") for host in variables["groups"].get(group, ())}
    workers = variables["groups"].get("windows_workers") or ()
    windows = [node["host"] for node in nodes if node["host"] in workers]
    if windows:  # they follow all others, whose kube-proxy and DNS they use
        linux = [node["host"] for node in nodes if node["host"] not in windows]
        last = [{"name": "workers", "hosts": linux}, {"name": "windows_workers", "hosts": windows}]
        pace["groups"] = [*given["groups"], *last]

    # A plan asks several times for each step, and a simulation of many nodes takes seconds.
    @cache
    def order(servers: tuple[str, ...], kubelets: tuple[str, ...]) -> Order:
        hop: HopData = {"control_planes": list(servers), "kubelets": list(kubelets)}
        return upgrade_order(hop, nodes, control_planes, **pace)

    return lambda hop: order(tuple(hop.as_dict()["control_planes"]), tuple(hop.as_dict()["kubelets"]))


def clients() -> dict[str, str]:
    """The controller's kubectl, where there is one."""
    program = shutil.which("kubectl")
    if program is None:
        return {}
    argv = [program, "version", "--client", "--output=json"]
    try:
        done = subprocess.run(argv, capture_output=True, text=True, timeout=KUBECTL_TIMEOUT, check=True)
        return {"controller": str(json.loads(done.stdout)["clientVersion"]["gitVersion"])}
    except (OSError, subprocess.SubprocessError, ValueError, KeyError):
        return {}  # a kubectl without a version is ignored


def options(given: Mapping[str, Any], batches: Callable[[Hop], Batches]) -> Options:
    """The module's options; raises ValueError where one is malformed."""
    require_reasons(given["skip"])
    catalogue = KNOWN.with_overrides(given["release_data"])
    images = [entry for entry in given["bundle"].get("files", ()) if entry.get("kind") == "image"]
    wishes = UpgradeRequest(
        target=KubeVersion.parse(given["target"] or ""),
        available=tuple(map(KubeVersion.parse, given["available"] or bundle_versions(given["bundle"]))),
        workers=given["workers"],
        bundled=bundled(images),
        catalogue=catalogue,
        etcd=given["etcd_upgrade"],
        etcd_patches=etcd_patches(images),
        trial=given["trial"],
    )
    return Options(
        wishes,
        limits(given),
        given["skip"],
        Pace(),
        batches,
        accepted(given),
        given["end_of_life"],
        given["unpin_etcd"],
        commands.of_run(),
    )


def etcd_patches(images: Iterable[Mapping[str, Any]]) -> tuple[etcd.Version, ...]:
    """The intermediate etcd releases that can be installed. images: of the bundle; without any, nodes pull."""
    names = {image["name"].rpartition("/")[2] for image in images}
    return tuple(
        version for version in etcd.OLDEST_BEFORE.values() if not names or f"etcd:{etcd.image_tag(version)}" in names
    )


def require_reasons(skip: Mapping[str, Any]) -> None:
    """Raises ValueError for a rule that is switched off without a reason."""
    unexplained = sorted(rule for rule, reason in skip.items() if not str(reason or "").strip())
    if unexplained:
        raise ValueError(f"skip of {unexplained[0]} has no reason; write a reason as its value")


def limits(given: Mapping[str, Any]) -> Limits:
    """Disk space and certificates."""
    return Limits({path: int(mib) for path, mib in given["disk_free_mib"].items()}, given["certificate_hours"] * 3600)


def accepted(given: Mapping[str, Any]) -> Accepted | None:
    """What drains may delete, and how long they wait; None if nodes are not drained."""
    if not given["drain"]:
        return None
    return Accepted(given["delete_empty_dir"], given["evict_unmanaged"], given["drain_timeout"])


def bundle_versions(manifest: Mapping[str, Any]) -> list[str]:
    """Kubernetes versions whose kubelet is in the bundle."""
    files = manifest.get("files", ())
    return sorted({entry["version"] for entry in files if entry.get("kind") == "binary" and entry["name"] == "kubelet"})


def bundled(images: Any) -> dict[KubeVersion, Bundled]:
    """etcd and CoreDNS that the bundle has for each Kubernetes version, without etcd's intermediate patch."""
    found: dict[str, dict[str, list[KubeVersion]]] = {}
    for image in images:
        name, _colon, tag = image["name"].rpartition("/")[2].partition(":")
        for version in image.get("kubernetes", ()) if name in ("etcd", "coredns") else ():
            found.setdefault(version, {}).setdefault(name, []).append(component_version(tag))
    return {
        KubeVersion.parse(version): Bundled(**{name: _kubeadms(tags) for name, tags in parts.items()})
        for version, parts in found.items()
    }


def _kubeadms(tags: list[KubeVersion]) -> KubeVersion:
    """An intermediate patch is either of an older minor version than kubeadm's image, or newer within the same."""
    return min(tag for tag in tags if tag.line == max(tags).line)


def concluded(result: dict[str, Any], made: Made, fail: bool) -> dict[str, Any]:
    """The result; where it fails, its message is the table."""
    result.update(made.as_dict(), changed=False, run=runs.this_run())
    if (lines := batch_lines(result["order"])) and not is_blocked(made.verdicts):
        title = f"Batches of workers{' in the first step' if len(made.path.hops) > 1 else ''}"
        if isinstance(made, UpgradePlan):
            result["table"] = table(made, [title, *lines])
        else:
            details, __, conclusion = result["table"].rpartition("\n")
            result["table"] = "\n".join([details, title, *lines, "", conclusion])
    if made.errors and fail:
        result.update(failed=True, msg=result["table"], rule=made.errors[0].rule)
        return several_lines.shown(result)
    if result["table"]:
        display.display(result["table"])
    return result
