# SPDX-License-Identifier: GPL-3.0-or-later
# Renews control plane certificates with an external CA. First generate the certificate signing requests:
#
#   ansible-playbook -i inventory/ha kubeops.cluster.external_ca -e external_ca_directory=requests
#
# Then save each signed HOST/NAME.crt next to its HOST/NAME.csr, and install them:
#
#   ansible-playbook -i inventory/ha kubeops.cluster.external_ca -e external_ca_directory=requests -e external_ca_state=installed
#
# If all certificates have expired, install on all control planes at once: -e external_ca_api_required=false
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: external_ca
    playbook_needs: [control_plane]

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Plan - require approval
  hosts: control_plane
  gather_facts: false
  any_errors_fatal: true
  tasks:
    - name: Plan for all control planes before the first change
      when: kubeops_approval_scope | default('standard', true) != 'standard'
      block:
        - name: Find the requests to generate, or the certificates to install
          ansible.builtin.include_role:
            name: kubeops.cluster.external_ca
            apply: {check_mode: true}

        - name: Report the plan
          kubeops.cluster.submit_plan:
            playbook: external_ca
            results: {external_ca: __external_ca_result}
          run_once: true

- name: External CA - generate signing requests or install signed certificates
  hosts: control_plane
  gather_facts: false
  # If the cluster is down, no API server is ready before etcd has a quorum.
  serial: "{{ 1 if external_ca_api_required | default(true) | bool else '100%' }}"
  any_errors_fatal: true
  roles:
    - kubeops.cluster.external_ca

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
