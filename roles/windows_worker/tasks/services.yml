# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Register services
  ansible.windows.win_service:
    name: "{{ item }}"
    display_name: "{{ __windows_worker_options.display_name }}"
    path: "{{ __windows_worker_options.path }}"
    dependencies: "{{ __windows_worker_options.dependencies }}"
    start_mode: auto
    username: LocalSystem
    # containerd's own recovery actions.
    failure_actions:
      - {type: restart, delay_ms: 15000}
      - {type: restart, delay_ms: 15000}
      - {type: restart, delay_ms: 15000}
    failure_reset_period_sec: 86400
  vars:
    __windows_worker_options: >-
      {{ lookup('kubeops.cluster.module_options', 'windows/windows_steps.py:service',
                name=item) }}
  loop: "{{ __windows_worker.services }}"

- name: Grant administrators access to the proxy password
  ansible.windows.win_acl:
    path: "{{ item.path }}"
    user: "{{ item.user }}"
    rights: FullControl
    type: allow
  loop: "{{ __windows_worker.readers }}"

- name: Remove all other access to the proxy password
  ansible.windows.win_acl_inheritance:
    path: "{{ item }}"
    state: absent
  loop: "{{ __windows_worker.secrets }}"

- name: Write configuration files
  ansible.windows.win_copy:
    dest: "{{ item }}"
    content: "{{ __windows_worker_options.content | string }}"
  vars:
    __windows_worker_options: >-
      {{ lookup('kubeops.cluster.module_options', 'windows/windows_steps.py:file',
                path=item) }}
  loop: "{{ __windows_worker.files }}"
  diff: false  # they contain registry passwords

- name: Set the proxy environment of containerd
  ansible.windows.win_regedit:
    path: "{{ __windows_worker_options.path }}"
    name: Environment
    data: "{{ __windows_worker_options.data | default(omit) }}"
    type: "{{ __windows_worker_options.type | default(omit) }}"
    state: "{{ __windows_worker_options.state | default(omit) }}"
  vars:
    __windows_worker_options: >-
      {{ lookup('kubeops.cluster.module_options', 'windows/windows_steps.py:environment',
                name=item) }}
  when: __windows_worker_options | length > 0
  loop: "{{ __windows_worker.services }}"
  no_log: true

- name: Schedule containerd log rotation
  ansible.windows.win_powershell:
    script: "{{ __windows_worker_options.script }}"
    parameters: "{{ __windows_worker_options.parameters }}"
    error_action: "{{ __windows_worker_options.error_action }}"
  vars:
    __windows_worker_options: >-
      {{ lookup('kubeops.cluster.module_options', 'windows/windows_steps.py:rotation',
                name=item) }}
  loop: "{{ __windows_worker.tasks }}"

- name: Open ports in the firewall
  ansible.windows.win_powershell:
    script: "{{ __windows_worker_options.script }}"
    parameters: "{{ __windows_worker_options.parameters }}"
    error_action: "{{ __windows_worker_options.error_action }}"
  vars:
    __windows_worker_options: >-
      {{ lookup('kubeops.cluster.module_options', 'windows/windows_steps.py:firewall',
                names=__windows_worker.firewall) }}
  when: __windows_worker.firewall | length > 0

# On a new node, kubeadm writes the kubelet's configuration and starts it.
- name: Start services
  ansible.windows.win_service:
    name: "{{ item }}"
    state: restarted
    force_dependent_services: true
  timeout: 300
  loop: "{{ __windows_worker.services }}"
  when: item != 'kubelet' or ansible_facts.kubeops_node.kubernetes.state == 'complete'
