# SPDX-License-Identifier: GPL-3.0-or-later
"""The kinds of steps, their notation, and the sequence that a seed chooses (pure)."""

from __future__ import annotations

import random
import re
from collections.abc import Sequence
from dataclasses import dataclass, replace

KILL, POWER = "kill", "power"
DISTURBED_ONE_IN = 4
# Playbooks that an operator may run before repeating an interrupted one.
BETWEEN = ("backup_etcd", "create_cluster", "maintain_etcd", "renew_certificates", "repair_cluster")
NOTATION = "NAME[:BACKUP][@kill:TASK|@power:TASK:HOST][+PLAYBOOK]"
_STEP = re.compile(r"(\w+)(?::([1-9]\d*))?(?:@(kill|power):([1-9]\d*)(?::([\w-]+))?(?:\+(\w+))?)?")


@dataclass(frozen=True)
class Kind:
    """playbook: the one that a fault hits. tasks: about how many it runs after its plan; 0 if it is never disturbed.

    planned: no request may fail. joins: a new node must join afterwards.
    reads_backup: it takes a backup's number. rewinds: it may give up writes.
    """

    playbook: str
    tasks: int
    weight: int = 1
    planned: bool = False
    joins: bool = False
    reads_backup: bool = False
    rewinds: bool = False


KINDS = {
    "add_worker": Kind("add_nodes", 50, weight=2, planned=True),
    "backup": Kind("backup_etcd", 15, weight=4, planned=True),
    "change_address": Kind("change_address", 6, planned=True, joins=True),
    "create": Kind("create_cluster", 0, weight=0, planned=True),
    "dns_cache": Kind("create_cluster", 0, weight=0, planned=True),
    "drill": Kind("drill_node_failure", 5),
    "encrypt": Kind("encrypt_secrets", 10, weight=3, planned=True, joins=True),
    "failed_upgrade": Kind("upgrade_cluster", 0),
    "inherit_proxy": Kind("create_cluster", 0, weight=0),
    "install_addons": Kind("install_addons", 2, planned=True),
    "issue_kubeconfig": Kind("issue_kubeconfig", 2, planned=True),
    "maintain_etcd": Kind("maintain_etcd", 6, planned=True),
    "migrate_size": Kind("migrate_cluster", 300, weight=2, planned=True, joins=True),
    "migrate_subnet": Kind("migrate_cluster", 300, weight=2, planned=True, joins=True),
    "move_endpoint": Kind("move_endpoint", 15, weight=3, planned=True, joins=True),
    "patch_coredns": Kind("create_cluster", 15, planned=True),
    "patch_nodes": Kind("patch_nodes", 40, planned=True),
    "rebuild": Kind("rebuild_cluster", 100, weight=4, joins=True, reads_backup=True, rewinds=True),
    "reconfigure": Kind("create_cluster", 20, weight=2, planned=True),
    "recover_certificates": Kind("recover_certificates", 8),
    "remove_worker": Kind("remove_node", 12, weight=3, planned=True),
    "renew_certificates": Kind("renew_certificates", 12, planned=True),
    "repair": Kind("repair_cluster", 3),
    "replace_control_plane": Kind("replace_control_plane", 80, weight=2),
    "rescue_member": Kind("rescue_etcd", 5),
    "rescue_quorum": Kind("rescue_etcd", 30, joins=True, rewinds=True),
    "reset_cluster": Kind("reset_cluster", 10, joins=True, rewinds=True),
    "reset_node": Kind("reset_node", 3),
    "restore": Kind("restore_etcd", 25, weight=6, joins=True, reads_backup=True, rewinds=True),
    "restore_objects": Kind("restore_objects", 2, planned=True, reads_backup=True),
    "revoke_access": Kind("issue_kubeconfig", 0, weight=0, planned=True),
    "rotate_ca": Kind("rotate_ca", 100, weight=3, planned=True, joins=True),
    "rotate_sa": Kind("rotate_ca", 80, weight=3, planned=True, joins=True),
    "serving_certificates": Kind("approve_kubelet_certificates", 0, planned=True),
    "start_cluster": Kind("start_cluster", 6),
    "stop_cluster": Kind("stop_cluster", 30, weight=2),
    "upgrade": Kind("upgrade_cluster", 100, weight=4, planned=True),
}


