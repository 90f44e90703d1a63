# SPDX-License-Identifier: GPL-3.0-or-later
# Recovers a cluster whose certificates have expired, including those of kubelets, without data loss. For one node whose
# kubelet failed to rotate its certificate, use --limit. Certificates that are valid for longer than
# recover_certificates_before (1d) are not renewed.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.recover_certificates
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: recover_certificates
    playbook_needs: [control_plane, workers, etcd]

# The plan is the request: more certificates may expire between the signature and the run.
- name: Plan - require approval
  hosts: "{{ ['control_plane', 'workers', 'etcd'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  any_errors_fatal: true
  tags: always
  tasks:
    - name: Report the plan
      kubeops.cluster.submit_plan:
        playbook: recover_certificates
        changes:
          - stage: recover_certificates
            host: cluster
            change: >-
              renew certificates that are unusable or expire within {{ recover_certificates_before | default('1d') }}
            reason: a recovery was requested
            seconds: 120
            drift: false
      run_once: true
      when: kubeops_approval_scope | default('standard', true) != 'standard'

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: External etcd - renew the members' certificates
  hosts: "{{ groups['etcd'] | default([]) }}"
  gather_facts: false
  vars:
    etcd_certificate_renew_before: "{{ recover_certificates_before | default('1d') }}"
  tasks:
    - name: Certificates
      ansible.builtin.import_role: {name: kubeops.cluster.etcd, tasks_from: renew}

- name: Control planes - renew everything, on all of them at once
  hosts: control_plane
  gather_facts: false
  vars:
    kubelet_client_wait_ready: false
    kubelet_client_serving_renew_before: "{{ recover_certificates_before | default('1d,5%') }}"
    etcd_certificate_renew_before: "{{ recover_certificates_before | default('1d') }}"
    renew_certificates_before: "{{ recover_certificates_before | default('1d') }}"
    renew_certificates_api_required: false
  pre_tasks:
    - name: Client certificate for an external etcd
      ansible.builtin.import_role: {name: kubeops.cluster.control_plane, tasks_from: etcd_client}
  roles:
    - kubeops.cluster.kubelet_client
    - kubeops.cluster.renew_certificates

- name: Workers - repair kubelet certificates
  hosts: workers
  gather_facts: false
  vars:
    kubelet_client_serving_renew_before: "{{ recover_certificates_before | default('1d,5%') }}"
  roles:
    - kubeops.cluster.kubelet_client

- name: Kubelets - approve serving certificates
  hosts: control_plane:workers
  gather_facts: false
  pre_tasks:
    # Without an API server, the next task finds no settings, and no CSR would be approved.
    - name: Wait until the API servers can read and write
      kubeops.cluster.static_pods: {state: verified, names: []}
      # One is enough, and admin.conf may have been removed from the others. The verification reports what is down.
      failed_when: false
      when: "'control_plane' in group_names and not ansible_check_mode"

    - name: Read settings that the inventory does not have
      ansible.builtin.import_role: {name: kubeops.cluster.preflight, tasks_from: live_settings}
  roles:
    - kubeops.cluster.kubelet_serving

- name: Verify - the cluster works
  hosts: control_plane:workers
  gather_facts: false
  roles:
    - role: kubeops.cluster.cluster_verify
      when: not ansible_check_mode

- name: Verify - no certificate has expired
  hosts: "{{ ['control_plane', 'workers', 'etcd'] | kubeops.cluster.group_pattern(groups) }}"
  gather_facts: false
  vars:
    check_certificates_fail_on: expired
  roles:
    - role: kubeops.cluster.check_certificates
      when: not ansible_check_mode

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
