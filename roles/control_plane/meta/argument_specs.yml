# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Initialise one control plane, join the others, apply changed settings
    description:
      - "Runs kubeadm init on one host of the group C(control_plane) if none of them has a cluster. The others join one
        at a time. In a new cluster with stacked etcd, each join starts when the previous node is a voting etcd member."
      - "On control planes that are complete, changed settings are applied one host at a time; unchanged ones touch nothing."
      - "Refuses if it cannot be sure that no cluster exists, because a control plane that was not observed may have
        one."
    author: kubeops.cluster contributors
    options:
      kubeops_cluster_name:
        type: str
        description: >-
          Name of the cluster in kubeconfigs.
      kubeops_version:
        type: str
        required: true
        description: >-
          Exact Kubernetes version, such as C(1.36.3).
      kubeops_endpoint:
        type: str
        description: >-
          C(host:port) by which clients and nodes reach the API. Empty only with a single control plane.
      kubeops_node_name:
        type: str
        description: >-
          Name of the Node object.
      kubeops_node_ip:
        type: str
        description: >-
          IP address of the node in the cluster network. For dual-stack, give two comma-separated addresses.
      kubeops_api_port:
        type: int
        description: >-
          Port of the API server on this node.
      kubeops_pod_subnet:
        type: str
        description: >-
          Pod CIDR. For dual-stack, give two comma-separated CIDRs.
      kubeops_service_subnet:
        type: str
        description: >-
          Service CIDR. For dual-stack, give two comma-separated CIDRs.
      kubeops_dns_domain:
        type: str
        description: >-
          DNS domain of services.
      kubeops_package_source:
        type: str
        choices: [repository, bundle, preinstalled]
        description: >-
          With C(repository), kubeadm pulls the images. With C(bundle) they are on the nodes already.
      kubeops_image_repository:
        type: str
        description: >-
          Registry of the control plane's images.
      kubeops_container_runtime:
        type: str
        choices: [containerd, crio, docker]
        description: >-
          Container runtime, which decides the socket.
      kubeops_cgroup_driver:
        type: str
        choices: [systemd, cgroupfs]
        description: >-
          The kubelet's cgroup driver, equal to the container runtime's.
      kubeops_swap:
        type: str
        choices: ['off', tolerate]
        description: >-
          With C(tolerate), the kubelet starts on a node with swap.
      kubeops_api_server_extra_sans:
        type: list
        elements: str
        description: >-
          Extra Subject Alternative Names (SANs) for the API server certificate.
      kubeops_api_server_extra_args:
        type: dict
        description: >-
          Flags of kube-apiserver by name without dashes. A list gives a flag several times.
      control_plane_api_server_extra_volumes:
        type: list
        elements: dict
        default: []
        description: >-
          kubeadm C(HostPathMount) objects for kube-apiserver.
      kubeops_controller_manager_extra_args:
        type: dict
        description: >-
          Flags of kube-controller-manager by name without dashes.
      control_plane_controller_manager_extra_volumes:
        type: list
        elements: dict
        default: []
        description: >-
          kubeadm C(HostPathMount) objects for kube-controller-manager.
      kubeops_scheduler_extra_args:
        type: dict
        description: >-
          Flags of kube-scheduler by name without dashes.
      control_plane_scheduler_extra_volumes:
        type: list
        elements: dict
        default: []
        description: >-
          kubeadm C(HostPathMount) objects for kube-scheduler.
      kubeops_etcd_extra_args:
        type: dict
        description: >-
          Flags of the stacked etcd by name without dashes.
      kubeops_external_etcd:
        type: dict
        description: >-
          C(endpoints) (list), and C(ca_file), C(cert_file), C(key_file) on the controller, or on the control planes if
          C(on_nodes) is true. Empty means stacked etcd.
      kubeops_feature_gates:
        type: dict
        description: >-
          Kubernetes feature gates, name to bool, set on every component.
      kubeops_patches:
        type: str
        description: >-
          Directory of kubeadm patches on the controller. Empty means none.
      kubeops_kubelet_config:
        type: dict
        description: >-
          Overlay of C(KubeletConfiguration).
      control_plane_kubelet_extra_args:
        type: dict
        default: {}
        description: >-
          Flags of this node's kubelet by name without dashes.
      kubeops_kubelet_serving_certificates:
        type: bool
        description: >-
          Kubelets request their serving certificates from the cluster CA, and the API server verifies them. If unset,
          an existing cluster is not changed.
      kubeops_cluster_signing_duration:
        type: str
        description: >-
          Validity period of certificates that the cluster signs, such as kubelet certificates. Empty means one year,
          the Kubernetes default.
      kubeops_kube_proxy_config:
        type: dict
        description: >-
          Overlay of C(KubeProxyConfiguration).
      kubeops_encryption_at_rest:
        type: bool
        description: >-
          Encrypt Secrets in etcd with a random key, which is generated on the first control plane and copied to
          those that join. If unset, an existing cluster is not changed. The playbook C(encrypt_secrets) turns it on
          later, and rotates the key. Turning it off is refused; the message lists the manual steps.
      kubeops_audit_policy:
        type: str
        description: >-
          Audit policy. Empty means no audit log. C(default) is the policy of this role; a live cluster keeps the policy
          that it has. C(newest) also updates a live cluster, and restarts its API servers one after the other. Anything
          else is the path of a policy on the controller.
      kubeops_pod_security:
        type: dict
        description: >-
          Cluster-wide Pod Security defaults, C(enforce), C(audit), C(warn), their C(*-version), and C(exemptions).
      kubeops_addons:
        type: list
        elements: str
        description: >-
          Addons that kubeadm installs.
      kubeops_kubeadm_extra:
        type: dict
        description: >-
          Extra fields for the kubeadm configuration, by kind. They are merged last.
      kubeops_ignore_preflight:
        type: list
        elements: str
        description: >-
          Names of kubeadm's preflight errors to treat as warnings.
      kubeops_on_partial:
        type: str
        choices: [fail, resume, reset]
        description: >-
          What to do with a node that an interrupted run left partially installed.
      control_plane_kubeconfig_dest:
        type: str
        default: ""
        description: >-
          Path on the controller for the administrator's kubeconfig, written with mode 0600. Empty means it is not
          fetched.
