# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Prepare a Windows Server and join it as a worker node
    description:
      - Installs the Containers feature, containerd and the kubelet as services, opens the firewall, and joins the
        server to a cluster whose control planes run Linux. Needs the collection C(ansible.windows).
      - The node gets the taint C(os=windows:NoSchedule). Windows pods must tolerate it and select C(kubernetes.io/os).
      - Uses the variables C(kubeops_registry_mirrors), C(kubeops_registry_auth) and the proxies as Linux nodes do.
      - Only SYSTEM and administrators can access its binaries, keys and configuration.
      - flannel and kube-proxy run as HostProcess containers, on Nodes with the label C(kubeops.io/windows-worker). If a
        Node registers again without it, run C(create_cluster). DaemonSets without that node affinity get it when an
        unmanaged Windows Node is found, which restarts their pods.
      - A node that another tool installed is not changed. A node is managed if its C(kubelet) service has this
        collection's flags, and it has this collection's kubelet patch or log rotation.
      - Tested against a simulated server. It has not run on Windows yet.
    author: kubeops.cluster contributors
    options:
      kubeops_node_name:
        type: str
        description: Name of the Node object. It may differ from the computer's name.
      kubeops_node_ip:
        type: str
        description: IPv4 address of the node in the cluster network.
      windows_worker_version:
        type: str
        default: !unsafe "{{ kubeops_version }}"
        description: Kubernetes version of a new node. An existing node keeps its version until the cluster is upgraded.
      windows_worker_source:
        type: str
        choices: [repository, bundle, preinstalled]
        default: "{{ kubeops_package_source | default('repository') }}"
        description: Source of the binaries. With C(repository), the server downloads the upstream releases.
      kubeops_bundle:
        type: str
        description: Bundle directory on the controller. Copies over winrm and psrp are slow.
      windows_worker_bundle_on_node:
        type: str
        default: ""
        description: Path of the same bundle on the server, such as a share. If set, no binaries are uploaded.
      windows_worker_step:
        type: str
        choices: ["", download, install]
        default: ""
        description: For upgrades. C(download) fetches the binaries of O(windows_worker_version) to a separate
          directory, and C(install) replaces those in use.
      windows_worker_allow_runtime_change:
        type: bool
        default: false
        description: For upgrades. Whether the version of containerd may change too.
      windows_worker_download_url:
        type: str
        default: https://dl.k8s.io
        description: Base URL of the Kubernetes binaries, or of your mirror.
      windows_worker_containerd_version:
        type: str
        default: ""
        description: >-
          Version of containerd, 2.1 or newer. Empty means C(kubeops_container_runtime_version) if that is new enough,
          else 2.3.9.
      windows_worker_containerd_url:
        type: str
        default: https://github.com/containerd/containerd/releases/download
        description: Base URL of the containerd releases, or of your mirror.
      windows_worker_containerd_config:
        type: dict
        default: {}
        description: Settings that are merged into containerd's configuration, which uses format version 3.
      windows_worker_sandbox_image:
        type: str
        default: ""
        description: Pause image. Empty means kubeadm's default for this Kubernetes version, but at least 3.10.2.
      windows_worker_kubelet_extra_args:
        type: dict
        default: {}
        description: Additional kubelet flags, by name without dashes.
      windows_worker_kubelet_config:
        type: dict
        default: {}
        description: >-
          KubeletConfiguration fields that override the cluster's on Windows nodes. C(null) removes a field. Graceful
          shutdown periods are not inherited from the cluster. They default to 60 s, of which 20 s are for critical pods.
      windows_worker_kubeadm_extra:
        type: dict
        default: {}
        description: Additional kubeadm settings, by document kind. Only C(JoinConfiguration) is used.
      windows_worker_ignore_preflight:
        type: list
        elements: str
        default: []
        description: Names of kubeadm's preflight errors to treat as warnings.
      windows_worker_firewall:
        type: bool
        default: true
        description: Whether to open the ports of the kubelet, the pod network and node ports in Windows Firewall.
      windows_worker_reboot_timeout:
        type: int
        default: 1200
        description: Seconds to wait for the server after a reboot.
      windows_worker_pod_timeout:
        type: int
        default: 600
        description: Seconds to wait for flannel, kube-proxy and test pods on Windows nodes, including image pulls.
      windows_worker_verify_image:
        type: str
        default: ""
        description: >-
          Image of the Windows test pod. It needs C(curl.exe) and C(cmd.exe). Empty means the Nano Server image that
          matches each node.
      windows_worker_verify_dest:
        type: str
        default: ""
        description: >-
          File on the controller for the report of C(verify_windows). The default is C(verify-windows.txt) in
          C(kubeops_output_directory), if that is set.
