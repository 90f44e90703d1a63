# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Applies changed settings to a live node, one component at a time."""

from __future__ import annotations

import socket
import ssl
import tempfile
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from .._core import clock, files, http, mappings, paths
from .._core.errors import KubeopsError
from .._core.ip import as_address
from .._core.plan import Plan, Step, refuse
from .._core.runner import Runner
from .._etcd import change
from .._kube import api_object, static_pod
from .._kube.api import AS_KUBEADM, ApiClient, admin, config_map_data, object_path
from . import (
    addons,
    command,
    component,
    config,
    containers,
    drift,
    generate,
    kubelet_drain,
    kubelet_settings,
    local_health,
    own_etcd,
    probe,
)
from .local_health import API_SERVER, ETCD, KUBELET

NAMESPACE = "kube-system"
SERVED_TIMEOUT = 300.0
PHASE_TIMEOUT = 120.0
RESTART_TIMEOUT = 30.0
POLL_SECONDS = 1.0
KUBE_PROXY = object_path("daemonsets", "kube-proxy", NAMESPACE, "apps/v1")
KUBE_PROXY_ANNOTATION = "kubeops.io/config-applied"
STILL_FULL = (
    "etcd is full, so kubeadm's ConfigMaps are not updated yet. That follows when every member has room: after a "
    "higher quota on all control plane nodes, or after maintain_etcd and another run."
)


def observe_control_plane(api: ApiClient) -> drift.Live:
    """Read the files and ConfigMaps that kubeadm generated from its settings."""
    return replace(
        _own_files(),
        config_maps={name: config_map_data(api, name) for name in ("kubeadm-config", "kubelet-config", "kube-proxy")},
        served_names=served_names(api.url),
    )


def _own_files() -> drift.Live:
    return drift.Live(
        manifests=files.read_named(paths.MANIFESTS, generate.MANIFESTS, ".yaml"),
        kubelet=files.read_named(paths.KUBELET, generate.KUBELET_FILES),
    )


def own_version() -> str:
    """Return the version that this node's API server has by its manifest."""
    return own_etcd.api_server().version


def found_addresses(live: drift.Live) -> list[str]:
    """Return the addresses that the kubelet detected; none if --node-ip is set."""
    if "--node-ip" in live.kubelet.get(generate.FLAGS_FILE, ""):
        return []
    return api_object.internal_ips(probe.own_node())


def observe_worker() -> drift.Live:
    """Read what the kubelet of a worker runs with."""
    return drift.Live(kubelet=files.read_named(paths.KUBELET, generate.KUBELET_FILES))


def plan_worker(
    runner: Runner, node: config.Node, extra: Mapping[str, Mapping[str, Any]], *, keep_flags: bool = False
) -> Plan:
    """Plan the changes to a worker's kubelet configuration and flags.

    keep_flags: keep flags that are not in the settings.
    """
    live = observe_worker()
    own = live.kubelet.get(generate.FLAGS_FILE, "")
    flags = drift.with_join_flags(generate.worker_flags(runner, node, extra), own)
    if keep_flags:
        flags = drift.without_running(flags, own, kubelet_settings.running_flags())
        flags = drift.with_more_flags(drift.without_found(flags, found_addresses(live)), own)
    wanted = {**generate.worker(runner, node.patches).kubelet, generate.FLAGS_FILE: flags}
    return drift.plan(generate.Generated(kubelet=wanted), live)


def wanted_names(cluster: config.Cluster, node: config.Node) -> list[str]:
    """Return the names the operator may rely on in the API server's certificate."""
    host = urlsplit(f"//{cluster.endpoint}").hostname if cluster.endpoint else ""
    return [name for name in (*cluster.extra_sans, host, node.address) if name]


def served_names(url: str, context: ssl.SSLContext | None = None) -> frozenset[str]:
    """Return the SANs of the served certificate, which may differ from the file on disk. context: for etcd."""
    parts, server = urlsplit(url), "etcd" if context else "the API server"
    context = context or http.tls_context(paths.CA_CERT, None, None, insecure=False)
    address = (parts.hostname or "", parts.port or 443)
    try:
        plain = socket.create_connection(address, timeout=5)
        with context.wrap_socket(plain, server_hostname=address[0]) as secured:
            names = (secured.getpeercert() or {}).get("subjectAltName", ())
    except OSError as error:
        raise KubeopsError(
            f"{server} at {url} did not present a certificate",
            seen=str(error),
            fix="check that it is running, then run again",
        ) from error
    # OpenSSL writes every part of an IPv6 address, and in capitals.
    return frozenset(str(as_address(str(entry[1])) or entry[1]) for entry in names)


