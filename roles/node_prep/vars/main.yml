# SPDX-License-Identifier: GPL-3.0-or-later
---
# Set by roles that include packages.yml.
__node_prep_packages: []
__node_prep_optional: false
