# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster lock for a job that runs on a control plane, without SSH access to the others.

A playbook needs the lock file of every control plane, so holding this node's file excludes playbooks. A Lease excludes
the jobs of other control planes.
"""

from __future__ import annotations

import fcntl
import os
import socket
import threading
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from typing import Any

from .._core import clock, processes
from .._core.errors import KubeopsError, Refusal
from .._kube.api import CONFLICT, MERGE_PATCH, ApiClient, object_path
from . import lock_record
from .lock_record import Holder

NAME = "kubeops-node-job"
LEASES = object_path("leases", "", "kube-system", "coordination.k8s.io/v1")
POLL_SECONDS = 2.0
RULE = "gate.alone"
# As in plugin_utils/_run/cluster_lock.py: the next playbook then returns drained API servers to the load balancers.
INTERRUPTED = "interrupted"


@dataclass
class LockFile:
    """This node's copy of the cluster lock. found: what to leave in it afterwards."""

    line: str
    found: str = ""

    def take(self) -> str:
        """Take or renew it; returns who has it instead, if anybody."""
        with self._opened() as (content, age, write):
            other = lock_record.parse(content) if content != self.line else None
            if other and age <= lock_record.EXPIRY_SECONDS:
                return str(other)
            if content != self.line:
                self.found = INTERRUPTED if content else ""
            write(self.line)
        return ""

    def release(self) -> None:
        """Release it, if this job has it."""
        with self._opened() as (content, __, write):
            if content == self.line:
                write(self.found)

    @staticmethod
    @contextmanager
    def _opened() -> Iterator[tuple[str, float, Callable[[str], None]]]:
        """The file is changed in place, under the flock that playbooks take too."""
        with os.fdopen(os.open(lock_record.PATH, os.O_RDWR | os.O_CREAT, 0o600), "r+b") as file:
            fcntl.flock(file, fcntl.LOCK_EX)

            def write(text: str) -> None:
                file.seek(0)
                file.write(text.encode())
                file.truncate()

            age = clock.now().timestamp() - os.fstat(file.fileno()).st_mtime
            yield file.readline().decode("utf-8", "replace").rstrip("\n"), age, write


@dataclass
class Lease:
    """Another job's Lease expires if it stays unchanged for a minute, so the nodes' clocks need not agree."""

    api: ApiClient
    identity: str
    version: str = ""
    since: float = 0.0

    def take(self) -> str:
        """Take or renew it; returns who has it instead, if anybody."""
        found = self.api.get(f"{LEASES}/{NAME}")
        holder = str((found or {}).get("spec", {}).get("holderIdentity", ""))
        version = found["metadata"]["resourceVersion"] if found else ""
        if version != self.version:
            self.version, self.since = version, clock.monotonic()
        if holder not in ("", self.identity) and clock.monotonic() - self.since <= lock_record.EXPIRY_SECONDS:
            return holder
        return "" if self._write(version, self.identity) else "a job on another control plane"

    def release(self) -> None:
        """Release it, if this job has it."""
        found = self.api.get(f"{LEASES}/{NAME}")
        if found and found["spec"].get("holderIdentity") == self.identity:
            self._write(found["metadata"]["resourceVersion"], "")

    def _write(self, version: str, holder: str) -> bool:
        """Returns False if another job has changed it since that version."""
        spec = {"holderIdentity": holder, "renewTime": f"{clock.now():%Y-%m-%dT%H:%M:%S.%fZ}"}
        body: dict[str, Any] = {"metadata": {"name": NAME, "resourceVersion": version}, "spec": spec}
        try:
            done = self.api.patch(f"{LEASES}/{NAME}", body, MERGE_PATCH) if version else self.api.create(LEASES, body)
        except KubeopsError as error:
            if error.details.get("status") == CONFLICT:
                return False
            raise
        return done is not None


@contextmanager
def held(api: ApiClient, job: str, seconds: float) -> Iterator[None]:
    """Hold the cluster lock; raises Refusal if it does not become free within that time."""
    run = f"{socket.gethostname()} {os.getpid()} {processes.began(os.getpid())}"
    # With a machine of its own, a playbook judges the holder by its renewals, even if it runs on this node.
    holder = Holder(run, f"node job {run}", job, "systemd", clock.now().isoformat())
    file, lease = LockFile(holder.as_line()), Lease(api, str(holder))

    def release() -> None:
        file.release()
        with suppress(KubeopsError):  # it expires by itself
            lease.release()

    def take() -> str:
        """The Lease comes first, so that a job that waits for another does not block playbooks."""
        other = lease.take() or file.take()
        if other:
            release()
        return other

    try:
        if other := clock.watch(take, lambda found: not found, seconds, POLL_SECONDS):
            raise Refusal(
                "another run is changing this cluster",
                f"the cluster lock is still held after {seconds:g} s, by {other}",
                "wait until that run has finished; the timer tries again",
                rule=RULE,
            )
        with _renewing(file, lease):
            yield
    finally:
        release()


@contextmanager
def _renewing(file: LockFile, lease: Lease) -> Iterator[None]:
    """Each has its own thread, so that a slow API cannot let the file expire."""
    stop = threading.Event()

    def renew(take: Callable[[], str]) -> None:
        while not stop.wait(lock_record.RENEW_SECONDS):
            with suppress(KubeopsError):  # the next attempts come before it expires
                take()

    threads = [threading.Thread(target=renew, args=(lock.take,), daemon=True) for lock in (file, lease)]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        stop.set()
        for thread in threads:
            thread.join()
