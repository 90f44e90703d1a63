# SPDX-License-Identifier: GPL-3.0-or-later
---
namespace: kubeops
name: cluster
version: 1.3.0
readme: README.md
authors:
  - kubeops.cluster contributors
description: The whole life of kubeadm clusters - create, scale, upgrade, back up, restore and remove highly available Kubernetes.
license:
  - GPL-3.0-or-later
tags:
  - kubernetes
  - kubeadm
  - etcd
  - infrastructure
  - linux
dependencies: {}
repository: ""  # the collection has no public repository
build_ignore:
  - .ansible
  - .build
  - .ci
  - .config
  - .git
  - .github
  - .gitignore
  - .hypothesis
  - .mypy_cache
  - .pytest_cache
  - .python-version
  - .ruff_cache
  - .yamllint
  - .ansible-lint
  - "*.tar.gz"
  - "*.pyc"
  - __pycache__
  - changelogs/.plugin-cache.yaml
  - changelogs/config.yaml
  - changelogs/fragments
  - collections
  - context
  - CONTRIBUTING.md
  - Makefile
  - ansible.cfg
  - conftest.py
  - molecule
  - pyproject.toml
  - requirements
  - tests
  - tools
