# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Refuse unknown kinds of work and unreadable files
  kubeops.cluster.role_plan: {function: "upgrade/patch.py:refuse_request"}
  run_once: true

- name: Observe nodes and cluster
  ansible.builtin.import_tasks: observe.yml

- name: Check for package updates and pending reboots
  kubeops.cluster.patch_facts:
    packages: "{{ __plan_upgrade_options.packages }}"
    keep: "{{ __plan_upgrade_options.keep }}"
    keep_minor: "{{ __plan_upgrade_options.keep_minor }}"
    proxies: "{{ __plan_upgrade_options.proxies }}"
  vars:
    __plan_upgrade_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/patch.py:facts') }}"
  register: __plan_upgrade_pending

- name: Decide what the node needs
  kubeops.cluster.role_plan:
    function: upgrade/patch.py:needs
    inputs:
      pending: "{{ __plan_upgrade_pending }}"
      seen: "{{ __plan_upgrade_seen }}"
  register: __plan_upgrade_needs

- name: Refuse reboots that would turn swap on
  kubeops.cluster.role_plan:
    function: upgrade/patch.py:refuse_swap
    per_host: {needed: __plan_upgrade_needs, pending: __plan_upgrade_pending}
  run_once: true

- name: Plan the patching
  ansible.builtin.import_tasks: work.yml
  vars:
    __plan_upgrade_work: >-
      {{ lookup('kubeops.cluster.module_options', 'upgrade/patch.py:plan',
                per_host={'needed': '__plan_upgrade_needs'}) }}
