# SPDX-License-Identifier: GPL-3.0-or-later
"""The real kubeadm of 1.29 to 1.32 reads our files, and its dry runs give what the plan compares. No cluster needed."""

from __future__ import annotations

import base64
import os
import shutil
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._health.system_objects import from_kubeadm
from ansible_collections.kubeops.cluster.plugins.module_utils._health.system_objects.model import (
    CLUSTER_INFO,
    KUBEADM_CONFIG,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import (
    addons,
    command,
    config,
    drift,
    dry_run,
    generate,
    output,
    upgrade,
)
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.encryption import flag
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.rehearsal import binaries_archive, copy, pod
from ansible_collections.kubeops.cluster.plugins.module_utils._version import kubeadm
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.create import images

from tests.e2e.cluster import FULL_ONLY
from tools.prerequisites import OLD_KUBEADM, OLDEST_KUBEADM

NODE = config.Node(
    "cp1", "10.64.0.11", cri_socket="unix:///run/containerd/containerd.sock", kubelet_extra_args={"v": 2}
)
pytestmark = pytest.mark.skipif(os.geteuid() != 0, reason="kubeadm init wants root, in dry runs too")


@dataclass(frozen=True)
class Old:
    """One version, as the program kubeadm of a runner."""

    program: str
    pki: Path

    def get_bin_path(self, arg: str, required: bool = False, opt_dirs: list[str] | None = None) -> str | None:
        return self.program if arg == "kubeadm" else Programs().get_bin_path(arg, required, opt_dirs)

    @property
    def runner(self) -> Runner:
        return Runner(self)

    @property
    def version(self) -> str:
        return command.version(self.runner)

    def documents(self, **extra: Any) -> Sequence[config.Document]:
        overlay = {"ClusterConfiguration": {"certificatesDir": str(self.pki)}, **extra}
        flags = config.Component({"max-requests-inflight": 500})
        return config.init_documents(config.Cluster(self.version, api_server=flags, extra=overlay), NODE)


def versions(*minors: str) -> list[Any]:
    return [pytest.param(minor, marks=() if minor == OLDEST_KUBEADM else FULL_ONLY) for minor in minors]


@pytest.fixture(params=versions(*OLD_KUBEADM))
def old(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Old:
    program = shutil.which(f"kubeadm-{request.param}")
    if not program:
        pytest.skip("old versions of kubeadm are not installed: python3 -m tools.prerequisites")
    (tmp_path / "run").mkdir()
    monkeypatch.setattr(paths, "RUN", str(tmp_path / "run"))
    monkeypatch.setattr(paths, "CA_CERT", str(tmp_path / "pki/ca.crt"))
    return Old(program, tmp_path / "pki")


def test_the_table_of_differences(old: Old) -> None:
    facts, runner = kubeadm.of(old.version), old.runner
    with command.config_file(config.dump(old.documents()), "v1.34.0") as path:
        validated = runner.run(["kubeadm", "config", "validate", "--config", path], check=False)
    assert (validated.rc == 0) == facts.reads_v1beta4
    assert ("addon" in runner.run(["kubeadm", "upgrade", "node", "--help"]).stdout.split()) == facts.can_skip_addons
    argv = ["kubeadm", "config", "images", "pull", f"--kubernetes-version={old.version}", "--cri-socket=unix:///none"]
    pulled = runner.run(argv, env={"PATH": ""}, check=False)
    assert ("crictl" in pulled.stderr) == facts.needs_crictl


def test_it_accepts_the_documents_of_a_join(old: Old) -> None:
    credentials = config.Credentials("10.64.0.11:6443", "abcdef.0123456789abcdef", [f"sha256:{'0' * 64}"], "1" * 64)
    extra = {"JoinConfiguration": {"timeouts": {"discovery": "2m", config.STARTUP_TIMEOUT: "9m"}}}
    with command.config_file(config.dump([config.join_document(NODE, credentials, True, extra)]), old.version) as path:
        command.validate(old.runner, path)
        assert "2m" in Path(path).read_text(encoding="utf-8")


def test_static_pods_have_the_settings(old: Old) -> None:
    documents = old.documents(InitConfiguration={"timeouts": {config.STARTUP_TIMEOUT: "10m"}})
    manifests = generate.static_pods(old.runner, config.dump(documents))
    assert sorted(manifests) == sorted(generate.MANIFESTS)
    container = yaml.safe_load(manifests["kube-apiserver"])["spec"]["containers"][0]
    assert "--max-requests-inflight=500" in container["command"]


def test_it_reads_what_a_newer_kubeadm_has_stored(old: Old) -> None:
    """In an upgrade, the other control plane nodes are compared by the kubeadm that wrote their manifests."""
    stored = (Path(__file__).parents[1] / "unit/fixtures/kubeadm/1.31.4/cluster_configuration.yaml").read_text()
    text = config.dump(old.documents()[:1]) + "---\n" + generate.with_version(stored, old.version)
    assert "--max-requests-inflight=500" in generate.static_pods(old.runner, text)["kube-apiserver"]


@pytest.mark.parametrize("old", versions("1.29", "1.31"), indirect=True)
@pytest.mark.parametrize("flags", [{}, {"authorization-mode": "Node,RBAC"}], ids=str)
def test_a_change_uploads_what_the_plan_expects(old: Old, flags: dict[str, Any], tmp_path: Path) -> None:
    overlay = {"ClusterConfiguration": {"certificatesDir": str(old.pki)}}
    documents = config.init_documents(
        config.Cluster(old.version, api_server=config.Component(flags), extra=overlay), NODE
    )

    def stored(*argv: str) -> dict[str, Any]:
        with command.config_file(config.dump(documents)) as path:
            printed = dry_run.run(old.runner, ["kubeadm", "init", *argv, "--dry-run", "--config", path], str(tmp_path))
        return {"kubeadm-config": output.dry_run_config_maps(printed)["kubeadm-config"]}

    created = stored("--skip-phases", ",".join({*generate.SKIPPED, "kubelet-start"} - {"certs", "kubeconfig"}))
    wanted = generate.Generated(config_maps=generate.as_uploaded(created, documents))
    for live in (created, stored("phase", "upload-config", "kubeadm")):
        assert drift.plan(wanted, drift.Live(config_maps=live)).diffs == ()


def test_the_kubelet_flags_of_a_worker(old: Old) -> None:
    assert "--v=2" in generate.worker_flags(old.runner, NODE, {})


def test_system_objects_and_addons(old: Old) -> None:
    documents = old.documents()
    with command.config_file(config.dump(documents)) as path:
        command.run(old.runner, ["init", "phase", "certs", "ca", "--config", path], 60)
    authority = old.pki / "ca.crt"
    authority.write_bytes(authority.read_bytes() * 2)  # as in a CA rotation
    found = from_kubeadm.objects(old.runner, "https://10.64.0.11:6443", config.dump(documents[1:2]), documents[2:])
    assert {"kubeadm-config", "kubelet-config", "coredns", "kube-proxy"} <= {key.name for key in found}
    assert yaml.safe_load(found[CLUSTER_INFO]["data"]["kubeconfig"])["clusters"][0]["cluster"] == {
        "server": "https://10.64.0.11:6443",
        "certificate-authority-data": base64.b64encode(authority.read_bytes()).decode(),
    }
    printed = {name: addons.printed(old.runner, name, documents) for name in config.ADDONS}
    assert [printed[one.addon][one.kind]["metadata"]["name"] for one in addons.OBJECTS] == [
        one.name for one in addons.OBJECTS
    ]
    assert not list(Path(paths.RUN).iterdir())


def test_encrypt_secrets_leaves_the_configuration_that_kubeadm_would_store(old: Old) -> None:
    """Any other text would be reported as drift."""

    def stored(encryption_file: str) -> str:
        flags = config.Component({"audit-log-maxage": 30, "max-requests-inflight": 500})
        extra = {"ClusterConfiguration": {"certificatesDir": str(old.pki)}}
        cluster = config.Cluster(old.version, api_server=flags, encryption_file=encryption_file, extra=extra)
        documents = config.cluster_documents(cluster)
        found = from_kubeadm.objects(old.runner, "https://10.64.0.11:6443", config.dump(documents[:1]), documents[1:])
        return str(found[KUBEADM_CONFIG]["data"]["ClusterConfiguration"])

    with command.config_file(config.dump(old.documents())) as path:
        command.run(old.runner, ["init", "phase", "certs", "ca", "--config", path], 60)
    assert flag.in_cluster_configuration(stored("")) == stored(paths.ENCRYPTION)


def test_it_generates_the_control_plane_of_a_restore_drill(old: Old, tmp_path: Path) -> None:
    tags = {copy.ETCD: "3.5.12-0", copy.API_SERVER: old.version}
    references = {name: f"registry.k8s.io/{name}:{tag}" for name, tag in tags.items()}
    made = binaries_archive.create(old.runner, tmp_path, old.program, references)
    assert Path(f"{tmp_path / copy.API_SERVER}{pod.value(made.api_server, 'tls-cert-file')}").is_file()
    assert Path(f"{tmp_path / copy.ETCD}{pod.value(made.etcd, 'cert-file')}").is_file()


def test_it_lists_the_images(old: Old) -> None:
    text = images.configuration(old.version, "mirror.example.com", NODE.cri_socket, {})
    listed = old.runner.run(["kubeadm", "config", "images", "list", "--config=/dev/stdin"], stdin=text).stdout
    assert f"mirror.example.com/kube-apiserver:{old.version}" in listed.split()


@pytest.mark.parametrize("action", [upgrade.APPLY, upgrade.NODE])
def test_it_knows_the_flags_of_an_upgrade(old: Old, action: str) -> None:
    flags = upgrade.flags(old.version, action, upgrade.Settings(["Swap", "Mem"], "/patches", etcd_upgrade=False))
    assert old.runner.run(["kubeadm", "upgrade", action, *flags, "--help"], check=False).rc == 0
