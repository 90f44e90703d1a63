# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: The pod network
    description:
      - C(flannel) and C(calico) come from the manifest that the project publishes at a pinned version, verified by its
        SHA-256 and set to the cluster's pod subnet. The controller downloads it once.
      - Both send traffic between nodes from the node IP (C(kubeops_node_ip)), unless the manifest chooses an interface
        with flannel's C(--iface) flags or Calico's C(IP_AUTODETECTION_METHOD). A method that was set on the live
        DaemonSet of Calico is kept, too.
      - With C(flannel), a new cluster also gets a controller that enforces NetworkPolicies. See
        C(kubeops_network_policies).
      - Calico also follows C(kubeops_calico_encapsulation), C(kubeops_calico_mtu), C(kubeops_calico_as_number) and
        C(kubeops_calico_bgp_peers). Its pods are replaced one node at a time, each with a test of the pod traffic.
      - C(cilium) comes from its Helm chart at a pinned version, and needs C(helm) on the controller. See
        C(kubeops_cilium). A manifest in O(cni_manifest) or in the bundle is used instead of the chart.
      - C(manifest) applies a manifest of your own.
      - C(bridge) uses the CNI reference plugins and a static route to every other node, for nodes in one layer 2
        network. Nodes outside C(--limit) get the routes to new nodes with the next run that includes them.
      - C(none) leaves the pod network to you. Nodes are not Ready without one.
      - The nodes pull the plugin's images, unless the bundle contains them under the same names.
      - Where the inventory has C(windows_workers), flannel and kube-proxy also run on these, and a C(RuntimeClass) for
        each supported build of Windows schedules pods on them. The next run after the last Windows node has left the cluster
        removes them.
      - Switching plugins on a running cluster does not remove the previous one.
    author: kubeops.cluster contributors
    options:
      kubeops_cni:
        type: str
        choices: [flannel, calico, cilium, manifest, bridge, none]
        description: Pod network.
      kubeops_pod_subnet:
        type: str
        description: Pod CIDR. For dual-stack, two CIDRs separated by a comma.
      kubeops_service_subnet:
        type: str
        description: Service CIDR. Only flannel on Windows workers reads it.
      kubeops_flannel_vxlan:
        type: str
        choices: ["", linux, windows]
        description:
          - VXLAN settings of flannel. C(windows) uses VNI 4096 and port 4789, which Windows nodes require. C(linux)
            keeps the manifest's values. If empty, it is C(windows) if the inventory has C(windows_workers).
          - A change on a live cluster interrupts the traffic between nodes until flannel has restarted on all of them.
      kubeops_bundle:
        type: path
        description: Bundle directory on the controller, for manifests named C(bundle:NAME).
      cni_manifest:
        type: str
        default: ""
        description:
          - Where the manifest comes from. An C(https) URL (of your mirror, say), a path on the controller, or
            C(bundle:NAME) or C(bundle:NAME@VERSION) for one in the bundle.
          - If empty, the manifest comes from the bundle, or else from the project, at a pinned version. Required for
            C(manifest) without a bundle.
      cni_manifest_sha256:
        type: str
        default: ""
        description: Checksum of the manifest as published. Required where O(cni_manifest) is a URL.
      cni_policy_image:
        type: str
        default: docker.io/cloudnativelabs/kube-router:v2.12.1
        version_added: 1.1.0
        description: Image of the controller that enforces NetworkPolicies, for example in your own registry.
      cni_force_conflicts:
        type: bool
        default: false
        description: >-
          Overwrite fields of the plugin's objects that another field manager owns (server-side apply conflicts).
          The first run on a Calico that Kubespray installed always does.
      cni_bridge_mtu:
        type: int
        default: 0
        description: MTU of the bridge and the pods. 0 leaves it to the plugin.
      cni_service_timeout:
        type: int
        default: 60
        version_added: 1.1.0
        description: Seconds that a node's Services may take to work in a new kube-proxy mode, before the node returns
          to its previous mode.
