# SPDX-License-Identifier: GPL-3.0-or-later
# Renews kubeadm's certificates that are about to expire, one control plane at a time, and verifies that the new ones
# are served. It also renews those of an external etcd, and self-signed kubelet serving certificates. If none is due,
# nothing changes.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.renew_certificates
#   ansible-playbook -i inventory/ha kubeops.cluster.renew_certificates -e renew_certificates_select=all
#
# The timer that create_cluster installs changes only if renew_certificates_timer is set.
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: renew_certificates
    playbook_needs: [control_plane, workers, etcd]

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Plan - find certificates that are due for renewal
  hosts: "{{ ['control_plane', 'workers', 'etcd'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Validate the timer settings
      ansible.builtin.include_role: {name: kubeops.cluster.renew_certificates, tasks_from: timer_request}
      when:
        - renew_certificates_timer | default('unchanged') != 'unchanged'
        - inventory_hostname in groups['control_plane'] + groups['etcd'] | default([])

    - name: Plan before the first change, if a plan is requested
      when: ansible_check_mode or query('ansible.builtin.varnames', '^kubeops_(approvers|drift|fail_on|output|plan_file)') | length > 0
      block:
        - name: Skip unreachable nodes
          ansible.builtin.ping:
          any_errors_fatal: false

        - name: Check the certificates of etcd members
          ansible.builtin.include_role:
            name: kubeops.cluster.etcd
            tasks_from: due
          when: inventory_hostname in groups['etcd'] | default([])

        - name: Client certificates of control planes for an external etcd
          ansible.builtin.include_role:
            name: kubeops.cluster.control_plane
            tasks_from: etcd_client
            apply: {check_mode: true}
          when: inventory_hostname in groups['control_plane']

        - name: Certificates of control planes
          ansible.builtin.include_role:
            name: kubeops.cluster.renew_certificates
            tasks_from: renew
            apply: {check_mode: true}
          when: inventory_hostname in groups['control_plane']

        - name: Self-signed kubelet serving certificates
          ansible.builtin.include_role:
            name: kubeops.cluster.kubelet_client
            tasks_from: serving
            apply: {check_mode: true}
          when: inventory_hostname in groups['control_plane'] + groups['workers'] | default([])

        - name: Renewal timer
          ansible.builtin.include_role:
            name: kubeops.cluster.renew_certificates
            tasks_from: timer
            apply: {check_mode: true}
          when:
            - renew_certificates_timer | default('unchanged') != 'unchanged'
            - inventory_hostname in groups['control_plane'] + groups['etcd'] | default([])

        - name: Report the plan
          kubeops.cluster.submit_plan:
            playbook: renew_certificates
            results:
              etcd: __etcd_due
              control_plane: __control_plane_etcd_client
              renew_certificates: __renew_certificates_result
              kubelet_client: __kubelet_client_serving
              renewal_timer: __renew_certificates_timer_files
          run_once: true

- name: External etcd - renew certificates, one member at a time
  hosts: "{{ groups['etcd'] | default([]) }}"
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Certificates
      ansible.builtin.import_role: {name: kubeops.cluster.etcd, tasks_from: renew}

- name: Control planes - renew what is due, one after the other
  hosts: control_plane
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  pre_tasks:
    - name: Client certificate for an external etcd
      ansible.builtin.import_role: {name: kubeops.cluster.control_plane, tasks_from: etcd_client}
  roles:
    - kubeops.cluster.renew_certificates

# An unreachable node does not block the others; a kubelet that fails to restart ends the run.
- name: Kubelets - skip unreachable nodes
  hosts: control_plane:workers
  gather_facts: false
  tasks:
    - name: Contact the node
      ansible.builtin.ping:

- name: Kubelets - self-signed serving certificates, one after the other
  hosts: control_plane:workers
  gather_facts: false
  serial: 1
  any_errors_fatal: true
  tasks:
    - name: Certificates
      ansible.builtin.import_role: {name: kubeops.cluster.kubelet_client, tasks_from: serving}

- name: Control planes and etcd - set up the renewal timer
  hosts: "{{ ['control_plane', 'etcd'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  tasks:
    - name: Install or remove the timer
      ansible.builtin.include_role: {name: kubeops.cluster.renew_certificates, tasks_from: timer}
      when: renew_certificates_timer | default('unchanged') != 'unchanged'

- name: Certificates - update the metrics and the report
  hosts: "{{ ['control_plane', 'workers', 'etcd'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  tasks:
    - name: Check the certificates again
      ansible.builtin.include_role: {name: kubeops.cluster.check_certificates, tasks_from: refresh}
      when:
        - not ansible_check_mode
        - (check_certificates_metric_directory | default('', true) ~ kubeops_report | default('', true)) | length > 0

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
