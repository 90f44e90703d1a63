# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module packages."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from .._core.errors import KubeopsError
from .._core.module_call import Call
from .._core.plan import refuse
from .._core.runner import Runner
from .._host.packages import refresh
from .._host.packages.configure import Configuration
from .._host.packages.fetch import through
from .._host.packages.install import Installation
from .._host.packages.manager import Manager, of_node
from .._host.packages.model import ANY, NOTHING, OLDER, Fallback, Package, Source, Wanted
from .._host.packages.plan import DOWNLOAD, with_fallback

OF_DOCKER = "containerd.io"
SOURCE: dict[str, Any] = {
    "name": {"type": "str", "required": True},
    "url": {"type": "str", "required": True},
    "title": {"type": "str", "default": ""},
    "suite": {"type": "str", "default": "/"},
    "components": {"type": "str", "default": ""},
    "signed_by": {"type": "path", "default": ""},
    "gpgkey": {"type": "str", "default": "", "no_log": False},
}
OPTIONS: dict[str, Any] = {
    "packages": {
        "type": "list",
        "elements": "dict",
        "required": True,
        "options": {
            "name": {"type": "str", "required": True},
            "dnf_name": {"type": "str", "default": ""},
            "version": {"type": "str", "default": ""},
            "prefer": {"type": "list", "elements": "str", "default": []},
            "newest": {"type": "bool", "default": False},
            "state": {"type": "str", "choices": ["present", "downloaded"], "default": "present"},
            "deb": {"type": "str", "default": ""},
        },
    },
    "hold": {"type": "list", "elements": "str", "default": []},
    "replace": {"type": "str", "choices": [NOTHING, OLDER, ANY], "default": NOTHING},
    "repository": {"type": "dict", "options": SOURCE},
    "fallback": {
        "type": "dict",
        "options": {
            "package": {"type": "str", "required": True},
            "repository": {"type": "dict", "options": SOURCE},
            "deb": {"type": "str", "default": ""},
            "advice": {"type": "str", "default": ""},
        },
    },
    "read_lists": {"type": "bool", "default": True},
    "services": {"type": "bool", "default": True},
    "program": {
        "type": "dict",
        "options": {"name": {"type": "str", "required": True}, "version": {"type": "str", "required": True}},
    },
    "advice": {"type": "str", "default": ""},
    **refresh.OPTIONS,
}


def run(module: Call) -> dict[str, Any]:
    """Observe, plan, refuse or act, verify."""
    runner, params = Runner(module), module.params
    with through(params["proxies"]):
        manager = of_node(runner)
        lists = refresh.Refresh.from_params(runner, params, module.check_mode)
        configuration = Configuration(runner, manager, lists)
        installation = Installation(manager, _wanted(params, manager))
        plan = installation.plan()
        refuse(plan.refusals)
        due = installation.due
        results = list(configuration.apply(installation.wanted, due)) if params["read_lists"] else []
        if installation.needs_fallback():
            installation.wanted = with_fallback(installation.wanted, manager.deb)
            if params["read_lists"] and installation.wanted.source:
                results += configuration.apply(installation.wanted, due=True)
        if due:
            plan = installation.resolve_newest()
        refuse(plan.refusals)
        if not module.check_mode:
            installation.apply()
            if params["program"]:
                _require_version(runner, **params["program"], advice=params["advice"])
    downloads = all(step.action == DOWNLOAD for step in plan.steps)
    return _merged([*results, {**plan.as_result(), "changed": not downloads}])


def package_name(entry: Mapping[str, Any], manager: Manager) -> str:
    """Docker's containerd has the same name for apt as for dnf. A node that has it keeps it."""
    docker = entry["dnf_name"] == OF_DOCKER and OF_DOCKER in manager.observe(Wanted((Package(OF_DOCKER),))).installed
    return str(entry["name"] if manager.deb and not docker else entry["dnf_name"] or entry["name"])


def _wanted(params: Mapping[str, Any], manager: Manager) -> Wanted:
    return Wanted(
        packages=tuple(
            Package(
                name=package_name(entry, manager),
                version=entry["version"],
                downloaded=entry["state"] == "downloaded",
                deb=entry["deb"],
                prefer=tuple(entry["prefer"]),
                newest=entry["newest"],
            )
            for entry in params["packages"]
        ),
        hold=tuple(params["hold"]),
        replace=params["replace"],
        source=_source(params["repository"]),
        fallback=_fallback(params["fallback"]),
        services=params["services"],
        advice=params["advice"],
    )


def _source(given: Mapping[str, Any] | None) -> Source | None:
    return Source(**given) if given else None


def _fallback(given: Mapping[str, Any] | None) -> Fallback | None:
    return Fallback(given["package"], _source(given["repository"]), given["deb"], given["advice"]) if given else None


def _require_version(runner: Runner, name: str, version: str, advice: str) -> None:
    output = runner.run([name, "--version"]).stdout.strip()
    if version not in output:
        raise KubeopsError(f"the installed package does not provide {name} {version}", seen=output, fix=advice)


def _merged(results: Sequence[Mapping[str, Any]]) -> dict[str, Any]:
    """Merge several results, in order."""
    diffs = [result["diff"] if isinstance(result["diff"], list) else [result["diff"]] for result in results]
    return {
        "changed": any(result["changed"] for result in results),
        "plan": [step for result in results for step in result["plan"]],
        "diff": [entry for entries in diffs for entry in entries if any(entry.values())],
        "warnings": [warning for result in results for warning in result["warnings"]],
    }
