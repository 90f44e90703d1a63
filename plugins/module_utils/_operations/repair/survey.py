# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a node can tell by itself: failing components, damaged files, and checksums for its peers. Quick; read-only."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from pathlib import Path
from typing import Any

from ..._core import files, http, paths
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._etcd import service_data
from ..._health.diagnosis.leaked_addresses import CONFIGURATIONS, SUFFIXES
from ..._host import duplicate_manifests, static_pods
from ..._host.runtime import cri, ownership
from ..._host.runtime.model import RUNTIMES
from ..._host.systemd.probe import read_units
from ..._kube import static_pod
from ..._kubeadm import journal, kubelet_settings, local_health, probe
from ..._network.cni import bridge
from ..._network.load_balancer.model import CHECK_SCRIPT, FIRST_STATES, HAPROXY_CONFIG, KEEPALIVED_CONFIG
from . import credentials, in_vain, installed
from .ages import age, dated
from .model import (
    API_SERVER,
    APPLY,
    COPY,
    ETCD,
    GENERATE,
    HAPROXY,
    KEEPALIVED,
    KUBELET,
    NEEDS,
    NETWORK,
    PENDING,
    REMOVE,
    RESTART,
    RUNTIME,
    STATIC_PODS,
    STOPPED,
    Difference,
    data_directory,
    lost,
)

UNITS = "/etc/systemd/system"
KUBELET_UNIT = "/usr/lib/systemd/system/kubelet.service"
KUBELET_DROP_IN = f"{KUBELET_UNIT}.d/10-kubeadm.conf"
# Files that a step of create_cluster always writes together.
WRITTEN_TOGETHER: Mapping[str, tuple[str, ...]] = {
    KUBELET: (KUBELET_UNIT, KUBELET_DROP_IN),
    HAPROXY: (HAPROXY_CONFIG, FIRST_STATES),
    KEEPALIVED: (KEEPALIVED_CONFIG, CHECK_SCRIPT),
    NETWORK: (bridge.CONFLIST, bridge.UNIT),
}
# Where people and other tools add settings, besides systemd's drop-in directories.
ADDITIONS: Mapping[str, tuple[str, ...]] = {
    RUNTIME: ("etc/containerd/conf.d/*.toml", "etc/crio/crio.conf.d/*"),
    KUBELET: ("etc/default/kubelet", "etc/sysconfig/kubelet"),
    NETWORK: tuple(f"{CONFIGURATIONS[1:]}/*{suffix}" for suffix in SUFFIXES),
}
# Drop-ins that belong to packages: kubeadm's, and CRI-O's (templates/latest/cri-o/cri-o.spec in cri-o/packaging).
PACKAGED = ("/10-kubeadm.conf", "/10-crio.conf")
PLUGIN_DIRECTORIES = ("/opt/cni/bin", "/usr/lib/cni", "/usr/libexec/cni")
OURS = "kubeops.cluster"


def collect(runner: Runner, group: str, endpoint: str) -> dict[str, Any]:
    """Empty unless kubeadm has set the node up, and no operation has stopped its control plane on purpose."""
    if not group or not established():
        return {}
    pods = expected_pods(group)
    checksums = installed.recorded(runner, installed.cni_plugins())
    damage = [
        *_written_files(),
        *installed.damage(runner, checksums),
        *_kubeadm_files(pods),
        *_duplicates(pods),
        *_masks(),
        *_empty_cni_results(),
        *credentials.damage(group, endpoint),
        *(Difference(name, "was not restarted after an interrupted repair", name, RESTART) for name in pending()),
    ]
    return {
        "failing": {**failing(runner, pods), **_missing_plugins()},
        "environment": sorted(environment(runner)),
        "runtime": runtime_name(),
        "components": [*units(), *pods, NETWORK],
        "damage": [
            difference.as_dict()
            for difference in dated({difference.path: difference for difference in damage}.values())
        ],
        "files": _inventory(pods),
        "installed": checksums,
        "in_vain": in_vain.read(),
        "token_keys": credentials.token_keys(),
        "rotating": credentials.rotating(),
    }


def established() -> bool:
    """A reset or an unfinished join is not damage. Kubespray's nodes have other files than kubeadm's."""
    traces = (paths.KUBELET_CONF, paths.KUBELET_CONFIG, paths.KUBELET_CLIENT, paths.CA_CERT)
    joining = Path(paths.BOOTSTRAP_CONF).exists() and not os.path.lexists(paths.KUBELET_CLIENT)
    other = joining or journal.unfinished() or Path(paths.KUBESPRAY_KUBELET_FLAGS).exists()
    return sum(map(os.path.lexists, traces)) > 1 and not other and not static_pods.set_aside(STATIC_PODS)


