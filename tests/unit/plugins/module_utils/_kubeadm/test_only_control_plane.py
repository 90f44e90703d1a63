# SPDX-License-Identifier: GPL-3.0-or-later
"""When the only control plane node kills its API server, and when it restarts its kubelet."""

from __future__ import annotations

import threading
from contextlib import nullcontext
from types import SimpleNamespace

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import cri
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import component, containers, only_control_plane

API_SERVER, ETCD = "kube-apiserver", "etcd"


class Polls:
    """An event that is set after so many polls, of one second each."""

    def __init__(self, count):
        self.count, self.now = count, -1

    def wait(self, _seconds):
        self.now += 1
        return self.now >= self.count


@pytest.mark.parametrize(
    ("delay", "expected"), [(None, 6), ("0s", 6), ("20s", 26), ("2.5s", 8), ("1m", 30), ("0m20s", 30)]
)
def test_stop_seconds(delay, expected):
    manifest = f"    - --shutdown-delay-duration={delay}\n" if delay else "    - --profiling=false\n"
    assert only_control_plane.stop_seconds(manifest) == expected


@pytest.mark.parametrize(
    ("nodes", "expected"), [(["cp1"], True), (["cp1", "cp2"], False), (["cp2"], False), ([], False), (None, False)]
)
def test_is_this_node(nodes, expected, monkeypatch):
    def items(_path):
        if nodes is None:
            raise KubeopsError("no response")
        return [{"metadata": {"name": name}} for name in nodes]

    api = SimpleNamespace(within=lambda _seconds: SimpleNamespace(items=items))
    monkeypatch.setattr(only_control_plane, "admin", lambda: nullcontext(api))
    monkeypatch.setattr(only_control_plane.probe, "own_node_name", lambda: "cp1")
    assert only_control_plane.is_this_node() == expected


@pytest.mark.parametrize(
    ("states", "killed_at"),
    [
        pytest.param("uuuuuu", [3], id="waits for its watches"),
        pytest.param("uu....", [], id="exits by itself"),
        pytest.param("rrrrrr", [], id="the kubelet has not signalled it"),
        pytest.param("rrruuuuuu", [6], id="signalled late"),
        pytest.param("uuruur", [], id="unready for moments"),
        pytest.param("unnnnnn", [], id="its successor is starting"),
    ],
)
def test_only_an_api_server_that_stays_unready_is_killed(states, killed_at, monkeypatch):
    """One state a second. r: ready; u: unready; .: no container; n: a new container, which is unready."""
    polls, killed = Polls(len(states)), []

    def running(_name):
        return "" if killed else {".": "", "n": "new"}.get(states[max(polls.now, 0)], "old")

    monkeypatch.setattr(only_control_plane.clock, "monotonic", lambda: polls.now)
    monkeypatch.setattr(containers, "running", running)
    monkeypatch.setattr(only_control_plane.local_health, "healthy", lambda _name: states[polls.now] == "r")
    monkeypatch.setattr(cri, "local", lambda: SimpleNamespace(stop_container=lambda _id: killed.append(polls.now)))
    only_control_plane._end_shutdown(4, polls)
    assert killed == killed_at


@pytest.mark.parametrize(
    ("seen", "expected"), [(["old", "new"], "new"), (["", "new"], "new"), (["", "old"], ""), (["old", "old"], "")]
)
def test_a_missing_manifest_is_no_new_one(seen, expected, monkeypatch):
    polls = Polls(len(seen))
    monkeypatch.setattr(only_control_plane, "_revision", lambda _name: seen[polls.now])
    assert only_control_plane._next_revision(ETCD, "old", polls) == expected


def test_a_failed_block_names_the_error_of_its_watcher(monkeypatch):
    revisions, reacted = iter(["old"]), threading.Event()

    def restart():
        reacted.set()
        raise KubeopsError("systemctl start kubelet failed")

    def upgrade():
        with only_control_plane.watching_etcd(restart):
            reacted.wait(60)
            raise KubeopsError("kubeadm failed", seen="timeout")

    monkeypatch.setattr(only_control_plane, "_revision", lambda _name: next(revisions, "new"))
    with pytest.raises(KubeopsError, match="kubeadm failed") as raised:
        upgrade()
    assert raised.value.seen == "timeout; while etcd restarted: systemctl start kubelet failed."


@pytest.fixture
def done(monkeypatch):
    calls = []
    monkeypatch.setattr(component.time, "sleep", lambda _seconds: None)
    monkeypatch.setattr(component.mirror_pods, "synced_promptly", nullcontext)
    monkeypatch.setattr(component.Kubelet, "restart", lambda _self: calls.append("kubelet"))
    monkeypatch.setattr(only_control_plane, "watching_etcd", lambda _restart: nullcontext(calls.append(ETCD)))
    monkeypatch.setattr(only_control_plane, "watching_api_server", lambda: nullcontext(calls.append(API_SERVER)))
    return calls


