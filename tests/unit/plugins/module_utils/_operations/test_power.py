# SPDX-License-Identifier: GPL-3.0-or-later
"""The order in which pods, containers and volumes stop, and when a pod counts as back."""

from __future__ import annotations

from pathlib import Path
from typing import Any
from unittest.mock import call, create_autospec

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import cri
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.power import order, pods

CLAIM = {"persistentVolumeClaim": {"claimName": "data"}}
DEVICES, REGISTRY = ({"hostPath": {"path": path}} for path in ("/dev", "/var/lib/kubelet/plugins_registry/"))
CNI = {"hostPath": {"path": "/etc/cni/net.d"}}
CRITICAL = {"priority": 2000001000}


def item(namespace: str = "shop", owner: str = "ReplicaSet", **spec: Any) -> dict[str, Any]:
    return {
        "metadata": {"namespace": namespace, "name": "a", "uid": "1", "ownerReferences": [{"kind": owner}]},
        "spec": {"containers": [{"name": "main"}], **spec},
        "status": {
            "podIP": "::1",
            "conditions": [{"type": "Ready", "status": "True"}],
            "containerStatuses": [{"containerID": "containerd://old"}],
        },
    }


def labelled(pod: dict[str, Any], labels: dict[str, str]) -> dict[str, Any]:
    return {**pod, "metadata": {**pod["metadata"], "labels": labels}}


@pytest.mark.parametrize(
    ("pod", "stage"),
    [
        (labelled(item("ceph-bulk", volumes=[DEVICES]), {"rook_cluster": "ceph-bulk"}), order.STORAGE),
        (labelled(item("ceph-bulk", volumes=[CLAIM]), {"rook_cluster": "ceph-bulk"}), order.STORAGE),
        (item("tigera", "DaemonSet", volumes=[CNI], hostNetwork=True, **CRITICAL), order.NETWORK),
        (labelled(item("tigera", **CRITICAL), {"k8s-app": "calico-typha"}), order.NETWORK),
        (item("tigera", "DaemonSet", volumes=[REGISTRY], **CRITICAL), order.STORAGE),
        (item(volumes=[CNI]), order.APPLICATIONS),
        (item(), order.APPLICATIONS),
        (item(hostNetwork=True), order.APPLICATIONS),
        (item(volumes=[CLAIM, DEVICES]), order.STATEFUL),
        (item(volumes=[{"nfs": {}}]), order.STATEFUL),
        (item("kube-system", volumes=[CLAIM], **CRITICAL), order.STATEFUL),
        (item("ceph", volumes=[CLAIM]), order.STATEFUL),
        (item("ceph", volumes=[CLAIM, DEVICES]), order.STORAGE),
        (item("ceph", **CRITICAL), order.STORAGE),
        (item("nfs", volumes=[CLAIM]), order.STORAGE),
        (item("kube-system", "DaemonSet", volumes=[REGISTRY], hostNetwork=True), order.STORAGE),
        (item("logs", "DaemonSet"), order.STORAGE),
        (item("kube-system"), order.NETWORK),
        (item("calico-system", **CRITICAL), order.NETWORK),
        (item("metallb-system", "DaemonSet", hostNetwork=True), order.NETWORK),
    ],
)
def test_stage(pod: dict[str, Any], stage: str) -> None:
    assert order.stage(order.parse(pod), ["ceph", "tigera", "kube-system"], ["nfs"]) == stage


