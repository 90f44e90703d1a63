# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The parts that every node has: renewal timer, kubelet, binaries and nginx-proxy, and containerd's settings."""

from __future__ import annotations

import operator
import re
from collections.abc import Collection
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ..._core import clock, files, paths, simple_yaml
from ..._core.errors import KubeopsError, Refusal
from ..._core.plan import Plan, Refused, Step, named_diff
from ..._core.runner import Runner
from ..._host.runtime import ownership, toml
from ..._host.runtime.files import CERTS_DIR
from ..._host.systemd import environment
from ..._host.systemd.probe import read_units
from ..._kubeadm import component, installation
from ..._kubeadm.adoption_probe import RENEWAL_TIMER
from ..reset.ownership import CNI_CONFIGURATION, LOCAL_KUBELET_UNIT
from . import kubelet, model, plan
from .model import BIN_DIR, Part, Request

KUBELET_CONFIG = f"{paths.KUBERNETES}/kubelet-config.yaml"
KUBEADM_CONFIG = f"{paths.KUBERNETES}/kubeadm-config.yaml"
NGINX = f"{paths.MANIFESTS}/nginx-proxy.yml"
HAPROXY = f"{paths.MANIFESTS}/haproxy.yml"
RUNTIME_PROXY = "/etc/systemd/system/containerd.service.d/http-proxy.conf"
# For clients that were restarted a moment ago.
CLIENTS_SECONDS = 120.0
_CREDENTIALS = re.compile(r"//[^/@\s]+@|secret|passw|token|credential|(access|api|private).?key", re.IGNORECASE)


def observe(runner: Runner) -> dict[str, Any]:
    """Kubespray's settings on this node. A part that has been taken over is None."""
    theirs, text = model.was_kubesprays(), files.read_text(KUBELET_CONFIG) or ""
    settings = {"config": text, "bound": kubelet.is_bound(_flags(), simple_yaml.scalar(text, "address"))}
    return {
        "kubespray": theirs,
        "kubelet": settings if text and Path(paths.KUBESPRAY_KUBELET_FLAGS).exists() else None,
        "runtime": _runtime() if theirs and not ownership.managed("containerd") else None,
        "kept_unit": _kept_unit() if theirs else "",
        "patches": _patches(),
        "timer": _has_timer(runner),
    }


def _patches() -> dict[str, str | None]:
    """The files in kubeadm's directory of patches, by path. One that may have credentials does not leave the node."""
    used = re.search(r"^patches:\s+directory: (\S+)", files.read_text(KUBEADM_CONFIG) or "", re.MULTILINE)
    found = (str(path) for path in Path(used[1]).glob("*") if path.is_file()) if used else ()
    texts = {path: files.read_text(path) or "" for path in sorted(found)}
    return {path: None if _CREDENTIALS.search(text) else text for path, text in texts.items()}


def _runtime() -> dict[str, Any]:
    """Credentials do not leave the node."""
    config, logins = _toml(ownership.WRITTEN["containerd"]), []
    for section in config.get("plugins", {}).values():
        registry = section.get("registry", {})
        logins += [name.rpartition("://")[2] for key in ("configs", "auths") for name in registry.pop(key, ())]
    hosts = {path.parent.name: _toml(str(path)) for path in sorted(Path(CERTS_DIR).glob("*/hosts.toml"))}
    registries = {
        name: {
            "server": found.get("server", ""),
            "mirrors": [_mirror(*mirror) for mirror in found.get("host", {}).items()],
        }
        for name, found in hosts.items()
    }
    return {"config": config, "logins": logins, "registries": registries, "proxy": Path(RUNTIME_PROXY).exists()}


def _mirror(url: str, settings: dict[str, Any]) -> dict[str, Any]:
    named = settings.get("ca", [])
    authorities = "".join(files.read_text(path) or path for path in ([named] if isinstance(named, str) else named))
    return {**settings, "url": url, "ca": authorities, **({"header": True} if "header" in settings else {})}


def _toml(path: str) -> dict[str, Any]:
    try:
        return toml.loads(files.read_text(path) or "")
    except ValueError as error:
        fix = "write each setting on one line, and each table under its own header"
        raise Refusal(f"{path} cannot be read", str(error), fix, rule="take_over.runtime") from error


def _has_timer(runner: Runner) -> bool:
    timer = read_units(runner, [RENEWAL_TIMER])[RENEWAL_TIMER]
    return bool(timer.active or timer.enabled)


def _plan_timer(request: Request) -> Plan:
    step = Step("disable", RENEWAL_TIMER, "it restarts the control plane without a quorum check")
    return Plan((step,) if _has_timer(request.runner) else ())


def _flags(path: str = paths.KUBESPRAY_KUBELET_FLAGS) -> list[str]:
    return environment.flags_in(files.read_text(path) or "")


@dataclass(frozen=True)
class _KubeletWithUnit(component.Kubelet):
    """A kubelet whose unit file may have moved."""

    def reload(self, changed: Collection[str] = ()) -> None:
        for arguments in (["daemon-reload"], ["reenable", self.name]):
            self.runner.run(["systemctl", *arguments], timeout=model.SYSTEMCTL_SECONDS)
        super().reload(changed)


