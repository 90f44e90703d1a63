# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Has the node's own container runtime test a new configuration, before any file changes."""

from __future__ import annotations

import json
import re
import shutil
from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ..._core import clock, files, losses, workdir
from ..._core.errors import KubeopsError, Refusal
from ..._core.finding import some
from ..._core.runner import Runner
from . import cri, deferred, effective, handlers, toml
from .effective import Config, Keys
from .files import CONTAINERD_CONFIG, CRIO_CONFIG, DOCKER_CONFIG
from .model import RUNTIMES

REJECTED, IN_USE = "settings.rejected", "runtime.in_use"
CONFIGS = {"containerd": CONTAINERD_CONFIG, "crio": CRIO_CONFIG, "docker": DOCKER_CONFIG}
OVERRIDES = "container_runtime_config_overrides"
SECONDS = 60.0
# After its last start message, containerd only has to read the state of CRI, which is empty here.
BOOTED, BOOTED_SECONDS = "containerd successfully booted", 10.0
# An empty /run hides the sockets of the node's services. The process dies with this module.
APART = (
    "setpriv", "--pdeathsig", "KILL", "unshare", "--mount", "--propagation", "private",
    "sh", "-c", 'mount -n -t tmpfs tmpfs /run && exec "$@"', "sh",
)  # fmt: skip
_IMPORTS = re.compile(r"^imports = .*$", re.MULTILINE)


@dataclass(frozen=True)
class Trial:
    """old, new: the text of the runtime's configuration file. settings: those that must take effect.

    adoption: refuse or accept, for the loss of settings that protect something. Empty unless someone else wrote old.
    """

    runner: Runner
    runtime: str
    old: str
    new: str
    settings: Sequence[Keys]
    adoption: str = ""


def run(trial: Trial) -> list[str]:
    """Raise Refusal if the runtime rejects or ignores a setting, or pods need a removed handler. Returns warnings."""
    _require_unused(trial)
    if not trial.runner.which(RUNTIMES[trial.runtime].binary):
        return [_untested(trial, "it is not installed yet")]
    test = {"containerd": _containerd, "crio": _crio, "docker": _docker}[trial.runtime]
    with workdir.work_directory(workdir.room(), "runtime-trial-") as directory:
        return [*test(trial, directory), *(_adopted(trial, directory) if trial.adoption else ())]


def _adopted(trial: Trial, directory: str) -> list[str]:
    """Name the settings that the old file loses. CRI-O keeps its files, and gets one more."""
    try:
        if trial.runtime == "containerd":
            printed = trial.runner.run(["containerd", "config", "default"]).stdout
            defaults = losses.settings(toml.loads(printed, table_arrays=True))
            both = (
                losses.settings({**_dump(trial, directory, text), "imports": ""}) for text in (trial.old, trial.new)
            )
            old, new = ({name: value for name, value in own.items() if value != defaults.get(name)} for own in both)
        elif trial.runtime == "docker":
            old, new = (losses.settings(json.loads(text.strip() or "{}")) for text in (trial.old, trial.new))
        else:
            return []
        lost = losses.between(old, new)
    except (ValueError, Refusal):
        lost = [losses.UNREADABLE]
    if trial.adoption == "refuse":
        variables = f"{OVERRIDES}, kubeops_registry_mirrors, kubeops_registry_auth or kubeops_node_runtimes"
        losses.require_none({CONFIGS[trial.runtime]: lost}, variables)
    return [f"Replacing {CONFIGS[trial.runtime]} {losses.text(lost)}."] if lost else []


def _parsed(text: str) -> dict[str, Any]:
    with suppress(ValueError):
        return toml.loads(text, table_arrays=True)
    return {}


def _handlers(text: str) -> set[str]:
    """Only table headers are read, because a file of others may have any syntax."""
    return effective.handler_names(
        _parsed("\n".join(re.findall(r"^\s*\[[a-z].*\.runtimes\..*\]\s*$", text, re.MULTILINE)))
    )


def _require_unused(trial: Trial) -> None:
    """CRI-O does not report a sandbox's handler. For its nodes, runtime_classes finds these pods."""
    removed = _handlers(trial.old) - _handlers(trial.new)
    client = cri.Client(RUNTIMES[trial.runtime].socket)
    # A runtime that is down may need this configuration to start.
    if not removed or not client.responds():
        return
    users = [sandbox for sandbox in client.sandboxes() if sandbox.ready and sandbox.handler in removed]
    if users := [sandbox for sandbox in users if not handlers.is_device_plugin(sandbox.labels)]:
        names = ", ".join(sorted({sandbox.handler for sandbox in users}))
        raise Refusal(
            f"pods on this node use the runtime {names}, which would be removed",
            some(sorted(f"{sandbox.namespace}/{sandbox.name}" for sandbox in users)),
            "keep it in kubeops_node_runtimes, or move or delete these pods first",
            rule=IN_USE,
        )


