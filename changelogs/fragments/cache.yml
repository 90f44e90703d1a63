# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Playbooks need less processor time on the controller. They cache the collection's compiled code and packed modules
    in ``~/.ansible/kubeops_cache``; ``KUBEOPS_NO_CACHE=1`` turns that off.
