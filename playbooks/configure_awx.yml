# SPDX-License-Identifier: GPL-3.0-or-later
# Creates job templates, workflows and schedules for these playbooks in AWX or Automation Platform (docs/awx.md).
#
#   export CONTROLLER_HOST=https://awx.example.com CONTROLLER_OAUTH_TOKEN=...
#   ansible-playbook kubeops.cluster.configure_awx -e @awx.yml
#
# awx.yml has configure_awx_playbooks_url, configure_awx_inventories_url, configure_awx_clusters and
# configure_awx_credentials. Optional: configure_awx_organization, configure_awx_playbooks_branch.
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: configure_awx
    ansible_become: false
    playbook_needs: []

- name: AWX - projects, job templates, workflows and schedules
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
    __configure_awx_pattern: "{{ playbook_dir }}/../extensions/patterns/kubernetes_clusters"
  tasks:
    - name: Apply the pattern
      kubeops.cluster.awx_pattern:
        url: "{{ configure_awx_url | default(lookup('ansible.builtin.env', 'CONTROLLER_HOST')) }}"
        token: "{{ lookup('ansible.builtin.env', 'CONTROLLER_OAUTH_TOKEN') }}"
        username: "{{ lookup('ansible.builtin.env', 'CONTROLLER_USERNAME') }}"
        password: "{{ lookup('ansible.builtin.env', 'CONTROLLER_PASSWORD') }}"
        validate_certs: "{{ lookup('ansible.builtin.env', 'CONTROLLER_VERIFY_SSL') or true }}"
        ca_file: "{{ configure_awx_ca_file | default(omit) }}"
        organization: "{{ configure_awx_organization | default('Default') }}"
        playbooks_url: "{{ configure_awx_playbooks_url | default('') }}"
        playbooks_branch: "{{ configure_awx_playbooks_branch | default('') }}"
        inventories_url: "{{ configure_awx_inventories_url | default('') }}"
        inventories_branch: "{{ configure_awx_inventories_branch | default('') }}"
        scm_credential: "{{ configure_awx_scm_credential | default('') }}"
        clusters: "{{ configure_awx_clusters | default({}) }}"
        credentials: "{{ configure_awx_credentials | default([]) }}"
        image: "{{ configure_awx_image | default('') }}"
        approvers: "{{ configure_awx_approvers | default('') }}"
        pattern: "{{ lookup('ansible.builtin.file', __configure_awx_pattern ~ '/meta/pattern.json') | from_json }}"
        setup: "{{ lookup('ansible.builtin.file', __configure_awx_pattern ~ '/setup.yml') | from_yaml }}"
