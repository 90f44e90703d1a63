# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write the inventory's files, and the client certificate for an external etcd
  ansible.builtin.include_role:
    name: kubeops.cluster.control_plane
    tasks_from: "{{ item }}"
    public: true
  loop: [files, etcd_client]

- name: Start the first control plane node on the restored data
  kubeops.cluster.kubeadm_rebuild:
    state: started
    node: "{{ __rebuild_cluster_options.node }}"
    documents: "{{ __rebuild_cluster_options.documents }}"
    files: "{{ __rebuild_cluster_options.files }}"
    snapshot: "{{ __rebuild_cluster_options.snapshot }}"
    staying: "{{ __rebuild_cluster_options.staying }}"
    wait_for_network: "{{ __rebuild_cluster_options.wait_for_network }}"
    proxy_variables: "{{ __rebuild_cluster_backup.proxy_variables }}"
    extra: "{{ kubeops_kubeadm_extra | default({}, true) }}"
  vars:
    __rebuild_cluster_options: >-
      {{ lookup('kubeops.cluster.module_options', 'rebuild/options.py:first_node',
                backup=__rebuild_cluster_backup, plan=__rebuild_cluster) }}
