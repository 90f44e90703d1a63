# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write certificate signing requests, or install signed certificates
  kubeops.cluster.cert_external:
    state: "{{ external_ca_state }}"
    directory: "{{ external_ca_directory }}"
    select: "{{ external_ca_select }}"
    names: "{{ external_ca_names }}"
    renew_before: "{{ external_ca_renew_before }}"
    valid_for_at_least: "{{ external_ca_valid_for_at_least }}"
    api_required: "{{ external_ca_api_required }}"
  # If the cluster is down, no API server starts until all nodes have their certificates.
  throttle: "{{ 1 if external_ca_api_required | bool else 0 }}"
  register: __external_ca_result

- name: Restart static pods that mount a replaced file, one node at a time
  kubeops.cluster.static_pods: {state: refreshed, names: []}
  throttle: 1
  when: external_ca_state != 'requested'

- name: Result - list the certificate signing request files
  ansible.builtin.debug:
    msg: "{{ __external_ca_result.written }}"
  when: __external_ca_result.written | length > 0

# kubeadm writes super-admin.conf on only one control plane, so each node skips what it does not have.
- name: Find requested certificates that no control plane has
  kubeops.cluster.role_plan:
    function: certificates/certificates.py:requested
    per_host:
      results: __external_ca_result
  register: __external_ca_nowhere

- name: Fail if a named certificate is on no control plane
  ansible.builtin.fail:
    msg: >-
      No control plane in this run has {{ __external_ca_nowhere.certificates | join(', ') }}, so no certificate was
      requested for it. Fix: correct external_ca_names, or include a control plane that has it in --limit.
  when: __external_ca_nowhere.certificates | length > 0
