# SPDX-License-Identifier: GPL-3.0-or-later
# site.py adds the paths, the navigation, and a last entry to the last list.
---
site_name: kubeops.cluster
use_directory_urls: false
strict: true
validation:
  anchors: warn
theme:
  font: false  # the site loads nothing from other servers
  features: [content.code.copy, navigation.footer, navigation.prune, navigation.tabs, search.highlight]
extra_css: [site.css]
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - sane_lists
