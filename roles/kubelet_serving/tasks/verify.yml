# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Make the API servers verify kubelets
  ansible.builtin.include_role: {name: kubeops.cluster.control_plane, tasks_from: verify_kubelets}
