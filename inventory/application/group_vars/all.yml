# SPDX-License-Identifier: GPL-3.0-or-later
---
ansible_user: root

kubeops_cluster_name: production
kubeops_version: 1.37.4
kubeops_cni: flannel
control_plane_kubeconfig_dest: "{{ inventory_dir }}/kubeconfig"

# Two unused addresses in the nodes' subnet: one for the API, and one for applications.
kubeops_vip: 192.0.2.100
kubeops_endpoint: "{{ kubeops_vip }}:8443"
application_address: 192.0.2.200

# MetalLB's speakers find each other on this port.
kubeops_firewall_ports: [7946/tcp, 7946/udp]

# Upgrades and patches. Writes fail during a switchover of PostgreSQL.
upgrade_cluster_at_once: auto
upgrade_cluster_urls: ["http://{{ application_address }}/healthz"]
upgrade_cluster_url_budget: 60
upgrade_cluster_wait_for:
  - api_version: postgresql.cnpg.io/v1
    resource: clusters
    field: status.conditions[type=Ready].status
    expected: ["True"]

kubeops_extra_addons:
  - metrics-server

  - name: metallb
    namespace: metallb-system
    chart: metallb
    repository: https://metallb.github.io/metallb
    version: 0.16.1
    sha256: fb06bb584fcb7856f15733b2a6a2aff5b61b5c350687e341c163ae24a5938adc
    values:
      frrk8s: {enabled: false}
  - name: metallb-addresses
    objects:
      - apiVersion: metallb.io/v1beta1
        kind: IPAddressPool
        metadata: {name: default, namespace: metallb-system}
        spec: {addresses: ["{{ application_address }}/32"]}
      - apiVersion: metallb.io/v1beta1
        kind: L2Advertisement
        metadata: {name: default, namespace: metallb-system}

  - name: gateway-api
    manifest: https://github.com/kubernetes-sigs/gateway-api/releases/download/v1.5.1/standard-install.yaml
    sha256: 751002b3b91a87f7ae3bd2517c79a47a8d7ed6702901808a1cf9bd97d284f9b8
  - name: traefik
    namespace: traefik
    chart: traefik
    repository: https://traefik.github.io/charts
    version: 41.3.0
    values:
      global: {checkNewVersion: false}
      providers:
        kubernetesGateway: {enabled: true}
      gateway: {enabled: false}  # each application has its own
      deployment:
        replicas: 2
        podAnnotations: {cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: "data,tmp"}
        lifecycle: {preStop: {sleep: {seconds: 5}}}  # until kube-proxy has dropped the pod
      podDisruptionBudget: {enabled: true, maxUnavailable: 1}

  - name: cert-manager
    namespace: cert-manager
    chart: oci://quay.io/jetstack/charts/cert-manager
    version: v1.21.1
    values:
      crds: {enabled: true}
      config: {gatewayAPI: {enabled: true}}
  - name: private-ca
    objects:
      - apiVersion: cert-manager.io/v1
        kind: Issuer
        metadata: {name: self-signed, namespace: cert-manager}
        spec: {selfSigned: {}}
      - apiVersion: cert-manager.io/v1
        kind: Certificate
        metadata: {name: private-ca, namespace: cert-manager}
        spec:
          isCA: true
          commonName: private-ca
          secretName: private-ca
          duration: 87600h0m0s
          privateKey: {rotationPolicy: Never}  # clients trust this key
          issuerRef: {name: self-signed}
      - apiVersion: cert-manager.io/v1
        kind: ClusterIssuer
        metadata: {name: private-ca}
        spec: {ca: {secretName: private-ca}}

  - name: local-path
    namespace: local-path-storage
    chart: oci://ghcr.io/rancher/local-path-provisioner/charts/local-path-provisioner
    version: 0.0.37
    values:
      storageClass: {defaultClass: true, reclaimPolicy: Retain}  # the data outlives a deleted claim
    images: [busybox]

  - name: cloudnative-pg
    namespace: cnpg-system
    chart: cloudnative-pg
    repository: https://cloudnative-pg.github.io/charts
    version: 0.29.0
    sha256: 668e065ff53508d58238788fd35b355a925060843629a951df0e6a9362e6d32f
    values:
      podAnnotations: {cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes: scratch-data}

  - name: notes
    manifest: "{{ inventory_dir }}/files/notes.yaml"
