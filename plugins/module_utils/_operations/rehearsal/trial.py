# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Starts a copy's etcd and API server on its data, without a network, and reports what fails."""

from __future__ import annotations

import re
import signal
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from ..._core import clock, files
from ..._core.errors import KubeopsError, Refusal
from ..._core.finding import ERROR, WARNING, Finding
from ..._core.runner import Runner, Serving
from ..._etcd import child_process, prove, temporary_etcd
from ..._etcd.gateway import Gateway
from ..._etcd.programs import RESTORER, Source
from ..._kube.api import ApiClient
from . import copy as copied
from . import network, pod, refused, stored
from .upgrade import RULE

START_SECONDS = 300.0
# If the same readiness checks fail for this long, the API server will never become ready.
STUCK_SECONDS = 120.0
RESTORE_SECONDS = 3600.0
POLL_SECONDS = 0.2
# Flags that the rehearsal adds. They are not cluster settings, so their rejection is not a finding.
OURS = ("watch-cache", "unsafe-no-fsync")
MOST_SLOW_STARTS = 3
# Each start drops the settings that were rejected, so that the next start can find more.
MOST_STARTS = 15
DIRECT = "--watch-cache=false"  # read every list from etcd, to expose unreadable objects
NO_SYNC = "--unsafe-no-fsync"  # the disk may be shared with the live etcd
WEBHOOKS = ("MutatingAdmissionWebhook", "ValidatingAdmissionWebhook")
FIXES = {
    "flags": "before the upgrade, remove it from kubeops_api_server_extra_args or kubeops_etcd_extra_args, and run "
    "create_cluster",
    "feature_gates": "before the upgrade, remove it from kubeops_feature_gates, and run create_cluster",
    "admission": "before the upgrade, correct it in kubeops_api_server_extra_args, and run create_cluster",
}
START_FIX = "before the upgrade, correct the setting that the error names, and run create_cluster"
STORED_FIX = (
    "before the upgrade, save these objects with kubectl, delete them, and create them again in a version that both "
    "releases serve (https://kubernetes.io/docs/reference/using-api/deprecation-guide/)"
)
MEMORY_VARIABLES = "rehearse_upgrade_memory, drill_restore_memory, restore_objects_memory"
_FAILING = re.compile(r"^\[-\](\S+)", re.MULTILINE)


