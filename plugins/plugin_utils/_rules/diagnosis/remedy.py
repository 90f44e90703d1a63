# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What to do about a cause: advice, and the command that it ends in (pure)."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any

from ....module_utils._kube import argo_cd
from ....module_utils._kube.api import FIX_MANAGER
from ..commands import Commands

PLAYBOOK, MODULE, SHELL, KUBECTL = "playbook", "module", "shell", "kubectl"
NETWORK_CHANGE = "kubeops.cluster.network_change"
_TEMPLATE = re.compile(r"\{[{%#]")


@dataclass(frozen=True)
class Step:
    """A shell command. undo: empty if there is nothing to take back. shows: prints what it changes."""

    command: str
    undo: str = ""
    shows: str = ""

    @property
    def inverse(self) -> Step:
        """The step that takes it back."""
        return Step(self.undo, self.command, self.shows)


@dataclass(frozen=True)
class Command:
    """A command before it is known on which hosts its cause was found.

    words: a playbook and its options, a module, a script, or the calls of kubectl.
    variables: extra variables or the module's options, as JSON.
    repairs: False if it only reads. limit: whether a playbook is limited to the hosts. on: other hosts for a script.
    steps: of a script that changes a node's network, as the module network_change takes them.
    """

    kind: str
    words: tuple[str, ...]
    variables: str = "{}"
    repairs: bool = True
    limit: bool = False
    on: tuple[str, ...] = ()
    steps: tuple[Step, ...] = ()


@dataclass(frozen=True)
class Fix:
    """text: what to do and why. command: None only for an effect of another cause. then: a second command.

    risk: what a person has to weigh before running it. undo: the command that takes it back.
    """

    text: str
    command: Command | None
    then: Command | None = None
    risk: str = ""
    undo: Command | None = None


@dataclass(frozen=True)
class Access:
    """How commands reach the cluster. api_host and api_url: a control plane node whose API server works.

    peers: ADDRESS:PORT of servers that must still respond after a change to a node's network.
    """

    commands: Commands
    api_host: str
    api_url: str = ""
    peers: tuple[str, ...] = ()

    def line(self, command: Command, hosts: Sequence[str]) -> str:
        """The command line for a cause on these hosts. Ansible would evaluate a template in text from the cluster."""
        found = self._line(command, hosts)
        return "# withheld, because it would contain a template from the cluster" if _TEMPLATE.search(found) else found

    def _line(self, command: Command, hosts: Sequence[str]) -> str:
        hosts = command.on or hosts or (self.api_host,)
        if command.kind == PLAYBOOK:
            limit = ("--limit", ",".join(hosts)) if command.limit else ()
            return self.commands.playbook(*command.words, *limit, **json.loads(command.variables))
        if command.kind == MODULE:
            return self.commands.module(hosts[0], *command.words, **json.loads(command.variables))
        if command.kind == KUBECTL:
            return self.commands.kubectl(self.api_host, *command.words, server=self.api_url)
        if command.steps:
            steps = [{"run": step.command, "undo": step.undo, "shows": step.shows} for step in command.steps]
            options = json.dumps({"steps": steps, "peers": self.peers})
            return shlex.join(["ansible", ",".join(hosts), *self.commands.options, "-m", NETWORK_CHANGE, "-a", options])
        return self.commands.shell(hosts, *command.words)


def playbook(name: str, *options: str, **variables: Any) -> Command:
    """A playbook that repairs."""
    return Command(PLAYBOOK, (name, *options), json.dumps(variables))


def limited(name: str) -> Command:
    """A playbook for the affected hosts alone."""
    return replace(playbook(name), limit=True)


def check(name: str, *options: str) -> Command:
    """A playbook that only reads."""
    return replace(playbook(name, *options), repairs=False)


def module(module_name: str, host: str, /, **options: str) -> Command:
    """A module that repairs from this host."""
    return Command(MODULE, (module_name,), json.dumps(options), on=(host,))


def shell(script: str) -> Command:
    """A script that repairs the affected hosts."""
    return Command(SHELL, (script,))


def inspect(script: str, on: Sequence[str] = ()) -> Command:
    """A script that only reads, on the affected hosts or on these."""
    return Command(SHELL, (script,), repairs=False, on=tuple(on))


def kubectl(*calls: str) -> Command:
    """Calls of kubectl that repair."""
    return Command(KUBECTL, calls)


def patch_call(target: str, patch: Mapping[str, Any], namespace: str = "") -> str:
    """A call of kubectl with a strategic merge patch, which a later manifest or chart may overwrite."""
    where = f"-n {namespace} " if namespace else ""
    return f"{where}patch {target} --field-manager={FIX_MANAGER} -p {shlex.quote(json.dumps(patch))}"


def query(*calls: str) -> Command:
    """Calls of kubectl that only read."""
    return Command(KUBECTL, calls, repairs=False)


def journal(*units: str) -> Command:
    """Shows the end of the journal of these systemd units."""
    return inspect(f"journalctl --no-pager --lines 50 -u {' -u '.join(units)}")


def container_log(name: str) -> Command:
    """Shows the end of the logs of the containers with this name."""
    return inspect(f"tail --lines 30 /var/log/pods/*/{name}/*.log")


CREATE_CLUSTER = playbook("create_cluster")
REPAIR = playbook("repair_cluster")
# Also for a node that create_cluster would refuse as incomplete. It deletes nothing.
RESUME = playbook("create_cluster", kubeops_on_partial="resume")
CERTIFICATES = check("check_certificates")
FIREWALL = inspect("ip -brief address; ip rule; ip route; iptables-save -t filter | grep -v KUBE-")
SYSTEM_PODS = query("get pods -n kube-system -o wide", "get events -A --field-selector type=Warning")
IN_ARGO_CD = Fix(f"{argo_cd.REPAIR_IN_GIT}. Then diagnose again", check("diagnose_cluster"))
