# SPDX-License-Identifier: GPL-3.0-or-later
# A separate file: recovery needs it while no API server responds.
---
- name: Issue the client certificate for etcd
  kubeops.cluster.cert_issue:
    authority: "{{ __control_plane_options.authority }}"
    certificates: "{{ __control_plane_options.certificates }}"
    renew_before: "{{ __control_plane_options.renew_before | default(omit) }}"
  vars:
    __control_plane_options: "{{ lookup('kubeops.cluster.module_options', 'create/control_plane.py:etcd_client') }}"
  when: __control_plane_options | length > 0
  register: __control_plane_etcd_client
