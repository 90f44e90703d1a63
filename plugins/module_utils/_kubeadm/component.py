# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Restarts a static pod or the kubelet, with or without new files. Ask guard.py first whether the cluster can spare it.

To stop a static pod and leave it stopped, as a restore does, see _host/static_pods.py.
"""

from __future__ import annotations

import time
from abc import ABC, abstractmethod
from collections.abc import Collection, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, nullcontext, suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from .._core import clock, files, paths, processes
from .._core.errors import KubeopsError
from .._core.runner import Runner
from .._etcd import leader, quorum
from .._host import static_pods
from .._host.runtime import cri
from .._kube import api
from . import (
    api_storage,
    containers,
    failure,
    kubelet,
    kubelet_server,
    kubelet_unit,
    local_health,
    mirror_pods,
    only_control_plane,
    own_etcd,
)
from .local_health import API_SERVER, ETCD, KUBELET

# For deciding whether it worked before the change.
WORKED_SECONDS = 10.0
HEALTH_SECONDS = 300.0
# The kubelet's restart back-off grows to 300 s.
ROLLBACK_SECONDS = 420.0
# More exits than this are a crash loop, which waiting does not fix.
EXITS = 3
CRASH_LOOP = f"exited {EXITS} times"
STOP_SECONDS = 30
# A stopped container that is not replaced in this time is held back by the kubelet's back-off.
BACK_OFF_SECONDS = 12.0
# The kubelet forgets a restart after twice its longest back-off (Backoff in client-go's util/flowcontrol).
BACK_OFF_MEMORY_SECONDS = 600.0
# A kubelet that starts while its API server has no etcd waits 34 s for each request about a mirror pod, and starts etcd
# more than a minute later. The first three back-offs of 10, 20 and 40 s are shorter.
ETCD_BACK_OFF_SECONDS = 55.0
LEADER_SECONDS = 60.0
POLL_SECONDS = 0.25


@dataclass(frozen=True)
class Component(ABC):
    """A static pod or the kubelet."""

    runner: Runner
    name: str
    # Of its files, unless they are stricter already.
    MODE = 0o600
    # How long a new process must stay healthy.
    STABLE_SECONDS = 0.5

    @abstractmethod
    def instance(self) -> str:
        """Identifies its newest process; empty if it has none."""

    @abstractmethod
    def healthy(self) -> bool:
        """Whether it runs and serves."""

    @abstractmethod
    def reload(self, changed: Collection[str] = ()) -> None:
        """Make it start again, after these files have changed. Does not wait until it is healthy."""

    def restart(self) -> None:
        """Restart it, and wait until the new process is healthy."""
        before, began = self.instance(), clock.now().timestamp()
        self.reload()
        self._require({"", before}, HEALTH_SECONDS, began)

    def require_healthy(self) -> None:
        """Wait until it is healthy; raises KubeopsError otherwise."""
        self._require({""}, ROLLBACK_SECONDS, clock.now().timestamp())

    def replace(self, texts: Mapping[str, str], *, roll_back: bool = True) -> None:
        """Replace files, by path, and wait until it is healthy with them.

        Otherwise the previous files are restored, if it worked with them, and KubeopsError says how the node was left.
        """
        previous = {path: files.read_text(path) for path in texts}
        worked = roll_back and clock.until(self.healthy, WORKED_SECONDS, POLL_SECONDS)
        before, began = self.instance(), clock.now().timestamp()
        reason = self._run_with(texts, {"", before}, HEALTH_SECONDS)
        if not reason:
            return
        attempt = failure.observe(self.runner, self.name, began)
        outcome = self._roll_back(previous, before) if worked else "it was not rolled back"
        fix = f"correct the setting and run again; the replaced files are in {paths.BACKUPS}, and -v shows the log"
        raise attempt.error(self.name, f"{reason} with the new settings; {outcome}", fix)

    def _roll_back(self, previous: Mapping[str, str | None], before: str) -> str:
        """A process that never read the new files needs no successor."""
        try:
            now = self.instance()
        except KubeopsError:
            now = ""  # the new files may be why the container runtime does not respond
        reason = self._run_with(previous, {"", now} - {before}, ROLLBACK_SECONDS)
        return f"after the rollback, it also {reason}" if reason else "it was rolled back to the old settings"

    def _run_with(self, texts: Mapping[str, str | None], stale: Collection[str], seconds: float) -> str:
        try:
            changed = [path for path, text in texts.items() if text != files.read_text(path)]
            self._write(texts)
            self.reload(changed)
            return self._wait(stale, seconds, EXITS)
        except KubeopsError as error:
            return f"could not be restarted ({error.what})"

    def _write(self, texts: Mapping[str, str | None]) -> None:
        for path, text in texts.items():
            if text is None:
                files.remove(path, backup=True)
            else:
                mode = self.MODE & Path(path).stat().st_mode if Path(path).exists() else self.MODE
                files.write_atomic(path, text, mode=mode, backup=True)

    def _require(self, stale: Collection[str], seconds: float, began: float) -> None:
        """Exits are not counted: during a recovery, components exit until the other control planes are up."""
        reason = self._wait(stale, seconds, float("inf"))
        if reason:
            log = "journalctl -u kubelet" if self.name == KUBELET else "its log in /var/log/pods"
            fix = f"check {log} on this node, then run the playbook again"
            raise failure.observe(self.runner, self.name, began).error(self.name, reason, fix)

    def _wait(self, stale: Collection[str], seconds: float, exits: float) -> str:
        """Why no new process is healthy; empty once one has passed all checks for STABLE_SECONDS."""
        seen: set[str] = set()
        passed, since = "", 0.0

        def check() -> str:
            nonlocal passed, since
            instance = self.instance()
            healthy = instance not in stale and self.healthy()
            if not (healthy and instance == passed):
                passed, since = instance if healthy else "", clock.monotonic()
            elif clock.monotonic() - since >= self.STABLE_SECONDS:
                return ""
            seen.update({instance} - set(stale))
            return CRASH_LOOP if len(seen) > exits else f"did not become healthy within {seconds:g} s"

        return clock.watch(check, lambda reason: reason in ("", CRASH_LOOP), seconds, POLL_SECONDS)


@dataclass(frozen=True)
class Kubelet(Component):
    """It reads its files when it starts."""

    name: str = KUBELET
    MODE = 0o644
    # It responds for a moment before it exits on a bad setting.
    STABLE_SECONDS = 1.0

    def instance(self) -> str:
        shown = self.runner.run(["systemctl", "show", "--property=InvocationID", KUBELET], timeout=30)
        return shown.stdout.strip().partition("=")[2]

    def healthy(self) -> bool:
        return local_health.healthy(KUBELET)

    def reload(self, changed: Collection[str] = ()) -> None:
        kubelet_unit.restart(self.runner)


@dataclass(frozen=True)
class ResetKubelet(Kubelet):
    """A kubelet that starts without these state files, also in a rollback. Its node must be drained."""

    states: Sequence[str] = ()

    def healthy(self) -> bool:
        """It responds before its managers have started and written their files."""
        return super().healthy() and all(Path(path).exists() for path in self.states)

    def _write(self, texts: Mapping[str, str | None]) -> None:
        # The state goes first, so that the kubelet can start after a power cut at any point.
        kubelet_unit.stop(self.runner)
        try:
            super()._write({**dict.fromkeys(self.states), **texts})
        finally:
            kubelet_unit.start(self.runner)

    def reload(self, changed: Collection[str] = ()) -> None:
        """Writing its files has restarted it."""


@dataclass(frozen=True)
class StaticPod(Component):
    """A control plane component. alone: do not also wait until this node's API server is ready."""

    alone: bool = False

    @property
    def manifest(self) -> str:
        """The path of its manifest."""
        return str(static_pods.manifest(self.name))

    def instance(self) -> str:
        return found.id if (found := containers.newest().get(self.name)) else ""

    def healthy(self) -> bool:
        endpoints = {self.name, API_SERVER} - ({API_SERVER} if self.alone else set())
        return containers.running(self.name) != "" and all(map(local_health.healthy, sorted(endpoints)))

    def reload(self, changed: Collection[str] = ()) -> None:
        """The kubelet watches manifests. For any other file, it replaces a container that was stopped."""
        before = containers.running(self.name)
        if self.manifest in changed:
            # A kubelet that has just started, or has no API server, may never stop the old pod; see kubelet_server.
            if self.name == ETCD and before and not self._ends(before):
                static_pods.stop_sandboxes([ETCD])
            return
        seconds = self._successor_seconds()
        with suppress(KubeopsError):  # it may have exited meanwhile; the caller waits for a new container
            containers.stop(self.name, self._stop_seconds())
        if not (before and clock.until(lambda: self.instance() != before, seconds, POLL_SECONDS)):
            Kubelet(self.runner).reload()  # it keeps the back-off in memory only

    def restart(self) -> None:
        if self.name == ETCD:
            transfer_leadership()
            if backs_off(ETCD) and _is_only_etcd():
                Kubelet(self.runner).restart()  # the API would be down for the whole back-off
        super().restart()

    def replace(self, texts: Mapping[str, str], *, roll_back: bool = True) -> None:
        precautions = self._replacing_etcd() if self.name == ETCD and not self.alone else nullcontext()
        watchers = mirror_pods.synced_promptly([self.name]) if self.alone else promptly(self.runner, [self.name])
        with precautions, watchers:
            super().replace(texts, roll_back=roll_back)

    def replace_offline(self, texts: Mapping[str, str], *, clients: Sequence[str] = (), grace: int = 0) -> None:
        """Replace files while the kubelet is stopped, so that it starts the pod as after a boot. Does not wait.

        For a node that serves nobody: a running kubelet removes no pod until an API server has responded (deletePod in
        pkg/kubelet/kubelet.go). clients: static pods to stop first, because etcd waits for their connections. Each is
        killed after `grace` seconds.
        """
        with kubelet_unit.paused(self.runner):
            for client in clients:
                containers.stop(client, grace)
            containers.stop(self.name, STOP_SECONDS if self.name == ETCD else int(WORKED_SECONDS))
            static_pods.stop_sandboxes([*clients, self.name])
            self._write(texts)

    def _stop_seconds(self) -> int:
        if self.name == API_SERVER and only_control_plane.is_this_node():
            return only_control_plane.stop_seconds(static_pods.active_text(API_SERVER))
        return STOP_SECONDS

    def _successor_seconds(self) -> float:
        """How long to wait for the kubelet to replace the container, before the kubelet is restarted."""
        if self.name == ETCD:
            return ETCD_BACK_OFF_SECONDS
        return 0.0 if backs_off(self.name) else BACK_OFF_SECONDS

    def _ends(self, container: str) -> bool:
        ended = clock.until(lambda: containers.running(self.name) != container, static_pods.KUBELET_SECONDS, 0.5)
        return ended or not local_health.healthy(KUBELET)  # nothing would start a successor

    @contextmanager
    def _replacing_etcd(self) -> Iterator[None]:
        """This node's API server has no storage meanwhile, so its kubelet uses the others."""
        if not _has_other_members():
            yield
        else:
            transfer_leadership()
            with kubelet_server.at_endpoint(self.runner, api.own_url()):
                yield
                api_storage.require_working(HEALTH_SECONDS)


