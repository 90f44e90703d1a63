# SPDX-License-Identifier: GPL-3.0-or-later
"""What is left to do for a node's new address, for every place where a run may have been killed."""

from __future__ import annotations

from dataclasses import replace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.node_address import plan
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.node_address.plan import Node

OLD, NEW, ENDPOINT = "192.0.2.11", "192.0.2.61", "192.0.2.100:8443"
FLAGS = 'KUBELET_KUBEADM_ARGS="--node-ip={} --v=2"\n'
ETCD = """metadata:
  annotations:
    kubeadm.kubernetes.io/etcd.advertise-client-urls: https://{0}:2379
spec:
  containers:
  - command:
    - etcd
    - --advertise-client-urls=https://{0}:2379
    - --initial-advertise-peer-urls=https://{0}:2380
    - --initial-cluster=cp1=https://{0}:2380,cp2=https://192.0.2.112:2380
    - --listen-client-urls=https://127.0.0.1:2379,https://{0}:2379
"""
API_SERVER = """    - --advertise-address={0}
    - --etcd-servers=https://127.0.0.1:2379
        host: {0}
"""


def control_plane(address: str = OLD, **given: object) -> Node:
    """One that has this address everywhere, and both on its machine."""
    made = Node(
        present=frozenset({OLD, NEW}),
        registered=(address,),
        kubelet_flags=FLAGS.format(address),
        manifests={"etcd": ETCD.format(address), "kube-apiserver": API_SERVER.format(address)},
        servers={"scheduler": f"https://{address}:6443", "kubelet": f"https://{address}:6443"},
        certificates=dict.fromkeys(("apiserver", "etcd/server", "etcd/peer"), (OLD, *{address} - {OLD})),
        peer_urls=(f"https://{address}:2380",),
    )
    return replace(made, **given)  # type: ignore[arg-type]


BEGINS, DONE = control_plane(), control_plane(NEW)
CERTIFICATES = ["apiserver.crt", "server.crt", "peer.crt"]
MEMBER = ["192.0.2.61:2380"]
PODS = ["etcd.yaml", "kube-apiserver.yaml"]
KUBECONFIGS = ["scheduler.conf", "kubelet.conf"]
KUBELET = ["kubeadm-flags.env"]


@pytest.mark.parametrize(
    ("seen", "targets"),
    [
        pytest.param(BEGINS, [*CERTIFICATES, *MEMBER, *PODS, *KUBECONFIGS, *KUBELET], id="begins"),
        pytest.param(
            replace(BEGINS, certificates=DONE.certificates),
            [*MEMBER, *PODS, *KUBECONFIGS, *KUBELET],
            id="killed after the certificates",
        ),
        pytest.param(
            replace(BEGINS, certificates=DONE.certificates, peer_urls=DONE.peer_urls),
            [*PODS, *KUBECONFIGS, *KUBELET],
            id="killed after the members were told",
        ),
        pytest.param(
            replace(DONE, manifests={**DONE.manifests, "kube-apiserver": API_SERVER.format(OLD)}),
            ["kube-apiserver.yaml"],
            id="killed before the API server",
        ),
        pytest.param(replace(DONE, servers=BEGINS.servers), KUBECONFIGS, id="killed before the kubeconfigs"),
        pytest.param(replace(DONE, kubelet_flags=BEGINS.kubelet_flags), KUBELET, id="killed before the kubelet"),
        pytest.param(replace(DONE, registered=(OLD,)), KUBELET, id="killed before the kubelet restarted"),
        pytest.param(DONE, [], id="done"),
        pytest.param(
            replace(BEGINS, present=frozenset({NEW}), registered=(), peer_urls=None),
            [*CERTIFICATES, *PODS, *MEMBER, *KUBECONFIGS, *KUBELET],
            id="the old address is gone, and with it the only member of etcd",
        ),
        pytest.param(replace(DONE, peer_urls=(f"https://{OLD}:2380",)), MEMBER, id="... which can be told now"),
        pytest.param(
            Node(frozenset({NEW}), (OLD,), flannel=OLD, kubelet_flags=FLAGS.format(OLD)),
            [*KUBELET, "flannel"],
            id="worker",
        ),
        pytest.param(
            Node(frozenset({OLD, NEW}), (NEW,), flannel=OLD, kubelet_flags=FLAGS.format(NEW)), [], id="worker with both"
        ),
        pytest.param(replace(DONE, cilium=[OLD]), ["cilium"], id="Cilium, while the machine has both"),
        pytest.param(replace(DONE, cilium=[NEW, "fd00::1"]), [], id="Cilium has it, and one of another family"),
        pytest.param(
            replace(BEGINS, present=frozenset({NEW}), cilium_server=OLD),
            [*CERTIFICATES, *MEMBER, *PODS, *KUBECONFIGS, *KUBELET],
            id="Cilium uses an address that is gone already",
        ),
    ],
)
def test_steps(seen: Node, targets: list[str]) -> None:
    planned = plan.plan([NEW], ENDPOINT, seen)
    assert not planned.refusals
    assert [step.target.rpartition("/")[2] for step in planned.steps] == targets


