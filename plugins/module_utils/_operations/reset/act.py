# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries out the steps of one stage of a reset. Decides nothing."""

from __future__ import annotations

import operator
import shutil
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from functools import partial
from pathlib import Path

from ..._core import clock, files, paths, side_by_side
from ..._core.errors import KubeopsError
from ..._core.plan import Step
from ..._core.runner import Runner
from ..._host.firewall import manage, netlink
from ..._host.runtime import cri
from ..._kubeadm import journal
from . import cilium, mounts, ownership, plan, probe

UNIT_SECONDS = 120.0
UNMOUNT_SECONDS = 60.0
# Arguments of one command.
AT_ONCE = 100
# How long a container runtime may take to read another CNI configuration.
NETWORK_SECONDS = 15.0
# The plugin needs nothing but itself, and every container runtime with a CRI has it.
STAND_IN = f"{ownership.CNI_CONFIGURATION}/00-kubeops-reset.conflist"
STAND_IN_TEXT = '{"cniVersion": "0.4.0", "name": "kubeops-reset", "plugins": [{"type": "loopback"}]}\n'


def carry_out(runner: Runner, steps: Sequence[Step]) -> None:
    """Steps of one stage."""
    if steps[0].action == plan.STOP:
        stop(runner, steps)
        return
    for step in steps:
        _ACTIONS[step.action](runner, step)
    if any(step.target.startswith("/etc/systemd/") for step in steps):
        runner.run(["systemctl", "daemon-reload"], timeout=UNIT_SECONDS)


def stop(runner: Runner, steps: Iterable[Step]) -> None:
    """All units, in their order."""
    enabled = [step.target for step in steps if step.data["enabled"]]
    if enabled:
        runner.run(["systemctl", "disable", *enabled], timeout=UNIT_SECONDS)
    for step in steps:
        runner.run(["systemctl", "stop", step.target], timeout=UNIT_SECONDS)
        # A unit that exited with an error stays in the list of failed units, even without its file.
        runner.run(["systemctl", "reset-failed", step.target], check=False, timeout=UNIT_SECONDS)


def _remove_pods(runner: Runner, step: Step) -> None:
    """Pods whose network plugin fails, as Calico's does without an API server, go in a second attempt."""
    for turn in step.data["turns"]:
        _remove(runner, turn)
    if _left(runner, step):
        with _no_pod_network():
            errors = clock.watch(lambda: _remove(runner, _left(runner, step)), operator.not_, NETWORK_SECONDS)
        if errors:
            raise KubeopsError(
                "pods cannot be removed",
                seen=errors,
                fix="restart the container runtime and run the playbook again; if that fails, reboot the machine",
            )


def _left(runner: Runner, step: Step) -> list[str]:
    there = {pod.id for pod in probe.pods(runner)}
    return [pod for turn in step.data["turns"] for pod in turn if pod in there]


def _remove(runner: Runner, pods: Sequence[str]) -> str:
    """All at once; returns what went wrong."""
    if not pods:
        return ""
    runtime = cri.Client(probe.socket(runner))
    __, errors = side_by_side.read({pod: partial(runtime.remove_sandbox, pod) for pod in pods})
    return next(iter(errors.values()), "")


@contextmanager
def _no_pod_network() -> Iterator[None]:
    """Let the container runtime ask a plugin that needs nothing when it takes a pod from the network.

    The containers have ended, and their interfaces end with their network namespaces. The runtime asks whichever plugin
    is configured at that moment (internal/cri/server/sandbox_stop.go of containerd).
    """
    for path in probe.configurations():
        if ownership.pod_network(files.read_text(str(path)) or ""):
            files.remove(str(path))
    Path(STAND_IN).parent.mkdir(parents=True, exist_ok=True)
    files.write_atomic(STAND_IN, STAND_IN_TEXT)
    try:
        yield
    finally:
        files.remove(STAND_IN)


def _detach_cilium(runner: Runner, _step: Step) -> None:
    """Fails if anything is left, so that the maps stay. The kernel releases a link a moment after its pin."""

    def attempt() -> str:
        errors = [runner.run(argv, check=False, timeout=UNIT_SECONDS).stderr for argv in cilium.detaching(runner)]
        left = [" ".join(argv) for argv in cilium.detaching(runner)]
        return "; ".join([*left, *filter(None, map(str.strip, errors))]) if left else ""

    delete(Path(cilium.LINKS))
    if failed := clock.watch(attempt, operator.not_, NETWORK_SECONDS):
        raise KubeopsError(
            "Cilium cannot be detached from the network",
            seen=failed,
            fix="reboot the machine, then run the playbook again",
        )


def _unmount(runner: Runner, step: Step) -> None:
    places: tuple[str, ...] = step.data["mounts"]
    stderr = ""
    for start in range(0, len(places), AT_ONCE):
        done = runner.run(["umount", *places[start : start + AT_ONCE]], check=False, timeout=UNMOUNT_SECONDS)
        stderr += done.stderr
    left = mounts.below(probe.mounted(), step.target.removesuffix("/*"))
    if left:
        users = f"in use by {', '.join(_users(left[0])) or 'an unknown process'}"
        raise KubeopsError(
            f"{left[0]} cannot be unmounted, so nothing was deleted",
            seen="; ".join(filter(None, (stderr.strip(), users))),
            fix="stop the process that uses it, then run the playbook again",
        )


