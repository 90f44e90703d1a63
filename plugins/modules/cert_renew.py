#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""Entry point of the module cert_renew."""

from __future__ import annotations

DOCUMENTATION = r"""
module: cert_renew
short_description: Renew kubeadm's certificates on a control plane and verify that they are in use
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Renews certificates and kubeconfigs that kubeadm created, with the same subject and names and a new key. The PKI is
    saved first.
  - Restarts only what reads a file once, when it starts - the controller manager and the scheduler. The API server and
    etcd read new certificates by themselves, which is checked on every port.
  - Refuses to restart a controller manager or scheduler if no other instance is ready. Other faults on other control
    planes do not block a renewal. Run it on one control plane at a time.
  - A certificate without its key is due too. If the certificate itself is the wrong one, by its names, its usages or
    its CA, it is refused, because the new certificate would be wrong too.
  - Before anything is renewed, it refuses certificates that are missing or unreadable, that are symbolic links, or that
    another CA signed. It also refuses if the CA has expired, or if its key is not on this node. An C(admin.conf) that
    is missing or embeds no certificate is not renewed. With O(api_required), it is needed if anything is due.
  - See U(https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/kubeadm-certs/).
requirements:
  - The Python library C(cryptography) on the node, 36 or newer.
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
  - kubeops.cluster.kubeadm.lock
options:
  select:
    description: Renew what is due, or everything.
    type: str
    choices: [due, all]
    default: due
  names:
    description:
      - Only these certificates, named as in C(kubeadm certs renew). Empty means all on the node. With O(restore), only
        they and their keys are restored, and no CA. A missing C(admin.conf) or C(super-admin.conf) is skipped
        (RV(named)).
    type: list
    elements: str
    default: []
  renew_before:
    description: How long before its expiration a certificate is due, as C(30d), C(12h) or C(30m).
    type: str
    default: 30d
  valid_for:
    description:
      - How long new certificates are valid, longer than O(renew_before). They expire with their CA at the latest. A
        certificate that already expires with its CA is renewed only with O(select=all). There is a warning if the CA
        expires within O(renew_before).
    type: str
    default: 365d
  api_required:
    description:
      - Whether the API must respond, and the cluster must be able to spare what restarts. Without it certificates are
        renewed on a cluster that is down because they expired. Then run it on all control planes at once, since none of
        them serves before etcd has its quorum. The pods in RV(static_pods) are then not restarted.
    type: bool
    default: true
  max_outage:
    description:
      - Longest tolerated time between two responses from the control plane endpoint, in seconds. Each request reads
        from etcd, and the server must have a certificate from the cluster CA.
      - The default equals the timeout of one request. On a slow disk, an etcd leader election can take seconds.
    type: float
    default: 5.0
  kubeconfigs:
    description:
      - Kubeconfigs elsewhere on this node, such as C(/root/.kube/config), to renew like kubeadm's own, by their own
        expiration and with their own subject. Missing files are skipped. One that another CA signed is refused when it
        is due. Their names, for O(names), are their paths.
    type: list
    elements: path
    default: []
  restore:
    description:
      - PKI backup of an earlier run on this node to restore instead (RV(backup)). With O(names), only those files are
        restored. Files that have expired, do not match each other or belong to another node are refused, as is a CA or
        service account key that differs from the current one. Unchanged files are not checked. C(kubelet.conf) is not
        restored.
    type: path
    default: ''
attributes:
  diff_mode:
    details: The plan names each certificate and why.
"""

EXAMPLES = r"""
- name: Renew what expires within 60 days
  kubeops.cluster.cert_renew:
    renew_before: 60d

- name: Restore a PKI backup
  kubeops.cluster.cert_renew:
    restore: /var/lib/kubeops/backups/pki/20261121T120000.000000Z.tar.gz
"""

RETURN = r"""
named:
  description:
    - For each of O(names) and O(kubeconfigs), whether it is on this node. C(admin.conf), C(super-admin.conf) and
      O(kubeconfigs) need not be on every control plane, and are skipped if they are missing.
  returned: success
  type: dict
  sample: {"super-admin.conf": true}
plan:
  description: The steps, each with its reason. Empty where nothing is due.
  returned: success
  type: list
  elements: dict
  sample: [{"action": "renew", "target": "apiserver", "reason": "expires in 12 days"}]
static_pods:
  description: The restarts of static pods that are not kubeadm's, and that mount a replaced file.
  returned: success
  type: list
  elements: str
  sample: ["restart kube-system/kube-vip: this static pod mounts /etc/kubernetes/admin.conf"]
  version_added: 1.3.0
backup:
  description: Archive of the PKI as it was before. Empty where nothing was renewed.
  returned: success
  type: str
served:
  description: What each port serves now, C(name), C(endpoint), C(serial). Empty where nothing was done.
  returned: success
  type: list
  elements: dict
api:
  description:
    - Reads through the API's endpoint meanwhile, C(requests), C(failed), and C(longest_outage), the longest time
      between two responses in seconds.
  returned: success
  type: dict
"""


from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core.module_call import run_module
from ..module_utils._core.runner import Runner
from ..module_utils._kubeadm import journal
from ..module_utils._operations.renewal import procedure


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "select": {"type": "str", "choices": ["due", "all"], "default": "due"},
            "names": {"type": "list", "elements": "str", "default": []},
            "renew_before": {"type": "str", "default": "30d"},
            "valid_for": {"type": "str", "default": "365d"},
            "api_required": {"type": "bool", "default": True},
            "max_outage": {"type": "float", "default": 5.0},
            "kubeconfigs": {"type": "list", "elements": "path", "default": []},
            "restore": {"type": "path", "default": ""},
            "lock_timeout": journal.LOCK_TIMEOUT,
        },
        supports_check_mode=True,
    )
    run_module(module, lambda given: procedure.ensure(Runner(given), given.params, check_mode=given.check_mode))


if __name__ == "__main__":
    main()
