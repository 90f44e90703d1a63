# SPDX-License-Identifier: GPL-3.0-or-later
"""Dry runs of the bundle's kubeadm on the generated documents. They need no node and no cluster."""

from __future__ import annotations

import json
import os
import platform
import subprocess
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.action import live_settings
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import kubeconfig
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import (
    command,
    component_files,
    config,
    drift,
    generate,
    output,
    reconfigure,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.config import Cluster, Component, Node
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.drift import Live
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.generate import Generated
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.repair.wanted import Wanted

from tests.e2e.cluster import FULL_ONLY

BUNDLE = Path(os.environ.get("KUBEOPS_BUNDLE") or "/var/lib/kubeops/bundle")
ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), "")
PROGRAMS = sorted(BUNDLE.glob(f"kubernetes/*/{ARCHITECTURE}/kubeadm"))
ADDRESS = "10.64.0.11"
SOCKET = "unix:///var/run/containerd/containerd.sock"
RESOLVER = "resolvConf: /run/systemd/resolve/resolv.conf"
pytestmark = [
    pytest.mark.skipif(not PROGRAMS, reason=f"no kubeadm in {BUNDLE}"),
    pytest.mark.skipif(os.geteuid() != 0, reason="kubeadm init wants root, in dry runs too"),
]


@dataclass(frozen=True)
class Kubeadm:
    """One version, with a directory for what it writes, on a machine where systemd-resolved seems to run or not."""

    program: Path
    directory: Path
    resolved: bool = False

    @property
    def version(self) -> str:
        return self.program.parents[1].name

    def run(self, *arguments: str, documents: str = "") -> str:
        systemctl = self.directory / "bin/systemctl"
        systemctl.parent.mkdir(exist_ok=True)
        systemctl.write_text(f"#!/bin/sh\necho {'active' if self.resolved else 'inactive'}\n")
        systemctl.chmod(0o755)
        environment = {
            **os.environ,
            "PATH": f"{systemctl.parent}:{os.environ['PATH']}",
            "KUBEADM_INIT_DRYRUN_DIR": str(self.directory),
        }
        file = self.directory / "documents.json"
        file.write_text(documents)
        options = ["--config", str(file)] if documents else []
        done = subprocess.run(
            [self.program, *arguments, *options], env=environment, text=True, capture_output=True, check=False
        )
        assert done.returncode == 0, done.stderr
        return done.stdout

    def init(self, documents: str) -> Generated:
        """All that kubeadm init would write."""
        printed = self.run("init", "--dry-run", "--skip-phases", "preflight", documents=documents)
        return Generated(
            manifests={name: (self.directory / f"{name}.yaml").read_text() for name in generate.MANIFESTS},
            kubelet={name: (self.directory / name).read_text() for name in generate.KUBELET_FILES},
            config_maps=output.dry_run_config_maps(printed),
        )


VERSIONS = [*(pytest.param(one, marks=FULL_ONLY) for one in PROGRAMS[:-1]), *PROGRAMS[-1:]]


@pytest.fixture(params=VERSIONS, ids=lambda path: path.parents[1].name)
def program(request: pytest.FixtureRequest) -> Path:
    """Every run has the newest version."""
    return Path(request.param)


@FULL_ONLY
def test_the_resolver_of_a_machine_is_not_shared(program: Path, tmp_path: Path) -> None:
    """kubeadm init uploads what it found on its machine; kubeadm init phase upload-config does not."""
    kubeadm = Kubeadm(program, tmp_path, resolved=True)
    documents = config.init_documents(Cluster(version=kubeadm.version), Node("cp1", ADDRESS, cri_socket=SOCKET))
    made = kubeadm.init(config.dump(documents))
    phase = ("init", "phase", "upload-config", "all", "--dry-run")
    uploaded = output.dry_run_config_maps(kubeadm.run(*phase, documents=config.dump(documents)))
    assert RESOLVER in made.kubelet["config.yaml"]
    assert RESOLVER in made.config_maps["kubelet-config"]["kubelet"]
    wanted = generate.shared(made.config_maps, documents)
    assert wanted["kubelet-config"] == uploaded["kubelet-config"]
    # Neither what init left in the cluster nor what a change uploads is a difference.
    for live in (made.config_maps, uploaded):
        found = drift.plan(Generated(config_maps={"kubelet-config": wanted["kubelet-config"]}), Live(config_maps=live))
        assert not found.changed


