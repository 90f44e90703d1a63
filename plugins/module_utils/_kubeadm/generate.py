# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Generates what kubeadm would write on this node now: the reference for the live files."""

from __future__ import annotations

import re
import shutil
import tempfile
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from .._core import files, paths, simple_yaml
from .._core.errors import KubeopsError
from .._core.runner import Runner
from .._host.systemd import environment
from .._kube import kubeconfig, static_pod
from .._kube.api import admin, ready_url
from . import cluster_configuration, command, config, dry_run, output, stored_configuration
from .probe import own_node_name

# All phases but those that write what a running control plane reads. An addon is skipped only
# where it is not wanted: kubeadm notes a skipped addon as disabled in its ClusterConfiguration.
SKIPPED = (
    "preflight",
    "certs",
    "kubeconfig",
    "wait-control-plane",
    "upload-certs",
    "mark-control-plane",
    "bootstrap-token",
    "kubelet-finalize",
    "show-join-command",
)
# These ask the API.
UPLOADS = ("upload-config", "addon")
STATIC_PODS = ("etcd", "control-plane")
MANIFESTS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
FLAGS_FILE = "kubeadm-flags.env"
KUBELET_FILES = ("config.yaml", FLAGS_FILE)
INSTANCE_FILES = ("instance-config.yaml", FLAGS_FILE)
TIMEOUT_SECONDS = 60.0

_VERSION = re.compile(r"^(kubernetesVersion:\s*)\S+", re.MULTILINE)
# Where systemd-resolved runs, kubeadm gives this file to the kubelet of that machine. kubeadm init then uploads it for
# every node, kubeadm init phase upload-config does not (mutateResolverConfig in componentconfigs/kubelet_unix.go).
_FOUND_RESOLVER = re.compile(r"^resolvConf: /run/systemd/resolve/resolv\.conf\n", re.MULTILINE)
# kubeadm 1.29 adds its default to the settings while it generates the API server's manifest. So init uploads it, and
# init phase upload-config does not (getAPIServerCommand in phases/controlplane/manifests.go).
_ADDED_MODE = re.compile(
    r"^(?:  extraArgs:\n    authorization-mode: Node,RBAC\n(?!    )|    authorization-mode: Node,RBAC\n)", re.MULTILINE
)
_SOCKET = re.compile(r"^containerRuntimeEndpoint: unix://.*", re.MULTILINE)
# kubeadm 1.34 upgrade ignores KUBEADM_UPGRADE_DRYRUN_DIR, and leaves these directories behind (WriteKubeletConfigFiles
# in cmd/kubeadm/app/phases/upgrade/postupgrade.go).
_LEFT_BEHIND = re.compile(r"/etc/kubernetes/(tmp/kubeadm-(?:upgrade-dryrun|kubelet-config)\d+)")


@dataclass(frozen=True)
class Generated:
    """Files and ConfigMaps as kubeadm would generate them.

    Attributes:
        manifests: text by component.
        kubelet: text by file name below /var/lib/kubelet.
        config_maps: data by name of the ConfigMap in kube-system, for the keys kubeadm owns.
    """

    manifests: Mapping[str, str] = field(default_factory=dict)
    kubelet: Mapping[str, str] = field(default_factory=dict)
    config_maps: Mapping[str, Mapping[str, str]] = field(default_factory=dict)


def control_plane(runner: Runner, documents: Sequence[config.Document], addons: Sequence[str]) -> Generated:
    """Let kubeadm generate a control plane's files in a scratch directory on tmpfs."""
    return _init(runner, documents, [*SKIPPED, *config.unwanted_addons(addons)])


def without_api(runner: Runner, documents: Sequence[config.Document]) -> Generated:
    """Like control_plane, but without the ConfigMaps, so no API server is needed."""
    return _init(runner, documents, [*SKIPPED, *UPLOADS])


