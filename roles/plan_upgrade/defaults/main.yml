# SPDX-License-Identifier: GPL-3.0-or-later
---
# Versions that can be installed, instead of querying the repository or the bundle.
plan_upgrade_available: []
plan_upgrade_workers: every_hop
plan_upgrade_end_of_life: warning

# Rules and gates to skip, each with a reason: {gate.webhooks: "the webhook's team is on call"}
plan_upgrade_skip: {}
plan_upgrade_disk_free_mib:
  /: 1024
  /var/lib/containerd: 2048
plan_upgrade_certificate_hours: 24

# A file on the controller with newer release data than the collection knows.
plan_upgrade_release_data: ""
# Where to write the plan as JSON on the controller.
plan_upgrade_dest: "{{ kubeops_json | default(lookup('kubeops.cluster.output_path', 'upgrade-plan.json')) }}"
# Seconds to wait for temporary problems, such as a node that is not Ready yet.
plan_upgrade_settle_timeout: 60
plan_upgrade_fail: true
