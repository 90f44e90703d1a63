# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Restore the newest backup on a spare host
  hosts: control_plane:spare1
  gather_facts: false
  roles:
    - role: kubeops.cluster.drill_restore
      node: spare1
      drill_restore_directory: /home/alice/backups/test
