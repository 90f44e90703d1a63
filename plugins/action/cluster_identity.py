# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of cluster_identity: queries a healthy control plane node, or else reads the files of one."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ..module_utils._kubeadm.identity import Identity
from ..plugin_utils._ansible.results import ALWAYS_SHOWN
from ..plugin_utils._run.control_plane import TRY_NEXT, ControlPlanes

MODULE = "kubeops.cluster.cluster_identity"
# Includes errors without a rule: an API server whose etcd was bootstrapped empty is ready, but denies admin.conf.
ANY_ERROR = (*TRY_NEXT, "")
# An unset kubeops_confirm would be equal to it.
NO_NAME = (
    "The cluster's name has no value, so the run cannot be confirmed. Fix: set kubeops_cluster_name, and remove a "
    "blank role variable that overrides it."
)


class ActionModule(ActionBase):
    """Identifies the cluster. It runs before a recovery, so it must not fail if the cluster is down."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the module's result and which control plane gave it. It is printed: users read it to confirm."""
        super().run(tmp, task_vars)
        control_planes, arguments = ControlPlanes(self, task_vars or {}), self._task.args
        if not arguments.get("name"):
            raise AnsibleActionFail(NO_NAME)
        for offline in (False, True):
            host, result = control_planes.run(MODULE, {**arguments, "offline": offline}, ANY_ERROR)
            if not result.get("failed"):
                result.pop("invocation", None)
                return {**result, **ALWAYS_SHOWN, "control_plane": host}
        unknown = Identity(str(arguments["name"]))
        text = f"the cluster {unknown.name} (no control plane node could be queried)"
        return {**unknown.as_dict(), **ALWAYS_SHOWN, "text": text, "warnings": unknown.warnings(), "control_plane": ""}