def restarted(planned: Plan) -> list[str]:
    """The components that the plan restarts. A certificate is reloaded without a restart."""
    pods = [step.data["name"] for step in planned.steps if step.action == drift.MANIFEST]
    return [*pods, KUBELET] if any(step.action == drift.KUBELET for step in planned.steps) else pods


def act(runner: Runner, planned: Plan, documents: Sequence[config.Document], url: str) -> Plan:
    """Carry out the steps in their order, waiting for each component before the next. Returns what was done.

    A full etcd cannot store the ConfigMaps. With a higher quota, the last control plane to get it does that.
    """
    for step in planned.steps:
        if step.action == drift.CERTIFICATE:
            _renew_certificate(runner, step, documents, url)
        elif step.action == drift.MANIFEST:
            _replace_manifest(runner, step)
    kubelet(runner, planned)
    stored = [step for step in planned.steps if step.action == drift.CONFIG_MAP]
    if (stored or ETCD in restarted(planned)) and not _etcd_has_room():
        done = tuple(step for step in planned.steps if step not in stored)
        return replace(planned, steps=done, warnings=(*planned.warnings, *([STILL_FULL] if stored else ())))
    _config_maps(runner, stored, documents)
    return planned


def _etcd_has_room() -> bool:
    """Whether the NOSPACE alarm is off. It is cleared once every member has room, as after a higher quota."""
    etcd = own_etcd.local_etcd()
    return etcd is None or change.clear_if_room(etcd)


def kubelet(runner: Runner, planned: Plan) -> None:
    """Write the kubelet's files, restart it, and wait until it is healthy; roll back on failure."""
    texts = kubelet_files(planned)
    states = [step.target for step in planned.steps if step.action == kubelet_drain.RESET]
    if states:
        try:
            component.ResetKubelet(runner, states=states).replace(texts)
        except KubeopsError as error:
            error.fix += ". The node stays cordoned meanwhile"
            raise
        # The next node's pods need a place to go. cluster_verify reports a node that stays NotReady.
        clock.until(lambda: kubelet_drain.own_node().ready, PHASE_TIMEOUT, POLL_SECONDS)
    elif texts:
        component.Kubelet(runner).replace(texts)


def kubelet_files(planned: Plan) -> dict[str, str]:
    """The new texts of the kubelet's files, by path."""
    return {step.target: step.data["text"] for step in planned.steps if step.action == drift.KUBELET}


def is_down(api: ApiClient) -> bool:
    """Whether this node's API server stays unready for longer than a restart takes."""
    return not clock.until(api.ready, RESTART_TIMEOUT, POLL_SECONDS)


def plan_revival(runner: Runner, documents: Sequence[config.Document]) -> Plan:
    """Plan the repair of this node's API server without using the API.

    Only components that are down and differ from the settings are replaced. The others wait until the API responds.
    """
    wanted, live = generate.without_api(runner, documents), _own_files()
    refuse(drift.refuse_remaking(wanted, live))
    broken = {API_SERVER} if local_health.healthy(ETCD) else {API_SERVER, ETCD}
    if ETCD in broken:
        own_etcd.require_same_data(*(static_pod.parse(side.manifests.get(ETCD, "")) for side in (live, wanted)))
    return drift.plan(
        generate.Generated(
            manifests={name: text for name, text in wanted.manifests.items() if name in broken},
            kubelet={} if local_health.healthy(KUBELET) else wanted.kubelet,
        ),
        live,
    )


def revive(runner: Runner, planned: Plan) -> None:
    """Carry out that plan: the kubelet first, because it starts the others."""
    kubelet(runner, planned)
    for step in planned.steps:
        if step.action == drift.MANIFEST:
            name = step.data["name"]
            component.StaticPod(runner, name, alone=name == ETCD).replace({step.target: step.data["text"]})
    component.StaticPod(runner, API_SERVER).require_healthy()


