# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - Add-ons - new recipes install cert-manager, and replace ingress-nginx with Traefik. The example
    ``inventory/application`` goes from bare machines to an application with PostgreSQL and HTTPS.
  - install_addons - ``values`` can be the text of a values file. One run prints the missing checksums of all charts.
  - Pod network - new clusters with Cilium get 1.20.2, for Linux 7.2, and ``hostPort`` is enabled beside kube-proxy.
bugfixes:
  - Add-ons - ``create_cluster`` applies added, changed and removed kubeadm patches for CoreDNS and kube-proxy. The
    MetalLB recipe also announces addresses from control plane nodes.
  - install_addons - refuses unknown keys in a manifest's entry, and an unquoted time in the inventory. A time such as
    ``22:00`` in a manifest stays a string, and values files are read as Helm reads them.
  - DNS - names can have underscores, and a Corefile can have blocks on one line. A change after which a name would not
    resolve is refused.
  - Pod network - a changed ``kubeops_cni`` no longer installs a second pod network by accident. To migrate, add
    ``network.second`` to ``preflight_ignore``.
  - move_endpoint - refuses to remove an endpoint that Cilium still uses.
