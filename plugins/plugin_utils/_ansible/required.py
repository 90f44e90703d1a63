# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Stops a run if this ansible-core lacks something that the cluster lock or the masking of secrets needs.

Without this check, both could fail unnoticed: the heartbeat has no output, and setting an attribute that Ansible no
longer reads raises no error.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import cache

from ansible import constants
from ansible.errors import AnsibleActionFail
from ansible.module_utils.common import parameters
from ansible.playbook.play_context import PlayContext
from ansible.plugins import loader as loaders
from ansible.release import __version__
from ansible.utils.display import Display

from .delegation import Delegate

LOCK, MASKING = "the cluster lock", "the masking of secrets"
# The versions on which the contract tests in tests/unit/plugins/plugin_utils/_ansible have passed.
TESTED = "2.16 to 2.22"


def missing() -> Iterator[tuple[str, str]]:
    """What needs it, and the name of each thing that is missing."""
    context = PlayContext()
    connection = loaders.connection_loader.get("ansible.builtin.local", context, None)
    try:
        action = Delegate(None, connection, context, None, None, loaders)
    except TypeError:
        yield LOCK, "the known arguments of ActionBase"
        return
    needs = (
        (LOCK, "ActionBase", action, "_task _play_context _loader _templar _low_level_execute_command"),
        (LOCK, "ConnectionBase", connection, "_shell _load_name"),
        (LOCK, "Display", Display, "set_queue"),
        (LOCK, "constants", constants, "DEFAULT_LOCAL_TMP MAGIC_VARIABLE_MAPPING"),
        (LOCK, "ConfigManager", constants.config, "get_plugin_vars"),
        (MASKING, "PlayContext", context, "no_log"),
    )
    for purpose, owner, found, names in needs:
        yield from ((purpose, f"{owner}.{name}") for name in names.split() if not hasattr(found, name))
    if "no_log" not in getattr(parameters, "PASS_VARS", ()):
        yield MASKING, "AnsibleModule.no_log"


@cache
def require() -> None:
    """Raises AnsibleActionFail, which names all that is missing."""
    seen = "; ".join(f"{purpose} needs {name}" for purpose, name in missing())
    if seen:
        raise AnsibleActionFail(
            f"This collection cannot run safely with ansible-core {__version__}. Seen: {seen}, which it lacks. "
            f"Fix: use ansible-core {TESTED}, or upgrade the collection kubeops.cluster."
        )
