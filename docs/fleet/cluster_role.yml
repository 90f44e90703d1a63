# SPDX-License-Identifier: GPL-3.0-or-later
# All that check_fleet reads (docs/fleet.md). Every user may read /version.
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: kubeops-check-fleet
rules:
  # Readiness, versions and the distribution. Pods: the control plane's versions, and what budgets protect.
  - apiGroups: [""]
    resources: [nodes, pods]
    verbs: [list]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list]
  # Webhooks, and whether their Services have endpoints or are of the type ExternalName.
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
    verbs: [list]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  - apiGroups: [""]
    resources: [services]
    verbs: [get]
  - apiGroups: [apiregistration.k8s.io]
    resources: [apiservices]
    verbs: [list]
  # Its UID tells which saved result belongs to the cluster.
  - apiGroups: [""]
    resources: [namespaces]
    resourceNames: [kube-system]
    verbs: [get]
  # Deprecated APIs in use.
  - nonResourceURLs: [/metrics]
    verbs: [get]
