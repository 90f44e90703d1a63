# SPDX-License-Identifier: GPL-3.0-or-later
---
release_summary: |
  Clusters now back themselves up and renew their certificates, and each setting has one name. To update from 1.3:

  1. **Old copies and manual backups now expire after 90 days.** Downloaded snapshots are removed too. Before you run a
     playbook, copy what you want to keep from ``/var/lib/kubeops`` on the nodes, and from ``~/kubeops-etcd-rescue`` and
     ``~/.cache/kubeops/snapshots`` on the controller.
  2. Run ``create_cluster --check --diff``, and rename the variables that it refuses.
  3. Read its plan. Without a bundle, it updates flannel or Calico and an external etcd, so fill your mirrors first.
  4. In AWX, set ``etcd_backup_recipients``, or set ``kubeops_output_directory`` to a mounted directory. Copy the
     wrapper playbooks again, and run ``configure_awx``.
  5. Run ``create_cluster``. It installs the backup and renewal timers.
  6. **Keep a copy of the backup key outside the cluster.** Backups that leave the nodes are now always encrypted.
     Without ``etcd_backup_recipients``, the first such backup puts the key into ``~/.kubeops/backup-keys``.
  7. If an earlier release encrypted your Secrets, run ``encrypt_secrets`` again.
  8. Run ``check_cluster``, and follow its fixes. Its new warnings fail scheduled checks until you do.

  The porting guide below has the details, and the changes that affect only some users.
