# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The control plane does not start: cgroup driver, manifests, images, containers, network (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import partial

from ....module_utils._core.errors import way_out
from ....module_utils._core.paths import BACKUPS, ETCD_DATA, MANIFESTS, STATE
from ....module_utils._health.diagnosis import containers
from ....module_utils._host.static_pods import STOPPED
from ....module_utils._kubeadm import logs
from ....module_utils._kubeadm.output import error, likely_cause
from ....module_utils._network.cni.policy_manifest import NAME as POLICY_CONTROLLER
from . import known_errors, rules_etcd
from .model import (
    CERTAIN,
    COMPONENTS,
    ENDPOINT,
    ETCD,
    LIKELY,
    POSSIBLE,
    RETRY_SECONDS,
    Cause,
    Evidence,
    quote_peer,
    quote_pod,
)
from .remedy import CREATE_CLUSTER, FIREWALL, RESUME, Fix, container_log, inspect, journal, limited
from .rules_api import load_balancer, rejected_flag
from .rules_join import unjoined
from .rules_pods import AGENTS, PROXY

# runc and cri-dockerd, given a cgroup path in the other driver's format; and the kubelet's own check.
CGROUP_SIGNS = (
    "expected cgroupsPath to be of format", "cgroup-parent for systemd cgroup should be a valid slice",
    "is different from docker cgroup driver", "did not receive slice as parent",
)  # fmt: skip
CGROUP_SETTINGS = {
    "containerd": "SystemdCgroup in /etc/containerd/config.toml",
    "crio": "cgroup_manager in /etc/crio/crio.conf.d",
    "docker": "native.cgroupdriver in /etc/docker/daemon.json",
}
# pkg/kubelet/images/types.go, and containerd when the pause image is missing.
IMAGE_SIGNS = (
    "failed to get sandbox image",
    "ErrImageNeverPull",
    "ErrImagePull",
    "ImagePullBackOff",
    "failed to pull image",
)
# A missing image of an application does not explain why a node is unhealthy.
SYSTEM_IMAGE = rf"sandbox|pause|kube-|etcd|coredns|{'|'.join(containers.NAMESPACES)}"
SANDBOX = "the sandbox"
# Whose image a line of the kubelet's log is about. Without an API server, only the log shows that.
LOGGED_IMAGES = {
    SANDBOX: "sandbox image|PodSandbox",
    **{name: rf'StartContainer\W+for\W+{name}\\*"' for name in COMPONENTS},
}
# By application: the findings that its missing image explains.
WITHOUT_IMAGE: Mapping[str, tuple[str, ...]] = {
    SANDBOX: ("sandbox.runtime",),
    **{name: (f"{name}.exited",) for name in COMPONENTS[:2]},
    **{name: (f"{name}.exited", "unhealthy.control_plane") for name in COMPONENTS[2:]},
    **dict.fromkeys((*AGENTS, POLICY_CONTROLLER), ("pods.agent",)),
    PROXY: ("proxy.down",),
    "kube-dns": ("dns.failing",),
    "cilium-operator": ("cilium.operator",),
}
# pkg/kubelet/config/file.go.
MANIFEST_SIGN = "process manifest file"
FROM_INVENTORY = (
    "the cluster's own settings cannot be read while no API server responds. Flags that are not in the inventory are "
    "missing until the same run has read them from the repaired cluster"
)


