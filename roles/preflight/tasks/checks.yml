# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check the inventory
  kubeops.cluster.preflight:
    phase: inventory
    ignore: "{{ preflight_ignore }}"
    end_of_life: "{{ preflight_end_of_life }}"
  run_once: true
  register: __preflight_inventory

- name: Verify the signatures of what will be installed
  kubeops.cluster.role_plan: {function: "create/signatures.py:of_inventory"}
  run_once: true

- name: Observe the node
  kubeops.cluster.node_facts:
    disks: "{{ preflight_disk_free_mib | list }}"
    reachability: __preflight_probe
  vars:
    __preflight_probe: >-
      {{ dict(__preflight_inventory.targets[inventory_hostname], timeout=preflight_reachability_timeout)
         if preflight_reachability | bool else {} }}
  register: __preflight_reachability

- name: Check the nodes
  kubeops.cluster.preflight:
    phase: nodes
    ignore: "{{ preflight_ignore }}"
    end_of_life: "{{ preflight_end_of_life }}"
    reachability: __preflight_reachability
    thresholds:
      control_plane_cpus: "{{ preflight_control_plane_cpus }}"
      control_plane_memory_mib: "{{ preflight_control_plane_memory_mib }}"
      worker_cpus: "{{ preflight_worker_cpus }}"
      worker_memory_mib: "{{ preflight_worker_memory_mib }}"
      disk_free_mib: "{{ preflight_disk_free_mib }}"
      windows_disk_free_mib: "{{ preflight_windows_disk_free_mib }}"
      time_offset: "{{ preflight_time_offset }}"
      tested_os: "{{ preflight_tested_os }}"
  run_once: true
  register: __preflight_nodes