@dataclass
class Trial:
    """One test run of a copy.

    memory: combined limit for etcd and the API server, in bytes. failing: when each set of readiness checks first
    failed. started: the latest process of each component.
    """

    directory: Path
    runner: Runner
    memory: int
    copy: copied.Copy
    findings: list[Finding] = field(default_factory=list)
    seconds: dict[str, float] = field(default_factory=dict)
    failing: dict[str, float] = field(default_factory=dict)
    started: dict[str, Serving] = field(default_factory=dict)

    def run(self, snapshot: str, *, hashed: bool = True) -> dict[str, Any]:
        """Run the test; control_plane_copy documents the result. hashed: see temporary_etcd.running."""
        began = clock.monotonic()
        self.findings = list(self.copy.findings)
        network.leave(self.runner, self.copy.addresses)
        objects = 0
        self._restore(snapshot, hashed=hashed)
        self._note("restore", began)
        with ExitStack() as held, self._unless_killed():
            if self._start(held, copied.ETCD, [*self.copy.etcd, NO_SYNC], self._etcd_answers):
                self._note("etcd", began)
                self._compare()
                if self._start(held, copied.API_SERVER, _api_flags(self.copy.api_server), self._api_answers):
                    self._note("api", began)
                    objects = self._read()
        self._note("all", began)
        return {"findings": self.findings, "objects": objects, "seconds": self.seconds}

    @contextmanager
    def serving(self, snapshot: str, *, hashed: bool = True) -> Iterator[tuple[ApiClient, Gateway]]:
        """Yield clients of an API server and an etcd with the snapshot's data. This process loses its network."""
        network.leave(self.runner, self.copy.addresses)
        self._restore(snapshot, hashed=hashed)
        with ExitStack() as held, self._unless_killed():
            if not (
                self._start(held, copied.ETCD, [*self.copy.etcd, NO_SYNC], self._etcd_answers)
                and self._start(held, copied.API_SERVER, _api_flags(self.copy.api_server), self._api_answers)
            ):
                raise KubeopsError(
                    "the temporary control plane does not start with this snapshot",
                    seen="; ".join(finding.message for finding in self.findings),
                    fix="raise its memory limit, or use another snapshot",
                )
            yield self._api, self._etcd

    @contextmanager
    def _unless_killed(self) -> Iterator[None]:
        """If the memory limit kills a component, the block's findings and errors say nothing about the data."""
        try:
            yield
        finally:
            for name, serving in self.started.items():
                self._report_kill(name, serving.code())

    def _report_kill(self, name: str, code: int | None) -> None:
        if code == -signal.SIGKILL:
            raise KubeopsError(
                f"the temporary {name} was killed, probably because it ran out of memory",
                seen=f"it may use {self.memory // 2**21} MiB, which is half of the limit",
                fix=f"raise the memory limit ({MEMORY_VARIABLES})",
            )

    def _note(self, moment: str, began: float) -> None:
        self.seconds[moment] = round(clock.monotonic() - began, 1)

    @property
    def _etcd(self) -> Gateway:
        own, flags = self.directory / copied.API_SERVER, self.copy.api_server
        identity = [pod.value(flags, f"etcd-{name}") for name in ("cafile", "certfile", "keyfile")]
        return Gateway(self.copy.etcd_url, *(f"{own}{path}" if path else "" for path in identity))

    @property
    def _api(self) -> ApiClient:
        return ApiClient(self.copy.url, str(self.directory / copied.CA), str(self.directory / copied.IDENTITY))

    def _restore(self, snapshot: str, *, hashed: bool) -> None:
        """Restore the snapshot as a single-member cluster with this host's member name."""
        flags, root = self.copy.etcd, self.directory / copied.ETCD
        name, url = pod.value(flags, "name"), pod.value(flags, "initial-advertise-peer-urls")
        words = ["snapshot", "restore", snapshot, f"--name={name}"]
        words += [f"--initial-cluster={name}={url}", f"--initial-advertise-peer-urls={url}"]
        words += [f"--data-dir={root}{pod.value(flags, 'data-dir')}", *([] if hashed else ["--skip-hash-check"])]
        log = pod.value(flags, "wal-dir")
        if log:
            words.append(f"--wal-dir={root}{log}")
        (root / pod.value(flags, "data-dir").lstrip("/")).parent.mkdir(parents=True, exist_ok=True)
        with Source(self.runner, str(root / "bin")).located([RESTORER]) as found:
            try:
                child_process.restore(self.runner, self._limited([found[RESTORER], *words]), RESTORE_SECONDS)
            except KubeopsError as error:
                self._report_kill(Path(found[RESTORER]).name, error.details.get("rc"))
                raise

    def _limited(self, words: Sequence[str]) -> list[str]:
        return temporary_etcd.with_limits(self.runner, self.memory // 2, list(words))

    def _start(self, held: ExitStack, name: str, flags: Sequence[str], answers: Callable[[], bool]) -> bool:
        """Start a component until it responds, recording and dropping the settings that it rejects.

        Raises KubeopsError if the host is too busy, which does not mean that the upgrade would fail.
        """
        slow = 0
        for attempt in range(MOST_STARTS):
            log = self.directory / f"{name}.{attempt}.log"
            with ExitStack() as once:
                words = self._limited(["chroot", str(self.directory / name), f"/bin/{name}", *flags])
                # Go's limit is soft, and counts neither the binary nor etcd's mapped database.
                environment = {"GOMEMLIMIT": str(self.memory // 2 * 9 // 10)}
                serving = once.enter_context(self.runner.serving(words, str(log), str(self.directory), environment))
                ready = self._wait(serving, answers)
                if ready or not serving.alive():  # otherwise this method kills it
                    self.started[name] = serving
                output = files.read_text(str(log)) or ""
                found = refused.read(output)
                self._blame(name, found, WARNING if ready else ERROR)
                if ready:
                    held.enter_context(once.pop_all())
                    return True
                ended = not serving.alive()
            if ended and not found and refused.was_slow(output):
                slow += 1
                if slow < MOST_SLOW_STARTS:
                    continue
                raise KubeopsError(
                    f"this host is too busy to start a test copy of {name}",
                    seen=refused.last_errors(output),
                    fix="run again when the host is under less load",
                )
            left = tuple(flags)
            for rejection in found:
                left = pod.without(left, rejection.flag, rejection.item)
            if not ended or left == tuple(flags):
                how = "does not start" if ended else f"is not ready after {START_SECONDS:g} s"
                self._find("start", f"{name} {how}: {refused.last_errors(output)}", START_FIX)
                return False
            flags = left
        return False

    def _wait(self, serving: Serving, answers: Callable[[], bool]) -> bool:
        def look() -> str:
            return "ready" if answers() else "" if serving.alive() else "ended"

        return clock.watch(look, bool, START_SECONDS, POLL_SECONDS) == "ready"

    def _blame(self, name: str, found: Sequence[refused.Refused], level: str) -> None:
        ignored = ", and is ignored" if level == WARNING else ", so it would not start"
        for rejection in (rejection for rejection in found if rejection.flag not in OURS):
            self._find(rejection.rule, f"{name}: {rejection.why}{ignored}", FIXES[rejection.rule], level)

    def _find(self, rule: str, message: str, fix: str, level: str = ERROR) -> None:
        finding = Finding(f"{RULE}.{rule}", level, message, fix)
        if finding not in self.findings:
            self.findings.append(finding)

    def _etcd_answers(self) -> bool:
        try:
            return str(self._etcd.status().get("leader", "0")) != "0"
        except KubeopsError:
            return False

    def _api_answers(self) -> bool:
        """Whether the API server is ready or permanently stuck; in that case, reading objects may show why."""
        if self._api.ready():
            return True
        failing = ", ".join(_FAILING.findall(self._ready_text()))
        if not failing:
            self.failing.clear()
            return False
        if clock.monotonic() - self.failing.setdefault(failing, clock.monotonic()) < STUCK_SECONDS:
            return False
        logs = self.directory.glob(f"{copied.API_SERVER}.*.log")
        errors = refused.last_errors(max(logs, key=lambda path: path.stat().st_mtime).read_text("utf-8", "replace"))
        self._find(
            "start", f"{copied.API_SERVER} does not become ready; failing checks: {failing}: {errors}", START_FIX
        )
        return True

    def _ready_text(self) -> str:
        try:
            return self._api.request("/readyz?verbose").text
        except KubeopsError:
            return ""

    def _compare(self) -> None:
        """Check that the restored etcd has the same data as the source."""
        wanted = self.copy.keys
        if not wanted:
            return
        try:
            found = {"revision": wanted["revision"], **self._etcd.keys_at(wanted["revision"])}
            prove.compare(found, wanted["revision"], {"revision": wanted["revision"], "keys": wanted})
        except KubeopsError as error:
            self._find("data", f"{error.what}: {error.seen}", "do not upgrade; take another snapshot and compare")

    def _read(self) -> int:
        """Read every object through the API server; returns their count."""
        resources = stored.served(self._api)
        prefix = pod.value(self.copy.api_server, "etcd-prefix") or stored.PREFIX
        for dropped in stored.dropped(stored.kinds(self._etcd, prefix), self.copy.kinds, resources):
            what = f"etcd stores {dropped.kind} objects in {dropped.version} ({dropped.key})"
            self._find("stored_apis", f"{what}, which {self.copy.version} does not serve", STORED_FIX)
        objects, errors = stored.unreadable(self._api, resources)
        for name, seen in errors.items():
            self._find("stored_apis", f"{self.copy.version} cannot read {name}: {seen}", STORED_FIX)
        return objects


def _api_flags(flags: Sequence[str]) -> list[str]:
    """Return the copy's flags. It calls no admission webhooks, because they are unreachable (pure).

    An API server exits if it cannot write its version's roles: EnsureRBACPolicy in Kubernetes' pkg/registry/rbac/rest.
    The deprecated --admission-control lists all plugins, and excludes the other two flags.
    """
    for plugin in WEBHOOKS:
        flags = pod.without(pod.without(flags, "enable-admission-plugins", plugin), "admission-control", plugin)
    disabled = [] if pod.value(flags, "admission-control") else [f"--disable-admission-plugins={','.join(WEBHOOKS)}"]
    return [*flags, *disabled, DIRECT]


def require_memory(limit: int) -> None:
    """Refuse if the host has less available memory than the copy may use."""
    lines = (files.read_text("/proc/meminfo") or "").splitlines()
    meminfo: Mapping[str, str] = dict(line.split(":", 1) for line in lines if ":" in line)
    free = int(meminfo["MemAvailable"].split()[0]) * 1024
    if free < limit:
        raise Refusal(
            "not enough available memory on this host for a copy of the control plane",
            seen=f"{free // 2**20} MiB are available, {limit // 2**20} are needed",
            fix=f"choose another host, or lower the memory limit ({MEMORY_VARIABLES})",
            rule="no_memory",
        )
