# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's side of a change of the pod network or of its addresses."""

from __future__ import annotations

import json
import time
from collections.abc import Callable, Collection, Iterator, Mapping
from contextlib import suppress
from functools import partial
from pathlib import Path
from typing import Any, TypedDict

from ..._core import clock, files, side_by_side
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._host import static_pods
from ..._host.runtime import cri
from ..._kube.api import object_path
from ..._kube.kubelet_api import as_kubelet
from ..._kubeadm import journal, kubelet_unit
from ..._network.cni import bridge
from ..._network.cni.node import FAMILIES
from ..reset import act as reset_act
from ..reset import ownership
from ..reset import probe as reset_probe
from . import cilium_node, network_leftovers, network_settings
from .cilium_node import LOOSE, RP_FILTER, STRICT
from .network_model import BRIDGE, CALICO, CHOICE_NAME, CILIUM, FLANNEL, NETWORK_NAMES, Move

Settings = Mapping[str, Any]

CHOICE = f"{ownership.CNI_CONFIGURATION}/{CHOICE_NAME}"
SERVICE = "kubeops-migration"
UNIT = f"/etc/systemd/system/{SERVICE}.service"
CONTROLLER_MANAGER = "kube-controller-manager"
MANIFEST = str(static_pods.manifest(CONTROLLER_MANAGER))
AGENTS = {FLANNEL: "kube-flannel", CALICO: "calico-node", CILIUM: "cilium-agent"}
PROXY_CHAIN = "KUBE-POSTROUTING"
CONFIGURATION_SECONDS = 300.0
# The node pulls the agent's image in this time.
CILIUM_SECONDS = 600.0
GRACE_SECONDS = 10
# For the EndpointSlice controller, and for kube-proxy's minSyncPeriod of one second.
WITHDRAW_SECONDS = 3
LOCK_SECONDS = 300.0


class State(TypedDict):
    """active: the pod network of new pods, or the path of another CNI configuration.

    routes: the destinations that belong to no pod network, each with its interface.
    editable: whether the manifest of the controller manager can be edited, if the node has one.
    iptables: whether it is installed. The kubelet's package only recommends it.
    """

    active: str
    routes: dict[str, str]
    editable: bool
    iptables: bool


def observe(runner: Runner, _settings: Settings) -> State:
    """Read the node's CNI configuration and routes."""
    manifest = files.read_text(MANIFEST)
    shown = (runner.run(["ip", "-json", family, "route", "show", "table", "all"], check=False) for family in FAMILIES)
    return {
        "active": next((_plugin(path) or str(path) for path in reset_probe.configurations()), ""),
        "routes": other_routes([route for result in shown for route in json.loads(result.stdout.strip() or "[]")]),
        "editable": manifest is None or network_settings.is_editable(manifest),
        "iptables": bool(runner.which("iptables")),
    }


def other_routes(shown: list[Mapping[str, Any]]) -> dict[str, str]:
    """Of what `ip -json route` shows, the routes that neither a pod network nor kube-proxy has set (pure)."""
    return {
        route["dst"]: route.get("dev") or route.get("type", "")
        for route in shown
        if route["dst"] != "default" and route.get("table") != "local"
        if str(route.get("protocol")) not in (*ownership.ROUTE_PROTOCOLS, "bird")
        if not _is_for_pods(route.get("dev", ""))
    }


def _is_for_pods(interface: str) -> bool:
    own = (ownership.FLANNEL_BRIDGE, ownership.IPIP_TUNNEL)
    return ownership.is_interface(interface) or interface in own or interface.startswith("cali")


def _plugin(path: Path) -> str:
    return NETWORK_NAMES.get(ownership.pod_network(files.read_text(str(path)) or ""), "")


def _configuration(plugin: str) -> str:
    """The CNI configuration that this pod network has written; empty without one."""
    own = (path for path in reset_probe.configurations() if str(path) != CHOICE and _plugin(path) == plugin)
    return next((files.read_text(str(path)) or "" for path in own), "")


def prepare(runner: Runner, settings: Settings) -> bool:
    """Keep the node's pods in their network when a second one is deployed, and let them talk to those of the other."""
    move, changed = Move.of(settings), False
    if move.replaces_plugin and not Path(CHOICE).exists():
        files.write_atomic(CHOICE, _required_configuration(move.entry["old"]["plugin"], 0))
        changed = True
    if not Path(UNIT).exists():
        files.write_atomic(UNIT, unit(dict(_commands(runner, move))))
        changed = True
    runner.run(["systemctl", "enable", "--now", SERVICE])
    return changed


def unit(commands: Mapping[str, str]) -> str:
    """A service that outlives reboots (pure). commands: each with the one that reverts it."""
    lines = "".join(f"ExecStart={start}\nExecStop=-{stop}\n" for start, stop in commands.items())
    return (
        "# Managed by kubeops.cluster: migrate_cluster removes it at its end.\n"
        "[Unit]\nDescription=Traffic between the pods of a cluster that is being migrated\n"
        "After=systemd-sysctl.service firewalld.service ufw.service\nBefore=kubelet.service\n\n"
        f"[Service]\nType=oneshot\nRemainAfterExit=yes\n{lines or 'ExecStart=/bin/true' + chr(10)}\n"
        "[Install]\nWantedBy=multi-user.target\n"
    )


