# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""This node's kubeconfigs, and the components that read them."""

from __future__ import annotations

import operator
from pathlib import Path

from ..._core import clock, files, http, paths
from ..._core.errors import KubeopsError, Refusal
from ..._core.plan import Plan
from ..._core.runner import Runner
from ..._host.systemd.probe import read_units
from ..._kube import api, kubeconfig
from ..._kubeadm import component, kubelet_server
from . import plan

COMPONENTS = {"controller-manager": "kube-controller-manager", "scheduler": "kube-scheduler"}
# A kubelet that joins writes its kubeconfig some seconds after its start.
JOINING_SECONDS = 300.0
TIMEOUT_SECONDS = 10.0
# keepalived takes a new virtual address only after it has listened for another holder.
REACHED_SECONDS = 60.0


def observe(runner: Runner, wanted: plan.Wanted) -> Plan:
    """Read the kubeconfigs, and plan."""
    texts = {name: files.read_text(_path(name)) for name in plan.KUBECONFIGS}
    servers = {name: kubeconfig.server(text) for name, text in texts.items() if text}
    return plan.node(wanted, plan.Node(servers, api.own_url(), _kubelet_behind(runner)))


def require_reached(wanted: plan.Wanted) -> None:
    """Raise Refusal unless this node reaches its cluster's API server at the endpoint."""
    failure = clock.watch(lambda: _why_not_reached(wanted), operator.not_, REACHED_SECONDS)
    if failure:
        raise Refusal(
            f"this node cannot reach its cluster's API server at {wanted.endpoint}, so no client was moved",
            seen=failure,
            fix="check that the name resolves on all nodes, that the load balancer forwards to the API servers, and "
            "that no firewall blocks it; then run again",
            rule="endpoint.unreachable",
        )


def _why_not_reached(wanted: plan.Wanted) -> str:
    """Any response is enough: the server has shown a certificate from this cluster that names the endpoint."""
    try:
        http.request(f"{wanted.url}/readyz", ca_file=paths.CA_CERT, timeout=TIMEOUT_SECONDS)
    except KubeopsError as error:
        return error.seen or error.what
    return ""


def act(runner: Runner, planned: Plan, wanted: plan.Wanted) -> None:
    """Change one file after the other, and restart what reads it."""
    for step in planned.steps:
        name, url = step.data.get("name", plan.KUBELET), step.data.get("url", wanted.url)
        if name == plan.KUBELET:
            kubelet_server.move(runner, url)
        elif name in COMPONENTS:
            component.StaticPod(runner, COMPONENTS[name]).replace({_path(name): _moved(name, url)})
        else:
            files.write_atomic(_path(name), _moved(name, url), mode=0o600, backup=True)


def _moved(name: str, url: str) -> str:
    return kubeconfig.with_server(files.read_text(_path(name)) or "", url)


def _path(name: str) -> str:
    return f"{paths.KUBERNETES}/{name}.conf"


def _kubelet_behind(runner: Runner) -> bool:
    """A run may have been killed between writing the kubelet's file and restarting it."""
    file = Path(paths.KUBELET_CONF)
    started = read_units(runner, [plan.KUBELET])[plan.KUBELET].started_at
    return file.exists() and bool(started) and file.stat().st_mtime > started + JOINING_SECONDS
