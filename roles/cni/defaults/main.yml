# SPDX-License-Identifier: GPL-3.0-or-later
---
cni_manifest: ""
cni_manifest_sha256: ""
cni_policy_image: docker.io/cloudnativelabs/kube-router:v2.12.1
cni_force_conflicts: false
cni_bridge_mtu: 0
cni_service_timeout: 60
