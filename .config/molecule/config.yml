---
# SPDX-License-Identifier: GPL-3.0-or-later
# Shared by every scenario: nodes come from tests/lab, with the variables they need.
prerun: false
dependency:
  name: galaxy
  enabled: false
driver:
  name: default
  options:
    managed: false
provisioner:
  name: ansible
  config_options:
    defaults:
      gathering: explicit
      inject_facts_as_vars: false
      stdout_callback: ansible.builtin.default
      callback_result_format: yaml
    ssh_connection:
      pipelining: true
  inventory:
    group_vars:
      all:
        # The bundle's newest minor version. Scenarios that install no Kubernetes also run without a bundle.
        kubeops_version: >-
          {{ (lookup('file', kubeops_bundle ~ '/manifest.json') | from_json).files
             | selectattr('name', 'eq', 'kubeadm') | map(attribute='version') | max | replace('v', '')
             if kubeops_bundle is defined and (kubeops_bundle ~ '/manifest.json') is file else '1.36.3' }}
  env:
    ANSIBLE_COLLECTIONS_PATH: ${MOLECULE_PROJECT_DIRECTORY}/.build/collections
    ANSIBLE_ROLES_PATH: ${MOLECULE_PROJECT_DIRECTORY}/roles
  playbooks:
    create: ${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/create.yml
    destroy: ${MOLECULE_PROJECT_DIRECTORY}/molecule/shared/destroy.yml
scenario:
  test_sequence: [destroy, syntax, create, converge, idempotence, verify, destroy]
verifier:
  name: ansible
