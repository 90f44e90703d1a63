# SPDX-License-Identifier: GPL-3.0-or-later
---
etcd_name: "{{ inventory_hostname }}"
etcd_address: "{{ kubeops_node_ip | default(ansible_host | default(inventory_hostname), true) }}"
etcd_kubernetes_version: "{{ kubeops_version }}"
etcd_source: "{{ kubeops_package_source | default('repository') }}"
# Used with the source "repository". A bundle has the etcd version that matches its Kubernetes version.
etcd_version: 3.6.18
etcd_download_url: "https://github.com/etcd-io/etcd/releases/download"
etcd_checksum: ""
etcd_packages: [python3-cryptography]
etcd_data_dir: /var/lib/etcd
etcd_client_port: 2379
etcd_peer_port: 2380
etcd_metrics_port: 2381
etcd_settings: {}
etcd_ca_host: "{{ groups['etcd'] | first }}"
etcd_ca_valid_for: 3650d
etcd_certificate_valid_for: 365d
etcd_certificate_renew_before: 30d
etcd_new_cluster: false
etcd_replace: false
etcd_timeout: 180