def _commands(runner: Runner, move: Move) -> Iterator[tuple[str, str]]:
    """A pod network masquerades what leaves the range that it knows, and NetworkPolicies need the pods' addresses.

    kube-proxy and the plugin portmap mark what they have to masquerade, in the lower 16 bits. In the IPVS mode, a pod's
    requests to itself have no mark (KUBE-LOOP-BACK in pkg/proxy/ipvs/proxier.go), so kube-proxy's chain comes first.
    """
    targets = ["ACCEPT", *([PROXY_CHAIN] if "kube-ipvs0" in reset_probe.interfaces(runner) else ())]
    for source, destination in ((subnet, other) for subnet in move.subnets for other in move.subnets):
        program = "ip6tables" if ":" in source else "iptables"
        if (":" in source) == (":" in destination):
            nat = f"{runner.which(program) or program} --wait -t nat"
            for target in targets:
                if target == PROXY_CHAIN:  # after a boot, it does not exist yet
                    yield f"-{nat} -N {target}", "/bin/true"
                rule = f"POSTROUTING -s {source} -d {destination} -m mark --mark 0/0xffff -j {target}"
                yield f"{nat} -I {rule}", f"{nat} -D {rule}"
    if move.has_cilium:
        yield from cilium_node.commands(runner, move.entry["old"])
        return
    # A request may arrive through one network, and its reply leave through the other. The kernel uses the higher of
    # the values for all and for the interface: Documentation/networking/ip-sysctl.rst.
    modes = {path.parent.name: (files.read_text(str(path)) or "").strip() for path in RP_FILTER.glob("*/rp_filter")}
    if move.replaces_plugin and STRICT in modes.values() and modes["all"] != LOOSE:
        write = f"/bin/sh -c 'echo {{}} > {RP_FILTER}/all/rp_filter'"
        yield write.format(LOOSE), write.format(modes["all"])


def _required_configuration(plugin: str, seconds: float) -> str:
    found = clock.watch(partial(_configuration, plugin), bool, seconds, 0.5)
    if not found:
        raise KubeopsError(
            f"{plugin} has written no CNI configuration to {ownership.CNI_CONFIGURATION}",
            fix="check its pod on this node with kubectl describe, then run migrate_cluster again",
        )
    return found


def leave(runner: Runner, settings: Settings) -> bool:
    """Stop the kubelet of a drained node, and the pods that are left in the pod network, such as those of DaemonSets.

    The container runtime releases a pod's address with the configuration that is active at that moment
    (teardownPodNetwork in containerd's internal/cri/server/sandbox_stop.go), so this comes before any other change.
    With new addresses, the network's agent stops too, because it reads them only when it starts. On the way back from
    Cilium, both agents stop: flanneld sets the routes that Cilium has replaced when it starts again.
    """
    move = Move.of(settings)
    if move.replaces_plugin:
        network_leftovers.require_removable(runner, move.unwanted["plugin"])
    cilium_node.show_configurations()
    if move.replaces_plugin and move.plugin != CILIUM:
        _required_configuration(move.plugin, CONFIGURATION_SECONDS)
    stopping = [] if move.replaces_plugin else [move.plugin]
    stopping += [CILIUM, move.plugin] if move.has_cilium else []
    stop_pods(runner, [AGENTS[plugin] for plugin in stopping if plugin in AGENTS], any_plugin=move.replaces_plugin)
    return True


def stop_pods(runner: Runner, agent_names: Collection[str], *, any_plugin: bool) -> None:
    """Stop the kubelet, the pods in the pod network, and then these containers.

    any_plugin: a stand-in may release the pods' addresses if the active plugin fails.
    """
    with journal.exclusive(LOCK_SECONDS):
        kubelet_unit.stop(runner)
        runtime = cri.local()
        own = [
            sandbox for sandbox in runtime.sandboxes() if sandbox.ready and not runtime.uses_host_network(sandbox.id)
        ]
        pods = {(sandbox.namespace, sandbox.name) for sandbox in own}
        running = [container for container in runtime.containers() if container.running]
        ending = [container for container in running if (container.namespace, container.pod) in pods]
        agents = [container for container in running if container.name in agent_names]
        _withdraw({*pods, *((container.namespace, container.pod) for container in agents)})
        # Errors do not matter here, because stopping a sandbox kills what is left in it.
        side_by_side.read(
            {container.id: partial(runtime.stop_container, container.id, GRACE_SECONDS) for container in ending}
        )
        for sandbox in own:
            _stop_sandbox(runtime, sandbox.id, any_plugin=any_plugin)
        for container in agents:
            runtime.stop_container(container.id, GRACE_SECONDS)


