# SPDX-License-Identifier: GPL-3.0-or-later
"""Decisions about Kubespray's kubelet."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._host.systemd import environment
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.node_address.plan import with_node_ip
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.take_over import kubelet

ENVIRONMENT = """\
KUBELET_ADDRESS="--node-ip=192.0.2.1,2001:db8::1"
KUBELET_ARGS="--config=/etc/kubernetes/kubelet-config.yaml \\
--kubeconfig=/etc/kubernetes/kubelet.conf \\
 --root-dir /data/kubelet"
KUBELET_CLOUDPROVIDER=""
PATH=/usr/local/bin:/usr/bin
"""
KUBEADMS = ["--container-runtime-endpoint=unix:///a", "--pod-infra-container-image=pause", "--node-ip=192.0.2.9"]
UNIT = "[Unit]\nWants=containerd.service\n[Service]\nExecStart=/usr/local/bin/kubelet \\\n\t$A\nRestart=always\n"


@pytest.mark.parametrize(("address", "bound"), [("192.0.2.1", " --address=192.0.2.1"), ("::", ""), ("", "")])
def test_the_flags_file_has_kubesprays_flags_and_stays_the_same(address: str, bound: str) -> None:
    flags = environment.flags_in(ENVIRONMENT)
    text = kubelet.flags_file(flags, KUBEADMS, address)
    own = "--node-ip=192.0.2.1,2001:db8::1 --root-dir=/data/kubelet"
    assert text == f'KUBELET_KUBEADM_ARGS="{KUBEADMS[0]} {own}{bound}"\n'
    assert kubelet.flags_file(flags, environment.flags_in(text), address) == text


@pytest.mark.parametrize(("old", "new"), [("192.0.2.1", "192.0.2.7"), ("192.0.2.11", "192.0.2.11")])
def test_a_kubelet_that_listens_on_its_nodes_address_follows_a_new_one(old: str, new: str) -> None:
    flags = f'KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.1 --address={old}"'
    assert with_node_ip(flags, ["192.0.2.7"]) == f'KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.7 --address={new}"\n'


@pytest.mark.parametrize(
    ("more", "flags", "rules"),
    [
        ("", ["--v=2"], []),
        ("IPAddressDeny=any\nIPAddressAllow=localhost\nWants=rpc-statd.service\n", [], []),
        ("ExecStartPre=/bin/mkdir -p /sys/fs/cgroup/cpuset/kube.slice\n", [], []),
        ("ExecStartPre=/bin/mkdir -p /sys/fs/cgroup/cpuset/other.slice\n", [], ["take_over.kubelet_unit"]),
        ("ExecStartPre=/opt/prepare\n", [], ["take_over.kubelet_unit"]),
        ("", ["--node-labels='a=b'"], ["take_over.kubelet_flags"]),
    ],
)
def test_kubelet_refusals(more: str, flags: list[str], rules: list[str]) -> None:
    assert [one.rule for one in kubelet.kubelet_refusals(UNIT + more, flags, ["/kube.slice"])] == rules


@pytest.mark.parametrize(
    ("more", "kept", "filters"),
    [
        ("", [], False),
        ("Wants=rpc-statd.service\n", ["[Unit]", "Wants=rpc-statd.service"], False),
        (
            "# Hardening setup\nIPAddressDeny=any\nIPAddressAllow=localhost\\\n192.0.2.1\n",
            ["[Service]", "IPAddressDeny=any", "IPAddressAllow=localhost 192.0.2.1"],
            True,
        ),
    ],
)
def test_dependencies_and_the_address_filter_are_kept(more: str, kept: list[str], filters: bool) -> None:
    text = kubelet.kept_unit(UNIT + more)
    assert (text.splitlines()[1:], kubelet.filters_addresses(text)) == (kept, filters)
