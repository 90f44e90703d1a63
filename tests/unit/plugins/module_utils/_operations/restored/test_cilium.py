# SPDX-License-Identifier: GPL-3.0-or-later
"""What a restore keeps of Cilium."""

from __future__ import annotations

import json
from contextlib import nullcontext
from pathlib import Path
from unittest.mock import Mock

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._core.grpc import with_field
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.restored import cilium, cilium_address
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.restored.model import Before
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.etcd import since_snapshot

RECORDED = json.loads(Path(__file__).with_name("cilium.json").read_text())
AGENT, KEY = RECORDED["agent"], "daemonsets/kube-system/cilium"
# By key: the value before the restore, in the snapshot, and afterwards.
OBJECTS = {
    "pods/kube-system/cilium-new": (b"now", None, b"now"),
    "pods/kube-system/cilium-old": (None, b"old", None),
    "pods/kube-system/cilium-operator-1": (b"now", b"old", None),
    "pods/kube-system/coredns-1": (b"now", b"old", b"old"),
    "configmaps/kube-system/cilium-config": (b"now", b"old", b"now"),
    "configmaps/kube-system/cilium-notes": (None, b"old", b"old"),
    "clusterroles/cilium-operator": (b"now", b"old", b"now"),
    "secrets/kube-system/sh.helm.release.v1.cilium.v2": (b"now", None, b"now"),
    "secrets/kube-system/sh.helm.release.v1.cilium.v9": (None, b"old", None),
    "secrets/kube-system/sh.helm.release.v1.cilium-extras.v1": (b"now", b"old", b"old"),
}


def daemon_set(tag="v1.20.6", host="10.73.113.11", debug="false"):
    value = with_field(1, b"cilium-agent") + with_field(2, f"quay.io/cilium/cilium:{tag}".encode())
    for name, text in {"KUBERNETES_SERVICE_HOST": host, "DEBUG": debug}.items():
        value += with_field(7, with_field(1, name.encode()) + with_field(2, text.encode()))
    for _field in ("containers", "spec", "template", "spec", "raw"):
        value = with_field(2, value)
    return b"k8s\0" + value


class Etcd(dict):
    put = dict.__setitem__

    def delete(self, key):
        return self.pop(key, None)

    def below(self, directory):
        return [(key, value) for key, value in self.items() if key.startswith(directory + b"/")]


def cluster(column, agent):
    rows = {**OBJECTS, KEY: [agent] * 3}
    return Etcd({f"/registry/{key}".encode(): row[column] for key, row in rows.items() if row[column]})


@pytest.mark.parametrize(
    ("snapshot", "kept"),
    [
        (daemon_set(tag="v1.18.2"), True),
        (daemon_set(host="10.73.113.100"), True),
        (b"k8s:enc:secretbox:v1:k:1", True),
        (daemon_set(), False),
        (daemon_set(debug="true"), False),
        (None, False),
    ],
)
def test_cilium_is_kept_for_another_image_or_address(snapshot, kept):
    restored, saved = cluster(1, snapshot), json.loads(json.dumps(cilium.copy(cluster(0, daemon_set()), AGENT)))
    assert cilium.keep(restored, saved) is kept
    assert restored == (cluster(2, daemon_set()) if kept else cluster(1, snapshot))
    assert not cilium.keep(restored, saved)


@pytest.mark.parametrize("without_proxy", [True, False])
def test_a_kube_proxy_that_was_replaced_does_not_return(without_proxy):
    proxy = dict.fromkeys((*cilium.PROXY_KEYS, b"/registry/pods/kube-system/kube-proxy-x2x9k"), b"old")
    restored = Etcd({**cluster(1, daemon_set()), **proxy})
    expected = cluster(2, daemon_set()) if without_proxy else dict(restored)
    saved = {**cilium.copy(cluster(0, daemon_set()), AGENT), "without_proxy": without_proxy}
    assert [cilium.keep(restored, saved) for __ in range(2)] == [without_proxy, False]
    assert restored == expected


@pytest.mark.parametrize(("ready", "nodes", "works"), [(2, 2, True), (1, 2, True), (1, 3, False), (0, 0, False)])
def test_a_broken_cilium_is_not_kept(ready, nodes, works):
    assert cilium.works({"status": {"numberReady": ready, "desiredNumberScheduled": nodes}}) is works


OLD, NEW = "10.73.113.11:6443", "[fd00::1]:8443"


@pytest.mark.parametrize(
    ("old", "new", "working", "redirected"),
    [
        (OLD, NEW, [], ["cilium", "cilium-operator"]),
        (OLD, NEW, [OLD], []),
        (OLD, OLD, [], []),
        (OLD, "", [], []),
        ("10.73.113.11:8443", NEW, [], []),
    ],
)
def test_only_the_snapshots_endpoint_is_replaced(old, new, working, redirected):
    api = Mock(items=lambda path: [AGENT if path.endswith("daemonsets") else RECORDED["operator"]])
    steps = cilium_address.plan(api, Before(cilium={"endpoints": working}), old, new)
    assert [step.data["key"].name for step in steps] == redirected


def test_every_container_gets_the_address():
    text = json.dumps(AGENT["spec"]["template"]).replace('"10.73.113.11"', '"fd00::1"').replace('"6443"', '"8443"')
    assert cilium_address.moved(AGENT, NEW) == {"spec": {"template": json.loads(text)}}


@pytest.mark.parametrize(
    ("tag", "kernel", "refused"),
    [("v1.20.1@sha256:0", "7.2.0", True), ("v1.20.1", "6.12.0", False), ("v1.20.6", "7.3", False), ("x", "7.3", False)],
)
def test_only_an_agent_that_would_exit_is_refused(tag, kernel, refused):
    with pytest.raises(Refusal, match="exits on") if refused else nullcontext():
        since_snapshot.refuse_failing_cilium(cluster(1, daemon_set(tag)), ["6.1.0", kernel])
