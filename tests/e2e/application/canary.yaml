# SPDX-License-Identifier: GPL-3.0-or-later
# A web server behind Traefik. Flagger rolls a release back if Prometheus counts responses other than 200.
---
apiVersion: v1
kind: List
items:
  - apiVersion: apps/v1
    kind: Deployment
    metadata: {name: web, namespace: canary}
    spec:
      selector:
        matchLabels: {app: web}
      template:
        metadata:
          labels: {app: web}
        spec:
          terminationGracePeriodSeconds: 1
          containers:
            - name: web
              image: docker.io/library/busybox:latest
              command: [httpd, -f, -p, "8080", -h, $(ROOT)]
              env: [{name: ROOT, value: /etc}]

  - apiVersion: gateway.networking.k8s.io/v1
    kind: Gateway
    metadata: {name: web, namespace: canary}
    spec:
      gatewayClassName: traefik
      listeners: [{name: http, port: 8000, protocol: HTTP, hostname: web.example.com}]

  - apiVersion: flagger.app/v1beta1
    kind: MetricTemplate
    metadata: {name: errors, namespace: canary}
    spec:
      provider: {type: prometheus, address: "http://PROMETHEUS"}
      query: sum(traefik_service_requests_total{service=~".*web-canary.*", code!="200"}) or vector(0)

  - apiVersion: flagger.app/v1beta1
    kind: Canary
    metadata: {name: web, namespace: canary}
    spec:
      targetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
      service:
        port: 8080
        hosts: [web.example.com]
        gatewayRefs: [{name: web, namespace: canary}]
      analysis:
        interval: 10s
        threshold: 1
        stepWeight: 20
        maxWeight: 80
        metrics:
          - name: errors
            templateRef: {name: errors}
            thresholdRange: {max: 0.5}
