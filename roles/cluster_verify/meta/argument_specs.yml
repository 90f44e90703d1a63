# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Verify that a cluster matches its inventory
    description:
      - Runs on all nodes. Checks the cluster from one control plane (nodes, static pods, every API server at its own
        address and at the endpoint, etcd members, CoreDNS), and the components on every control plane.
      - The full check also runs a pod on every node. Other nodes, their pods and the API server must reach it, and it
        must reach another host. The control plane must reach each kubelet, and every node must resolve a name with the
        cluster DNS.
      - Lists all findings with their evidence, and fails. Nodes that are not part of the run (outside C(--limit), or
        unreachable) cause only warnings. Never reports a change.
      - Removes the taint C(kubeops.io/unverified) from new nodes that pass the full check.
      - With C(kubeops_cni) set to C(none), nodes and CoreDNS cause only warnings while they wait for a pod network,
        and the pod test is skipped.
    author: kubeops.cluster contributors
    options:
      cluster_verify_depth:
        type: str
        choices: [auto, quick, full]
        default: auto
        description: How much to check. C(auto) runs the full check if the pod network changed in this run, or if the
          pods of a node were never tested in it (annotation C(kubeops.io/verified-network) of the Node).
          C(quick) starts no test pods in any playbook, and C(full) starts them in C(check_cluster) too.
      cluster_verify_image:
        type: str
        default: "{{ kubeops_image_repository | default('registry.k8s.io') }}/e2e-test-images/agnhost:2.53"
        description: Image of the test pods. It must support C(netexec --http-port=8080) and C(GET /hostname).
      cluster_verify_timeout:
        type: int
        default: 180
        description: Seconds to wait for the cluster to become healthy, and for the test pods to become ready.
      cluster_verify_peers:
        type: int
        default: 10
        description: Maximum number of pods on other nodes that each node tests.
      cluster_verify_version:
        type: str
        default: "{{ kubeops_version | default('') }}"
        description: Kubernetes version that every kubelet and API server has to have. Empty for any.
      kubeops_endpoint:
        type: str
        description: C(host:port) of the cluster's API. Empty skips this check.
      kubeops_api_port:
        type: int
        description: Port of every API server on its own address.
      cluster_verify_dns:
        type: bool
        description: Whether CoreDNS must be running and respond.
      kubeops_dns_domain:
        type: str
        description: DNS domain of services.
      cluster_verify_stacked_etcd:
        type: bool
        description: Whether etcd runs on the control planes.
