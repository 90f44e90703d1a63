# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Kernel settings, firewall, time and host names of a Kubernetes node
    description:
      - Configures swap, kernel modules and sysctls, now and at boot, as described in
        U(https://kubernetes.io/docs/setup/production-environment/container-runtimes/#prerequisites).
      - Adds the cluster's rules to firewalld or ufw, unless C(kubeops_firewall) is C(ignore).
      - Excludes the pod network's interfaces from NetworkManager.
      - Enables a time service, and installs C(cryptography) for the modules that read certificates.
    author: kubeops.cluster contributors
    options:
      kubeops_swap:
        type: str
        choices: ["off", tolerate]
        description: Turn swap off, also after a reboot, or leave it on for a kubelet that tolerates it.
      node_prep_modules:
        type: list
        elements: str
        default: [overlay, br_netfilter]
        description: Kernel modules. Built-in modules count as loaded. C(vxlan) is added for flannel and Cilium.
      node_prep_modules_extra:
        type: list
        elements: str
        default: []
        description: Additional modules, such as C(ip_vs) for kube-proxy's IPVS mode.
      node_prep_sysctls:
        type: dict
        default:
          net.ipv4.ip_forward: 1
          net.bridge.bridge-nf-call-iptables: 1
          net.bridge.bridge-nf-call-ip6tables: 1
        description:
          - Sysctls of every node. IPv6 forwarding is added if the pod network has IPv6.
          - Unless this is empty, lower inotify limits are raised to 8192 instances and 524288 watches.
      node_prep_sysctls_extra:
        type: dict
        default: {}
        description: Additional sysctls. They override O(node_prep_sysctls).
      node_prep_sysctls_optional:
        type: list
        elements: str
        default: []
        description: Sysctls that are skipped, with a warning, if this kernel cannot set them.
      kubeops_pod_subnet:
        type: str
        description: Pod subnet. For dual-stack, two subnets separated by a comma.
      node_prep_time_sync:
        type: str
        choices: [enable, install, ignore]
        default: enable
        description:
          - C(enable) enables and starts chrony or systemd-timesyncd, whichever is installed. Preflight compares the
            nodes' clocks in any case.
          - C(install) also installs O(node_prep_time_sync_package). C(ignore) changes nothing.
      node_prep_time_sync_package:
        type: str
        default: chrony
        description: Package for C(install).
      node_prep_python_cryptography:
        type: bool
        default: true
        description: Whether to install python3-cryptography if Python cannot import it.
      node_prep_hosts_entries:
        type: dict
        default: {}
        description: Address to host names (separated by spaces) for a managed block in C(/etc/hosts). An
          empty mapping leaves the file alone.
      node_prep_nvidia_repository:
        type: dict
        default: {}
        version_added: 1.3.0
        description: Mirror of the repository of NVIDIA's container toolkit, for nodes with C(nvidia) in
          C(kubeops_node_runtimes).
        options:
          url:
            type: str
            description: Replaces C(https://nvidia.github.io/libnvidia-container).
          key:
            type: str
            description: Signing key, as a file on the controller or an https URL. By default, C(gpgkey) below the URL.
