# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The systemd units and paths of the backup timer (pure)."""

from __future__ import annotations

PROGRAM = "/usr/local/lib/kubeops/etcd-backup"
SETTINGS = "/etc/kubeops/etcd-backup.json"
SERVICE = "/etc/systemd/system/kubeops-etcd-backup.service"
TIMER = "/etc/systemd/system/kubeops-etcd-backup.timer"
RECIPIENTS = "/etc/kubeops/etcd-backup-recipients"
# The cluster's own backup key. Only control plane nodes have the private part.
KEY = "/etc/kubeops/etcd-backup.key"
PUBLIC_KEY = f"{KEY}.pub"
# Exists from the timer's installation until the cluster is known to have a backup.
FIRST_BACKUP = "/etc/kubeops/etcd-backup-due"
KEYS_SERVICE = "/etc/systemd/system/kubeops-etcd-keys.service"

_SERVICE = f"""\
# Managed by kubeops.cluster
# SPDX-License-Identifier: GPL-3.0-or-later
[Unit]
Description=Snapshot of etcd, verified, shipped and thinned out
Documentation=https://etcd.io/docs/v3.6/op-guide/recovery/
Wants=network-online.target
# A snapshot has its time in its name, and others are removed by their age. A target of the kind that is not pulled in.
After=network-online.target time-sync.target

[Service]
Type=oneshot
ExecStart={PROGRAM} {SETTINGS}
# It may wait for the snapshot of a playbook's run before its own, each with a proof of up to an hour, and then ships.
TimeoutStartSec=4h
# etcd beside it comes first.
Nice=10
IOSchedulingClass=idle
CPUWeight=20
NoNewPrivileges=true
ProtectSystem=full
# For the removal of kubeadm's expired backups.
ReadWritePaths=-/etc/kubernetes/tmp
PrivateTmp=true
UMask=0077
"""
_TIMER = """\
# Managed by kubeops.cluster
# SPDX-License-Identifier: GPL-3.0-or-later
[Unit]
Description=Snapshots of etcd every {interval}

[Timer]
OnBootSec=10min
OnUnitActiveSec={interval}
RandomizedDelaySec={delay}

[Install]
WantedBy=timers.target
"""
KEYS_UNIT = f"""\
# Managed by kubeops.cluster
# SPDX-License-Identifier: GPL-3.0-or-later
[Unit]
Description=Store this host's keys in etcd, encrypted, for complete backups

[Service]
ExecStart={PROGRAM} watch-keys
Restart=always
RestartSec=10
NoNewPrivileges=true
ProtectSystem=full

[Install]
WantedBy=multi-user.target
"""


def files(interval: str, delay: str) -> dict[str, str]:
    """Return the service and timer units, as path: content."""
    return {SERVICE: _SERVICE, TIMER: _TIMER.format(interval=interval, delay=delay)}
