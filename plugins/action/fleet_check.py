# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Checks all clusters of kubeconfigs from the controller, and prints and writes the result."""

from __future__ import annotations

from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible.utils.display import Display

from ..module_utils._core import clock
from ..module_utils._core.errors import KubeopsError, Refusal
from ..module_utils._core.finding import counted, some
from ..module_utils._core.module_call import failure
from ..plugin_utils._operations.fleet import fleet
from ..plugin_utils._output.fleet import files, own_columns, table
from ..plugin_utils._output.progress.text import harmless
from ..plugin_utils._rules.check.model import Limits
from ..plugin_utils._rules.fleet import document
from ..plugin_utils._rules.fleet.model import Standard
from ..plugin_utils._run.host import OnceForAllHosts
from ..plugin_utils._run.run_result import reported

display = Display()

NAMES = {"type": "list", "elements": "str", "default": []}
SPEC = {
    **dict.fromkeys(("kubeconfigs", "contexts", "results"), NAMES),
    **{name: {"type": "str", "default": ""} for name in ("output_directory", *files.KINDS)},
    **{name: {"type": "dict", "default": {}} for name in ("columns", "end_of_life")},
    "kubectl": {"type": "str", "default": "kubectl"},
    "timeout": {"type": "float", "default": 10},
    "certificate_days": {"type": "float", "default": Limits.certificate_days},
    "support_days": {"type": "float", "default": Limits.support_days},
    "fail_on": {"type": "str", "default": "error", "choices": ["never", "warning", "error"]},
}
# Of the numbers: the lowest and the highest value.
RANGES = {"timeout": (1, 3600), "certificate_days": (0, 36500), "support_days": (0, 36500)}


class ActionModule(OnceForAllHosts):
    """Nothing runs on a host."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Fail only for invalid input, because Ansible keeps no stats of a task that failed."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        __, options = self.validate_argument_spec(SPEC)
        paths = {name: options[name] for name in files.KINDS if options[name]}
        try:
            files.validate(paths)
            found = _check(options)
            display.display("\n".join(table.lines(found)))
            if not self._task.check_mode:
                files.write(paths, found)
                if "report" in paths:
                    display.display(f"\nReport: {Path(paths['report']).expanduser().absolute()}")
        except KubeopsError as error:
            return {**result, "failed": True, **failure(error)}
        return {**result, "changed": False, **_outcome(found, options)}


def _check(options: Mapping[str, Any]) -> dict[str, Any]:
    for name, (lowest, highest) in RANGES.items():
        if not lowest <= options[name] <= highest:
            raise Refusal(f"check_fleet_{name} is out of range", f"{options[name]:g}", f"use {lowest} to {highest}")
    columns, dates = own_columns.compiled(options["columns"]), fleet.end_of_life(options["end_of_life"])
    sources = fleet.Sources(
        options["kubeconfigs"], options["contexts"], options["results"], options["output_directory"], options["kubectl"]
    )
    clusters, notes = fleet.observe(sources, options["timeout"])
    for note in notes:
        display.warning(harmless(note))
    limits = Limits(certificate_days=options["certificate_days"], support_days=options["support_days"])
    found = document.build(clusters, Standard(clock.now(), limits, dates))
    for row in found["clusters"]:
        row["columns"] = {title: column(row) for title, column in columns.items()}
    return found


def _outcome(found: Mapping[str, Any], options: Mapping[str, Any]) -> dict[str, Any]:
    due, total = document.due(found, options["fail_on"]), len(found["clusters"])
    stats = reported("fleet", status=found["status"], clusters=total, due=len(due), file=options["dest"])
    message = f"Attention needed in {len(due)} of {counted(total, 'cluster')}: {harmless(some(due))}" if due else ""
    return {**stats, "status": found["status"], "due": due, "msg": message}