def cgroup_driver(seen: Evidence) -> Iterator[Cause]:
    """The kubelet and the runtime disagree. With a cgroupfs runtime, pods are restarted and nothing logs why."""
    for node in (node for node in seen.reachable if node.member and not node.absent):
        kubelet, runtime = ((node.observed.get("cgroup_drivers") or {}).get(name) for name in ("kubelet", "runtime"))
        differ, unhealthy = kubelet and runtime and kubelet != runtime, seen.unhealthy(node)
        found = (node.search(unit, *CGROUP_SIGNS, within=RETRY_SECONDS) for unit in ("kubelet", *node.runtime_units))
        line = next(filter(None, found), "") if unhealthy else ""
        if not (differ or line):
            continue
        values = node.quote("cgroup drivers", f"kubelet: {kubelet}, container runtime: {runtime}") if differ else ""
        setting = CGROUP_SETTINGS.get(node.runtime, "its cgroup driver setting")
        fix = (
            f"make the container runtime ({setting}) and the kubelet (cgroupDriver in /var/lib/kubelet/config.yaml) "
            "use the driver in kubeops_cgroup_driver, then restart both"
        )
        what = "the kubelet and the container runtime use different cgroup drivers"
        shown = Fix(fix, inspect(f"grep -ri cgroup /var/lib/kubelet/config.yaml /etc/{node.runtime or 'containerd'}"))
        yield Cause("start.cgroup_driver", (node.host,), what, (line, values), shown, CERTAIN if unhealthy else LIKELY)


def invalid_manifest(seen: Evidence) -> Iterator[Cause]:
    """The kubelet cannot parse a static pod manifest of the control plane."""
    names = rf"/({'|'.join((*COMPONENTS, 'kube-vip'))})\.yaml[\\\":]"
    for node in seen.control_planes:
        line = node.search("kubelet", MANIFEST_SIGN, within=RETRY_SECONDS, about=names)
        if line and seen.unhealthy(node):
            fix = Fix(f"generate it again from the inventory. The invalid file is kept in {BACKUPS}", RESUME)
            if not seen.api_available:
                fix = replace(fix, risk=FROM_INVENTORY)
            if "/kube-vip.yaml" in line:
                fix = Fix("correct the file. The kubelet then starts the pod", journal("kubelet"))
            yield Cause("start.manifest", (node.host,), "a static pod manifest is invalid", (line,), fix)


def missing_manifest(seen: Evidence) -> Iterator[Cause]:
    """A control plane node that kubeadm has set up lacks a static pod manifest."""
    for node in seen.control_planes:
        markers = node.kubernetes.get("markers") or {}
        if not markers.get("kubelet_conf") or markers.get("unfinished") or "components" not in node.kubernetes:
            continue
        stacked = markers.get("etcd_data") and not markers.get("etcd_service")
        missing = [name for name in COMPONENTS if not node.has_manifest(name) and (name != ETCD or stacked)]
        if not missing or not (stacked or node.kubernetes["components"] or markers.get("admin_conf")):
            continue
        lines = tuple(node.quote(MANIFESTS, f"{name}.yaml is missing") for name in missing)
        fix = Fix("generate it again from the inventory. If you moved the file away, move it back instead", RESUME)
        if not seen.api_available:
            fix = replace(fix, risk=FROM_INVENTORY)
        if not (seen.api_available or stacked or node.etcd.get("members")):
            text = (
                "no etcd data was found, and a resumed kubeadm init would start an empty cluster. Mount or move back "
                "the data, or restore a snapshot with restore_etcd"
            )
            fix = Fix(text, inspect(f"findmnt {ETCD_DATA}; ls -l {ETCD_DATA}* {STATE}/etcd-snapshots"))
        if node.observed.get("set_aside"):
            text = "a playbook that stops the control plane, such as a restore, has not finished. Wait, or run it again"
            fix = Fix(text, inspect(f"ls -l {STOPPED}"))
        yield Cause("start.manifest", (node.host,), "a static pod manifest is missing", lines, fix)


