# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Read the version, endpoint and CAs of the control plane
  kubeops.cluster.restored_cluster:
    state: observed
  register: __etcd_aftermath_seen
  when: "'control_plane' in group_names"

- name: Choose the node that updates the restored objects
  kubeops.cluster.role_plan:
    function: etcd/since_snapshot.py:updater
    per_host: {seen: __etcd_aftermath_seen}
  register: __etcd_aftermath_updater
  run_once: true

- name: Bring the restored objects up to date with the machines
  kubeops.cluster.restored_cluster:
    state: updated
    machines: "{{ __etcd_aftermath_updater.machines }}"
    nodes: "{{ __etcd_aftermath.names | default([]) }}"
    control_planes: "{{ __etcd_aftermath_updater.control_planes }}"
    timeout: "{{ etcd_aftermath_timeout }}"
  register: __etcd_aftermath_updated
  delegate_to: "{{ __etcd_aftermath_updater.host | default(inventory_hostname) }}"
  run_once: true

- name: List what was updated
  kubeops.cluster.role_plan:
    function: etcd/since_snapshot.py:updated
    inputs:
      steps: "{{ __etcd_aftermath_updated.plan }}"
      unregistered: "{{ __etcd_aftermath_updated.unregistered }}"
  register: __etcd_aftermath_due
  run_once: true

# A kubelet creates its Node and CSINode only when it starts (registerWithAPIServer in pkg/kubelet).
- name: Restart the kubelets that the snapshot does not know
  ansible.builtin.command: systemctl try-restart kubelet  # noqa: command-instead-of-module - it would start a stopped one
  changed_when: true
  when: inventory_hostname in __etcd_aftermath_due.kubelets

- name: Remove the saved state from before the restore
  kubeops.cluster.restored_cluster:
    state: absent
  when: "'control_plane' in group_names"
