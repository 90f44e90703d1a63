# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds SSH keep-alive messages for hosts that have none, so that a task ends when its host dies.

Without them, ssh waits on a dead connection until the kernel gives up, which takes up to two hours.
"""

from __future__ import annotations

import os
import pwd
import shlex
import subprocess
import tempfile
from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ansible import constants as C  # noqa: N812 - the name everybody uses
from ansible import context
from ansible.errors import AnsibleError
from ansible.plugins.loader import connection_loader

INTERVAL, COUNT = "ServerAliveInterval", "ServerAliveCountMax"
# ssh gives up after 70 s of silence. sshd replies to these messages itself, however long a task takes.
DEFAULTS = {INTERVAL: 10, COUNT: 6}
SSH_PLUGIN = ("ssh", "smart", "ansible.builtin.ssh", "ansible.legacy.ssh")
OPTIONS = (
    "host", "port", "remote_user", "ssh_executable", "ssh_args", "ssh_common_args", "ssh_extra_args", "control_path",
    "control_path_dir",
)  # fmt: skip
# ssh uses the first value that it reads for an option. This one is read last, so it shows that the user set none.
UNSET = "86399"
SUBDIRECTORY = "ka"
# A socket path has at most 103 bytes on macOS. Ansible's file name has 10, and ssh appends 17 while it binds.
LONGEST_DIRECTORY = 103 - len("/") - 10 - 17


@dataclass(frozen=True)
class Connection:
    """The options of Ansible's ssh plugin for one host. variables: those that the host has as inventory variables."""

    host: str
    options: Mapping[str, str]
    variables: frozenset[str]

    @property
    def arguments(self) -> list[str]:
        """The user's arguments, in the order in which Ansible passes them to ssh."""
        return shlex.split(" ".join(self.options[name] for name in ("ssh_args", "ssh_common_args", "ssh_extra_args")))


def host_variables(hosts: Sequence[str], hostvars: Mapping[str, Mapping[str, Any]]) -> list[dict[str, str]]:
    """Return the name and the additional variables of each host that needs keep-alive messages."""
    connection_loader.get("ssh", class_only=True)  # registers the plugin's options
    connections = [found for name in hosts if (found := _connection(name, hostvars[name]))]
    with ThreadPoolExecutor(8) as pool:
        added = map(settings, connections, pool.map(configured, connections))
        return [
            {"name": connection.host, **variables} for connection, variables in zip(connections, added) if variables
        ]


def settings(connection: Connection, user_set: frozenset[str]) -> dict[str, str]:
    """Return the variables that add the defaults to the user's settings; none if the user set an interval (pure)."""
    if INTERVAL in user_set:
        return {}
    # Extra variables and host_vars files outrank add_host, so extend an option that is not set by a variable.
    option = next(
        (candidate for candidate in ("ssh_args", "ssh_common_args") if candidate not in connection.variables),
        "ssh_args",
    )
    added = " ".join(f"-o {name}={value}" for name, value in DEFAULTS.items() if name not in user_set)
    found = {f"ansible_{option}": f"{connection.options[option]} {added}".strip()}
    # Only the master connection sends keep-alives. One that an earlier ansible command left open has none.
    directory = f"{connection.options['control_path_dir']}/{SUBDIRECTORY}"
    if not connection.options["control_path"] and len(os.fsencode(Path(directory).expanduser())) <= LONGEST_DIRECTORY:
        found["ansible_control_path_dir"] = directory
    return found


def configured(connection: Connection) -> frozenset[str]:
    """Return the keep-alive options that the user set, in arguments or in an ssh_config file. Connects to nothing."""
    options, arguments = connection.options, connection.arguments
    login = [
        word
        for flag, name in (("-l", "remote_user"), ("-p", "port"))
        if options[name]
        for word in (flag, options[name])
    ]
    with tempfile.NamedTemporaryFile("w", encoding="utf-8") as config:
        config.writelines(f'Include "{path}"\n' for path in _config_files(arguments))
        config.writelines(f"{name} {UNSET}\n" for name in DEFAULTS)
        config.flush()
        argv = [options["ssh_executable"], "-G", *arguments, *login, "-F", config.name, "--", options["host"]]
        try:
            done = subprocess.run(argv, stdin=subprocess.DEVNULL, capture_output=True, timeout=30, check=True)
        except (OSError, subprocess.SubprocessError):
            # This ssh cannot print its configuration. The first task reports a real fault better than this could.
            return frozenset(name for name in DEFAULTS if name.lower() in " ".join(arguments).lower())
    lines = done.stdout.decode(errors="replace").splitlines()
    return frozenset(name for name in DEFAULTS if f"{name.lower()} {UNSET}" not in lines)


def _config_files(arguments: Sequence[str]) -> list[str]:
    """The files that ssh reads: the last -F, or else the user's and the system's (process_config_files in ssh.c)."""
    following = [*arguments[1:], ""]
    given = [word[2:] or after for word, after in zip(arguments, following) if word.startswith("-F")]
    if given:
        return [] if given[-1] == "none" else [str(Path(given[-1]).expanduser().absolute())]
    return [f"{pwd.getpwuid(os.getuid()).pw_dir}/.ssh/config", "/etc/ssh/ssh_config"]


def _connection(name: str, hostvars: Mapping[str, Any]) -> Connection | None:
    """None for a host that does not use the ssh plugin, or whose settings cannot be evaluated yet."""
    try:
        if (
            hostvars.get("ansible_connection") or context.CLIARGS.get("connection") or C.DEFAULT_TRANSPORT
        ) not in SSH_PLUGIN:
            return None
        # Passwords and keys are not needed, and may come from slow lookups.
        known = C.config.get_plugin_vars("connection", "ssh")
        names = [variable for variable in known if "pass" not in variable and "key" not in variable]
        variables = {variable: hostvars[variable] for variable in names if variable in hostvars}
        options = {option: _option(option, variables) for option in OPTIONS}
        found = Connection(name, options, frozenset(option for option in OPTIONS if f"ansible_{option}" in variables))
        unresolved = any("{{" in word for word in (*found.arguments, *options.values()))
    except (AnsibleError, ValueError):
        # An undefined variable or an unbalanced quote: a later task may define it, or else reports it.
        return None
    return None if unresolved else found


def _option(name: str, variables: Mapping[str, Any]) -> str:
    return str(C.config.get_config_value(name, plugin_type="connection", plugin_name="ssh", variables=variables) or "")
