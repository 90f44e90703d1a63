# SPDX-License-Identifier: GPL-3.0-or-later
---
__etcd_restore_pods: [kube-apiserver, kube-controller-manager, kube-scheduler]
# Used by this role's defaults.
__etcd_restore_external: "{{ groups['etcd'] | default([]) | length > 0 }}"
__etcd_restore_bin: >-
  /usr/local/lib/etcd/{{ 'kubernetes-' ~ etcd_restore_kubernetes_version if etcd_restore_source == 'bundle'
  else etcd_version | default('3.6.18') }}
# The hosts that cannot start a member, if a rescue knows them. Otherwise bare.yml finds them.
__etcd_restore_bare: null
# rescue_etcd overrides this. It cannot override the public variable if that is an extra variable.
__etcd_restore_requested: "{{ etcd_restore_snapshot }}"
