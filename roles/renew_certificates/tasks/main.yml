# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: List control planes that --limit excludes
  ansible.builtin.debug:
    msg: "WARNING: Not renewed in this run: {{ __renew_certificates_left_out | join(', ') }}"
  when:
    - __renew_certificates_left_out | length > 0
    - inventory_hostname == ansible_play_hosts_all | first

- name: Renew certificates and check that they are in use
  ansible.builtin.import_tasks: renew.yml

# kubeadm writes super-admin.conf on only one control plane, so each node skips what it does not have.
- name: Find requested certificates that no control plane has
  kubeops.cluster.role_plan:
    function: certificates/certificates.py:renewed
    per_host:
      results: __renew_certificates_result
  register: __renew_certificates_end

- name: List kubeconfigs that no control plane has
  ansible.builtin.debug:
    msg: >-
      WARNING: Not renewed, because no control plane in this run has these kubeconfigs:
      {{ __renew_certificates_end.kubeconfigs | join(', ') }}.
      Fix: correct renew_certificates_kubeconfigs, unless they are on a control plane that --limit excludes.
  when: __renew_certificates_end.kubeconfigs | length > 0

- name: Update the controller's copy of admin.conf
  kubeops.cluster.kubeconfig:
    dest: "{{ renew_certificates_kubeconfig_dest }}"
  register: __renew_certificates_copied
  # A cluster that was down takes a moment to be healthy.
  until: __renew_certificates_copied is not failed
  retries: 12
  delay: 5
  when: __renew_certificates_end.copied

- name: Fail if a named certificate is on no control plane
  ansible.builtin.fail:
    msg: >-
      No control plane of this run has {{ __renew_certificates_end.certificates | join(', ') }}, so it was not
      renewed. All other requested certificates were. Fix: correct renew_certificates_names, include a control plane
      that has it in --limit, or generate it with kubeadm init phase kubeconfig.
  when: __renew_certificates_end.certificates | length > 0
