# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How an operation declares its steps, for the modules node_step and node_compare."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from functools import partial
from typing import Any

from .control_plane import PATIENCE_SECONDS
from .inputs import bound
from .maintenance import Disruption

COLLECTION = "kubeops.cluster."
WINDOWS_ROLE = "windows_worker"
# Keys in the result of a decision: lines that are printed as they are, and files for the controller by path.
SHOWN, WRITTEN = "shown", "written"

Procedure = Callable[..., Mapping[str, Any]]


@dataclass(frozen=True)
class RoleStep:
    """One module call. Each function may also have keyword-only parameters, for the inputs of the task.

    role: the role that the step belongs to.
    options(host): the module's options; None if the step does not apply to the host.
    compared: whether create_cluster checks the step for drift on a node that has joined.
    whole_cluster: whether the step runs once, on any control plane that responds.
    patience: seconds to wait for such a control plane.
    refuse(host, result): raises an error if the module's result is not acceptable.
    disrupts(host, dry_run): what the step stops on a control plane; it then runs in maintenance.
    procedure(control_planes, host, options): runs on the controller instead of a module, and may call several hosts.
    """

    role: str
    module: str
    options: Callable[..., Mapping[str, Any] | None]
    compared: bool = True
    whole_cluster: bool = False
    patience: float = PATIENCE_SECONDS
    refuse: Callable[..., None] | None = None
    disrupts: Callable[..., Disruption | None] | None = None
    procedure: Procedure | None = None

    @property
    def function(self) -> Callable[..., Any]:
        """The one that its tasks name."""
        return self.procedure or self.options

    @property
    def functions(self) -> dict[str, Callable[..., Any]]:
        """Those that the step has, by field."""
        names = ("options", "refuse", "disrupts", "procedure")
        return {name: getattr(self, name) for name in names if getattr(self, name)}

    def given(self, inputs: Mapping[str, Any]) -> RoleStep:
        """The step with the inputs of its task."""
        functions: dict[str, Any] = {name: bound(function, inputs) for name, function in self.functions.items()}
        return replace(self, **functions)


def procedure(role: str, run: Procedure) -> RoleStep:
    """A step that gets only the options of its task."""
    return RoleStep(role, "", lambda _host: {}, compared=False, whole_cluster=True, procedure=run)


on_demand = partial(RoleStep, compared=False)
cluster_step = partial(RoleStep, whole_cluster=True)
cluster_step_on_demand = partial(RoleStep, compared=False, whole_cluster=True)

Steps = Mapping[str, RoleStep]