def _users(directory: str) -> Iterator[str]:
    """Processes with a file or their working directory there."""
    for process in Path("/proc").glob("[0-9]*"):
        if any(Path(directory) in (path, *path.parents) for path in _opened(process)):
            yield f"{(files.read_text(str(process / 'comm')) or '').strip()} (process {process.name})"


def _opened(process: Path) -> Iterator[Path]:
    """It may close a file, or end, at any moment."""
    with suppress(OSError):
        yield (process / "cwd").readlink()
        for entry in (process / "fd").iterdir():
            with suppress(OSError):
                yield entry.readlink()


def _delete_interface(runner: Runner, step: Step) -> None:
    """The other end of a pair goes with the first."""
    runner.run(["ip", "link", "delete", step.target], check=False, timeout=UNIT_SECONDS)


def _delete_addresses(runner: Runner, step: Step) -> None:
    """The kernel deletes an interface's routes with its last address."""
    runner.run(["ip", "-4", "address", "flush", "dev", step.target], timeout=UNIT_SECONDS)


def _delete_routes(runner: Runner, step: Step) -> None:
    """Those of an interface went with it."""
    lines = "".join(f"route delete {route}\n" for route in step.data["routes"])
    runner.run(["ip", "-force", "-batch", "-"], stdin=lines, check=False, timeout=UNIT_SECONDS)


def _delete_rules(runner: Runner, step: Step) -> None:
    restore = [f"{step.data['program']}-restore", "--noflush", "--wait", "30"]
    runner.run(restore, stdin=step.data["removal"].script(), timeout=UNIT_SECONDS)


def _delete_table(_runner: Runner, step: Step) -> None:
    netlink.delete_table(step.target)


def _delete_set(_runner: Runner, step: Step) -> None:
    """The kernel releases a set a moment after the last rule that refers to it was deleted."""
    clock.watch(partial(netlink.delete_set, step.target), lambda _done: True, NETWORK_SECONDS)


def _close_firewall(runner: Runner, step: Step) -> None:
    manage.apply(runner, {step.target: step.data["plan"]})


def _delete(_runner: Runner, step: Step) -> None:
    if step.target == paths.KUBERNETES:
        _delete_kubernetes()
    else:
        for path in probe.matching(step.target):
            delete(path)


def _delete_kubernetes() -> None:
    """The marker of this reset is deleted last."""
    for directory, mark in ((paths.KUBERNETES, paths.KUBEOPS), (paths.KUBEOPS, paths.UNFINISHED)):
        for path in probe.contents(directory):
            if str(path) != mark:
                delete(path)
    journal.end()
    delete(Path(paths.KUBERNETES))


def delete(path: Path) -> None:
    """Delete a file, a link, or a directory with everything in it, but never through a mount.

    What the plan saw may have changed since. Links are not followed.
    """
    mounted = mounts.at_or_below(probe.mounted(), str(path))
    mounted += mounts.at_or_below(probe.mounted(), str(path.parent.resolve() / path.name))
    if mounted:
        raise KubeopsError(
            f"{path} was not deleted",
            seen=f"{mounted[0]} was mounted there during the reset",
            fix=f"unmount it (umount {mounted[0]}), then run the playbook again",
        )
    if path.is_dir() and not path.is_symlink():
        # Directories first: after an interruption, a marker file must still show whose they are.
        for child in path.iterdir():
            if child.is_dir() and not child.is_symlink():
                shutil.rmtree(child)
        shutil.rmtree(path)
    else:
        path.unlink(missing_ok=True)


def _set_aside(_runner: Runner, step: Step) -> None:
    """The copy stays beside it, because the reset deletes the backups. systemd ignores a file with this suffix."""
    Path(step.target).rename(f"{step.target}.{clock.now():%Y%m%dT%H%M%SZ}")


def _edit(_runner: Runner, step: Step) -> None:
    text = files.read_text(step.target) or ""
    files.write_atomic(step.target, ownership.without_block(text), Path(step.target).stat().st_mode & 0o7777)


_ACTIONS: Mapping[str, Callable[[Runner, Step], None]] = {
    plan.REMOVE: _remove_pods,
    plan.DETACH: _detach_cilium,
    plan.UNMOUNT: _unmount,
    plan.INTERFACE: _delete_interface,
    plan.ADDRESSES: _delete_addresses,
    plan.ROUTES: _delete_routes,
    plan.RULES: _delete_rules,
    plan.TABLE: _delete_table,
    plan.SET: _delete_set,
    plan.CLOSE: _close_firewall,
    plan.DELETE: _delete,
    plan.SET_ASIDE: _set_aside,
    plan.EDIT: _edit,
}