def _withdraw(pods: Collection[tuple[str, str]]) -> None:
    """Report these pods as not ready, so that no Service sends them requests. The kubelet corrects that later."""
    condition = {"type": "Ready", "status": "False", "reason": "Migration"}
    with suppress(KubeopsError), as_kubelet() as api:  # the change must also work on a node that is broken
        for namespace, name in pods:
            api.patch(f"{object_path('pods', name, namespace)}/status", {"status": {"conditions": [condition]}})
    time.sleep(WITHDRAW_SECONDS if pods else 0)


def _stop_sandbox(runtime: cri.Client, sandbox: str, *, any_plugin: bool) -> None:
    """The way back must not need the plugin that is broken."""
    try:
        runtime.stop_sandbox(sandbox)
    except KubeopsError:
        if not any_plugin:
            raise
        files.write_atomic(CHOICE, reset_act.STAND_IN_TEXT)
        clock.watch(partial(runtime.stop_sandbox, sandbox), lambda _done: True, reset_act.NETWORK_SECONDS)


def join(runner: Runner, settings: Settings) -> bool:
    """Give the node the wanted network, and start its kubelet, which starts the pods again."""
    move = Move.of(settings)
    with journal.exclusive(LOCK_SECONDS):
        if move.plugin == CILIUM:
            network_leftovers.remove_pod_state(runner, move.unwanted["plugin"])
            network_leftovers.remove_configurations(CILIUM, backup=False)
            files.write_atomic(CHOICE, start_with_cilium(runner))
            return True
        if move.has_cilium:  # its route to the node's pod CIDR would hide that of flannel's bridge
            network_leftovers.remove_all(runner, CILIUM, keep=CHOICE)
            cilium_node.restore_rp_filter(runner)
        if move.replaces_plugin:
            network_leftovers.remove_pod_state(runner, move.unwanted["plugin"])
            files.write_atomic(CHOICE, _required_configuration(move.plugin, 0))
        else:
            network_leftovers.remove_addresses(runner, move.plugin)
            if move.plugin == BRIDGE and (ranges := move.ranges(settings["node"])):
                _renumber_bridge(ranges, settings["node"])
        kubelet_unit.start(runner)
    return True


def start_with_cilium(runner: Runner) -> str:
    """Start the kubelet, and return the CNI configuration that Cilium's agent writes when it starts."""
    cilium_node.hide_configurations()
    kubelet_unit.start(runner)
    found = _required_configuration(CILIUM, CILIUM_SECONDS)
    cilium_node.show_configurations()
    return found


def _renumber_bridge(ranges: list[str], name: str) -> None:
    current = json.loads(files.read_text(bridge.CONFLIST) or "{}").get("plugins", [{}])[0]
    files.write_atomic(bridge.CONFLIST, bridge.conflist(bridge.Node(name, (), tuple(ranges)), current.get("mtu", 0)))


def require_switched(runner: Runner, settings: Settings) -> bool:
    """Raise KubeopsError if pods have started in the old network: cri-dockerd reads a new configuration late."""
    move = Move.of(settings)
    if move.replaces_plugin and (found := network_leftovers.pod_interfaces(runner, move.unwanted["plugin"])):
        raise KubeopsError(
            f"pods on this node still use {move.unwanted['plugin']}",
            f"it has the interface {found[0]}",
            "run migrate_cluster again, which restarts them",
        )
    return False


def controller_manager(runner: Runner, settings: Settings) -> bool:
    """Give this node's controller manager the flags for the time of the migration, or the final ones."""
    from ..._kubeadm import component  # noqa: PLC0415 - it takes long to compile, and no other step needs it

    with journal.exclusive(LOCK_SECONDS):
        old = files.read_text(MANIFEST) or ""
        new = network_settings.controller_manager(old, Move.of(settings), final=settings["final"])
        if new != old:
            component.StaticPod(runner, CONTROLLER_MANAGER).replace({MANIFEST: new})
    return new != old


def clean(runner: Runner, settings: Settings) -> bool:
    """Remove the old pod network, whose agent has ended, and what prepare has added."""
    move, changed = Move.of(settings), Path(UNIT).exists()
    if move.replaces_plugin:
        network_leftovers.remove_all(runner, move.unwanted["plugin"], keep=CHOICE)
        if move.plugin in (CALICO, CILIUM):
            network_leftovers.remove_policy_rules(runner)
        files.remove(CHOICE)
        cilium_node.remove_excluded(move.unwanted["plugin"])
    if changed:
        runner.run(["systemctl", "disable", "--now", SERVICE])
        files.remove(UNIT)
        runner.run(["systemctl", "daemon-reload"])
    return changed


STEPS: dict[str, Callable[[Runner, Settings], bool]] = {
    "prepare_network": prepare,
    "leave_network": leave,
    "join_network": join,
    "require_network": require_switched,
    "controller_manager": controller_manager,
    "clean_network": clean,
}
