# SPDX-License-Identifier: GPL-3.0-or-later
# None of these steps needs the API. Kubelets come before the control plane, so that they report as soon as it runs.
---
- name: Renew the certificates of external etcd members
  ansible.builtin.include_role: {name: kubeops.cluster.etcd, tasks_from: renew}
  vars:
    etcd_certificate_renew_before: "{{ __start_cluster_plan.renew_before }}"
  when: "'etcd' in group_names and inventory_hostname in __start_cluster_plan.expired"

- name: Renew the client certificate for an external etcd
  ansible.builtin.include_role: {name: kubeops.cluster.control_plane, tasks_from: etcd_client}
  vars:
    etcd_certificate_renew_before: "{{ __start_cluster_plan.renew_before }}"
  when: "'control_plane' in group_names and inventory_hostname in __start_cluster_plan.expired"

- name: Renew the kubelets' certificates
  ansible.builtin.include_role: {name: kubeops.cluster.kubelet_client}
  vars:
    kubelet_client_wait_ready: false
    kubelet_client_serving_renew_before: "{{ __start_cluster_plan.renew_before }}"
  when: __start_cluster_seen.node_name | length > 0 and inventory_hostname in __start_cluster_plan.expired

- name: Renew the control plane's certificates
  ansible.builtin.include_role: {name: kubeops.cluster.renew_certificates, tasks_from: renew}
  vars:
    __renew_certificates_select: due
    __renew_certificates_names: []
    __renew_certificates_before: "{{ __start_cluster_plan.renew_before }}"
    __renew_certificates_api_required: false
  when: "'control_plane' in group_names and inventory_hostname in __start_cluster_plan.expired"
