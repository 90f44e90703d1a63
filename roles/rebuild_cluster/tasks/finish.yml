# SPDX-License-Identifier: GPL-3.0-or-later
---
# It gets this pod network last. By then its kubelet retries the mounts of pods only every two minutes.
- name: Start the waiting pods of the first node
  when:
    - inventory_hostname == __rebuild_cluster.first
    - kubeops_cni | default('') == 'bridge'
  block:
    - name: Restart the kubelet
      kubeops.cluster.runtime_restart:
        units: [kubelet]

    - name: Find the addresses of DNS and the API
      kubeops.cluster.restored_cluster:
        state: ready
      register: __rebuild_cluster_ready
      when: kubeops_dns_cache | default(false) | bool

    - name: Wait until the DNS cache responds
      kubeops.cluster.restored_cluster:
        state: verified
        targets: "{{ __rebuild_cluster_options.targets }}"
      vars:
        __rebuild_cluster_options: >-
          {{ lookup('kubeops.cluster.module_options', 'etcd/since_snapshot.py:probes', per_host={'ready': '__rebuild_cluster_ready'}) }}
      when:
        - __rebuild_cluster_ready is not skipped
        - __rebuild_cluster_options | length > 0

- name: Update Cilium's objects that have old addresses
  kubeops.cluster.restored_cluster:
    state: repaired
  when: inventory_hostname == __rebuild_cluster.first

# The record stays on all hosts until none needs another run.
- name: Require every host to be rebuilt
  kubeops.cluster.role_plan: {function: "etcd/etcd_restore.py:refuse_partial"}
  run_once: true

- name: Remove the snapshot, and the record of the rebuild
  ansible.builtin.file:
    path: "{{ item }}"
    state: absent
  loop: ["{{ __rebuild_cluster_directory }}", /etc/kubeops/rebuild]

- name: Result - name the rebuilt nodes
  ansible.builtin.debug:
    msg: >-
      Rebuilt the control plane on {{ groups['control_plane'] | join(', ') }} from
      {{ __rebuild_cluster_backup.path | basename }}.
  run_once: true
