# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the running playbook was started."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from ansible import context
from ansible.errors import AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.release import __version__

from .._inventory import playbook_inputs
from .._inventory.playbooks import BY_NAME
from .._rules.inventory.rules_playbook import Run

PLAYBOOKS = playbook_inputs.PLAYBOOKS
COLLECTION = "kubeops.cluster."
ALWAYS = "always"


def started(
    variables: Mapping[str, Any],
    options: Mapping[str, Any],
    tags: Sequence[str],
    named: Mapping[str, Sequence[str]],
    environments: Mapping[str, str],
) -> Run:
    """From the task's variables, options (needs, requires, variables, drill) and tags.

    named: hosts, by variable. environments: see Run.
    """
    return Run(
        ansible_core=__version__,
        named=named,
        environments=environments,
        drill=bool(options["drill"]),
        needs=options["needs"],
        requires=options["requires"],
        variables=options["variables"],
        hosts=frozenset(variables.get("ansible_play_hosts_all", ())),
        limit=str(variables.get("ansible_limit") or ""),
        tags=tuple(variables.get("ansible_run_tags") or ("all",)),
        inherited=[tag for tag in tags if tag != ALWAYS],
        direct=any(_is_ours(str(name)) for name in context.CLIARGS.get("args") or ()),
    )


def playbooks(loader: DataLoader) -> tuple[list[str], bool]:
    """The collection's playbooks that the command line names or imports, and whether the run consists only of them."""
    names = [name for given in context.CLIARGS.get("args") or () for name in _playbooks_in(str(given), loader)]
    ours = [name for name in dict.fromkeys(names) if name in BY_NAME]
    return ours, bool(ours) and {*names} == {*ours}


def _playbooks_in(playbook: str, loader: DataLoader) -> list[str]:
    """One name for each entry of a user's playbook, such as those of AWX projects; "" for what is not ours."""
    if _is_ours(playbook):
        return [_name(playbook)]
    try:
        entries = loader.load_from_file(str(Path(playbook).absolute()))
    except AnsibleError:
        return [""]  # a playbook of another collection
    imported = (entry.get("import_playbook") or entry.get("ansible.builtin.import_playbook") for entry in entries)
    return [_name(str(name)) if str(name).startswith(COLLECTION) else "" for name in imported]


def _name(playbook: str) -> str:
    return Path(playbook.removeprefix(COLLECTION)).stem


def inventories() -> list[str]:
    """As -i or the configuration names them."""
    return [str(source) for source in context.CLIARGS.get("inventory") or ()]


def _is_ours(playbook: str) -> bool:
    """By its collection name or by its path."""
    return playbook.startswith(COLLECTION) or Path(playbook).resolve().parent == PLAYBOOKS.resolve()
