# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Turns the etcd service of a control plane node into kubeadm's static pod: the same member, data and CA.

The member gets the node's name. etcd takes its ID from the write-ahead log, and publishes name and client URLs at each
start (publishV3 in server/etcdserver/server.go). The API servers use all members until the last one has moved.
"""

from __future__ import annotations

import operator
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from ..._core import clock, files, http, mappings, paths
from ..._core.errors import KubeopsError, Refusal
from ..._core.plan import Plan, Refused, Step, named_diff
from ..._core.runner import Runner
from ..._etcd import access, initial_flags, leader, quorum, unmanaged
from ..._etcd.gateway import Gateway, first_answer
from ..._host import static_pods
from ..._host.runtime import cri
from ..._host.systemd.probe import read_units
from ..._kube import static_pod
from ..._kubeadm import command, component, config, containers, drift, kubelet_unit, local_health, own_etcd, reconfigure
from ..._kubeadm.local_health import API_SERVER, ETCD
from ..._pki import etcd_unit
from ..._version.version import numbers
from ..etcd_instance.unit import UNIT as ROLE_UNIT
from . import model, plan
from .model import BIN_DIR, Part, Request

UNIT = "/etc/systemd/system/etcd.service"
MANIFEST = str(static_pods.manifest(ETCD))
# kubeadm's phases, and the files that each writes.
CERTIFICATES = {
    "etcd-server": "etcd/server",
    "etcd-peer": "etcd/peer",
    "etcd-healthcheck-client": "etcd/healthcheck-client",
    "apiserver-etcd-client": "apiserver-etcd-client",
}
# The CA certificate comes last, and marks the others as complete.
FILES = [f"{name}.{kind}" for name in (*CERTIFICATES.values(), "etcd/ca") for kind in ("key", "crt")]
MEMBERS_SECONDS = 90.0
STOP_SECONDS = 120.0


def observe(runner: Runner) -> dict[str, Any] | None:
    """The service and the cluster's members; None without the service."""
    flags, member = settings(), unmanaged.from_environment(files.read_text(unmanaged.ENVIRONMENT) or "")
    if not flags or member is None:
        return None
    unit, client = read_units(runner, [ETCD])[ETCD], Gateway(member.client_url, **member.client)
    context = http.tls_context(client.ca_file, client.cert_file, client.key_file, insecure=False)
    return {
        "flags": flags,
        "version": _version(runner),
        "client": dict(member.client),
        "interrupted": not unit.enabled and not unit.active,
        "names": sorted(reconfigure.served_names(client.url, context)) if unit.active else [],
        "members": [status.as_dict() for status in _any_member(client).members_with_health()],
    }


def is_managed() -> bool:
    """Whether the unit is that of the role etcd."""
    return (files.read_text(UNIT) or "").startswith(ROLE_UNIT.partition("\n")[0])


def settings() -> dict[str, str]:
    """The flags of Kubespray's service; none once it has been replaced."""
    theirs = Path(UNIT).exists() and Path(unmanaged.ENVIRONMENT).exists() and not is_managed()
    found = etcd_unit.find() if theirs else None
    return dict(found.flags) if found else {}


def _version(runner: Runner) -> str:
    first = runner.run([f"{BIN_DIR}/etcd", "--version"], timeout=30).stdout.partition("\n")[0]
    return ".".join(map(str, numbers(first.rpartition(" ")[2])))


def _any_member(own: Gateway) -> Gateway:
    urls = [own.url, *own_etcd.api_server().argument("etcd-servers").split(",")]
    return first_answer([replace(own, url=url) for url in dict.fromkeys(urls) if url])[0]


def ca_key(flags: dict[str, str]) -> str:
    """Where Kubespray has the CA's key."""
    return f"{flags.get('trusted-ca-file', '').removesuffix('.pem')}-key.pem"