def _untested(trial: Trial, reason: str) -> str:
    return f"{trial.runtime} could not test its new configuration: {reason}."


def _rejection(trial: Trial, reason: str) -> Refusal:
    fix = f"correct {OVERRIDES} or kubeops_node_runtimes"
    if "`mirrors`" in reason:
        fix = f"remove registry.mirrors from {OVERRIDES}, and list the mirrors in kubeops_registry_mirrors"
    return Refusal(f"{trial.runtime} would not serve CRI with the new configuration", reason, fix, rule=REJECTED)


def _require_effect(trial: Trial, lost: Sequence[Keys], why: str, fix: str) -> list[str]:
    """A setting that the node's file has already must not block other changes, so it only causes a warning."""
    old, new = _parsed(trial.old), _parsed(trial.new)
    kept = old.get("version") == new.get("version") and all(
        (value := effective.value_at(old, keys)) is not None and value == effective.value_at(new, keys) for keys in lost
    )
    if not lost:
        return []
    names = some([effective.dotted(keys) for keys in lost])
    refusal = Refusal(f"settings would have no effect, because {why}", names, fix, rule=REJECTED)
    if not kept:
        raise refusal
    return [str(refusal)]


# --- containerd


def _containerd(trial: Trial, directory: str) -> list[str]:
    try:
        defaults = toml.loads(trial.runner.run(["containerd", "config", "default"]).stdout, table_arrays=True)
        alone = _dump(trial, directory, _IMPORTS.sub("", trial.new))
        loaded = _dump(trial, directory, trial.new)
    except ValueError as error:
        return [_untested(trial, f"in the configuration that it prints, {error}")]
    found = re.search(r"^version = (\d+)$", trial.new, re.MULTILINE)
    major = 2 if alone["version"] >= 3 else 1
    ignored = effective.ignored_by_containerd(trial.settings, int(found[1]) if found else 1, alone, defaults)
    fix = f"correct or remove them in {OVERRIDES}; `containerd config default` prints the known ones"
    if effective.of_other_version(ignored, major):
        fix = f"move them in {OVERRIDES}: {effective.section_fix(major)}"
    warnings = _require_effect(trial, ignored, "this version of containerd ignores them", fix)
    lost = effective.replaced(trial.settings, alone, loaded)
    fix = "remove them from the inventory, or from the files in /etc/containerd/conf.d"
    warnings += _require_effect(trial, lost, "a drop-in file replaces them", fix)
    warnings += _require_pods(trial, loaded)
    _require_snapshotter(trial, loaded)
    if reason := _start(trial, loaded, defaults, f"{directory}/new"):
        if same := _start(trial, defaults, defaults, f"{directory}/default"):
            return [*warnings, _untested(trial, f"a second instance also fails with the defaults ({same})")]
        raise _rejection(trial, reason)
    return warnings


def _require_pods(trial: Trial, loaded: Config) -> list[str]:
    """Only new settings are refused. A handler that is not the default may get its binary later."""
    old, new = _parsed(trial.old), _parsed(trial.new)
    changed = [keys for keys in trial.settings if effective.value_at(old, keys) != effective.value_at(new, keys)]
    if wrong := list(deferred.mistyped(changed, loaded)):
        raise Refusal("containerd could not start pods", "; ".join(wrong), f"correct {OVERRIDES}", rule=REJECTED)
    warnings = []
    new_default = any(keys[-1] == "default_runtime_name" for keys in changed)
    for name, binary, default in deferred.binaries(trial.settings if new_default else changed, loaded):
        if not (Path(binary).exists() if binary.startswith("/") else trial.runner.which(binary)):
            fix = f"install it, or remove {name} from {OVERRIDES}. kubeops_node_runtimes can set up common runtimes"
            missing = Refusal(
                f"pods could not start with the runtime {name}", f"{binary} is missing", fix, rule=REJECTED
            )
            if default:
                raise missing
            warnings.append(str(missing))
    return warnings


