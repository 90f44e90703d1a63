# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Write the certificate metrics
  kubeops.cluster.managed_files:
    files:
      - path: "{{ check_certificates_metric_directory }}/kubeops_certificates.prom"
        content: "{{ __check_certificates_result.certificates
          | kubeops.cluster.certificate_metrics(now().timestamp(), __check_certificates_labels) }}"
        backup: false
  vars:
    __check_certificates_labels:
      cluster: "{{ kubeops_cluster_name | default('kubernetes', true) }}"
      host: "{{ inventory_hostname }}"
  # The file contains the time of the check, so it differs in every run.
  changed_when: false
