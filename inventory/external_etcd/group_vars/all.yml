# SPDX-License-Identifier: GPL-3.0-or-later
---
ansible_user: root

kubeops_cluster_name: production
kubeops_version: 1.37.4

# The load balancers run on dedicated hosts here, so port 6443 is free.
kubeops_vip: 192.0.2.100
kubeops_endpoint: k8s.example.com:6443

# For an externally managed etcd, empty the group etcd and set this instead. Paths are on the controller; the key is
# copied to the control plane nodes with mode 0600.
# kubeops_external_etcd:
#   endpoints: [https://192.0.2.51:2379, https://192.0.2.52:2379, https://192.0.2.53:2379]
#   ca_file: "{{ inventory_dir }}/etcd/ca.crt"
#   cert_file: "{{ inventory_dir }}/etcd/apiserver-etcd-client.crt"
#   key_file: "{{ inventory_dir }}/etcd/apiserver-etcd-client.key"
