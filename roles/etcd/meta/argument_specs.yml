# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Run an external etcd cluster as systemd units on dedicated hosts
    description:
      - Runs on the hosts in the C(etcd) group. If that group has hosts, the control planes use this cluster, and
        C(kubeops_external_etcd) must be empty.
      - The group's first host bootstraps a new cluster. Every other host, including one added later, joins as a learner
        and is promoted once it has caught up. Members are restarted one at a time, and only if quorum permits.
      - Client and peer traffic uses TLS with a dedicated CA. Private keys stay on the hosts that use them, and the CA
        key stays on O(etcd_ca_host). Back it up. A CA is created only if no host in the group has one.
      - A member whose data is lost does not start by itself; see O(etcd_replace) and the playbook rescue_etcd. If all
        members lost their data, no empty cluster is started; see O(etcd_new_cluster) and the playbook restore_etcd.
      - A version change is a rolling restart, one minor version at a time; see M(kubeops.cluster.etcd_instance) for
        what is refused.
    author: kubeops.cluster contributors
    options:
      etcd_name:
        type: str
        default: "{{ inventory_hostname }}"
        description: Name of the member.
      etcd_address:
        type: str
        default: "{{ kubeops_node_ip | default(ansible_host | default(inventory_hostname), true) }}"
        description: IP address at which clients and peers reach the member.
      etcd_kubernetes_version:
        type: str
        # !unsafe, or Ansible would require kubeops_version even if this variable is set.
        default: !unsafe "{{ kubeops_version }}"
        description: With a bundle, the Kubernetes version whose etcd is installed.
      etcd_source:
        type: str
        choices: [repository, bundle, preinstalled]
        default: "{{ kubeops_package_source | default('repository') }}"
        description: Source of the binaries, either an upstream etcd release or a bundle.
      kubeops_bundle:
        type: path
        description: Bundle directory on the controller.
      kubeops_bundle_on_node:
        type: str
        description: Path of the same bundle on the host, if it is available there. Empty means that it is not.
      etcd_version:
        type: str
        default: 3.6.18
        description: Upstream etcd release to install. A bundle has the etcd version that matches its Kubernetes
          version.
      etcd_download_url:
        type: str
        default: https://github.com/etcd-io/etcd/releases/download
        description: Base URL of the upstream releases, or of your mirror. Each release needs its C(SHA256SUMS) file.
      etcd_checksum:
        type: str
        default: ""
        description: Expected SHA-256 of the release archive for this host. Empty means the one in C(SHA256SUMS).
      etcd_packages:
        type: list
        elements: str
        default: [python3-cryptography]
        description: Packages that the host needs to generate its certificates.
      etcd_data_dir:
        type: path
        default: /var/lib/etcd
        description: Data directory. A dedicated disk is recommended.
      etcd_client_port:
        type: int
        default: 2379
        description: Port for clients.
      etcd_peer_port:
        type: int
        default: 2380
        description: Port for peers.
      etcd_metrics_port:
        type: int
        default: 2381
        description: Port for metrics and health on the loopback address, without TLS.
      etcd_settings:
        type: dict
        default: {}
        description: Additional etcd settings by environment variable name, such as C(ETCD_QUOTA_BACKEND_BYTES). They
          override the role's settings.
      etcd_ca_host:
        type: str
        default: "{{ groups['etcd'] | first }}"
        description: Host on which the CA is created. If it does not have the CA key later, the other hosts of the group
          are searched.
      etcd_ca_valid_for:
        type: str
        default: 3650d
        description: How long a new CA is valid.
      etcd_certificate_valid_for:
        type: str
        default: 365d
        description: How long certificates are valid.
      etcd_certificate_renew_before:
        type: str
        default: 30d
        description: How long before expiry a playbook renews a certificate. etcd loads it without a restart.
      etcd_new_cluster:
        type: bool
        default: false
        description:
          - Whether to bootstrap an empty cluster although one existed before. By default, this is refused if no host in
            the group has data, and either etcd has run on one of them (C(/etc/etcd/started)), or a control plane is
            initialized or was not checked. With an empty etcd, the kubelets stop every pod.
      etcd_replace:
        type: bool
        default: false
        description: Whether to remove and re-add a member that lost its data or is unhealthy.
      etcd_timeout:
        type: int
        default: 180
        description:
          - Seconds that each step on a member may take. If a start takes longer, the run fails, but etcd keeps
            starting. The next run waits for it again.
