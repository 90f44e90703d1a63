# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of node_repair: passes settings and files of other nodes to the module, never through a result."""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any

from ansible.plugins.action import ActionBase

from ..module_utils._core import clock
from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import failure
from ..module_utils._operations.repair.model import BY_KUBEADM, COPY, GENERATE, INSTALL, ISSUE, RUNTIME
from ..plugin_utils._operations.adopt import live_cluster
from ..plugin_utils._operations.health import diagnosis, repair
from ..plugin_utils._run import host, observed, several_lines
from ..plugin_utils._run.control_plane import GROUP, ControlPlanes
from . import live_settings

if TYPE_CHECKING:
    from ..module_utils._core.node_model import NodeFacts

MODULE = "kubeops.cluster.node_repair"
# Every diagnosis has packed this module already. To pack another one would take longer than to run it.
READER = "kubeops.cluster.node_evidence"
DEFAULTS: Mapping[str, Any] = {"stage": "", "components": [], "facts": {}, "differences": [], "peer": ""}


class ActionModule(live_settings.ActionModule):
    """Runs one stage on the task's host."""

    BYPASS_HOST_LOOP = False
    _requires_connection = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the module's result."""
        ActionBase.run(self, tmp, task_vars)
        variables, options = task_vars or {}, {**DEFAULTS, **self._task.args}
        if options["stage"] == "settings":
            return self._settings(options["peer"], variables)
        here = host.of_task(self, variables)
        stage = self._compare if options["stage"] == "compare" else self._change
        try:
            return several_lines.shown(stage(here, options, variables))
        except KubeopsError as error:
            return several_lines.shown({"failed": True, **failure(error)})

    def _settings(self, peer: str, variables: Mapping[str, Any]) -> dict[str, Any]:
        """The result of live_settings, without its warnings about what create_cluster would change.

        With no_log, it also has the peer's reference, which saves a call for each node that is compared.
        """
        began = clock.now().timestamp()
        peer_first = ControlPlanes(self, {**variables, observed.LIVE: {"control_plane": peer}})
        # Manual settings matter to a comparison only if a variable makes them the cluster's.
        owners = [variables, *(variables["hostvars"][member] for member in variables["groups"].get(GROUP, ()))]
        keeps = any(live_settings.MANUAL in owner for owner in owners)
        name, answer = peer_first.run(READER, {"read": "live", "content": {"manual": keeps}})
        if answer.get("live"):
            answer = {**answer, "live": live_cluster.without_damage(answer["live"])}
        result = {**self.evaluate(name, answer, variables, quiet=True), "observed_at": began}
        if name == peer and self._task.no_log:
            result["reference"] = answer.get("content")
        return result

    def _compare(self, here: host.Host, options: Mapping[str, Any], variables: dict[str, Any]) -> dict[str, Any]:
        components = options["components"]
        facts: NodeFacts = {}
        facts.update(options["facts"])
        if RUNTIME in components:
            facts.update(self._execute_module(READER, {"read": "runtime"}, task_vars=variables).get("facts", {}))
        here = repair.with_facts(here, facts)
        content: dict[str, Any] = {"components": components, "parts": repair.parts(here, components)}
        if not BY_KUBEADM.isdisjoint(components):
            reference = here.live.get("reference") or _reference(ControlPlanes(self, variables), options["peer"])
            content.update(_for_kubeadm(here, reference))
        return dict(self._execute_module(READER, {"read": "differences", "content": content}, task_vars=variables))

    def _change(self, here: host.Host, options: Mapping[str, Any], variables: dict[str, Any]) -> dict[str, Any]:
        if options["stage"] == "export":
            raise KubeopsError("the stage export would return keys", fix="run the playbook repair_cluster")
        content = _content(here, ControlPlanes(self, variables), options)
        return dict(self._execute_module(MODULE, {**options, "content": content}, task_vars=variables))


def _content(here: host.Host, nodes: ControlPlanes, options: Mapping[str, Any]) -> dict[str, Any]:
    written = options["differences"] if options["stage"] == "write" and not nodes.check_mode else ()
    generates = any(difference["remedy"] in (ISSUE, GENERATE) for difference in written)
    copies = [_copy(nodes, difference) for difference in written if difference["remedy"] in (COPY, INSTALL)]
    return {
        **_for_kubeadm(here, _reference(nodes, options["peer"]) if generates else {}),
        "copies": {path: file for several in copies for path, file in several.items()},
    }


def _for_kubeadm(here: host.Host, reference: Mapping[str, Any]) -> dict[str, Any]:
    return {"group": diagnosis.group(here), "settings": repair.settings(here), "peer": reference}


def _reference(nodes: ControlPlanes, peer: str) -> Any:
    if not peer:
        return {}
    answer = nodes.run_on(peer, READER, {"read": "reference"})
    if answer.get("failed"):
        raise KubeopsError(f"the cluster's settings cannot be read on {peer}", str(answer.get("msg")), "run again")
    return answer["content"]


def _copy(nodes: ControlPlanes, difference: Mapping[str, Any]) -> Mapping[str, Any]:
    for donor in difference["donors"]:
        if found := nodes.run_on(donor, MODULE, {"stage": "export", "differences": [difference]}).get("content"):
            return dict(found)
    raise KubeopsError(
        f"no other node has an intact {difference['path']}",
        seen=f"tried {', '.join(difference['donors'])}",
        fix="restore it from a backup, or reinstall its package",
    )