def test_a_record_without_later_fields_is_read(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(pods, "RECORD", str(tmp_path / "record"))
    Path(pods.RECORD).write_text(
        '[{"namespace": "shop", "name": "db", "uid": "1", "ready": true, "critical": false, "daemon": false,'
        ' "host_network": false, "host_path": false, "persistent": true, "driver": false, "restarts": true,'
        ' "grace": 30, "sidecars": [], "hooks": {}}]'
    )
    assert [(pod.ready, order.stage(pod, [], [])) for pod in pods.recorded()] == [(True, order.STATEFUL)]


@pytest.mark.parametrize(
    ("source", "component", "stage"),
    [
        ("file", "etcd", order.ETCD),
        ("api", "etcd", order.NETWORK),
        ("file", "kube-scheduler", order.CONTROLLERS),
        ("file", "", order.CONTROL_PLANE),
    ],
)
def test_static_pods_need_no_record(source: str, component: str, stage: str) -> None:
    sandbox = cri.Sandbox("1", "a", "kube-system", source=source, labels={"component": component})
    assert pods.Running(order.Pod("kube-system", "a"), sandbox, []).stage([], []) == stage


@pytest.mark.parametrize(("port", "url"), [(81, "http://[::1]:81/quit"), ("web", "http://[::1]:80/quit"), ("x", None)])
def test_http_hook(port: object, url: str | None) -> None:
    hook = {"preStop": {"httpGet": {"port": port, "path": "quit"}}}
    container = {"name": "main", "ports": [{"name": "web", "containerPort": 80}], "lifecycle": hook}
    assert order.parse(item(containers=[container])).hooks.get("main", {}).get("url") == url


@pytest.mark.parametrize(("longest", "grace"), [(-1, 1800), (60, 60), (0, 2)])
def test_a_failed_hook_then_the_container_then_sidecars_in_reverse(
    monkeypatch: pytest.MonkeyPatch, longest: int, grace: int
) -> None:
    monkeypatch.setattr(pods.clock, "monotonic", lambda: 0.0)
    main = {"name": "main", "lifecycle": {"preStop": {"exec": {"command": ["flush"]}}}}
    sidecars = [{"name": name, "restartPolicy": "Always"} for name in ("proxy", "log")]
    pod = order.parse(item(containers=[main], initContainers=sidecars, terminationGracePeriodSeconds=1800))
    containers = [cri.Container(id=name, name=name) for name in ("proxy", "log", "main")]
    runtime = create_autospec(cri.Client, instance=True)
    runtime.stderr_of.side_effect = KubeopsError("secret")
    warnings = pods.stop(runtime, [pods.Running(pod, cri.Sandbox("1", "a", "shop"), containers)], longest)
    stops = [call.stop_container(name, grace) for name in ("main", "log", "proxy")]
    assert runtime.mock_calls == [call.stderr_of("main", ["flush"], min(grace, 300)), *stops]
    assert warnings == ["The preStop hook of container main in pod shop/a did not finish."]


@pytest.mark.parametrize(("grace", "waited", "to_exit"), [(604800, 300, 604500), (3600, 300, 3300), (30, 30, 2)])
def test_a_hook_that_waits_for_stopped_peers_does_not_hold_up_the_stop(
    monkeypatch: pytest.MonkeyPatch, grace: int, waited: int, to_exit: int
) -> None:
    elapsed = list[int]()

    def hook(_container: str, _argv: list[str], seconds: int) -> str:
        elapsed.append(seconds)
        raise KubeopsError("timed out")

    monkeypatch.setattr(pods.clock, "monotonic", lambda: sum(elapsed))
    command = ["rabbitmq-upgrade", "await_online_quorum_plus_one", "-t", str(grace)]
    main = {"name": "main", "lifecycle": {"preStop": {"exec": {"command": command}}}}
    pod = order.parse(item(containers=[main], terminationGracePeriodSeconds=grace))
    runtime = create_autospec(cri.Client, instance=True)
    runtime.stderr_of.side_effect = hook
    pods.stop(runtime, [pods.Running(pod, cri.Sandbox("1", "a", "shop"), [cri.Container(id="1", name="main")])], -1)
    assert elapsed == [waited]
    runtime.stop_container.assert_called_once_with("1", to_exit)


def test_only_storage_of_stopped_pods_is_unmounted() -> None:
    due = [
        "/k/plugins/kubernetes.io/csi/rbd/f/globalmount",
        "/k/pods/1/volumes/kubernetes.io~csi/pv/mount",
        "/k/pods/1/volume-subpaths/pv/main/0",
    ]
    kept = ["/k", "/k/pods/1/volumes/kubernetes.io~empty-dir/memory", "/k/pods/2/volumes/kubernetes.io~csi/pv/mount"]
    assert order.volumes_to_unmount([*kept, *due], {"2"}) == due[::-1]


@pytest.mark.parametrize(("running", "waiting"), [([], 1), (["new"], 1), (["old"], 0)])
def test_a_status_from_before_the_stop_is_not_ready(running: list[str], waiting: int) -> None:
    assert len(order.not_back([item()], running)) == waiting