breaking_changes:
  - AWX - without ``etcd_backup_recipients`` or a mounted ``kubeops_output_directory``, only the nodes have the backup
    key. ``backup_etcd`` then uploads its copy but fails, and ``create_cluster`` refuses to set up uploads or a new
    cluster with external etcd. Existing timers keep running.
  - Approvals - ``issue_kubeconfig``, ``install_addons``, ``rotate_ca``, and ``rescue_etcd`` with ``etcd_rescue_ignore``
    need a signed plan if ``kubeops_approvers`` is set. In production, such a rescue needs approvers.
  - Approvals - changing or removing a timer, or removing copies before they are 90 days old, needs ``create_cluster``
    with a signed plan. With approvers, ``backup_etcd`` keeps at least the backups that the timer keeps.
  - Approvals - the signature of a plan or a bundle is valid only for the exact bytes. If the line endings change, sign
    the file again. ``*.json -text`` in ``.gitattributes`` keeps Git from changing them.
  - Backups - copies on targets and on the controller are always encrypted with age, and their names end in ``.age``.
    Without ``etcd_backup_recipients``, the cluster gets its own key. The controller saves it in
    ``~/.kubeops/backup-keys``, or below ``kubeops_output_directory``.
  - Backups - a backup on a node has three files, ``.db``, ``.json`` and ``.keys``. If your own job copies backups, copy
    all three. Whoever has the ``.keys`` file controls the cluster.
  - Backups - downloads from a target are removed when the run ends, unless you set ``etcd_fetch_directory``. The next
    download or upgrade removes the cluster's old ones from ``~/.cache/kubeops/snapshots``.
  - Backups - ``reset_cluster`` refuses to run if its final backup is incomplete, or if that backup or its only key
    would be lost with an AWX job's container.
  - Bundles - a wrong Kubernetes signature fails ``build_bundle``, also with ``kubeops_signatures=warn``, and a bundle
    that records one is refused. An earlier bundle with both verified and unverified files counts as such, so build it
    again with cosign.
  - Checks - ``check_cluster`` has new warnings, which fail it by default. They are for a missing or failing timer, no
    backup that could rebuild the cluster, no off-site backup in production, and a newer patch release of Kubernetes.
  - Checks - ``check_cluster`` warns of each protection of new clusters that yours lacks. NetworkPolicies that nothing
    enforces are an error. To go without a protection, set its variable to ``false``, ``podPidsLimit`` to -1, or the
    ``memory`` in ``systemReserved`` to 0.
  - Cilium - a running Cilium keeps its version until you set ``version`` in ``kubeops_cilium``. Set it before you use a
    bundle with another version. New clusters get 1.20.6.
  - Cilium - without kube-proxy and with gVisor or Kata, the next ``create_cluster`` restarts the agents one node at a
    time, so that these pods reach Services. Until then, ``add_nodes`` and runs with ``--limit`` refuse to add these runtimes.
  - Cilium - ``create_cluster`` refuses to change the IPAM mode, or to drop kube-proxy. Use ``migrate_cluster`` for the
    latter.
  - Expiry - old copies of keys, files, etcd data and replaced objects expire after 90 days (``old_copies_days``), now
    also the newest copy. ``old_copies_keep_newest=true`` keeps that one. On the controller, the snapshot in a rescue's
    default directory and the files in ``.kubeops-backups`` expire too.
  - Expiry - on the nodes, backups of the class ``manual`` expire after 90 days, because they may have retired keys. To
    keep them longer, set ``days`` for that class in ``etcd_backup_retention``.
  - Expiry - on a target, ``days`` also applies to the directory of a node that has uploaded nothing for a week. Move
    what you want to keep to another directory.
  - Files - UTF-16 and UTF-32 are refused. Save patches, policies, certificates, keys, kubeconfigs, plans, signatures
    and lists of signers as UTF-8. In Windows PowerShell 5.1, use ``Set-Content -Encoding utf8`` instead of ``>``.
  - New clusters - with flannel, nodes need the image ``docker.io/cloudnativelabs/kube-router``. Without internet
    access, run ``build_bundle`` again, or mirror the image.
  - New clusters - ``kubectl logs`` and ``exec`` fail for a node that is not in the inventory. If an autoscaler adds
    nodes, run a CSR approver for them, or create the cluster with ``kubeops_kubelet_serving_certificates=false``.
  - Plugins - internal ones can change in any release, so use only those in the reference. The module ``cni_manifest``,
    the 20 filters marked ``(compatibility)``, ``node_step``'s option ``name``, ``role_plan``'s option ``role`` and the
    short forms of ``hosts_due`` are removed. Use the roles instead. The variable ``cni_manifest`` stays.
  - Refusals - ``create_cluster`` refuses to remove a sidecar, variable, security context or volume that was added
    manually to a static pod manifest. Put it into ``kubeops_patches``, or set ``kubeops_manual_settings`` to ``drop``.
  - Refusals - the first change to a node that was adopted, or created by an earlier release, must not remove a
    protection such as ``--anonymous-auth=false``. The same holds for ``container_runtime_adopt`` and
    ``take_over_cluster``. Add the setting to the inventory, or run once with ``-e kubeops_accept_losses=HOSTS``.
  - Refusals - ``migrate_cluster`` refuses to drop flannel's encryption or choice of interface, or the settings of a
    Calico IP pool. To accept the loss, add the rule that the plan names to ``plan_upgrade_skip``.
  - Refusals - ``rotate_ca`` refuses to restart or evict a pod with an ``emptyDir``. Run it with ``--check``, and
    annotate the workloads that it names.
  - Timers - ``etcd_backup_timer`` and ``renew_certificates_timer`` default to ``present``. To go without, set
    ``absent`` in the inventory.
  - Timers - the renewal timer takes its settings from the inventory, so add those that you have passed with ``-e``. The
    backup timer keeps each setting until its variable is set. To remove its targets, set ``etcd_backup_targets`` to
    ``[]``.
  - Upgrades - with 20 workers or more, upgrades, patches and migrations take one canary, and then batches of up to a
    tenth of the workers. To go on one at a time, set ``upgrade_cluster_at_once`` to 1.
  - Variables - role variables that only repeated another are removed, such as ``control_plane_pod_subnet``,
    ``cni_plugin`` and ``plan_upgrade_canary``. Each is refused with the name to use. To set a value for one role in
    your own playbook, give the ``kubeops_`` variable in that role's ``vars``.
  - Versions - ``create_cluster`` updates the pod network to flannel 0.29.0 or Calico 3.33.1 (3.32.4 before Kubernetes
    1.35), unless ``cni_manifest`` or a bundle provides the manifest. Mirrors need the new images, including
    ``calico/calico`` and ``calico/third-party-cni-plugins``. Windows workers get flannel 0.29.0 and the CNI plugins
    1.10.0.
  - Versions - without a bundle, ``create_cluster`` upgrades an external etcd to 3.6.18. To keep the old default, set
    ``etcd_version`` to 3.6.8.
  - Versions - mirrors need the images of dns-autoscaler 1.11.0, kube-state-metrics 2.19.1, node-problem-detector 1.37.0
    and NVIDIA's device plugin 0.20.2, if you use these. Existing bundles keep theirs.
security_fixes:
  - containerd - new clusters get the newest release from Docker's repository, which no longer publishes fixes for 2.3.
    To move an existing cluster from Docker's 2.3, set ``kubeops_container_runtime_version`` and run ``patch_nodes``.
  - diagnose_cluster - the archive and the findings could show passwords from logged commands and from the settings of
    system pods, and applications' termination messages and probe output. If you have shared an archive, search it for
    passwords.
  - encrypt_secrets - unencrypted Secrets stayed in etcd's database and write-ahead log. The playbook now removes them,
    and names the backups and copies that still have some.
