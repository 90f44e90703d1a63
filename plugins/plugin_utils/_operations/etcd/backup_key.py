# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The controller's copies of the cluster's own backup key. Named for their public keys, they never collide."""

from __future__ import annotations

import os
from collections.abc import Iterable
from pathlib import Path

from ....module_utils._core import files
from ....module_utils._core.errors import Refusal
from ....module_utils._etcd import age_reader
from ..._run import output_path
from ..._run.host import Host

HOME = "~/.kubeops/backup-keys"
SUFFIX = ".key"
FIX = (
    "set etcd_backup_recipients to a public key of age-keygen, or kubeops_output_directory to a directory that "
    "outlives the job (docs/etcd.md)"
)


def directory(host: Host) -> Path:
    """Where new keys are saved."""
    return Path(output_path.output_path(host.variables, "backup-keys") or HOME).expanduser().absolute()


def is_lost(host: Host) -> bool:
    """Whether a key that this run saves would vanish with its job."""
    return output_path.lost(directory(host), os.environ)


def unsaved(host: Host) -> Refusal:
    """The error for copies that nothing could open after the loss of the nodes."""
    return Refusal(
        "Copies of backups cannot be restored after a loss of the control plane nodes, because only they have the key",
        f"this run cannot keep the key in {directory(host)}",
        FIX,
        rule="backup_key_unsaved",
    )


def paths(host: Host) -> list[Path]:
    """All saved keys, also those of other clusters: a drill's inventory has another name."""
    places = [Path(HOME).expanduser()]
    if output := host.get(output_path.VARIABLE):
        places += Path(str(output)).expanduser().absolute().glob("*/backup-keys")
    return [path for place in places for path in sorted(place.glob(f"*{SUFFIX}"))]


def identities(path: Path) -> list[str]:
    """Empty if the file cannot be read."""
    return age_reader.identities(path.read_text(encoding="utf-8", errors="replace")) if os.access(path, os.R_OK) else []


def saved(host: Host) -> set[str]:
    """The public keys whose private key the controller has."""
    return {age_reader.recipient(identity) for path in paths(host) for identity in identities(path)}


def save(place: Path, cluster_name: str, keys: Iterable[str]) -> dict[str, bool]:
    """Write the files that are missing. Returns whether each is new, by path."""
    place.mkdir(mode=0o700, parents=True, exist_ok=True)
    written = {}
    for key in keys:
        path = place / f"{cluster_name}-{age_reader.recipient(key)}{SUFFIX}"
        written[str(path)] = key not in identities(path)
        if written[str(path)]:
            files.write_atomic(str(path), f"{key}\n", mode=0o600)
    return written
