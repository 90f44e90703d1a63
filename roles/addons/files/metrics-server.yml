# SPDX-License-Identifier: GPL-3.0-or-later
# The resource metrics API: https://kubernetes.io/docs/tasks/debug/debug-cluster/resource-metrics-pipeline/
---
apiVersion: v1
kind: List
items:
  - apiVersion: v1
    kind: ServiceAccount
    metadata: {name: metrics-server, namespace: kube-system}
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRole
    metadata: {name: "system:metrics-server"}
    rules:
      - apiGroups: [""]
        resources: [nodes/metrics]
        verbs: [get]
      - apiGroups: [""]
        resources: [nodes, pods]
        verbs: [get, list, watch]
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRoleBinding
    metadata: {name: "system:metrics-server"}
    roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:metrics-server"}
    subjects: [{kind: ServiceAccount, name: metrics-server, namespace: kube-system}]
  # Who asks it is known from the API server, which hands the requests on.
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRoleBinding
    metadata: {name: "metrics-server:system:auth-delegator"}
    roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "system:auth-delegator"}
    subjects: [{kind: ServiceAccount, name: metrics-server, namespace: kube-system}]
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: RoleBinding
    metadata: {name: metrics-server-auth-reader, namespace: kube-system}
    roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: extension-apiserver-authentication-reader}
    subjects: [{kind: ServiceAccount, name: metrics-server, namespace: kube-system}]
  # Everybody who may see pods may see what they use.
  - apiVersion: rbac.authorization.k8s.io/v1
    kind: ClusterRole
    metadata:
      name: "system:aggregated-metrics-reader"
      labels:
        rbac.authorization.k8s.io/aggregate-to-admin: "true"
        rbac.authorization.k8s.io/aggregate-to-edit: "true"
        rbac.authorization.k8s.io/aggregate-to-view: "true"
    rules:
      - apiGroups: [metrics.k8s.io]
        resources: [nodes, pods]
        verbs: [get, list, watch]
  - apiVersion: v1
    kind: Service
    metadata: {name: metrics-server, namespace: kube-system}
    spec:
      selector: {app.kubernetes.io/name: metrics-server}
      ports: [{name: https, port: 443, targetPort: https}]
  - apiVersion: apiregistration.k8s.io/v1
    kind: APIService
    metadata: {name: v1beta1.metrics.k8s.io}
    spec:
      group: metrics.k8s.io
      version: v1beta1
      groupPriorityMinimum: 100
      versionPriority: 100
      insecureSkipTLSVerify: true
      service: {name: metrics-server, namespace: kube-system}
  - apiVersion: apps/v1
    kind: Deployment
    metadata:
      name: metrics-server
      namespace: kube-system
      labels: {app.kubernetes.io/name: metrics-server}
    spec:
      selector:
        matchLabels: {app.kubernetes.io/name: metrics-server}
      strategy:
        rollingUpdate: {maxUnavailable: 0}
      template:
        metadata:
          labels: {app.kubernetes.io/name: metrics-server}
          # Its emptyDir holds only a certificate that it generates when it starts.
          annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict: "true"}
        spec:
          serviceAccountName: metrics-server
          priorityClassName: system-cluster-critical
          nodeSelector: {kubernetes.io/os: linux}
          containers:
            - name: metrics-server
              image: metrics-server
              args:
                - --cert-dir=/tmp
                - --secure-port=10250
                - --kubelet-preferred-address-types=InternalIP,ExternalIP,Hostname
                - --kubelet-use-node-status-port
                - --metric-resolution=15s
              ports: [{name: https, containerPort: 10250}]
              readinessProbe:
                httpGet: {path: /readyz, port: https, scheme: HTTPS}
                initialDelaySeconds: 20
              livenessProbe:
                httpGet: {path: /livez, port: https, scheme: HTTPS}
              resources:
                requests: {cpu: 100m, memory: 200Mi}
              securityContext:
                allowPrivilegeEscalation: false
                capabilities: {drop: [ALL]}
                readOnlyRootFilesystem: true
                runAsNonRoot: true
                runAsUser: 1000
                seccompProfile: {type: RuntimeDefault}
              volumeMounts: [{name: tmp, mountPath: /tmp}]
          volumes: [{name: tmp, emptyDir: {}}]
