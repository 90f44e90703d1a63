# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Read the CAs of the control plane
  kubeops.cluster.restored_cluster:
    state: observed
  register: __etcd_restore_seen
  when: "'control_plane' in group_names"

- name: Remove retired CAs and revoked access from the restored data
  kubeops.cluster.restored_cluster:
    state: trusted
    machines: "{{ __etcd_restore_options.machines }}"
    revoked: "{{ __etcd_restore_options.revoked }}"
    endpoints: "{{ __etcd_restore_options.endpoints | default(omit) }}"
    ca_file: "{{ __etcd_restore_options.ca_file | default(omit) }}"
    cert_file: "{{ __etcd_restore_options.cert_file | default(omit) }}"
    key_file: "{{ __etcd_restore_options.key_file | default(omit) }}"
  vars:
    __etcd_restore_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/since_snapshot.py:authorities',
                revoked=__etcd_restore_changes.revoked | default([]), per_host={'seen': '__etcd_restore_seen'}) }}
  when: not ansible_check_mode and __etcd_restore.first

# Any control plane node may be the only one that has saved it.
- name: Keep the running Cilium if the snapshot has another version or API address
  kubeops.cluster.restored_cluster:
    state: kept
  throttle: 1
  when: __etcd_restore_seen.before.cilium | default({}) | length > 0

# Otherwise a later rescue would delete access that has been granted again.
- name: Forget the revoked access
  when: __etcd_restore_seen.before.revoked | default([]) | length > 0 and not ansible_check_mode
  block:
    - name: List the revoked access (a warning above names any that is back)
      ansible.builtin.debug:
        msg: "{{ __etcd_restore_seen.before.revoked }}"

    - name: Save the cluster's state without it
      kubeops.cluster.restored_cluster:
        state: saved
