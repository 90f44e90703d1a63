# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Gives a drained node another container runtime, another cgroup driver, or both with one restart of its pods.

https://kubernetes.io/docs/tasks/administer-cluster/migrating-from-dockershim/change-runtime-containerd/
https://kubernetes.io/docs/tasks/administer-cluster/kubeadm/configure-cgroup-driver/
"""

from __future__ import annotations

import os
from collections.abc import Callable, Collection, Mapping, Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import partial
from pathlib import Path
from typing import Any

from ..._core import clock, files, paths
from ..._core.errors import KubeopsError
from ..._core.finding import some
from ..._core.plan import Step
from ..._core.runner import Runner
from ..._host import static_pods
from ..._host.runtime import cri, ownership, restart
from ..._host.runtime.files import CONTAINERD_CONFIG, CRICTL_CONFIG, CRIO_AUTH, HEADER
from ..._host.runtime.model import RUNTIMES
from ..._host.systemd.probe import read_units
from ..._kube import api_object, static_pod
from ..._kube.api import ApiClient, config_map_data, object_path
from ..._kubeadm import containers, journal, kubelet_unit
from ..._kubeadm.upgrade_rollback import SOCKET_ANNOTATION
from ..power import order, pods
from ..reset import act as reset_act
from ..reset.plan import STOP
from . import runtime_probe, runtime_settings
from .runtime_settings import CGROUPFS, CONTAINERD, CRIO, DOCKER, SYSTEMD

Settings = Mapping[str, Any]

# The units that serve the kubelet. Docker Engine is not among them: it may run other containers.
CRI_UNITS = {CONTAINERD: ("containerd",), CRIO: ("crio",), DOCKER: ("cri-docker.socket", "cri-docker")}
CGROUPS = Path("/sys/fs/cgroup")
POD_CGROUP = {CGROUPFS: "kubepods", SYSTEMD: "kubepods.slice"}
# Longer than a module of an interrupted run needs.
LOCK_SECONDS = 900.0
RESTART_SECONDS = 120.0
REMOVE_SECONDS = 30.0
READY_SECONDS = 300.0
EXPECTED = f"{paths.MIGRATION_PENDING}-pods"
AGAIN = "run migrate_cluster again"


@dataclass(frozen=True)
class Switch:
    """runtime: the one to use. leaves: the one to stop using, if any. disables: whether its units are stopped too.

    driver: the cgroup driver; empty to keep it.
    """

    runtime: str
    leaves: str = ""
    disables: bool = False
    driver: str = ""

    @property
    def client(self) -> cri.Client:
        """Of the runtime to use."""
        return cri.Client(RUNTIMES[self.runtime].socket)


def edits(wanted: Switch, kubelet: Mapping[str, str], runtime: Mapping[str, str]) -> dict[str, str]:
    """The new text of those files of the kubelet and the runtime that change, by path (pure)."""
    texts = dict(kubelet)
    for path in kubelet:
        if wanted.leaves:
            texts[path] = runtime_settings.with_runtime(texts[path], wanted.runtime)
        if wanted.driver:
            texts[path] = runtime_settings.with_driver(texts[path], wanted.driver, add=path == paths.KUBELET_CONFIG)
    for path, text in runtime.items() if wanted.driver else ():
        texts[path] = runtime_settings.runtime_with_driver(wanted.runtime, text, wanted.driver)
    return {path: text for path, text in texts.items() if text != {**kubelet, **runtime}[path]}


def switch(runner: Runner, settings: Settings) -> bool:
    """Create all pods of the node again with the wanted runtime and driver. settings: the fields of Switch."""
    with journal.exclusive(LOCK_SECONDS):
        wanted = Switch(**{"runtime": runtime_settings.runtime_at(runtime_probe.kubelet_socket()), **settings})
        _start_runtime(runner, wanted.runtime)
        texts = edits(wanted, runtime_probe.kubelet_files(), runtime_probe.runtime_files(wanted.runtime))
        due = bool(texts) or not _is_settled(runner, wanted)
        items = (runtime_probe.node_pods() or []) if due else []
        if due:
            _require_images(wanted)
            _expect(wanted, items)
            _replace_pods(runner, wanted, texts, [order.parse(item) for item in items])
    _await_pods(wanted)
    if wanted.leaves:
        with journal.exclusive(LOCK_SECONDS):
            _leave(runner, wanted)
    return due


def _start_runtime(runner: Runner, name: str) -> None:
    """It is stopped on the way back."""
    units = [unit for unit in read_units(runner, [*RUNTIMES[name].units, *CRI_UNITS[name]]).values() if unit.loaded]
    if disabled := [unit.name for unit in units if unit.enabled is False]:
        runner.run(["systemctl", "enable", *disabled], timeout=RESTART_SECONDS)
    if stopped := [unit.name for unit in units if not unit.active]:
        with suppress(OSError):  # a pod that mounts a missing socket creates a directory in its place
            Path(RUNTIMES[name].socket).rmdir()
        runner.run(["systemctl", "reset-failed", *stopped], check=False)
        runner.run(["systemctl", "start", *stopped], timeout=RESTART_SECONDS)
    clock.watch(cri.Client(RUNTIMES[name].socket).sandboxes, lambda _found: True, RESTART_SECONDS)


def _is_settled(runner: Runner, wanted: Switch) -> bool:
    """Whether an earlier run, which has written the files, has also done the rest."""
    if wanted.driver and runtime_probe.runtime_driver(wanted.client) not in ("", wanted.driver):
        return False
    return read_units(runner, ["kubelet"])["kubelet"].active and not any(map(_sandboxes, _left(wanted)))


def _left(wanted: Switch) -> list[cri.Client]:
    """The other runtime, if it is running."""
    found = [cri.Client(RUNTIMES[wanted.leaves].socket)] if wanted.leaves else []
    return [client for client in found if client.responds()]


def _sandboxes(client: cri.Client) -> list[cri.Sandbox]:
    return [sandbox for sandbox in client.sandboxes() if sandbox.uid]


def _require_images(wanted: Switch) -> None:
    """Static pods have no pull secrets, and nothing brings a control plane node back without their images."""
    if not wanted.leaves:
        return
    manifests = (path for place in (paths.MANIFESTS, static_pods.STOPPED) for path in Path(place).glob("*.y*ml"))
    images = {static_pod.parse(files.read_text(str(path)) or "").image for path in manifests}
    if wanted.runtime == CONTAINERD:
        images.add(runtime_settings.sandbox_image(files.read_text(CONTAINERD_CONFIG) or ""))
    for image in sorted(filter(None, images)):
        containers.require_image(image, wanted.client)


def _replace_pods(runner: Runner, wanted: Switch, texts: Mapping[str, str], known: Sequence[order.Pod]) -> None:
    """The pods go first: a runtime cannot clean up the cgroups of the other driver."""
    if wanted.leaves and runtime_settings.runtime_at(runtime_probe.kubelet_socket()) == wanted.leaves:
        _start_runtime(runner, wanted.leaves)  # its containers may outlive it
    kubelet_unit.stop(runner)
    try:
        for client in (*_left(wanted), wanted.client):
            remove_pods(client, known)
        _reconfigure(runner, wanted, texts)
        if wanted.driver:
            _remove_cgroups(runner, CGROUPFS if wanted.driver == SYSTEMD else SYSTEMD)
    finally:
        kubelet_unit.start(runner)


def remove_pods(client: cri.Client, known: Sequence[order.Pod]) -> None:
    """Stop them gracefully, etcd last. A CNI plugin may need the API server to release an address."""
    by_name = {(pod.namespace, pod.name): pod for pod in known}
    running = [
        replace(local, pod=by_name.get((local.pod.namespace, local.pod.name), local.pod))
        for local in pods.running(client)
    ]
    drivers = {pod.namespace for pod in known if pod.driver}
    for stage in order.STAGES:
        if stage == order.CONTROL_PLANE:
            clock.watch(partial(_remove_sandboxes, client, static=False), bool, REMOVE_SECONDS)
        pods.stop(client, [local for local in running if local.stage(drivers, ()) == stage], -1)
    clock.watch(partial(_remove_sandboxes, client, static=True), bool, REMOVE_SECONDS)


def _remove_sandboxes(client: cri.Client, *, static: bool) -> bool:
    for sandbox in _sandboxes(client):
        if static or sandbox.source != "file":
            client.remove_sandbox(sandbox.id)
    return True


def _reconfigure(runner: Runner, wanted: Switch, texts: Mapping[str, str]) -> None:
    """If the runtime fails with the new files, the node returns to the previous ones."""
    previous = {path: files.read_text(path) for path in texts}
    own = bool(texts.keys() - set(runtime_settings.KUBELET_FILES))
    try:
        _write(texts)
        if own or (wanted.driver and runtime_probe.runtime_driver(wanted.client) not in ("", wanted.driver)):
            _restart_runtime(runner, wanted.runtime)
        _require_driver(wanted)
    except KubeopsError as error:
        _write(previous)
        with suppress(KubeopsError):
            _restart_runtime(runner, wanted.runtime)
        raise KubeopsError(f"{error.what}; the previous files were restored", error.seen, error.fix) from error


def _write(texts: Mapping[str, str | None]) -> None:
    for path, text in texts.items():
        if text is None:
            files.remove(path)
        else:
            Path(path).parent.mkdir(exist_ok=True)
            mode = Path(path).stat().st_mode & 0o777 if Path(path).exists() else 0o644
            files.write_atomic(path, text, mode=mode, backup=True, follow=True)


def _restart_runtime(runner: Runner, name: str) -> None:
    runtime = RUNTIMES[name]
    runner.run(["systemctl", "reset-failed", *runtime.units], check=False)
    restart.restart(runner, restart.Target(runtime.units, (runtime.socket,), "", RESTART_SECONDS))


def _require_driver(wanted: Switch) -> None:
    found = runtime_probe.runtime_driver(wanted.client) if wanted.driver else ""
    if found not in ("", wanted.driver):
        raise KubeopsError(
            f"{wanted.runtime} still uses the cgroup driver {found}",
            f"it has {wanted.driver} in {', '.join(runtime_probe.runtime_files(wanted.runtime))}",
            f"remove the flag or the file that overrides this setting, then {AGAIN}",
        )


def _remove_cgroups(runner: Runner, driver: str) -> None:
    """The kubelet removes only those of its own driver. The kernel keeps any that still has a process."""
    if driver == SYSTEMD:
        runner.run(["systemctl", "stop", POD_CGROUP[driver]], check=False, timeout=RESTART_SECONDS)
    for top in (CGROUPS / POD_CGROUP[driver], *CGROUPS.glob(f"*/{POD_CGROUP[driver]}")):
        for path, __, __ in os.walk(top, topdown=False):
            with suppress(OSError):
                Path(path).rmdir()


def _leave(runner: Runner, wanted: Switch) -> None:
    """kubeadm does not choose between two runtimes that respond: DetectCRISocket in cmd/kubeadm/app/util/runtime."""
    before = files.read_text(CRICTL_CONFIG) or ""
    after = runtime_settings.with_runtime(before, wanted.runtime)
    # The header says that this collection has configured the node's runtime.
    after = after if ownership.managed(wanted.runtime) else after.removeprefix(HEADER)
    _write({CRICTL_CONFIG: after} if after != before else {})
    if wanted.disables:
        units = [unit for unit in read_units(runner, CRI_UNITS[wanted.leaves]).values() if unit.loaded]
        reset_act.stop(runner, [Step(STOP, unit.name, "", {"enabled": bool(unit.enabled)}) for unit in units])
        if (socket := Path(RUNTIMES[wanted.leaves].socket)).is_socket():
            socket.unlink()


def _expect(wanted: Switch, items: Sequence[Mapping[str, Any]]) -> None:
    """Note the pods that must return, also for a repeated run. The plan has named those that may not."""
    mounting = runtime_probe.mounting(items, wanted.leaves) if wanted.leaves else []
    ready = {str(pod) for pod in map(order.parse, items) if pod.ready and pod.restarts} - set(mounting)
    files.write_atomic(EXPECTED, "\n".join(sorted({*ready, *_expected()})))


def _expected() -> list[str]:
    return (files.read_text(EXPECTED) or "").splitlines()


def _await_pods(wanted: Switch) -> None:
    """The API shows the pods as ready until the kubelet reports again."""
    expected = _expected()
    if missing := clock.watch(partial(_not_back, wanted.client, expected), lambda found: not found, READY_SECONDS):
        raise KubeopsError(
            f"pods that were ready before the change are not ready after {READY_SECONDS:g} s",
            some(missing, 10),
            f"check them with kubectl describe pod. Then correct the cause, or put the old values back, and {AGAIN}",
        )
    files.remove(EXPECTED)


def _not_back(client: cri.Client, expected: Collection[str]) -> list[str]:
    running = {container.id for container in client.containers() if container.running}
    return [str(pod) for pod in order.not_back(pods.from_api(), running) if str(pod) in expected]


def remove_files(runner: Runner, settings: Settings) -> bool:
    """Remove what this collection has written for CRI-O or cri-dockerd. The backups keep it."""
    name = settings["leaves"]
    if name == CONTAINERD or not ownership.managed(name):
        return False
    for path in (*([CRIO_AUTH] if name == CRIO else []), ownership.WRITTEN[name]):
        files.remove(path, backup=True)
    runner.run(["systemctl", "daemon-reload"], timeout=RESTART_SECONDS)
    return True


def annotate(_runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """kubeadm reads the socket from the Node up to 1.33. Later versions remove the annotation."""
    path = object_path("nodes", settings["node"])
    found = api_object.annotation(api.get(path) or {}, SOCKET_ANNOTATION).removeprefix("unix://")
    if not found or runtime_settings.runtime_at(found) == settings["runtime"]:
        return False
    socket = f"unix://{RUNTIMES[settings['runtime']].socket}"
    api.patch(path, {"metadata": {"annotations": {SOCKET_ANNOTATION: socket}}})
    return True


def store_driver(_runner: Runner, api: ApiClient, settings: Settings) -> bool:
    """kubeadm writes this configuration to each node that joins or is upgraded."""
    before = config_map_data(api, "kubelet-config").get("kubelet", "")
    after = runtime_settings.with_driver(before, settings["driver"], add=bool(before))
    if after != before:
        api.patch(object_path("configmaps", "kubelet-config", "kube-system"), {"data": {"kubelet": after}})
    return after != before


STEPS: dict[str, Callable[[Runner, Settings], bool]] = {"switch_runtime": switch, "clean_runtime": remove_files}
CLUSTER_STEPS: dict[str, Callable[[Runner, ApiClient, Settings], bool]] = {
    "annotate_runtime": annotate,
    "store_cgroup_driver": store_driver,
}
