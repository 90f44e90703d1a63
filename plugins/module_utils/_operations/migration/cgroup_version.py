# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node's side of a change of the cgroup version, which systemd takes from the kernel's command line.

See cg_is_unified_wanted in systemd's src/shared/cgroup-setup.c.
"""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any, TypedDict

from ..._core import files
from ..._core.errors import KubeopsError
from ..._core.runner import Runner
from ..._health.node_facts import probe_node

Settings = Mapping[str, Any]

NAME = "systemd.unified_cgroup_hierarchy"
UNIFIED = f"{NAME}=1"
# For Python and for sed. systemd takes - for _: proc_cmdline_key_streq in its src/basic/proc-cmdline.c.
PATTERN = r"systemd\.unified[-_]cgroup[-_]hierarchy"
UPDATE_GRUB, GRUBBY = "update-grub", "grubby"
COMMAND_LINE = "/proc/cmdline"
GRUB_CONFIG = "/boot/grub/grub.cfg"
# Debian's grub-mkconfig reads /etc/default/grub, and then the files of this directory in their order.
DROP_IN = "/etc/default/grub.d/zz-kubeops-cgroup.cfg"
# What grubby edits in place.
BOOT_ENTRIES = "/boot/loader/entries"
TOOL_SECONDS = 600.0


class State(TypedDict):
    """version: 0 if it is unknown. tool: the one that configures the boot loader; empty if none is supported.

    booted, configured: the parameter NAME with its value, of this boot and of the next; empty without one.
    programs: versions of the container runtime and of runc, by name.
    """

    version: int
    container: str
    kernel: str
    tool: str
    booted: str
    configured: str
    programs: dict[str, str]


def observe(runner: Runner, _settings: Settings) -> State:
    """Only a node that can be changed has programs."""
    tool = _tool(runner)
    facts = probe_node(runner, ("cgroup", "container", "kernel", *(("runtime", "binaries") if tool else ())))
    runtime, runc = facts.get("runtime") or {}, (facts.get("binaries") or {}).get("runc") or {}
    programs = {runtime.get("name"): runtime.get("version"), "runc": runc.get("version")}
    return {
        "version": (facts["cgroup"] or {}).get("version", 0),
        "container": facts["container"] or "",
        "kernel": facts["kernel"],
        "tool": tool,
        "booted": parameter(files.read_text(COMMAND_LINE) or ""),
        "configured": _configured(runner, tool) if tool else "",
        "programs": {name: version for name, version in programs.items() if name and version},
    }


def parameter(command_line: str) -> str:
    """The one that counts, which is the last (pure)."""
    return next((word for word in reversed(command_line.split()) if re.fullmatch(f"{PATTERN}(=.*)?", word)), "")


def _tool(runner: Runner) -> str:
    """GRUB may be installed and unused. It passes BOOT_IMAGE: LINUX_IMAGE in its include/grub/lib/cmdline.h."""
    if "BOOT_IMAGE=" not in (files.read_text(COMMAND_LINE) or ""):
        return ""
    if runner.which(GRUBBY):
        return GRUBBY
    return UPDATE_GRUB if runner.which(UPDATE_GRUB) and Path(GRUB_CONFIG).is_file() else ""


def _configured(runner: Runner, tool: str) -> str:
    """Of grubby's default entry, or of the first one in grub.cfg: update-grub gives them all the same parameters."""
    if tool == GRUBBY:
        shown = runner.run([GRUBBY, "--info=DEFAULT"], check=False, timeout=TOOL_SECONDS).stdout
        found = re.search(r'^args="(.*)"', shown, re.MULTILINE)
    else:
        found = re.search(r"^\s*linux(?:efi|16)?\s(.*)", files.read_text(GRUB_CONFIG) or "", re.MULTILINE)
    return parameter(found[1]) if found else ""


def drop_in(wanted: str) -> str:
    """Shell code that replaces the parameter, whichever of GRUB's variables has it (pure)."""
    strip = f"sed -E 's/(^|[[:space:]]){PATTERN}(=[^[:space:]]*)?//g'"
    added = {"GRUB_CMDLINE_LINUX": f" {wanted}", "GRUB_CMDLINE_LINUX_DEFAULT": ""}
    lines = (f'{name}="$(printf %s "${name}" | {strip}){tail}"\n' for name, tail in added.items())
    return f"# Written by migrate_cluster of kubeops.cluster: selects the cgroup version.\n{''.join(lines)}"


def configure(runner: Runner, settings: Settings) -> bool:
    """Give the next boot the wanted parameter, or none.

    The tool always runs, because an interrupted one may have changed only some entries.
    """
    tool, wanted = _tool(runner), settings["parameter"]
    if tool == GRUBBY:
        added = [f"--args={wanted}"] if wanted else []
        for entry in Path(BOOT_ENTRIES).glob("*.conf"):
            files.keep_aside(str(entry))
        runner.run([GRUBBY, "--update-kernel=ALL", f"--remove-args={NAME}", *added], timeout=TOOL_SECONDS)
        os.sync()
    elif tool:
        _configure_grub(runner, wanted)
    if not tool or _configured(runner, tool) != wanted:
        raise KubeopsError(
            f"the kernel's command line for the next boot does not have {wanted or f'its old value of {NAME}'}",
            f"{tool} has not applied it" if tool else "the node no longer boots through GRUB",
            f"remove {NAME} from the boot loader's other files, such as /etc/grub.d, and run migrate_cluster again",
        )
    return True


def _configure_grub(runner: Runner, wanted: str) -> None:
    """The way back needs a drop-in only if the node's own files no longer have the old parameter."""
    files.keep_aside(GRUB_CONFIG)
    if wanted != UNIFIED:
        files.remove(DROP_IN)
        _update_grub(runner)
    if wanted == UNIFIED or _configured(runner, UPDATE_GRUB) != wanted:
        Path(DROP_IN).parent.mkdir(mode=0o755, exist_ok=True)
        files.write_atomic(DROP_IN, drop_in(wanted))
        _update_grub(runner)


def _update_grub(runner: Runner) -> None:
    """It overwrites the file in place."""
    runner.run([UPDATE_GRUB], timeout=TOOL_SECONDS)
    files.sync(GRUB_CONFIG)


def require_version(runner: Runner, settings: Settings) -> bool:
    """Raise KubeopsError unless the node has booted with the wanted version."""
    if (probe_node(runner, ("cgroup",))["cgroup"] or {}).get("version") != settings["version"]:
        raise KubeopsError(
            f"the node has not booted with cgroup v{settings['version']}. It stays cordoned",
            f"its kernel has got {parameter(files.read_text(COMMAND_LINE) or '') or f'no {NAME}'}",
            f"boot it with {settings['parameter'] or f'{NAME}=0'}, or put the old value of kubeops_cgroup_version "
            "back. Then run migrate_cluster again",
        )
    return False


STEPS: dict[str, Callable[[Runner, Settings], bool]] = {
    "configure_cgroup_version": configure,
    "require_cgroup_version": require_version,
}
