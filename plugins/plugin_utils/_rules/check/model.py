# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Input and result types of check_cluster (pure)."""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from datetime import datetime
from math import ceil
from typing import Any

from ....module_utils._core.finding import Finding
from ....module_utils._version.verdict import OK, UNKNOWN, status_of
from ..._plan.decide import Change
from ..commands import Commands
from ..diagnosis.model import PodTest
from ..migration import Migration

Row = Mapping[str, Any]
YEAR = 365


@dataclass(frozen=True)
class Limits:
    """Thresholds. A value above them (below them, for days) is a finding."""

    cpu_percent: float = 80.0
    memory_percent: float = 90.0
    disk_percent: float = 85.0
    etcd_write_ms: float = 200.0
    etcd_quota_percent: float = 80.0
    etcd_fragmentation_percent: float = 50.0
    certificate_days: float = 30.0
    backup_hours: float = 48.0
    support_days: float = 60.0

    @property
    def certificate_warning(self) -> str:
        """As cert_check takes it. Short-lived certificates are renewed only shortly before they expire."""
        return f"{self.certificate_days:g}d,{min(100, max(10, ceil(100 * self.certificate_days / YEAR)))}%"


@dataclass(frozen=True)
class Seen:
    """Everything that the check observed.

    Attributes:
        cluster: result of cluster_health; empty if no API server responds; why has the reason.
        nodes: health by host of the inventory.
        names: name of the Node by host.
        changes: what create_cluster would change; None where it could not be compared.
        not_reached: unreachable hosts.
        etcd_hosts: the hosts of the etcd members; none if etcd is externally managed.
        kubespray: Kubespray manages the cluster with this inventory, so drift was not checked.
        backup_settings: those of targets, production and no_timer that apply to the inventory.
        controller: the backups and the backup keys that the controller has, see health/check.py.
        patches: the rows of patches.py, as plain data.
        declined: by host, the protections that the inventory turns off.
        migration: an unfinished one, so drift was not checked. half_changed: the hosts at which it was interrupted.
    """

    now: datetime
    cluster: Row = field(default_factory=dict)
    why: str = ""
    nodes: Mapping[str, Row] = field(default_factory=dict)
    names: Mapping[str, str] = field(default_factory=dict)
    changes: Sequence[Change] | None = None
    not_reached: Sequence[str] = ()
    etcd_hosts: Sequence[str] = ()
    kubespray: bool = False
    backup_settings: Collection[str] = ()
    controller: Row = field(default_factory=dict)
    declined: Mapping[str, Collection[str]] = field(default_factory=dict)
    patches: Sequence[Row] = ()
    pod_test: PodTest = field(default_factory=PodTest)
    migration: Migration | None = None
    half_changed: Sequence[str] = ()
    commands: Commands = field(default_factory=Commands)


@dataclass(frozen=True)
class Measure:
    """One measurement of one host. limit is None if there is no threshold."""

    name: str
    title: str
    unit: str
    host: str
    value: float
    limit: float | None = None


@dataclass(frozen=True)
class Check:
    """One row of the table.

    unread: why the check failed to run on some or all hosts. The status is then unknown, unless there are findings.
    """

    name: str
    title: str
    summary: str
    findings: tuple[Finding, ...] = ()
    measures: tuple[Measure, ...] = ()
    unread: str = ""

    @property
    def status(self) -> str:
        """ok, warning, error or unknown."""
        found = status_of(self.findings)
        return UNKNOWN if found == OK and self.unread else found
