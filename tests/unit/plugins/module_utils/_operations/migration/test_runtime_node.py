# SPDX-License-Identifier: GPL-3.0-or-later
"""The edits for another container runtime or cgroup driver, what the plan is told, and the order of a node's steps."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import cri, files, handlers
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime.files import data_directory
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime.model import Settings
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration import (
    runtime_node,
    runtime_probe,
    runtime_settings,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.power import order

INSTANCE, CONFIG, FLAGS, DEFAULTS = runtime_settings.KUBELET_FILES[:4]
Switch = runtime_node.Switch


def kubelet(socket, driver):
    return {
        INSTANCE: f'containerRuntimeEndpoint: "unix://{socket}"\n',
        CONFIG: f'cgroupDriver: {driver}\ncontainerRuntimeEndpoint: unix://{socket}\nimageServiceEndpoint: ""\nx: /y\n',
        FLAGS: f'KUBELET_KUBEADM_ARGS="--container-runtime-endpoint=unix://{socket} --containerd=/run/c.sock"\n',
        DEFAULTS: f"KUBELET_EXTRA_ARGS=--image-service-endpoint unix://{socket} --cgroup-driver={driver}\n",
    }


def test_every_place_of_the_kubelet_is_edited_in_both_directions():
    old, new = kubelet("/run/crio/crio.sock", "cgroupfs"), kubelet("/run/containerd/containerd.sock", "systemd")
    forward = Switch("containerd", "crio", driver="systemd")
    assert runtime_node.edits(forward, old, {}) == new
    assert runtime_node.edits(forward, {**old, INSTANCE: new[INSTANCE]}, {}).keys() == {CONFIG, FLAGS, DEFAULTS}
    assert runtime_node.edits(Switch("crio", "containerd", driver="cgroupfs"), new, {}) == old


def test_another_path_of_the_same_socket_and_an_empty_endpoint_stay():
    texts = {**kubelet("/var/run/cri-dockerd.sock", "cgroupfs"), CONFIG: 'containerRuntimeEndpoint: ""\nx: /y\n'}
    assert runtime_node.edits(Switch("docker", "containerd"), texts, {}) == {}
    assert runtime_node.edits(Switch("docker", driver="systemd"), texts, {})[CONFIG].endswith(
        "\ncgroupDriver: systemd\n"
    )


def generated(name, version, driver):
    extra = handlers.parse(["crun"]) if name != "docker" else ()
    entries = files.config_files(Settings(name, version, "registry/pause:3", driver, handlers=extra))
    return {one["file"]["path"]: one["file"]["content"] for one in entries if "content" in one["file"]}


@pytest.mark.parametrize(("old", "new"), [("cgroupfs", "systemd"), ("systemd", "cgroupfs")])
@pytest.mark.parametrize(
    ("name", "version"), [("containerd", "1.6.20"), ("containerd", "2.1.4"), ("crio", "1.33.5"), ("docker", "28.0.1")]
)
def test_an_edited_runtime_has_what_create_cluster_would_write(name, version, old, new):
    before = generated(name, version, old)
    own = {path: before[path] for path in files.ANY_ORDER if path in before}
    assert {**before, **runtime_node.edits(Switch(name, driver=new), {}, own)} == generated(name, version, new)


def test_crictl_gets_what_create_cluster_would_write():
    old, new = (generated(name, "", "systemd")[files.CRICTL_CONFIG] for name in ("containerd", "docker"))
    assert runtime_settings.with_runtime(old, "docker") == new


@pytest.mark.parametrize("version", ["1.6.20", "2.1.4"])
def test_the_sandbox_image_is_found(version):
    config = generated("containerd", version, "systemd")[files.CONTAINERD_CONFIG]
    assert runtime_settings.sandbox_image(config) == "registry/pause:3"


def test_externally_managed_files_keep_their_settings():
    daemon = json.dumps({"exec-opts": ["a=b", "native.cgroupdriver=cgroupfs"], "bip": "x"})
    edited = json.loads(runtime_settings.runtime_with_driver("docker", daemon, "systemd"))
    assert edited == {"exec-opts": ["a=b", "native.cgroupdriver=systemd"], "bip": "x"}
    config = "# SystemdCgroup = false\n  SystemdCgroup=false # why\n"
    assert runtime_settings.runtime_with_driver("containerd", config, "systemd") == config.replace("=false", "=true")
    assert not runtime_settings.has_driver("containerd", ["# SystemdCgroup = false\n"])
    assert not runtime_settings.has_driver("docker", ["{broken"]) and runtime_settings.has_driver("docker", [""])


@pytest.mark.parametrize(
    ("config", "root"),
    [('root = "/data"\n[a]\n', "/data"), ('#root = "/x"\n[a]\nroot = "/y"\n', "/var/lib/containerd")],
)
def test_data_directory(config, root):
    assert data_directory(config) == root


def test_flags_from_elsewhere_cannot_be_edited():
    flag = "--container-runtime-endpoint=unix:///run/crio/crio.sock"
    texts = kubelet("/run/crio/crio.sock", "cgroupfs")
    assert runtime_probe.is_editable(texts, [flag, "--cgroup-driver=cgroupfs"])
    assert not runtime_probe.is_editable({CONFIG: texts[CONFIG]}, [flag])
    for unread in ("# ", "; ", "export "):
        assert not runtime_probe.is_editable(
            {**texts, DEFAULTS: unread + texts[DEFAULTS]}, [flag, "--cgroup-driver=cgroupfs"]
        )


@pytest.mark.parametrize(
    "text",
    [
        'A="--cgroup-driver=\\"cgroupfs\\" --container-runtime-endpoint=\\"unix:///run/crio/crio.sock\\""',
        "A=--cgroup_driver 'cgroupfs' --container_runtime_endpoint /run/crio/crio.sock",
        "A=--cgroup-driver=systemd\nA=--cgroup-driver=cgroupfs --container-runtime-endpoint=/run/crio/crio.sock",
    ],
)
def test_flags_are_read_and_edited_however_they_are_written(text):
    def read(text):
        flags = runtime_settings.flags({DEFAULTS: text})
        return runtime_settings.driver(["cgroupDriver: other"], flags), runtime_settings.socket((), flags)

    assert read(text) == ("cgroupfs", "/run/crio/crio.sock")
    edited = runtime_settings.with_driver(runtime_settings.with_runtime(text, "containerd"), "systemd")
    assert read(edited) == ("systemd", "/run/containerd/containerd.sock")


def pod(name, path="", **container):
    volumes = [{"hostPath": {"path": path}}, {"emptyDir": {}}]
    return {"metadata": {"namespace": "n", "name": name}, "spec": {"volumes": volumes, "containers": [container]}}


def test_pods_that_mount_the_runtime():
    mounted = ("/var/run/docker.sock", "/var/lib/docker/containers/", "/var/run/crio", "/var/lib/docker-backup", "/run")
    items = [pod(str(at), path) for at, path in enumerate(mounted)]
    assert (runtime_probe.mounting(items, "docker"), runtime_probe.mounting(items, "crio")) == (["n/0", "n/1"], ["n/2"])


def test_images_that_no_registry_is_known_to_have():
    images = {
        "pulled:1": "a", "pulled@sha256:1": "a", "built:1": "b", "<none>:<none>": "c", "<none>@<none>": "c",
        "localhost/own:1": "d", "localhost/own@sha256:2": "d", "loaded:1": "e", "loaded@sha256:3": "e",
    }  # fmt: skip
    items = [pod("x", image="loaded:1", imagePullPolicy="Never"), pod("y", image="pulled:1")]
    assert runtime_probe.local_images(images, items) == ["loaded:1", "built:1", "localhost/own:1"]


class Runtime:
    """Has one container in each pod, and records what is done to them."""

    def __init__(self, *names):
        self.names, self.done = list(names), []

    def sandboxes(self):
        source = {name: "api" if name == "agent" else "file" for name in self.names}
        return [
            cri.Sandbox(name, name, "kube-system", True, name * (name != "other"), source[name], {"component": name})
            for name in self.names
        ]

    def containers(self):
        return [cri.Container(name, running=True, name=name, pod=name, namespace="kube-system") for name in self.names]

    def stop_container(self, name, grace):
        self.done.append(f"stop {name} {grace}")

    def remove_sandbox(self, name):
        self.names.remove(name)
        self.done.append(f"remove {name}")


def test_etcd_stops_last_and_gracefully_and_other_sandboxes_stay():
    runtime = Runtime("etcd", "kube-apiserver", "agent", "other")
    runtime_node.remove_pods(runtime, [order.Pod("kube-system", name, grace=30) for name in ("etcd", "agent")])
    assert runtime.done == [
        "stop agent 30", "remove agent", "stop kube-apiserver 120", "stop etcd 30", "remove etcd",
        "remove kube-apiserver",
    ]  # fmt: skip


@pytest.fixture
def node(monkeypatch, tmp_path):
    """A node whose runtime always reports cgroupfs. Returns what was done to it."""
    done, config = [], tmp_path / "config.toml"
    config.write_text("SystemdCgroup = false\n")
    monkeypatch.setattr(paths, "RUN", str(tmp_path))
    monkeypatch.setattr(paths, "LOCK", str(tmp_path / "lock"))
    monkeypatch.setattr(paths, "MANIFESTS", str(tmp_path))
    monkeypatch.setattr(runtime_node.files, "keep_aside", lambda *_: None)
    monkeypatch.setattr(runtime_probe, "KUBELET_FILES", ())
    monkeypatch.setattr(runtime_probe, "RUNTIME_FILES", {"containerd": (str(config),)})
    monkeypatch.setattr(runtime_probe, "runtime_driver", lambda _client: "cgroupfs")
    monkeypatch.setattr(runtime_probe, "kubelet_socket", lambda: paths.CRI_SOCKETS["containerd"])
    monkeypatch.setattr(runtime_probe, "node_pods", list)
    monkeypatch.setattr(runtime_node, "EXPECTED", str(tmp_path / "expected"))
    monkeypatch.setattr(runtime_node, "_start_runtime", lambda *_: None)
    monkeypatch.setattr(runtime_node, "remove_pods", lambda *_: done.append("remove pods"))
    monkeypatch.setattr(runtime_node, "_restart_runtime", lambda *_: done.append(config.read_text().strip()))
    monkeypatch.setattr(runtime_node.kubelet_unit, "stop", lambda _runner: done.append("stop kubelet"))
    monkeypatch.setattr(runtime_node.kubelet_unit, "start", lambda _runner: done.append("start kubelet"))
    return done


def test_a_runtime_that_ignores_the_driver_gets_its_files_back(node):
    with pytest.raises(KubeopsError, match="still uses the cgroup driver cgroupfs; the previous files were restored"):
        runtime_node.switch(None, {"driver": "systemd"})
    assert node == ["stop kubelet", "remove pods", "SystemdCgroup = true", "SystemdCgroup = false", "start kubelet"]


def test_nothing_stops_without_the_images_of_the_static_pods(node, monkeypatch):
    def refuse(_self, _image):
        raise KubeopsError("no registry")

    Path(paths.MANIFESTS, "etcd.yaml").write_text("spec:\n  containers:\n  - name: etcd\n    image: registry/etcd:3\n")
    monkeypatch.setattr(runtime_node, "CONTAINERD_CONFIG", f"{paths.MANIFESTS}/config.toml")
    monkeypatch.setattr(cri.Client, "image_id", lambda _self, _image: "")
    monkeypatch.setattr(cri.Client, "pull_image", refuse)
    with pytest.raises(KubeopsError, match="registry/etcd:3 is not on this node"):
        runtime_node.switch(None, {"runtime": "containerd", "leaves": "crio", "driver": "systemd"})
    assert node == []
