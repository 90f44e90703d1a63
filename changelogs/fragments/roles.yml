# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    The roles that set up nodes, and those for certificates and etcd backups, call their modules by name and list the
    options. The README of each role links its other tasks to their module and source file.
  - >-
    windows_worker - ``ansible_become=true`` as an extra variable now also applies to the tasks on Windows nodes, which have no sudo.
    Use ``--become`` or the inventory instead.
