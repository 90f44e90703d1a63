# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Load the settings of the plan
  ansible.builtin.include_role: {name: kubeops.cluster.plan_upgrade, tasks_from: variables, public: true}
  run_once: true

- name: Refuse unknown kinds of work and unreadable files
  kubeops.cluster.role_plan: {function: "upgrade/patch.py:refuse_request"}
  run_once: true

- name: Observe nodes and cluster
  ansible.builtin.include_role: {name: kubeops.cluster.plan_upgrade, tasks_from: observe}

- name: Check for package updates and pending reboots
  kubeops.cluster.patch_facts:
    packages: "{{ __patch_nodes_options.packages }}"
    keep: "{{ __patch_nodes_options.keep }}"
    keep_minor: "{{ __patch_nodes_options.keep_minor }}"
    proxies: "{{ __patch_nodes_options.proxies }}"
  vars:
    __patch_nodes_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/patch.py:facts') }}"
  register: __patch_nodes_pending

- name: Decide what the node needs
  kubeops.cluster.role_plan:
    function: upgrade/patch.py:needs
    inputs:
      pending: "{{ __patch_nodes_pending }}"
      # Ansible copies this for each host, and the rest grows with the pods.
      seen: {cluster: {nodes: "{{ __plan_upgrade_seen.cluster.nodes | default([]) }}"}}
  register: __patch_nodes_needs

- name: Refuse reboots that would turn swap on
  kubeops.cluster.role_plan:
    function: upgrade/patch.py:refuse_swap
    per_host: {needed: __patch_nodes_needs, pending: __patch_nodes_pending}
  run_once: true

- name: Refuse kernels on which Cilium exits
  kubeops.cluster.role_plan:
    function: upgrade/kernel.py:refuse_plan
    inputs:
      seen: {pod_networks: "{{ __plan_upgrade_seen.cluster.pod_networks | default([]) }}"}
    per_host: {needed: __patch_nodes_needs, pending: __patch_nodes_pending}
  run_once: true

- name: Plan the patching
  ansible.builtin.include_role: {name: kubeops.cluster.plan_upgrade, tasks_from: work}
  vars:
    __plan_upgrade_work: >-
      {{ lookup('kubeops.cluster.module_options', 'upgrade/patch.py:plan',
                per_host={'needed': '__patch_nodes_needs'}) }}
