# SPDX-License-Identifier: GPL-3.0-or-later
---
security_fixes:
  - diagnose_cluster - the archive could contain passwords from the configuration of haproxy and keepalived, and from
    logged commands of containers, probes and volume drivers. It now keeps only load balancer settings that are known to
    be safe, and hides the arguments of those commands. If you have shared an archive, search it for such passwords.
bugfixes:
  - A refused plan of ``plan_upgrade``, ``upgrade_cluster`` or ``patch_nodes`` is printed once. A short task then fails
    with the first error and its fix. In a ``rescue``, read the whole plan from ``plan_upgrade_result``.
  - Preflight refuses an invalid option of a playbook once. Each host printed the role's whole argument spec. A refused
    restore or rescue is also printed for only one host.
  - Inline ``!vault`` values were refused as not being strings before ansible-core 2.19.
  - stop_cluster - Rook's Ceph daemons stop after their clients in any namespace, and the pod network stops after
    storage even if its namespace has a CSI driver.
  - preflight - no longer warns that Debian 13 is not tested.
minor_changes:
  - A run that waits in vain for the password prompt of sudo-rs ends with the fix, ``ansible_become_exe``.
  - A failed playbook ends with the cause and the fix, if later output has pushed them off the screen.
  - A failed wait for Ceph names the failing health checks. If only a flag such as ``noout`` remains, the wait ends at
    Rook's next status update, with the command that unsets it.
