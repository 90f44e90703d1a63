# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Read the pod CIDRs of the nodes
  kubeops.cluster.node_step:
    function: create/cluster.py:pod_subnets
  register: __cni_subnets
  run_once: true

- name: Configure the bridge and the routes to other nodes
  kubeops.cluster.cni_bridge:
    node_name: "{{ __cni_options.node_name }}"
    nodes: "{{ __cni_options.nodes }}"
    mtu: "{{ __cni_options.mtu | default(omit) }}"
  vars:
    __cni_options: >-
      {{ lookup('kubeops.cluster.module_options', 'create/cluster.py:bridge',
                per_host={'subnets': '__cni_subnets'}) }}
  when:
    - inventory_hostname not in groups['windows_workers'] | default([])
    - __cni_options | length > 0
  register: __cni_result

- name: List the nodes outside this run
  ansible.builtin.debug:
    msg: >-
      WARNING: {{ __cni_left_out | join(', ') }} did not take part in this run, and cannot reach pods on newly joined
      nodes until a run of create_cluster includes them.
  run_once: true
  when: __cni_left_out | length > 0 and kubeops_joining is not defined
  vars:
    __cni_left_out: "{{ (groups['control_plane'] + groups['workers'] | default([])) | unique | reject('in', ansible_play_hosts) | list }}"
