# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Playbooks need less processor time on the controller. They cache the collection's compiled code and packed modules
    in ``~/.ansible/kubeops_cache``; ``KUBEOPS_NO_CACHE=1`` turns that off.
  - create_cluster - a host with nothing to do gets two tasks instead of five. An invalid ``preflight_*`` variable of any
    host of the run now stops it before any change.
  - node_facts - the new option ``reachability`` tests the network of a node that has not joined, in the same task.