def _plan_kubelet(request: Request) -> Plan:
    """The settings stay the same, so no container restarts. create_cluster then generates the configuration anew."""
    retired = model.retirement(KUBELET_CONFIG, paths.KUBESPRAY_KUBELET_FLAGS)
    config, flags = files.read_text(KUBELET_CONFIG), _flags()
    if config is None:
        return Plan(retired)
    unit = files.read_text(LOCAL_KUBELET_UNIT) or ""
    cgroups = [simple_yaml.scalar(config, name) for name in kubelet.RESERVED_CGROUPS]
    refusals = list(kubelet.kubelet_refusals(unit, flags, cgroups))
    if not Path(BIN_DIR, "kubelet").exists():
        refusals.append(Refused("take_over.variant", f"the kubelet is not in {BIN_DIR}", "", "move it there"))
    text = kubelet.flags_file(flags, _flags(paths.KUBELET_FLAGS), simple_yaml.scalar(config, "address"))
    kept = _kept_unit()
    shown = {paths.KUBELET_FLAGS: text, **({paths.KUBELET_KEPT: kept} if kept else {})}
    texts = {paths.KUBELET_CONFIG: config, **shown, **request.unit_files, LOCAL_KUBELET_UNIT: None}
    step = Step("restart", "kubelet", "it gets kubeadm's unit and files, with its current settings", texts)
    diffs = tuple(named_diff(path, files.read_text(path) or "", new) for path, new in shown.items())
    return Plan((step, *retired), tuple(refusals), diffs=diffs)


def _kept_unit() -> str:
    """An interrupted run may have replaced the unit already."""
    return kubelet.kept_unit(files.read_text(LOCAL_KUBELET_UNIT) or "") or files.read_text(paths.KUBELET_KEPT) or ""


def _move_kubelet(request: Request, planned: Plan) -> None:
    for step in (candidate for candidate in planned.steps if candidate.action != model.RETIRE):
        model.keep(LOCAL_KUBELET_UNIT)
        for path in step.data:
            Path(path).parent.mkdir(mode=0o755, parents=True, exist_ok=True)
        _KubeletWithUnit(request.runner).replace(step.data)
    unread = installation.observe(request.runner)["unread"]
    if unread:
        fix = "remove the drop-in that sets ExecStart (systemctl cat kubelet shows it), then run again"
        raise KubeopsError(f"the kubelet still does not read {' and '.join(unread)}", fix=fix)
    model.retire(request, planned)


def _plan_binaries(request: Request) -> Plan:
    """Kubespray's binaries would take precedence over those in another directory."""
    if not model.was_kubesprays() or Path(request.bin_dir).resolve() == Path(BIN_DIR).resolve():
        return Plan()
    theirs = [Path(BIN_DIR, name) for name in ("kubelet", "kubectl", "kubeadm")]
    return Plan(model.retirement(*(str(path) for path in theirs if not path.is_symlink())))


def _retire_binaries(request: Request, planned: Plan) -> None:
    missing = [step.target for step in planned.steps if not Path(request.bin_dir, Path(step.target).name).exists()]
    request.systemctl("daemon-reload")
    program = read_units(request.runner, ["kubelet"])["kubelet"].program
    if missing or Path(program).parent == Path(BIN_DIR):
        raise KubeopsError(
            f"the node still needs the binaries in {BIN_DIR}",
            seen=f"the kubelet's unit starts {program}; not in {request.bin_dir}: {', '.join(missing) or 'none'}",
            fix="reinstall the packages kubeadm, kubelet and kubectl, then run again",
        )
    component.Kubelet(request.runner).restart()
    model.retire(request, planned)


def _plan_proxy(_request: Request) -> Plan:
    evidence = "Kubespray's haproxy pod reads /etc/haproxy/haproxy.cfg, which the load balancer would replace"
    refused = Refused("take_over.variant", evidence, "", "run Kubespray with loadbalancer_apiserver_type: nginx first")
    return Plan(model.retirement(NGINX), (refused,) if Path(HAPROXY).exists() else ())


def _retire_proxy(request: Request, planned: Plan) -> None:
    def clients() -> list[str]:
        sockets = request.runner.run(["ss", "-Htnp", "state", "established"], timeout=30).stdout
        found = (str(path) for path in sorted(Path(CNI_CONFIGURATION).rglob("*")) if path.is_file())
        return plan.proxy_clients(sockets, {path: files.read_text(path) or "" for path in found}, request.api_port)

    left = clock.watch(clients, operator.not_, CLIENTS_SECONDS, 2.0)
    if left:
        raise Refusal(
            "nginx-proxy still has clients on this node, so it keeps running",
            seen=", ".join(left),
            fix=f"point them at {request.endpoint.url}, then run again",
            rule="take_over.proxy_clients",
        )
    model.retire(request, planned)


PARTS = {
    "timer": Part(_plan_timer, lambda request, _planned: request.systemctl("disable", "--now", RENEWAL_TIMER)),
    "kubelet": Part(_plan_kubelet, _move_kubelet),
    "binaries": Part(_plan_binaries, _retire_binaries),
    "proxy": Part(_plan_proxy, _retire_proxy),
}
