# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module kube_apply."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from .._core import files, paths
from .._core.errors import KubeopsError, LastingError, Refusal
from .._core.module_call import Call
from .._core.plan import Plan
from .._core.runner import Runner
from .._kube import argo_cd
from .._kube.api import ready_url
from .._kube.apply import plan
from .._kube.apply.kubectl import Kubectl
from .._kube.apply.objects import Key, Object, flatten, key

OPTIONS: dict[str, Any] = {
    "src": {"type": "path"},
    "content": {"type": "str", "default": ""},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    "kubeconfig": {"type": "path", "default": paths.ADMIN_CONF},
    "field_manager": {"type": "str", "default": "kubeops"},
    "force_conflicts": {"type": "bool", "default": False},
    "timeout": {"type": "int", "default": 60},
}


def read_manifest(path: str | None, content: str) -> list[Object]:
    """The objects in the content, or in the file."""
    text = content or (files.read_text(path) if path else None)
    if text is None:
        raise KubeopsError(f"the manifest {path} does not exist on this node")
    try:
        return flatten([json.loads(text)])
    except (ValueError, AttributeError) as error:
        raise KubeopsError(f"{path or 'the content'} is not a Kubernetes manifest in JSON", seen=str(error)) from error


def observed_plan(kubectl: Kubectl, items: list[Object]) -> Plan:
    """Observe and decide."""
    live = kubectl.live(items, managed_fields=True)
    theirs = [item for item in items if argo_cd.manages(live.get(key(item)))]
    argo_cd.refuse(_differing(kubectl, theirs, live))
    return plan.make(items, live, kubectl.dry_run(plan.ready_for_dry_run(items, live)))


def _differing(kubectl: Kubectl, items: list[Object], live: Mapping[Key, Object]) -> list[str]:
    try:
        return [step.target for step in plan.make(items, live, kubectl.dry_run(items)).steps]
    except (Refusal, LastingError):  # a conflict, or an immutable field such as a selector
        return [str(key(item)) for item in items]


def apply(kubectl: Kubectl, items: list[Object]) -> None:
    """Apply the objects, and verify that they no longer differ."""
    kubectl.apply(items)
    left = observed_plan(kubectl, items)
    if left.changed:
        raise KubeopsError(
            "objects differ from the manifest right after it was applied",
            seen=", ".join(step.target for step in left.steps),
            fix="find the operator or admission webhook that changes these objects, and remove the conflict",
        )


def ensure(kubectl: Kubectl, items: list[Object], check_mode: bool) -> Plan:
    """Apply the objects if any of them differs."""
    decided = observed_plan(kubectl, items)
    if decided.changed and not check_mode:
        apply(kubectl, items)
    return decided


def remove(kubectl: Kubectl, items: list[Object], check_mode: bool) -> Plan:
    """Delete those that exist."""
    decided = plan.make_removal(items, kubectl.live(items, managed_fields=True))
    if decided.changed and not check_mode:
        there = {step.target for step in decided.steps}
        kubectl.delete([item for item in items if str(key(item)) in there])
    return decided


def run(module: Call) -> dict[str, Any]:
    """Observe, plan, act, verify."""
    options = dict(module.params)
    items = read_manifest(options.pop("src"), options.pop("content"))
    absent = options.pop("state") == "absent"
    server = ready_url() if options["kubeconfig"] == paths.ADMIN_CONF else ""
    kubectl = Kubectl(Runner(module), **options, server=server)
    if absent:
        return {**remove(kubectl, items, module.check_mode).as_result(), "objects": len(items)}
    if module.check_mode and not Path(kubectl.kubeconfig).exists():
        return {**plan.make(items, {}, {}).as_result(), "objects": len(items)}
    return {**ensure(kubectl, items, module.check_mode).as_result(), "objects": len(items)}
