# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Kubespray - complete backups keep the filter of ``kubelet_systemd_hardening``. ``rebuild_cluster`` restores it if the
    endpoint is an IP address.