@dataclass(frozen=True)
class Step:
    """backup: counts the steps named backup, from 1. 0 is the newest one, also if another step took it.

    task: counts the tasks after the playbook's plan or its first change. host: the one that loses power.
    """

    name: str
    backup: int = 0
    fault: str = ""
    task: int = 0
    host: str = ""
    between: str = ""

    @property
    def kind(self) -> Kind:
        return KINDS[self.name]

    def __str__(self) -> str:
        fields = (self.backup, self.fault, self.task, self.host, self.between)
        return self.name + "".join(f"{sign}{value}" for sign, value in zip(":@::+", fields) if value)


@dataclass(frozen=True)
class Start:
    """The cluster before the first step. upgrades: how many newer versions it can get."""

    hosts: Sequence[str]
    upgrades: int


def parse(text: str) -> Step:
    match = _STEP.fullmatch(text)
    if not match or (match[3] == POWER) != bool(match[5]):
        raise ValueError(f"{text}: write a step as {NOTATION}")
    name, backup, fault, task, host, between = match.groups("")
    if name not in KINDS:
        raise ValueError(f"{text}: unknown step; choose from {', '.join(KINDS)}")
    if backup and not KINDS[name].reads_backup:
        raise ValueError(f"{text}: {name} reads no backup")
    if fault and not KINDS[name].tasks:
        raise ValueError(f"{text}: {name} cannot be disturbed")
    if between and between not in BETWEEN:
        raise ValueError(f"{text}: after +, choose from {', '.join(BETWEEN)}")
    return Step(name, int(backup or 0), fault, int(task or 0), host, between)


def obstacle(step: Step, past: Sequence[Step], start: Start) -> str:
    """Why the step cannot follow these; empty if it can."""
    count = [one.name for one in past].count
    added = count("add_worker") > count("remove_worker")
    reasons = {
        "no earlier step takes that backup": step.kind.reads_backup and count("backup") < max(step.backup, 1),
        "no newer version is left": step.kind.playbook == "upgrade_cluster" and count("upgrade") >= start.upgrades,
        "the worker is already added": step.name == "add_worker" and added,
        "it needs add_worker first": step.name == "remove_worker" and not added,
        "it needs issue_kubeconfig first": step.name == "revoke_access" and not count("issue_kubeconfig"),
        f"the cluster has no host {step.host}": step.host and step.host not in start.hosts,
    }
    return next((reason for reason, applies in reasons.items() if applies), "")


def validate(steps: Sequence[Step], start: Start) -> None:
    for index, step in enumerate(steps):
        if reason := obstacle(step, steps[:index], start):
            raise ValueError(f"step {index + 1}, {step}: {reason}")


def drawn(seed: int, count: int, start: Start, past: Sequence[Step] = ()) -> list[Step]:
    """The steps after past. A larger count only adds steps at the end."""
    chance, steps, disturbed = random.Random(seed), list(past), 0
    for index in range(count):
        if index % DISTURBED_ONE_IN == 0:
            disturbed = index + chance.randrange(DISTURBED_ONE_IN)
        step = _next(chance, steps, start, disturbed=index == disturbed)
        steps.append(_with_fault(chance, step, start) if index == disturbed else step)
    return steps[len(past) :]


def _next(chance: random.Random, past: Sequence[Step], start: Start, *, disturbed: bool) -> Step:
    """A backup comes first, so that it gets older than every change. Each use makes a kind less likely."""
    count = [one.name for one in past].count
    if not count("backup"):
        return Step("backup")
    names = [name for name in KINDS if not obstacle(Step(name), past, start) and (KINDS[name].tasks or not disturbed)]
    (name,) = chance.choices(names, [KINDS[name].weight / (1 + count(name)) for name in names])
    return Step(name, chance.randint(0, count("backup")) if KINDS[name].reads_backup else 0)


def _with_fault(chance: random.Random, step: Step, start: Start) -> Step:
    fault = chance.choice((KILL, POWER))
    host = chance.choice(sorted(start.hosts)) if fault == POWER else ""
    # create_cluster would rightly set up the empty machines again.
    alone = step.name in ("rebuild", "reset_cluster", "reset_node") or chance.random() < 0.5
    between = "" if alone else chance.choice([name for name in BETWEEN if name != step.kind.playbook])
    return replace(step, fault=fault, task=chance.randint(1, step.kind.tasks), host=host, between=between)
