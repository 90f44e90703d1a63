# SPDX-License-Identifier: GPL-3.0-or-later
"""Options of another host's connection, in Ansible's real plugins."""

from __future__ import annotations

from typing import Any

import pytest
from ansible.playbook.play_context import PlayContext
from ansible.playbook.task import Task
from ansible.plugins.loader import shell_loader
from ansible_collections.kubeops.cluster.plugins.plugin_utils._ansible.delegation import open_connection


def connection_of(context: PlayContext, variables: dict[str, Any], own: dict[str, Any] | None = None) -> Any:
    return open_connection(Task.load({"command": "true", "timeout": 600}), context, own or {}, "cp1", variables)


@pytest.mark.parametrize(
    ("typed", "variables", "password", "flags"),
    [
        pytest.param("typed", {}, "typed", "-H -S -p", id="typed, as with -K"),
        pytest.param("typed", {"ansible_become_password": "cp1s"}, "cp1s", "-H -S -p", id="the host has its own"),
        pytest.param(None, {"ansible_become_password": "cp1s"}, "cp1s", "-H -S -p", id="by variable alone"),
        pytest.param(None, {}, None, "-H -S -n", id="none is needed"),
    ],
)
def test_password_of_sudo(typed: str | None, variables: dict[str, str], password: str | None, flags: str) -> None:
    context = PlayContext(passwords={"become_pass": typed})
    become = connection_of(context, {"ansible_become": True, **variables}).become
    assert become.get_option("become_pass") == password
    assert f"sudo {flags}" in become.build_become_command("true", shell_loader.get("sh"))


@pytest.mark.parametrize(
    ("variables", "password"), [({}, "typed"), ({"ansible_password": "cp1s"}, "cp1s")], ids=["as with -k", "its own"]
)
def test_password_and_timeout_of_ssh(variables: dict[str, str], password: str) -> None:
    context = PlayContext(passwords={"conn_pass": "typed"})
    context.timeout = 33
    connection = connection_of(context, {"ansible_connection": "ssh", **variables})
    assert connection.get_option("password") == password
    assert connection.get_option("timeout") == 33


def test_a_control_plane_is_not_reached_as_the_windows_host_of_the_task() -> None:
    context = PlayContext()
    context.connection, context.password = "psrp", "of Windows"
    connection = connection_of(context, {}, {"ansible_connection": "psrp", "ansible_password": "of Windows"})
    assert (connection.transport, connection.get_option("password")) == ("ssh", None)
