# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the files of failing components differ from what they should be. Read-only.

A node compiles every import again in each call, so each comparison imports its code only when it is due.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from copy import copy
from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from ..._core import side_by_side
from ..._core.errors import KubeopsError
from ..._core.module_call import Call
from ..._core.runner import Runner
from ..._host.kernel.model import MINIMUM_FILE
from ..._kubeadm import logs
from ..._network.cni.bridge import ADDS_RETRY
from . import ages, installed
from .model import APPLY, BY_KUBEADM, STEPS_OF, Difference

# Steps with these actions do not say that a file or a setting is wrong.
_NO_DIFFERENCE = ("enable", "start", "reload", "restart", "daemon-reload", "set attributes", "ready", "remove_route")
# Limits that older clusters lack on all nodes, and that cause no fault of the pod network.
_LIMITS = (MINIMUM_FILE, "fs.inotify.")
# Returns the code of a module by its name, with OPTIONS and run.
Loader = Callable[[str], Any]


def compare(module: Call, content: Mapping[str, Any], load: Loader) -> dict[str, Any]:
    """The differences, and why a part could not be compared. content: as the action node_repair sets it."""
    runner, names = Runner(module), content["components"]
    found, errors = side_by_side.read({
        "own": lambda: list(_own(module, content["parts"], names, load)),
        "installed": lambda: list(installed.changes(installed.recorded(runner, installed.cni_plugins()), names)),
        "kubeadm": lambda: _of_kubeadm(runner, content),
    }, threads=1)  # fmt: skip
    every = ages.dated(difference for part in found.values() for difference in part or ())
    shown = [logs.entry(0, text)["text"] for text in errors.values()]
    return {"differences": [difference.as_dict() for difference in every], "errors": shown}


def _of_kubeadm(runner: Runner, content: Mapping[str, Any]) -> list[Difference]:
    if BY_KUBEADM.isdisjoint(content["components"]):
        return []
    from . import wanted  # noqa: PLC0415

    return list(wanted.of(runner, content).differences(content["components"]))


def _own(
    module: Call, parts: Iterable[Mapping[str, Any]], names: Collection[str], load: Loader
) -> Iterator[Difference]:
    """Of the files that this collection writes."""
    for part in parts:
        found = differences_of(part["name"], _plan(module, load(part["module"]), part["options"]))
        yield from (difference for difference in found if difference.component in names)


def _plan(module: Call, code: Any, options: Mapping[str, Any]) -> list[Mapping[str, Any]]:
    """The steps of another module in check mode; none if it refuses, so that the other parts are still compared."""
    checked = ArgumentSpecValidator(code.OPTIONS).validate(options)
    if checked.error_messages:
        raise KubeopsError("the inventory is not valid", "; ".join(checked.error_messages), "correct these variables")
    asked = copy(module)  # it shares no_log_values, so the result is masked
    asked.params, asked.check_mode = checked.validated_parameters, True
    try:
        return list(code.run(asked).get("plan", ()))
    except (KubeopsError, OSError):
        return []


def differences_of(name: str, plan: Iterable[Mapping[str, Any]]) -> Iterator[Difference]:
    """The plan of one of create_cluster's steps as differences (pure)."""
    owners = [owner for owner, steps in STEPS_OF.items() if name in steps]
    for step in plan:
        if step["action"] in _NO_DIFFERENCE or step["reason"] == ADDS_RETRY or step["target"].startswith(_LIMITS):
            continue
        component = next((owner for owner in owners if owner in step["target"]), owners[0])
        target = f"the route to {step['target']}" if step["action"] == "replace_route" else step["target"]
        problem = f"differs from the inventory ({step['reason']})"
        yield Difference(target, problem, component, APPLY, damaged=False, source=name)
