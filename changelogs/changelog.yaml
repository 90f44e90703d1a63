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
  1.2.0:
    changes:
      breaking_changes:
        - AWX - build the execution environment again, and run ``configure_awx``.
        - Ansible Vault - inventories that ``adopt_cluster`` or ``take_over_cluster``
          wrote may have encrypted values in clear text. Check them.
        - Backups - if you use the timer, update it with ``backup_etcd -e etcd_backup_timer=present``.
        - Create and sign approved plans again after the update.
        - Drift - the first ``create_cluster`` writes a file for needrestart, and
          one more if CoreDNS or kube-proxy has a kubeadm patch. It also applies such
          patches that have not taken effect. Read its dry run first.
        - Playbooks that change the cluster refuse an extra variable that is a misspelled
          input, such as ``kubeops_verison``. They used to warn, and run without it.
          ``reset_cluster`` and ``stop_cluster`` refuse ``node``, which they ignored.
          So do ``patch_nodes``, ``upgrade_cluster``, ``renew_certificates``, ``restore_etcd``
          and ``rebuild_cluster``, if it is on the command line without ``--limit``.
          If your hooks read it, add ``variables.unused`` to ``preflight_ignore``.
          A variable such as ``dry_run=true`` is refused without ``--check``; the
          run used to change the cluster.
        - Pod network - to migrate to another ``kubeops_cni``, add ``network.second``
          to ``preflight_ignore``.
        - Proxies - a new cluster's control plane no longer inherits a proxy from
          ``/etc/environment``. If its API server needs one, see ``docs/preparing_nodes.md``.
          Existing clusters keep theirs.
        - Proxies - uploads to S3 try ``kubeops_https_proxy`` first. Set ``proxy``
          to an empty string on a target that must never use it.
        - Windows - the next ``create_cluster`` labels managed workers with ``kubeops.io/windows-worker``.
          Their flannel and kube-proxy pods restart once if the cluster has an unmanaged
          Windows node, or if the role ``cni`` runs without ``preflight``.
        - rebuild_cluster, restore_objects - in production, a rebuild and a restore
          that overwrites objects need a second person's approval. Set ``kubeops_approvers``
          before you need it.
        - rescue_etcd - a rescue after members were removed from the inventory can
          require ``etcd_rescue_gone``.
        - restore_etcd - if all control plane nodes were reset, use ``rebuild_cluster``.
          A restore into a newly created cluster now keeps that cluster's settings
          and pod CIDRs. A worker whose pod CIDR is taken gets another one.
      bugfixes:
        - A task that calls a control plane node outside of ``--limit`` no longer
          gives that node's Python to its own host.
        - AWX - the execution environment includes ``age``. Surveys have the options
          that refusals and guides advise, which could not be entered with approvers.
        - Add-ons - ``create_cluster`` applies added, changed and removed kubeadm
          patches for CoreDNS and kube-proxy. The MetalLB recipe also announces addresses
          from control plane nodes.
        - An upgrade no longer refuses an external etcd that kubeadm of the target
          patch release accepts.
        - Backups - S3 uploads no longer ignore ``kubeops_https_proxy``, and connect
          directly if it fails. Requests are repeated after a server error, throttling
          or a broken connection.
        - Backups - a backup or download no longer deletes other programs' ``*.partial``
          files in its directory.
        - Backups - a folder in an S3 target's ``bucket`` is used as a prefix. A bucket
          in its ``endpoint`` is refused before the upload.
        - Backups - a snapshot of stacked etcd from a trial upgrade records the previous
          Kubernetes version. Restoring it after a rollback no longer advises an upgrade.
        - Backups - an age identity file may have extra spaces or a Windows encoding.
          A damaged one is no longer blamed on the backup.
        - Backups - manifests record the UID of kube-system, so that clusters with
          the same name no longer prune each other's snapshots. ``list_backups``,
          ``newest`` and ``before:`` warn about them.
        - Backups - with the extra variable ``etcd_backup_timer=present``, the backup
          at the end of ``rotate_ca``, ``encrypt_secrets`` or ``move_endpoint`` left
          the timer without a retention. If you ran that, update the timer with ``backup_etcd``.
          These playbooks, ``stop_cluster`` and ``reset_cluster`` no longer change
          the timer.
        - Boots - on new hosts, keepalived and the routes of the pod network ``bridge``
          start again if their network interface appears late.
        - Certificates - no longer need the module ``dsa`` of ``cryptography``, which
          is deprecated.
        - Checks no longer leave directories of kubeadm's dry runs in ``/etc/kubernetes/tmp``.
          You can delete the existing ``kubeadm-*-dryrun*``.
        - Comments in a static pod manifest no longer block an upgrade, or count as
          part of a flag's value.
        - DNS - names can have underscores, and a Corefile can have blocks on one
          line. A change after which a name would not resolve is refused.
        - Documentation - the examples for upgrade hooks, a registry's CA and ``kubeops_repository_url``
          are corrected.
        - Drains - no longer evict an operator such as CloudNativePG during the switchover
          that the cordon has started.
        - Inputs - ``create_cluster`` and ``add_nodes`` refuse an invalid role variable
          before the first change.
        - Inputs - a blank directory no longer puts snapshots into the working directory,
          or binaries into ``/``. A blank CNI directory means the default, and ``etcd_data_dir``
          must be absolute.
        - Inputs - a blank image or package repository is refused. The container runtime
          got an invalid sandbox image.
        - Inputs - a blank pod subnet is refused for a new cluster, and a blank DNS
          domain means ``cluster.local``.
        - Inputs - a null string, such as the cluster name or the audit policy, keeps
          the setting of a live cluster. A null ``kubeops_plan_file`` no longer writes
          the plan to a file named ``None``.
        - Inputs - a playbook's option with the prefix ``kubeops_``, or in the singular,
          gets the right suggestion instead of an unrelated one or none.
        - Inputs - a role variable without a value is reported before the first change.
          A null error budget is refused; it used to end a run after its first restart.
        - Inputs - a variable whose template fails is reported with the reason, and
          no longer as not set.
        - Inputs - a variable without a value no longer counts as the text ``None``
          in ``check_certificates``, ``backup_etcd`` and ``list_backups``. It no longer
          ends ``diagnose_cluster`` with an error, or lets a refused ``plan_upgrade``
          succeed.
        - Inputs - an empty cluster name no longer confirms a removal, restore, rescue,
          drill or CA rotation.
        - Inputs - an extra variable that Ansible has cut at a space is refused, and
          so is an ambiguous time such as ``2026-11-21T10-15``. Both could select
          the wrong snapshot.
        - Kubeconfigs - ``issue_kubeconfig`` backs up another cluster's kubeconfig
          before it replaces it, and does not remove it with the state ``absent``.
        - Kubeconfigs - the admin kubeconfig is merged into an existing file, such
          as ``~/.kube/config``, instead of replacing it. The previous file is copied
          to ``.kubeops-backups``, a symbolic link is followed, and a file that is
          not a kubeconfig is refused.
        - Kubespray - ``take_over_cluster`` warns if nodelocaldns would forward to
          itself after its next restart. The guide removes that nameserver before
          any reboot.
        - Maintenance - a full etcd, or a webhook that rejects Leases, no longer blocks
          the restart of a control plane component. etcd's leadership is also transferred
          during a ``NOSPACE`` alarm.
        - Nodes - ``node_prep_hosts_entries`` survive a boot with cloud-init's ``manage_etc_hosts``.
          With SELinux, an external etcd leaves the domain ``init_t`` at its next
          start.
        - On Kubernetes 1.34, a worker whose container runtime socket is not containerd's
          default no longer counts as drift. ``create_cluster`` would have written
          that default into its kubelet configuration.
        - Output - JSON reports, plans, metrics and CSRs no longer replace a file
          of another kind without a backup and a warning.
        - Output - if the kubelet or a static pod does not start, the message begins
          with the reason that it logged. ``-v`` shows the rest of the log. If a second
          Python lacks ``cryptography``, the message names ``ansible_python_interpreter``.
        - Output - only ``create_cluster`` says that a cluster matches the inventory.
          With ansible-core 2.22, public paths, addresses and file contents are no
          longer shown as ``$REDACTED$``.
        - Pod network - a changed ``kubeops_cni`` no longer installs a second pod
          network by accident. To migrate, add ``network.second`` to ``preflight_ignore``.
        - Power cuts - new nodes delete empty files in ``/var/lib/cni/results``, which
          kept pods from restarting. On other nodes, ``repair_cluster`` removes them.
        - Preflight - accepts a small pod subnet if nodes get no pod CIDRs.
        - Rehearsals and drills - start dynamically linked binaries, and no longer
          take the device ``tunl0`` for a network leak.
        - Repairs - ``repair_cluster`` restores a kubeadm ConfigMap with invalid YAML,
          or with a placeholder in its server URL. A restored ``kubelet-config`` keeps
          the default graceful node shutdown. Other playbooks name the unreadable
          ConfigMap. A new ``kubeadm-config`` without the cluster's encryption at
          rest, pod subnet or DNS domain is refused.
        - Reset - keeps other programs' files with similar names in etcd's data directory
          and the kubelet's ``--root-dir``. An empty ``etcd_data_dir`` made it delete
          ``/restored*`` and ``/member``.
        - Restores and drills - the extra variable ``etcd_fetch_snapshot`` no longer
          overrides the snapshot that was asked for.
        - Upgrades - a control plane node that is rolled back gets its kubelet's files
          back, and the ``cri-socket`` annotation that kubeadm 1.33 needs. ``create_cluster``
          then reinstalls the cluster's kubeadm, instead of refusing.
        - Upgrades - a run whose error budget is spent during the downloads stops
          before the first control plane node, and not after it.
        - Upgrades - the gates read kubelet and kube-proxy settings that are JSON
          or flow mappings. A webhook behind an ``ExternalName`` Service no longer
          counts as having no endpoints.
        - Windows - ``create_cluster`` registers a worker again if it has no Node.
          A registry mirror with a ``ca`` no longer shows as drift.
        - Windows - ``move_endpoint`` and ``take_over_cluster`` also refuse nodes
          that have no connection variables or are not in the inventory. ``adopt_cluster``
          runs no Linux commands on Windows workers.
        - Windows - nodes that other tools manage, including those from image-builder,
          are no longer overwritten, and do not get the collection's flannel and kube-proxy.
          Their Windows version no longer fails preflight. ``upgrade_cluster`` refuses
          them instead of draining them, and ``verify_windows`` skips them.
        - Windows - workers without connection variables pass the firewalls of Linux
          nodes, are not reported as missing from the inventory, and are also skipped
          if ``kubeops_groups`` maps their group. ``add_nodes`` and ``reset_node``
          refuse them as ``node``, and ``reset_cluster`` lists them.
        - add_nodes - with the pod network ``bridge``, CoreDNS no longer moves to
          a node that the others have no route to.
        - backup_etcd - with a null cluster name, retention no longer deletes another
          cluster's snapshots in the same directory. ``etcd_snapshot`` refuses to
          prune with an empty ``cluster_name``.
        - backup_etcd, etcd_snapshot - save the restored cluster if members that a
          restore left out have returned. Backups had their old data.
        - create_cluster - ``kubeops_on_partial`` also works if ``kubeadm init`` died
          before it authorized ``admin.conf``.
        - create_cluster - applies a higher quota to a full etcd, and clears the alarm.
          It refuses a quota for stacked etcd that is too low for the database.
        - create_cluster - recreates deleted objects of CoreDNS and kube-proxy, and
          no longer takes a deleted Corefile for an uninstalled CoreDNS. A Deployment
          or DaemonSet is recreated only if ``kubeops_addons`` is set and lists it.
        - create_cluster - refuses to create a new cluster if all control plane hosts
          are empty and workers are still joined.
        - create_cluster - refuses to drop manual edits of static pod manifests before
          it changes any node.
        - create_cluster - starts the stopped kubelet of a node that has joined.
        - create_cluster, upgrade_cluster - without a bundle, pull the etcd and CoreDNS
          images that ``kubeops_kubeadm_extra`` names, instead of kubeadm's defaults.
        - diagnose_cluster - an application's Service without endpoints no longer
          hides failed network probes.
        - diagnose_cluster - reads the nftables table ``inet filter``. It no longer
          reports one slow response, or components that are starting after a boot,
          and no longer advises a reset for a worker whose Node was deleted.
        - drill_restore - no longer rejects a good backup if the cluster pins an older
          etcd or has an IPv6 service subnet, and no longer advises deleting Secrets
          whose key it was not given. It keeps the emulated version of a trial upgrade.
        - drill_restore, rehearse_upgrade, restore_objects - report it if the memory
          limit kills the temporary control plane.
        - etcd_member - ``state=defragmented`` first compacts a database that is near
          its quota, and fails if it stays full. ``state=disarmed`` refuses while
          a database is full or etcd has no quorum, and verifies a write.
        - etcd_restore - refuses to delete a directory ``restored`` in the data directory
          that it did not create.
        - install_addons - refuses unknown keys in a manifest's entry, and an unquoted
          time in the inventory. A time such as ``22:00`` in a manifest stays a string,
          and values files are read as Helm reads them.
        - move_endpoint - refuses to remove an endpoint that Cilium still uses.
        - old_copies - keeps copies of etcd's data that were named by hand, such as
          ``etcd.before-upgrade-TIMESTAMP``.
        - patch_nodes - extra variables for upgrades, such as ``upgrade_cluster_reboot``,
          no longer cause reboots and installations that the plan does not show.
        - plan_upgrade - after ``encrypt_secrets`` had enabled encryption, upgrades
          were refused because the API server's flags had another order.
        - plan_upgrade - what ``rotate_ca`` and ``move_endpoint`` write to CoreDNS
          and kube-proxy no longer counts as a manual change.
        - recover_certificates - waits for the API servers before it approves CSRs.
          If a kubelet has restarted since its pending CSR, its next one is approved
          too.
        - renew_certificates - repeating an interrupted restore restarts the components
          that still use the replaced files.
        - rescue_etcd - a replaced member also starts if its node has booted since
          it broke.
        - rescue_etcd - no longer makes a second cluster of a member that is cut off,
          or that is stopped and has etcd up to 3.5.19, after the others were removed
          from the inventory. It requires ``etcd_rescue_gone``, and refuses in any
          case if it sees their quorum.
        - rescue_etcd - no longer replaces a member that was rescued alone if the
          others return and regain their old quorum. With stacked etcd, diagnose_cluster
          reports this split brain, and remove_node refuses the serving node.
        - rescue_etcd - the disk of a stopped member that an earlier rescue left out
          no longer replaces the newer data.
        - rescue_etcd - the extra variable ``etcd_restore_snapshot`` no longer replaces
          the newest data with that snapshot. It is refused on the command line, and
          ignored in a file. The extra variables ``etcd_backup_controller_directory``
          and ``etcd_restore_older`` no longer make the rescue fail.
        - rescue_etcd - with etcd up to 3.5.19, a member of a cluster of three or
          more no longer gives up its data for a member that has bootstrapped an empty
          cluster.
        - reset_cluster - if the final snapshot fails, that of another cluster with
          the same name no longer counts instead.
        - reset_cluster - saves the final snapshot in the directory where it looks
          for it, also if ``etcd_backup_controller_directory`` is an extra variable.
          If that was empty, an earlier snapshot could be taken for the final one.
        - restore_etcd - a webhook that rejects Leases no longer makes live nodes
          look stale.
        - restore_etcd - refuses if members outside the inventory keep a quorum. They
          continued as a second cluster.
        - restore_etcd - updates the cluster's objects if the snapshot is from before
          a CA rotation, a new endpoint, an upgrade, or a change of settings or nodes.
          That includes flannel, Calico and the DNS settings if they matched the inventory.
          The run ends only when DNS and Services work.
        - restore_etcd, rescue_etcd - while an interrupted run has the API servers
          stopped, ``create_cluster`` and most other changes are refused, instead
          of offering to reset the nodes.
        - rotate_ca - a rolling restart that does not finish is reported with a pod
          that is not ready, and the reason. The advice stops before the stage ``signed``.
        - rotate_ca - during an unfinished rotation, ``create_cluster`` and upgrades
          say to finish it. They offered to keep or drop its temporary flags. A new
          control plane node is refused too.
        - rotate_ca - evicts the pods that operators such as CloudNativePG create,
          one at a time. They used to keep the old CA and lose their access to the
          API. If a PodDisruptionBudget never allows that, the run stops before the
          new CA signs.
        - rotate_ca - no further workloads restart once the error budget is spent.
        - start_cluster - extra variables such as ``renew_certificates_names`` no
          longer keep expired certificates from being renewed.
        - take_over_cluster - keeps every previous version of ``group_vars/all.yml``.
        - take_over_cluster - no longer stops with the rule ``made_with`` after it
          has moved etcd. Run it again to complete a take-over that stopped there.
        - verify_pods - reports a change when it removes the taint ``kubeops.io/unverified``.
      major_changes:
        - check_fleet - new playbook that checks all clusters of your kubeconfigs
          and lists the most urgent first, in the terminal, as HTML, as JSON and as
          metrics. It reports lost etcd, failing lists, rejected logins, missing login
          plugins and versions past their end of life. It is tested only with kubeadm
          clusters.
        - maintain_etcd - new playbook that compacts and defragments etcd, and clears
          the ``NOSPACE`` alarm. If live data fills the quota, it names the resources
          and namespaces that take the space.
        - rebuild_cluster - new playbook that rebuilds a lost control plane on empty
          machines from a backup, while the workers' pods keep running. A backup whose
          keys were rotated needs ``rebuild_cluster_retired_keys``. It keeps an inherited
          proxy, and takes in reset workers and Windows workers that the backup lacks.
        - repair_cluster - new playbook that restores the manifests, certificates,
          keys, configuration files, binaries and API objects that the diagnosis names
          as causes. It repairs files without an API server, and keeps what it replaces.
        - restore_objects - new playbook that compares an etcd snapshot with the running
          cluster, and recreates or exports missing objects, such as a deleted namespace.
          It skips custom resources that have finished or that a controller creates,
          and names what it leaves out. Operators adopt their claims, and a claim's
          missing data source is removed.
        - stop_cluster, start_cluster - new playbooks that back up a cluster and shut
          it down in order, and start it again, also after a power cut or with expired
          certificates. Other changes to a stopped cluster are refused, except resets
          and rebuilds.
      minor_changes:
        - AWX - new credential types hold the backup's key and the encryption configuration.
          The type for backup storage accepts a private CA.
        - Add-ons - new recipes install cert-manager, and replace ingress-nginx with
          Traefik. The example ``inventory/application`` goes from bare machines to
          an application with PostgreSQL and HTTPS.
        - Approvals - ``kubeops_approval_scope=all`` also covers ``rotate_ca``, ``issue_kubeconfig``,
          ``install_addons``, ``external_ca``, ``rescue_etcd``, ``recover_certificates``,
          ``repair_cluster`` and ``start_cluster``. ``take_over_cluster`` accepts
          a signed plan.
        - Availability - an API server leaves the Service ``kubernetes`` before it
          or its etcd member restarts, so that requests from pods do not fail. The
          ValidatingAdmissionPolicy ``kubeops-maintenance`` exists for that time.
          ``upgrade_cluster``, ``patch_nodes`` and ``rotate_ca`` report failed requests
          to that Service.
        - Backups - S3 targets have the options ``proxy``, ``addressing``, ``session_token``
          and ``ca``, and take files of more than 5 GiB.
        - Backups - a node that cannot install age encrypts with python3-cryptography,
          and gzip replaces a missing zstd.
        - Backups - the new playbook ``list_backups`` lists the snapshots on the backup
          targets. Restores, rebuilds and drills download one if ``kubeops_snapshot``
          is ``newest``, ``before:TIME`` or a file name.
        - Backups - with ``etcd_backup_recipients``, every backup also holds the cluster's
          keys, encrypted with age. ``rotate_ca``, ``encrypt_secrets`` and ``move_endpoint``
          then end with a backup, and ``check_cluster`` warns if the newest off-site
          backup could not rebuild today's cluster.
        - Controller - a run stops before any change if its ansible-core lacks something
          that the cluster lock or the masking of secrets needs.
        - Controller - playbooks no longer cache compiled code, so each run takes
          a few seconds longer. You can delete ``~/.ansible/kubeops_cache``. ``KUBEOPS_NO_CACHE``
          has no effect.
        - Documentation - ``make docs`` builds a site with search. ``SECURITY.md``
          says what is trusted and where secrets are. Rules, options and formats have
          moved to ``docs/details``, and ``docs/taking_over_a_cluster.md`` is now
          ``docs/adopting_a_cluster.md``.
        - Inputs - playbooks share the names ``node``, ``kubeops_snapshot``, ``kubeops_backup_key``,
          ``kubeops_encryption_config``, ``kubeops_report``, ``kubeops_json`` and
          ``kubeops_metrics``. The earlier names keep working. Two names with different
          values are refused. The paths of a snapshot and its key can be relative
          to the working directory. A playbook that changes the cluster refuses the
          shared name of a snapshot or key on the command line if it would ignore
          it.
        - Kubespray - ``adopt_cluster`` names every variable, key, host and group
          that it does not translate. It translates the bastion, ``ansible_ssh_host``,
          and old and new group names in one inventory.
        - Modules - new options ``kubeadm_init.settle_etcd`` and ``format`` of ``managed_files``,
          and the state ``settled`` of ``node_drain``.
        - Node pools - ``kubeops_node_kubelet_config`` sets kubelet fields for a group
          or host. Upgrades keep them, and ``adopt_cluster`` reads them. Changed CPU
          and memory manager settings need ``create_cluster`` with ``kubeops_kubelet_drain``,
          which drains one node at a time.
        - Nodes - ``kubeops_firewall_ports`` opens more ports between nodes, as MetalLB
          and Hubble need. A warning names a ufw deny rule that comes before the cluster's
          rules.
        - Nodes - needrestart no longer restarts haproxy, keepalived, etcd, the container
          runtime or the kubelet. ``patch_nodes`` reboots nodes whose load balancer
          uses outdated libraries.
        - Nodes - new clusters have graceful node shutdown, also with unattended-upgrades.
          Existing clusters keep their settings.
        - Pod network - new clusters with Cilium get 1.20.2, for Linux 7.2, and ``hostPort``
          is enabled beside kube-proxy.
        - Preflight - knows the fields, patch targets and removals of Kubernetes 1.37.
          Fields and patch targets of newer versions are passed on with a warning.
        - Preflight - refuses removed feature gates and flags, contradictory kubelet
          fields, a wrong sum of ``reservedMemory``, and etcd timing flags or external
          etcd versions that would be rejected later.
        - Preflight - warns about cluster-wide variables that differ between hosts,
          an ``evictionHard`` that drops the default thresholds, more pods than addresses,
          NodePorts that cover the cluster's ports, Docker Hub under another name,
          and ``kubeops_no_proxy`` entries without effect.
        - Roles - tasks call their modules directly, or name their Python function
          in the option ``function`` of ``role_plan`` and ``node_step``. The options
          ``role`` and ``name`` keep working.
        - Speed - a new cluster's first etcd member no longer restarts. Reordered
          keys in the audit policy, API server files, etcd flags, Windows kubelet
          flags and Linux container runtime settings restart nothing.
        - Speed - maintenance updates load balancers in parallel, and does not wait
          for the kubelet's back-off. ``rotate_ca`` restarts each etcd member twice
          instead of three times, and overlaps the restarts on a node.
        - Speed - upgrades no longer wait 10 to 15 seconds before each new static
          pod starts.
        - check_cluster, diagnose_cluster - test admission, scheduling, the start
          and deletion of pods, leader Leases, API groups, connections to kubelets
          and ServiceAccount tokens. They name failing webhooks and aggregated APIs,
          and missing or broken kubeadm objects and default RBAC roles.
        - create_cluster - regenerates invalid or deleted static pod manifests, also
          without an API server. If the node has stopped working, this needs ``kubeops_on_partial=resume``.
        - create_cluster - the kubelet and stacked etcd validate changed settings
          before anything restarts. ``--check --diff`` shows the effect of new kubeadm
          patches.
        - diagnose_cluster - ``diagnose_cluster_archive`` saves the findings with
          logs, configuration and events of all nodes. Secrets that it recognizes
          are removed.
        - diagnose_cluster - compares a failing component's files with what they should
          be, and with healthy nodes. It also finds the firewall rule that blocks
          a port, lost pod routes, leaked pod addresses, a damaged containerd state,
          a removed or damaged etcd member, and what fills a disk or etcd.
        - diagnose_cluster - each cause ends in a command, with its risk and its undo
          if it needs a decision. The JSON file has the new keys ``commands``, ``inspect``,
          ``risk`` and ``undo``.
        - etcd_member - new options ``free_mib`` and ``alarm``, and return values
          ``usage`` and ``members[].quota``. The leader transfers its leadership before
          it is defragmented.
        - install_addons - ``values`` can be the text of a values file. One run prints
          the missing checksums of all charts.
        - rotate_ca - with ``sa`` in ``rotate_ca_authorities``, rotates the key that
          signs service account tokens. Running pods keep a valid token. The plan
          names the legacy token Secrets that would stop working, and the old key
          stays while a pod uses one.
        - upgrade_cluster, patch_nodes - watch the applications in ``upgrade_cluster_urls``,
          and start no further node once one exceeds ``upgrade_cluster_url_budget``.
          The plan warns if a PodDisruptionBudget protects the only instance that
          an operator runs.
        - upgrade_cluster, patch_nodes - with ``upgrade_cluster_at_once=auto``, a
          batch of workers stays within one zone, and is as large as PodDisruptionBudgets
          and free capacity allow.
      release_summary: Rebuild of a lost control plane, restore of single objects,
        repair after a diagnosis, planned shutdowns, a check of all your clusters,
        and shared input names. Read the porting guide below before you update.
      security_fixes:
        - Copies of keys and kubeconfigs on nodes are private from the start. They
          had mode 0644 for a moment, inside a private directory.
        - Restores, rebuilds and drills - errors no longer show a passphrase that
          was given instead of the path of its file, a private key that was given
          as the snapshot, or an encryption configuration that was pasted or lacks
          its ``kind``.
        - adopt_cluster, take_over_cluster - no longer write values from Ansible Vault
          in clear text. Preflight hides such values in its findings.
        - managed_files - masks the lines of secret files in errors with ansible-core
          2.22 too.
        - restore_etcd - retired CAs are no longer trusted again. Bootstrap tokens
          and bindings of ``issue_kubeconfig`` that were deleted since the snapshot
          stay deleted, if an API server responds before the restore.
        - restore_etcd, drill_restore - hosts no longer get the backup's key if the
          snapshot is not encrypted, if the backup holds the cluster's keys, or if
          the controller can decrypt it with age.
    fragments:
      - boot.yml
      - controller.yml
      - diagnosis.yml
      - inputs.yml
      - maintenance.yml
      - network-and-addons.yml
      - nodes.yml
      - recovery.yml
      - update.yml
    modules:
      - description: Check all clusters of kubeconfigs from the controller (internal)
        name: fleet_check
        namespace: ''
      - description: Start a control plane node from a snapshot and the cluster's
          keys (internal)
        name: kubeadm_rebuild
        namespace: ''
      - description: Stop the pods and services of a node in stages, and start them
          again (internal)
        name: node_power
        namespace: ''
      - description: Read a node's logs, configuration and events without secrets
          (internal)
        name: node_records
        namespace: ''
      - description: Compare and restore the files of a failing node (internal)
        name: node_repair
        namespace: ''
      - description: Release the IP addresses of pods that no longer exist (internal)
        name: release_addresses
        namespace: ''
      - description: Bring restored data up to date with the machines (internal)
        name: restored_cluster
        namespace: ''
      - description: Compare a snapshot's objects with the cluster, and restore them
          (internal)
        name: snapshot_objects
        namespace: ''
    objects:
      role:
        - description: Check all clusters of your kubeconfigs
          name: check_fleet
          namespace: null
        - description: Download an etcd snapshot from the backup targets
          name: etcd_fetch
          namespace: null
        - description: Compact and defragment etcd, and clear its space alarm
          name: maintain_etcd
          namespace: null
        - description: Check and plan the rebuild of a lost control plane
          name: rebuild_cluster
          namespace: null
        - description: Write damaged files and API objects again
          name: repair_cluster
          namespace: null
        - description: Bring back single objects from an etcd snapshot
          name: restore_objects
          namespace: null
        - description: Start a cluster after a stop or a power cut
          name: start_cluster
          namespace: null
        - description: Stop a cluster for planned power work
          name: stop_cluster
          namespace: null
    plugins:
      lookup:
        - description: Compute the options of a module for a host (internal)
          name: module_options
          namespace: null
        - description: Read a variable unless it comes from the inventory (internal)
          name: run_input
          namespace: null
    release_date: '2027-01-04'
  1.3.0:
    changes:
      breaking_changes:
        - AWX - build the execution environment again, and run ``configure_awx``.
        - After a refused plan, a ``rescue`` in your own playbook must read the plan
          from ``plan_upgrade_result``.
        - Backups - if you use the timer, run ``backup_etcd -e etcd_backup_timer=present``.
          This updates it, and installs it on control plane nodes that joined later.
        - Create and sign approved plans again after the update.
        - Diagnoses, repairs, starts and restores now create test pods. ``cluster_verify_depth=quick``
          turns this off.
        - If hosts were set up before 1.2.0, run ``create_cluster`` once. They get
          the systemd drop-ins for a start after a power cut. Read its dry run first.
        - Maintenance stops if a node does not offer its extended resources again.
          Exempt those whose counts vary with the Node annotation ``kubeops.io/ignored-resources``.
        - On a cluster older than 1.29, playbooks that change it are refused (``version.too_old``),
          except ``backup_etcd``, ``recover_certificates`` and ``start_cluster``.
        - Shared settings that name one node's address (``variables.one_node``) are
          refused, and so are new overrides that the container runtime rejects or
          ignores.
      bugfixes:
        - A disabled apt source, or a file such as ``kubernetes.list.save``, no longer
          keeps the repository from being added.
        - A missing or wrong Vault password, an unreadable target version of an upgrade
          and a missing ``node`` now come with a fix. The fix for an unquoted maintenance
          window has the time that was typed, instead of 05:00.
        - A refused plan of ``plan_upgrade``, ``upgrade_cluster`` or ``patch_nodes``
          is printed once. A short task then fails with the first error and its fix.
          In a ``rescue``, read the whole plan from ``plan_upgrade_result``.
        - A renewed signing key is searched in the repositories of all later minor
          versions, not only the next three.
        - Binaries could not be read from an image if containerd had skipped or discarded
          one of its layers.
        - Control plane nodes that joined later got no backup timer, so backups stopped
          once all original nodes were replaced. If another control plane node has
          the timer, ``add_nodes``, ``replace_control_plane`` and ``create_cluster``
          now install it when the inventory has ``etcd_backup_timer`` set to ``present``,
          and otherwise print the command. With external etcd, the same applies to
          the service ``kubeops-etcd-keys``.
        - Inline ``!vault`` values were refused as not being strings before ansible-core
          2.19.
        - On ansible-core 2.22, the control plane endpoint was masked in all output
          after a node had joined.
        - On workers installed from a bundle, the kubelet logged an error every second.
          Joins now create the missing directory ``/etc/kubernetes/manifests``. On existing
          workers, create it yourself.
        - Preflight refuses an invalid option of a playbook once. Each host printed
          the role's whole argument spec. A refused restore or rescue is also printed
          for only one host.
        - Restores, verified backups, the backup before an upgrade, rescues, rebuilds,
          drills and rehearsals failed if the etcd image had no ``etcdutl``, as Kubernetes'
          images up to 3.5.21-0 and 3.6.4-0 do not. They now use ``etcdctl`` 3.5,
          or another etcd image on the node that has the same minor version.
        - Static pods that kubeadm did not create, such as kube-vip, kept their old
          credentials after a renewal, a CA rotation or an upgrade. Those that mount
          a replaced certificate, key or kubeconfig are now restarted, one node at
          a time. The plans of ``renew_certificates``, ``recover_certificates`` and
          ``rotate_ca`` name them.
        - The check of a restarted API server requested beta APIs, so ``gate.deprecated_apis``
          could refuse the next upgrade.
        - The etcd image's binaries are now preferred to those of another minor version
          on the node's ``PATH``.
        - The key file of an unmanaged Kubernetes source no longer gains or loses
          other keys when it is renewed. It is also renewed for a mirror, for a source
          in ``sources.list``, and from ``kubeops_repository_key``.
        - With ``private_role_vars`` in ``ansible.cfg``, ``plan_upgrade`` and other
          playbooks failed on a variable of another role.
        - With apt, a run also waits if another process has locked the downloads,
          or has dpkg's lock when packages are to be held.
        - With dnf, Kubernetes packages are upgraded despite excludes in ``dnf.conf``
          and unreachable unrelated repositories. An interrupted run no longer loses
          a lock of the versionlock plugin.
        - add_nodes - with the pod network ``bridge``, it opened new nodes for pods
          that the other nodes could not reach. It now adds the routes on those nodes.
          While a Ready node lacks them, for example because of ``--limit``, new nodes
          keep the taint ``kubeops.io/unverified``.
        - adopt_cluster - does not write a component's flags or volumes if its manifest
          has manual ones. These variables undid the manual changes, even with ``kubeops_manual_settings=keep``,
          which now warns of a variable that does so.
        - adopt_cluster, create_cluster - keep the cluster's own ``resolvConf``, kube-proxy's
          ``clusterCIDR``, an external etcd's ``httpEndpoints``, the API server's
          shutdown flags, and kubelet settings that differ from what kubeadm derives.
          ``adopt_cluster`` names every stored field that it cannot keep.
        - check_cluster - no longer reports Calico's pods as outside their node's
          pod CIDR.
        - container_runtime - each node's runtime tests a changed configuration before
          any node gets it. Overrides that it rejects or ignores are refused; one
          that a node has already causes a warning. A node whose runtime fails after
          the restart gets its previous files back, and the remaining nodes are not
          changed.
        - diagnose_cluster - does not wait for a host that has just booted if waiting
          cannot end the cause, and repeats a probe that has failed in an otherwise
          working cluster.
        - diagnose_cluster - symptoms, and effects of other findings, are no longer
          ``certain``. Old errors of running containers and of a working haproxy are
          no longer evidence.
        - drill_restore - takes the key of encrypted Secrets from a complete backup,
          so it no longer needs ``kubeops_encryption_config``. If the key is missing
          or in a KMS, the drill is now refused at once, also with ``drill_restore_fail=false``.
          It used to wait two minutes for the API server.
        - etcd's data directory is now read from its volume, which a manual restore
          often changes without ``--data-dir``. A restore wrote to the wrong directory
          then. A manifest that would start etcd without its data is refused.
        - issue_kubeconfig - refuses a binding in a namespace that does not exist.
          It reported success without the binding.
        - list_backups - no longer says that it found no snapshot if a target could
          not be listed.
        - node_drain - a drain ends when the pods that it began with are gone. Replacements
          that tolerate the cordon, as those of tigera-operator do, are named in a
          warning and in ``returned``. They were evicted again until the timeout.
        - plan_upgrade - ``floor.container_runtime`` prints the command that upgrades
          containerd, and ``gate.certificates`` one that installs ``python3-cryptography``
          even if a repository is gone.
        - plan_upgrade - ``gate.customisations`` no longer says that kubeadm overwrites
          a changed ConfigMap.
        - plan_upgrade - ``gate.drift`` accepts files that differ only in comments,
          quotes or the order of keys. It refused a manually added volume even after
          ``kubeops_manual_settings=keep``.
        - plan_upgrade - ``gate.drift`` advises another kubeadm binary only if one
          is missing.
        - plan_upgrade - ``gate.drift`` no longer refuses a node whose kubeadm has
          another patch release than its control plane.
        - plan_upgrade - a release that cannot be installed no longer hides the findings
          about drains and binaries.
        - plan_upgrade - if nodes have different patch releases, a fix that needs
          ``create_cluster``, ``migrate_cluster`` or ``patch_nodes`` begins with the
          upgrade to a common one.
        - plan_upgrade, version_skew - a rule that has no data, or whose nodes were
          not inspected, is ``unknown`` instead of ``ok``.
        - preflight - if a cluster-wide variable differs only in each host's address
          or name, the fix says what to write instead.
        - preflight - no longer warns that Debian 13 is not tested.
        - preflight - refuses a virtual address that a host already has, also if keepalived
          is installed there.
        - rebuild_cluster no longer fails its verification while kube-proxy on a worker
          still waits to reconnect to the API.
        - rehearse_upgrade - a pinned stacked etcd below kubeadm's minimum for an
          external etcd is a warning. The rehearsal said that the upgrade would fail,
          although it works.
        - repair_cluster - after it has brought the API back, it waits until kubelets,
          kube-proxy and CoreDNS have reconnected. It reported them as faults with
          an unknown cause.
        - repair_cluster - restores an edited scheduler or controller manager manifest
          on the only control plane node.
        - repair_cluster no longer replaces a container runtime configuration that
          NVIDIA's GPU Operator has edited.
        - repair_cluster no longer takes the binaries of an upgrade from a bundle
          for damaged ones, which made it fail.
        - rescue_etcd - if voters disagree (``etcd_content``), the fix is to replace
          the wrong one, and no longer a restore.
        - rescue_etcd - replacing a stacked member no longer idles for minutes. Before
          a kubelet restarts on a node whose etcd is down, the API server that would
          keep it waiting is stopped.
        - stop_cluster - Rook's Ceph daemons stop after their clients in any namespace,
          and the pod network stops after storage even if its namespace has a CSI
          driver.
        - upgrade_cluster - a control plane node accepts pods as soon as it is uncordoned.
          After a new minor version had restarted its API server, its kubelet could
          ignore them for a minute, while the next node was drained.
        - upgrade_cluster - cri-tools is upgraded together with kubeadm, which may
          require a newer one than the held version.
        - upgrade_cluster - no longer fails for a Corefile with plugins that kubeadm
          does not know, or for a control plane Node with a wrong or missing ``cri-socket``
          annotation.
        - upgrade_cluster - no longer installs kube-proxy or CoreDNS in a cluster
          that runs without them.
        - upgrade_cluster - repeats ``kubeadm upgrade apply`` for two minutes if only
          its test Job is too slow, as it is soon after a restart of the only API
          server.
        - upgrade_cluster, patch_nodes - an invalid hook or maintenance window is
          printed once, not for each host.
      major_changes:
        - Existing clusters can be adopted, changed, restored and upgraded from Kubernetes
          1.29 on. New clusters still need 1.33. See ``docs/old_clusters.md``.
        - diagnose_cluster and repair_cluster start two test pods on each node for
          some seconds, and call other pods, a new Service, DNS and the API from them.
          ``cluster_verify_depth=quick`` turns this off. If the test cannot run, the
          result has the finding ``unhealthy.not_tested`` instead of "Nothing wrong
          was found".
        - migrate_cluster - new playbook that changes a running cluster's pod network
          (flannel or ``bridge`` to Calico, ``bridge`` to flannel), its pod subnet
          and the size of the nodes' pod CIDRs. It also moves nodes from Docker Engine
          or CRI-O to containerd, from ``cgroupfs`` to ``systemd``, and from cgroup
          v1 to v2. It can stop between nodes, and go back until the last one. See
          ``docs/migrations.md``.
      minor_changes:
        - A failed playbook ends with the cause and the fix, if later output has pushed
          them off the screen.
        - A failed wait for Ceph names the failing health checks. If only a flag such
          as ``noout`` remains, the wait ends at Rook's next status update, with the
          command that unsets it.
        - A timeout at the password prompt of sudo-rs names the fix, ``ansible_become_exe``.
        - AWX - the survey of a restore offers ``etcd_restore_bump_revision``.
        - After a patch, reboot, upgrade or drain for kubelet settings, a node is
          uncordoned only when it offers its extended resources, such as GPUs, again.
          Otherwise this run and later ones stop, whatever ``upgrade_cluster_max_fail``
          is. The Node annotation ``kubeops.io/ignored-resources`` exempts resources
          whose counts vary.
        - Before package lists are refreshed, sources of the retired repositories
          ``apt.kubernetes.io`` and ``yum.kubernetes.io`` are disabled. The old file
          is kept.
        - Documentation - the manual is shorter. ``docs/before_production.md`` sets
          up off-site backups, a restore drill, renewal, alerts and approvers, and
          ``docs/rules.md`` is an index of rule ids. Most pages of ``docs/details``
          are now part of their guides.
        - While a migration is unfinished, checks and the diagnosis name it instead
          of reporting drift. Backups, the maintenance of certificates and etcd, repairs,
          recovery, stop, start, resets and the removal of nodes work.
        - With ``nvidia`` in ``kubeops_node_runtimes``, nodes get NVIDIA's container
          toolkit, a current CDI specification and the device plugin. Preflight checks
          the driver. ``node_prep_nvidia_repository`` names a mirror. This is tested
          with a simulated driver, not with a real GPU.
        - '``kubeops_node_runtimes`` gives a group or host extra runtimes, such as
          ``crun``, gVisor''s ``runsc`` or Kata. Each gets a RuntimeClass that selects
          the nodes that have it, and a test pod.'
        - adopt_cluster - if no API server responds, it writes an inventory of the
          given control plane nodes, and prints the command that finds the cause.
        - build_bundle - ``bundle_nvidia_version`` adds NVIDIA's container toolkit
          and the device plugin's image. ``bundle_nvidia_url`` names a mirror.
        - check_cluster - reports ``backups.restore`` if a control plane node has
          no binary that can restore a snapshot.
        - check_cluster - runs the test with pods with ``cluster_verify_depth=full``,
          and if the pod network differs from the inventory. Otherwise it says that
          the paths between nodes were not tested.
        - create_cluster - existing hosts get the retries of keepalived and of the
          routes of ``bridge``, the cleanup of empty CNI results, and logind's limit
          if they have graceful node shutdown. The plan shows these files. Adding
          them restarts nothing, and is not drift.
        - create_cluster, migrate_cluster - ``kubeops_extra_service_subnets`` gives
          a cluster of Kubernetes 1.33 or newer more Service addresses, without a
          drain. ServiceCIDR objects that a cluster already has are kept, and trusted
          by the firewall rules.
        - diagnose_cluster - compares the live state of nodes with what it should
          be and with healthy nodes, and prints a command that corrects it. This covers
          addresses, interfaces, MTUs, routes, neighbor entries, sysctls, netfilter
          rules, mounts, space and inodes, the host name, ``/etc/hosts``, stopped
          or frozen processes, and limits of services.
        - diagnose_cluster - if ``repair_cluster`` did not cure a difference, the
          next diagnosis says so and prints what to inspect, for an hour or until
          the file changes or the node reboots.
        - diagnose_cluster - if the pod network fails, names the objects of its manifest
          that are missing or differ from the inventory. ``repair_cluster`` restores
          them, and restarts the agents.
        - diagnose_cluster - reports a system DaemonSet or Deployment that lacks pods,
          with the policy, quota, selector or taint that causes it.
        - diagnose_cluster - the rule ``api.etcd_cluster_id`` finds an etcd member
          with another cluster's data (``cluster ID mismatch``), and prints the command
          that replaces it.
        - diagnose_cluster - the rule ``node.extended_resources`` finds nodes that
          have lost devices. ``stop_cluster`` and ``start_cluster`` warn of them.
        - kube-vip, as a static pod in ARP mode, gives up the virtual address before
          its node's maintenance, and starts again afterwards.
        - managed_files - the service state ``untouched`` reloads systemd, and neither
          starts nor restarts the unit.
        - node_drain - the prediction names pods whose extended resources no other
          node has free, and refuses if they would exhaust a PodDisruptionBudget.
          New are the option ``extended_resources`` and the state ``recorded``.
        - node_facts - the new section ``migration`` has what an unfinished migration
          has stored on the node.
        - node_prep - installs ``kernel-modules-extra`` on new nodes of the RHEL family
          that lack a required module, instead of refusing them. With ``kubeops_package_source=bundle``,
          preflight still prints the command.
        - plan_upgrade - ``gate.etcd_restore`` warns about the etcd image of Kubernetes
          1.34.0 and 1.34.1, which cannot restore a snapshot.
        - plan_upgrade - ``gate.pod_network`` says before which step Calico or Cilium
          must be upgraded, and to which release.
        - plan_upgrade - the new rule ``gate.packages`` names retired sources and
          expired signing keys. It refuses if apt cannot read its sources, if dpkg
          was interrupted, or if no valid signing key can be found.
        - plan_upgrade - the plan ends with the obstacles of all steps, in order and
          with commands, and says which steps can run before them. The result has
          the new keys ``obstacles`` and ``disruption.drains_saved_by_last_hop``.
        - plan_upgrade - the plan prints the inventory line and the ``migrate_cluster``
          command for cgroup v1, Docker Engine, an outdated CRI-O and, in the new
          warning ``gate.cgroup_driver``, cgroupfs.
        - plan_upgrade - the release data covers Kubernetes 1.29 and newer. The new
          rules ``removed.admission_plugins``, ``removed.kubeadm_gates``, ``removed.scheduler_plugins``,
          ``gate.cloud_provider``, ``gate.volumes`` and ``gate.container_runtime``
          check what these versions remove or require.
        - preflight - refuses a node whose cgroup version differs from the new variable
          ``kubeops_cgroup_version``.
        - preflight - the rule ``variables.one_node`` refuses a shared setting with
          one node's address or name if other nodes would fail with it, such as ``bind-address``.
          It warns of the others, such as ``advertise-address``.
        - restore_etcd, rebuild_cluster - a snapshot with another pod network or pod
          subnet than the machines, or from the middle of such a migration, is refused
          before any change. A restore keeps a newer cgroup driver and runtime socket.
        - start_cluster and restores end with the same test with pods, and fail if
          it fails. If it cannot run, they say so. ``create_cluster``, ``add_nodes``
          and upgrades use it for their verification.
      release_summary: Migrations of a running cluster, upgrades from Kubernetes 1.29
        on, GPUs and sandbox runtimes, and a diagnosis that tests the network with
        pods. Read the porting guide below before you update.
      security_fixes:
        - diagnose_cluster - the archive could contain passwords from the configuration
          of haproxy and keepalived, and from logged commands of containers, probes
          and volume drivers. It now keeps only load balancer settings that are known
          to be safe, and hides the arguments of those commands. If you have shared
          an archive, search it for such passwords.
        - preflight - a finding about a role's variable could show its value from
          Ansible Vault.
    fragments:
      - diagnosis.yml
      - migrations.yml
      - old-clusters.yml
      - recovery.yml
      - runtimes.yml
      - update.yml
    modules:
      - description: Observe a migration, or carry out one of its steps (internal)
        name: migration
        namespace: ''
      - description: Create and test the RuntimeClasses of the nodes' extra runtimes
          (internal)
        name: runtime_classes
        namespace: ''
    objects:
      role:
        - description: Change the pod network, subnets, cgroups or container runtime
            of a running cluster
          name: migrate_cluster
          namespace: null
    release_date: '2027-01-08'