def _plan_files(request: Request) -> Plan:
    """Everything that the static pod needs, so that a member stops only when its successor can start."""
    flags = settings()
    if not flags and Path(MANIFEST).exists() and Path(paths.KUBESPRAY_KUBELET_FLAGS).exists():
        return Plan(model.retirement(f"{BIN_DIR}/etcdutl"))  # from etcd_deployment_type: kubeadm; see _plan_member
    if not flags or Path(MANIFEST).exists() or request.external_etcd:
        return Plan()
    pod = static_pod.parse(request.manifests[ETCD])
    refusals = [
        *plan.etcd_refusals(flags, request.address),
        *plan.version_refusals(_version(request.runner), pod.version),
    ]
    if not Path(ca_key(flags)).exists():
        fix = "copy it from the first host of Kubespray's group etcd"
        refusals.append(Refused("take_over.etcd_ca", f"etcd's CA key {ca_key(flags)} is missing", "", fix))
    if Path(pod.argument("data-dir")).resolve() != Path(flags.get("data-dir", "")).resolve():
        evidence = f"etcd's data is in {flags.get('data-dir')}, but the static pod would use {pod.argument('data-dir')}"
        fix = "correct ClusterConfiguration.etcd.local.dataDir"
        refusals.append(Refused("take_over.etcd_settings", evidence, "kubeops_kubeadm_extra", fix))
    same_ca = files.read_bytes(paths.ETCD_CA) == files.read_bytes(flags.get("trusted-ca-file", paths.ETCD_CA))
    steps = [] if cri.local().image_id(pod.image) else [Step("pull", pod.image, "etcd's static pod needs it")]
    if not same_ca or not all(Path(paths.PKI, name).exists() for name in FILES):
        steps.append(Step("issue", f"{paths.PKI}/etcd", "kubeadm's certificates for etcd, from the current CA"))
    return Plan(tuple(steps), tuple(refusals))


def _prepare_files(request: Request, planned: Plan) -> None:
    model.retire(request, planned)
    for step in (candidate for candidate in planned.steps if candidate.action != model.RETIRE):
        if step.action == "issue":
            _issue(request)
            continue
        try:
            containers.require_image(step.target)
        except KubeopsError as error:
            fix = (
                "add it to the registry or the bundle. Or set imageRepository and imageTag of "
                "ClusterConfiguration.etcd.local in kubeops_kubeadm_extra to another image of this etcd version"
            )
            raise KubeopsError(error.what, error.seen, fix) from error


def _issue(request: Request) -> None:
    """In a directory on tmpfs, because kubeadm fails on a key without its certificate."""
    flags = settings()
    with tempfile.TemporaryDirectory(dir=paths.RUN) as scratch:
        Path(scratch, ETCD).mkdir()
        for name, source in (("ca.crt", flags["trusted-ca-file"]), ("ca.key", ca_key(flags))):
            files.write_atomic(f"{scratch}/etcd/{name}", Path(source).read_bytes(), mode=0o600)
        elsewhere = {"ClusterConfiguration": {"certificatesDir": scratch}}
        documents = [mappings.merge(document, elsewhere.get(document["kind"], {})) for document in request.documents]
        with command.config_file(config.dump(documents)) as path:
            for phase in CERTIFICATES:
                command.run(
                    request.runner, ["init", "phase", "certs", phase, "--config", path], reconfigure.PHASE_TIMEOUT
                )
        Path(paths.ETCD_CA).parent.mkdir(mode=0o755, exist_ok=True)
        for name in FILES:
            mode = 0o600 if name.endswith(".key") else 0o644
            files.write_atomic(f"{paths.PKI}/{name}", Path(scratch, name).read_bytes(), mode=mode, backup=True)


def _plan_member(request: Request) -> Plan:
    """Restores and tests of snapshots prefer binaries on the node to those in the image, which upgrades replace."""
    if not Path(unmanaged.ENVIRONMENT).exists() or request.external_etcd:
        return Plan()
    flags = settings()
    others = (f"{BIN_DIR}/etcd", f"{BIN_DIR}/etcdutl", unmanaged.ENVIRONMENT)
    if not flags:
        return Plan(model.retirement(*others))
    text = initial_flags.settled(request.manifests[ETCD])
    step = Step("replace", "etcd.service", "the member continues as kubeadm's static pod", {"text": text})
    diff = named_diff(MANIFEST, files.read_text(MANIFEST) or "", text)
    return Plan((step, *model.retirement(ca_key(flags), UNIT, *others)), diffs=(diff,))


def _move_member(request: Request, planned: Plan) -> None:
    own = Gateway(access.url(request.address, access.CLIENT_PORT), **access.STACKED)
    for step in (candidate for candidate in planned.steps if candidate.action != model.RETIRE):
        disabled = not read_units(request.runner, [ETCD])[ETCD].enabled
        if not (disabled and Path(MANIFEST).exists() and local_health.healthy(ETCD)):
            _replace_service(request, own, step.data["text"])
    left = _unhealthy(own)
    if left:
        fix = "check their logs, then run again"
        raise KubeopsError("etcd runs as a static pod, but not all members are healthy", ", ".join(left), fix)
    model.retire(request, planned)


