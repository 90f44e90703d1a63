# SPDX-License-Identifier: GPL-3.0-or-later
"""The approval of kubelet serving CSRs on a real API server. It has no controller manager, so nothing is signed."""

from __future__ import annotations

import base64
from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH, ApiClient, object_path
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import kubelet_approve, kubelet_names
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.kubelet_serving import GROUP, SIGNER, Wanted
from ansible_collections.kubeops.cluster.plugins.module_utils._modules import kubelet_csr_approve
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.renewal import approver
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import issue
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server
from tests.e2e.cluster import BUNDLE, FULL_ONLY

pytestmark = [FULL_ONLY, pytest.mark.skipif(not (BUNDLE / "manifest.json").is_file(), reason=f"no bundle at {BUNDLE}")]
REQUESTS = object_path("certificatesigningrequests", "", group=kubelet_approve.GROUP)


@pytest.fixture(scope="module")
def api(tmp_path_factory):
    with api_server.running(tmp_path_factory.mktemp("api")) as session:
        client = ApiClient(session.url, str(session.directory / CA), str(session.directory / IDENTITY))
        binding = {
            "metadata": {"name": "nodes"},
            "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "system:node"},
            "subjects": [{"kind": "Group", "name": GROUP}],
        }
        client.create(object_path("clusterrolebindings", "", group="rbac.authorization.k8s.io/v1"), binding)
        yield client


def request_as_kubelet(api, directory, name, *addresses):
    """Register the Node with these addresses, and request a certificate for them."""
    node = {"metadata": {"name": name}, "status": {"addresses": [{"type": "Hostname", "address": name}]}}
    node["status"]["addresses"] += [{"type": "InternalIP", "address": address} for address in addresses]
    api.create(object_path("nodes", ""), node)
    user = issue.Leaf(f"system:node:{name}", (GROUP,))
    authority = [Path(api.ca_file).with_name(file).read_bytes() for file in (CA, "ca.key")]
    key, certificate = issue.issue(user, *authority, clock.now(), api_server.DAY, "ecdsa-p256")
    (directory / name).write_bytes(certificate + key)
    csr = issue.make_csr(key, issue.Leaf(user.common_name, (GROUP,), (name,), addresses, (issue.SERVER,)))
    usages = ["digital signature", "server auth"]
    spec = {"signerName": SIGNER, "usages": usages, "request": base64.b64encode(csr).decode()}
    ApiClient(api.url, api.ca_file, str(directory / name)).create(REQUESTS, {"metadata": {"name": name}, "spec": spec})


def test_a_kubelet_cannot_list_an_address_of_its_own_choice(api):
    kubelet_names.publish(api, [Wanted("known", ("127.0.0.1",), ("alias",))], verify=False, act=True)
    claimed = [Wanted(name, ("127.96.0.1",), ("alias",)) for name in ("known", "moved")]
    assert [node.addresses for node in kubelet_names.trusted(api, claimed, {"known"})] == [
        ("127.0.0.1",),
        ("127.96.0.1",),
    ]
    kubelet_names.forget(api, "known")


def test_only_what_the_inventory_lists_is_approved(api, tmp_path):
    nodes = [Wanted(name, ("127.0.0.1",)) for name in ("good", "greedy", "removed")]
    assert [len(kubelet_names.publish(api, nodes, verify=False, act=True)) for _again in range(2)] == [1, 0]
    kubelet_names.forget(api, "removed")
    for name in ("good", "removed", "late"):
        request_as_kubelet(api, tmp_path, name, "127.0.0.1")
    request_as_kubelet(api, tmp_path, "greedy", "127.0.0.1", "127.96.0.1")

    predicted = kubelet_approve.run(api, nodes[:2], 0, act=False)
    assert [(outcome.approved, bool(outcome.reasons)) for outcome in predicted] == [("good", False), ("", True)]
    assert "left pending greedy of greedy: the inventory does not have 127.96.0.1" in list(approver.approve(api))
    assert api.get(f"{REQUESTS}/good")["status"]["conditions"][0]["type"] == "Approved"
    kubelet_approve.approve(api, "good")  # as another control plane node does at the same time
    assert set(kubelet_approve.pending(api)) == {"greedy", "late", "removed"}

    kubelet_names.publish(api, [Wanted("late", ("127.0.0.1",))], verify=False, act=True)
    assert "approved late of late" in list(approver.approve(api))
    assert set(kubelet_names.read(api)) == {"good", "greedy", "late"}
    assert set(kubelet_approve.unsigned(api)) == {"good", "greedy", "late", "removed"}


def test_verification_is_awaited_until_the_cluster_has_the_flag(api, monkeypatch):
    api.create(object_path("configmaps", "", "kube-system"), {"metadata": {"name": "kubeadm-config"}})
    monkeypatch.setattr(kubelet_csr_approve, "admin", lambda: nullcontext(api))

    def run(*, announce=False, check_mode=False):
        params = {"nodes": [], "extra_names": {}, "timeout": 0, "announce": announce}
        return kubelet_csr_approve.run(SimpleNamespace(params=params, check_mode=check_mode))

    assert run(announce=True, check_mode=True)["plan"][0]["target"] == "kube-apiserver"
    assert not kubelet_names.awaits_verification(api)
    assert [run(announce=True)["changed"] for _again in range(2)] == [True, False]
    kubelet_names.publish(api, [Wanted("late", ("127.0.0.2",))], verify=False, act=True)
    api.create(object_path("nodes", ""), {"metadata": {"name": "localhost"}})
    assert not run()["restarts_due"] and "localhost" in kubelet_approve.unsigned(api)
    api.delete(object_path("nodes", ""))
    assert run()["restarts_due"]
    flag = {"data": {"ClusterConfiguration": "- name: kubelet-certificate-authority"}}
    api.patch(object_path("configmaps", "kubeadm-config", "kube-system"), flag, MERGE_PATCH)
    assert not run()["restarts_due"]
