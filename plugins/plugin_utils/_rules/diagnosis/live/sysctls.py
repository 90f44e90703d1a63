# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A kernel parameter has a value with which Kubernetes cannot work, or that no healthy node has (pure).

The parameters are described in the kernel's Documentation/networking/ip-sysctl.rst.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator, Mapping
from dataclasses import replace

from .....module_utils._core.finding import some
from ..located import START
from ..model import CERTAIN, LIKELY, Cause, Node
from ..remedy import Fix, Step, inspect
from ..rules_pods import PROXY
from . import steps
from .routing import routes
from .scene import ANY, TRAFFIC, Scene

RULE = "node.sysctl"
FORWARD, BRIDGED = "net/ipv4/ip_forward", "net/bridge/bridge-nf-call-iptables"
PORTS, CONNECTIONS = "net/ipv4/ip_local_port_range", "net/netfilter/nf_conntrack_max"
DEFAULT_PORTS, MIN_PORTS, MIN_CONNECTIONS = "32768 60999", 500, 131072
# The kernel derives these from the memory or the CPUs, so only a far lower value says something.
SIZED = re.compile(r"^(fs|kernel|user|vm)/|mem(_max|_default)?$|_max(_\w+)?$|_buckets$|_entries$|somaxconn|gc_thresh")
FAR_LOWER = 16
# Load balancers have the first. The others have rules of their own, or cannot be set.
IGNORED = re.compile(
    r"ip_nonlocal_bind|/conf/[^/]+/(forwarding|promote_)|ip_forward$|_available_|_allowed_|_entries$|cpu_bitmap"
)


def values(node: Node) -> dict[str, str]:
    """By path below /proc/sys."""
    text = node.live["sysctls"]["values"] if "sysctls" in node.live else ""
    known = {name.replace(".", "/"): value for name, value in (node.facts.get("sysctls") or {}).items()}
    return dict(re.findall(r"^([^=\n]+)=(.*)$", text, re.MULTILINE)) or known


def _dotted(path: str) -> str:
    return path.translate(str.maketrans("./", "/."))


def _cause(node: Node, what: str, wanted: Mapping[str, str], kind: str, certainty: str = CERTAIN) -> Cause:
    """Sets the values, also in each file that has the wrong one."""
    current, change, lines = values(node), [], []
    edits: dict[str, list[str]] = {}
    for path, value in wanted.items():
        name = _dotted(path)
        change.append(steps.sysctl(name, old=current[path], new=value))
        lines.append(node.quote(name, f"{current[path] or 'empty'} instead of {value or 'empty'}"))
        for setting in node.live["sysctls"]["settings"] if "sysctls" in node.live else ():
            if setting["name"] in (path, name) and setting["value"] == current[path]:
                edits.setdefault(setting["path"], []).append(f"/^ *-?{steps.literal(name)} *=/s/=.*/= {value}/")
                lines.append(node.quote(setting["path"], f"sets {name} = {setting['value']}"))
    change += [steps.edit(path, *expressions) for path, expressions in edits.items()]
    text = "set it, also in the file that has it" if edits else "set it. No file in sysctl.d has the wrong value"
    rule = "pods.forwarding" if any("forward" in path for path in wanted) else RULE
    build = steps.network_fix if any(path.startswith("net/") for path in wanted) else steps.fix
    return Cause(rule, (node.host,), what, tuple(lines), build(text, change), certainty, kind)


def required(scene: Scene) -> Iterator[Cause]:
    """https://kubernetes.io/docs/setup/production-environment/container-runtimes/"""
    for node in scene.nodes:
        current = values(node)
        devices = [name for role, name in scene.roles(node).items() if role != "lo"]
        off = [path for name in devices if current.get(path := f"net/ipv4/conf/{name}/forwarding") == "0"]
        # New interfaces get the default.
        off += [path for path in ("net/ipv4/conf/default/forwarding",) if off and current.get(path) == "0"]
        if current.get(FORWARD) == "0" and node.joined:
            yield _cause(
                node, "IP forwarding is disabled, so pod traffic is dropped", {FORWARD: "1"}, "pods.forwarding"
            )
        elif off and any(":" not in cidr for cidr in scene.pod_cidrs(node)):
            what = f"IP forwarding is disabled on {off[0].split('/')[3]}, so pod traffic is dropped"
            yield _cause(node, what, dict.fromkeys(off, "1"), "live.pod_network")
        six = "net/ipv6/conf/all/forwarding"
        if current.get(six) == "0" and any(":" in cidr for cidr in scene.pod_cidrs(node)):
            yield _ipv6_forwarding(node, six)
        if "sysctls" in node.live and scene.plugin(node) and scene.seen.pods_on(node, PROXY):
            yield from _bridged(node, current)
        silent = [path for name in ("all", *devices) if current.get(path := f"net/ipv4/conf/{name}/arp_ignore") == "8"]
        if silent and scene.fails(node, *TRAFFIC) and scene.has_healthy:
            what = "the node answers no ARP requests, because arp_ignore is 8"
            yield _cause(node, what, dict.fromkeys(silent, "0"), "live.node_network", LIKELY)
        yield from _exhausted(node, current)


