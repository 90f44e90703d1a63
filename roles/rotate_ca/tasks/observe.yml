# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Find CAs that are due, or already being rotated
  kubeops.cluster.ca_rotation:
    authorities: "{{ rotate_ca_authorities }}"
    made_before: "{{ rotate_ca_made_before }}"
    ends_within: "{{ rotate_ca_ends_within }}"
    ca_valid_for: "{{ rotate_ca_ca_valid_for }}"
  register: __rotate_ca_found
  when: inventory_hostname in groups['control_plane']

- name: Choose the CAs and the host with the new ones
  kubeops.cluster.role_plan:
    function: certificates/rotate_ca.py:start
    per_host: {found: __rotate_ca_found}
  run_once: true
  register: __rotate_ca_started

- name: Read the stage of every node
  kubeops.cluster.ca_rotation:
    authorities: "{{ __rotate_ca_started.authorities }}"
    holder: "{{ __rotate_ca_started.holder }}"
    kubeconfigs: "{{ rotate_ca_kubeconfigs }}"
  register: __rotate_ca_seen
  when: __rotate_ca_started.authorities | length > 0

- name: Read the nodes of the cluster
  kubeops.cluster.cluster_facts:
  register: __rotate_ca_cluster
  run_once: true

- name: Compare the stages of all nodes
  kubeops.cluster.role_plan:
    function: certificates/rotate_ca.py:progress
    inputs: {started: "{{ __rotate_ca_started }}", cluster: "{{ __rotate_ca_cluster }}"}
    per_host: {seen: __rotate_ca_seen}
  run_once: true
  register: __rotate_ca_progress

- name: Show the stages
  ansible.builtin.debug:
    msg: "{{ __rotate_ca_progress.table }}"
  run_once: true

- name: Refuse if a node would lose its connection
  ansible.builtin.fail:
    msg: "{{ __rotate_ca_progress.refusals }}"
  run_once: true
  when: __rotate_ca_progress.refusals | length > 0

- name: Refuse if a workload cannot be restarted, or would lose data
  kubeops.cluster.ca_publish:
    stage: observed
    upcoming: "{{ __rotate_ca_progress.upcoming }}"
    restart_workloads: "{{ rotate_ca_restart_workloads }}"
  run_once: true
  when: __rotate_ca_progress.upcoming | length > 0

- name: Name the legacy token Secrets that would stop working
  kubeops.cluster.ca_publish:
    stage: observed
  run_once: true
  when: "'sa' in __rotate_ca_started.authorities"

- name: Refuse if the controller's copy of admin.conf cannot be updated
  kubeops.cluster.kubeconfig:
    dest: "{{ rotate_ca_kubeconfig_dest }}"
  check_mode: true
  changed_when: false
  diff: false
  run_once: true
  when: rotate_ca_kubeconfig_dest is truthy and __rotate_ca_started.authorities | length > 0

- name: Show which cluster this is
  kubeops.cluster.cluster_identity:
    name: "{{ kubeops_cluster_name | default('kubernetes') }}"
  register: __rotate_ca_identity
  run_once: true
  when: __rotate_ca_started.authorities | length > 0

- name: Require the cluster's name
  ansible.builtin.assert:
    that:
      - ansible_check_mode or __rotate_ca_started.authorities | length == 0
        or kubeops_confirm | default('', true) == kubeops_cluster_name | default('kubernetes')
    fail_msg: >-
      The keys of {{ __rotate_ca_started.authorities | join(', ') }} would be replaced, and pods restarted.
      Seen: this is {{ __rotate_ca_identity.text | default('') }}; kubeops_confirm is {{ kubeops_confirm | default('', true) | to_json }}.
      Fix: add -e kubeops_confirm={{ kubeops_cluster_name | default('kubernetes') }}, or --check for the stages.
    quiet: true
  run_once: true

- name: Report the plan
  kubeops.cluster.submit_plan:
    playbook: rotate_ca
    changes:
      - stage: rotate_ca
        host: cluster
        change: replace the keys of {{ __rotate_ca_started.authorities | join(', ') }}, up to the stage {{ rotate_ca_until }}
        reason: they are due, or their rotation has started
        seconds: 600
        drift: false
  run_once: true
  when:
    - kubeops_approvers | default('') is truthy or kubeops_approval_scope | default('standard', true) != 'standard'
    - __rotate_ca_started.authorities | length > 0

- name: Start measuring API availability, or stop an earlier measurement
  kubeops.cluster.api_probe:
    state: "{{ 'started' if __rotate_ca_started.authorities | length > 0 else 'stopped' }}"
    server: "{{ kubeops_endpoint | default('', true) }}"
    hours: 72
  delegate_to: "{{ __rotate_ca_probe_host }}"
  run_once: true
  when: not ansible_check_mode
