# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes the node's kubeadm state. Read-only; never fails because something is missing."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from contextlib import AbstractContextManager
from pathlib import Path
from typing import TYPE_CHECKING, Any

from .._core import clock, files, http, key_order, paths
from .._core.errors import KubeopsError
from .._core.runner import Runner
from .._etcd import initial_flags, service_data
from .._host import duplicate_manifests
from .._host.hardening import probe as hardening
from .._kube import api_object, kubeconfig, static_pod
from .._kube.api import ApiClient, authenticated
from .._kube.kubelet_api import as_kubelet
from . import ca_hash, journal, made_with, state

if TYPE_CHECKING:
    from .._core.node_model import Kubernetes

# A local API server answers in milliseconds or is not there.
TIMEOUT_SECONDS = 2.0
# On a busy machine etcd keeps all API servers waiting at the same moment, and for a while none says that it is ready.
READY_SECONDS = 6.0
PROGRAM_SECONDS = 30.0
DATABASE = "member/snap/db"
# The modification time that first_member.py gives to a new database. etcd writes to the file whenever it starts.
UNUSED = 1
CONTROL_PLANE_LABEL = "node-role.kubernetes.io/control-plane"


def probe_kubernetes(runner: Runner) -> Kubernetes:
    """Return what is known of Kubernetes on this node."""
    del runner  # everything is read from files and sockets; the signature is the probes' own
    manifests = _manifests()
    kubelet_conf = files.read_text(paths.KUBELET_CONF) or ""
    name = own_node_name()
    api_ready = _api_ready(manifests)
    cluster = _cluster_markers(name, _api_url(manifests, api_ready, kubelet_conf))
    etcd = manifests.get("etcd")
    seen = {
        "etcd_member": _etcd_member(manifests, name),
        "serves": api_ready,
        "etcd_works": healthy(static_pod.etcd_health_url(etcd)) if etcd else None,
    }
    markers = _markers(manifests, {**cluster, **seen})
    concluded = state.classify(markers)
    return {
        "state": concluded.state,
        "role": concluded.role,
        "evidence": list(concluded.evidence),
        "node_name": name,
        "server": kubeconfig.server(kubelet_conf),
        "cluster_ca": ca_hash.cluster_ca(files.read_text(paths.CA_CERT) or ""),
        "markers": markers.as_dict(),
        "api_ready": api_ready,
        "kubelet_healthy": _kubelet_healthy(),
        "components": {key: {"image": pod.image, "version": pod.version} for key, pod in manifests.items()},
        "made_with": made_with.observe(
            manifests, files.read_text(paths.KUBELET_CONFIG) or "", cluster.pop("configuration", "")
        ).as_dict(),
        "api_server_files": api_server_files(manifests.get("kube-apiserver", static_pod.StaticPod())),
        "etcd_member": markers.etcd_member,
        "etcd_settled": not initial_flags.begins_a_cluster(etcd) if etcd else None,
        "hardening": hardening.recorded(),
        "kubespray": Path(paths.KUBESPRAY_KUBELET_FLAGS).exists(),
        "duplicate_manifests": [found.as_dict() for found in duplicate_manifests.find()],
    }


def programs(runner: Runner) -> dict[str, str]:
    """Versions of kubelet and kubeadm, if they are installed and report one."""
    asked = {"kubelet": ("--version",), "kubeadm": ("version", "--output", "short")}
    found = {
        name: runner.run([name, *options], timeout=PROGRAM_SECONDS, check=False).stdout.strip().rpartition(" ")[2]
        for name, options in asked.items()
        if runner.which(name)
    }
    return {name: version for name, version in found.items() if version}


def own_node_name() -> str:
    """Name of this machine's Node, empty where it has no identity yet."""
    return kubeconfig.node_name(files.read_text(paths.KUBELET_CONF) or "", files.read_text(paths.KUBELET_CLIENT) or "")