def from_cluster(
    runner: Runner, kubeadm: str, version: str, apiserver: static_pod.StaticPod, patches: str, etcd_tag: str = ""
) -> dict[str, str]:
    """Let a kubeadm, of this version, generate the static pods from the cluster's own configuration, by component.

    etcd_tag: replaces etcd's image tag, on which its flags depend.
    """
    with admin() as api:
        # In the middle of an upgrade the cluster's version is not this node's.
        cluster = with_version(stored_configuration.read(api), version)
    cluster = cluster_configuration.with_etcd_tag(cluster, etcd_tag) if etcd_tag else cluster
    port = int(apiserver.argument("secure-port", "6443"))
    document = dict(config.upload_certs_document("", apiserver.argument("advertise-address"), port))
    del document["certificateKey"]
    if patches:  # kubeadm takes no --patches beside --config
        document["patches"] = {"directory": patches}
    text = config.dump([{**document, "nodeRegistration": {"name": own_node_name()}}]) + "---\n" + cluster
    return static_pods(runner, text, kubeadm)


def with_version(cluster: str, version: str) -> str:
    """The ClusterConfiguration for another version of Kubernetes."""
    return _VERSION.sub(rf"\g<1>{version}", cluster)


def static_pods(runner: Runner, text: str, kubeadm: str = "kubeadm") -> dict[str, str]:
    """Let kubeadm generate the static pods of a configuration, by component. It needs no API server or kubeconfig."""
    with command.config_file(text) as path, tempfile.TemporaryDirectory(dir=paths.RUN) as scratch:
        for phase in (["control-plane", "all"], ["etcd", "local"]):
            argv = [kubeadm, "init", "phase", *phase, "--dry-run", "--config", path]
            dry_run.run(runner, argv, scratch)
        return files.read_named(scratch, MANIFESTS, ".yaml")


def worker_flags(runner: Runner, node: config.Node, extra: Mapping[str, Mapping[str, Any]]) -> str:
    """Let kubeadm generate the flags of a worker's kubelet; a join has no dry run without a token."""
    version = command.version(runner)
    with tempfile.TemporaryDirectory(dir=paths.RUN) as scratch:
        documents = config.kubelet_documents(version, node, extra, scratch)
        with command.config_file(config.dump(documents)) as path:
            skipped = ",".join((*SKIPPED, *UPLOADS, *STATIC_PODS))
            argv = ["init", "--dry-run", "--config", path, "--skip-phases", skipped]
            _dry_run(runner, argv, scratch)
        return files.read_text(f"{scratch}/{FLAGS_FILE}") or ""


def without_found_resolver(kubelet_config: str) -> str:
    """Return the kubelet configuration that nodes share: without what kubeadm found on the machine it ran on."""
    return _FOUND_RESOLVER.sub("", kubelet_config)


def shared(config_maps: Mapping[str, Mapping[str, str]], documents: Sequence[config.Document]) -> dict[str, Any]:
    """Return the ConfigMaps as kubeadm uploads them: its dry run has this machine's resolver among the settings."""
    if any("resolvConf" in document for document in documents if document["kind"] == "KubeletConfiguration"):
        return dict(config_maps)
    return {
        name: {key: without_found_resolver(text) for key, text in data.items()} if name == "kubelet-config" else data
        for name, data in config_maps.items()
    }


def without_added_mode(cluster: str) -> str:
    """Return the ClusterConfiguration without the authorization mode that kubeadm adds by itself."""
    return _ADDED_MODE.sub("", cluster)


def as_uploaded(config_maps: Mapping[str, Mapping[str, str]], documents: Sequence[config.Document]) -> dict[str, Any]:
    """Return the ConfigMaps of a dry run of init as the phase upload-config writes them (pure)."""
    maps = shared(config_maps, documents)
    if "kubeadm-config" in maps and '"authorization-mode"' not in config.dump(documents):
        maps["kubeadm-config"] = {key: without_added_mode(text) for key, text in maps["kubeadm-config"].items()}
    return maps


