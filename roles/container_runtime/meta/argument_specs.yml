# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Container runtime of a Kubernetes node
    description:
      - Installs the runtime if it is missing, and writes its configuration. On a cluster member, the version changes
        only if you allow it, as C(upgrade_cluster) does while a node is drained. A cluster member never gets a
        different runtime, because its pods would be lost. Remove the node from the cluster and join it again.
      - Each node's runtime tests a changed configuration before any node gets it. It is then written, and the runtime
        restarted, on one control plane at a time. A node whose CRI socket or local API server does not respond again
        gets its previous files back, and the run stops. If a run is killed before the restart, the next run restarts it.
      - Credentials come from C(kubeops_registry_auth), which maps each registry host to C(username) and C(password).
        They are not an option of this role, because Ansible prints all options if one is invalid. Files with
        credentials have mode 0600 and are masked in diffs. If you remove credentials from the inventory, they are
        removed from the node. With Docker Engine they stay in C(/var/lib/kubelet/config.json), which other tools may
        have changed.
      - containerd imports the drop-in files C(/etc/containerd/conf.d/*.toml), which this role never changes. A node that
        joined without this import gets it when the directory has files. In containerd 1.x, a drop-in replaces the whole
        section of each plugin that it names. So the role does not add the import while a file names the CRI plugin, and
        preflight warns. containerd 2.3 rejects a drop-in with a higher
        C(version) than C(config.toml), which has 3; set C(version) in O(container_runtime_config_overrides) to raise it.
      - CRI-O and Docker Engine are tested only on workers that already had their packages.
    author: kubeops.cluster contributors
    options:
      kubeops_container_runtime:
        type: str
        choices: [containerd, crio, docker]
        description: The runtime. C(docker) is Docker Engine behind cri-dockerd.
      container_runtime_source:
        type: str
        choices: [package, preinstalled, bundle]
        default: package
        description:
          - Source of a missing runtime. C(bundle) supports containerd and runc, and manages the systemd unit of a
            containerd in C(/usr/local/bin).
          - Without this option, O(container_runtime_packages) and O(container_runtime_repository), new clusters with
            C(kubeops_package_source=bundle) get the newest containerd of the bundle, also in place of an older one. New
            nodes of a live cluster get its version.
          - Without a bundle, nodes without containerd install it from Docker's repository. The first available version
            is used, in this order - the running cluster's version, its minor version, and the newest, which alone
            gets Docker's security fixes. If C(kubeops_repository_url) is a mirror, the distribution's package is used.
      kubeops_container_runtime_version:
        type: str
        description: Version wanted, such as C(2.3.4). Empty keeps the version of a live cluster, and gives new clusters the
          one that O(container_runtime_source) describes.
      container_runtime_packages:
        type: list
        elements: str
        default: []
        description: Names of packages. A version may follow, after C(=) for apt or C(-) for dnf. Without one,
          C(containerd), C(containerd.io) and C(cri-o) get O(kubeops_container_runtime_version). Empty means what
          O(container_runtime_source) describes.
      kubeops_bundle:
        type: str
        description: Bundle directory on the controller.
      kubeops_bundle_on_node:
        type: str
        description: Directory where the node sees the same bundle.
      container_runtime_repository:
        type: dict
        default: {}
        description:
          - Package repository of the runtime's vendor, as C(url), C(key) (URL of the signing key; a binary key's name must
            end in C(.gpg)) and, for apt, C(suite) (such as C(bookworm) or C(/)) and C(components).
          - Empty means the repositories that the node has. If they do not have CRI-O, the repository of the CRI-O
            project is added.
      container_runtime_cri_dockerd:
        type: str
        default: ""
        description: Package of cri-dockerd for Docker with apt, as an https URL or a file on the node. Empty for the one
          that the node's repositories have, else for the project's release. With dnf, name a repository instead.
      container_runtime_kubernetes_version:
        type: str
        default: !unsafe "{{ kubeops_version }}"
        description: Kubernetes version whose sandbox (pause) image is used.
      kubeops_image_repository:
        type: str
        description: Registry and path of the sandbox image.
      container_runtime_sandbox_image:
        type: str
        default: ""
        description: Full sandbox image reference. Empty for the one that this version's kubeadm lists.
      kubeops_cgroup_driver:
        type: str
        choices: [systemd, cgroupfs]
        description: cgroup driver. The kubelet must use the same one.
      container_runtime_cni_bin_dir:
        type: str
        default: /opt/cni/bin
        description: Directory of CNI plugins.
      container_runtime_cni_conf_dir:
        type: str
        default: /etc/cni/net.d
        description: Directory of CNI configurations.
      kubeops_registry_mirrors:
        type: dict
        description:
          - Registry host to the list of its mirrors, best first. C(*) stands for every registry without mirrors of its
            own, with containerd. Docker supports mirrors only for C(docker.io).
          - A mirror is a URL, or a mapping of C(url), C(ca) (PEM certificate of its CA) and
            C(skip_verify) (true turns verification off). If a registry itself needs one of these, name it as its own
            mirror.
          - A path that begins with C(/v2/) says where in the mirror the images are, as in
            C(https://harbor.example.com/v2/docker-hub). Below any other path a whole registry is expected.
      kubeops_http_proxy:
        type: str
        description: Proxy URL for plain HTTP.
      kubeops_https_proxy:
        type: str
        description: Proxy URL for HTTPS.
      kubeops_no_proxy:
        type: str
        description: Comma-separated hosts and networks that bypass the proxy.
      kubeops_node_runtimes:
        type: list
        elements: raw
        version_added: 1.3.0
        description:
          - Extra runtime handlers of containerd or CRI-O, each C(crun), C(runsc), C(kata) or C(nvidia). This role does
            not install their binaries. Set C(kubeops_node_runtimes) instead, which also creates their RuntimeClasses.
          - An entry can also be a mapping of C(name), C(default) (true runs pods without a RuntimeClass in it) and
            C(path) (of the binary that the container runtime starts). With C(path), any OCI runtime can be named.
      container_runtime_config_overrides:
        type: dict
        default: {}
        description: >-
          Settings that are deep-merged into the configuration, in the structure of containerd's C(config.toml), a CRI-O
          drop-in, or Docker's C(daemon.json). Settings that the runtime rejects or ignores are refused.
      kubeops_api_port:
        type: int
        description: Port of the local API server that a control plane waits for after a restart.
      container_runtime_parallel_restarts:
        type: int
        default: 10
        description: How many workers restart the runtime at the same time, after a first one has done so alone. Control
          planes restart it one by one.
      container_runtime_restart_timeout:
        type: int
        default: 120
        description: Seconds to wait after a restart for the CRI socket and the local API server.
      container_runtime_allow_version_change:
        type: bool
        default: false
        description:
          - Whether a cluster member may get another version of its runtime. The runtime restarts, and containers keep
            running. With C(upgrade_cluster_runtime), C(upgrade_cluster) drains the node first.
      container_runtime_adopt:
        type: bool
        default: false
        description:
          - Whether to replace an externally managed runtime configuration on a joined node. That file may
            have settings for which this role has no variable.
      container_runtime_step:
        type: str
        choices: [all, download, install]
        default: all
        description: For upgrades. C(download) only downloads the packages. C(install) installs downloaded packages, and
          reads no package lists.
