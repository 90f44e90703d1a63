# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Joins a Windows node with short-lived credentials, like a Linux node. windows_kubeadm runs kubeadm."""

from __future__ import annotations

from typing import Any

from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import failure
from ..module_utils._core.plan import refuse
from ..module_utils._kubeadm import config, output, plan
from ..plugin_utils._operations.windows.windows_steps import private
from ..plugin_utils._windows import layout
from . import kubeadm_join

MODULE = "kubeops.cluster.windows_kubeadm"


class ActionModule(kubeadm_join.ActionModule):
    """The role has gathered the facts and made the plan, and passes both in the options."""

    def _join(self, variables: dict[str, Any], more: dict[str, Any]) -> dict[str, Any]:
        arguments = self._task.args
        if "server_version" not in more:
            return {"changed": True, "needs_control_plane": True}
        try:
            refuse(plan.refuse_newer(arguments["programs"], more["server_version"]))
        except KubeopsError as error:
            return {"failed": True, **failure(error)}
        if self._task.check_mode or "credentials" not in more:
            return {"changed": True}
        if arguments["left_behind"]:
            cleaned = self._kubeadm(variables, {"command": "reset"})
            if cleaned.get("failed"):
                return cleaned
        restricted = self._execute_module(
            "ansible.windows.win_powershell", private(layout.KUBEADM_DIRECTORIES), task_vars=variables
        )
        if restricted.get("failed"):
            return dict(restricted)
        given = {name: value for name, value in more["credentials"].items() if name in config.CREDENTIALS}
        document = config.join_document(
            config.Node(**arguments["node"]), config.Credentials(**given), False, arguments["extra"]
        )
        return self._kubeadm(variables, {"command": "join", "config": config.dump([document])})

    def _kubeadm(self, variables: dict[str, Any], options: dict[str, Any]) -> dict[str, Any]:
        answer: dict[str, Any] = self._execute_module(module_name=MODULE, module_args=options, task_vars=variables)
        if answer.get("failed") and answer.get("output"):
            cause, fix = output.likely_cause(answer["output"])
            reason = f" Likely because {cause}." if cause else ""
            fix = fix.replace("kubeops_ignore_preflight", "windows_worker_ignore_preflight")
            logs = f"The logs are {layout.KUBELET_LOG} and {layout.CONTAINERD_LOG}"
            answer["msg"] = f"{answer['msg'].rstrip('.')}.{reason} Fix: {fix}. {logs}."
        return answer
