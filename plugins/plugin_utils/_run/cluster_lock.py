# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The cluster lock: only one run changes a cluster at a time.

The lock is a file on every control plane, so it needs no API, and no etcd snapshot contains it. Runs take the files in
the same order, so exactly one of several simultaneous runs succeeds. A heartbeat process renews each file for as long
as ansible-playbook runs. A playbook that fails or is killed has no task left to release the lock; its heartbeat ends.

A run that plans before it takes the lock is refused if a file was written since it began to observe the cluster.

The commands that renew and release the lock also store the run's record (_kubeadm/run_record.py).
"""

from __future__ import annotations

import getpass
import json
import os
import re
import shlex
import socket
import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from dataclasses import asdict, dataclass, replace
from pathlib import Path

from ansible import constants, context

from ...module_utils._core import clock, paths
from ...module_utils._core.errors import KubeopsError, Refusal
from ...module_utils._kubeadm import lock_record, run_record
from ...module_utils._kubeadm.lock_record import Holder
from ...module_utils._kubeadm.run_record import RunRecord
from . import heartbeat, run_notes, runs
from .host import Host

# The upgrade plan reports the same condition under this id.
RULE = "gate.alone"
# What a run that did not release the lock leaves in the file.
INTERRUPTED = "interrupted"
POLL_SECONDS = 2.0
# File times are whole seconds, and the heartbeat of a killed run writes once more while its repetition starts.
GRACE_SECONDS = 2.0
# How soon a host gets a new record or progress.
BEAT_SECONDS = 1.0
MARKER = "kubeops-lock"
# Compare and swap: writes $2 to the file $1 if it contains $3 or $4, with any progress. A shell command, not a module:
# the heartbeat runs outside of any task, and a new machine needs no Python for it.
SWAP = f"""set -e; umask 077; before=0; [ -e "$1" ] && before=; exec 9>>"$1"; flock -w 10 9
before=${{before:-$(stat -c %Y "$1")}}
found=$(head -n 1 "$1"); key=', "progress": '
case "${{found%%"$key"*}}" in "${{3%%"$key"*}}"|"${{4%%"$key"*}}") printf %s "$2" >"$1";; esac
echo; printf '%s ' {MARKER} "$(date +%s)" "$(stat -c %Y "$1")" "$before"; head -n 1 "$1"; echo
"""
# Writes the record $4 to the file $3 in the directory $2, unless it contains $4 or $5, and removes the oldest records.
# A reset deletes the directory $1 first, so nothing is written to a machine that has left the cluster.
STORE = f"""set -e; [ -d "$1" ] || exit 0; umask 022; mkdir -p -m 700 "$2"; cd "$2"; umask 077; exec 9<.; flock 9
grep -qsF -e "$4" -e "$5" "$3" && exit 0
printf '%s\\n' "$4" >.new; sync .new; mv .new "$3"
LC_ALL=C ls | head -n -{run_record.KEPT} | xargs rm -f
"""
# A slow disk must not delay the next renewal.
STORE_SECONDS = 5
# In a record that has an end.
ENDED = '"ended": "2'
# A heartbeat would repeat such a login until faillock or fail2ban locks the operator out.
LOGIN_FAILED = re.compile(r"permission denied|password|authentication", re.IGNORECASE)
FREE, HELD, UNKNOWN = "free", "held", "unknown"

# Runs a command on a host and returns its output; raises KubeopsError if that fails.
Shell = Callable[[str, str], str]


@dataclass(frozen=True)
class Record:
    """One lock file. Times are in seconds, by the clock of its own host.

    idle: its age before this run wrote it. A new file counts as written in 1970.
    """

    line: str
    renewed: int
    age: int
    idle: int = -1


def judge(first: Record, now: Record, waited: float, own: Holder) -> str:
    """Whether another run still holds a lock that was read first, and again after waiting some seconds."""
    holder = lock_record.parse(now.line)
    if holder is None:
        return FREE
    if holder.machine == own.machine:
        return HELD if holder.run != own.run and runs.is_alive(holder.run) else FREE
    if (now.line, now.renewed) != (first.line, first.renewed):
        return HELD
    return FREE if max(now.age, waited) > lock_record.EXPIRY_SECONDS else UNKNOWN


def was_used(record: Record, seconds: float) -> bool:
    """Whether another run had the lock within so many seconds. A time in the future only means that a clock was set."""
    return 0 <= record.idle < seconds - GRACE_SECONDS


def this_holder(host: Host, progress: str = "") -> Holder:
    """This run. No variable hides the user that AWX or the system reports."""
    playbooks = [Path(str(name)).name for name in context.CLIARGS.get("args") or ()]
    names = [name.removesuffix(".yml").removeprefix("kubeops.cluster.") for name in playbooks]
    job = host.get("awx_job_id")
    user = f"{host.get('awx_user_name') or 'a schedule'} (AWX job {job})" if job else _user()
    if (run_by := host.get("kubeops_run_by")) and run_by != user and not job:
        user = f"{run_by} (as {user})"
    playbook = ", ".join(names) or "a playbook"
    return Holder(runs.this_run(), _machine(), playbook, user, clock.now().isoformat(), progress)


def _user() -> str:
    try:
        return getpass.getuser()
    except (KeyError, OSError):  # containers may run with a user id that has no name
        return f"user {os.getuid()}"


def _machine() -> str:
    """Containers may share a host name, but they cannot see each other's processes."""
    try:
        return f"{Path('/proc/sys/kernel/random/boot_id').read_text().strip()} {Path('/proc/self/ns/pid').readlink()}"
    except OSError:
        return socket.gethostname()


