# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Take, verify, upload and prune etcd snapshots
    description:
      - For stacked etcd and for external etcd in the C(etcd) group. The host of the healthiest follower takes the
        snapshot, or else another follower's host. Any one host may be down.
      - A snapshot is verified before it gets its name, see M(kubeops.cluster.etcd_snapshot), and verified again on the
        controller. S3-compatible storage compares the hash while it is sent; over ssh the size is compared. Older
        snapshots are removed only if a newer, verified one exists.
      - If the timer is taking a snapshot on the same host, the run waits for it.
      - Every backup has the CAs and the other keys that a rebuild needs. Copies that leave the nodes are encrypted.
      - A timer keeps each of its settings until the variable is set. To remove its targets, set an empty list.
    author: kubeops.cluster contributors
    options:
      etcd_backup_cluster_name:
        type: str
        default: "{{ kubeops_cluster_name | default('kubernetes') }}"
        description: Name of the cluster, a part of the file names.
      etcd_backup_directory:
        type: path
        default: /var/lib/kubeops/etcd-snapshots
        description: Where snapshots are kept on the node.
      etcd_backup_schedule:
        type: str
        choices: [manual, hourly, daily, weekly]
        default: manual
        description: Retention class of this run's snapshot, see O(etcd_backup_retention).
      etcd_backup_retention:
        type: dict
        default:
          manual: {count: 6}
          hourly: {count: 6}
          daily: {count: 7}
          weekly: {count: 4}
        description:
          - Retention for each class, as C(count), C(days), or both. It applies to the nodes, and to the controller and
            targets unless they have their own. Untested snapshots are counted separately.
          - Snapshots of another cluster with the same name, or from before a reset, are neither counted nor pruned.
            They are recognized by C(kubernetes_uid) in the manifest, which is missing before 1.2.0 and if namespaces
            are encrypted at rest. Older snapshots without it stay too.
          - The same applies to a snapshot that is dated more than five minutes in the future.
      etcd_backup_prove:
        type: bool
        default: true
        description:
          - Whether to verify the snapshot with a test restore on the host that took it; see
            O(kubeops.cluster.etcd_snapshot#module:prove). The timer always does. If the test cannot run for lack of
            binaries, disk space or time, the snapshot is still kept and uploaded, and the run fails at the end.
      etcd_backup_canary:
        type: str
        default: ""
        description:
          - Key that a tested snapshot must have, for example C(/registry/namespaces/production). The timer checks it
            too. Empty means the first key in the data.
          - A snapshot without it is discarded, and the run fails. So name a key that always exists.
      etcd_backup_bin_dir:
        type: str
        default: ""
        description: Directory with etcd and etcdutl for the test restore. Empty means the directory of the running
          etcd, the C(PATH), or the image of the etcd static pod.
      etcd_backup_compression:
        type: str
        choices: [none, gzip, zstd]
        default: none
        description: How snapshots are compressed.
      etcd_backup_encryption:
        type: str
        choices: [none, age, openssl]
        default: none
        description: How snapshots are encrypted on the nodes. Copies that leave them are always encrypted.
      etcd_backup_encryption_file:
        type: str
        default: ""
        description:
          - File on the hosts with the age recipients, or with the openssl passphrase on its first line. For age, empty
            means O(etcd_backup_recipients), or else the cluster's own backup key.
          - Use other recipients to give snapshots a key that does not open the CAs of a complete backup.
      etcd_backup_recipients:
        type: list
        elements: str
        default: []
        description:
          - Public age keys for which the CAs in each backup, and all copies that leave the nodes, are encrypted. To
            restore a copy or to rebuild, set C(kubeops_backup_key) to one of the private keys.
          - Without them, copies are encrypted for the cluster's own backup key, and backups on control plane nodes need
            no key.
          - SSH keys as recipients need the binary C(age), which is then installed. On Red Hat systems, it is in EPEL.
          - With external etcd, the control plane nodes and the holder of etcd's CA store their encrypted keys in etcd,
            below C(/kubeops/sealed-keys/). With the timer, the service C(kubeops-etcd-keys) does that whenever they
            change.
      etcd_backup_controller_directory:
        type: str
        default: ""
        description:
          - Directory on the controller that receives a copy. The path must be absolute or start with C(~/). Empty means
            no copy.
          - During the transfer, the host has an encrypted copy in C(/var/tmp), which needs as much free space.
      etcd_backup_controller_retention:
        type: dict
        description: Retention on the controller. It has the format of O(etcd_backup_retention), and defaults to it.
      etcd_backup_targets:
        type: list
        elements: dict
        default: []
        description:
          - SSH and S3 targets that receive a copy, in the format of O(kubeops.cluster.etcd_ship#module:targets). The
            host that took the snapshot uploads it. A target without C(retention) uses O(etcd_backup_retention).
          - Keep C(secret_key) in a vault.
      etcd_backup_metric_directory:
        type: str
        default: ""
        description:
          - Directory of the node exporter's textfile collector. C(kubeops_etcd_backup.prom) describes the last
            successful backup. C(kubeops_etcd_backup_last.prom) shows whether the last test restore could not run, or
            quorum was lost. Empty means no metrics. Only the host that took the snapshot writes them, so alert on the
            maximum across hosts.
      etcd_backup_timer:
        type: str
        choices: [unchanged, present, absent]
        default: present
        description:
          - Whether the hosts take scheduled snapshots without a controller, with the systemd timer
            C(kubeops-etcd-backup). It does not need Ansible on the host.
          - C(create_cluster) applies it. C(backup_etcd) changes the timer only if this variable is set, and so does
            C(create_cluster) with an externally managed etcd.
          - Each host takes a snapshot of its own member, keeps it, and uploads it to O(etcd_backup_targets) in a
            directory with its inventory name. Nothing is copied to the controller.
          - It waits for time synchronization if C(systemd-time-wait-sync.service) or C(chrony-wait.service) is enabled.
      etcd_backup_timer_interval:
        type: str
        default: 12h
        description: Interval between a host's snapshots, as a systemd time span with a unit (C(12h), C(1h 30min)). At
          least 5 minutes.
      etcd_backup_timer_delay:
        type: str
        default: 30min
        description: Maximum random delay, so that the hosts do not start at the same time. A time span, as in
          O(etcd_backup_timer_interval).
      etcd_backup_timer_schedule:
        type: str
        choices: [manual, hourly, daily, weekly]
        default: hourly
        description: Retention class of the timer's snapshots, see O(etcd_backup_retention).
