# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What an old cluster should change with migrate_cluster (pure). command: the one that runs it."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace

from ....module_utils._core.finding import WARNING, Finding
from ....module_utils._health.upgrade.assemble import Seen
from ....module_utils._version.verdict import Verdict, unread, verdict

RULE = "gate.cgroup_driver"
SOURCE = "https://kubernetes.io/docs/setup/production-environment/container-runtimes/#cgroup-drivers"


def advice(variable: str, value: object, command: str) -> str:
    """The inventory's line, and the command on a line of its own."""
    return f"write {variable}: {value} in the inventory, and run:\n{command}"


def cgroup_driver(seen: Seen, command: str) -> Verdict:
    """Only a warning, because every version of the kubelet still has cgroupfs."""
    message = "the kubelet uses the cgroup driver cgroupfs, which can make a node with systemd unstable under load"
    fix = advice("kubeops_cgroup_driver", "systemd", command)
    old = (name for name, facts in seen.nodes.items() if facts.get("cgroup_driver") == "cgroupfs")
    findings = (Finding(RULE, WARNING, message, fix, (name,)) for name in old)
    unknown = unread("the cgroup driver", seen.unobserved)
    return verdict(RULE, "kubelets use the cgroup driver systemd", SOURCE, findings, unknown)


def with_command(verdicts: Iterable[Verdict], command: str) -> Iterator[Verdict]:
    """The rules of version_skew do not know how this run reaches the hosts."""
    for entry in verdicts:
        fixed = tuple(replace(finding, fix=f"{finding.fix}. To migrate:\n{command}") for finding in entry.findings)
        yield replace(entry, findings=fixed) if entry.rule == "floor.cgroup" else entry
