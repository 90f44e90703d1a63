# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - New add-on recipes install cert-manager, and replace ingress-nginx with Traefik. The warning ``gate.ingress_nginx``
    links to the migration steps.