@pytest.mark.parametrize(
    ("names", "only", "other_members", "expected"),
    [
        pytest.param([ETCD, API_SERVER], True, False, ["kubelet", ETCD, API_SERVER], id="the kubelet is tested first"),
        pytest.param([API_SERVER], True, False, [API_SERVER], id="the kubelet keeps running"),
        pytest.param(["kube-scheduler"], True, False, [], id="no outage"),
        pytest.param([ETCD], True, True, [], id="a second member is joining"),
        pytest.param([ETCD, API_SERVER], False, False, [], id="other control planes"),
    ],
)
def test_what_is_watched(names, only, other_members, expected, done, monkeypatch):
    monkeypatch.setattr(only_control_plane, "is_this_node", lambda: only)
    monkeypatch.setattr(component, "_has_other_members", lambda: other_members)
    with component.promptly(None, names):
        assert done == expected


@pytest.mark.parametrize(
    ("only", "backs_off", "expected"),
    [(True, True, ["kubelet", ETCD]), (True, False, [ETCD]), (False, True, [ETCD])],
)
def test_the_back_off_of_the_only_etcd_ends_before_it_stops(only, backs_off, expected, done, monkeypatch):
    monkeypatch.setattr(component, "transfer_leadership", str)
    monkeypatch.setattr(component, "_is_only_etcd", lambda: only)
    monkeypatch.setattr(component, "backs_off", lambda _name: backs_off)
    monkeypatch.setattr(component.Component, "restart", lambda pod: done.append(pod.name))
    component.StaticPod(None, ETCD).restart()
    assert done == expected


@pytest.mark.parametrize(
    ("names", "replaced", "expected"),
    [
        pytest.param([ETCD, API_SERVER, "kube-scheduler"], ETCD, [(ETCD, [API_SERVER, "kube-scheduler"])]),
        pytest.param([API_SERVER], API_SERVER, [(API_SERVER, [API_SERVER])], id="external etcd"),
        pytest.param([ETCD, API_SERVER], "", [], id="the new kubelet does not work"),
        pytest.param([ETCD, API_SERVER, "kube-scheduler"], "kube-scheduler", [], id="the scheduler has exited"),
    ],
)
def test_pods_stop_only_for_a_kubelet_that_replaces_them(names, replaced, expected, monkeypatch):
    calls = []
    monkeypatch.setattr(component.kubelet, "REPLACE_SECONDS", 0.0)
    monkeypatch.setattr(containers, "running", lambda name: "" if name == replaced else "old")
    monkeypatch.setattr(
        component.StaticPod, "replace_offline", lambda pod, _texts, clients, grace: calls.append((pod.name, clients))
    )
    component.start_together(None, dict.fromkeys(names, cri.Container("old")))
    assert calls == expected


def test_an_etcd_that_runs_beside_its_successor_is_stopped_gracefully(monkeypatch):
    own = {"name": ETCD, "pod": "etcd-cp1", "namespace": "kube-system"}
    found = [
        cri.Container("old", running=True, **own),
        cri.Container("new", exited=True, **own),
        cri.Container("workload", running=True, **{**own, "pod": "clustermesh-apiserver"}),
    ]
    sources = {"etcd-cp1": "file", "clustermesh-apiserver": "api"}
    pods = [cri.Sandbox("", name, "kube-system", source=source) for name, source in sources.items()]
    stopped = []
    runtime = SimpleNamespace(
        containers=lambda: found, sandboxes=lambda: pods, stop_container=lambda *arguments: stopped.append(arguments)
    )
    monkeypatch.setattr(cri, "local", lambda: runtime)
    containers.stop(ETCD, 10)
    assert stopped == [("old", 10)]


def test_the_manifest_exists_at_every_moment_while_it_is_added_again(monkeypatch, tmp_path):
    manifest, seen, exchange = tmp_path / "kube-apiserver.yaml", [], only_control_plane._exchange
    manifest.write_text("kind: Pod")
    inode = manifest.stat().st_ino

    def watched(first, second):
        exchange(first, second)
        seen.append((manifest.read_text(), manifest.stat().st_ino == inode))

    monkeypatch.setattr(only_control_plane.static_pods, "manifest", lambda _name: manifest)
    monkeypatch.setattr(only_control_plane, "_exchange", watched)
    only_control_plane._add_again()
    assert seen == [("kind: Pod", False), ("kind: Pod", True)]
    assert list(tmp_path.iterdir()) == [manifest]
