# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Check whether there is anything to approve
  kubeops.cluster.user_kubeconfig: &options
    user: "{{ issue_kubeconfig_user }}"
    groups: "{{ issue_kubeconfig_groups }}"
    dest: "{{ issue_kubeconfig_dest }}"
    state: "{{ issue_kubeconfig_state }}"
    lifetime: "{{ issue_kubeconfig_lifetime }}"
    bindings: "{{ issue_kubeconfig_bindings }}"
    oidc: "{{ issue_kubeconfig_oidc or omit }}"
    namespace: "{{ issue_kubeconfig_namespace }}"
    server: "{{ issue_kubeconfig_server }}"
    cluster_name: "{{ kubeops_cluster_name | default('kubernetes') }}"
    allow_system: "{{ issue_kubeconfig_allow_system }}"
  run_once: true
  register: __issue_kubeconfig_due
  check_mode: true
  changed_when: false
  # Revoking access must not wait for a second person.
  when: >-
    (kubeops_approvers | default('') is truthy and issue_kubeconfig_state != 'absent')
    or kubeops_approval_scope | default('standard', true) != 'standard'

# The approver must see the groups: they grant rights without any new binding.
- name: Report the plan
  kubeops.cluster.submit_plan:
    playbook: issue_kubeconfig
    changes:
      - stage: issue_kubeconfig
        host: cluster
        change: >-
          {{ 'remove' if issue_kubeconfig_state == 'absent' else 'grant' }} access for {{ issue_kubeconfig_user | to_json }}:
          groups {{ issue_kubeconfig_groups | to_json }}, bindings {{ issue_kubeconfig_bindings | to_json }},
          {{ 'OIDC login' if issue_kubeconfig_oidc else 'lifetime ' ~ issue_kubeconfig_lifetime }}
        reason: "{{ __issue_kubeconfig_due.plan | map(attribute='reason') | unique | join('; ') }}"
        drift: false
  run_once: true
  when: __issue_kubeconfig_due.plan | default([]) | length > 0

- name: Write the kubeconfig and create its RBAC bindings
  kubeops.cluster.user_kubeconfig: *options
  run_once: true
