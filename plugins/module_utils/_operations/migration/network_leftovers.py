# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Removes what one pod network has on a node, with the steps of a reset, and leaves the other network running.

The sources of these names are in reset/ownership.py.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from pathlib import Path

from ..._core import files
from ..._core.plan import Step, refuse
from ..._core.runner import Runner
from ..._host.firewall import netlink
from ..._network.cni import bridge, policy_manifest
from ..reset import act, cilium, firewall, mounts, ownership, plan, probe
from .network_model import BRIDGE, CALICO, CILIUM, FLANNEL, INTERFACES, NETWORK_NAMES

CNI_BINARIES = ("/opt/cni/bin", "/usr/lib/cni", "/usr/libexec/cni")
FLANNEL_SUBNET = "/run/flannel/subnet.env"
NOTHING = "(?!)"


@dataclass(frozen=True)
class Traces:
    """tunnels, rules, tables, sets: regular expressions for names; rules also for the comment of a rule.

    protocol: that of its routes. unit: its systemd service.
    """

    paths: tuple[str, ...]
    binaries: tuple[str, ...] = ()
    tunnels: str = NOTHING
    rules: str = NOTHING
    tables: str = NOTHING
    sets: str = NOTHING
    protocol: str = ""
    unit: str = ""


TRACES = {
    BRIDGE: Traces((bridge.ROUTES, bridge.UNIT), protocol=str(bridge.PROTOCOL), unit=bridge.SERVICE),
    FLANNEL: Traces(
        ("/run/flannel", f"{ownership.CNI_STATE}/flannel"),
        binaries=("flannel",),
        tunnels=r"flannel[.-]",
        rules="FLANNEL-|flanneld ",
        tables=r"ip6? flannel-",
    ),
    CALICO: Traces(
        (
            "/run/calico",
            "/run/nodeagent",
            ownership.CALICO_STATE,
            "/var/log/calico",
            f"{ownership.CNI_CONFIGURATION}/calico-kubeconfig",
            "/sys/fs/bpf/calico",
        ),
        binaries=("calico", "calico-ipam"),
        tunnels=r"vxlan(-v6)?\.calico",
        rules="cali[-:]",
        tables=r"\w+ calico",
        sets="cali[46]0",
        protocol=ownership.CALICO_PROTOCOL,
    ),
    CILIUM: Traces(
        ("/run/cilium", cilium.MAPS, "/etc/sysctl.d/99-zzz-override_cilium.conf"),
        binaries=("cilium-cni",),
        tunnels="cilium_",
        rules="(OLD_)?CILIUM_|cilium(-feeder)?: ",
        sets="cilium_",
    ),
}
# The bridge of LXC begins with lxc too.
POD_INTERFACES = {**INTERFACES, CILIUM: "lxc(_health|[0-9a-f]{12})$"}
POLICIES = Traces(
    (policy_manifest.STATE, policy_manifest.MARKER),
    rules=policy_manifest.CHAINS,
    sets=policy_manifest.SETS,
)


def pod_interfaces(runner: Runner, plugin: str) -> list[str]:
    """Those from which the node receives the traffic of this network's pods."""
    return list(filter(re.compile(POD_INTERFACES[plugin]).match, probe.interfaces(runner)))


def remove_configurations(plugin: str, *, backup: bool = True, keep: str = "") -> None:
    """Its CNI configurations. keep: one that is not its own."""
    for path in probe.configurations():
        if str(path) != keep and NETWORK_NAMES.get(ownership.pod_network(files.read_text(str(path)) or "")) == plugin:
            files.remove(str(path), backup=backup)


def remove_pod_state(runner: Runner, plugin: str) -> None:
    """The bridge or the interfaces of pods that have ended, and the addresses that host-local has given them."""
    name = next(name for name, owner in NETWORK_NAMES.items() if owner == plugin)
    found = pod_interfaces(runner, plugin)
    _carry_out(
        runner, [*_steps(plan.INTERFACE, found), *_steps(plan.DELETE, [f"{ownership.CNI_STATE}/networks/{name}"])]
    )