def own_node(server: str = "") -> dict[str, Any] | None:
    """This machine's Node object, asked for as its kubelet; None where no answer came. server: its own, or a URL."""
    return _as_kubelet(server, f"/api/v1/nodes/{own_node_name()}")


def lease_renewed(server: str = "") -> str:
    """When the kubelet last renewed its node's lease, as own_node; empty without a response, or there is no lease."""
    found = _as_kubelet(server, f"/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/{own_node_name()}")
    return str((found or {}).get("spec", {}).get("renewTime", ""))


def _as_kubelet(server: str, path: str) -> dict[str, Any] | None:
    answer = _get(as_kubelet, server, path)
    if answer is None or answer.status != 200:
        return None
    found: dict[str, Any] = json.loads(answer.body)
    return found


def has_unused_data(data_dir: str) -> bool:
    """Whether an unfinished init has created this etcd data, and no member has started on it."""
    database = Path(data_dir, DATABASE)
    return journal.unfinished().get("operation") == "init" and database.exists() and database.stat().st_mtime == UNUSED


def api_server_files(apiserver: static_pod.StaticPod) -> dict[str, str]:
    """Fingerprints of the inventory's files that flags name, by path. A file that was edited on the node has none."""
    named = [path for values in apiserver.arguments.values() for path in values]
    ours = [path for path in named if path.startswith(f"{paths.API_SERVER_FILES}/") and Path(path).is_file()]
    intact = [path for path in ours if (files.sha256(path) or "")[:8] == Path(path).stem.rpartition("-")[2]]
    return {path: key_order.fingerprint(files.read_text(path) or "") for path in intact}


def _manifests() -> dict[str, static_pod.StaticPod]:
    texts = {name: files.read_text(f"{paths.MANIFESTS}/{name}.yaml") for name in ("etcd", *static_pod.KUBERNETES)}
    return {name: static_pod.parse(text) for name, text in texts.items() if text is not None}


def _markers(manifests: dict[str, static_pod.StaticPod], cluster: dict[str, Any]) -> state.Markers:
    mark = journal.unfinished()
    apiserver = manifests.get("kube-apiserver", static_pod.StaticPod())
    data = manifests.get("etcd", static_pod.StaticPod()).data_dir or paths.ETCD_DATA
    has_data = Path(data, "member").is_dir() and not has_unused_data(data)
    return state.Markers(
        manifests=tuple(sorted(manifests)),
        local_etcd=static_pod.uses_local_etcd(apiserver),
        ca=Path(paths.CA_CERT).exists(),
        admin_conf=Path(paths.ADMIN_CONF).exists(),
        kubelet_conf=Path(paths.KUBELET_CONF).exists(),
        bootstrap_conf=Path(paths.BOOTSTRAP_CONF).exists(),
        kubelet_config=Path(paths.KUBELET_CONFIG).exists(),
        etcd_data=has_data,
        etcd_service=has_data and "etcd" not in manifests and service_data.belongs_to_service(data),
        unfinished=mark.get("operation", ""),
        unfinished_role=mark.get("role", ""),
        running=bool(mark) and journal.running(),
        node_registered=cluster.get("node_registered"),
        cluster_config=cluster.get("cluster_config"),
        control_plane_label=cluster.get("control_plane_label"),
        etcd_member=cluster.get("etcd_member"),
        serves=cluster.get("serves"),
        etcd_works=cluster.get("etcd_works"),
        was_member=mark.get("was_member") == "True",
    )


def _api_ready(manifests: dict[str, static_pod.StaticPod]) -> bool | None:
    apiserver = manifests.get("kube-apiserver")
    if apiserver is None:
        return None
    url = static_pod.local_url(apiserver)
    return bool(url) and clock.until(lambda: healthy(f"{url}/readyz"), READY_SECONDS)


def _api_url(manifests: dict[str, static_pod.StaticPod], ready: bool | None, kubelet_conf: str) -> str:
    """The node's own API server where it answers, else the cluster's.

    The kubelet of a control plane uses no other API server than its own, the administrator the endpoint.
    """
    if ready:
        return static_pod.local_url(manifests["kube-apiserver"])
    return kubeconfig.server(files.read_text(paths.ADMIN_CONF) or "") or kubeconfig.server(kubelet_conf)


