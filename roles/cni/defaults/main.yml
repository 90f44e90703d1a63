# SPDX-License-Identifier: GPL-3.0-or-later
---
cni_plugin: "{{ kubeops_cni | default('flannel') }}"
cni_pod_subnet: "{{ kubeops_pod_subnet | default('10.244.0.0/16') }}"
cni_service_subnet: "{{ kubeops_service_subnet | default('10.96.0.0/12') }}"
cni_flannel_vxlan: "{{ kubeops_flannel_vxlan | default('') }}"
cni_bundle: "{{ kubeops_bundle | default(lookup('ansible.builtin.env', 'KUBEOPS_BUNDLE') or '/var/lib/kubeops/bundle') }}"
cni_manifest: ""
cni_manifest_sha256: ""
cni_policy_image: docker.io/cloudnativelabs/kube-router:v2.12.1
cni_force_conflicts: false
cni_bridge_mtu: 0
cni_service_timeout: 60
