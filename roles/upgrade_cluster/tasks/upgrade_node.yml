# SPDX-License-Identifier: GPL-3.0-or-later
# On the nodes of one batch. A control plane node is in maintenance from upgrade_begin to upgrade_end.
---
- name: Run the hook before_node
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.before_node }}"
  when: upgrade_cluster_hooks.before_node is defined

- name: Take the API server out of service
  kubeops.cluster.node_step:
    function: nodes/maintenance.py:begin
    inputs: {load_balancers: "{{ __upgrade_cluster_run.load_balancers }}"}
  when: upgrade_cluster_group == 'control_plane'

- name: Upgrade the kubelet
  block:
    - name: Drain the node
      kubeops.cluster.node_drain:
        batches: "{{ __upgrade_cluster_options.batches }}"
        beside: "{{ __upgrade_cluster_options.beside }}"
        reason: upgrade_cluster
        timeout: "{{ upgrade_cluster_drain_timeout }}"
        delete_empty_dir: "{{ upgrade_cluster_delete_empty_dir }}"
        evict_unmanaged: "{{ upgrade_cluster_evict_unmanaged }}"
        wait_for: "{{ upgrade_cluster_wait_for }}"
        wait_timeout: "{{ upgrade_cluster_wait_timeout }}"
      vars:
        __upgrade_cluster_options: >-
          {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:drain',
                    batch=__upgrade_cluster_batch) }}
      when: upgrade_cluster_drain | bool

    - name: Record the extended resources of a node that is not drained
      kubeops.cluster.node_drain:
        batches: "{{ __upgrade_cluster_options.batches }}"
        beside: "{{ __upgrade_cluster_options.beside }}"
        state: recorded
      vars:
        __upgrade_cluster_options: >-
          {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:drain',
                    batch=__upgrade_cluster_batch) }}
      when: not upgrade_cluster_drain | bool

    - name: Check again that the cluster can spare this node, since the drain may have taken minutes
      kubeops.cluster.node_step:
        function: nodes/maintenance.py:guard
        inputs: {load_balancers: "{{ __upgrade_cluster_run.load_balancers }}"}
      when: upgrade_cluster_group == 'control_plane'

    - name: Install the new software on Linux
      when: not __upgrade_cluster_windows
      block:
        - name: Upgrade the container runtime
          ansible.builtin.include_role:
            name: kubeops.cluster.container_runtime
          vars:
            container_runtime_allow_version_change: true
            container_runtime_step: install
            # The node has the sandbox image of this step, but not yet that of the final version.
            container_runtime_kubernetes_version: "{{ __upgrade_cluster_version }}"
          when: __upgrade_cluster_runtime | bool

        - name: Set the sandbox image of the new version
          ansible.builtin.replace:
            path: "{{ __upgrade_cluster_options.path }}"
            regexp: "{{ __upgrade_cluster_options.regexp }}"
            # ansible-lint takes the lookup's result for a string, which has a method of this name.
            replace: "{{ __upgrade_cluster_options.replace }}"  # noqa: jinja[invalid]
          vars:
            __upgrade_cluster_options: >-
              {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:sandbox') }}
          register: __upgrade_cluster_sandbox
          when:
            - upgrade_cluster_hop.to | length > 0 and not __upgrade_cluster_runtime | bool
            - __upgrade_cluster_options | length > 0

        # Not a handler: it must run while this node is drained, before its kubelet restarts.
        - name: Restart the container runtime with the new sandbox image  # noqa: no-handler
          kubeops.cluster.runtime_restart:
            units: "{{ __upgrade_cluster_options.units }}"
            sockets: "{{ __upgrade_cluster_options.sockets }}"
          vars:
            __upgrade_cluster_options: >-
              {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:runtime_restart') }}
          when: __upgrade_cluster_sandbox is changed

        - name: Install the target kubeadm
          ansible.builtin.include_tasks: install_binaries.yml
          vars:
            __upgrade_cluster_programs: [kubeadm]
          when: upgrade_cluster_hop.to | length > 0

        - name: Update the kubelet's configuration
          kubeops.cluster.kubeadm_upgrade:
            version: "{{ __upgrade_cluster_options.version }}"
            patches: "{{ __upgrade_cluster_options.patches }}"
            etcd_upgrade: "{{ __upgrade_cluster_options.etcd_upgrade }}"
            ignore_preflight: "{{ __upgrade_cluster_options.ignore_preflight }}"
            certificate_renewal: "{{ __upgrade_cluster_options.certificate_renewal }}"
            manifests_timeout: "{{ __upgrade_cluster_options.manifests_timeout }}"
          vars:
            __upgrade_cluster_options: >-
              {{ lookup('kubeops.cluster.module_options', 'upgrade/upgrade_steps.py:kubeadm') }}
          when: upgrade_cluster_hop.to | length > 0

        - name: Install the target kubelet and kubectl
          ansible.builtin.include_tasks: install_binaries.yml
          vars:
            __upgrade_cluster_programs: [kubelet, kubectl]
          when: upgrade_cluster_hop.to | length > 0

        - name: Install the newest packages
          kubeops.cluster.newest_packages:
            keep: "{{ __upgrade_cluster_options.keep }}"
            keep_minor: "{{ __upgrade_cluster_options.keep_minor }}"
            keys: "{{ __upgrade_cluster_options['keys'] }}"
            contents: "{{ __upgrade_cluster_options.contents }}"
            proxies: "{{ __upgrade_cluster_options.proxies }}"
          vars:
            __upgrade_cluster_options: "{{ lookup('kubeops.cluster.module_options', 'create/repositories.py:newest') }}"
          environment: "{{ __upgrade_cluster_environment }}"
          when: __upgrade_cluster_os_packages | bool

        - name: Harden the files that were replaced
          kubeops.cluster.node_hardening:

    - name: Migrate the node
      ansible.builtin.include_role: {name: kubeops.cluster.migrate_cluster, tasks_from: change_node}
      when: __upgrade_cluster_migrates

    - name: Install the new software on Windows
      ansible.builtin.include_role:
        name: kubeops.cluster.windows_worker
        tasks_from: upgrade
      vars:
        windows_worker_version: "{{ __upgrade_cluster_version }}"
        windows_worker_step: install
        windows_worker_allow_runtime_change: "{{ __upgrade_cluster_runtime | bool }}"
      when: __upgrade_cluster_windows

    - name: Run the hook drained_node
      ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.drained_node }}"
      when: upgrade_cluster_hooks.drained_node is defined

    - name: Start the new software on Linux
      when: not __upgrade_cluster_windows
      block:
        - name: Check whether the node needs a reboot
          kubeops.cluster.patch_facts:
            packages: false
          register: __upgrade_cluster_pending
          when: __upgrade_cluster_reboot_if_required | bool

        - name: Hand over etcd leadership and the virtual address
          kubeops.cluster.node_step:
            function: nodes/maintenance.py:prepare_shutdown
            inputs: {load_balancers: "{{ __upgrade_cluster_run.load_balancers }}"}
          register: __upgrade_cluster_shutdown
          when: __upgrade_cluster_reboots and upgrade_cluster_group == 'control_plane'

        - name: Hand over the virtual address of a worker that is also a load balancer
          kubeops.cluster.virtual_address:
          when:
            - __upgrade_cluster_reboots and upgrade_cluster_group != 'control_plane'
            - inventory_hostname in __upgrade_cluster_run.load_balancers

        - name: Reboot
          ansible.builtin.reboot:
            reboot_timeout: "{{ upgrade_cluster_reboot_timeout }}"
          register: __upgrade_cluster_rebooted
          when: __upgrade_cluster_reboots

        - name: Restart the kubelet, and wait until the node is Ready
          kubeops.cluster.kubelet_upgrade:
            version: "{{ __upgrade_cluster_version }}"
            state: "{{ 'rebooted' if __upgrade_cluster_rebooted.rebooted | default(false) else 'running' }}"

    - name: Wait until the Windows node is Ready
      kubeops.cluster.nodes_ready:
        nodes: ["{{ __upgrade_cluster_node }}"]
        timeout: 300
      register: __upgrade_cluster_readiness
      failed_when: __upgrade_cluster_readiness.not_ready | default({}) | length > 0
      when: __upgrade_cluster_windows
  rescue:
    - name: Record the failure
      kubeops.cluster.role_plan:
        function: upgrade/upgrade.py:last_failure
        inputs: {task: "{{ __upgrade_cluster_failed_task }}"}
      register: __upgrade_cluster_failure

    - name: Return the API server to the load balancers
      kubeops.cluster.node_step:
        function: nodes/maintenance.py:abort
        options: {virtual_address: "{{ __upgrade_cluster_shutdown.changed | default(false) }}"}
        inputs: {load_balancers: "{{ __upgrade_cluster_run.load_balancers }}"}
      when: upgrade_cluster_group == 'control_plane'

    - name: Report the failure
      ansible.builtin.fail:
        msg: "{{ __upgrade_cluster_failure.cause }}"

- name: Verify the API server, and return it to the load balancers
  kubeops.cluster.node_step:
    function: nodes/maintenance.py:end
    inputs: {load_balancers: "{{ __upgrade_cluster_run.load_balancers }}"}
  when: upgrade_cluster_group == 'control_plane'

- name: Continue to measure API availability after a reboot
  kubeops.cluster.api_probe:
    state: running
    server: "{{ upgrade_cluster_endpoint }}"
    hours: 72
  when: __upgrade_cluster_rebooted.rebooted | default(false) and inventory_hostname == __upgrade_cluster_run.probe_host

- name: Test the migrated node
  ansible.builtin.include_role: {name: kubeops.cluster.migrate_cluster, tasks_from: test_node}
  when: __upgrade_cluster_migrates and not ansible_check_mode

- name: Uncordon the node
  kubeops.cluster.node_drain:
    batches: [["{{ __upgrade_cluster_node }}"]]
    reason: upgrade_cluster
    state: schedulable
    wait_timeout: "{{ upgrade_cluster_wait_timeout }}"

- name: Run the hook after_node
  ansible.builtin.include_tasks: "{{ upgrade_cluster_hooks.after_node }}"
  when: upgrade_cluster_hooks.after_node is defined
