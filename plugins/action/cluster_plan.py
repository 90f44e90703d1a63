# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds the plan of a run from the comparison results of the nodes and the cluster."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from typing import Any

from ansible.plugins.action import ActionBase

from ..plugin_utils._operations import cluster_parts
from ..plugin_utils._operations.charts import cilium, cilium_rollout
from ..plugin_utils._operations.create import load_balancer, virtual_address
from ..plugin_utils._operations.nodes import add_nodes
from ..plugin_utils._operations.registry import STEPS
from ..plugin_utils._plan import decide
from ..plugin_utils._run import host, observed, role_arguments
from ..plugin_utils._run.control_plane import ControlPlanes

COMPARE = "kubeops.cluster.node_compare"
ROLE_OF = {"control_plane": "control_plane", "workers": "worker", "windows_workers": "windows_worker", "etcd": "etcd"}
OTHER_AUTHORITY = "its etcd CA differs from that of other hosts"
UNSETTLED = "its etcd would bootstrap a new cluster after a disk loss"
ROLES = {**{name: step.role for name, step in STEPS.items()}, "windows_worker": "windows_worker"}


class ActionModule(ActionBase):
    """Runs on the controller, once for all hosts of the play."""

    BYPASS_HOST_LOOP = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Compare the cluster as a whole where all hosts are members, and decide."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        __, options = self.validate_argument_spec({"compared": {"type": "str", "required": True}})
        here = host.of_task(self, task_vars or {})
        nodes = list(nodes_of(here, options["compared"]))
        whole = all(node.state in ("", decide.COMPLETE) and not node.lacks for node in nodes)
        cluster = None
        if whole:
            cluster = cluster_parts.answered(here, options["compared"]) or self._cluster(here, task_vars or {})
        # A joining node can change the values of a running Cilium, which restarts the agents on all nodes.
        joins_cilium = not whole and cilium.NAME in (here.live.get("networks") or ())
        if (cluster is not None or joins_cilium) and here["kubeops_cni"] == cilium.NAME:
            cluster = {**(cluster or {}), **cilium_rollout.compared(ControlPlanes(self, task_vars or {}), here)}
        beside = {**add_nodes.beside(here), **add_nodes.filtering(here)}
        plan = decide.decide(nodes, cluster, ROLES, add_nodes.changes(here, beside), add_nodes.drift(here))
        invalid = role_arguments.refusals(hosts_of_roles(here, plan), self._templar, task_vars or {})
        return {
            **result,
            "changed": False,
            "changes": [change.as_dict() for change in plan.changes],
            "due": list(plan.due),
            "setup": list(plan.setup),
            "whole": plan.whole,
            "refusals": [*invalid, *decide.refusals(nodes), *decide.cluster_refusals(cluster)],
            "new_balancers": virtual_address.new_balancers(here),
            **beside,
        }

    def _cluster(self, here: host.Host, variables: Mapping[str, Any]) -> Mapping[str, Mapping[str, Any]] | None:
        """The cluster-wide results; None if no control plane node responds, or if the roles must run anyway."""
        parts = cluster_parts.of(here)
        if not parts:
            return None
        __, answer = ControlPlanes(self, variables).run(COMPARE, {"parts": parts})
        return None if answer.get("failed") else answer["parts"]


def hosts_of_roles(here: host.Host, plan: decide.Plan) -> dict[str, list[str]]:
    """Where create_cluster will run each role. Ansible would validate its arguments after earlier roles' changes."""
    if not plan.whole:
        return {}

    def among(names: Iterable[str], *groups: str) -> list[str]:
        members = {name for group in groups for name in here.group(group)}
        return [name for name in names if name in members]

    linux = ("control_plane", "workers")
    nodes = among(here["ansible_play_hosts"], *linux, host.WINDOWS)
    return {
        **dict.fromkeys(("node_prep", "container_runtime", "kubernetes_packages"), among(plan.setup, *linux)),
        "load_balancer": [name for name in load_balancer.hosts(here) if name in plan.setup],
        **{role: among(plan.due, group) for group, role in ROLE_OF.items()},
        **dict.fromkeys(("kubelet_serving", "cni", "cluster_verify"), nodes),
        "old_copies": among(plan.due, *linux, "etcd"),
    }


def nodes_of(here: host.Host, compared: str) -> Iterator[decide.Node]:
    """The reachable hosts of the play."""
    hosts = {name: observed.raw(here.hostvars, name) for name in here["ansible_play_hosts"]}
    parts = {name: (variables.get(compared) or {}).get("parts") or {} for name, variables in hosts.items()}
    new, authorities = new_members(parts), etcd_authorities(parts)
    if new:  # the etcd cluster is incomplete until these have joined
        parts = {name: {part: own[part] for part in own if part != "etcd_agreed"} for name, own in parts.items()}
    for name, variables in hosts.items():
        seen = observed.node(variables.get("ansible_facts")).get("kubernetes") or {}
        role = next((role for group, role in ROLE_OF.items() if name in here.group(group)), "load_balancer")
        member = role in ("control_plane", "worker", "windows_worker")
        unsettled = seen.get("etcd_settled") is False and len(here.group("control_plane")) > 1
        unsure = (variables.get(compared) or {}).get("not_compared", ())
        yield decide.Node(
            host=name,
            role=role,
            state=str(seen.get("state", "absent")) if member else "absent" if name in new else "",
            lacks=[
                *(seen.get("evidence") or () if member else ()),
                *([UNSETTLED] if unsettled else ()),
            ],
            unsure=[*unsure, *([OTHER_AUTHORITY] if name in authorities else ())],
            parts={} if name in new else parts[name],
        )


def new_members(parts: Mapping[str, Mapping[str, Any]]) -> list[str]:
    """Hosts of etcd without data, by the parts of all hosts."""
    return [name for name, found in parts.items() if found.get("etcd_member", {}).get("has_data") is False]


def etcd_authorities(parts: Mapping[str, Mapping[str, Any]]) -> dict[str, str]:
    """The etcd CA by host, if it differs between hosts. Each host was compared only with its own copy."""
    found = {name: part["authority"] for name, own in parts.items() for part in own.values() if part.get("authority")}
    return found if len(set(found.values())) > 1 else {}
