# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - stop_cluster - the new playbook and role back up etcd, stop applications, storage, network, control plane and etcd in
    this order, and power the machines off on request. Other playbooks that change a cluster refuse a stopped one,
    except resets and ``rebuild_cluster``.
  - start_cluster - the new playbook and role start a cluster after a stop or a power cut, renew expired certificates, and
    wait for pods and storage.
  - create_cluster - new clusters have graceful node shutdown, also on nodes with unattended-upgrades. Existing clusters
    keep their settings.
  - node_drain - add the state ``settled``, which only waits for the conditions of ``wait_for``.
bugfixes:
  - create_cluster - start the stopped kubelet of a node that has joined, unless ``stop_cluster`` has stopped it.
