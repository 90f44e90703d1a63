#!/usr/bin/python
# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later

"""The kubeadm_token module: creates and revokes one node's join credentials on a healthy control plane."""

from __future__ import annotations

DOCUMENTATION = r"""
module: kubeadm_token
short_description: Create and revoke a short-lived bootstrap token for joining a node
version_added: 1.0.0
author: kubeops.cluster contributors (@kubeops)
description:
  - Runs on a healthy control plane node. M(kubeops.cluster.kubeadm_join) calls it automatically; call it yourself for
    machines that are joined by other means.
  - Creates a bootstrap token with the value given and, with O(certificate_key), uploads the control plane certificates
    encrypted with that key.
  - Checks etcd quorum before a control plane node may join, and before an etcd member is removed.
  - O(state=present) removes nothing. It only checks whether the node may be removed from the cluster (O(forget)). The
    removal is a separate call, after the node was stopped.
extends_documentation_fragment:
  - kubeops.cluster.attributes.reads
  - kubeops.cluster.kubeadm.node
options:
  state:
    description: V(present) creates the credentials, V(forgotten) removes what O(forget) selects from the cluster, and
      V(absent) revokes the credentials.
    type: str
    choices: [present, forgotten, absent]
    default: present
  token:
    description: Bootstrap token. Six and sixteen characters of a-z0-9 with a dot between.
    type: str
    required: true
  certificate_key:
    description: 32 bytes in hexadecimal. Empty for a worker.
    type: str
    default: ''
  minutes:
    description: Lifetime of the token in minutes.
    type: int
    default: 15
  forget:
    description:
      - What to remove from the cluster before the node joins. V(readiness) only marks the Node as not Ready, because
        kubeadm refuses to join under the name of a Ready node. V(node) removes its Node object, V(member) its etcd
        member too. O(state=present) refuses if that member may not be removed now.
    type: str
    choices: [nothing, readiness, node, member]
    default: nothing
  programs:
    description:
      - Versions of C(kubelet) and C(kubeadm) on the node. O(state=present) refuses a newer minor than the API server's,
        by U(https://kubernetes.io/releases/version-skew-policy/).
    type: dict
    default: {}
  encryption_file:
    description: C(EncryptionConfiguration) to hand to a joining control plane. Empty means none.
    type: path
    default: ''
  after:
    description:
      - Control planes that are joining and come first, each with C(name) and C(address).
      - O(state=present) waits a few seconds until each is a voting etcd member. If one is not, it creates nothing and
        returns RV(waits_for).
    type: list
    elements: dict
    default: []
  certificates_owner:
    description:
      - The RV(certificates_owner) that O(state=present) returned. With it, O(state=absent) keeps certificates that were
        uploaded for another node in the meantime.
    type: str
    default: ''
attributes:
  check_mode:
    details: Reports what the cluster knows of the node; grants, removes and revokes nothing.
"""

EXAMPLES = r"""
- name: Revoke a token
  kubeops.cluster.kubeadm_token:
    state: absent
    token: "{{ lookup('ansible.builtin.file', 'token') }}"
    node:
      name: w1
      ip: 192.0.2.11
  delegate_to: cp1
"""

RETURN = r"""
endpoint:
  description: The endpoint to join, as C(host:port).
  returned: when granted
  type: str
ca_cert_hashes:
  description: Hashes of the CA public keys, which the node pins.
  returned: when granted
  type: list
  elements: str
ca_certificate:
  description: The CA certificate if anonymous clients cannot read the ConfigMap C(cluster-info), and otherwise empty.
  returned: when granted
  type: str
files:
  description:
    - Contents of additional files that this control plane's components read, by path, such as audit policies.
    - The manifest of a static kube-vip is among them.
    - A path that ends with C(/) is a directory. The content is V(null) if the file cannot be copied.
  returned: when granted to a control plane
  type: dict
certificates_dir:
  description: The cluster's C(certificatesDir).
  returned: when granted
  type: str
  version_added: 1.1.0
proxy_variables:
  description: Names of the proxy variables that this control plane has inherited from its login session.
  returned: when granted
  type: list
  elements: str
  version_added: 1.2.0
certificates_owner:
  description: Name of the Secret that limits the lifetime of the uploaded certificates. Empty for a worker.
  returned: when granted
  type: str
waits_for:
  description: The nodes in O(after) that are not voting etcd members yet.
  returned: when there are any
  type: list
  elements: str
known:
  description: What the cluster knew of the node, C(node), C(etcd_member) and C(etcd_voter), all bool.
  returned: when O(state=present)
  type: dict
forgotten:
  description: What was removed from the cluster.
  returned: when O(state=forgotten)
  type: list
  elements: str
"""

from typing import Any

from ansible.module_utils.basic import AnsibleModule

