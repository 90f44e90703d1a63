---
ancestor: null
releases:
  1.0.0:
    changes:
      major_changes:
        - add_nodes, remove_node, replace_control_plane - nodes join and leave a live
          cluster, and no control plane is special.
        - adopt_cluster - writes the inventory of a running kubeadm cluster.
        - backup_etcd, restore_etcd, rescue_etcd - tested snapshots of etcd, their
          restore, and repair after lost members or a lost quorum.
        - build_bundle - everything for sites without internet access in one directory.
        - check_certificates, renew_certificates, recover_certificates, rotate_ca
          - certificates from the first warning to a new certificate authority.
        - check_cluster, diagnose_cluster - a weekly check of everything, and the
          likely causes of a failure with evidence.
        - container_runtime - new clusters get containerd 2.3 from the bundle or from
          Docker's repository. Live clusters keep their version. To use what the nodes
          have, set ``container_runtime_source=preinstalled``.
        - create_cluster - creates highly available clusters with kubeadm from one
          inventory, applies later changes, and takes over clusters that kubeadm made.
        - drill_node_failure, drill_restore - lose a node or restore a backup for
          practice, with measured times.
        - install_addons - metrics-server, kube-state-metrics, node-problem-detector
          and DNS autoscaler, or your own.
        - issue_kubeconfig - access for people, with rights and an end.
        - kubeops_hardening - safer settings for new clusters, and a profile for the
          CIS benchmark.
        - kubeops_report - one HTML page that says whether a cluster needs a hand.
        - move_endpoint, change_address - another address for the API or for nodes,
          without an outage.
        - patch_nodes - packages, container runtime and reboots without an upgrade,
          in maintenance windows.
        - plan_upgrade, upgrade_cluster - upgrades over several minor versions in
          one command, while the API stays up.
        - rehearse_upgrade - starts the next version on a copy of the cluster's data,
          and names what would fail.
        - reset_node, reset_cluster - remove Kubernetes from machines, and nothing
          else.
        - windows_workers - Windows Server machines join as workers, with the same
          inventory and playbooks.
      release_summary: 'The first release. Start with the README, then ``docs/first_cluster.md``.

        '
    release_date: '2026-12-22'
  1.1.0:
    changes:
      breaking_changes:
        - Alert rules have the annotation ``runbook``, with a page of the manual,
          instead of ``runbook_url``.
        - Blank survey answers (``""`` and null) no longer override the inventory.
          ``-e name=`` still sets an empty value.
        - Create and sign approved plans again after the update.
        - Finish all runs of version 1.0.0 before you update. The two versions do
          not see each other's cluster lock.
        - Messages and task names use the standard terms of Kubernetes and etcd. Update
          scripts that match message text, such as the summary of ``backup_etcd``,
          or that use ``--start-at-task``. Rule ids, result keys, metrics and variables
          are unchanged.
        - New nodes have the taint ``kubeops.io/unverified`` until they pass verification.
          With ``kubeops_cni=none``, the run waits for their pod network and fails
          if it does not start. ``cluster_verify_depth=quick`` joins nodes without
          the taint.
        - Playbooks refuse an ansible-core older than 2.16, an unknown extra variable
          with their own prefix, and an invalid ``preflight_*`` variable on any host
          of the run.
        - Quote label and taint values. Preflight refuses null labels, and unquoted
          booleans and numbers that YAML would change, such as ``12.10`` or ``007``.
        - Run ``create_cluster`` before you reboot existing nodes. Swap on a GPT partition,
          zram or dphys-swapfile came back at boot and stopped the kubelet. ``check_cluster``
          reports affected nodes as drift.
        - The next ``create_cluster`` adds firewalld and ufw rules for the cluster's
          hosts and pods. In a private network they admit the node's whole subnet,
          which may be more than your own rules do. ``kubeops_firewall=ignore`` turns
          this off.
        - The next ``create_cluster`` restarts the pods of flannel and Calico, which
          now use the node IP instead of the virtual address or a public interface.
          If a node's tunnel address changes, its pod traffic may be interrupted until
          the rollout ends.
        - The next run restarts the kubelet of each Windows worker once, and the next
          ``backup_etcd`` may rewrite the timer's settings.
        - With Kubespray's groups, ``etcd_data_dir`` of a worker in the group ``etcd``
          is now ``/var/lib/etcd-service``. If its member runs in another directory,
          the run is refused and names the value to set.
        - remove_node - refuses a node that holds a local PersistentVolume, unless
          ``remove_node_abandon_local_volumes`` is set.
      bugfixes:
        - API requests - are repeated after HTTP 429, and work with IPv6 addresses.
          The test client no longer slows a busy API server.
        - AWX - a second ``configure_awx`` keeps the variables, surveys, prompts and
          schedules that users changed.
        - Add-ons - a DaemonSet or StatefulSet with the update strategy ``OnDelete``
          no longer fails the run.
        - Adoption - accepts subnets with host bits and overlapping subnets, keeps
          the API server's address and kubelet flags such as ``--cloud-provider``,
          and skips temporary taints. An adopted cluster no longer gets ``NodeRestriction``
          or kubeadm's CoreDNS unless the inventory asks for a change.
        - Approval - signers files and signatures with Windows line ends work. A drift
          check no longer replaces a signed plan; with ``kubeops_approvers``, it writes
          ``plans/drift.json``.
        - Certificates - ``renew_certificates`` is no longer blocked by an unrelated
          fault on another control plane node. Nodes with Python 3.13 accept a CA
          without the keyUsage extension.
        - Container runtime - OS updates keep containerd and CRI-O on their minor
          version. CRI-O imports bundle images and no longer uses podman's network.
        - Container runtime - containerd imports ``/etc/containerd/conf.d/*.toml``.
          With containerd 1.x, preflight warns instead if a file there would replace
          the CRI settings. A busy node no longer gets the configuration of the wrong
          containerd version.
        - Container runtime - with Docker Engine, cri-dockerd is installed on new
          nodes, logs are read correctly, dual-stack pods report both addresses, and
          a restart without ``live-restore`` first checks that the cluster can spare
          the node.
        - Diagnosis - ``diagnose_cluster`` reports every unhealthy observation, lists
          causes before effects, quotes the right crash, and prints fixes that fit
          the cluster. It no longer suggests ``rescue_etcd`` for a kubelet fault,
          or reports resolved CNI errors.
        - Drift - a second ``create_cluster`` no longer restarts a joined control
          plane or moves a CoreDNS replica. Neither an upgrade, the order of hosts
          in the inventory, nor a failed API request shows up as drift.
        - Encryption - a control plane node no longer joins without it if the ``kubeadm-config``
          ConfigMap has lost the flag.
        - Kubeconfigs - JSON, flow style, quoted values and ``current-context`` are
          understood, and ``cert_check`` reports ``kubeconfig_invalid``. A saved kubeconfig
          no longer points to a loopback address.
        - Kubespray - checks, backups, certificate playbooks, hardening, ``add_nodes``
          and ``change_address`` work with its paths, DNS, nginx-proxy and ``group_vars/k8s_cluster``.
          A reset disables its kubelet unit and renewal timer, and keeps the data
          of a running etcd.
        - Kubespray - installs and upgrades refuse to replace the settings of a kubelet
          that does not read kubeadm's files. ``create_cluster`` no longer points
          kube-proxy at the first control plane node. An upgrade still does, and warns
          about it.
        - Load balancer - ``create_cluster`` returns API servers that an interrupted
          run left drained. haproxy starts with SELinux on RHEL. A single control
          plane node without haproxy may use the API server's port in ``kubeops_endpoint``.
        - Nodes - ``patch_nodes`` refuses a reboot that would bring swap back. IPv6
          forwarding keeps a default route from router advertisements. New files get
          their SELinux label. Nodes whose ``nft`` crashes on newer rules are handled.
        - Nodes - ``remove_node`` stops the API server before it removes the etcd
          member, so that pods' requests do not fail. A worker in the group ``etcd``
          can join. A reset cleans a kubelet's ``--root-dir``.
        - Pod network - preflight refuses to add a second IP family to a live cluster
          with flannel, which then exited on all nodes.
        - Preflight - the values that it suggests are accepted when typed as printed.
        - Reports - an unverified snapshot is no longer shown as verified, and one
          dated in the future is ignored. The report is written while a control plane
          component is down, and lists checks that failed themselves. ``check_cluster``
          works without ``kubeops_version``.
        - SSH - playbooks no longer hang when a host dies during a task. They enable
          keep-alive for hosts that have none.
        - Upgrades - update ``cri-tools``, ``kubernetes-cni`` and the sandbox image,
          work after the restore of an older snapshot, and no longer hang if etcd
          has many extra arguments.
        - Windows - permissions of binaries and state directories are repaired, graceful
          shutdown settings no longer stop the kubelet, joins wait for flannel and
          kube-proxy and can be resumed, and removal and reset clean the server.
        - etcd - ``create_cluster`` refuses an unsafe ``etcd.local.imageTag`` and
          ``etcd.local`` with an external etcd, pulls a new image before it stops
          a member, and plans the repair of missing binaries. Stacked etcd is reachable
          over IPv6.
        - etcd - ``rescue_etcd`` no longer times out on a member that has been crash
          looping, and restarts that node's API server. A killed test restore leaves
          no process behind.
        - etcd - a member writes a Raft snapshot before it goes from 3.5 to 3.6. A
          new or restored cluster could otherwise lose a member at a later restart.
      major_changes:
        - Every playbook that changes a cluster takes a cluster lock. A second run
          is refused, but a killed run can be repeated.
        - build_bundle - verifies Kubernetes' binaries and images with cosign, and
          warns if it cannot. ``kubeops_signatures`` makes that a requirement, also
          for installs and upgrades.
        - encrypt_secrets - new playbook that enables encryption at rest on a live
          cluster and rotates its key. It keeps old keys for the snapshots that need
          them, and ``restore_etcd`` refuses a snapshot that could not be decrypted.
        - install_addons - installs and removes Helm charts and Kubernetes objects.
          Charts need ``helm`` on the controller, and ``build_bundle`` includes them
          with their images.
        - take_over_cluster - new playbook that takes over a Kubespray cluster node
          by node, including etcd, load balancers, kubelets, containerd's configuration,
          DNS and Calico.
        - upgrade_cluster - ``upgrade_cluster_mode=trial`` runs the new control plane
          in emulation of the previous minor version. ``upgrade_cluster_mode=rollback``
          undoes that without losing a write. A failed trial is rolled back automatically.
      minor_changes:
        - API server - ``kubeops_api_server_files`` distributes files such as an authentication
          configuration. ``kubeops_cloud_provider=external`` prepares kubelets for
          a cloud controller manager.
        - AWX - ``configure_awx_approvers`` enforces signed plans, and the upgrade
          workflow runs only the approved plan. Jobs can run in the repository of
          the inventories. ``configure_awx`` works for an administrator of an organization,
          which needs a Galaxy credential.
        - Availability - changed settings, ``rotate_ca`` and ``rescue_etcd`` take
          a control plane node out of the load balancers before a restart. It returns
          only after its API server has read from and written to etcd.
        - Bundles - can be signed with an SSH key (``bundle_signing_key``, ``kubeops_bundle_signers``),
          can pin images by digest (``bundle_image_digests``), and no longer need
          ``crictl``.
        - Certificates - with ``renew_certificates_timer=present``, control plane
          nodes renew their own certificates, one at a time. ``check_certificates``
          groups similar certificates; ``-v`` lists all.
        - DNS - ``kubeops_dns_upstreams``, ``kubeops_dns_stub_zones`` and ``kubeops_dns_hosts``
          configure CoreDNS. ``kubeops_dns_cache`` runs a DNS cache on each node.
        - Drains - wait for Longhorn and Rook Ceph, and for PodDisruptionBudgets that
          an operator manages, instead of refusing them. After a timeout, the node
          is uncordoned. ``upgrade_cluster_wait_for`` and ``remove_node_wait_for``
          choose what to wait for; ``[]`` disables it.
        - Encryption - the key of a new cluster has its creation time in its name,
          instead of ``key1``.
        - Inventory - misspelled and unused variables get a warning with the right
          name. A changed ``kubeops_cluster_name`` is shown as a rename.
        - Kubespray - ``adopt_cluster_source=inventory`` translates an inventory without
          contacting any host. Preflight names the equivalents of Kubespray's variables,
          and refuses a new cluster without those that cannot be changed later. ``kubeops_cni=calico``
          takes over its Calico without ``cni_force_conflicts``.
        - Load balancer - ``kubeops_load_balancer=local`` runs haproxy on every node
          and needs no virtual address. A virtual address that is already in use is
          refused.
        - Modules - new options ``node_facts.reachability``, ``reachability.virtual_address``,
          ``reachability.election_timeout``, ``load_balancer.keep_priority``, ``packages.packages[].newest``,
          and ``keep_minor`` of ``newest_packages`` and ``patch_facts``. New states
          of ``static_pods`` and ``load_balancer_server``, and the protocol ``ipip``
          of ``reachability``. New results of ``node_facts``, ``windows_node_facts``
          and ``load_balancer_server``.
        - Monitoring - new alerts ``KubeopsNodeCpuHigh`` and ``KubeopsEtcdWritesSlow``.
        - Nodes - firewalld and ufw are opened for the cluster's traffic, and a reset
          removes exactly these rules. NetworkManager leaves the pod network's interfaces
          alone. Verification tests traffic to and from each new node.
        - Output - the first failure is printed last, warnings are repeated at the
          end, and plans describe changes in phrases. Plan files are unchanged.
        - Plugins that only the collection's roles use are marked as internal. They
          keep working; see ``docs/stability.md``.
        - Pod network - ``kubeops_cni=cilium`` deploys Cilium, with or without kube-proxy.
          Calico supports dual-stack, ``kubeops_calico_encapsulation``, ``kubeops_calico_mtu``,
          ``kubeops_calico_as_number`` and ``kubeops_calico_bgp_peers``. New clusters
          use VXLAN; existing ones keep their encapsulation.
        - Pod network - changes to Calico, Cilium and kube-proxy's mode roll out node
          by node, with a traffic test. A node that fails with the new kube-proxy
          mode returns to the old one. A reset also removes the state of Calico and
          Cilium.
        - Preflight - checks kernel modules, cgroup controllers, download hosts, the
          host ports of flannel and Calico, and that these two have kube-proxy.
        - Speed - playbooks cache compiled code in ``~/.ansible/kubeops_cache`` (``KUBEOPS_NO_CACHE=1``
          turns that off). Upgrades pull only missing images.
        - Upgrades - ``plan_upgrade`` warns about IPVS and untested versions of Calico
          and Cilium, and has the gates ``gate.etcd_pin``, ``gate.selinux_mount``,
          ``gate.subordinate_ids`` and ``gate.ingress_nginx``. It knows the releases
          up to 2026-11-25.
        - Upgrades - install the etcd patch release that a minor upgrade of etcd requires,
          so 1.33 to 1.34 and 1.36 to 1.37 take one command. ``upgrade_cluster_unpin_etcd``
          removes a pinned etcd image tag. ``restore_etcd`` warns about a snapshot
          from another Kubernetes version.
        - Windows - the new playbook ``verify_windows`` tests the pod network, a Service
          and DNS from each worker. Preflight checks Windows workers like Linux nodes.
      release_summary: Take-over of Kubespray clusters, trial upgrades with rollback,
        Helm charts, encryption at rest, and support for firewalls, SELinux and swap.
        Read the porting guide below before you update.
      security_fixes:
        - A signer could run their own plan if the allowed signers file had a byte
          order mark, or listed their key under two names.
        - '``kubeops_run_by`` no longer hides the user that AWX or the controller
          reports. In AWX, a user''s email address also counts as their name.'
        - configure_awx - the default of ``configure_awx_playbooks_url`` was a repository
          that does not belong to this project. New installations must set the variable,
          and one that still has that URL gets a warning.
    release_date: '2026-12-28'
