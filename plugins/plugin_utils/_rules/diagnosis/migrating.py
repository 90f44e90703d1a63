# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an unfinished migration means for a diagnosis, and for the repair that follows it (pure)."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from ....module_utils._core import paths
from ....module_utils._operations.repair import model
from ....module_utils._operations.repair.model import APPLY, GENERATE, REMOVE, RESTART, Difference
from ..._inventory.playbooks import BY_NAME
from ..migration import HALF_CHANGED, PENDING
from .model import Cause, Evidence, Node
from .remedy import PLAYBOOK, Command, Fix, playbook, shell

MIGRATE = playbook("migrate_cluster")
NOT_WRITTEN = f"a migration is unfinished, so the inventory does not describe it. Restore it from {paths.BACKUPS}"


def half_changed(seen: Evidence) -> Iterator[Cause]:
    """A run was interrupted at this node, or the node has failed its test."""
    text = "unless it is still running, run it again. If it fails at this node again, fix the other findings first"
    for node in (node for node in seen.reachable if node.half_changed):
        line = node.quote(paths.MIGRATION_PENDING, ", ".join(node.half_changed))
        yield Cause(PENDING, (node.host,), HALF_CHANGED, (line,), Fix(text, MIGRATE))


def lines(seen: Evidence) -> list[str]:
    """It is no finding, because changed and unchanged nodes work together."""
    found = seen.migration
    return [f"A migration is unfinished ({found.text}); {found.advice(seen.commands)}"] if found else []


def differences(seen: Evidence, node: Node, found: Iterable[Difference]) -> Iterator[Difference]:
    """A repair must neither change a node ahead of its turn, nor change it back. Damage is still a finding."""
    for difference in found:
        if not _is_changed(seen, node, difference):
            yield difference
        elif difference.damaged and difference.remedy != RESTART:
            yield replace(difference, obstacle=NOT_WRITTEN)


def _is_changed(seen: Evidence, node: Node, difference: Difference) -> bool:
    """Whether the migration decides what this file has, or whether this service runs."""
    if difference.remedy == RESTART:
        return bool(node.half_changed) and difference.component == model.RUNTIME
    is_setting = difference.remedy in (APPLY, GENERATE) or (
        difference.remedy == REMOVE and difference.path.startswith("/etc/")
    )
    if not (seen.migration and is_setting) or difference.path == paths.KUBELET_CONF:
        return False
    if difference.component in (model.RUNTIME, model.KUBELET):
        return seen.migration.changes_nodes
    if difference.component == model.CONTROLLER_MANAGER:  # with an API server, it is generated from the stored settings
        return bool(seen.migration.network) and difference.remedy == GENERATE and not seen.node_objects
    return bool(seen.migration.network) and difference.component == model.NETWORK and difference.source != "kernel"


def with_usable_fix(seen: Evidence, cause: Cause) -> Cause:
    """Most playbooks refuse to run until the migration has finished."""
    fix = cause.fix
    if not (seen.migration and (_is_refused(fix.command) or _is_refused(fix.then))):
        return cause
    if cause.rule == "kubelet.node_deleted":
        text = "restart its kubelet, which registers it, and go on with the migration. Then set its labels and taints"
        return replace(cause, fix=Fix(text, shell("systemctl restart kubelet"), MIGRATE))
    text = f"{fix.text}. That playbook refuses to run until the migration has finished"
    if _is_refused(fix.command) and not fix.then:
        return replace(cause, fix=replace(fix, text=text, command=MIGRATE, then=fix.command))
    return replace(cause, fix=replace(fix, text=text))


def _is_refused(command: Command | None) -> bool:
    return command is not None and command.kind == PLAYBOOK and BY_NAME[command.words[0]].refuses_migration