major_changes:
  - Backups - every control plane node takes backups on a timer. Each backup passes a test restore, and has the keys
    that ``rebuild_cluster`` needs. Joining and rebuilt nodes get the timer with its credentials.
  - Certificates - a timer renews them on control plane and etcd hosts. A service approves kubelet CSRs, so you can
    remove ``approve_kubelet_certificates`` from cron.
  - Cilium - ``adopt_cluster`` adopts one from Helm, Cilium's CLI or Kubespray without a restart. ``migrate_cluster``
    moves a cluster from flannel to Cilium, and replaces kube-proxy with it.
  - New clusters - they encrypt Secrets at rest, verify kubelets, and enforce NetworkPolicies with flannel. A pod may
    have 4,096 processes and threads, and 512Mi of memory and 2,000 process IDs are reserved for the system. Existing
    clusters keep what they have.
minor_changes:
  - Adoption - the translation of a Kubespray inventory leaves out Kubespray's defaults.
  - Documentation - recipes for an inventory from OpenTofu's output, and for handing add-ons to Argo CD.
  - Kubespray - ``take_over_cluster`` accepts one control plane node, kube-vip or another load balancer, Cilium, etcd on
    other hosts, reserved resources, hardened kubelets, ``remove_anonymous_access`` and a host's own containerd settings.
  - Kubespray - a take-over removes nodelocaldns from the nodes' nameservers, and Calico 3.32 or later then follows
    kube-proxy's mode. ``create_cluster`` deletes nodelocaldns when nothing uses it, also after an earlier take-over.
  - Kubespray - a take-over copies ``kubeadm_patches`` to the inventory. Joining control plane nodes get kube-vip's static
    pod, so do not copy it afterwards.
  - Backups - upgrades, migrations, rescues, take-overs, stops and resets take the same backup as ``backup_etcd``, with
    its encryption and targets. ``reset_cluster`` prints the command that rebuilds the cluster from it.
  - Backups - the binary ``age`` is needed only for SSH keys and age plugins.
  - Backups - the timer pauses during a restore or a rebuild, and while the cluster is stopped.
  - Certificates - with ``kubeops_kubelet_serving_certificates=true`` or the profile ``cis``, one ``create_cluster``
    makes an existing cluster verify its kubelets.
  - Checks - ``check_cluster`` ends with a table of what must be patched, which is ``patches`` in its JSON file.
  - Checks - ``check_fleet`` recognizes k0s.
  - Cilium - an upgrade runs its pre-flight check, sets ``upgradeCompatibility``, and tests a Service on each node.
    Published charts need no ``sha256``.
  - Diagnosis - it finds failures of Cilium's agents, operator, addresses and policies. It also finds workloads without
    pods, pods that leak processes, load balancers that cut watches, wrong DNS answers, and FlowSchemas that starve a
    controller.
  - Diagnosis - a printed change to a node's network undoes itself unless SSH and the node's peers still respond.
  - Drains - a pod accepts the loss of its ``emptyDir`` volumes with the cluster autoscaler's ``safe-to-evict``
    annotations. Run ``install_addons``, so that metrics-server no longer blocks drains.
  - Large clusters - with 500 nodes and 15,000 pods, checks no longer need gigabytes on a control plane node, and
    predicting drains takes seconds. A plan shows three findings about pods, and its JSON has all.
  - Modules - ``static_pods`` and ``old_copies`` are public and stable.
  - Output - every playbook ends with its warnings, and its result or the reason why it failed.
  - Output - each run that holds the cluster lock leaves a record of who changed what. ``check_cluster`` and the report
    show the last ones, and a refused run shows who holds the lock.
  - Upgrades - upgrades, patches and migrations skip workers that have not been Ready for five minutes, or that die
    before their turn, and a later run catches them up. All three print their progress and the time left.
  - Upgrades - ``upgrade_cluster`` ends with a backup, and updates ``control_plane_kubeconfig_dest``.
  - Upgrades - with one control plane node, a restart of etcd or the API server stops the API for a much shorter time.
  - Versions - Kubernetes 1.37 is supported. Preflight warns that 1.38 is untested.
  - Versions - ``kubeops_version`` may be a minor version, such as ``"1.37"``. New clusters and upgrades then get the
    newest patch release.
  - Versions - ``build_bundle`` takes containerd 2.3.9 and runc 1.5.4.
