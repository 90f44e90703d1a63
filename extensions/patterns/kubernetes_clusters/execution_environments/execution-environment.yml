# SPDX-License-Identifier: GPL-3.0-or-later
# An image for jobs, with this collection and what it needs on the controller (docs/controller.md):
#
#   ansible-galaxy collection build --force --output-path .build/artifact
#   ansible-builder build -f extensions/patterns/kubernetes_clusters/execution_environments/execution-environment.yml -t IMAGE
---
version: 3
images:
  base_image:
    name: quay.io/centos/centos:stream9
dependencies:
  python_interpreter:
    package_system: python3.12
    python_path: /usr/bin/python3.12
  ansible_core:
    package_pip: ansible-core==2.21.*
  ansible_runner:
    package_pip: ansible-runner
  galaxy:
    collections: [ansible.windows]
  python: [jmespath, pypsrp<1.0, pywinrm]
  system: [openssh-clients, openssl, skopeo, zstd]
additional_build_files:
  - src: ../../../../.build/artifact/kubeops-cluster-*.tar.gz
    dest: collection
additional_build_steps:
  append_base:
    - COPY _build/collection /tmp/collection
    - RUN ansible-galaxy collection install --collections-path /usr/share/ansible/collections /tmp/collection/*.tar.gz
    # CentOS Stream has no packages of helm, age, cosign and kubectl.
    - >-
      RUN cd /tmp && archive=helm-v4.2.0-linux-$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/').tar.gz
      && curl --fail --silent --show-error --remote-name-all https://get.helm.sh/$archive https://get.helm.sh/$archive.sha256sum
      && sha256sum --check $archive.sha256sum
      && tar --extract --file $archive --directory /usr/local/bin --strip-components 1 --wildcards '*/helm'
      && rm $archive $archive.sha256sum
    - >-
      RUN cd /tmp && archive=age-v1.2.1-linux-$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/').tar.gz
      && curl --fail --silent --show-error --location --remote-name https://github.com/FiloSottile/age/releases/download/v1.2.1/$archive
      && printf '%s  %s\n'
      7df45a6cc87d4da11cc03a539a7470c15b1041ab2b396af088fe9990f7c79d50 age-v1.2.1-linux-amd64.tar.gz
      57fd79a7ece5fe501f351b9dd51a82fbee1ea8db65a8839db17f5c080245e99f age-v1.2.1-linux-arm64.tar.gz
      | sha256sum --check --ignore-missing
      && tar --extract --file $archive --directory /usr/local/bin --strip-components 1 --wildcards '*/age'
      && rm $archive
  append_final:
    - COPY --from=ghcr.io/sigstore/cosign/cosign:v3.0.4 /ko-app/cosign /usr/local/bin/cosign
    - COPY --from=registry.k8s.io/kubectl:v1.36.3 /bin/kubectl /usr/local/bin/kubectl
options:
  package_manager_path: /usr/bin/dnf
