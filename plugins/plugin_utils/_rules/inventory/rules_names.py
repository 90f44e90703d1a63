# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about variables that would be silently ignored: unknown names, and variables that the playbook does not read.

Values are never shown: a misspelled variable may hold a password.
"""

from __future__ import annotations

import difflib
from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass

from ....module_utils._core.finding import ERROR, WARNING, Finding, some
from ..._inventory import playbook_inputs as inputs
from ..._inventory.playbooks import BACKUP, BY_NAME, READS, SNAPSHOT
from ..._inventory.schema import FACTS, PREFIX
from .rules_variables import meant_variable

UNKNOWN, UNUSED = "variables.unknown", "variables.unused"
# Other tools and users' own inventories have variables with these prefixes too.
COMMON_PREFIXES = ("addons", "bundle", "cni", "container_runtime", "control_plane", "etcd", "load_balancer", "worker")
OF_OTHERS = ("ansible_", "awx_", "tower_", "_")
# Ratios of difflib: a typing error in a name or in its prefix alone, and a name that is merely worth a suggestion.
TYPO, TYPO_IN_PREFIX, SIMILAR = 0.88, 0.85, 0.75
# Suggestions that name similarity would not find, by playbook and by the variable's name or last word.
INSTEAD = {
    ("backup_etcd", "kubeops_backup_key"): "etcd_backup_recipients=PUBLIC_KEY to encrypt copies for your own key",
    ("backup_etcd", "kubeops_snapshot"): "etcd_backup_controller_directory=DIRECTORY to get a copy on the controller",
    ("check_certificates", "kubeops_metrics"): "check_certificates_metric_directory=DIRECTORY, which is on each node",
    ("renew_certificates", "force"): "renew_certificates_select=all",
    ("renew_certificates", "all"): "renew_certificates_select=all",
    ("patch_nodes", "reboot"): "patch_nodes_only=reboots, which reboots the nodes that need it",
    ("patch_nodes", "upgrade_cluster_reboot_if_required"): "patch_nodes_only=reboots",
    ("patch_nodes", "upgrade_cluster_os_packages"): "patch_nodes_only=packages",
    ("patch_nodes", "upgrade_cluster_runtime"): "patch_nodes_only=runtime",
}
# They look like an input of every playbook that runs their role.
SNAPSHOT_OF_A_ROLE = ("etcd_fetch_snapshot", "etcd_restore_snapshot")
HOST_WORDS = ("node", "nodes", "host", "hosts")


@dataclass(frozen=True)
class Given:
    """The names that the user set, and what was started.

    playbooks: the collection's playbooks in this run. alone: the run has no other plays, which could read any variable.
    referenced: names that occur in the templates of the user's variables, and so have a purpose.
    typed: the extra variables that got a value on the command line, and not in a file. limited: the run has --limit.
    """

    playbooks: Sequence[str]
    extra: Collection[str] = ()
    inventory: Collection[str] = ()
    referenced: Collection[str] = ()
    alone: bool = True
    typed: Collection[str] = ()
    limited: bool = False


def check(given: Given) -> Iterator[Finding]:
    """Refuse what is certainly a mistake. Warn about the rest, as variable files and workflows are shared."""
    unread = []
    for name in sorted({*given.extra, *given.inventory}):
        if name.startswith(OF_OTHERS) or name in given.referenced:
            continue
        if refusal := _ignored_host(name, given) or _ignored_backup(name, given):
            yield refusal
        elif name in FACTS:
            yield from _fact(name, given)
        elif meant := inputs.collection_name(name):
            yield Finding(UNKNOWN, ERROR, "the collection has no such variable", f"rename it to {meant}", variable=name)
        elif name not in inputs.known():
            yield from _unknown(name, given)
        elif name in given.extra and given.alone and not _is_read(name, given):
            unread.append(name)
    yield from _unread(unread, given)


def _ignored_host(name: str, given: Given) -> Finding | None:
    """Other playbooks act on the host in `node`, so a user may expect that of these too."""
    if not given.alone or name not in given.extra or name.removeprefix(PREFIX) not in HOST_WORDS:
        return None
    typed = name == "node" and name in given.typed and not given.limited
    refusing = (candidate for candidate in given.playbooks if typed or BY_NAME[candidate].shuts_down)
    playbook = next((candidate for candidate in refusing if BY_NAME[candidate].for_one_node), "")
    if not playbook or _is_read("node", given):
        return None
    fix = f"remove it if you mean the whole cluster; for one node, {BY_NAME[playbook].for_one_node}"
    return Finding(UNUSED, ERROR, f"selects nothing: {playbook} acts on all nodes", fix, variable=name)


def _ignored_backup(name: str, given: Given) -> Finding | None:
    """The user would believe that the run has restored this snapshot, or has encrypted with this key."""
    changing = next((playbook for playbook in given.playbooks if BY_NAME[playbook].effect != READS), "")
    if not (given.alone and changing and name in given.typed):
        return None
    shared = SNAPSHOT if name in SNAPSHOT_OF_A_ROLE and inputs.prefix_of(name) in BY_NAME[changing].roles else name
    if shared not in BACKUP or _is_read(name, given):
        return None
    instead = _instead(name, given)
    readers = ", ".join(playbook for playbook in BY_NAME if shared in BY_NAME[playbook].shared_inputs)
    fix = f"remove it, and use {instead}" if instead else f"remove it; {shared} is for {readers}"
    return Finding(UNUSED, ERROR, f"is not an option of {changing}, which would ignore it", fix, variable=name)


def _fact(name: str, given: Given) -> Iterator[Finding]:
    """kubeops_node looks like an input, but selects no host."""
    if name in given.extra and (instead := _instead(name, given)):
        level = ERROR if _is_omitted("node", given) else WARNING
        yield Finding(UNUSED, level, "is a fact that the collection sets", f"use {instead}", variable=name)


def _is_read(name: str, given: Given) -> bool:
    return any(inputs.reads(playbook, name) for playbook in given.playbooks)


def _unknown(name: str, given: Given) -> Iterator[Finding]:
    level = ERROR if _misspells_input(name, given) else _level(name, given)
    if level:
        source = "given as an extra variable" if name in given.extra else "set in the inventory"
        message = f"is {source}, but the collection has no such variable"
        yield Finding(UNKNOWN, level, message, _suggestion(name, given), variable=name)


def _misspells_input(name: str, given: Given) -> bool:
    """Without a selector or a canary, the run would change more than was meant. A bare word may be for other tools."""
    if name not in given.extra:
        return False
    first, __, rest = name.lower().partition("_")
    ours = bool(difflib.get_close_matches(f"{first}_", [PREFIX], cutoff=TYPO_IN_PREFIX))
    meant = (_option(name, given) if ours else "") or _typo_of(name)
    if meant == "node" and rest not in HOST_WORDS:  # only a guess, as for kubeops_bastion_host
        return False
    # Such as Kubespray's kube_version, or k3s_etcd_backup_schedule.
    foreign = not ours and (meant.startswith(PREFIX) or name.endswith(meant) or not inputs.prefix_of(meant))
    return not foreign and _is_omitted(meant, given)


def _is_omitted(name: str, given: Given) -> bool:
    """Whether the run changes the cluster, and was not given this input under any of its names."""
    changing = (BY_NAME[playbook] for playbook in given.playbooks if BY_NAME[playbook].effect != READS)
    return given.alone and any(
        (name in playbook.all_inputs or inputs.prefix_of(name) in playbook.prefixes)
        and playbook.shared_name(name) not in map(playbook.shared_name, given.extra)
        for playbook in changing
    )


def _level(name: str, given: Given) -> str:
    """Error, warning, or "" if the variable is probably not meant for this run."""
    prefix = inputs.prefix_of(name)
    own = {own_prefix for playbook in given.playbooks for own_prefix in BY_NAME[playbook].prefixes}
    creating = any(BY_NAME[playbook].creates_nodes for playbook in given.playbooks)
    if name.startswith(PREFIX):
        # The role preflight refuses it, but cannot suggest a playbook's own variables.
        return "" if creating and not _option(name, given) else WARNING
    if name.endswith("_result"):  # registered by a role
        return ""
    used = prefix in own or any(prefix in (*inputs.SETTINGS, *BY_NAME[playbook].roles) for playbook in given.playbooks)
    if name not in given.extra:
        return WARNING if used and (prefix not in COMMON_PREFIXES or _typo_of(name)) else ""
    if given.alone and (prefix in own or (creating and used and _typo_of(name))):
        return ERROR
    return WARNING if prefix or _typo_of(name) or (given.alone and _option(name, given)) else ""


def _typo_of(name: str) -> str:
    return next(iter(difflib.get_close_matches(name.lower(), inputs.known(), n=1, cutoff=TYPO)), "")


def _ending(name: str) -> str:
    return name.removeprefix(f"{inputs.prefix_of(name)}_")


def _own_variables(given: Given) -> list[str]:
    own = {prefix for playbook in given.playbooks for prefix in BY_NAME[playbook].prefixes}
    return sorted(name for name in inputs.known() if inputs.prefix_of(name) in own)


def _without_prefix(name: str, given: Given) -> str:
    """The variable that has the same name after its prefix, or the plural: confirm for kubeops_confirm."""
    candidates = (*_own_variables(given), f"{PREFIX}{_ending(name)}")
    endings = (_ending(name), f"{_ending(name)}s")
    found = (candidate for ending in endings for candidate in candidates if _ending(candidate) == ending)
    usable = (other for other in found if other != name and other in inputs.known() and _is_read(other, given))
    return next(usable, "")


def _option(name: str, given: Given) -> str:
    """The input of this playbook that a name with a wrong prefix, or none, stands for."""
    if name not in given.extra:
        return ""
    verb, __, rest = name.partition("_")  # upgrade_canary
    if any(playbook.startswith(f"{verb}_") for playbook in given.playbooks) and (meant := _without_prefix(rest, given)):
        return meant
    names_host = name.startswith(PREFIX) and name.rpartition("_")[2] in HOST_WORDS and not _typo_of(name)
    return _without_prefix(name, given) or ("node" if names_host and _is_read("node", given) else "")


def _instead(name: str, given: Given) -> str:
    """The option of this playbook that does what the variable was meant to do."""
    if _ending(name) in (*HOST_WORDS, "limit") and not _without_prefix(name, given):
        return "-e node=HOST" if _is_read("node", given) else "--limit HOST"
    keys = ((playbook, key) for playbook in given.playbooks for key in (name, name.rpartition("_")[2]))
    return next((f"-e {INSTEAD[key]}" for key in keys if key in INSTEAD), "")


def _suggestion(name: str, given: Given) -> str:
    if instead := _instead(name, given):
        return f"use {instead}"
    prefix = inputs.prefix_of(name)
    siblings = sorted(candidate for candidate in inputs.known() if prefix and inputs.prefix_of(candidate) == prefix)
    siblings = siblings or _own_variables(given)
    meant = meant_variable(name) if name.startswith(PREFIX) else _meant(name, siblings, given)
    if prefix in ("", "kubeops"):
        meant = _option(name, given) or meant
    if meant:
        return f"did you mean {_shared_name(meant, given)}?"
    if name.startswith(PREFIX):
        siblings = [
            candidate for playbook in given.playbooks for candidate in BY_NAME[playbook].inputs if name in given.extra
        ]
    if siblings:
        return f"remove it, or use one of {some(siblings, 12)} (see docs/reference.md)"
    return "remove it, or look up the name in docs/variables.md"


def _shared_name(name: str, given: Given) -> str:
    """The name that all playbooks have for this input, if there is one."""
    pairs = (pair for playbook in given.playbooks for pair in BY_NAME[playbook].shared.items())
    return next((shared for shared, own in pairs if own == name), name)


def _meant(name: str, siblings: Sequence[str], given: Given) -> str:
    """Compare the names without their prefixes, which would make all variables of a role look alike."""
    ending = _ending(name)
    elsewhere = (known for known in sorted(inputs.known()) if _ending(known) == ending and _is_read(known, given))
    by_ending = {_ending(sibling): sibling for sibling in siblings}
    longer = [other for other in by_ending if other.startswith(ending)]
    close = [by_ending[other] for other in longer or difflib.get_close_matches(ending, by_ending, n=1, cutoff=SIMILAR)]
    in_prefix = "" if _typo_of(name) in siblings and inputs.prefix_of(name) else _typo_of(name)
    return _without_prefix(name, given) or next(iter(close), "") or next(elsewhere, "") or in_prefix


def _unread(names: Sequence[str], given: Given) -> Iterator[Finding]:
    """One finding for all variables with the same fix, so that a shared file does not fill the screen."""
    by_fix: dict[str, list[str]] = {}
    for name in names:
        by_fix.setdefault(_unread_fix(name, given), []).append(name)
    for fix, same in by_fix.items():
        message = f"{'is not an option' if len(same) == 1 else 'are not options'} of {' or '.join(given.playbooks)}"
        yield Finding(UNUSED, WARNING, message, fix, variable=", ".join(same))


def _unread_fix(name: str, given: Given) -> str:
    if instead := _instead(name, given):
        return f"use {instead}"
    shared = _shared_name(name, Given(list(BY_NAME)))
    if meant := shared if _is_read(shared, given) else _without_prefix(name, given):
        return f"did you mean {_shared_name(meant, given)}?"
    return "remove it from the extra variables, unless it is there for another playbook"


def blank(names: Sequence[str]) -> Iterator[Finding]:
    """Outside AWX, an empty value in a file may have been meant to override the inventory."""
    for name in names:
        message = "is empty in a file given with -e. Like a blank survey answer, it does not override the inventory"
        fix = f"remove it from the file; to use an empty value, add -e {name}= to the command line"
        yield Finding("variables.blank", WARNING, message, fix, variable=name)