@contextmanager
def promptly(runner: Runner, names: Collection[str]) -> Iterator[None]:
    """For a block that may replace the manifests of these components: start the new pods without the kubelet's delays.

    Raises KubeopsError before the block if the only etcd member needs a restart of the kubelet, and that fails.
    """
    with ExitStack() as watchers:
        if ETCD in names and _is_only_etcd():
            # A kubelet that cannot start any more must show that while the API is still up.
            Kubelet(runner).restart()
            time.sleep(kubelet_server.START_SECONDS)
            # Without etcd, the API server's shutdown would hang for 20 s (Stop in
            # pkg/controlplane/controller/kubernetesservice/controller.go), so it gets no grace period.
            restart = partial(StaticPod(runner, ETCD).replace_offline, {}, clients=[API_SERVER])
            watchers.enter_context(only_control_plane.watching_etcd(restart))
        if API_SERVER in names and only_control_plane.is_this_node():
            watchers.enter_context(only_control_plane.watching_api_server())
        watchers.enter_context(mirror_pods.synced_promptly(names))
        yield


def start_together(runner: Runner, before: Mapping[str, cri.Container]) -> None:
    """Once a new kubelet begins to replace these containers of the only control plane, start all as after a boot.

    It starts the new pods beside the old ones, which it kills a few seconds later (HandlePodCleanups in
    pkg/kubelet/kubelet_pods.go). Until then their ports are in use, so they exit and have to back off. A kubelet that
    does not work replaces nothing, and the API stays up.
    """

    def begun() -> bool:
        return any(containers.running(name) != before[name].id for name in before.keys() & {ETCD, API_SERVER})

    if clock.until(begun, kubelet.REPLACE_SECONDS, POLL_SECONDS):
        last = StaticPod(runner, ETCD if ETCD in before else API_SERVER)
        clients = [name for name in before if name != ETCD]
        last.replace_offline({}, clients=clients, grace=only_control_plane.DRAIN_SECONDS)


