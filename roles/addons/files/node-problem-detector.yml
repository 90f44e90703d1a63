# SPDX-License-Identifier: GPL-3.0-or-later
# Problems of nodes as conditions and events: https://github.com/kubernetes/node-problem-detector
---
apiVersion: v1
kind: List
items:
  - apiVersion: v1
    kind: ServiceAccount
    metadata: {name: node-problem-detector, namespace: kube-system}
  # Kubernetes itself has this role.
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRoleBinding
    metadata: {name: node-problem-detector}
    roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:node-problem-detector"}
    subjects: [{kind: ServiceAccount, name: node-problem-detector, namespace: kube-system}]
  - apiVersion: apps/v1
    kind: DaemonSet
    metadata:
      name: node-problem-detector
      namespace: kube-system
      labels: {app.kubernetes.io/name: node-problem-detector}
    spec:
      selector:
        matchLabels: {app.kubernetes.io/name: node-problem-detector}
      template:
        metadata:
          labels: {app.kubernetes.io/name: node-problem-detector}
        spec:
          serviceAccountName: node-problem-detector
          priorityClassName: system-node-critical
          nodeSelector: {kubernetes.io/os: linux}
          tolerations: [{operator: Exists}]
          containers:
            - name: node-problem-detector
              image: node-problem-detector
              command:
                - /node-problem-detector
                - --logtostderr
                # It exits if a listed file is missing from the image, which has config/ of its repository.
                - --config.system-log-monitor=/config/kernel-monitor.json
              env:
                - name: NODE_NAME
                  valueFrom:
                    fieldRef: {fieldPath: spec.nodeName}
              resources:
                requests: {cpu: 10m, memory: 80Mi}
                limits: {memory: 80Mi}
              # The kernel's log is open to nobody else.
              securityContext: {privileged: true}
              volumeMounts: [{name: kmsg, mountPath: /dev/kmsg, readOnly: true}]
          volumes: [{name: kmsg, hostPath: {path: /dev/kmsg}}]
