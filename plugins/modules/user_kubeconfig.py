#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The user_kubeconfig module: the part that calls the API, on a control plane."""

from __future__ import annotations

DOCUMENTATION = r"""
module: user_kubeconfig
short_description: Issue a kubeconfig for a user and bind the user to RBAC roles
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - This is an action plugin. The key is generated on the controller and never leaves it. The first healthy host in the
    C(control_plane) group requests the certificate with a CertificateSigningRequest for the signer
    C(kubernetes.io/kube-apiserver-client).
  - With O(oidc), the kubeconfig holds no credentials; C(kubectl) fetches a token from the identity provider.
  - The kubeconfig is written on the controller with mode 0600. Neither key nor certificate appears in a log or
    a result.
  - A valid kubeconfig is kept. It is replaced if only a third of its lifetime is left, if the groups, server, CA,
    context or namespace have changed, if it is valid for longer than O(lifetime), or if its mode is not 0600.
  - A file that contains anything other than this user's kubeconfig is never replaced or removed.
  - A client certificate cannot be revoked, because Kubernetes does not check revocation lists. Use a short O(lifetime).
    V(absent) removes the file and the bindings that this module created. Permissions from other bindings of the user or
    the groups remain until the certificate expires.
extends_documentation_fragment: kubeops.cluster.attributes.reads
options:
  user:
    description: Name of the user, which is the common name of the certificate, or the name in the provider's token.
    type: str
    required: true
  groups:
    description: Groups of the user, which are the organizations of the certificate.
    type: list
    elements: str
    default: []
  dest:
    description: Path on the controller. Its directory is created if it is missing.
    type: path
    required: true
  state:
    description: V(absent) removes the bindings and the file.
    type: str
    choices: [present, absent]
    default: present
  lifetime:
    description:
      - How long the certificate is valid, for example C(8h) or C(7d); at least 10 minutes. The cluster may issue a
        shorter one (C(--cluster-signing-duration)).
    type: str
    default: 8h
  bindings:
    description:
      - The RBAC roles to bind the user to. A role that does not exist is refused.
      - Bindings that this module created earlier for the user and that are not in the list are removed.
    type: list
    elements: dict
    default: []
    suboptions:
      cluster_role:
        description: A ClusterRole, for instance V(view). With O(bindings[].namespace) it applies only in that
          namespace.
        type: str
      role:
        description: A Role in O(bindings[].namespace).
        type: str
      namespace:
        description: Namespace of the binding. Empty means the whole cluster.
        type: str
      group:
        description: Bind this group instead of the user.
        type: str
  oidc:
    description: Use an OpenID Connect (OIDC) identity provider. The API servers must be configured for it.
    type: dict
    suboptions:
      issuer_url:
        description: Issuer URL of the provider, as configured on the API servers.
        type: str
        required: true
      client_id:
        description: Client ID at the provider. Use a public client with PKCE.
        type: str
        required: true
      extra_scopes:
        description: Scopes besides C(openid), for instance V(groups).
        type: list
        elements: str
        default: []
      command:
        description: Command that runs C(oidc-login get-token).
        type: str
        default: kubectl
  cluster_name:
    description: Name of the cluster in the kubeconfig.
    type: str
    default: kubernetes
  server:
    description: API server URL in the kubeconfig. Empty means the cluster's endpoint.
    type: str
    default: ''
  namespace:
    description: Namespace of the context.
    type: str
    default: ''
  allow_system:
    description:
      - Whether names that start with C(system:) are allowed. The API does not sign certificates for C(system:masters),
        so those are signed directly with the CA key on the control plane node.
    type: bool
    default: false
  csr:
    description: Set by the action plugin. The certificate signing request.
    type: str
    default: ''
"""

EXAMPLES = r"""
- name: Give a developer access for a working day
  kubeops.cluster.user_kubeconfig:
    user: jane
    groups: [developers]
    lifetime: 8h
    dest: ~/kubeconfigs/jane.conf
    bindings:
      - cluster_role: edit
        namespace: shop
  run_once: true

- name: Use an identity provider, which can revoke access
  kubeops.cluster.user_kubeconfig:
    user: jane@example.com
    dest: ~/kubeconfigs/jane.conf
    oidc:
      issuer_url: https://login.example.com
      client_id: kubernetes
      extra_scopes: [groups]
  run_once: true
"""

RETURN = r"""
dest:
  description: Path on the controller.
  returned: success
  type: str
plan:
  description: The steps, each with its reason. Empty if nothing needs to change.
  returned: success
  type: list
  elements: dict
  sample: [{"action": "issue", "target": "/home/ops/kubeconfigs/jane.conf", "reason": "the kubeconfig does not exist"}]
not_after:
  description: When the certificate expires, ISO 8601; empty without one.
  returned: success
  type: str
  sample: "2026-11-21T23:11:41+00:00"
control_plane:
  description: The control plane node that was used.
  returned: success
  type: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock, files, paths
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import Plan
from ..module_utils._kube import api, kubeconfig
from ..module_utils._kubeadm import stored_configuration
from ..module_utils._pki import certificate_files, issue
from ..module_utils._pki.access import argspec, cluster, model


def main() -> None:
    """Parse options and run."""
    run_module(AnsibleModule(argument_spec=argspec.OPTIONS, supports_check_mode=True), ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Sign the CSR if there is one, and reconcile the bindings; the action plugin does the rest."""
    params = module.params
    person = model.Person(params["user"], tuple(params["groups"]))
    model.require_ordinary(person, params["allow_system"])
    span = model.lifetime(params["lifetime"])
    wanted = [] if params["state"] == "absent" else model.bindings(person, params["bindings"])
    with api.admin() as client:
        client.require_healthy()
        steps = cluster.missing(client, wanted) + cluster.unwanted(client, person, wanted)
        if not module.check_mode:
            cluster.bind(client, steps)
        certificate = _sign(client, params["csr"], person, span) if params["csr"] and not module.check_mode else ""
        endpoint = stored_configuration.endpoint(client)
    return {
        **Plan(tuple(steps)).as_result(),
        "certificate": certificate,
        "ca": files.read_text(paths.CA_CERT) or "",
        "server": params["server"] or kubeconfig.outside_server(f"https://{endpoint}", client.url),
    }


def _sign(client: api.ApiClient, csr: str, person: model.Person, span: Any) -> str:
    """The API rejects every CSR for system:masters, so sign those directly with the CA key."""
    if not person.masters:
        return cluster.sign(client, csr, span)
    authority = certificate_files.read_authority(paths.CA_CERT, paths.CA_KEY)
    leaf = issue.Leaf(person.user, person.groups)
    return issue.sign(csr.encode(), leaf, authority.cert, authority.key, clock.now(), span).decode("ascii")


if __name__ == "__main__":
    main()
