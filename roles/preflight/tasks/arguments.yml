# SPDX-License-Identifier: GPL-3.0-or-later
# For a playbook that imports the parts of main.yml. Ansible's own validation would be one more task on every host.
---
- name: Validate the role's arguments on all hosts
  kubeops.cluster.preflight:
    phase: arguments
  run_once: true