def expected_pods(group: str) -> tuple[str, ...]:
    """The static pods that belong on this node."""
    if group != "control_plane":
        return ()
    has_data = Path(paths.ETCD_DATA, "member").is_dir() and not service_data.belongs_to_service(paths.ETCD_DATA)
    api_server = static_pod.parse(static_pods.manifest_text(API_SERVER))
    external = api_server.argument("etcd-servers") and not static_pod.uses_local_etcd(api_server)
    return STATIC_PODS if (has_data and not external) or static_pods.manifest(ETCD).exists() else STATIC_PODS[1:]


def runtime_name() -> str:
    """The container runtime that the kubelet uses."""
    socket = cri.local().socket
    return next((name for name, runtime in RUNTIMES.items() if socket.endswith(runtime.socket)), "containerd")


def units() -> dict[str, tuple[str, ...]]:
    """The systemd units of each component that this node has."""
    balancers = {name: (name,) for name in (HAPROXY, KEEPALIVED) if _any_ours(WRITTEN_TOGETHER[name])}
    return {RUNTIME: tuple(RUNTIMES[runtime_name()].units), KUBELET: (KUBELET,), **balancers}


def failing(runner: Runner, pods: Iterable[str]) -> dict[str, str]:
    """The symptom of each component that does not work."""
    own = units()
    states = read_units(runner, [unit for names in own.values() for unit in names])
    found = {name: "fails its health check" for name in (RUNTIME, KUBELET, *pods) if not healthy(name)}
    for component, names in own.items():
        for state in (states[name] for name in names if not states[name].active):
            clean = state.loaded and state.active_state == "inactive"
            found[component] = STOPPED if clean else "does not start"
    return found


def healthy(component: str) -> bool:
    """Whether it works by itself. An etcd member does not need a quorum for that."""
    if component == RUNTIME:
        return cri.local(5.0).responds()
    if component == ETCD:
        return probe.healthy(f"{local_health.url(ETCD)}&serializable=true")
    if component == KUBELET and not any(flag.startswith("--kubeconfig") for flag in kubelet_settings.running_flags()):
        return False  # it runs standalone, without the cluster
    url = local_health.url(component)
    try:
        # With --anonymous-auth=false, a response is all that can be known.
        return url.startswith("http") and http.request(url, insecure=True).status in (200, 401, 403)
    except KubeopsError:
        return False


def environment(runner: Runner) -> dict[str, str]:
    """The variables that systemd passes to every service. Their values may be secret."""
    shown = runner.run(["systemctl", "show-environment"], timeout=10, check=False).stdout
    return dict(re.findall(r"^(?!LANG|LC_)(\w+)=(.*)", shown, re.MULTILINE))


def _missing_plugins() -> dict[str, str]:
    """The runtime notices that only when it starts a pod. containerd 2 can do without loopback."""
    plugins = installed.cni_plugins()[1:]
    missing = [name for name in plugins if not any(Path(root, name).exists() for root in PLUGIN_DIRECTORIES)]
    return {NETWORK: f"lacks the plugin {missing[0]}"} if missing else {}


def pending() -> list[str]:
    """The components whose files a repair has written."""
    return [name for name in (files.read_text(PENDING) or "").splitlines() if name in NEEDS]


def _any_ours(names: Iterable[str]) -> bool:
    return any(
        path in (FIRST_STATES, CHECK_SCRIPT) or OURS in text for path in names if (text := files.read_text(path))
    )


def _written() -> dict[str, tuple[str, ...]]:
    found = {component: names for component, names in WRITTEN_TOGETHER.items() if _any_ours(names)}
    return {**found, RUNTIME: (ownership.WRITTEN[runtime_name()],)} if ownership.configured() else found


def _written_files() -> Iterator[Difference]:
    for component, names in _written().items():
        for path in names:
            if problem := _unreadable(path):
                yield Difference(path, problem, component, APPLY)