def _cluster_markers(name: str, url: str) -> dict[str, Any]:
    """What the cluster says of this node, asked as the kubelet, which may read exactly this."""
    if not (name and url and Path(paths.CA_CERT).exists()):
        return {}
    node = _get(as_kubelet, url, f"/api/v1/nodes/{name}")
    config = _get(as_kubelet, url, "/api/v1/namespaces/kube-system/configmaps/kubeadm-config") if node else None
    return {
        "node_registered": _exists(node),
        "cluster_config": _exists(config),
        "control_plane_label": _labelled(node),
        "configuration": json.loads(config.body)["data"]["ClusterConfiguration"] if _exists(config) and config else "",
    }


def _get(connect: Callable[[], AbstractContextManager[ApiClient]], server: str, path: str) -> http.Response | None:
    """None without usable credentials or a response: both are observations here. server overrides the client's."""
    try:
        with connect() as client:
            return client.at(server or client.url).within(TIMEOUT_SECONDS).request(path)
    except KubeopsError:
        return None


def _as_admin() -> AbstractContextManager[ApiClient]:
    """A client for the cluster's endpoint, with admin.conf."""
    text = files.read_text(paths.ADMIN_CONF) or ""
    return authenticated(kubeconfig.server(text), kubeconfig.identity(text, paths.ADMIN_CONF).pem)


def _kubelet_healthy() -> bool | None:
    config = files.read_text(paths.KUBELET_CONFIG)
    if config is None:
        return None
    return healthy(kubeconfig.kubelet_health_url(config))


def healthy(url: str) -> bool:
    """Tell whether a health endpoint answers with 200."""
    answer = _ask(url, insecure=True)
    return answer is not None and answer.status == 200


def _etcd_member(manifests: dict[str, static_pod.StaticPod], name: str) -> bool | None:
    """Whether etcd lists this node's member. A removed member does not respond, so the others are asked too."""
    pod = manifests.get("etcd")
    if pod is None:
        return None
    listed = _lists_member(pod, static_pod.etcd_urls(pod, ()))
    return _lists_member(pod, static_pod.etcd_urls(pod, _other_control_planes(name))[1:]) if listed is None else listed


def _lists_member(pod: static_pod.StaticPod, urls: Sequence[str]) -> bool | None:
    for url in urls:
        answer = _ask(
            f"{url}/v3/cluster/member/list",
            method="POST",
            body="{}",
            ca_file=paths.ETCD_CA,
            cert_file=paths.ETCD_CLIENT_CERT,
            key_file=paths.ETCD_CLIENT_KEY,
        )
        if answer is not None and answer.status == 200:
            return static_pod.lists_member(pod, json.loads(answer.body).get("members", []))
    return None


def _other_control_planes(name: str) -> list[str]:
    """Their addresses, asked through the cluster's endpoint as its administrator; none where no answer came."""
    answer = _get(_as_admin, "", f"/api/v1/nodes?labelSelector={CONTROL_PLANE_LABEL}")
    if answer is None or answer.status != 200:
        return []
    others = [node for node in json.loads(answer.body)["items"] if node["metadata"]["name"] != name]
    return [address for node in others for address in api_object.internal_ips(node)]


def _ask(url: str, **options: Any) -> http.Response | None:
    """No answer is an observation here, not an error."""
    try:
        return http.request(url, timeout=TIMEOUT_SECONDS, **options)
    except KubeopsError:
        return None


def _exists(answer: http.Response | None) -> bool | None:
    """Forbidden or unavailable says nothing about existence."""
    return {200: True, 404: False}.get(answer.status) if answer else None


def _labelled(answer: http.Response | None) -> bool | None:
    if answer is None or answer.status != 200:
        return None
    return CONTROL_PLANE_LABEL in json.loads(answer.body)["metadata"].get("labels", {})