def _require_snapshotter(trial: Trial, loaded: Config) -> None:
    """The second instance must not use it, so the running one is asked, unless the overrides also configure it."""
    for keys in (keys for keys in trial.settings if keys[-1] == "snapshotter" and trial.runner.which("ctr")):
        name = str(effective.value_at(loaded, keys))
        section = ("plugins", f"io.containerd.snapshotter.v1.{name}")
        same = effective.value_at(_parsed(trial.old), section) == effective.value_at(_parsed(trial.new), section)
        listing = trial.runner.run(["ctr", "plugins", "ls"], check=False, timeout=SECONDS).stdout
        if same and deferred.snapshotter_state(listing, name) in ("skip", "error"):
            raise Refusal(
                f"containerd cannot use the snapshotter {name} on this node",
                "`ctr plugins ls --detailed` says why",
                f"prepare its file system and restart containerd, or remove it from {OVERRIDES}",
                rule=REJECTED,
            )


def _dump(trial: Trial, directory: str, text: str) -> dict[str, Any]:
    copy = f"{directory}/config.toml"
    files.write_atomic(copy, text, mode=0o600)
    dumped = trial.runner.run(["containerd", "--config", copy, "config", "dump"], check=False, timeout=SECONDS)
    if dumped.rc != 0:
        raise _rejection(trial, _last_line(dumped.stderr))
    return toml.loads(dumped.stdout, table_arrays=True)


def _start(trial: Trial, loaded: Config, defaults: Config, directory: str) -> str:
    """Start a second containerd, and return why its CRI does not respond; empty if it does."""
    Path(directory).mkdir()
    config, log = f"{directory}/config.toml", f"{directory}/log"
    files.write_atomic(config, toml.dumps(effective.isolated(loaded, defaults, directory)), mode=0o600)
    client = cri.Client(f"{directory}/cri", 2.0)

    def text() -> str:
        return files.read_text(log) or ""

    try:
        with trial.runner.serving([*APART, "containerd", "--config", config], log, directory, {}) as daemon:
            clock.until(lambda: BOOTED in text() or not daemon.alive(), SECONDS, 0.05)
            clock.until(
                lambda: bool(effective.cri_failure(text())) or not daemon.alive() or client.responds(),
                BOOTED_SECONDS,
                0.05,
            )
            if client.responds():
                return ""
            return effective.cri_failure(text()) or ("CRI is disabled" if daemon.alive() else _last_line(text()))
    except KubeopsError as error:
        return error.brief


def _last_line(text: str) -> str:
    return text.strip().rpartition("\n")[2][-500:]


# --- CRI-O and Docker Engine. A second instance would share the node's storage and firewall, so they only validate.


def _crio(trial: Trial, directory: str) -> list[str]:
    target = Path(CRIO_CONFIG)
    for path in target.parent.glob("*"):
        if path.is_file():
            shutil.copy(path, directory)
    command = ["crio", "--config-dir", directory, "config"]
    before = trial.runner.run(command, check=False, timeout=SECONDS)
    files.write_atomic(f"{directory}/{target.name}", trial.new, mode=0o600)
    after = trial.runner.run(command, check=False, timeout=SECONDS)
    if after.rc != 0 and before.rc != 0:
        return [_untested(trial, f"it also rejects the current one ({_last_line(before.stderr)})")]
    if after.rc != 0:
        raise _rejection(trial, _last_line(after.stderr))
    if before.rc == 0 and effective.CRIO_DEFAULT not in trial.settings:
        _require_same_default(trial, effective.crio_default(before.stdout), effective.crio_default(after.stdout))
    fix = f"correct or remove them in {OVERRIDES}; `crio config` prints the known ones"
    return _require_effect(trial, effective.ignored_by_crio(trial.settings, after.stdout), "CRI-O ignores them", fix)


def _require_same_default(trial: Trial, old: str, new: str) -> None:
    """CRI-O would look for running containers in the new default: getRuntimeHandler in internal/oci/oci.go."""
    client = cri.Client(RUNTIMES[trial.runtime].socket)
    if old != new and client.responds() and any(sandbox.ready for sandbox in client.sandboxes()):
        raise Refusal(
            f"CRI-O would lose track of its running containers if its default runtime changed from {old} to {new}",
            fix=f"keep {old} as this node's default in kubeops_node_runtimes, or run remove_node and then add_nodes",
            rule=IN_USE,
        )


def _docker(trial: Trial, directory: str) -> list[str]:
    """Docker Engine rejects unknown keys itself. Before 23.0 it has no --validate."""
    copy = f"{directory}/daemon.json"
    files.write_atomic(copy, trial.new, mode=0o600)
    checked = trial.runner.run(["dockerd", "--validate", "--config-file", copy], check=False, timeout=SECONDS)
    if "unknown flag" in checked.stderr:
        return [_untested(trial, "this version has no --validate")] if trial.settings else []
    if checked.rc != 0:
        raise _rejection(trial, _last_line(checked.stderr))
    return []