def _unreadable(path: str) -> str:
    """Why a configuration file cannot work, whatever its settings are."""
    text = files.read_text(path)
    if not text or lost(text):
        return lost(text)
    if re.search(r"[\x00-\x08]", text):
        return "contains binary data"
    if path.endswith((".conflist", "_state", "_checkpoint", "encryption.json")):
        try:
            json.loads(text)
        except ValueError:
            return "" if "kind: EncryptionConfiguration" in text else "is not valid JSON"
    return ""


def _kubeadm_files(pods: Iterable[str]) -> Iterator[Difference]:
    if problem := _unreadable(paths.KUBELET_CONFIG):
        yield Difference(paths.KUBELET_CONFIG, problem, KUBELET, GENERATE)
    # The kubelet exits on a checkpoint that it cannot read, and creates a missing one (pkg/kubelet/checkpointmanager).
    for path in map(str, Path(paths.KUBELET).glob("*_state")):
        if problem := _unreadable(path):
            yield Difference(path, problem, KUBELET, REMOVE)
    for name in pods:
        path = str(static_pods.manifest(name))
        if problem := _unreadable(path):
            yield Difference(path, problem, name, GENERATE)
        elif not static_pod.is_pod(static_pods.manifest_text(name)):
            yield Difference(path, "is not a valid Pod", name, GENERATE, damaged=False)
        yield from (Difference(file, why, name, COPY) for file in _named_files(name) if (why := _unreadable(file)))


def _duplicates(pods: Collection[str]) -> Iterator[Difference]:
    for found in duplicate_manifests.find():
        name = found.pod.removeprefix("kube-system/")
        own = str(static_pods.manifest(name))
        if name not in pods or own not in found.others:
            continue
        same_data = len({data_directory(files.read_text(path) or "") for path in (own, found.runs)}) == 1
        obstacle = "" if same_data else "the manifests name different etcd data. Move the outdated one away yourself"
        for path in sorted({found.runs, *found.others} - {own}):
            problem = f"is a second manifest, which overrides {own}"
            yield Difference(path, problem, name, REMOVE, damaged=False, obstacle=obstacle)


def _named_files(pod: str) -> list[str]:
    """This collection's files for the API server that its flags name. They are the same on all nodes."""
    arguments = static_pod.parse(static_pods.manifest_text(pod)).arguments
    return [path for values in arguments.values() for path in values if path.startswith(f"{paths.API_SERVER_FILES}/")]


def _masks() -> Iterator[Difference]:
    for component, names in units().items():
        for path in (Path(root, f"{name}.service") for name in names for root in (UNITS, "/run/systemd/system")):
            if str(path.resolve()) == os.devnull:
                yield Difference(str(path), "masks the unit", component, REMOVE)


def _empty_cni_results() -> Iterator[Difference]:
    """Their names are NETWORK-SANDBOX-INTERFACE. Those without a sandbox do no harm."""
    found = filter(Path.is_file, Path(paths.CNI_RESULTS).glob("*"))
    empty = [path for path in found if files.read_bytes(str(path)) == b""]
    try:
        sandboxes = {sandbox.id for sandbox in cri.local(5.0).sandboxes()} if empty else set()
    except KubeopsError:
        return  # `failing` reports the runtime
    for path in sorted(empty):
        if sandboxes.intersection(path.name.split("-")):
            yield Difference(str(path), "is empty, which can keep its pod from restarting or ending", NETWORK, REMOVE)


def _inventory(pods: Iterable[str]) -> dict[str, dict[str, Any]]:
    """The configuration files by path: their component, checksum and age, and whether someone else has added them."""
    own = {path: component for component, names in _written().items() for path in names}
    own.update({str(static_pods.manifest(name)): name for name in pods})
    own.update(dict.fromkeys((paths.KUBELET_CONFIG, paths.KUBELET_FLAGS, paths.KUBELET_CONF), KUBELET))
    shared = (*credentials.SHARED, *credentials.SHARED.values(), *_named_files(API_SERVER))
    own.update(dict.fromkeys(shared, API_SERVER))
    patterns = [(name, pattern) for name, several in ADDITIONS.items() for pattern in several]
    patterns += [(name, f"{UNITS[1:]}/{unit}.service.d/*.conf") for name, names in units().items() for unit in names]
    added = {str(path): name for name, pattern in patterns for path in Path("/").glob(pattern) if path.is_file()}
    return {
        path: {
            "component": component,
            "checksum": digest[:16],
            "age": age(path),
            "added": path not in own and not _any_ours([path]) and not path.endswith(PACKAGED),
        }
        for path, component in {**added, **own}.items()
        if (digest := files.sha256(path))
    }