def _init(runner: Runner, documents: Sequence[config.Document], skipped: Sequence[str]) -> Generated:
    with tempfile.TemporaryDirectory(dir=paths.RUN) as scratch, command.config_file(config.dump(documents)) as path:
        # The phases that upload look for it here, to read from the live API; a dry run writes nothing.
        copy = files.copy(paths.ADMIN_CONF, scratch)
        # Without an answer, kubeadm prints the default Corefile as if it were due (cmd/kubeadm/app/phases/addons/dns).
        own = "" if set(UPLOADS) <= set(skipped) else ready_url()
        if own:
            files.write_atomic(copy, kubeconfig.with_server(files.read_text(copy) or "", own), mode=0o600)
        argv = ["init", "--dry-run", "--config", path, "--skip-phases", ",".join(skipped)]
        text = _dry_run(runner, argv, scratch)
        config_maps = as_uploaded(output.dry_run_config_maps(text), documents)
        return Generated(
            manifests=files.read_named(scratch, MANIFESTS, ".yaml"),
            kubelet=files.read_named(scratch, KUBELET_FILES),
            # The Corefile is printed only if it is missing, and is then recreated by addons.py.
            config_maps={name: data for name, data in config_maps.items() if name != "coredns"},
        )


def worker(runner: Runner, patches: str) -> Generated:
    """Let kubeadm generate the kubelet's configuration of a worker from the cluster's."""
    with tempfile.TemporaryDirectory(dir=paths.RUN) as scratch:
        # Without the node's own file a dry run assumes the default container runtime socket.
        for own in filter(Path.exists, (Path(paths.KUBELET, name) for name in INSTANCE_FILES)):
            files.copy(own, scratch)
        argv = ["upgrade", "node", "phase", "kubelet-config", "--dry-run", *(["--patches", patches] if patches else [])]
        text = _dry_run(runner, argv, scratch, "KUBEADM_UPGRADE_DRYRUN_DIR")
    generated = output.dry_run_file(text, paths.KUBELET_CONFIG)
    if output.dry_run_file(text, f"{paths.KUBELET}/{INSTANCE_FILES[0]}"):  # it has made one up
        own_files = [files.read_text(f"{paths.KUBELET}/{name}") or "" for name in INSTANCE_FILES]
        generated = with_own_socket(generated, own_files)
    return Generated(kubelet={"config.yaml": generated})


def with_own_socket(generated: str, own_files: Sequence[str]) -> str:
    """The dry run of kubeadm 1.34 reads none of the node's INSTANCE_FILES, and assumes containerd's socket (pure)."""
    instance, flags = own_files
    own = simple_yaml.top_level(instance, "containerRuntimeEndpoint")
    own = own or environment.flag_value(environment.flags_in(flags), "container-runtime-endpoint")
    return _SOCKET.sub(lambda line: f"containerRuntimeEndpoint: {own}" if own else line[0], generated)


def _dry_run(runner: Runner, argv: Sequence[str], scratch: str, variable: str = dry_run.VARIABLE) -> str:
    result = runner.run(["kubeadm", *argv], env={variable: scratch}, timeout=TIMEOUT_SECONDS, check=False)
    for directory in set(_LEFT_BEHIND.findall(f"{result.stdout}\n{result.stderr}")):
        shutil.rmtree(Path(paths.KUBERNETES, directory), ignore_errors=True)  # kubeadm may have removed it
    if result.rc != 0:
        what = "kubeadm cannot generate this node's configuration"
        fix = "if kubeadm's error names a setting, correct the variable that sets it; otherwise run again"
        if output.is_failed_request(output.error(result.stderr)):
            what += ", because a request to the API server failed"
            fix = "run again. If it keeps failing, check the load on the control plane, or run diagnose_cluster"
        raise KubeopsError(
            what,
            seen=output.error(result.stderr),
            fix=fix,
            details={"failed_phase": output.failed_phase(result.stderr)},
        )
    dry_run.collect(scratch)
    return dry_run.unindented(result.stdout)
