# SPDX-License-Identifier: GPL-3.0-or-later
# Builds a bundle for air-gapped installations (docs/bundle.md). Run it on a machine with internet access and skopeo.
#
#   ansible-playbook kubeops.cluster.build_bundle -e kubeops_bundle=/srv/bundle \
#     -e '{"bundle_kubernetes_versions": ["1.37.4"]}' -e bundle_crictl_version=v1.37.0 -e bundle_cni_version=v1.10.0
#
# Other variables: bundle_archs, kubeops_signatures, kubeops_extra_addons.
---
- name: Inventory
  ansible.builtin.import_playbook: common/inventory.yml
  vars:
    playbook_id: build_bundle
    playbook_needs: []

- name: Bundle - download Kubernetes, its tools and its images
  hosts: localhost
  connection: local
  gather_facts: false
  vars:
    ansible_python_interpreter: "{{ ansible_playbook_python }}"
  tasks:
    - name: Download the charts, and list images and default versions
      kubeops.cluster.role_plan: {function: "charts/bundle.py:plan"}
      register: __bundle_plan

    - name: Build
      kubeops.cluster.bundle_build:
        directory: "{{ kubeops_bundle | default(lookup('ansible.builtin.env', 'KUBEOPS_BUNDLE') or '/var/lib/kubeops/bundle') }}"
        kubernetes_versions: "{{ bundle_kubernetes_versions | default([kubeops_version]) }}"
        archs: "{{ bundle_archs | default(['amd64']) }}"
        crictl_version: "{{ bundle_crictl_version }}"
        cni_version: "{{ bundle_cni_version }}"
        kubernetes_url: "{{ bundle_kubernetes_url | default(omit) }}"
        crictl_url: "{{ bundle_crictl_url | default(omit) }}"
        cni_url: "{{ bundle_cni_url | default(omit) }}"
        containerd_version: "{{ bundle_containerd_version | default(__bundle_plan.versions.containerd) }}"
        runc_version: "{{ bundle_runc_version | default(__bundle_plan.versions.runc) }}"
        containerd_url: "{{ bundle_containerd_url | default(omit) }}"
        runc_url: "{{ bundle_runc_url | default(omit) }}"
        etcd_version: "{{ bundle_etcd_version | default(omit) }}"
        etcd_url: "{{ bundle_etcd_url | default(omit) }}"
        nvidia_version: "{{ bundle_nvidia_version | default(omit) }}"
        nvidia_url: "{{ bundle_nvidia_url | default(omit) }}"
        flannel_url: "{{ bundle_flannel_url | default(omit) }}"
        manifests: >-
          {{ __bundle_plan.charts + bundle_manifests
             | default(bundle_cni | default([kubeops_cni | default('flannel')] | select('in', __bundle_plan.pod_networks))
                       | map('extract', __bundle_plan.pod_networks)) }}
        signatures: "{{ kubeops_signatures if kubeops_signatures | default('') != '' else 'warn' }}"
        signature_key: "{{ kubeops_signature_key | default(omit) }}"
        signing_key: "{{ bundle_signing_key | default(omit, true) }}"
        image_digests: "{{ bundle_image_digests | default(omit) }}"
        images: "{{ bundle_images | default(true) }}"
        node_images: "{{ kubeops_extra_addons | default([], true) | kubeops.cluster.addon_images + __bundle_plan.images }}"
        test_images: "{{ bundle_test_images | default(['registry.k8s.io/e2e-test-images/agnhost:2.53']) }}"
