# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes which kubeadm and kubelet a node would run, and which files that kubelet reads.

Kubespray, and the instructions for hosts without a package manager, install their own unit and binaries.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from .._core import files, paths
from .._core.runner import Runner
from .._host.systemd import environment
from . import kubelet_settings

if TYPE_CHECKING:
    from .._core.node_model import Installation

PROPERTIES = "LoadState,FragmentPath,DropInPaths,ExecStart,Environment,EnvironmentFiles"
# The kubeadm package and a bundle install this drop-in. It also applies to a unit in /etc, and replaces its ExecStart.
KUBEADM_DROP_IN = "10-kubeadm.conf"
PACKAGED_KUBEADM = "/usr/bin/kubeadm"
KUBEADM_ARGS = "KUBELET_KUBEADM_ARGS"
TIMEOUT_SECONDS = 30.0
# Commands that ask the package manager which package owns a path.
OWNERS = (("dpkg-query", "--search"), ("rpm", "--query", "--file"))

_VARIABLE = re.compile(r"\$\{?(\w+)\}?")


def observe(runner: Runner) -> Installation:
    """Return the section installation of the node's facts."""
    shown = runner.run(["systemctl", "show", "kubelet", f"--property={PROPERTIES}"], timeout=TIMEOUT_SECONDS).stdout
    texts = {path: files.read_text(path) or "" for path in environment_files(shown)}
    unit = of_unit(shown, texts)
    if unit["program"] and Path(unit["program"]).name != "kubelet":
        # A wrapper script hides the flags, so only the running process can tell.
        config = _flag(kubelet_settings.running_flags(), "config") or paths.KUBELET_CONFIG
        unit.update(program="", config=config, reads_flags=True, has_kubeconfig=True)
    is_kubeadms = bool(unit["config"]) and Path(unit["config"]).resolve() == Path(paths.KUBELET_CONFIG).resolve()
    read = {paths.KUBELET_CONFIG: is_kubeadms, paths.KUBELET_FLAGS: unit["reads_flags"]}
    found = {"kubeadm": runner.which("kubeadm"), "kubelet": runner.which("kubelet"), "unit": unit["program"]}
    unusual = bool(unit["unit"]) and not (is_kubeadms or unit["kubeadm_drop_in"])
    return {
        "unit": unit["unit"],
        "config": unit["config"],
        "has_kubeconfig": unit["has_kubeconfig"],
        "kubeadm_drop_in": unit["kubeadm_drop_in"],
        "node_ip": unit["node_ip"],
        "start_overridden": unusual and _is_overridden(shown),
        "drop_in_removed": unusual and is_packaged(runner, PACKAGED_KUBEADM),
        "unread": [path for path in read if unit["unit"] and not read[path]],
        "kept_unit": files.read_text(paths.KUBELET_KEPT) or "",
        "admitted": re.findall(r"^IPAddressAllow=(.+)", files.read_text(paths.KUBELET_ADDRESSES) or "", re.MULTILINE),
        "binaries": {name: {"path": path, "real": str(Path(path).resolve())} for name, path in found.items() if path},
    }


def is_packaged(runner: Runner, path: str) -> bool:
    """Whether a package installed the file."""
    return any(runner.run([*argv, path], check=False).rc == 0 for argv in OWNERS if runner.which(argv[0]))


def _is_overridden(shown: str) -> bool:
    """Whether a drop-in would replace the ExecStart of kubeadm's. They apply in the order of their file names."""
    listed = " ".join(re.findall(r"^DropInPaths=(.*)", shown, re.MULTILINE)).split()
    later = [files.read_text(path) or "" for path in listed if Path(path).name > KUBEADM_DROP_IN]
    return any(re.search(r"^\s*ExecStart\s*=", text, re.MULTILINE) for text in later)


def environment_files(unit: str) -> list[str]:
    """A unit's environment files, from systemctl show. Before systemd 244, the property is EnvironmentFile."""
    return re.findall(r"^EnvironmentFiles?=(\S+)", unit, re.MULTILINE)


def next_flags(shown: str, texts: Mapping[str, str]) -> list[str]:
    """The flags of the kubelet's next start (pure). The arguments are those of of_unit.

    Those of variables that the command does not name come first, because a wrapper script may pass them on.
    """
    command, variables = _start(shown)[1], {name: value for name, (value, __) in _variables(shown, texts).items()}
    unnamed = [value for name, value in variables.items() if name not in _VARIABLE.findall(command)]
    parts = [*map(environment.words, unnamed), environment.expand(command, variables)]
    return [flag for part in parts for flag in environment.flags_of(part)]


def of_unit(shown: str, texts: Mapping[str, str]) -> dict[str, Any]:
    """The kubelet's next start (pure). shown: the output of systemctl show. texts: its environment files, in order."""
    properties = _properties(shown)
    program, command = _start(shown)
    unit = properties.get("FragmentPath", "") if properties.get("LoadState") == "loaded" else ""
    variables = _variables(shown, texts)
    flags = environment.flags_of(environment.expand(command, {name: value for name, (value, __) in variables.items()}))
    used = [(command, ""), *(variables[name] for name in _VARIABLE.findall(command) if name in variables)]
    given = [(_flag(environment.flags_of(environment.words(value)), "node-ip"), source) for value, source in used]
    addresses = [(address, source) for address, source in given if address]
    address, source = addresses[-1] if addresses else ("", paths.KUBELET_FLAGS)
    return {
        "unit": unit,
        "program": program,
        "config": _flag(flags, "config"),
        "reads_flags": paths.KUBELET_FLAGS in texts and KUBEADM_ARGS in command,
        "has_kubeconfig": any("kubeconfig" in flag for flag in flags),
        "kubeadm_drop_in": KUBEADM_DROP_IN in properties.get("DropInPaths", ""),
        "node_ip": {} if source == paths.KUBELET_FLAGS else {"value": address, "source": source or "kubelet.service"},
    }


def _properties(shown: str) -> dict[str, str]:
    return dict(line.split("=", 1) for line in shown.splitlines() if "=" in line)


def _start(shown: str) -> tuple[str, str]:
    """The unit's program and command line."""
    started = re.search(r"path=(\S+) ; argv\[\]=(.*?) (?:; |\})", _properties(shown).get("ExecStart", ""))
    return (started[1], started[2]) if started else ("", "")


def _variables(shown: str, texts: Mapping[str, str]) -> dict[str, tuple[str, str]]:
    """Each variable's value and file. Files override Environment=, and later files override earlier ones."""
    own = environment.of_property(_properties(shown).get("Environment", ""))
    found = {name: (value, "") for name, value in own.items()}
    for path, text in texts.items():
        found.update({name: (value, path) for name, value in environment.assignments(text).items()})
    return found


def _flag(flags: Sequence[str], name: str) -> str:
    """The last value, which is the one that counts."""
    return kubelet_settings.Settings("", flags).flag(name)