def backs_off(name: str) -> bool:
    """Whether the kubelet would delay the next start of this static pod."""
    found, began = containers.newest().get(name), processes.started([KUBELET]).get(KUBELET, 0.0)
    return found is not None and will_back_off(found, began, clock.now().timestamp())


def will_back_off(container: cri.Container, kubelet_began: float, now: float) -> bool:
    """Whether the running kubelet has restarted the container recently, and will delay the next restart (pure).

    See doBackOff in pkg/kubelet/kuberuntime/kuberuntime_manager.go.
    """
    return container.attempt > 0 and container.began > max(kubelet_began, now - BACK_OFF_MEMORY_SECONDS)


def transfer_leadership() -> str:
    """If this node's etcd member is the leader, make another one the leader, and return its name."""
    etcd = own_etcd.local_etcd()
    if etcd is None or not local_health.healthy(ETCD):
        return ""
    # Members that have just restarted respond a little later.
    return clock.watch(lambda: leader.transfer(etcd), lambda _successor: True, LEADER_SECONDS)


def _is_only_etcd() -> bool:
    return only_control_plane.is_this_node() and not _has_other_members()


def _has_other_members() -> bool:
    etcd = own_etcd.local_etcd()
    try:
        return etcd is not None and local_health.healthy(API_SERVER) and quorum.voter_count(etcd.members()) > 1
    except KubeopsError:
        return False  # a member that is down is replaced without precautions
