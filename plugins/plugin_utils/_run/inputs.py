# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a task passes to a function of an operation: its keyword-only parameters, such as results of earlier tasks."""

from __future__ import annotations

import inspect
from collections.abc import Callable, Iterator, Mapping
from functools import partial
from typing import Any, TypeVar

from . import observed
from .host import Host

# The options of node_step and role_plan.
OPTIONS = {
    "function": {"type": "str", "required": True},
    "inputs": {"type": "dict", "default": {}},
    "per_host": {"type": "dict", "default": {}},
}

T = TypeVar("T")
Result = Mapping[str, Any]
# A registered result by host name; empty for a host that has not run the task.
PerHost = Mapping[str, Result]


class Registered(Mapping[str, Result]):
    """Reads a host's variables only on access, because that is slow."""

    def __init__(self, hostvars: Mapping[str, Any], variable: str) -> None:
        self._hostvars, self._variable = hostvars, variable

    def __getitem__(self, name: str) -> Result:
        return (observed.raw(self._hostvars, name).get(self._variable) or {}) if name in self._hostvars else {}

    def __iter__(self) -> Iterator[str]:
        return iter(self._hostvars)

    def __len__(self) -> int:
        return len(self._hostvars)


# The default of a parameter for the plan, which is computed before any task of a role has run.
NO_RESULTS: PerHost = Registered({}, "")


def of_task(host: Host, inputs: Mapping[str, Any], per_host: Mapping[str, str]) -> dict[str, Any]:
    """The keyword arguments. per_host: names of registered variables, by parameter."""
    return {**inputs, **{name: Registered(host.hostvars, variable) for name, variable in per_host.items()}}


def parameters(function: Callable[..., Any]) -> dict[str, bool]:
    """The inputs that a function takes, and whether each is required."""
    found = inspect.signature(function).parameters.values()
    return {
        parameter.name: parameter.default is parameter.empty
        for parameter in found
        if parameter.kind is parameter.KEYWORD_ONLY
    }


def bound(function: Callable[..., T], inputs: Mapping[str, Any]) -> Callable[..., T]:
    """The function with those of the inputs that it takes."""
    return partial(function, **{name: inputs[name] for name in parameters(function) if name in inputs})