def remove_addresses(runner: Runner, plugin: str) -> None:
    """What a network that stays has with the node's old pod CIDR.

    flanneld keeps an address outside its network on its tunnel (EnsureV4AddressOnLink in pkg/ip/iface.go). Without its
    file, no pod starts until it has written the new one.
    """
    remove_pod_state(runner, plugin)
    if plugin == FLANNEL:
        files.remove(FLANNEL_SUBNET)
        _carry_out(runner, [*_tunnels(runner, TRACES[plugin]), *_rules(runner, plugin)])


def require_removable(runner: Runner, plugin: str) -> None:
    """Raise Refusal if remove_all could cut the node off the network."""
    if plugin == CILIUM:
        refuse(tuple(cilium.refusals(map(str, probe.matching(cilium.MAPS)), has_tc=bool(runner.which("tc")))))


def remove_all(runner: Runner, plugin: str, keep: str) -> None:
    """Everything, after its pods and its agent have ended. keep: a CNI configuration that is not its own."""
    traces = TRACES[plugin]
    require_removable(runner, plugin)
    if plugin == CILIUM:
        _carry_out(runner, _steps(plan.DETACH, [plugin]))
    if traces.unit and Path(bridge.UNIT).exists():
        act.stop(runner, [Step(plan.STOP, traces.unit, "", {"enabled": True})])
    remove_configurations(plugin, keep=keep)
    remove_pod_state(runner, plugin)
    routes = [f"{to} proto {protocol}" for to, protocol in probe.routes(runner) if protocol == traces.protocol != ""]
    mounted = {path: mounts.below(probe.mounted(), path) for path in traces.paths}
    binaries = (f"{directory}/{name}" for directory in CNI_BINARIES for name in traces.binaries)
    steps = [
        *_tunnels(runner, traces),
        Step(plan.ROUTES, plugin, "", {"routes": routes}),
        *_rules(runner, plugin),
        *(Step(plan.UNMOUNT, f"{path}/*", "", {"mounts": found}) for path, found in mounted.items() if found),
        *_steps(plan.DELETE, [*traces.paths, *binaries]),
    ]
    _carry_out(runner, steps)


def remove_policy_rules(runner: Runner) -> None:
    """The rules of the collection's NetworkPolicy controller, after its pod has ended."""
    if Path(policy_manifest.MARKER).exists():
        _carry_out(runner, list(_traced_rules(runner, POLICIES, [])))
        _carry_out(runner, _steps(plan.DELETE, POLICIES.paths))


def remove_proxy_rules(runner: Runner) -> bool:
    """Those of every mode of kube-proxy, after its pod has ended. Returns whether there were any."""
    from ..rollout import proxy_node  # noqa: PLC0415 - it takes long to compile, and no other step needs it

    steps = list(proxy_node.leftovers(proxy_node.NO_MODE, probe.saved_rules(runner), netlink.tables(), ()))
    _carry_out(runner, steps)
    return bool(steps)


def _tunnels(runner: Runner, traces: Traces) -> list[Step]:
    return _steps(plan.INTERFACE, filter(re.compile(traces.tunnels).match, probe.interfaces(runner)))


def _rules(runner: Runner, plugin: str) -> Iterator[Step]:
    return _traced_rules(runner, TRACES[plugin], [name for name, owner in NETWORK_NAMES.items() if owner == plugin])


def _traced_rules(runner: Runner, traces: Traces, names: list[str]) -> Iterator[Step]:
    for program, saved in probe.saved_rules(runner).items():
        for removal in firewall.of_network(saved, re.compile(traces.rules), names):
            yield Step(plan.RULES, program, "", {"program": program, "removal": removal})
    yield from _steps(plan.TABLE, filter(re.compile(traces.tables).match, netlink.tables()))
    sets = netlink.sets() if Path("/sys/module/ip_set").exists() else ()
    yield from _steps(plan.SET, filter(re.compile(traces.sets).match, sets))


def _steps(action: str, targets: Iterable[str]) -> list[Step]:
    return [Step(action, target, "") for target in targets]


def _carry_out(runner: Runner, steps: list[Step]) -> None:
    if steps:
        act.carry_out(runner, steps)
