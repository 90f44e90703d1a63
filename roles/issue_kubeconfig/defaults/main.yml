# SPDX-License-Identifier: GPL-3.0-or-later
---
issue_kubeconfig_user: ""
issue_kubeconfig_groups: []
issue_kubeconfig_dest: >-
  {{ lookup('kubeops.cluster.output_path', 'kubeconfigs/' ~ issue_kubeconfig_user ~ '.conf',
            default='~/kubeconfigs/' ~ issue_kubeconfig_user ~ '.conf') }}
issue_kubeconfig_state: present
issue_kubeconfig_lifetime: 8h
issue_kubeconfig_bindings: []
issue_kubeconfig_oidc: {}
issue_kubeconfig_namespace: ""
issue_kubeconfig_server: ""
issue_kubeconfig_allow_system: false