def _ipv6_forwarding(node: Node, path: str) -> Cause:
    """With accept_ra 1, forwarding removes the default routes that router advertisements have brought."""
    cause = _cause(node, "IPv6 forwarding is disabled, so pod traffic is dropped", {path: "1"}, "live.pod_network")
    if any(route.get("proto") == "ra" for route in routes(node)):
        text = f"set accept_ra to 2 on the uplink, or the node loses its IPv6 default route. Then set {_dotted(path)}=1"
        return replace(cause, fix=Fix(text, inspect("ip -6 route; grep . /proc/sys/net/ipv6/conf/*/accept_ra")))
    return cause


def _bridged(node: Node, current: Mapping[str, str]) -> Iterator[Cause]:
    what = "bridged traffic bypasses netfilter, so Services fail between pods on this node"
    if current.get(BRIDGED) == "0":
        yield _cause(node, what, {BRIDGED: "1"}, "live.pod_network")
    elif BRIDGED not in current:
        calls = "/proc/sys/net/bridge/bridge-nf-call-*"
        step = Step("modprobe br_netfilter", f"echo 0 | tee {calls}", f"cat {calls}")
        risk = "the firewall then also filters other bridges, such as those of virtual machines"
        fix = steps.network_fix("load it. create_cluster loads it at boot", [step], risk)
        line = node.quote("br_netfilter", "the kernel module is not loaded")
        yield Cause(RULE, (node.host,), what, (line,), fix, kind="live.pod_network")


def _exhausted(node: Node, current: Mapping[str, str]) -> Iterator[Cause]:
    first, last = map(int, (current.get(PORTS) or DEFAULT_PORTS).split())
    if last - first < MIN_PORTS:
        what = f"the node has only {last - first + 1} local ports for its connections"
        yield _cause(node, what, {PORTS: DEFAULT_PORTS}, "live.node_network", LIKELY)
    limit = int(current.get(CONNECTIONS) or 0)
    if limit and (used := node.live["sysctls"]["connections"]) >= 0.95 * limit:
        what = f"the connection tracking table is full ({used} of {limit}), so new connections are dropped"
        yield _cause(node, what, {CONNECTIONS: str(max(2 * limit, MIN_CONNECTIONS))}, "live.node_network")


def unusual(scene: Scene) -> Iterator[Cause]:
    """Any other parameter in which a failing node differs from all healthy ones."""
    if not scene.fails_anywhere(*ANY):
        return
    paths = {node.host: _comparable(scene, node) for node in scene.nodes if "sysctls" in node.live}
    sysctls = {node.host: values(node) for node in scene.nodes}
    wanted: dict[str, dict[str, str]] = {}
    for key in sorted({key for found in paths.values() for key in found}):

        def read(node: Node, key: str = key) -> str | None:
            path = paths.get(node.host, {}).get(key)
            return sysctls[node.host][path] if path else None

        for node, value, usual in scene.odd(read, *(TRAFFIC if key.startswith("net/") else (START,))):
            if re.fullmatch(r"[\w ,-]*", usual) and (not SIZED.search(key) or _far_lower(value, usual)):
                wanted.setdefault(node.host, {})[paths[node.host][key]] = usual
    for node in (node for node in scene.nodes if node.host in wanted):
        tiny = {path: value for path, value in wanted[node.host].items() if _is_tiny(path, sysctls[node.host][path])}
        names = list(map(_dotted, tiny or wanted[node.host]))
        what = f"kernel parameters differ from those of all healthy nodes: {some(names)}"
        cause = _cause(node, what, tiny or wanted[node.host], "live.node", LIKELY)
        if tiny:
            yield cause
        elif scene.explained_by(wanted):
            yield steps.unproven(cause, inspect(shlex.join(("sysctl", *names))))


def _comparable(scene: Scene, node: Node) -> dict[str, str]:
    """The path of each parameter, by a key that has an interface's role instead of its name."""
    roles = {"all": "all", "default": "default", **{name: role for role, name in scene.roles(node).items()}}
    found = {}
    for path in (path for path in values(node) if not IGNORED.search(path)):
        if not path.startswith("net/ipv4/conf/"):
            found[path] = path
        elif role := roles.get(path.split("/")[3]):
            found[f"net/ipv4/conf/{role}/{path.rpartition('/')[2]}"] = path
    return found


def _is_tiny(path: str, value: str) -> bool:
    """Whether a limit is too low for any node. Hardening turns off user namespaces on purpose."""
    least = 100 if "inotify" in path or "keys" in path else 1000
    return not path.startswith("net/") and "user_namespaces" not in path and value.isdigit() and int(value) < least


def _far_lower(value: str, usual: str) -> bool:
    pairs = zip(value.split(), usual.split())
    return any(low.isdigit() and high.isdigit() and int(low) * FAR_LOWER < int(high) for low, high in pairs)
