# SPDX-License-Identifier: GPL-3.0-or-later
---
check_certificates_warning: 30d,10%
check_certificates_critical: 7d,3%
check_certificates_ca_warning: 365d,10%
check_certificates_fail_on: warning
check_certificates_paths: []
check_certificates_endpoints: []
check_certificates_api_server_names: >-
  {{ (kubeops_api_server_extra_sans | default([], true))
     + [kubeops_endpoint | default('', true) | regex_replace(':[0-9]+$', '') | regex_replace('[][]', '')] | select | list }}
check_certificates_node_addresses: >-
  {{ ([inventory_hostname] | kubeops.cluster.cluster_nodes(hostvars) | first).addresses }}
check_certificates_format: table
check_certificates_dest: "{{ kubeops_json | default(lookup('kubeops.cluster.output_path', 'certificates.json')) }}"
check_certificates_metric_directory: ""
