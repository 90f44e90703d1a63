# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts the first control plane node on restored data. Every step can be repeated.

A kubelet stops the pods that its API server does not list. So the data is in place before the keys are: no API server
that the workers trust ever runs on an empty etcd.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._etcd import initial_flags, restore
from ..._etcd.packing import Packer
from ..._etcd.programs import Source
from ..._etcd.sealed import Files
from ..._kube import api_object, static_pod
from ..._kube.api import ApiClient, admin, object_path
from ..._kubeadm import act, certificates_dir, command, config, credentials, generate, journal, plan
from ..._kubeadm.own_etcd import local_etcd
from ..._kubeadm.probe import CONTROL_PLANE_LABEL
from ..._kubeadm.state import CONTROL_PLANE

# The restored data has the add-ons and the bootstrap roles. The other phases are run one by one.
SKIPPED = (
    "preflight,etcd,wait-control-plane,upload-config,upload-certs,mark-control-plane,bootstrap-token,"
    "kubelet-finalize,addon,show-join-command"
)
WAIT_SECONDS = 300.0


@dataclass(frozen=True)
class Request:
    """The options of the module kubeadm_rebuild."""

    node: config.Node
    extra: Mapping[str, Mapping[str, Any]]
    documents: Sequence[config.Document]
    files: Files
    snapshot: Mapping[str, Any]
    staying: Collection[str]
    wait_for_network: bool


def start(runner: Runner, request: Request) -> None:
    """Restore, start and register the node. The caller holds the node's lock."""
    # kubeadm accepts no other name beside "all".
    node = request.node if "all" in request.node.ignore_preflight else act.tolerant(request.node)
    init = config.init_documents(config.Cluster("", extra=request.extra), node)[0]
    # kubeadm would record a skipped add-on as disabled.
    text = config.dump([{**init, "skipPhases": []}, *request.documents])
    with command.config_file(text) as path:

        def kubeadm(*words: str) -> None:
            command.run(runner, ["init", *words, "--config", path], act.TIMEOUT_SECONDS)

        if not journal.unfinished():
            kubeadm("phase", "preflight")  # also pulls the image that has etcdutl
        journal.begin(plan.INIT, CONTROL_PLANE)
        if "external" not in request.documents[0]["etcd"]:
            _restore(runner, generate.static_pods(runner, text)["etcd"], request.snapshot)
        certificates_dir.link(request.documents[0].get("certificatesDir", ""), control_plane=True)
        _install(request.files)
        kubeadm("--skip-phases", SKIPPED)
        with admin() as api:
            _wait_for_api(api)
            forget_old_nodes(api, request.staying)
            release_leases(api, request.snapshot["revision"])
            # This restarts the kubelet, which then registers its Node and mirror pods at once.
            kubeadm("phase", "kubelet-finalize", "all")
            kubeadm("phase", "upload-config", "all")
            kubeadm("phase", "mark-control-plane")
            if request.wait_for_network:
                _wait_until_ready(api, request.node.name)
    journal.end()
    act.verify(runner, CONTROL_PLANE)


def _restore(runner: Runner, manifest: str, snapshot: Mapping[str, Any]) -> None:
    """Existing data is that of an interrupted rebuild, and may have newer writes."""
    pod = static_pod.parse(manifest)
    name, data_dir = pod.argument("name"), pod.argument("data-dir")
    if not Path(data_dir, "member").exists():
        members = {name: pod.argument("initial-advertise-peer-urls")}
        wanted = restore.Request(data_dir=data_dir, name=name, initial_cluster=members, **snapshot["restore"])
        restore.run(wanted, Source(runner, snapshot["bin_dir"], pod.image), Packer(runner), act=True)
    _install({f"{paths.MANIFESTS}/etcd.yaml": initial_flags.settled(manifest)})


def _install(wanted: Files) -> None:
    """Unlike a join, replace existing files: kubeadm reset leaves the encryption keys of an earlier cluster."""
    for path, text in wanted.items():
        directory = Path(path) if path.endswith("/") else Path(path).parent
        directory.mkdir(mode=0o755, parents=True, exist_ok=True)
        if text is not None and not path.endswith("/") and files.read_text(path) != text:
            files.write_atomic(path, text, mode=0o644 if path.endswith("ca.crt") else 0o600, backup=True)


def _wait_for_api(api: ApiClient) -> None:
    """Alarms are restored with the snapshot, and block writes. etcd raises them again if the cause remains."""
    etcd = local_etcd()
    try:
        if etcd:
            for member, alarm in clock.watch(etcd.alarms, lambda _alarms: True, WAIT_SECONDS, 0.5):
                etcd.disarm(member, alarm)
        clock.until(api.ready, WAIT_SECONDS, 0.5)
        api.require_healthy()
    except KubeopsError as error:
        raise KubeopsError(
            "the control plane did not start on the restored data",
            seen=f"{error.what}: {error.seen}",
            fix="find the cause with diagnose_cluster, then run rebuild_cluster again",
        ) from error


def forget_old_nodes(api: ApiClient, staying: Collection[str]) -> None:
    """Delete the old control plane Nodes and their pods. One whose name stays keeps its labels and workloads.

    Mirror pods always go: kubeadm join reads etcd's addresses from them (getEtcdEndpoints in app/util/etcd/etcd.go).
    A providerID cannot be changed, and names the lost machine.
    An empty worker's Node is only marked as not Ready: kubeadm join refuses the name of a Ready one.
    """
    for node in api.items(object_path("nodes", "")):
        name = node["metadata"]["name"]
        if CONTROL_PLANE_LABEL not in node["metadata"].get("labels", {}):
            if name in staying:
                credentials.forget_as_asked(api, None, config.Node(name, ""), plan.READINESS)
            continue
        stays = name in staying and not node["spec"].get("providerID")
        for pod in api.items(f"{object_path('pods', '')}?fieldSelector=spec.nodeName={name}"):
            metadata = pod["metadata"]
            if not stays or "kubernetes.io/config.mirror" in metadata.get("annotations", {}):
                api.delete(f"{object_path('pods', metadata['name'], metadata['namespace'])}?gracePeriodSeconds=0")
        credentials.forget_as_asked(api, None, config.Node(name, ""), plan.READINESS if stays else plan.MEMBER)


def release_leases(api: ApiClient, revision: int) -> None:
    """Spare the new leaders the wait for leases that nobody has renewed since the snapshot."""
    for name in static_pod.LOCAL_PORTS:
        path = object_path("leases", name, "kube-system", "coordination.k8s.io/v1")
        lease = api.get(path)
        if lease and int(lease["metadata"]["resourceVersion"]) <= revision:
            api.delete_unchanged(path, lease)


def _wait_until_ready(api: ApiClient, name: str) -> None:
    """create_cluster takes a node that is not Ready for a sign that the cluster needs the default pod network."""
    if not clock.until(lambda: api_object.is_ready(api.get(object_path("nodes", name)) or {}), WAIT_SECONDS):
        raise KubeopsError(
            f"the API is back, but the cluster's pod network has not started on {name}",
            seen=f"the Node is not Ready after {WAIT_SECONDS:g} s",
            fix="set kubeops_cni to the cluster's pod network (none if it is externally managed), then run again",
        )
