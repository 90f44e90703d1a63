# SPDX-License-Identifier: GPL-3.0-or-later
---
ansible_user: root

kubeops_cluster_name: production
kubeops_version: 1.37.4

# haproxy and keepalived run on the control plane nodes. The virtual IP address must be unused and in the nodes' subnet,
# and the endpoint's port must differ from the API servers' port.
kubeops_vip: 192.0.2.100
kubeops_endpoint: 192.0.2.100:8443

kubeops_pod_subnet: 10.244.0.0/16
kubeops_service_subnet: 10.96.0.0/12
kubeops_cni: flannel

# Every variable with its type and default: docs/variables.md
