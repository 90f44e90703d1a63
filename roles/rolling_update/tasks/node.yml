# SPDX-License-Identifier: GPL-3.0-or-later
# On the nodes of one batch. A control plane node is in maintenance from begin to end.
#
# __rolling_update_resumes: an interrupted run has begun this node. There is no plan yet, and the node may be broken.
#
# Ansible starts a process for each task and host, even to skip the task. So a task that the whole batch skips is run_once.
---
- name: Run the hook before_node
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.before_node }}"
  when: upgrade_cluster_hooks.before_node is defined and not __rolling_update_resumes

- name: Take the API server out of service
  kubeops.cluster.node_step:
    function: nodes/maintenance.py:begin
    inputs: {load_balancers: "{{ omit if __rolling_update_resumes else __rolling_update_run.load_balancers }}"}
  when: upgrade_cluster_group == 'control_plane'
  run_once: "{{ upgrade_cluster_group != 'control_plane' }}"

- name: Change the drained node
  block:
    - name: Drain the node
      kubeops.cluster.node_step:
        function: upgrade/upgrade_steps.py:drain
        inputs: {batch: "{{ __rolling_update_batch }}"}

    - name: Check again that the cluster can spare this node, since the drain may have taken minutes
      kubeops.cluster.node_step:
        function: nodes/maintenance.py:guard
        inputs: {load_balancers: "{{ omit if __rolling_update_resumes else __rolling_update_run.load_balancers }}"}
      when: upgrade_cluster_group == 'control_plane'
      run_once: "{{ upgrade_cluster_group != 'control_plane' }}"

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
      run_once: "{{ 'change_node' not in __rolling_update_stages }}"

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

    - name: Reboot if that is wanted or required
      ansible.builtin.include_tasks: reboot.yml
      when: (__rolling_update_reboot | bool or __rolling_update_reboot_if_required | bool) and not __rolling_update_windows

    - name: Restart the kubelet, and wait until the node is Ready
      kubeops.cluster.kubelet_upgrade:
        version: "{{ __rolling_update_version }}"
        state: "{{ 'rebooted' if __rolling_update_rebooted.rebooted | default(false) else 'running' }}"
      when: not (__rolling_update_resumes or __rolling_update_windows)

    - name: Wait until the Windows node is Ready
      kubeops.cluster.nodes_ready:
        nodes: ["{{ __rolling_update_node }}"]
        timeout: 300
      register: __rolling_update_ready
      failed_when: __rolling_update_ready.not_ready | default({}) | length > 0
      when: __rolling_update_windows
      run_once: "{{ __rolling_update_only_linux }}"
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
  run_once: "{{ upgrade_cluster_group != 'control_plane' }}"

- name: Continue to measure API availability after a reboot
  kubeops.cluster.api_probe:
    state: running
    server: "{{ kubeops_endpoint | default('', true) }}"
    hours: 72
  when:
    - __rolling_update_rebooted.rebooted | default(false) and not __rolling_update_resumes
    - inventory_hostname == __rolling_update_run.probe_host
  run_once: "{{ upgrade_cluster_group != 'control_plane' }}"

- name: Test the changed node
  ansible.builtin.include_role: {name: "{{ __rolling_update_role }}", tasks_from: test_node}
  when:
    - "'test_node' in __rolling_update_stages"
    - not ansible_check_mode
  run_once: "{{ 'test_node' not in __rolling_update_stages }}"

- name: Uncordon the node
  kubeops.cluster.node_drain:
    batches: [["{{ __rolling_update_node }}"]]
    reason: upgrade_cluster
    state: schedulable
    pod_network: "{{ 'test_node' not in __rolling_update_stages }}"
    wait_timeout: "{{ upgrade_cluster_wait_timeout }}"

- name: Run the hook after_node
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_node }}"
  when: upgrade_cluster_hooks.after_node is defined
