# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Drains - a pod accepts the loss of its ``emptyDir`` volumes with the cluster autoscaler's annotations
    ``safe-to-evict`` and ``safe-to-evict-local-volumes``. A refusal prints the command for that one workload.
breaking_changes:
  - rotate_ca - refuses, before any change, to restart or evict a pod with data in an ``emptyDir``. Run it with
    ``--check``, and annotate the workloads that it names.
  - build_bundle - a wrong Kubernetes signature fails, also with ``kubeops_signatures=warn``. Installs and upgrades refuse
    a bundle whose manifest records one. In a bundle of an earlier release, that is any unverified file beside verified
    ones, so run ``build_bundle`` again with cosign if it printed a warning.
bugfixes:
  - A pod whose IP is outside its node's pod CIDR keeps its ``emptyDir`` volumes when it gets a new address.
