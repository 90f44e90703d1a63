# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The systemd timer that renews control plane and etcd certificates, and the service that approves kubelets' CSRs."""

from __future__ import annotations

import json
import re
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path
from typing import Any

from ....module_utils._core import duration
from ....module_utils._core.errors import Refusal
from ..._run import node_program
from ..._run.host import Host, named
from ..._run.step import RoleStep, Steps
from ..create import old_copies

ROLE = "renew_certificates"
NAME = "kubeops-renew-certificates"
PROGRAM = "/usr/local/lib/kubeops/renew-certificates"
SETTINGS = "/etc/kubeops/renew-certificates.json"
SERVICE, TIMER = (f"/etc/systemd/system/{NAME}.{kind}" for kind in ("service", "timer"))
APPROVER = "/etc/systemd/system/kubeops-approve-kubelets.service"
MODULE_UTILS = Path(__file__).parents[3] / "module_utils"
STATES = ("unchanged", "present", "absent")
# The role's defaults. They shrink for certificates that are valid for a shorter time.
VALID_FOR, BEFORE, INTERVAL = timedelta(days=365), timedelta(days=30), timedelta(hours=12)
SHORTEST = timedelta(seconds=10)
# Lets the control plane start first after a boot.
FIRST_SECONDS = 600

_SERVICE = f"""\
# Managed by kubeops.cluster
# SPDX-License-Identifier: GPL-3.0-or-later
[Unit]
Description=Renewal of Kubernetes certificates
After=kubelet.service time-sync.target

[Service]
Type=oneshot
ExecStart={PROGRAM} {SETTINGS}
TimeoutStartSec=1h
UMask=0022
"""
_APPROVER = f"""\
# Managed by kubeops.cluster
# SPDX-License-Identifier: GPL-3.0-or-later
# Program: {{digest}}
[Unit]
Description=Approval of kubelet serving certificates that match the inventory

[Service]
ExecStart={PROGRAM} --approve-kubelets
Restart=always
RestartSec=10
SuccessExitStatus=143

[Install]
WantedBy=multi-user.target
"""
_TIMER = """\
# Managed by kubeops.cluster
# SPDX-License-Identifier: GPL-3.0-or-later
[Unit]
Description=Renewal of Kubernetes certificates that are due

[Timer]
OnActiveSec={first}
OnUnitInactiveSec={interval}
RandomizedDelaySec={delay}
AccuracySec=1

[Install]
WantedBy=timers.target
"""


@dataclass(frozen=True)
class Schedule:
    """How long new certificates are valid, how long before their expiry they are due, and how often that is checked."""

    valid_for: timedelta
    before: timedelta
    interval: timedelta


def _span(host: Host, name: str) -> timedelta:
    return duration.parse(str(host[f"{ROLE}_{name}"]), f"{ROLE}_{name}")


def _kubeadm_validity(host: Host) -> timedelta:
    """kubeadm's certificateValidityPeriod, such as 8760h0m0s, up to a year."""
    cluster = host.setting("kubeops_kubeadm_extra").get("ClusterConfiguration") or {}
    text = duration.for_go(str(cluster.get("certificateValidityPeriod") or ""))
    parts = [duration.parse(part, "certificateValidityPeriod") for part in re.findall(r"[\d.]*\d[hms](?!s)", text)]
    return min(sum(parts, timedelta()) or VALID_FOR, VALID_FOR)


def _etcd_validity(host: Host) -> timedelta:
    """The same on all hosts, although the variable may be one of the group etcd alone."""
    name, members = "etcd_certificate_valid_for", host.group("etcd")
    given = host.hostvars[min(members)].get(name) if members else None
    return duration.parse(str(given), name) if given else VALID_FOR


def schedule(host: Host) -> Schedule:
    """Refuse settings with which a certificate could expire between two runs, or would be renewed in every run."""
    valid_for, before, interval = (_span(host, name) for name in ("valid_for", "before", "timer_interval"))
    first_validity = _kubeadm_validity(host)
    if valid_for == VALID_FOR:
        valid_for = first_validity if before == BEFORE or before < first_validity else VALID_FOR
    if before == BEFORE:
        before = min(BEFORE, valid_for * 2 / 3)
    if interval == INTERVAL:
        interval = max(SHORTEST, min(INTERVAL, before / 10, first_validity / 10, _etcd_validity(host) / 30))
    if not SHORTEST <= interval <= before / 3 or valid_for <= before:
        raise Refusal(
            "the certificate renewal timer's settings do not fit together",
            f"renew_certificates_timer_interval is {duration.describe(interval)}, renew_certificates_before is "
            f"{duration.describe(before)}, renew_certificates_valid_for is {duration.describe(valid_for)}",
            "use an interval between 10s and a third of renew_certificates_before, so that a failed renewal is "
            "retried in time, and a validity that is longer than renew_certificates_before",
            rule="timer_settings",
        )
    return Schedule(valid_for, before, interval)


