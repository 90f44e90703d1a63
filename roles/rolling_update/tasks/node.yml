# SPDX-License-Identifier: GPL-3.0-or-later
# On the nodes of one batch. A control plane node is in maintenance from begin to end.
#
# __rolling_update_resumes: an interrupted run has begun this node. There is no plan yet, and the node may be broken.
---
- name: Run the hook before_node
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.before_node }}"
  when: upgrade_cluster_hooks.before_node is defined and not __rolling_update_resumes

- name: Take the API server out of service
  kubeops.cluster.node_step:
    function: nodes/maintenance.py:begin
    inputs: {load_balancers: "{{ omit if __rolling_update_resumes else __rolling_update_run.load_balancers }}"}
  when: upgrade_cluster_group == 'control_plane'

- name: Change the drained node
  block:
    - name: Drain the node
      kubeops.cluster.node_drain:
        batches: "{{ __rolling_update_options.batches }}"
        beside: "{{ __rolling_update_options.beside }}"
        reason: upgrade_cluster
        timeout: "{{ upgrade_cluster_drain_timeout }}"
        delete_empty_dir: "{{ upgrade_cluster_delete_empty_dir }}"
        evict_unmanaged: "{{ upgrade_cluster_evict_unmanaged }}"
        wait_for: "{{ upgrade_cluster_wait_for }}"
        wait_timeout: "{{ upgrade_cluster_wait_timeout }}"
      vars:
        __rolling_update_options: >-
          {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:drain',
                    batch=__rolling_update_batch) }}
      when: upgrade_cluster_drain | bool

    - name: Record the extended resources of a node that is not drained
      kubeops.cluster.node_drain:
        batches: "{{ __rolling_update_options.batches }}"
        beside: "{{ __rolling_update_options.beside }}"
        state: recorded
      vars:
        __rolling_update_options: >-
          {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:drain',
                    batch=__rolling_update_batch) }}
      when: not upgrade_cluster_drain | bool

    - name: Check again that the cluster can spare this node, since the drain may have taken minutes
      kubeops.cluster.node_step:
        function: nodes/maintenance.py:guard
        inputs: {load_balancers: "{{ omit if __rolling_update_resumes else __rolling_update_run.load_balancers }}"}
      when: upgrade_cluster_group == 'control_plane'

    - name: Upgrade the container runtime
      ansible.builtin.include_role:
        name: kubeops.cluster.container_runtime
      vars:
        container_runtime_allow_version_change: true
        container_runtime_step: install
        # The node has the sandbox image of this step, but not yet that of the final version.
        container_runtime_kubernetes_version: "{{ __rolling_update_version }}"
      when: __rolling_update_runtime | bool and not __rolling_update_windows

    - name: Make the operation's changes
      ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: change_node}
      when: "'change_node' in __rolling_update_stages"

    - name: Install the newest packages
      kubeops.cluster.newest_packages:
        keep: "{{ __rolling_update_options.keep }}"
        keep_minor: "{{ __rolling_update_options.keep_minor }}"
        keys: "{{ __rolling_update_options['keys'] }}"
        contents: "{{ __rolling_update_options.contents }}"
        proxies: "{{ __rolling_update_options.proxies }}"
      vars:
        __rolling_update_options: "{{ lookup('kubeops.cluster.module_options', 'create/repositories.py:newest') }}"
      environment: "{{ __upgrade_cluster_environment }}"
      when: __rolling_update_os_packages | bool and not __rolling_update_windows

    - name: Harden the files that were replaced
      kubeops.cluster.node_hardening:
      when: not __rolling_update_windows

    - name: Run the hook drained_node
      ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.drained_node }}"
      when: upgrade_cluster_hooks.drained_node is defined

    - name: Start the new software on Linux
      when: not __rolling_update_windows
      block:
        - name: Check whether the node needs a reboot
          kubeops.cluster.patch_facts:
            packages: false
            reboot: "{{ __rolling_update_reboot_if_required | bool }}"
          register: __rolling_update_pending
          when: __rolling_update_reboot_if_required | bool or (__rolling_update_reboot | bool and __rolling_update_cilium)

        - name: Refuse to boot a kernel on which Cilium exits
          kubeops.cluster.role_plan:
            function: upgrade/kernel.py:refuse_node
            inputs: {pending: "{{ __rolling_update_pending }}", seen: {pod_networks: "{{ __rolling_update_networks }}"}}
          when: __rolling_update_reboots and __rolling_update_cilium

        - name: Hand over etcd leadership and the virtual address
          kubeops.cluster.node_step:
            function: nodes/maintenance.py:prepare_shutdown
            inputs: {load_balancers: "{{ omit if __rolling_update_resumes else __rolling_update_run.load_balancers }}"}
          register: __rolling_update_shutdown
          when: __rolling_update_reboots and upgrade_cluster_group == 'control_plane'

        - name: Hand over the virtual address of a worker that is also a load balancer
          kubeops.cluster.virtual_address:
          when:
            - __rolling_update_reboots and upgrade_cluster_group != 'control_plane'
            - >-
              inventory_hostname in (groups['load_balancers'] | default([]) if __rolling_update_resumes
                                     else __rolling_update_run.load_balancers)

        - name: Reboot
          ansible.builtin.reboot:
            reboot_timeout: "{{ upgrade_cluster_reboot_timeout }}"
          register: __rolling_update_rebooted
          when: __rolling_update_reboots

        - name: Restart the kubelet, and wait until the node is Ready
          kubeops.cluster.kubelet_upgrade:
            version: "{{ __rolling_update_version }}"
            state: "{{ 'rebooted' if __rolling_update_rebooted.rebooted | default(false) else 'running' }}"
          when: not __rolling_update_resumes

    - name: Wait until the Windows node is Ready
      kubeops.cluster.nodes_ready:
        nodes: ["{{ __rolling_update_node }}"]
        timeout: 300
      register: __rolling_update_readiness
      failed_when: __rolling_update_readiness.not_ready | default({}) | length > 0
      when: __rolling_update_windows
  rescue:
    - name: Record the failure
      kubeops.cluster.role_plan:
        function: upgrade/upgrade.py:last_failure
        inputs: {task: "{{ __upgrade_cluster_failed_task }}"}
      register: __rolling_update_failure

    - name: Return the API server to the load balancers
      kubeops.cluster.node_step:
        function: nodes/maintenance.py:abort
        options: {virtual_address: "{{ __rolling_update_shutdown.changed | default(false) }}"}
        inputs: {load_balancers: "{{ omit if __rolling_update_resumes else __rolling_update_run.load_balancers }}"}
      when: upgrade_cluster_group == 'control_plane'

    - name: Report the failure
      ansible.builtin.fail:
        msg: "{{ __rolling_update_failure.cause }}"

- name: Verify the API server, and return it to the load balancers
  kubeops.cluster.node_step:
    function: nodes/maintenance.py:end
    inputs: {load_balancers: "{{ omit if __rolling_update_resumes else __rolling_update_run.load_balancers }}"}
  when: upgrade_cluster_group == 'control_plane'

- name: Continue to measure API availability after a reboot
  kubeops.cluster.api_probe:
    state: running
    server: "{{ kubeops_endpoint | default('', true) }}"
    hours: 72
  when:
    - __rolling_update_rebooted.rebooted | default(false) and not __rolling_update_resumes
    - inventory_hostname == __rolling_update_run.probe_host

- name: Test the changed node
  ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: test_node}
  when:
    - "'test_node' in __rolling_update_stages"
    - not ansible_check_mode

- name: Uncordon the node
  kubeops.cluster.node_drain:
    batches: [["{{ __rolling_update_node }}"]]
    reason: upgrade_cluster
    state: schedulable
    wait_timeout: "{{ upgrade_cluster_wait_timeout }}"

- name: Run the hook after_node
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_node }}"
  when: upgrade_cluster_hooks.after_node is defined
