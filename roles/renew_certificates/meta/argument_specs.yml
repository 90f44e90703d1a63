# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Renew the certificates of a control plane
    description:
      - "Renews kubeadm's certificates and kubeconfigs that are due, after saving the PKI, and verifies that the new ones are served."
      - "Run it on one control plane at a time, as the playbook C(renew_certificates) does."
    author: kubeops.cluster contributors
    options:
      renew_certificates_select:
        type: str
        choices: [due, all]
        default: due
        description: >-
          Renew what is due, or everything.
      renew_certificates_names:
        type: list
        elements: str
        default: []
        description: >-
          Only these, by the names of C(kubeadm certs renew). Empty means every one. With O(renew_certificates_restore)
          only they are restored. Control planes that have no C(admin.conf) or C(super-admin.conf) skip it. If you name
          one that no control plane of the run has, the run fails at its end.
      renew_certificates_before:
        type: str
        default: 30d
        description: >-
          How long before its expiry a certificate is due, as C(30d), C(12h) or C(30m).
      renew_certificates_valid_for:
        type: str
        default: 365d
        description: >-
          How long new certificates are valid. They expire with their CA at the latest.
      renew_certificates_max_outage:
        type: float
        default: 5.0
        description: >-
          Longest tolerated time between two responses from the control plane endpoint, in seconds.
      renew_certificates_api_required:
        type: bool
        default: true
        description: >-
          Whether the API must respond. Set it to false on a cluster that is down because its certificates have expired.
      renew_certificates_restore:
        type: str
        default: ""
        description: >-
          PKI backup in C(/var/lib/kubeops/backups/pki) to restore instead of renewing.
      renew_certificates_kubeconfigs:
        type: list
        elements: str
        default: []
        description: >-
          Kubeconfigs elsewhere on the control planes, such as C(/root/.kube/config), that are renewed like kubeadm's
          own. Missing files are skipped, and the run names those that no control plane has.
      renew_certificates_timer:
        type: str
        choices: [unchanged, present, absent]
        default: present
        version_added: 1.1.0
        description:
          - Whether control plane and etcd hosts renew their certificates with the systemd timer
            C(kubeops-renew-certificates), and approve kubelet CSRs with the service C(kubeops-approve-kubelets).
            C(create_cluster) installs or removes both. So does C(renew_certificates) if this variable is set.
          - The timer ignores O(renew_certificates_names), and needs the CA keys and C(admin.conf). It waits up to 15
            minutes for the cluster lock, and then tries again in its next run. It restarts your own static pods only
            together with a renewal.
      renew_certificates_timer_interval:
        type: str
        default: 12h
        version_added: 1.1.0
        description: >-
          Time between two runs of the timer. At most a third of O(renew_certificates_before). For the timer, the
          defaults of this variable, O(renew_certificates_before) and O(renew_certificates_valid_for) shrink to fit
          kubeadm's C(certificateValidityPeriod).
      renew_certificates_kubeconfig_dest:
        type: str
        default: "{{ control_plane_kubeconfig_dest | default('') }}"
        description: >-
          Copy of C(admin.conf) on the controller to bring up to date afterwards, as C(create_cluster) wrote it.
          Empty means none.
