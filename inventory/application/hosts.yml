# SPDX-License-Identifier: GPL-3.0-or-later
# From bare machines to an application at an HTTPS address. The guide is docs/application.md.
---
all:
  children:
    control_plane:
      hosts:
        cp1:
          ansible_host: 192.0.2.11
        cp2:
          ansible_host: 192.0.2.12
        cp3:
          ansible_host: 192.0.2.13
    workers:
      hosts:
        w1:
          ansible_host: 192.0.2.21
        w2:
          ansible_host: 192.0.2.22
