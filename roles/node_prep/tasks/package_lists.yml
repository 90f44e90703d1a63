# SPDX-License-Identifier: GPL-3.0-or-later
# For every role that uses the package manager itself.
---
- name: Renew signing keys and read package lists
  kubeops.cluster.package_lists:
    keys: "{{ __node_prep_options['keys'] }}"
    contents: "{{ __node_prep_options.contents }}"
    proxies: "{{ __node_prep_options.proxies }}"
  vars:
    __node_prep_options: "{{ lookup('kubeops.cluster.module_options', 'create/repositories.py:access') }}"