bugfixes:
  - restore_etcd - if etcd's disks were lost after a restore or rebuild, the next restore could go back to a revision
    that clients had seen. Kubelets and controllers then missed every change. The revision now follows the clock, and
    has 16 digits, if no disk has the last one.
  - restore_objects - it succeeded although a claim had been created again without its retained volume. That is now
    refused. An Ingress could not be restored together with its admission webhook.
  - encrypt_secrets - rewriting many Secrets could exceed etcd's quota, and Secrets that a policy protects kept all later
    ones from being rewritten.
  - Upgrades, patches and migrations - nodes were drained while an admission webhook rejected new pods, and so was the
    only pod of a webhook that intercepts its own creation.
  - Upgrades and patches - they were refused for a dead webhook that selects no pod, and for a kubelet's expired
    self-signed certificate. A cordoned worker counted as capacity for a batch.
  - Timers - they ran in the first ``python3`` in ``PATH``, which could lack ``cryptography``. The renewal timer did not
    finish the restarts of a failed run. No backup was pruned during a migration of the pod network.
  - Rehearsals - they failed with an admission webhook for ClusterRoles, and reported timeouts as unreadable objects.
    Like runtime migrations, they could fill a disk beyond the kubelet's eviction threshold.
  - Migrations - a change of the runtime is refused if a pod uses an image that only the old runtime has.
  - stop_cluster - a preStop hook that waits for other replicas, such as RabbitMQ's, could hold the run for a week. A hook
    now gets at most five minutes.
  - Diagnosis - admission policies and a missing image hid the faults of nodes and the pod network. One slow response of
    a webhook got the advice to bypass it, and a binding with a parameter for each namespace the advice to delete it.
  - Backups - snapshots could fill etcd's disk, after which every backup failed. Old snapshots are now pruned early if
    the kubelet would evict pods, and a snapshot must leave etcd the database's size plus 384 MiB.
  - Load balancer - at ``load_balancer_max_connections``, haproxy failed keepalived's check, so the virtual address
    moved and all connections were cut. Now only further clients wait. The change reloads haproxy.
  - Nodes - a node with many pods ran out of inotify instances. ``create_cluster`` now raises lower limits to 8192
    instances and 524288 watches, without a restart.
  - Drains - a pod without a controller or with an ``emptyDir`` was evicted if it arrived after the check. Such a pod is
    now never evicted without consent. Terminating pods no longer stop the run, and the drain waits for Jobs and CI pods.
  - Drains - a run was refused if there was no moment at which every PodDisruptionBudget allowed an eviction.
  - Drains - a pod that was still within its termination grace period failed the drain after the timeout.
  - API - a server error or an interrupted response ended the run. Requests are now repeated if that is safe.
  - Adoption - the plan did not name every setting that a node loses, and a change of kube-proxy's settings dropped
    manual edits of its DaemonSet.
  - Adoption - ``create_cluster`` installed a second flannel or Calico beside one in another namespace. It now also
    refuses field conflicts before any change, and names the settings that flannel would lose.
  - Add-ons - a run could overwrite or delete objects that Argo CD had taken over, and ``adopt_cluster`` claimed such a
    Cilium. Runs now refuse, also ``migrate_cluster``, and Cilium stays unmanaged. ``repair_cluster`` names such objects
    and repairs the rest.
  - Add-ons - on a busy API server, a manifest with a CustomResourceDefinition could fail with ``accessor error``.
  - Adoption - all hosts got the user, port and key of one. Each now keeps its own.
  - Upgrades - with a bundle, an image that a node neither had nor could pull failed the run inside kubeadm. The run now
    stops after the downloads, and keeps an etcd pin that it was asked to remove.
  - Upgrades - anonymous access to ``cluster-info`` came back in clusters that had removed it.
  - Upgrades - a dry run reported every node as an error, because it still had the old version.
  - Adoption - preflight refused the etcd image that ``take_over_cluster`` had asked for.
  - Advice - some errors advised to delete objects, Helm releases, images or addresses that could be in use.
  - Backups - ``remove_node``, ``replace_control_plane`` and ``reset_node`` could delete the only backups.
  - Backups - retention could remove a complete backup in favor of an incomplete one. Without ``etcd_backup_retention``,
    ``backup_etcd`` now keeps as many backups as the timer.
  - Backups - ``rebuild_cluster`` refused the final snapshot of ``reset_cluster``, because it had no keys.
  - Certificates - a CA rotation missed the pods' tokens if the kubelet's directory had a space in its path.
  - Checks - ``check_cluster`` reported ``ok`` for *Rebuild from backup* when a rebuild was impossible. One failed list
    now makes only its own rows unknown.
  - Checks - an API error let the check of pod addresses pass, and the check of service account keys in ``rotate_ca``
    and ``restore_etcd``.
  - Rollouts - ``rotate_ca`` timed out on the DaemonSets of large clusters. Its timeout, and those for the workloads of
    add-ons and the DNS cache, now count from the last progress.
  - rotate_ca - one broken pod could leave a workload's other pods with only the old CA when the new one signed. The run
    now stops before that, and names them.
  - rotate_ca - stopped when an operator's workload was scaled down, deleted or briefly unready.
  - move_endpoint - removed the old endpoint while kube-proxy still used it. That is now refused, and the wait for
    kube-proxy lasts as long as its restart makes progress.
  - Cilium - beside kube-proxy, the maintenance of a control plane node reset the connections of pods to its API server.
  - Cilium - patches and upgrades could boot a kernel on which the running Cilium exits, and the plan advised such
    releases.
  - Cilium - ``move_endpoint`` and ``change_address`` left it with the old address. ``remove_node`` and
    ``change_address`` now refuse the node that ``k8sServiceHost`` names.
  - Upgrades and patches - they went on to the next node although the change had broken a node's pod network or
    kube-proxy, because such a Node is Ready. It now stays cordoned, and counts as failed, also in later runs.
  - Cilium - without kube-proxy on Linux before 6.6, a reset cut the machine off the network. It now detaches Cilium's
    programs first, and needs ``tc`` on every kernel. ``drill_node_failure`` blocked SSH until its timer expired.
  - Cilium - restores brought back an old version or API address, and old addresses of pods and nodes. A working Cilium
    now stays, and a snapshot's version that exits on the nodes' kernel is refused.
  - Cilium - firewall rules, the port check and the diagnosis ignored ``tunnelPort``. A cluster now keeps its port. The
    test with pods failed if a policy admitted only pods to CoreDNS.
  - Diagnosis - after a printed ``kubectl patch`` or ``kubectl scale``, the next change of the pod network or an add-on
    could fail with a server-side apply conflict.
  - Diagnosis - it blamed healthy nodes for the routes and rules of VPNs and Docker, for nftables rules, and for
    dual-stack flannel. It missed lost IPv6 routes to pods and a Docker bridge with the pod CIDR, and gave wrong advice
    for a Node with a shared NAT address.
  - Diagnosis - a command that removes or weakens something is printed only with proof. None deletes a firewall rule, a
    taint or a quota, empties a file, lowers an MTU, or skips a working admission policy.
  - Diagnosis - ``repair_cluster`` removes a flag that crashes the controller managers from all of them in one run.
  - Drains - with ``upgrade_cluster_at_once=auto``, a batch could contain all replicas of a workload.
  - Drains - the last ready replica of a workload was evicted while the others were on nodes that were down, and so were
    pods that their StatefulSet could not recreate meanwhile. Such a drain is now refused, after a wait if the node has
    been down for less than six minutes.
  - Drains - a terminating pod on a dead node delayed each eviction of its single replacement.
  - Migrations - the plan names every setting of flannel that is lost, and refuses another pod subnet if no Calico IP
    pool in the old one is enabled. Every runc handler, such as ``nvidia``, gets the new cgroup driver.
  - Nodes - new nodes get iptables, which the kubelet's package only recommends. A migration of the pod network refuses
    nodes without it. Preflight refuses a node whose missing kernel modules dnf no longer has.
  - Nodes - resets, migrations, upgrade plans and certificate checks read the kubelet's flags as systemd does.
  - Nodes - with flannel, no pod started on a node whose deleted Node object was registered again.
  - Nodes - a pod outside its node's pod CIDR lost its ``emptyDir`` volumes when it got a new address.
  - Packages - with apt, ``kubeops_container_runtime_version`` did not change a containerd from Docker's repository.
  - Packages - Debian 13 rejected earlier package lists after a key was renewed, and got wrong advice for a rejected
    signature format. The upgrade plan prints one command that disables all broken apt sources.
  - Patches - a node counted as up to date if it had no package source, or if listing updates or checking for a reboot
    failed. With apt, the plan no longer changes the node's package lists.
  - Runtimes - new Docker Engine nodes get cri-dockerd 0.4.12. With 0.4.3, ``kubectl exec`` fails from Kubernetes 1.36.
  - Runtimes - NVIDIA's control devices are created at boot, and its device plugin gives way to others, such as HAMi's.
    The RuntimeClass ``kata`` has an overhead of 320Mi and 250m for its virtual machine.
  - Upgrades - containerd 1.x is refused from Kubernetes 1.39, not 1.38. The plan checks the feature gates that kubeadm
    removed in 1.35 to 1.37.
  - Upgrades - the estimate in the saved plan of a patch or migration ignored the batches.