def _unhealthy(own: Gateway, apart_from: str = "") -> list[str]:
    """Wait until all members work, and return those that do not. apart_from: the address of one that may be down."""

    def names() -> list[str]:
        members = _any_member(own).members_with_health()
        excused = quorum.find(members, apart_from, apart_from) if apart_from else None
        return [member.name or member.id for member in members if member is not excused and not member.works]

    return clock.watch(names, operator.not_, MEMBERS_SECONDS)


@dataclass(frozen=True)
class _OnlyMember(component.StaticPod):
    """Changes places with the service while the kubelet and the API server are stopped; see only_control_plane.py.

    After a power cut, the playbook needs the API. So one of the two is always set to start, and etcd locks its data.
    """

    name: str = ETCD
    alone: bool = True

    def give_way(self) -> None:
        """Return to the service."""
        self._write({MANIFEST: None})

    def _write(self, texts: Mapping[str, str | None]) -> None:
        returns = texts[MANIFEST] is None
        with kubelet_unit.paused(self.runner):
            containers.stop(API_SERVER)
            containers.stop(ETCD, component.STOP_SECONDS)
            static_pods.stop_sandboxes([API_SERVER, ETCD])
            if returns:
                self._systemctl("enable")
            super()._write(texts)
            self._systemctl(*(["start"] if returns else ["disable", "--now"]))

    def _systemctl(self, *arguments: str) -> None:
        self.runner.run(["systemctl", *arguments, ETCD], timeout=model.SYSTEMCTL_SECONDS)


def _replace_service(request: Request, own: Gateway, manifest: str) -> None:
    down = _unhealthy(own, request.address)
    if down:
        seen, fix = f"not healthy: {', '.join(down)}", "restore these members, then run again"
        raise Refusal("this node's etcd member cannot be stopped safely now", seen, fix, rule="etcd_quorum")
    only = len(_any_member(own).members()) == 1
    if not only:
        if read_units(request.runner, [ETCD])[ETCD].active:
            clock.watch(lambda: leader.transfer(own), lambda _successor: True, component.LEADER_SECONDS)
        request.systemctl("disable", "--now", ETCD)
    pod = _OnlyMember(request.runner) if only else component.StaticPod(request.runner, ETCD, alone=True)
    try:
        pod.replace({MANIFEST: manifest}, roll_back=False)
    except KubeopsError as error:
        what = f"etcd did not start as a static pod; {_return_to_service(request, only=only)}"
        fix = "correct kubeops_etcd_extra_args or the etcd image in the inventory, then run again"
        raise KubeopsError(what, error.seen or error.what, fix, error.details) from error


def _return_to_service(request: Request, *, only: bool) -> str:
    try:
        if only:
            _OnlyMember(request.runner).give_way()
        else:
            static_pods.stop([ETCD], STOP_SECONDS)
            files.remove(str(static_pods.stopped_manifest(ETCD)), backup=True)
            request.systemctl("enable", "--now", ETCD)
    except KubeopsError as error:
        return f"etcd.service did not start again either ({error.what})"
    return "the member runs as etcd.service again"


def _plan_api_server(request: Request) -> Plan:
    live, external = own_etcd.api_server(), request.external_etcd
    if live.argument("etcd-certfile") == external["certFile"] if external else static_pod.uses_local_etcd(live):
        return Plan()
    path, text = str(static_pods.manifest(API_SERVER)), request.manifests[API_SERVER]
    uses = "a new client certificate for etcd" if external else "its node's etcd, with kubeadm's certificate"
    step = Step(drift.MANIFEST, path, f"the API server uses {uses}", {"text": text})
    return Plan((step,), diffs=(named_diff(path, files.read_text(path) or "", text),))


def _move_api_server(request: Request, planned: Plan) -> None:
    if not request.external_etcd:
        component.StaticPod(request.runner, ETCD, alone=True).require_healthy()
    for step in planned.steps:
        model.keep(step.target)
        component.StaticPod(request.runner, API_SERVER).replace({step.target: step.data["text"]})


PARTS = {
    "etcd_files": Part(_plan_files, _prepare_files),
    "etcd": Part(_plan_member, _move_member),
    "api_server": Part(_plan_api_server, _move_api_server),
}
