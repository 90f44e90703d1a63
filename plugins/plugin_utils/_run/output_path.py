# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Where playbooks write files on the controller, and whether these outlive the run."""

from __future__ import annotations

import json
import os
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible.utils.display import Display

from ...module_utils._core import mount_table
from ...module_utils._core.errors import KubeopsError
from . import controller_file
from .host import Host

VARIABLE = "kubeops_output_directory"
# The directory of ansible-runner in a container; see config/_base.py in https://github.com/ansible/ansible-runner
RUNNER, RUNNER_VARIABLE = "/runner", "AWX_ISOLATED_DATA_DIR"
# AWX deletes everything below RUNNER after the job; see main/tasks/jobs.py in https://github.com/ansible/awx
AWX_VARIABLE = "AWX_PRIVATE_DATA_DIR"
IN_MEMORY = ("tmpfs", "ramfs")

display = Display()


def output_path(variables: Mapping[str, Any], name: str) -> str:
    """The path of a file below kubeops_output_directory; empty if that variable is not set."""
    directory = variables.get(VARIABLE)
    cluster = str(Host(variables).setting("kubeops_cluster_name"))
    return str(Path(str(directory), cluster, name).expanduser()) if directory else ""


def warn_if_lost(path: Path | str) -> None:
    """Warn before writing a file that is deleted when the job ends."""
    found = Path(path).expanduser().absolute()
    if lost(found, os.environ):
        display.warning(
            f"{found} is inside this job's container and will be lost when the job ends. Fix: mount a directory into "
            f"the job, and set {VARIABLE} to it (docs/awx.md)."
        )


def as_json(data: Any) -> str:
    """The same format as the filter to_nice_json."""
    return json.dumps(data, indent=4, sort_keys=True, default=str) + "\n"


def write(path: str, text: str) -> None:
    """Write an output file. A relative path starts at the working directory, not at the playbook."""
    found = Path(path).expanduser().absolute()
    warn_if_lost(found)
    try:
        found.parent.mkdir(parents=True, exist_ok=True)
        controller_file.write_output(found, text)
    except OSError as error:
        fix = "choose a path in a directory that this user can write to"
        raise KubeopsError(f"{found} cannot be written", str(error), fix) from error


def lost(path: Path, environment: Mapping[str, str]) -> bool:
    """Whether the run is in an ansible-runner container, and the path is not on a persistent mount."""
    if not environment.get(RUNNER_VARIABLE, "").startswith(f"{RUNNER}/"):
        return False
    points = {Path("/"): "", **{Path(mount.point): mount.type for mount in mount_table.read()}}
    place = next(point for point in (path, *path.parents) if point in points)
    of_the_job = AWX_VARIABLE in environment and Path(RUNNER) in (place, *place.parents)
    return place == Path("/") or of_the_job or points[place] in IN_MEMORY
