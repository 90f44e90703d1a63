# SPDX-License-Identifier: GPL-3.0-or-later
---
argument_specs:
  main:
    short_description: Issue a kubeconfig for a user
    description:
      - Writes a kubeconfig on the controller and binds the user to RBAC roles. The kubeconfig has a client certificate
        signed by the cluster, or uses an OIDC identity provider.
      - "A client certificate cannot be revoked. Keep lifetimes short."
    author: kubeops.cluster contributors
    options:
      issue_kubeconfig_user:
        type: str
        default: ""
        description: >-
          Name of the user. Required.
      issue_kubeconfig_groups:
        type: list
        elements: str
        default: []
        description: >-
          Groups of the user.
      issue_kubeconfig_dest:
        type: str
        default: "{{ lookup('ansible.builtin.env', 'HOME') }}/kubeconfigs/{{ issue_kubeconfig_user }}.conf"
        description: >-
          File on the controller, mode 0600.
      issue_kubeconfig_state:
        type: str
        choices: [present, absent]
        default: present
        description: >-
          C(absent) removes the file and the bindings that this role created for the user.
      issue_kubeconfig_lifetime:
        type: str
        default: 8h
        description: >-
          How long the certificate is valid, C(10m) or more.
      issue_kubeconfig_bindings:
        type: list
        elements: dict
        default: []
        description: >-
          RBAC bindings, each with C(cluster_role) or C(role), C(namespace) and C(group), as in the user_kubeconfig
          module. Bindings that this role created earlier for the user and that are no longer in the list are removed.
      issue_kubeconfig_oidc:
        type: dict
        default: {}
        description: >-
          Use an OIDC identity provider instead of a certificate. The keys are C(issuer_url), C(client_id),
          C(extra_scopes) and C(command).
      issue_kubeconfig_namespace:
        type: str
        default: ""
        description: >-
          Namespace of the context.
      issue_kubeconfig_server:
        type: str
        default: ""
        description: >-
          API server URL. Empty means the cluster's endpoint, or one control plane node if that is a loopback address.
      kubeops_cluster_name:
        type: str
        description: >-
          Name of the cluster in the kubeconfig.
      issue_kubeconfig_allow_system:
        type: bool
        default: false
        description: >-
          Whether to allow names that Kubernetes reserves, such as C(system:masters).
