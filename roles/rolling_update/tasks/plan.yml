# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Find nodes that an interrupted run has left half changed
  ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: find_unfinished}
  when: "'find_unfinished' in __rolling_update_stages"

# Such a node may be broken, so it comes before the gates of the plan.
- name: Finish them
  when: not ansible_check_mode
  any_errors_fatal: true
  block:
    - name: Finish the nodes that are half changed, one at a time
      ansible.builtin.include_tasks: node.yml
      loop: "{{ __rolling_update_unfinished | batch(1) | select('contains', inventory_hostname) | list }}"
      loop_control:
        loop_var: __rolling_update_batch
      vars:
        __rolling_update_resumes: true
        upgrade_cluster_group: "{{ 'control_plane' if inventory_hostname in groups['control_plane'] else 'workers' }}"
        upgrade_cluster_hop: {kind: "{{ __rolling_update_operation }}", from: "", to: ""}

- name: Plan what remains
  ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: plan}

# plan_upgrade_dest and plan_upgrade_fail let a plan pass that refuses; a run never does.
- name: Refuse an unsafe plan
  kubeops.cluster.role_plan: {function: "upgrade/refused_plan.py:refuse"}
  run_once: true
  when: not plan_upgrade_result.allowed

# The plan of patch_nodes has done this for the nodes that it changes.
- name: Refuse kernels on which Cilium exits
  when:
    - __rolling_update_cilium and __rolling_update_operation != 'patch_nodes' and not __rolling_update_windows
    - __rolling_update_os_packages | bool or __rolling_update_reboot | bool or __rolling_update_reboot_if_required | bool
  any_errors_fatal: true
  block:
    - name: Find the kernel of the next boot
      kubeops.cluster.patch_facts:
        packages: "{{ __rolling_update_os_packages | bool }}"
        reboot: false
        keep: "{{ __rolling_update_options.keep }}"
        keep_minor: "{{ __rolling_update_options.keep_minor }}"
        proxies: "{{ __rolling_update_options.proxies }}"
      vars:
        __rolling_update_options: "{{ lookup('kubeops.cluster.module_options', 'upgrade/kernel.py:facts') }}"
      register: __rolling_update_kernels

    - name: Compare the kernel with Cilium's version
      kubeops.cluster.role_plan:
        function: upgrade/kernel.py:refuse_node
        inputs: {pending: "{{ __rolling_update_kernels }}", seen: {pod_networks: "{{ __rolling_update_networks }}"}}
