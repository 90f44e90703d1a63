# SPDX-License-Identifier: GPL-3.0-or-later
# Distribution packages for other roles: a list of package names in __node_prep_packages.
# With __node_prep_optional, the caller finds a failure in __node_prep_installed.msg.
---
- name: Install missing packages
  kubeops.cluster.packages:
    packages: "{{ __node_prep_options.packages }}"
    keys: "{{ __node_prep_options['keys'] }}"
    contents: "{{ __node_prep_options.contents }}"
    proxies: "{{ __node_prep_options.proxies }}"
  vars:
    __node_prep_options: >-
      {{ lookup('kubeops.cluster.module_options', 'create/node_prep.py:requested_packages',
                names=__node_prep_packages) }}
  register: __node_prep_installed
  failed_when: __node_prep_installed is failed and not __node_prep_optional
