# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Stop the cluster
  # Storage must not stop while another node still uses it.
  any_errors_fatal: true
  block:
    - name: Plan
      ansible.builtin.import_tasks: plan.yml

    - name: Back up etcd
      ansible.builtin.import_tasks: backup.yml
      when: __stop_cluster_plan.backup_hosts | length > 0 and not ansible_check_mode

    - name: Stop all pods
      ansible.builtin.import_tasks: stop.yml
      when: __stop_cluster_plan.due and not ansible_check_mode

    - name: Result - say how to start the cluster
      kubeops.cluster.role_plan:
        function: power/stop_cluster.py:summary
        inputs: {deadline: "{{ __stop_cluster_plan.deadline }}"}
      run_once: true
      when: not ansible_check_mode

# The delay lets the run release the cluster lock. Control planes have that lock, and may be jump hosts.
- name: Power off in 15 seconds
  when: stop_cluster_power_off | bool and not ansible_check_mode
  block:
    - name: Power off the workers
      ansible.builtin.command:
        argv: &power_off [systemd-run, --on-active=15, --timer-property=AccuracySec=1s, systemctl, poweroff]
      changed_when: true
      register: __stop_cluster_worker
      when: "'workers' in group_names and 'control_plane' not in group_names"

    - name: Power off the other machines
      ansible.builtin.command:
        argv: *power_off
      changed_when: true
      when: __stop_cluster_worker is skipped