PLAIN: Mapping[str, Mapping[str, Any]] = {
    "ClusterConfiguration": {
        "clusterName": "legacy",
        "networking": {"podSubnet": "10.10.0.0/16", "serviceSubnet": "10.112.0.0/16"},
        "certificateValidityPeriod": "4380h",
        "apiServer": {
            "extraArgs": [{"name": "audit-policy-file", "value": "/etc/audit.yaml"}, {"name": "v", "value": "1"}],
            "extraVolumes": [{"name": "audit", "hostPath": "/etc/audit.yaml", "mountPath": "/etc/audit.yaml"}],
        },
        "scheduler": {"extraArgs": [{"name": "feature-gates", "value": "SchedulerAsyncAPICalls=false"}]},
    },
    "KubeletConfiguration": {"cgroupDriver": "cgroupfs", "maxPods": 250},
    "KubeProxyConfiguration": {"mode": "nftables"},
}


def plain_documents(version: str) -> list[dict[str, Any]]:
    """As somebody writes them for kubeadm alone."""
    head = {kind: {"apiVersion": config.API_VERSIONS[kind], "kind": kind} for kind in config.API_VERSIONS}
    node = {"nodeRegistration": {"name": "cp1"}, "localAPIEndpoint": {"advertiseAddress": ADDRESS}}
    cluster = {"kubernetesVersion": version}
    more: dict[str, Any] = {"InitConfiguration": node, "ClusterConfiguration": cluster}
    kinds = ("InitConfiguration", *PLAIN)
    return [{**head[kind], **PLAIN.get(kind, {}), **more.get(kind, {})} for kind in kinds]


def wanted_cluster(version: str, kept: Mapping[str, Any]) -> Cluster:
    """What the role control_plane asks for with these variables, and no others."""
    kubelet = {"cgroupDriver": kept["kubeops_cgroup_driver"], "failSwapOn": True, "serverTLSBootstrap": False}
    return Cluster(
        version=version,
        name=kept["kubeops_cluster_name"],
        pod_subnet=kept["kubeops_pod_subnet"],
        service_subnet=kept["kubeops_service_subnet"],
        dns_domain="cluster.local",
        image_repository="registry.k8s.io",
        api_server=Component(kept["kubeops_api_server_extra_args"], kept["control_plane_api_server_extra_volumes"]),
        scheduler=Component(kept["kubeops_scheduler_extra_args"]),
        kubelet={**kubelet, **kept["kubeops_kubelet_config"]},
        kube_proxy=kept["kubeops_kube_proxy_config"],
        extra=kept["kubeops_kubeadm_extra"],
    )


def live_settings_of(kubeadm: Kubeadm, maps: Mapping[str, Mapping[str, str]], nodes: Sequence[str]) -> dict[str, Any]:
    """What the module live_settings reads on a control plane of that cluster."""
    kinds = "KubeletConfiguration,KubeProxyConfiguration"
    return {
        "cluster": maps["kubeadm-config"]["ClusterConfiguration"],
        "kubelet": maps["kubelet-config"]["kubelet"],
        "kube_proxy": maps["kube-proxy"]["config.conf"],
        "defaults": kubeadm.run("config", "print", "init-defaults", "--component-configs", kinds),
        "addons": ["coredns", "kube-proxy"],
        "api_port": 6443,
        "runtime": "containerd",
        "network": "none",
        "balanced": False,
        "manual": {},
        "nodes": {node: [ADDRESS] for node in nodes},
    }


def test_taking_over_a_cluster_restarts_no_component(program: Path, tmp_path: Path) -> None:
    """Its settings become variables, and those the same manifests and ConfigMaps again."""
    kubeadm = Kubeadm(program, tmp_path)
    live = kubeadm.init("\n---\n".join(map(json.dumps, plain_documents(kubeadm.version))))
    hosts = {"groups": {"control_plane": ["cp1"]}, "hostvars": {"cp1": {"ansible_host": ADDRESS}}}
    answer = live_settings_of(kubeadm, live.config_maps, ["cp1"])
    kept = live_settings.compare(answer, {**hosts, "ansible_play_hosts_all": ["cp1"]}).kept["cp1"]

    documents = config.init_documents(wanted_cluster(kubeadm.version, kept), Node("cp1", ADDRESS, cri_socket=SOCKET))
    wanted = kubeadm.init(config.dump(documents))
    planned = drift.plan(Generated(manifests=wanted.manifests), Live(manifests=live.manifests))
    assert planned.steps == (), planned.diffs
    for name, key in (("kubeadm-config", "ClusterConfiguration"), ("kube-proxy", "config.conf")):
        assert yaml.safe_load(wanted.config_maps[name][key]) == yaml.safe_load(live.config_maps[name][key])
    # Said, and the same as the kubelet's default.
    kubelets = [yaml.safe_load(found.config_maps["kubelet-config"]["kubelet"]) for found in (wanted, live)]
    assert kubelets[0] == {**kubelets[1], "failSwapOn": True}


