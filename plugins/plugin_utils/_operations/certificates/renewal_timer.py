# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The systemd timer that renews a control plane's certificates."""

from __future__ import annotations

import json
from datetime import timedelta
from typing import Any

from ....module_utils._core import duration
from ....module_utils._core.errors import Refusal
from ..._run.host import Host, named

ROLE = "renew_certificates"
NAME = "kubeops-renew-certificates"
PROGRAM = "/usr/local/lib/kubeops/renew-certificates"
SETTINGS = "/etc/kubeops/renew-certificates.json"
SERVICE, TIMER = (f"/etc/systemd/system/{NAME}.{kind}" for kind in ("service", "timer"))
STATES = ("unchanged", "present", "absent")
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


def _span(host: Host, name: str) -> timedelta:
    return duration.parse(str(host[f"{ROLE}_{name}"]), f"{ROLE}_{name}")


def request(host: Host) -> dict[str, Any]:
    """Refuse settings with which a certificate could expire between two runs, or would be renewed in every run."""
    state = host["renew_certificates_timer"]
    if state not in STATES:
        raise Refusal("renew_certificates_timer is invalid", repr(state), f"use one of {', '.join(STATES)}")
    if state == "present":
        interval, before, valid_for = (_span(host, name) for name in ("timer_interval", "before", "valid_for"))
        if not SHORTEST <= interval <= before / 3 or valid_for <= before:
            raise Refusal(
                "the certificate renewal timer's settings do not fit together",
                f"renew_certificates_timer_interval is {duration.describe(interval)}, renew_certificates_before is "
                f"{duration.describe(before)}, renew_certificates_valid_for is {duration.describe(valid_for)}",
                "use an interval between 10s and a third of renew_certificates_before, so that a failed renewal is "
                "retried in time, and a validity that is longer than renew_certificates_before",
                rule="timer_settings",
            )
    return {"program": PROGRAM, "unit": TIMER}


def settings(host: Host) -> dict[str, Any]:
    """As module_utils/_operations/renewal/unattended.py reads them."""
    checked = ("warning", "critical", "ca_warning", "api_server_names", "node_addresses")
    return {
        "renew": {
            "select": "due",
            "names": [],
            "renew_before": str(host["renew_certificates_before"]),
            "valid_for": str(host["renew_certificates_valid_for"]),
            "max_outage": float(host["renew_certificates_max_outage"]),
            "kubeconfigs": named(host["renew_certificates_kubeconfigs"]),
            "api_required": True,
            "restore": "",
            "lock_timeout": 600,
        },
        "check": {
            **{name: host[f"check_certificates_{name}"] for name in checked},
            **{name: named(host[f"check_certificates_{name}"]) for name in ("paths", "endpoints")},
            "groups": [name for name in ("control_plane", "workers", "etcd") if host.name in host.group(name)],
            "served": True,
            "timeout": 3.0,
            "reference_time": 0.0,
            "max_clock_offset": 0.0,
        },
        "metric_directory": host["check_certificates_metric_directory"],
        "labels": {"cluster": host.setting("kubeops_cluster_name"), "host": host.name},
    }


def timer(host: Host) -> dict[str, Any]:
    """The timer's units and settings, or their removal."""
    if host["renew_certificates_timer"] == "absent":
        return {
            "files": [
                {"path": path, "state": "absent", "backup": False} for path in (TIMER, SERVICE, SETTINGS, PROGRAM)
            ]
        }
    seconds = int(_span(host, "timer_interval").total_seconds())
    texts = {
        SETTINGS: json.dumps(settings(host), indent=4, sort_keys=True) + "\n",
        SERVICE: _SERVICE,
        TIMER: _TIMER.format(
            first=min(seconds, FIRST_SECONDS), interval=seconds, delay=min(seconds // 10, FIRST_SECONDS)
        ),
    }
    return {
        "files": [{"path": path, "content": text} for path, text in texts.items()],
        "services": [{"name": f"{NAME}.timer", "enabled": True, "when_changed": [TIMER]}],
    }
