# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node lacks something that Cilium's agent has to set up: its tunnel, its CNI plugin, or its Services (pure)."""

from __future__ import annotations

import re
import shlex
from collections.abc import Iterator
from pathlib import PurePosixPath

from .....module_utils._health.diagnosis.cilium.model import AGENT, CONTAINER
from .....module_utils._health.verify.paths import NEW_SERVICE
from .....module_utils._operations.repair.model import NETWORK
from ..effects import CILIUM_AGENT, CILIUM_SANDBOX
from ..known_errors import CNI_FILES
from ..live import steps, sysctls
from ..live.scene import TRAFFIC, Scene, links
from ..model import LIKELY, Cause, Evidence
from ..remedy import Fix, Step, container_log, inspect
from .agents import VALUES

TUNNEL, PLUGIN = "cilium_vxlan", "cilium-cni"
SYSCTL_FILE = "99-zzz-override_cilium.conf"
_FILTERED = re.compile(r"net/ipv4/conf/(all|lxc[^/]*|cilium_[^/]*)/rp_filter$")
# A hash map is full: E2BIG in bpf(2). Cilium's pkg/loadbalancer/reconciler/bpf_reconciler.go explains it for Services.
_FULL_MAP = re.compile(r"LB bpf map|cilium_lb[46]_.*(argument list too long|key too big for map|no space left)")


def tunnel(seen: Evidence) -> Iterator[Cause]:
    """Cilium's device takes every VNI, so it cannot share its UDP port with another VXLAN device that is up."""
    for node in seen.reachable:
        own = links(node).get(TUNNEL)
        if not own or "UP" in own["flags"] or not seen.pods_on(node, AGENT):
            continue
        port = own["tunnel"].rpartition(" ")[2]
        for name, link in links(node).items():
            if "UP" in link["flags"] and link["tunnel"].endswith(f" {port}"):
                what = f"Cilium's tunnel is down, because the VXLAN device {name} has its UDP port {port}"
                lines = (node.quote(name, link["tunnel"]), node.search(CONTAINER, "address already in use"))
                text = f"delete {name} if nothing uses it any more. Otherwise set tunnelPort in {VALUES} to a free port"
                fix = Fix(text, inspect(f"ip -details address show dev {shlex.quote(name)}; ip route show table all"))
                yield Cause("cilium.tunnel", (node.host,), what, lines, fix, kind=CILIUM_AGENT)


def reverse_path_filter(seen: Evidence) -> Iterator[Cause]:
    """Pods have no routes through their own devices, so Cilium turns it off (its tools/sysctlfix/main.go).

    The kernel uses the higher of a device's value and that of `all`.
    """
    scene = Scene(seen)
    for node in (node for node in scene.nodes if seen.pods_on(node, AGENT) and "sysctls" in node.live):
        on = {path: value for path, value in sysctls.values(node).items() if _FILTERED.match(path) and value != "0"}
        unready = [pod for pod in seen.pods_on(node, "kube-dns") if not pod["ready"]]
        if not on or not (unready or scene.fails(node, *TRAFFIC)):
            continue
        old = {re.sub(r"/(lxc|cilium_)[^/]*/", r"/\1*/", path): value for path, value in on.items()}
        change = [
            Step(f"echo 0 | tee /proc/sys/{path}", f"echo {value} | tee /proc/sys/{path}", f"cat /proc/sys/{path}")
            for path, value in sorted(old.items())
        ]
        files = [
            setting
            for setting in node.live["sysctls"]["settings"]
            if re.fullmatch(r"net.ipv4.conf.(all|\*).rp_filter", setting["name"]) and setting["value"] != "0"
            if PurePosixPath(setting["path"]).name > SYSCTL_FILE
        ]
        lines = [node.quote(path, f"{value} instead of 0") for path, value in sorted(old.items())]
        lines += [node.quote(setting["path"], f"sets {setting['name']} = {setting['value']}") for setting in files]
        text = "turn it off for Cilium's devices, as Cilium does"
        text += f". Also give that file a name that sorts before Cilium's {SYSCTL_FILE}" if files else ""
        what = "the reverse path filter drops the packets of Cilium's pods"
        fix = steps.network_fix(text, change)
        yield Cause("cilium.rp_filter", (node.host,), what, tuple(lines), fix, LIKELY, "live.pod_network")


def plugin(seen: Evidence) -> Iterator[Cause]:
    """Only the agent's init container install-cni-binaries writes the file."""
    for node in seen.reachable:
        problem = (node.survey.get("failing") or {}).get(NETWORK, "")
        # The runtime may have a directory of its own.
        if problem.endswith(f" {PLUGIN}") and seen.pods_on(node, AGENT) and node.name not in seen.pod_test.nodes:
            what = f"new pods cannot start, because Cilium's CNI plugin {PLUGIN} is missing"
            fix = Fix("delete the node's Cilium pod. The new one installs the plugin again", CNI_FILES)
            lines = (node.quote("CNI plugins", problem), node.search("kubelet", "failed to find plugin"))
            yield Cause("cilium.plugin", (node.host,), what, lines, fix, LIKELY, CILIUM_SANDBOX)


def services(seen: Evidence) -> Iterator[Cause]:
    """Existing Services keep working. Larger maps start empty, which ends connections, so that is left to the user."""
    text = (
        f"delete Services or endpoints that you do not need, or raise bpf.lbMapMax in {VALUES}. A new size ends the "
        "open connections to Services"
    )
    for node in (node for node in seen.reachable if not seen.path_works(node.host, NEW_SERVICE)):
        if line := next(filter(_FULL_MAP.search, reversed(node.log(CONTAINER))), ""):
            what = "new Services and endpoints do not work, because Cilium's maps for them are full (bpf-lb-map-max)"
            lines = (node.quote(f"{CONTAINER} log", line),)
            fix = Fix(text, container_log(CONTAINER))
            yield Cause("cilium.services", (node.host,), what, lines, fix, LIKELY, "live.services")
