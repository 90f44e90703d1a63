# SPDX-License-Identifier: GPL-3.0-or-later
# Installs, updates or removes the add-ons and Helm charts in kubeops_extra_addons.
#
#   ansible-playbook -i inventory/ha kubeops.cluster.install_addons -e '{"kubeops_extra_addons": ["metrics-server"]}'
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_needs: [control_plane]
    playbook_variables: [kubeops_extra_addons]

- name: Lock
  ansible.builtin.import_playbook: common/lock.yml

- name: Add-ons - apply manifests and charts, and wait for their pods
  hosts: control_plane
  gather_facts: false
  pre_tasks:
    - name: Verify the bundle's signature
      kubeops.cluster.role_plan: {function: "create/signatures.py:of_addons"}
      run_once: true
      when: kubeops_bundle_signers is defined
  roles:
    - kubeops.cluster.addons

- name: Unlock
  ansible.builtin.import_playbook: common/unlock.yml