@pytest.mark.parametrize(
    ("address", "endpoint", "seen", "rule"),
    [
        pytest.param("192.0.2.62", ENDPOINT, BEGINS, "node.address", id="machine without it"),
        pytest.param(NEW, f"{OLD}:6443", BEGINS, "node.endpoint", id="clients use the old one"),
        pytest.param(NEW, "", BEGINS, "node.endpoint", id="no endpoint but the old one"),
        pytest.param(NEW, ENDPOINT, replace(BEGINS, cilium_server=OLD), "node.cilium", id="Cilium uses the old one"),
        pytest.param("fd00::1", ENDPOINT, control_plane(present={"fd00::1"}), "node.family", id="another family"),
        pytest.param(NEW, ENDPOINT, replace(BEGINS, unsigned=("apiserver",)), "node.certificate", id="CA elsewhere"),
    ],
)
def test_refusals(address: str, endpoint: str, seen: Node, rule: str) -> None:
    planned = plan.plan([address], endpoint, seen)
    assert (planned.refusals[0].rule, planned.steps) == (rule, ())


def test_kubeconfigs_that_name_another_place_stay() -> None:
    """An endpoint that is being left, too."""
    servers = {
        "kubelet": f"https://{ENDPOINT}",
        "scheduler": "https://192.0.2.99:8443",
        "other": "https://127.0.0.1:6443",
    }
    assert not plan.plan([NEW], ENDPOINT, replace(DONE, servers=servers)).steps


@pytest.mark.parametrize(
    ("old", "new", "text", "after"),
    [
        (OLD, NEW, ETCD.format(OLD), ETCD.format(NEW)),
        ("192.0.2.1", "192.0.2.7", "https://192.0.2.1:2380,https://192.0.2.11:2380", "https://192.0.2.7:2380,https://192.0.2.11:2380"),
        ("fd00::1", "fd00::7", "https://[fd00::1]:2380,https://[fd00::11]:2380", "https://[fd00::7]:2380,https://[fd00::11]:2380"),
        (OLD, NEW, f"- --etcd-servers=https://{OLD}:2379\n", f"- --etcd-servers=https://{OLD}:2379\n"),
    ],
)  # fmt: skip
def test_only_this_address_is_replaced(old: str, new: str, text: str, after: str) -> None:
    assert plan.moved(text, old, new) == after


@pytest.mark.parametrize(
    ("flags", "after"),
    [
        (FLAGS.format(OLD), FLAGS.format(f"{NEW},fd00::7")),
        ('KUBELET_KUBEADM_ARGS="--v=2"\n', f'KUBELET_KUBEADM_ARGS="--v=2 --node-ip={NEW},fd00::7"\n'),
        ('KUBELET_KUBEADM_ARGS=""\n', f'KUBELET_KUBEADM_ARGS="--node-ip={NEW},fd00::7"\n'),
    ],
)
def test_kubelet_flags(flags: str, after: str) -> None:
    assert plan.with_node_ip(flags, [NEW, "fd00::7"]) == after
