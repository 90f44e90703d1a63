# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes which kubeadm and kubelet a node would run, and which files that kubelet reads.

Kubespray, and the instructions for hosts without a package manager, install their own unit and binaries.
"""

from __future__ import annotations

import re
import shlex
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from .._core import files, paths
from .._core.runner import Runner
from . import kubelet_settings

PROPERTIES = "LoadState,FragmentPath,DropInPaths,ExecStart,Environment,EnvironmentFiles"
# The kubeadm package and a bundle install this drop-in. It also applies to a unit in /etc, and replaces its ExecStart.
KUBEADM_DROP_IN = "10-kubeadm.conf"
PACKAGED_KUBEADM = "/usr/bin/kubeadm"
KUBEADM_ARGS = "KUBELET_KUBEADM_ARGS"
TIMEOUT_SECONDS = 30.0
# Commands that ask the package manager which package owns a path.
OWNERS = (("dpkg-query", "--search"), ("rpm", "--query", "--file"))

# EnvironmentFile= in systemd.exec(5): a value may be quoted, and may continue on the next line.
_ASSIGNMENT = re.compile(r"""^[ \t]*(\w+)=((?:"(?:[^"\\]|\\.)*"|'[^']*'|[^\n\\]|\\.)*)""", re.MULTILINE | re.DOTALL)
_VARIABLE = re.compile(r"\$\{?(\w+)\}?")


def observe(runner: Runner) -> dict[str, Any]:
    """Return the section installation of the node's facts."""
    shown = runner.run(["systemctl", "show", "kubelet", f"--property={PROPERTIES}"], timeout=TIMEOUT_SECONDS).stdout
    texts = {path: files.read_text(path) or "" for path in environment_files(shown)}
    unit = of_unit(shown, texts)
    if unit["program"] and Path(unit["program"]).name != "kubelet":
        # A wrapper script hides the flags, so only the running process can tell.
        config = _flag(" ".join(kubelet_settings.running_flags()), "config") or paths.KUBELET_CONFIG
        unit.update(program="", config=config, reads_flags=True, has_kubeconfig=True)
    own = bool(unit["config"]) and Path(unit["config"]).resolve() == Path(paths.KUBELET_CONFIG).resolve()
    read = {paths.KUBELET_CONFIG: own, paths.KUBELET_FLAGS: unit.pop("reads_flags")}
    found = {"kubeadm": runner.which("kubeadm"), "kubelet": runner.which("kubelet"), "unit": unit.pop("program")}
    unusual = bool(unit["unit"]) and not (own or unit["kubeadm_drop_in"])
    return {
        **unit,
        "start_overridden": unusual and _is_overridden(shown),
        "drop_in_removed": unusual and is_packaged(runner, PACKAGED_KUBEADM),
        "unread": [path for path in read if unit["unit"] and not read[path]],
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


def of_unit(shown: str, texts: Mapping[str, str]) -> dict[str, Any]:
    """The kubelet's next start (pure). shown: the output of systemctl show. texts: its environment files, in order."""
    properties = dict(line.split("=", 1) for line in shown.splitlines() if "=" in line)
    started = re.search(r"path=(\S+) ; argv\[\]=(.*?) ; ", properties.get("ExecStart", ""))
    program, command = started.groups() if started else ("", "")
    unit = properties.get("FragmentPath", "") if properties.get("LoadState") == "loaded" else ""
    variables = _variables(properties.get("Environment", ""), texts)
    flags = _VARIABLE.sub(lambda match: variables.get(match[1], ("", ""))[0], command)
    used = [(command, ""), *(variables[name] for name in _VARIABLE.findall(command) if name in variables)]
    addresses = [(_flag(value, "node-ip"), source) for value, source in used if _flag(value, "node-ip")]
    address, source = addresses[-1] if addresses else ("", paths.KUBELET_FLAGS)
    return {
        "unit": unit,
        "program": program,
        "config": _flag(flags, "config"),
        "reads_flags": paths.KUBELET_FLAGS in texts and KUBEADM_ARGS in command,
        "has_kubeconfig": "kubeconfig" in flags,
        "kubeadm_drop_in": KUBEADM_DROP_IN in properties.get("DropInPaths", ""),
        "node_ip": {} if source == paths.KUBELET_FLAGS else {"value": address, "source": source or "kubelet.service"},
    }


def _variables(environment: str, texts: Mapping[str, str]) -> dict[str, tuple[str, str]]:
    """Each variable's value and file. Files override Environment=, and later files override earlier ones."""
    try:
        words = shlex.split(environment)
    except ValueError:  # older systemd versions do not quote values
        words = environment.split()
    found = {word.partition("=")[0]: (word.partition("=")[2], "") for word in words}
    for path, text in texts.items():
        found.update({name: (value, path) for name, value in assignments(text).items()})
    return found


def assignments(text: str) -> dict[str, str]:
    """The variables in an environment file, with their quotes (pure)."""
    return {name: value.replace("\\\n", "") for name, value in _ASSIGNMENT.findall(text)}


def _flag(flags: str, name: str) -> str:
    """The last value, which is the one that counts."""
    values = re.findall(rf"--{name}[=\s]+\\?[\"']?([^\s\"'\\]+)", flags)
    return str(values[-1]) if values else ""