def _config_maps(runner: Runner, steps: Sequence[Step], documents: Sequence[config.Document]) -> None:
    by_name = {step.data["name"]: step for step in steps}
    if by_name.keys() & {"kubeadm-config", "kubelet-config"}:
        with command.config_file(config.dump(documents)) as path:
            command.run(runner, ["init", "phase", "upload-config", "all", "--config", path], PHASE_TIMEOUT)
    if "kube-proxy" not in by_name:
        return
    if not _update_edited_kube_proxy([step for step in steps if step.data["name"] == "kube-proxy"]):
        # This phase uses the endpoint only as the server in kube-proxy's kubeconfig.
        server = urlsplit(by_name["kube-proxy"].data.get("server", "")).netloc
        own = {"ClusterConfiguration": {"controlPlaneEndpoint": server}} if server else {}
        with command.config_file(
            config.dump([mappings.merge(document, own.get(document["kind"], {})) for document in documents])
        ) as path:
            command.run(runner, ["init", "phase", "addon", "kube-proxy", "--config", path], PHASE_TIMEOUT)
    _restart_kube_proxy()


def _update_edited_kube_proxy(steps: Sequence[Step]) -> bool:
    """Write only the ConfigMap if the DaemonSet has manual edits, which kubeadm's phase would undo."""
    data = {key: text for step in steps for key, text in step.data["data"].items()}
    with admin() as api:
        edited = addons.manual_fields(api.get(KUBE_PROXY) or {})
        return bool(edited) and api.patch(addons.PROXY_CONFIG.path + AS_KUBEADM, {"data": data}) is not None


def _restart_kube_proxy() -> None:
    """A changed ConfigMap restarts nothing; a changed pod template triggers a rolling restart."""
    annotation = {KUBE_PROXY_ANNOTATION: clock.now().isoformat(timespec="seconds")}
    with admin() as api:
        api.patch(KUBE_PROXY + AS_KUBEADM, {"spec": {"template": {"metadata": {"annotations": annotation}}}})


def _renew_certificate(runner: Runner, step: Step, documents: Sequence[config.Document], url: str) -> None:
    def configuration(directory: str) -> str:
        elsewhere = {"ClusterConfiguration": {"certificatesDir": directory}}
        return config.dump([mappings.merge(document, elsewhere.get(document["kind"], {})) for document in documents])

    renew_certificate(runner, configuration, step.data["names"], url)


def renew_certificate(runner: Runner, configuration: Callable[[str], str], names: Collection[str], url: str) -> None:
    """Reissue the API server certificate, which is reloaded without a restart.

    It is generated in a temporary directory on tmpfs, so that the one in use is never missing. configuration: returns
    kubeadm's documents for that directory. names: the SANs that must be served afterwards.
    """
    Path(paths.RUN).mkdir(mode=0o700, parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=paths.RUN) as scratch:
        for name in ("ca.crt", "ca.key"):
            files.copy(f"{paths.PKI}/{name}", scratch)
        with command.config_file(configuration(scratch)) as path:
            command.run(runner, ["init", "phase", "certs", "apiserver", "--config", path], PHASE_TIMEOUT)
        for name, mode in (("apiserver.key", 0o600), ("apiserver.crt", 0o644)):
            content = Path(scratch, name).read_bytes()
            files.write_atomic(f"{paths.PKI}/{name}", content, mode=mode, backup=True)
    _wait_until_served(names, url)


def _replace_manifest(runner: Runner, step: Step) -> None:
    name, new = step.data["name"], step.data["text"]
    old = files.read_text(step.target) or ""
    # A member that has written in a newer format may not start as an older one.
    roll_back = name != ETCD or static_pod.parse(old).image == static_pod.parse(new).image
    if not roll_back:
        containers.require_image(static_pod.parse(new).image)
    component.StaticPod(runner, name).replace({step.target: new}, roll_back=roll_back)


def _wait_until_served(names: Collection[str], url: str) -> None:
    missing = clock.watch(lambda: set(names) - served_names(url), lambda seen: not seen, SERVED_TIMEOUT, POLL_SECONDS)
    if missing:
        raise KubeopsError(
            f"the API server did not serve its new certificate within {SERVED_TIMEOUT:g} s",
            seen=f"the certificate at {url} lacks the SANs {', '.join(sorted(missing))}",
            fix="check its log, then run again; the replaced files are in /var/lib/kubeops/backups",
        )
