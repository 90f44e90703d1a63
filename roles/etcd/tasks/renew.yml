# SPDX-License-Identifier: GPL-3.0-or-later
# For the renewal playbooks. A member must serve the new certificates and be healthy before the next one is renewed.
---
- name: Refuse to move members that hold data
  ansible.builtin.import_tasks: addresses.yml

# Also works if the members serve expired certificates. They load new files without a restart.
- name: Issue certificates
  kubeops.cluster.cert_issue:
    authority: "{{ __etcd_options.authority }}"
    certificates: "{{ __etcd_options.certificates }}"
    valid_for: "{{ __etcd_options.valid_for }}"
    renew_before: "{{ __etcd_options.renew_before }}"
  vars:
    __etcd_options: "{{ lookup('kubeops.cluster.module_options', 'etcd/etcd.py:certificates') }}"

- name: Check that the new certificates are in use
  when: not ansible_check_mode
  block:
    - name: Compare served certificates with those on disk
      kubeops.cluster.node_step: {function: "etcd/etcd.py:served_certificates"}
      register: __etcd_served
      until: __etcd_served is not failed
      retries: 30
      delay: 2

    - name: Check the member's health
      kubeops.cluster.node_step: {function: "etcd/etcd.py:health"}
      register: __etcd_health
      until: __etcd_health is not failed
      retries: 30
      delay: 2
  rescue:
    - name: Fail if the new certificates are not in use
      ansible.builtin.fail:
        msg: >-
          The etcd member {{ etcd_name }} has new certificates, but does not serve them or is not healthy. Seen: {{
          ansible_failed_result.msg }} Fix: check journalctl -u etcd on this host, restart etcd while the other members
          have quorum, then run again.
