# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Download packages
  ansible.builtin.include_role:
    name: kubeops.cluster.kubernetes_packages
  vars:
    kubernetes_packages_version: "{{ __upgrade_cluster_hop.to }}"
    kubernetes_packages_step: download
    kubernetes_packages_allow_version_change: true

# It lists and pulls the images. The installed kubeadm is replaced only when its node is upgraded.
- name: Unpack the target kubeadm
  ansible.builtin.include_tasks: unpack_kubeadm.yml
  when: not ansible_check_mode

# Unpacking images keeps disks busy, and etcd waits for its disk: never on two members at once.
- name: Pull images on control planes, one at a time
  kubeops.cluster.node_step: {name: upgrade_control_plane_images}
  throttle: 1
  when: not ansible_check_mode

- name: Pull images on workers
  when:
    - inventory_hostname not in groups['control_plane']
    - not ansible_check_mode
  block:
    - name: List the images
      kubeops.cluster.node_step: {name: upgrade_image_list}
      changed_when: false
      register: __upgrade_cluster_listed

    - name: Pull images on all workers
      kubeops.cluster.node_step: {name: upgrade_worker_images}