def missing_image(seen: Evidence) -> Iterator[Cause]:
    """A system pod is waiting for an image."""
    text = (
        "check the image name, and the node's access to the registry (kubeops_image_repository, "
        "kubeops_registry_mirrors, proxy). With a bundle, check that it contains the image"
    )
    fix = Fix(text, journal("kubelet"))
    if seen.variables.get("kubeops_package_source") == "bundle":
        text = "check the image name. create_cluster imports the bundle's images that the node has lost"
        fix = Fix(text, journal("kubelet"), limited("create_cluster"))
    for node in filter(seen.unhealthy, seen.reachable):
        logged = partial(node.search, "kubelet", *IMAGE_SIGNS, within=RETRY_SECONDS)
        found = {name: [line] for name, about in LOGGED_IMAGES.items() if (line := logged(about=about))}
        for pod in (pod for pod in seen.pods_on(node) if "Image" in pod["reason"]):
            found.setdefault(pod["app"] or pod["name"].rsplit("-", 2)[0], []).insert(0, quote_pod(pod))
        for name, lines in (found or {"": [logged(about=SYSTEM_IMAGE)]}).items():
            if any(lines):
                what, effects = "an image cannot be pulled", WITHOUT_IMAGE.get(name, ())
                yield Cause("start.image", (node.host,), what, tuple(lines), fix, stands_for=effects)


def failing_container(seen: Evidence) -> Iterator[Cause]:
    """The first control plane component that has exited. Those after it in COMPONENTS depend on it."""
    for node in seen.control_planes:
        component = next((name for name in COMPONENTS if node.has_manifest(name) and node.crashed(name)), "")
        if not component or rejected_flag(node, component):
            continue
        line = node.last_error(component) or node.quote(component, "the container has exited, and logged no error")
        if component == ETCD and rules_etcd.is_damaged(node):
            what, fix = rules_etcd.damage(node), rules_etcd.fix_for_damage(seen, node)
            yield Cause("start.container", (node.host,), what, (rules_etcd.damage_line(node),), fix, kind="etcd.data")
            continue
        default = Fix("fix the error in its log", container_log(component))
        fix = known_errors.fix_for(line, known_errors.CONTROL_PLANE, default)
        what = f"{component} has exited or is crash looping"
        yield Cause("start.container", (node.host,), what, (line,), fix, LIKELY, f"{component}.exited")


def network(seen: Evidence) -> Iterator[Cause]:
    """Connections between running hosts time out. A refused connection only means that nothing is listening."""
    # The endpoint cannot respond without an API server or a working load balancer.
    endpoint = seen.api_available and not list(load_balancer(seen))
    new = {node.host for node in unjoined(seen)}
    for node in seen.reachable:
        blocked = [
            quote_peer(node, peer)
            for peer in node.observed.get("peers") or ()
            if peer["result"] in ("filtered", "unreachable")
            and peer["host"] not in seen.unreachable_hosts
            and (endpoint or peer["host"] != ENDPOINT)
        ]
        if blocked and node.host not in new:
            fix = "open these ports in the firewalls in between, or correct the addresses in the inventory"
            what = "the host cannot connect to control plane ports"
            yield Cause("start.network", (node.host,), what, tuple(blocked[:3]), Fix(fix, FIREWALL))


def no_cluster(seen: Evidence) -> Iterator[Cause]:
    """kubeadm init has never run."""
    if seen.control_planes and all(node.absent and not node.kubeadm_failure for node in seen.control_planes):
        hosts = tuple(node.host for node in seen.control_planes)
        lines = (seen.control_planes[0].quote(MANIFESTS, "no control plane manifests"),)
        fix = Fix("run create_cluster", CREATE_CLUSTER)
        yield Cause("start.never", hosts, "the cluster has not been created", lines, fix, POSSIBLE)


def kubeadm_failed(seen: Evidence) -> Iterator[Cause]:
    """kubeadm failed for a reason that no other rule knows."""
    for node in seen.reachable:
        message = error(node.kubeadm_failure)
        cause, fix = likely_cause(message)
        if message and node.member and not node.joined:
            line = node.quote("kubeadm output", logs.entry(0, " ".join(message.split()))["text"])
            what = "kubeadm failed" + (f", probably because {cause}" if cause else "")
            yield Cause("start.kubeadm", (node.host,), what, (line,), Fix(way_out(fix), journal("kubelet")), POSSIBLE)
