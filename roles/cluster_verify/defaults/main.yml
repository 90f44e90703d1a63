# SPDX-License-Identifier: GPL-3.0-or-later
---
cluster_verify_depth: auto
cluster_verify_image: "{{ kubeops_image_repository | default('registry.k8s.io') }}/e2e-test-images/agnhost:2.53"
cluster_verify_timeout: 180
cluster_verify_peers: 10
cluster_verify_version: "{{ kubeops_version | default('') }}"
cluster_verify_dns: "{{ kubeops_addons is undefined or kubeops_addons is none or 'coredns' in kubeops_addons }}"
cluster_verify_stacked_etcd: "{{ not (groups['etcd'] | default([]) or kubeops_external_etcd | default({})) }}"
