# SPDX-License-Identifier: GPL-3.0-or-later
# A PostgreSQL table that pREST serves at https://notes.example.com/notes, without a login.
---
apiVersion: v1
kind: List
items:
  - apiVersion: v1
    kind: Namespace
    metadata: {name: notes}

  - apiVersion: postgresql.cnpg.io/v1
    kind: Cluster
    metadata: {name: notes-db, namespace: notes}
    spec:
      instances: 2
      imageName: ghcr.io/cloudnative-pg/postgresql:17
      storage: {size: 1Gi}
      # The pods' emptyDir volumes hold nothing that PostgreSQL needs after a restart.
      inheritedMetadata:
        annotations: {cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: "scratch-data,shm"}
      affinity: {podAntiAffinityType: required}
      # Open connections must not delay the stop for longer than a node's shutdown waits.
      smartShutdownTimeout: 5
      bootstrap:
        initdb:
          postInitApplicationSQL:
            - CREATE TABLE notes (id bigint PRIMARY KEY, text text)
            - ALTER TABLE notes OWNER TO app

  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: notes, namespace: notes}
    spec:
      replicas: 2
      selector:
        matchLabels: {app: notes}
      template:
        metadata:
          labels: {app: notes}
        spec:
          automountServiceAccountToken: false
          containers:
            - name: prest
              image: ghcr.io/prest/prest:v2.4.2-noplugins
              command: [/bin/prestd]
              env:
                - {name: PREST_PG_HOST, value: notes-db-rw}
                - {name: PREST_PG_DATABASE, value: app}
                - {name: PREST_PG_USER, value: app}
                - name: PREST_PG_PASS
                  valueFrom:
                    secretKeyRef: {name: notes-db-app, key: password}
                - {name: PREST_PG_SSL_MODE, value: require}
                - {name: PREST_PG_MAXIDLECONN, value: "4"}
              resources:
                requests: {cpu: 50m, memory: 32Mi}
              startupProbe:
                httpGet: {path: /_health, port: 3000}
                periodSeconds: 2
                failureThreshold: 300
              lifecycle:
                preStop:
                  sleep: {seconds: 5}  # until Traefik has dropped the pod

  - apiVersion: policy/v1
    kind: PodDisruptionBudget
    metadata: {name: notes, namespace: notes}
    spec:
      maxUnavailable: 1
      selector:
        matchLabels: {app: notes}

  - apiVersion: v1
    kind: Service
    metadata: {name: notes, namespace: notes}
    spec:
      selector: {app: notes}
      ports: [{port: 3000}]

  # The ports are those inside Traefik's pods. Its Service maps 443 and 80 to them.
  - apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata:
      name: notes
      namespace: notes
      annotations: {cert-manager.io/cluster-issuer: private-ca}
    spec:
      gatewayClassName: traefik
      listeners:
        - name: https
          port: 8443
          protocol: HTTPS
          hostname: notes.example.com
          tls:
            certificateRefs: [{name: notes-tls}]
        - {name: http, port: 8000, protocol: HTTP}

  - apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: notes, namespace: notes}
    spec:
      parentRefs: [{name: notes, sectionName: https}]
      rules:
        - matches:
            - {method: GET, path: {type: Exact, value: /notes}}
            - {method: POST, path: {type: Exact, value: /notes}}
          filters:
            - type: URLRewrite
              urlRewrite:
                path: {type: ReplaceFullPath, replaceFullPath: /app/public/notes}
          backendRefs: [{name: notes, port: 3000}]

  # For upgrade_cluster_urls. Nodes neither resolve the host name, nor trust the private CA.
  - apiVersion: gateway.networking.k8s.io/v1
    kind: HTTPRoute
    metadata: {name: notes-health, namespace: notes}
    spec:
      parentRefs: [{name: notes, sectionName: http}]
      rules:
        - matches:
            - path: {type: Exact, value: /healthz}
          filters:
            - type: URLRewrite
              urlRewrite:
                path: {type: ReplaceFullPath, replaceFullPath: /_health}
          backendRefs: [{name: notes, port: 3000}]
