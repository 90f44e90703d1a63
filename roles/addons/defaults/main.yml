# SPDX-License-Identifier: GPL-3.0-or-later
---
# Nodes cannot find images that were imported from a file by their registry digest.
addons_image_digests: "{{ kubeops_package_source | default('repository') != 'bundle' }}"
addons_force_conflicts: false
addons_timeout: 300
