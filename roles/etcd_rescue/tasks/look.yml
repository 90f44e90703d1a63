# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Read the disks
  kubeops.cluster.etcd_data_facts:
    data_dir: "{{ __etcd_rescue_options.data_dir }}"
    static_pod: "{{ __etcd_rescue_options.static_pod }}"
    metrics_url: "{{ __etcd_rescue_options.metrics_url }}"
    identify: false
  vars:
    __etcd_rescue_options: >-
      {{ lookup('kubeops.cluster.module_options', 'etcd/etcd_rescue.py:disk',
                found=__etcd_rescue_disk | default({})) }}
  when: __etcd_rescue_options | length > 0
  register: __etcd_rescue_disk
  # An unreadable disk counts as damaged.
  failed_when: false
