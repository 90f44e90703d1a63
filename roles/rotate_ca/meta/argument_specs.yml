# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Rotate the CAs of a cluster
    description:
      - "Takes every node one stage further in the rotation of kubeadm's CAs and, on request, its service account key."
      - "The playbook C(rotate_ca) runs it stage after stage."
      - "The stage of each node is read from the node itself, so an interrupted run can simply be run again."
    author: kubeops.cluster contributors
    options:
      rotate_ca_stage:
        type: str
        choices: [observed, made, trusted, switched, published, signed, moved, dropped, withdrawn, finished]
        default: observed
        description: >-
          Stage of this play. The playbook sets it.
      rotate_ca_until:
        type: str
        choices: [made, trusted, switched, published, signed, moved, dropped, withdrawn, finished]
        default: finished
        description: >-
          Stop after this stage, for instance C(published) to hand kubeconfigs that trust both CAs to people first. A
          later run continues.
      rotate_ca_authorities:
        type: list
        elements: str
        choices: [ca, etcd-ca, front-proxy-ca, sa]
        default: [ca, etcd-ca, front-proxy-ca]
        description: >-
          CAs that may be rotated. An external etcd's CA is never rotated. C(sa) is the key that signs service account
          tokens; it needs C(rotate_ca_made_before).
      rotate_ca_made_before:
        type: str
        default: ""
        description: >-
          Rotate CAs that were created before this time, for example C(2026-11-21). It must be in the past. Empty means
          those that expire within C(rotate_ca_ends_within). A service account key that this role did not create counts
          as older than any time.
      rotate_ca_ends_within:
        type: str
        default: 365d
        description: >-
          Rotate CAs that expire within this time.
      rotate_ca_valid_for:
        type: str
        default: 365d
        description: >-
          How long new certificates are valid. They expire with their CA at the latest.
      rotate_ca_ca_valid_for:
        type: str
        default: 3650d
        description: >-
          How long new CAs are valid, longer than C(rotate_ca_ends_within).
      rotate_ca_key_type:
        type: str
        choices: ["", rsa-2048, rsa-3072, rsa-4096, ecdsa-p256, ecdsa-p384, ecdsa-p521]
        default: ""
        description: >-
          Key type of the new CAs. Empty means the type of the old ones.
      rotate_ca_restart_workloads:
        type: str
        choices: [all, system, none]
        default: all
        description: >-
          Which Deployments, DaemonSets and StatefulSets are restarted, so that their pods read the new CA before API
          servers use it, and a token of the new service account key.
      rotate_ca_restart_at_once:
        type: int
        default: 10
        description: >-
          How many of them replace their pods at the same time, those of C(kube-system) first. Workloads that were not
          ready before are replaced too, but need not become ready.
      rotate_ca_rollout_timeout:
        type: int
        default: 900
        description: >-
          Seconds to wait for a rolling restart that makes no progress.
      rotate_ca_kubeconfigs:
        type: list
        elements: str
        description: >-
          Kubeconfigs elsewhere on the control planes, such as C(/root/.kube/config), that follow kubeadm's own; by default those
          of C(renew_certificates_kubeconfigs). Missing files are ignored. One that another CA signed stays as it is,
          with a warning.
      rotate_ca_kubeconfig_dest:
        type: str
        default: "{{ renew_certificates_kubeconfig_dest | default(control_plane_kubeconfig_dest | default('')) }}"
        description: >-
          Copy of C(admin.conf) on the controller to bring up to date in the stages C(published), C(signed) and C(withdrawn).
          Empty means none.
      kubeops_endpoint:
        type: str
        description: >-
          Control plane endpoint (C(host:port)) at which API availability is measured.
      rotate_ca_error_budget:
        type: int
        description: >-
          Number of failed API requests after which the run stops. The test client sends ten a second. A negative value
          only counts them.
      kubeops_cluster_name:
        type: str
        description: >-
          Name of the cluster. C(kubeops_confirm) must have the same value.
      kubeops_confirm:
        type: str
        description: >-
          The cluster's name, to confirm the rotation.
