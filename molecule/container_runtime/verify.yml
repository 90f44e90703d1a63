# SPDX-License-Identifier: GPL-3.0-or-later
---
- name: Verify
  hosts: control_plane:workers
  gather_facts: false
  tasks:
    - name: Ask containerd for the configuration that it runs with
      ansible.builtin.command:
        argv: [containerd, config, dump]
      register: config
      changed_when: false

    - name: The sandbox image is the one that kubeadm lists
      ansible.builtin.assert:
        that: config.stdout | regex_findall('registry.k8s.io/pause:([0-9.]+)') | unique | list == [pause[minor | string]]
      vars:
        minor: "{{ kubeops_version.split('.')[:2] | join('.') }}"
        # PauseVersion in cmd/kubeadm/app/constants/constants.go
        pause: {"1.33": "3.10", "1.34": "3.10.1", "1.35": "3.10.1", "1.36": "3.10.2"}

    - name: The runtime answers
      ansible.builtin.command:
        argv: [ctr, version]
      changed_when: false