def test_a_joining_node_gets_the_files_in_extra_volumes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """The scheduler's file and the admission directory are mounted as Kubespray mounts them."""
    host = tmp_path / "host"
    needed = {
        "scheduler.yaml": "clientConnection:\n  kubeconfig: /etc/kubernetes/scheduler.conf\n",
        "admission/admission.yaml": "plugins:\n- name: PodSecurity\n  path: /etc/kubernetes/security.yaml\n",
        "admission/security.yaml": "kubeConfigFile: /etc/kubernetes/hook.conf\n",
        "admission/hook.conf": "kind: Config\n",
        "cloud/cloud.conf": "[Global]\n",
    }
    for name, text in {**needed, "cloud/host.key": "private", "audit.log": "events"}.items():
        (host / name).parent.mkdir(parents=True, exist_ok=True)
        (host / name).write_text(text)

    def component(flags: dict[str, str], *volumes: tuple[str, str, str]) -> dict[str, Any]:
        mounts = [
            {"name": name.partition(".")[0], "hostPath": f"{host}/{name}", "mountPath": mount, "pathType": kind}
            for name, mount, kind in volumes
        ]
        return {"extraArgs": config.arguments(flags), "extraVolumes": mounts}

    own = {
        "apiServer": component(
            {"admission-control-config-file": "/etc/kubernetes/admission.yaml", "audit-log-path": "/var/log/audit.log"},
            ("admission", "/etc/kubernetes", "DirectoryOrCreate"),
            ("audit.log", "/var/log/audit.log", "File"),
        ),
        "controllerManager": component({"cloud-config": "/cloud/cloud.conf"}, ("cloud", "/cloud", "Directory")),
        "scheduler": component({"config": "/etc/s.yaml"}, ("scheduler.yaml", "/etc/s.yaml", "")),
    }
    kubeadm = Kubeadm(PROGRAMS[-1], tmp_path)
    cluster = Cluster(version=kubeadm.version, extra={"ClusterConfiguration": own})
    documents = config.dump(config.init_documents(cluster, Node("cp1", ADDRESS, cri_socket=SOCKET)))
    kubeadm.run("init", "phase", "control-plane", "all", "--dry-run", documents=documents)
    monkeypatch.setattr(paths, "MANIFESTS", str(tmp_path))
    found = component_files.read(component_files.components())
    assert found == {f"{host}/{name}": text for name, text in {**needed, "audit.log": "", "cloud/": ""}.items()}


def test_kube_proxy_keeps_a_server_on_loopback(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Kubespray sets it, because its endpoint is the first control plane node."""
    kubeadm, local = Kubeadm(PROGRAMS[-1], tmp_path), "https://127.0.0.1:6443"
    cluster = Cluster(version=kubeadm.version, endpoint=f"{ADDRESS}:6443")
    documents = config.init_documents(cluster, Node("cp1", ADDRESS, cri_socket=SOCKET))
    data = kubeadm.init(config.dump(documents)).config_maps["kube-proxy"]
    wanted = Generated(config_maps={"kube-proxy": data})
    live = {**data, "kubeconfig.conf": kubeconfig.with_server(data["kubeconfig.conf"], local)}
    assert live != data
    assert not drift.plan(wanted, Live(config_maps={"kube-proxy": live})).changed

    written: list[Mapping[str, str]] = []

    def dry_run(_runner: Any, argv: list[str], _timeout: float) -> None:
        written.append(output.dry_run_config_maps(kubeadm.run(*argv, "--dry-run"))["kube-proxy"])

    monkeypatch.setattr(paths, "RUN", str(tmp_path))
    monkeypatch.setattr(command, "run", dry_run)
    monkeypatch.setattr(reconfigure, "_restart_kube_proxy", lambda: None)
    monkeypatch.setattr(reconfigure, "_update_edited_kube_proxy", lambda _steps: False)
    changed = drift.plan(wanted, Live(config_maps={"kube-proxy": {**live, "config.conf": "mode: ipvs"}}))
    reconfigure.act(Mock(), changed, documents, "")
    assert written == [live]


@pytest.mark.parametrize("directory", ["", "/etc/kubernetes/ssl"])
def test_a_repair_without_a_peer_keeps_the_kubelets_client_ca(
    program: Path, tmp_path: Path, monkeypatch: pytest.MonkeyPatch, directory: str
) -> None:
    def run(argv: list[str], env: Mapping[str, str], **_: Any) -> Mock:
        return Mock(stdout=Kubeadm(program, Path(env["KUBEADM_INIT_DRYRUN_DIR"])).run(*argv[1:]))

    monkeypatch.setattr(paths, "RUN", str(tmp_path))
    extra = {"ClusterConfiguration": {"certificatesDir": directory}} if directory else {}
    cluster = Cluster(version=program.parents[1].name, extra=extra)
    wanted = Wanted(Mock(run=run), cluster, Node("w1", ADDRESS, cri_socket=SOCKET), {}, False)
    assert f"clientCAFile: {directory or paths.PKI}/ca.crt" in wanted.text(paths.KUBELET_CONFIG)
