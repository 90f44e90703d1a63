# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Remove every backup copy of old keys and data, for example after a key was compromised
  hosts: all
  gather_facts: false
  roles:
    - role: kubeops.cluster.old_copies
      old_copies_days: 0
