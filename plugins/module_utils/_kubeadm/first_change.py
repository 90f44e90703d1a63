# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Accounts for the settings in files that someone else wrote, before they are replaced for the first time (pure)."""

from __future__ import annotations

import hashlib
from collections.abc import Callable, Collection, Iterable, Mapping
from contextlib import suppress
from dataclasses import replace
from typing import Any

from .._core import losses, paths, simple_yaml
from .._core.plan import Plan, Step
from .._host.systemd import environment
from . import drift

VARIABLES = (
    "the component's extra_args, kubeops_kubelet_config, kubeops_node_kubelet_config, kubeops_kube_proxy_config or "
    "kubeops_patches"
)
PLUGINS = "--enable-admission-plugins"
# kubeadm-config has no effect but through the manifests, and a kubeconfig has no settings.
_COMPONENT_CONFIGS = ("ConfigMap kubelet-config/kubelet", "ConfigMap kube-proxy/config.conf")


def accounted(
    planned: Plan, skipped: Collection[str] = (), *, accepted: bool = False, shared: Mapping[str, str] | None = None
) -> Plan:
    """The plan with what each step loses. Raises Refusal if that protects something, unless it is accepted.

    skipped: files whose settings have no effect, or have been accounted for.
    shared: digests of the cluster's kubelet configuration before this run. The control plane accounts for that.
    """
    texts = {diff["before_header"]: (diff["before"], diff["after"]) for diff in planned.diffs}
    lost = {step.target: _of_step(step, *texts[step.target]) for step in planned.steps if step.target in texts}
    if shared and paths.KUBELET_CONFIG in lost:
        own = {name for name, __ in digests(texts[paths.KUBELET_CONFIG][0]).items() ^ shared.items()}
        own.add(losses.UNREADABLE.name)
        lost[paths.KUBELET_CONFIG] = [loss for loss in lost[paths.KUBELET_CONFIG] if loss.name in own]
    lost = {target: found for target, found in lost.items() if found and target not in skipped}
    if not accepted:
        losses.require_none(lost, VARIABLES)
    steps = (
        replace(step, reason=f"{step.reason}; this {losses.text(lost[step.target])}") if step.target in lost else step
        for step in planned.steps
    )
    return replace(planned, steps=tuple(steps))


def digests(text: str) -> dict[str, str]:
    """The settings of a YAML file, with digests for their values, which may be secret. Empty if it cannot be read."""
    with suppress(simple_yaml.NotRead):
        found = losses.settings(simple_yaml.parse(text))
        return {name: hashlib.sha256(value.encode()).hexdigest()[:16] for name, value in found.items() if name}
    return {}


def _of_step(step: Step, old: str, new: str) -> list[losses.Loss]:
    if not old.strip():
        return []
    if step.target == paths.KUBELET_FLAGS:
        return losses.between(*(_flags(environment.flags_in(text)) for text in (old, new)))
    if step.action not in (drift.MANIFEST, drift.KUBELET) and step.target not in _COMPONENT_CONFIGS:
        return []
    return of_yaml(old, new, _pod if step.action == drift.MANIFEST else losses.settings)


def of_yaml(old: str, new: str, read: Callable[[Any], dict[str, str]] = losses.settings) -> list[losses.Loss]:
    """What a YAML file loses. read: returns the settings of a document."""
    with suppress(simple_yaml.NotRead, LookupError, TypeError):
        return losses.between(read(simple_yaml.parse(old)), read(simple_yaml.parse(new)))
    return [losses.UNREADABLE]


def _pod(pod: Any) -> dict[str, str]:
    container, *sidecars = pod["spec"]["containers"]
    flags = _flags(environment.flags_of([*container.pop("command", ()), *container.pop("args", ())]))
    return {**losses.settings({**pod["spec"], **container, "containers": sidecars, "name": ""}), **flags}


def _flags(flags: Iterable[str]) -> dict[str, str]:
    """Each admission plugin counts as a setting."""
    found: dict[str, str] = {}
    for name, equals, value in (flag.partition("=") for flag in flags):
        plugins = {f"{name}={plugin}": "on" for plugin in value.split(",")}
        found.update(plugins if name == PLUGINS else {name: found.get(name, "") + (value if equals else "true")})
    return found
