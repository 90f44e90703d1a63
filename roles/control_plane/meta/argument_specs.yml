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
      control_plane_cluster_name:
        type: str
        default: "{{ kubeops_cluster_name | default('kubernetes') }}"
        description: >-
          Name of the cluster in kubeconfigs.
      control_plane_version:
        type: str
        required: true
        description: >-
          Exact Kubernetes version, such as C(1.36.3).
      control_plane_endpoint:
        type: str
        default: "{{ kubeops_endpoint | default('') }}"
        description: >-
          C(host:port) by which clients and nodes reach the API. Empty only with a single control plane.
      control_plane_node_name:
        type: str
        default: "{{ kubeops_node_name | default(inventory_hostname | lower, true) }}"
        description: >-
          Name of the Node object.
      control_plane_node_ip:
        type: str
        default: "{{ kubeops_node_ip | default(ansible_host | default(inventory_hostname), true) }}"
        description: >-
          IP address of the node in the cluster network. For dual-stack, give two comma-separated addresses.
      control_plane_api_port:
        type: int
        default: 6443
        description: >-
          Port of the API server on this node.
      control_plane_pod_subnet:
        type: str
        default: "{{ kubeops_pod_subnet | default('10.244.0.0/16') }}"
        description: >-
          Pod CIDR. For dual-stack, give two comma-separated CIDRs.
      control_plane_service_subnet:
        type: str
        default: "{{ kubeops_service_subnet | default('10.96.0.0/12') }}"
        description: >-
          Service CIDR. For dual-stack, give two comma-separated CIDRs.
      control_plane_dns_domain:
        type: str
        default: "{{ kubeops_dns_domain | default('cluster.local') }}"
        description: >-
          DNS domain of services.
      control_plane_package_source:
        type: str
        choices: [repository, bundle, preinstalled]
        default: "{{ kubeops_package_source | default('repository') }}"
        description: >-
          With C(repository), kubeadm pulls the images. With C(bundle) they are on the nodes already.
      control_plane_image_repository:
        type: str
        default: "{{ kubeops_image_repository | default('registry.k8s.io') }}"
        description: >-
          Registry of the control plane's images.
      control_plane_container_runtime:
        type: str
        choices: [containerd, crio, docker]
        default: "{{ kubeops_container_runtime | default('containerd') }}"
        description: >-
          Container runtime, which decides the socket.
      control_plane_cgroup_driver:
        type: str
        choices: [systemd, cgroupfs]
        default: "{{ kubeops_cgroup_driver | default('systemd') }}"
        description: >-
          The kubelet's cgroup driver, equal to the container runtime's.
      control_plane_swap:
        type: str
        choices: ['off', tolerate]
        default: "{{ kubeops_swap | default('off') }}"
        description: >-
          With C(tolerate), the kubelet starts on a node with swap.
      control_plane_api_server_extra_sans:
        type: list
        elements: str
        default: []
        description: >-
          Extra Subject Alternative Names (SANs) for the API server certificate.
      control_plane_api_server_extra_args:
        type: dict
        default: {}
        description: >-
          Flags of kube-apiserver by name without dashes. A list gives a flag several times.
      control_plane_api_server_extra_volumes:
        type: list
        elements: dict
        default: []
        description: >-
          kubeadm C(HostPathMount) objects for kube-apiserver.
      control_plane_controller_manager_extra_args:
        type: dict
        default: {}
        description: >-
          Flags of kube-controller-manager by name without dashes.
      control_plane_controller_manager_extra_volumes:
        type: list
        elements: dict
        default: []
        description: >-
          kubeadm C(HostPathMount) objects for kube-controller-manager.
      control_plane_scheduler_extra_args:
        type: dict
        default: {}
        description: >-
          Flags of kube-scheduler by name without dashes.
      control_plane_scheduler_extra_volumes:
        type: list
        elements: dict
        default: []
        description: >-
          kubeadm C(HostPathMount) objects for kube-scheduler.
      control_plane_etcd_extra_args:
        type: dict
        default: {}
        description: >-
          Flags of the stacked etcd by name without dashes.
      control_plane_external_etcd:
        type: dict
        default: {}
        description: >-
          C(endpoints) (list), and C(ca_file), C(cert_file), C(key_file) on the controller, or on the control planes if
          C(on_nodes) is true. Empty means stacked etcd.
      control_plane_feature_gates:
        type: dict
        default: {}
        description: >-
          Kubernetes feature gates, name to bool, set on every component.
      control_plane_patches:
        type: str
        default: "{{ kubeops_patches | default('') }}"
        description: >-
          Directory of kubeadm patches on the controller. Empty means none.
      control_plane_kubelet_config:
        type: dict
        default: {}
        description: >-
          Overlay of C(KubeletConfiguration).
      control_plane_kubelet_extra_args:
        type: dict
        default: {}
        description: >-
          Flags of this node's kubelet by name without dashes.
      control_plane_kubelet_serving_certificates:
        type: bool
        default: true
        description: >-
          Kubelets request their serving certificates from the cluster CA, and the API server verifies them. If unset,
          an existing cluster is not changed.
      control_plane_cluster_signing_duration:
        type: str
        default: "{{ kubeops_cluster_signing_duration | default('') }}"
        description: >-
          Validity period of certificates that the cluster signs, such as kubelet certificates. Empty means one year,
          the Kubernetes default.
      control_plane_kube_proxy_config:
        type: dict
        default: {}
        description: >-
          Overlay of C(KubeProxyConfiguration).
      control_plane_encryption_at_rest:
        type: bool
        default: true
        description: >-
          Encrypt Secrets in etcd with a random key, which is generated on the first control plane and copied to
          those that join. If unset, an existing cluster is not changed. The playbook C(encrypt_secrets) turns it on
          later, and rotates the key. Turning it off is refused; the message lists the manual steps.
      control_plane_audit_policy:
        type: str
        default: "{{ kubeops_audit_policy | default('') }}"
        description: >-
          Audit policy. Empty means no audit log. C(default) is the policy of this role; a live cluster keeps the policy
          that it has. C(newest) also updates a live cluster, and restarts its API servers one after the other. Anything
          else is the path of a policy on the controller.
      control_plane_pod_security:
        type: dict
        default: {}
        description: >-
          Cluster-wide Pod Security defaults, C(enforce), C(audit), C(warn), their C(*-version), and C(exemptions).
      control_plane_addons:
        type: list
        elements: str
        default: ["coredns", "kube-proxy"]
        description: >-
          Addons that kubeadm installs.
      control_plane_kubeadm_extra:
        type: dict
        default: {}
        description: >-
          Extra fields for the kubeadm configuration, by kind. They are merged last.
      control_plane_ignore_preflight:
        type: list
        elements: str
        default: []
        description: >-
          Names of kubeadm's preflight errors to treat as warnings.
      control_plane_on_partial:
        type: str
        choices: [fail, resume, reset]
        default: "{{ kubeops_on_partial | default('fail') }}"
        description: >-
          What to do with a node that an interrupted run left partially installed.
      control_plane_kubeconfig_dest:
        type: str
        default: ""
        description: >-
          Path on the controller for the administrator's kubeconfig, written with mode 0600. Empty means it is not
          fetched.
