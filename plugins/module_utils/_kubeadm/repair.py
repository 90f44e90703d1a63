# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restores what a working control plane is missing, without removing it from its cluster.

https://kubernetes.io/docs/reference/setup-tools/kubeadm/kubeadm-init-phase/
"""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

from .._core import clock, paths
from .._core.errors import KubeopsError
from .._core.plan import Plan, Refused, Step
from .._core.runner import Runner
from .._kube.api import admin, object_path
from . import command, config, kubelet_unit, probe, state

if TYPE_CHECKING:
    from .._core.node_model import Kubernetes

KUBECONFIG = "kubeconfig"
REGISTER = "register"
MARK = "mark"

PHASE_SECONDS = 120.0
REGISTER_SECONDS = 60.0
FORBIDDEN = 403


def plan(observed: Kubernetes, node_name: str, *, can_sign: bool) -> Plan:
    """Return the steps (pure). can_sign: this node has the key of the cluster's CA."""
    markers = observed["markers"]
    if observed["role"] != state.CONTROL_PLANE or observed["state"] != state.COMPLETE or not state.works(markers):
        return Plan()
    kubeconfigs = {"admin": markers["admin_conf"], "kubelet": markers["kubelet_conf"]}
    lost = [name for name, exists in kubeconfigs.items() if not exists]
    if lost and not can_sign:
        return Plan(refusals=(_cannot_sign(lost),))
    steps = [
        Step(
            KUBECONFIG,
            f"{paths.KUBERNETES}/{name}.conf",
            "the file is missing on a working control plane",
            {"name": name},
        )
        for name in lost
    ]
    if markers["node_registered"] is False:
        steps.append(Step(REGISTER, node_name, "the cluster has no Node with this name"))
    if markers["node_registered"] is False or markers["control_plane_label"] is False:
        steps.append(Step(MARK, node_name, "the Node lacks the control plane label"))
    return Plan(tuple(steps), (), {"lacks": list(observed["evidence"])}, {"lacks": []})


def _cannot_sign(lost: Sequence[str]) -> Refused:
    names = ", ".join(f"{paths.KUBERNETES}/{name}.conf" for name in lost)
    phases = " and ".join(f"kubeadm init phase kubeconfig {name}" for name in lost)
    return Refused(
        "kubeconfig_missing",
        f"{names} is missing on a working control plane, and cannot be regenerated without {paths.CA_KEY}",
        "",
        f"restore the file, or put the CA key in place temporarily and run {phases}; do not reset the node",
    )


def act(runner: Runner, planned: Plan, documents: Sequence[config.Document]) -> None:
    """Carry out the steps in their order."""
    with command.config_file(config.dump(documents)) as path:
        for step in planned.steps:
            if step.action == KUBECONFIG:
                _make_kubeconfig(runner, step.data["name"], path)
            elif step.action == REGISTER:
                _register(runner, step.target)
            else:
                _phase(runner, "mark-control-plane", path)


def _make_kubeconfig(runner: Runner, name: str, path: str) -> None:
    _phase(runner, "kubeconfig", name, path)
    if name == "kubelet":
        kubelet_unit.restart(runner)
    elif not _may_administrate():
        # The group of admin.conf gets its permissions from a binding, which kubeadm recreates with super-admin.conf.
        # https://github.com/kubernetes/kubernetes/blob/v1.36.0/cmd/kubeadm/app/phases/kubeconfig/kubeconfig.go
        _phase(runner, "kubeconfig", "super-admin", path)
        _phase(runner, "mark-control-plane", path)


def _may_administrate() -> bool:
    try:
        with admin() as api:
            api.get(object_path("nodes", ""))
    except KubeopsError as error:
        if error.details.get("status") == FORBIDDEN:
            return False
        raise
    return True


def _register(runner: Runner, name: str) -> None:
    """A kubelet registers its Node when it starts, but not again after the Node is deleted."""
    kubelet_unit.restart(runner)
    with admin() as api:
        if not clock.until(lambda: api.get(object_path("nodes", name)) is not None, REGISTER_SECONDS):
            raise KubeopsError(
                f"the kubelet did not register its Node {name} within {REGISTER_SECONDS:g} s",
                seen="this node's API server has no such Node",
                fix="check journalctl -u kubelet on this node, then run again",
            )


def _phase(runner: Runner, *words: str) -> None:
    """Run a phase of kubeadm init; the last word is the configuration."""
    command.run(runner, ["init", "phase", *words[:-1], "--config", words[-1]], PHASE_SECONDS)


def observe(runner: Runner, node_name: str) -> Plan:
    """Probe this node, and plan."""
    return plan(probe.probe_kubernetes(runner), node_name, can_sign=Path(paths.CA_KEY).exists())
