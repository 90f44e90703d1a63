# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Add-ons from manifests and Helm charts
    description:
      - Installs the add-ons in O(kubeops_extra_addons) in their order, and waits until their pods are ready. Charts need
        C(helm) on the controller.
      - C(metrics-server) serves C(kubectl top) and the HorizontalPodAutoscaler. It verifies kubelets if the
        cluster CA signs their certificates, as in new clusters.
      - C(kube-state-metrics) exports the state of objects to Prometheus. It reads no Secrets or ConfigMaps.
      - C(node-problem-detector) reports problems that the kernel logs, as conditions and events of the node.
      - C(dns-autoscaler) runs one CoreDNS replica for every 16 nodes or 256 cores, and at least two. Its parameters are
        in the ConfigMap C(dns-autoscaler).
      - These four run in the namespace C(kube-system).
      - Downloaded charts are cached in C(~/.cache/kubeops/charts). Helm connects through Ansible's SSH connection, also
        with C(AllowTcpForwarding no). For each chart, it gets a certificate that expires after three times
        O(addons_timeout) plus ten minutes. The key stays on the controller, and is deleted when the step ends.
      - An add-on that is no longer in the list stays in the cluster. To remove it, set its C(state) to C(absent).
    author: kubeops.cluster contributors
    options:
      kubeops_extra_addons:
        type: list
        elements: raw
        description:
          - Names of add-ons, C([metrics-server, dns-autoscaler]). The default is C(kubeops_extra_addons).
          - For a manifest of your own, a mapping of C(name), C(manifest) (an C(https) URL, a path on the controller, or
            C(bundle:NAME)) and C(sha256), which a URL requires. Or a mapping of C(name) and C(objects), a list of
            Kubernetes objects.
          - For a Helm chart, a mapping of C(name), C(namespace), C(chart), C(repository), C(version), C(sha256) and
            C(values). C(docs/addons.md) describes all keys.
      kubeops_bundle:
        type: path
        description: Bundle directory on the controller, for charts, and for manifests named C(bundle:NAME).
      kubeops_image_repository:
        type: str
        description: Registry of the images.
      addons_image_digests:
        type: bool
        description: >-
          Whether images are referenced by digest. By default they are, unless the nodes get their images from a bundle,
          which has no registry digests.
      addons_force_conflicts:
        type: bool
        default: false
        description: Take over fields of the add-ons' objects that something else has set to different values.
      addons_timeout:
        type: int
        default: 300
        description: Seconds to wait for the pods of each add-on.
