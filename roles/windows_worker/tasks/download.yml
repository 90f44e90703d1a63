# SPDX-License-Identifier: GPL-3.0-or-later
# __windows_worker_wanted has the names of the binaries and archives.
---
- name: Read the published checksums
  ansible.windows.win_uri:
    url: "{{ __windows_worker_options.url }}"
    return_content: true
    use_proxy: "{{ __windows_worker_options.use_proxy | default(omit) }}"
    proxy_url: "{{ __windows_worker_options.proxy_url | default(omit) }}"
    proxy_username: "{{ __windows_worker_options.proxy_username | default(omit) }}"
    proxy_password: "{{ __windows_worker_options.proxy_password | default(omit) }}"
  vars:
    __windows_worker_options: >-
      {{ lookup('kubeops.cluster.module_options', 'windows/windows_steps.py:digest',
                name=item) }}
  when: __windows_worker_options | length > 0
  loop: "{{ __windows_worker_wanted }}"
  register: __windows_worker_digests

- name: Download the files
  ansible.windows.win_get_url:
    url: "{{ __windows_worker_options.url }}"
    dest: "{{ __windows_worker_options.dest }}"
    checksum: "{{ __windows_worker_options.checksum }}"
    checksum_algorithm: sha256
    force: false
    url_timeout: 1800
    use_proxy: "{{ __windows_worker_options.use_proxy | default(omit) }}"
    proxy_url: "{{ __windows_worker_options.proxy_url | default(omit) }}"
    proxy_username: "{{ __windows_worker_options.proxy_username | default(omit) }}"
    proxy_password: "{{ __windows_worker_options.proxy_password | default(omit) }}"
  vars:
    __windows_worker_options: >-
      {{ lookup('kubeops.cluster.module_options', 'windows/windows_steps.py:download',
                name=item, digests=__windows_worker_digests.results) }}
  when: __windows_worker_options | length > 0
  loop: "{{ __windows_worker_wanted }}"

- name: Copy the files from the bundle
  ansible.windows.win_copy:
    src: "{{ __windows_worker_options.src }}"
    dest: "{{ __windows_worker_options.dest }}"
    remote_src: "{{ __windows_worker_options.remote_src }}"
  vars:
    __windows_worker_options: >-
      {{ lookup('kubeops.cluster.module_options', 'windows/windows_steps.py:bundled',
                name=item) }}
  when: __windows_worker_options | length > 0
  loop: "{{ __windows_worker_wanted }}"
