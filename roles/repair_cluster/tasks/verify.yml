# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Diagnose again
  ansible.builtin.import_role: {name: kubeops.cluster.diagnose_cluster, tasks_from: inspect, rolespec_validate: false}
  vars:
    __diagnose_cluster_repairing: false
    # Kubelets, kube-proxy and CoreDNS need up to a minute to reconnect.
    __diagnose_cluster_after_outage: "{{ __repair_cluster.after_outage }}"

- name: Result - show what is still wrong
  kubeops.cluster.role_plan:
    function: health/repair.py:remaining
    per_host:
      collected: __diagnose_cluster_evidence
      probed: __diagnose_cluster_paths
      compared: __diagnose_cluster_compared
  run_once: true
