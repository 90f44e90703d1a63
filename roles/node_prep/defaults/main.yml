# SPDX-License-Identifier: GPL-3.0-or-later
---
node_prep_modules:
  - overlay
  - br_netfilter
node_prep_modules_extra: []
node_prep_sysctls:
  net.ipv4.ip_forward: 1
  net.bridge.bridge-nf-call-iptables: 1
  net.bridge.bridge-nf-call-ip6tables: 1
node_prep_sysctls_extra: {}
node_prep_sysctls_optional: []
node_prep_time_sync: enable
node_prep_time_sync_package: chrony
node_prep_python_cryptography: true
node_prep_hosts_entries: {}
node_prep_nvidia_repository: {}
