# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - >-
    Kubespray - ``take_over_cluster`` removes nodelocaldns from the nodes' nameservers, and keeps it from forwarding to
    itself after a reboot. ``create_cluster`` deletes it when no pod or node uses it, also after an earlier take-over.
  - >-
    Kubespray - Calico 3.32 or later loses Kubespray's ``FELIX_NFTABLESMODE=Disabled``, and then follows kube-proxy's
    mode. A change of kube-proxy to nftables is refused while Kubespray's Calico would keep using iptables.
