# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Start a cluster after a stop or a power cut
    version_added: 1.2.0
    description:
      - Run it on all Linux hosts. Starts etcd and the kubelets, renews expired certificates, and waits until pods and
        storage are healthy. It skips and lists unreachable machines.
    author: kubeops.cluster contributors
    options:
      start_cluster_timeout:
        type: int
        default: 600
        description: Seconds for each wait, such as those for the machines, the API servers, the pods and storage.