def request(host: Host) -> dict[str, Any]:
    """Validate the variables, and return what the role's tasks need."""
    state = host["renew_certificates_timer"]
    if state not in STATES:
        raise Refusal("renew_certificates_timer is invalid", repr(state), f"use one of {', '.join(STATES)}")
    if state == "present":
        schedule(host)
    return {"units": [TIMER, APPROVER]}


def settings(host: Host) -> dict[str, Any]:
    """As module_utils/_operations/renewal/unattended.py reads them."""
    directory = host.get("check_certificates_metric_directory") or ""
    return {
        **({} if _is_etcd_only(host) else {"renew": _of_kubeadm(host)}),
        **({"etcd_valid_for": _seconds(_etcd_validity(host))} if host.group("etcd") else {}),
        "old_copies": old_copies.retention(host),
        "metric_directory": directory,
        **(_for_metrics(host) if directory else {}),
    }


def _is_etcd_only(host: Host) -> bool:
    return host.name in host.group("etcd") and host.name not in host.group("control_plane")


def _seconds(span: timedelta) -> str:
    return f"{span.total_seconds():.0f}s"


def _of_kubeadm(host: Host) -> dict[str, Any]:
    planned = schedule(host)
    return {
        "select": "due",
        "names": [],
        "renew_before": _seconds(planned.before),
        "valid_for": _seconds(planned.valid_for),
        "max_outage": float(host["renew_certificates_max_outage"]),
        "kubeconfigs": named(host["renew_certificates_kubeconfigs"]),
        "api_required": True,
        "restore": "",
        "lock_timeout": 600,
    }


def _for_metrics(host: Host) -> dict[str, Any]:
    checked = ("warning", "critical", "ca_warning", "api_server_names", "node_addresses")
    return {
        "check": {
            **{name: host[f"check_certificates_{name}"] for name in checked},
            **{name: named(host[f"check_certificates_{name}"]) for name in ("paths", "endpoints")},
            "groups": [name for name in ("control_plane", "workers", "etcd") if host.name in host.group(name)],
            "served": True,
            "timeout": 3.0,
            "reference_time": 0.0,
            "max_clock_offset": 0.0,
        },
        "labels": {"cluster": host.setting("kubeops_cluster_name"), "host": host.name},
    }


def timer(host: Host, *, with_program: bool = False) -> dict[str, Any] | None:
    """The units and settings, or their removal; None if they are to stay as they are. The plan needs no program."""
    request(host)
    if host["renew_certificates_timer"] == "unchanged":
        return None
    if host["renew_certificates_timer"] == "absent":
        paths = (TIMER, SERVICE, APPROVER, SETTINGS, PROGRAM)
        return {"files": [{"path": path, "state": "absent", "backup": False} for path in paths]}
    seconds = int(schedule(host).interval.total_seconds())
    texts = {
        SETTINGS: json.dumps(settings(host), indent=4, sort_keys=True) + "\n",
        SERVICE: _SERVICE,
        TIMER: _TIMER.format(
            first=min(seconds, FIRST_SECONDS), interval=seconds, delay=min(seconds // 10, FIRST_SECONDS)
        ),
    }
    # With the digest, a new program is a change of a unit, which the plan shows and which restarts the approver.
    digest = node_program.digest(MODULE_UTILS)
    if _is_etcd_only(host):
        texts[SERVICE] += f"# Program: {digest}\n"
    else:
        texts[APPROVER] = _APPROVER.format(digest=digest)
    units = [unit for unit in (TIMER, APPROVER) if unit in texts]
    program = node_program.encoded(MODULE_UTILS, "_operations.renewal.unattended") if with_program else ""
    return {
        "program": {"path": PROGRAM, "content": program},
        "files": [{"path": path, "content": text} for path, text in texts.items()],
        "services": [{"name": Path(unit).name, "enabled": True, "when_changed": [unit]} for unit in units],
    }


STEPS: Steps = {"renewal_timer": RoleStep(ROLE, "managed_files", timer)}
