# SPDX-License-Identifier: GPL-3.0-or-later
# Deletes a cluster: copies a final backup to the controller, resets all machines, and prints how to rebuild it.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.reset_cluster -e kubeops_confirm=production
#
# The backup goes to etcd_backup_controller_directory, else to ~/kubeops-last-snapshots; another directory is chosen with
# -e reset_cluster_snapshot_directory=/srv/snapshots. Without a backup: -e reset_cluster_snapshot=false
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: reset_cluster
    playbook_needs: [control_plane, workers, windows_workers, etcd, load_balancers]

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Reset - inspect all machines
  hosts: "{{ ['control_plane', 'workers', 'windows_workers', 'etcd', 'load_balancers'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    # Unreachable hosts leave the run here. The last task lists them.
    - name: Contact the machines
      ansible.builtin.ping:
      any_errors_fatal: false
      when: inventory_hostname not in groups['windows_workers'] | default([])

    - name: Contact Windows servers
      kubeops.cluster.node_facts:
      any_errors_fatal: false
      when: inventory_hostname in groups['windows_workers'] | default([])

    - name: Show which cluster this is
      kubeops.cluster.cluster_identity:
        name: "{{ kubeops_cluster_name | default('kubernetes', true) }}"
      register: __reset_identity
      run_once: true

    - name: Require the cluster's name
      kubeops.cluster.role_plan:
        function: nodes/reset.py:refuse_cluster
        inputs: {cluster: "{{ __reset_identity }}"}
      run_once: true

    - name: Plan the reset
      ansible.builtin.include_role:
        name: kubeops.cluster.reset_node
        tasks_from: plan.yml

    - name: Find out whether there is data to save, and refuse if its backup would be lost
      kubeops.cluster.role_plan:
        function: nodes/reset.py:last_snapshot
        per_host: {resets: __reset_node}
      register: __reset_snapshot
      run_once: true

    - name: Report the plan
      kubeops.cluster.submit_plan:
        playbook: reset_cluster
        results: {reset_node: __reset_node}

- name: Reset - copy a final backup to the controller
  hosts: "{{ [] if ansible_check_mode else groups | kubeops.cluster.etcd_group }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Save the cluster
      when: __reset_snapshot.needed
      block:
        - name: Take a backup, and copy it
          ansible.builtin.include_role: {name: kubeops.cluster.etcd_backup, tasks_from: take}
          vars:
            __etcd_backup_controller_directory: "{{ __reset_snapshot.directory }}"
            __etcd_backup_strict: false
            __etcd_backup_required: false

        - name: Identify the data, to find the backup of an interrupted run
          kubeops.cluster.etcd_data_facts:
            data_dir: "{{ etcd_data_dir | default(omit, true) }}"
            static_pod: true
          register: __reset_disk

        - name: Refuse to continue without a backup that can rebuild the cluster
          kubeops.cluster.role_plan:
            function: nodes/reset.py:refuse_unsaved
            inputs: {taken: "{{ __etcd_backup_result }}"}
            per_host: {disks: __reset_disk}
          register: __reset_saved
          run_once: true

    - name: Keep the newest backup of a cluster that has lost its data
      ansible.builtin.include_role: {name: kubeops.cluster.reset_node, tasks_from: keep_backup}
      vars:
        __reset_node_wiped: "{{ ansible_play_hosts }}"
      when: __reset_snapshot.without_data

- name: Reset - clean all machines
  hosts: "{{ ['control_plane', 'workers', 'windows_workers', 'etcd', 'load_balancers'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  tasks:
    - name: Clean the machine
      ansible.builtin.include_role:
        name: kubeops.cluster.reset_node

    - name: Result - list the machines that were not reset, and print the command that rebuilds the cluster
      kubeops.cluster.role_plan:
        function: nodes/reset.py:summary
        per_host: {saved: __reset_saved}
      run_once: true
      when: not ansible_check_mode

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
