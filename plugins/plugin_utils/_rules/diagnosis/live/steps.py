# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Builds a fix from shell commands, each with the command that takes it back (pure)."""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace

from .....module_utils._core import paths
from ..model import POSSIBLE, UNPROVEN, Cause, Evidence, Node
from ..remedy import FIREWALL, Command, Fix, kubectl, network_change, shell

ON_PURPOSE = "someone may have set it on purpose"
AT_BOOT = "If a script or the network configuration has set it, correct that too"
KEPT = f"{paths.BACKUPS}/live"


@dataclass(frozen=True)
class Step:
    """undo: empty if there is nothing to take back."""

    command: str
    undo: str = ""


def swap(template: str, *words: object, old: object, new: object) -> Step:
    """Set a value. The template has a {} for each word, and a last one for the value."""
    command, undo = (template.format(*(shlex.quote(str(one)) for one in (*words, value))) for value in (new, old))
    return Step(command, undo)


def removal(tool: str, words: Sequence[str]) -> Step:
    """Delete an entry with a tool of iproute2."""
    return Step(f"{tool} del {shlex.join(words)}", f"{tool} add {shlex.join(words)}")


def addition(tool: str, words: Sequence[str]) -> Step:
    """The opposite of removal."""
    return Step(f"{tool} add {shlex.join(words)}", f"{tool} del {shlex.join(words)}")


def edit(path: str, *expressions: str) -> Step:
    """Change a file with sed, and keep a copy."""
    file, kept, script = shlex.quote(path), shlex.quote(KEPT + path), shlex.quote("; ".join(expressions))
    copy = f"install -D -m 600 --backup=numbered {file} {kept}"
    return Step(f"{copy} && sed -i -E --follow-symlinks {script} {file}", f"cat {kept} > {file}")


def append(path: str, *lines: str) -> Step:
    """Add lines to a file, whose last line may lack its line break."""
    echoes = "; ".join(shlex.join(("echo", *line.split())) for line in ("", *lines))
    return Step(f"({echoes}) >> {shlex.quote(path)}")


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
    every = list(dict.fromkeys(steps))
    return replace(fix(text, every, risk, then), command=network_change((one.command, one.undo) for one in every))


def unproven(cause: Cause, shown: Command = FIREWALL) -> Cause:
    """The finding as a hint, with a command that only reads."""
    text = "find out what it is for before you change it. Nothing proves that it causes a failure, or that it is unused"
    return replace(cause, fix=Fix(text, shown), certainty=POSSIBLE, kind=UNPROVEN)


def restart(seen: Evidence, node: Node, app: str) -> Command | None:
    """Replace a DaemonSet's pod on the node; None if it has none that is ready."""
    pods = [pod for pod in seen.pods_on(node, app) if pod["ready"]]
    return kubectl(f"-n {pods[0]['namespace']} delete pod {pods[0]['name']}") if pods else None
