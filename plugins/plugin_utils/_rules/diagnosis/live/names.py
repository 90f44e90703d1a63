# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The host has another name than its Node, or resolves names differently than the other nodes (pure)."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator

from ..located import API, DNS, START
from ..model import ENDPOINT, LIKELY, Cause, Node
from ..remedy import Step, inspect, kubectl
from . import steps
from .scene import Scene

HOSTS, HOSTNAME = "/etc/hosts", "/etc/hostname"


def hostname(scene: Scene) -> Iterator[Cause]:
    """A kubelet takes its Node's name from the host when it starts, and may only act as the Node in its certificate."""
    for node in (node for node in scene.nodes if "names" in node.live):
        names, certified = node.live["names"], node.kubernetes.get("node_name")
        # With --hostname-override, the flags are compared instead.
        if certified != node.name or not certified != names["node_name"] == names["hostname"].lower():
            continue
        change = [steps.swap("hostname {}", old=names["hostname"], new=node.name)]
        if names["static_hostname"].lower() != node.name:
            change.append(steps.swap(f"echo {{}} > {HOSTNAME}", old=names["static_hostname"], new=node.name))
        text = "restore the name. If cloud-init or DHCP has changed it, turn that off"
        risk = "to rename a node, remove it and add it again. This restarts the kubelet"
        fix = steps.fix(text, [*change, Step("systemctl restart kubelet")], risk)
        lines = (node.quote("host name", names["hostname"]), node.quote("kubelet's certificate", f"for {certified}"))
        what = f"the host name is {names['hostname']}, but its Node and its kubelet's certificate are named {node.name}"
        yield Cause("node.name", (node.host,), what, lines, fix, kind="live.name")


def hosts_file(scene: Scene) -> Iterator[Cause]:
    """The runtime copies /etc/hosts for each pod, and components reach the endpoint and each other by its names."""
    for node in (node for node in scene.nodes if "names" in node.live and node.live["names"]["hosts"] is None):
        create = Step(f"(echo 127.0.0.1 localhost; echo ::1 localhost) > {HOSTS} && chmod 644 {HOSTS}", f"rm {HOSTS}")
        fix = steps.fix("create it, then add your own entries again", [create], risk="")
        line = node.quote(HOSTS, "does not exist")
        yield Cause("node.hosts", (node.host,), f"{HOSTS} is missing", (line,), fix, LIKELY, "live.node")
    for name in filter(re.compile(r"[\w.-]+").fullmatch, ("localhost", scene.seen.endpoint.rpartition(":")[0])):

        def first(node: Node, name: str = name) -> str | None:
            found = node.live["names"]["hosts"] if "names" in node.live else None
            return (
                None
                if found is None
                else next(iter(sorted(found.get(name, ()), key=lambda address: ":" in address)), "")
            )

        for node, own, usual in scene.odd(first, API, START):
            if not re.fullmatch(r"[\da-fA-F.:]*", usual):
                continue
            added = [f"{usual} {name}"] if usual else []
            change = [steps.edit(HOSTS, rf"/^[^#]/s/\s{steps.literal(name)}(\s|$)/\1/", added=added)]
            what = f"{HOSTS} gives {name} the address {own}" if own else f"{HOSTS} has no entry for {name}"
            line = node.quote(HOSTS, f"{name}: {own or 'no entry'}; healthy nodes have {usual or 'no entry'}")
            fix = steps.network_fix("make it the same as on the other nodes", change)
            kind = "live.difference" if name == "localhost" else "live.node_network"
            cause = Cause("node.hosts", (node.host,), what, (line,), fix, LIKELY, kind)
            proven = not own.startswith(("127.", "::1")) if name == "localhost" else scene.cut(node, ENDPOINT)
            yield cause if proven else steps.unproven(cause, inspect(f"cat {HOSTS}"))


def resolver(scene: Scene) -> Iterator[Cause]:
    """CoreDNS forwards to the nameservers that its node had when its pod started."""

    def servers(node: Node) -> tuple[str, ...] | None:
        found = node.network.get("nameservers")
        return None if found is None or node.network.get("lost_resolver") else tuple(found)

    for node, own, usual in scene.odd(servers, DNS, START):
        path = node.live["names"]["resolver"] if "names" in node.live else ""
        unready = [pod for pod in scene.seen.pods_on(node, "kube-dns") if not pod["ready"]]
        if not (usual and path.startswith("/etc/") and (unready or scene.fails(node, DNS))):
            continue
        step = steps.edit(path, added=[f"nameserver {server}" for server in usual])
        then = kubectl(*(f"-n {pod['namespace']} delete pod {pod['name']}" for pod in unready)) if unready else None
        text = "use the nameservers of the other nodes. If a network manager writes the file, correct its settings"
        fix = steps.network_fix(text, [step], then=then)
        line = node.quote(path, f"{', '.join(own) or 'no nameserver'}; healthy nodes have {', '.join(usual)}")
        what = "the node has other nameservers than all healthy nodes"
        cause = Cause("dns.resolver", (node.host,), what, (line,), fix, LIKELY, "live.dns")
        # The host may need its own nameservers, and no test asks them.
        yield cause if unready and not own else steps.unproven(cause, inspect(f"cat {shlex.quote(path)}"))
