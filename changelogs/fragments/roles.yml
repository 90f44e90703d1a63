# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    The roles that set up nodes, and those for certificates and etcd backups, call their modules by name and list the
    options. The README of each role links its other tasks to their module and source file.
  - >-
    In an inventory with Windows workers, the extra variable ``ansible_become`` counts as a variable of each host, so a
    value in ``host_vars`` now overrides it.
  - windows_worker - to use ``runas``, set both ``ansible_become`` and ``ansible_become_method`` in the inventory.