from ..module_utils._core import clock, files, paths, session_proxy
from ..module_utils._core.module_call import run_module
from ..module_utils._core.plan import refuse
from ..module_utils._core.runner import Runner
from ..module_utils._kube import api
from ..module_utils._kubeadm import argspec, revocation

# A revocation needs a quarter of the code, and every join waits for it.
# ruff: noqa: PLC0415


def main() -> None:
    """Parse options and run."""
    module = AnsibleModule(
        argument_spec={
            "state": {"type": "str", "choices": ["present", "forgotten", "absent"], "default": "present"},
            "token": {"type": "str", "required": True, "no_log": True},
            "certificate_key": {"type": "str", "default": "", "no_log": True},
            "minutes": {"type": "int", "default": 15},
            "node": {"type": "dict", "required": True, "options": argspec.NODE},
            "forget": {"type": "str", "choices": ["nothing", "readiness", "node", "member"], "default": "nothing"},
            "programs": {"type": "dict", "default": {}},
            "encryption_file": {"type": "path", "default": ""},
            "after": {"type": "list", "elements": "dict", "default": []},
            "certificates_owner": {"type": "str", "default": ""},
        },
        supports_check_mode=True,
    )
    run_module(module, ensure)


def ensure(module: AnsibleModule) -> dict[str, Any]:
    """Grant, forget or revoke with this control plane's admin.conf."""
    with api.admin() as client:
        client.require_healthy()
        if module.params["state"] == "present":
            return _grant(module, client)
        if module.check_mode:
            return {"changed": False}
        if module.params["state"] == "forgotten":
            return _forget(module, client)
        token_id = module.params["token"].partition(".")[0]
        uploaded, owner = bool(module.params["certificate_key"]), module.params["certificates_owner"]
        return {"changed": revocation.revoke(client, token_id, uploaded, owner)}


def _grant(module: AnsibleModule, client: api.ApiClient) -> dict[str, Any]:
    from ..module_utils._kubeadm import (
        anonymous_access,
        cluster_configuration,
        component_files,
        credentials,
        encryption,
        own_etcd,
        plan,
        stored_configuration,
    )
    from ..module_utils._network.load_balancer import kube_vip_copy

    params, node = module.params, argspec.node(module.params["node"])
    control_plane, version = bool(params["certificate_key"]), credentials.version(client)
    refuse(plan.refuse_newer(params["programs"], version))
    if control_plane:
        encryption.require_inherited(own_etcd.api_server(), stored_configuration.read(client))
    etcd = own_etcd.local_etcd()
    before = {str(other.get("name")): str(other.get("address")) for other in params["after"]}
    waits_for = own_etcd.await_votes(etcd, before)
    if waits_for:
        return {"changed": False, "waits_for": waits_for}
    removes = params["forget"] == "member"
    overlaps = bool(before) and not removes
    members = own_etcd.members_for_a_join(etcd, overlaps=overlaps) if etcd and (control_plane or removes) else []
    known = credentials.known(client, members, node.name, node.address)
    if removes:
        members = own_etcd.members_without(members, node.name, node.address)
    if etcd and control_plane:
        own_etcd.require_room(members, node.name, node.address)
    asked = {"known": known, "server_version": version}
    if module.check_mode:
        return {"changed": False, **asked}
    needed = component_files.read(component_files.components()) if control_plane else {}
    if control_plane:
        advertised = own_etcd.api_server().argument("advertise-address")
        needed.update(kube_vip_copy.read(Runner(module), advertised, node.name, node.address))
    authority = files.read_text(paths.CA_CERT) if anonymous_access.is_denied(client) else ""
    owner = credentials.upload_certificates(Runner(module), client, params["certificate_key"]) if control_plane else ""
    credentials.grant_token(client, params["token"], credentials.expiry(clock.now(), params["minutes"]))
    credentials.await_signature(client, params["token"])
    return {
        "changed": True,
        **asked,
        "certificates_owner": owner,
        "endpoint": stored_configuration.endpoint(client),
        "ca_cert_hashes": credentials.hashes(),
        "ca_certificate": authority,
        "encryption_config": files.read_text(params["encryption_file"]) if params["encryption_file"] else None,
        "files": needed,
        "proxy_variables": sorted(session_proxy.inherited()) if control_plane else [],
        "certificates_dir": cluster_configuration.certificates_dir(stored_configuration.read(client)),
    }


def _forget(module: AnsibleModule, client: api.ApiClient) -> dict[str, Any]:
    from ..module_utils._kubeadm import credentials, own_etcd

    node, what = argspec.node(module.params["node"]), module.params["forget"]
    forgotten = credentials.forget_as_asked(client, own_etcd.local_etcd(), node, what)
    return {"changed": bool(forgotten), "forgotten": forgotten}


if __name__ == "__main__":
    main()
