# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Fetches a pod network's manifest on the controller, checks it, fits it to the cluster and applies it."""

from __future__ import annotations

from typing import Any

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase

from ..module_utils._core.errors import KubeopsError
from ..plugin_utils._ansible import actions
from ..plugin_utils._operations.create.pod_network_manifest import fitted


class ActionModule(ActionBase):
    """See the documentation of the module of the same name."""

    TRANSFERS_FILES = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Prepare on the controller, then let kube_apply observe, plan and act on the control plane."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        __, options = self.validate_argument_spec(
            {
                "plugin": {"type": "str", "required": True},
                "source": {"type": "str", "required": True},
                "sha256": {"type": "str", "default": ""},
                "bundle": {"type": "path"},
                "pod_subnet": {"type": "str", "required": True},
                "force_conflicts": {"type": "bool", "default": False},
            }
        )
        try:
            manifest = fitted(options)
        except KubeopsError as error:
            raise AnsibleActionFail(str(error)) from error
        src = actions.upload_text(self, manifest, "manifest.json")
        arguments = {"src": src, "force_conflicts": options["force_conflicts"]}
        result.update(self._execute_module("kubeops.cluster.kube_apply", arguments, task_vars=task_vars or {}))
        self.cleanup(force=True)
        return result
