# SPDX-License-Identifier: GPL-3.0-or-later
---
galaxy_info:
  author: kubeops.cluster contributors
  description: Drain, change and uncordon nodes batch by batch, for upgrades, patches and migrations
  license: GPL-3.0-or-later
  min_ansible_version: "2.16"
  platforms:
    - name: Debian
      versions: [bookworm, trixie]
    - name: Ubuntu
      versions: [jammy, noble]
    - name: EL
      versions: ["9", "10"]
dependencies: []
