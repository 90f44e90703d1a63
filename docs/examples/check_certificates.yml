# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Report certificates that expire within three weeks, and write the report to a file
  hosts: control_plane:workers
  gather_facts: false
  vars:
    kubeops_json: "{{ inventory_dir }}/certificates.json"
  roles:
    - role: kubeops.cluster.check_certificates
      check_certificates_warning: 21d
