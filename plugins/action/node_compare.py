# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of node_compare: without parts, everything that create_cluster would change on a node."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ansible.plugins.action import ActionBase

from ..plugin_utils._operations import cluster_parts, comparison
from ..plugin_utils._operations.create.bundle_files import selected
from ..plugin_utils._operations.windows import windows_worker
from ..plugin_utils._run import host

MODULE = "kubeops.cluster.node_compare"


class ActionModule(ActionBase):
    """One call for each node."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Run the module with options from the roles' variables."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        variables = task_vars or {}
        here = host.of_task(self, variables)
        given = self._task.args.get("parts")
        if here.windows:
            return {**result, "changed": False, "differs": [], **windows_worker.compared(here)}
        try:
            parts = given or list(parts_of(here))
            lacks = [] if given else list(comparison.not_compared(here))
            whole = cluster_parts.of(here) if not given and cluster_parts.asked_with(here) else []
        except (AttributeError, TypeError, ValueError):
            # The roles' argument validation names the variable.
            reason = "a variable does not have the type that its role expects"
            return {**result, "changed": False, "parts": {}, "differs": [], "not_compared": [reason]}
        answer = self._ask([*parts, *whole], task_vars)
        if whole and answer.get("failed"):  # an error in cluster-wide parts must not fail this host
            answer = self._ask(parts, task_vars)
        return {**result, **cluster_parts.set_apart(here, answer, whole), "not_compared": lacks}

    def _ask(self, parts: list[dict[str, Any]], task_vars: dict[str, Any] | None) -> dict[str, Any]:
        return dict(self._execute_module(module_name=MODULE, module_args={"parts": parts}, task_vars=task_vars))


def parts_of(node: host.Host) -> Iterator[dict[str, Any]]:
    """The module options for this node."""
    for name, module, options in comparison.of_host(node):
        files = {"files": [file.as_dict() for file in selected(options)]} if module == "bundle_install" else {}
        yield {"name": name, "module": module, "options": {**options, **files}}
