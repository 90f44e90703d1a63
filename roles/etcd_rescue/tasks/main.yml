# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Show which cluster this is
  kubeops.cluster.cluster_identity:
    name: "{{ kubeops_cluster_name | default('kubernetes') }}"
  register: __etcd_rescue_identity
  run_once: true

- name: Require the cluster's name and exactly one member
  kubeops.cluster.role_plan:
    function: etcd/etcd_rescue.py:refuse_member
    inputs:
      identity: "{{ __etcd_rescue_identity }}"
  register: __etcd_rescue_self

- name: Find the data directory
  kubeops.cluster.etcd_data_facts:
    data_dir: "{{ __etcd_rescue_options.data_dir }}"
    static_pod: "{{ __etcd_rescue_options.static_pod }}"
    identify: false
  vars:
    __etcd_rescue_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/etcd_rescue.py:data',
                found=__etcd_rescue_disk | default({})) }}
  register: __etcd_rescue_disk

- name: Compare names and addresses with those of the members
  kubeops.cluster.role_plan:
    function: etcd/etcd_restore.py:refuse_settings
    inputs:
      found: "{{ __etcd_rescue_disk }}"

- name: Check whether the host was reinstalled
  ansible.builtin.include_role:
    name: kubeops.cluster.etcd_restore
    tasks_from: bare.yml

- name: Set up the reinstalled host
  ansible.builtin.include_role:
    name: kubeops.cluster.etcd_restore
    tasks_from: set_up.yml
  when: __etcd_restore.bare | length > 0

- name: Remove the member, and let it join again
  kubeops.cluster.node_step:
    function: etcd/etcd_rescue.py:replacement
    inputs:
      found: "{{ __etcd_rescue_disk }}"
  throttle: 1
  # In check mode, a reinstalled host has no certificates with which to query the others.
  when: __etcd_restore.bare | length == 0

# The kubelet could not report its status while its API server had no etcd.
- name: Wait until API server and node are healthy
  kubeops.cluster.nodes_ready:
    nodes: ["{{ __etcd_rescue_self.name }}"]
    timeout: "{{ etcd_rescue_timeout | int + 300 }}"
  register: __etcd_rescue_node
  when: __etcd_rescue_self.stacked and not ansible_check_mode

- name: Fail if the node is not healthy
  ansible.builtin.assert:
    that: __etcd_rescue_node.not_ready | default({}) | length == 0
    quiet: true
    fail_msg: >-
      The member works, but its node is not Ready: {{ __etcd_rescue_node.not_ready | default({}) | to_json }}. Fix: check
      journalctl -u kubelet on {{ inventory_hostname }}, then run the same playbook again.