def _state_file() -> Path:
    """Each task has its own process, so they share this file in the run's temporary directory."""
    return Path(constants.DEFAULT_LOCAL_TMP, "kubeops-cluster-lock.json")


def is_held() -> bool:
    """Whether this run has taken the lock, or is taking it."""
    return _state_file().exists()


def _now() -> str:
    return clock.now().isoformat(timespec="seconds")


def _line(own: Holder, notes: Sequence[run_notes.Note]) -> str:
    return replace(own, progress=run_notes.progress(notes)).as_line()


def _store(record: RunRecord | None, *, final: bool = False) -> str:
    """What to append to a command. Only a final record replaces one that has an end. It never fails the command."""
    if record is None:
        return ""
    text = record.as_json()
    arguments = [paths.KUBELET_PKI, run_record.DIRECTORY, record.key, text, text if final else ENDED]
    return f" && {{ {shlex.join(['timeout', str(STORE_SECONDS), 'sh', '-c', STORE, 'sh', *arguments])} || true; }}"


class ClusterLock:
    """The lock files of one cluster.

    record, released: this run's record, and the hosts that were reached, once the lock is released.
    """

    def __init__(self, shell: Shell, hosts: Sequence[str], display: Callable[[str], None]) -> None:
        self._shell, self._hosts, self._display = shell, sorted(hosts), display
        self.unreachable: dict[str, str] = {}
        self.record: RunRecord | None = None
        self.released: list[str] = []
        self._used: dict[str, int] = {}

    def take(self, own: Holder, observed_at: float | None = None) -> bool:
        """Take the lock, or confirm that this run still has it. Raises Refusal if another run has it.

        observed_at: when this run began to observe the cluster for a plan that it has already, as a Unix time.
        Returns whether the previous holder was interrupted.
        """
        run_notes.add({"progress": own.progress})
        if is_held():
            self._confirm()
            return False
        locked: list[str] = []
        interrupted = False
        self._save(own, locked)
        try:
            for host in self._hosts:
                interrupted |= self._take_on(host, own, observed_at)
                locked += [] if host in self.unreachable else [host]
                self._save(own, locked)
                if not LOGIN_FAILED.search(self.unreachable.get(host, "")):
                    self._keep(host, own)
            if self._used:
                raise _outdated(self._used)
        except Refusal:
            self.release(INTERRUPTED if interrupted else "")
            raise
        run_notes.add({"version": run_notes.collection_version()})
        return interrupted

    def release(self, leaving: str = "") -> None:
        """Release the lock if this run has it, in reverse order: the next run must not find half of it."""
        notes = run_notes.read()
        if is_held():
            own, hosts = self._load()
            self.record = run_notes.record(own, notes, _now())
            _state_file().unlink()
            for host in reversed(hosts):
                # Without the state file, this host's heartbeat ends, and may have written INTERRUPTED already.
                if self._swap(host, leaving, own.as_line(), INTERRUPTED, then=_store(self.record, final=True)):
                    self.released.insert(0, host)
        run_notes.clear()

    def _confirm(self) -> None:
        own, hosts = self._load()
        line = _line(own, run_notes.read())
        for host in hosts:
            record = self._swap(host, line, line, "")
            if record and record.line != line:
                holder = lock_record.parse(record.line)
                raise Refusal(
                    "this run has lost the cluster lock, and stops",
                    f"on {host}, the lock {f'is now held by {holder}' if holder else 'was revoked'}",
                    "wait until no other run changes the cluster, then run the same playbook again",
                    rule=RULE,
                )

    def _take_on(self, host: str, own: Holder, observed_at: float | None) -> bool:
        # Taken before each command, so that a slow connection cannot make an earlier run look recent.
        line, began, sent = own.as_line(), clock.monotonic(), clock.now().timestamp()
        first = record = self._swap(host, line, line, "")
        interrupted = False
        while first and record and record.line != line:
            verdict = judge(first, record, clock.monotonic() - began, own)
            if verdict == HELD:
                raise _refusal(host, record)
            if verdict == UNKNOWN and record is first:
                self._display(
                    f"The cluster is locked by {lock_record.parse(record.line)}. Waiting up to "
                    f"{lock_record.EXPIRY_SECONDS} s to see whether that run is still alive."
                )
            if verdict == UNKNOWN:
                time.sleep(POLL_SECONDS)
            interrupted, sent = verdict == FREE, clock.now().timestamp()
            before, record = record, self._swap(host, line, record.line if interrupted else line, "")
            if interrupted and record and record.line == before.line:
                self.unreachable[host] = f"{lock_record.PATH} has content that cannot be replaced; delete the file"
                break
        if record and observed_at is not None and was_used(record, sent - observed_at):
            self._used[host] = record.idle
        return interrupted

    def _keep(self, host: str, own: Holder) -> None:
        """Also on a host that is unreachable now: it gets its file when it is back, as after a reboot."""
        follower = run_notes.Follower()
        sent, sent_at = (own.as_line(), ""), clock.monotonic()

        def wanted() -> bool:
            follower.open()  # not earlier: the heartbeat closes what it inherits
            with suppress(OSError, ValueError):
                return runs.is_alive(own.run) and self._load()[0] == own
            return False

        def renew() -> None:
            nonlocal sent, sent_at
            if not wanted():  # the heartbeat notices a release only at its next poll
                return
            notes = follower.read()
            line, store = _line(own, notes), _store(run_notes.record(own, notes))
            if (line, store) != sent or clock.monotonic() - sent_at >= lock_record.RENEW_SECONDS:
                self._swap(host, line, line, "", then=store)
                sent, sent_at = (line, store), clock.monotonic()

        def end() -> None:
            line = own.as_line()
            self._swap(host, INTERRUPTED, line, line, then=_store(run_notes.record(own, follower.read(), _now())))

        heartbeat.start(renew, BEAT_SECONDS, wanted, end)

    def _swap(self, host: str, new: str, *expected: str, then: str = "") -> Record | None:
        """The file after the swap. None if the host is unreachable: a repair must not depend on every host."""
        try:
            output = self._shell(host, shlex.join(["sh", "-c", SWAP, "sh", lock_record.PATH, new, *expected]) + then)
        except KubeopsError as error:
            self.unreachable[host] = error.seen
            return None
        for line in output.splitlines():
            if line.startswith(f"{MARKER} "):
                _marker, now, renewed, before, content = line.split(" ", 4)
                return Record(content, int(renewed), int(now) - int(renewed), int(now) - int(before))
        self.unreachable[host] = f"unexpected output: {output.strip()[-200:]}"
        return None

    @staticmethod
    def _save(own: Holder, hosts: Sequence[str]) -> None:
        new = _state_file().with_suffix(f".{os.getpid()}")
        new.write_text(json.dumps({"holder": asdict(own), "hosts": list(hosts)}))
        new.replace(_state_file())

    @staticmethod
    def _load() -> tuple[Holder, list[str]]:
        state = json.loads(_state_file().read_text())
        return Holder(**state["holder"]), state["hosts"]


def _outdated(used: Mapping[str, int]) -> Refusal:
    host = min(used, key=used.__getitem__)
    return Refusal(
        "the plan may be out of date, because another run held the cluster lock while this one was planning",
        f"the cluster lock on {host} was last held {used[host]} s ago",
        "run the same playbook again; this run has changed nothing",
        rule=RULE,
    )


def _refusal(host: str, record: Record) -> Refusal:
    return Refusal(
        "another run is changing this cluster",
        f"the cluster lock on {host} is held by {lock_record.parse(record.line)}",
        "wait until that run has finished, or stop it, then run again; the lock is released when its run ends",
        rule=RULE,
    )
