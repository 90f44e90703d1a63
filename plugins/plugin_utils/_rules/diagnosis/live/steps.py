# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds a fix from shell commands, each with the command that takes it back (pure)."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Sequence
from dataclasses import replace

from .....module_utils._core import paths
from ..model import POSSIBLE, UNPROVEN, Cause, Evidence, Node
from ..remedy import FIREWALL, Command, Fix, Step, kubectl, shell

ON_PURPOSE = "someone may have set it on purpose"
AT_BOOT = "If a script or the network configuration has set it, correct that too"
KEPT = f"{paths.BACKUPS}/live"


def swap(template: str, *words: object, old: object, new: object) -> Step:
    """Set a value. The template has a {} for each word, and a last one for the value."""
    command, undo = (template.format(*(shlex.quote(str(word)) for word in (*words, value))) for value in (new, old))
    return Step(command, undo)


def sysctl(name: str, *, old: str, new: str) -> Step:
    """Set a kernel parameter."""
    return replace(swap("sysctl -w {}={}", name, old=old, new=new), shows=shlex.join(("sysctl", name)))


def link(name: str, *setting: str, old: object, new: object) -> Step:
    """Change a setting of an interface."""
    step = swap(" ".join(("ip link set dev {}", *setting, "{}")), name, old=old, new=new)
    tool = "bridge -details" if "bridge_slave" in setting else "ip"
    return replace(step, shows=f"{tool} link show dev {shlex.quote(name)}")


def addition(tool: str, words: Sequence[str], shows: str) -> Step:
    """Add an entry with a tool of iproute2."""
    return Step(f"{tool} add {shlex.join(words)}", f"{tool} del {shlex.join(words)}", shows)


def address(cidr: str, device: str) -> Step:
    """Add an address. Without -brief, ip also prints a lifetime, which changes by itself."""
    shows = f"ip -brief address show {shlex.join(('dev', device, 'to', cidr.partition('/')[0]))}"
    return addition("ip address", (cidr, "dev", device), shows)


def route(to: str, words: Sequence[str]) -> Step:
    """Add a route to this network."""
    tool = f"ip -{6 if ':' in to else 4} route"
    return addition(tool, words, f"{tool} show table all exact {shlex.quote(to)}")


def edit(path: str, *expressions: str, added: Sequence[str] = ()) -> Step:
    """Keep a copy of a file, change it with sed, and add lines. Its last line may lack its line break."""
    file, kept, script = shlex.quote(path), shlex.quote(KEPT + path), shlex.quote("; ".join(expressions))
    echoes = "; ".join(shlex.join(("echo", *line.split())) for line in ("", *added))
    commands = [f"install -D -m 600 --backup=numbered {file} {kept}"]
    commands += [f"sed -i -E --follow-symlinks {script} {file}"] if expressions else []
    commands += [f"({echoes}) >> {file}"] if added else []
    return Step(" && ".join(commands), f"cp {kept} {file}", f"cat {file}")


def literal(text: str) -> str:
    """A regular expression of sed for this text."""
    return "".join(char if char.isalnum() or char in "_-=:," else "." for char in text)


def fix(text: str, steps: Iterable[Step], risk: str = ON_PURPOSE, then: Command | None = None) -> Fix:
    """The undo runs in the opposite order."""
    every = list(dict.fromkeys(steps))
    undo = " && ".join(step.undo for step in reversed(every) if step.undo)
    return Fix(
        text,
        shell(" && ".join(step.command for step in every if step.command)),
        then,
        risk,
        shell(undo) if undo else None,
    )


def network_fix(text: str, steps: Iterable[Step], risk: str = ON_PURPOSE, then: Command | None = None) -> Fix:
    """A fix that undoes itself unless SSH and the node's peers still respond."""
    every = tuple(dict.fromkeys(steps))
    guarded = replace(shell(" && ".join(step.command for step in every)), steps=every)
    return replace(fix(text, every, risk, then), command=guarded)


def unproven(cause: Cause, shown: Command = FIREWALL) -> Cause:
    """The finding as a hint, with a command that only reads."""
    text = "find out what it is for before you change it. Nothing proves that it causes a failure, or that it is unused"
    return replace(cause, fix=Fix(text, shown), certainty=POSSIBLE, kind=UNPROVEN)


def restart(seen: Evidence, node: Node, app: str) -> Command | None:
    """Replace a DaemonSet's pod on the node; None if it has none that is ready."""
    pods = [pod for pod in seen.pods_on(node, app) if pod["ready"]]
    return kubectl(f"-n {pods[0]['namespace']} delete pod {pods[0]['name']}") if pods else None
