# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes the copy of a backup that may leave its node: the snapshot and the cluster's keys are encrypted."""

from __future__ import annotations

import shutil
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ..._core import files, workdir
from ..._core.errors import Refusal
from ..._core.runner import Runner
from .. import packing, sealed, snapshot, temporary_etcd

WORK_PREFIX = ".export-"
AGE = packing.Packing(encryption="age")


@dataclass(frozen=True)
class Audience:
    """Who can decrypt a copy.

    cluster_key: the recipients are the cluster's own key. guests: keys that last for one run, and open no CA.
    """

    recipients: Sequence[str]
    cluster_key: bool = False
    guests: Sequence[str] = ()


@contextmanager
def exported(path: str, audience: Audience, runner: Runner) -> Iterator[str]:
    """Yield a temporary copy on the same disk; the backup itself if all of it is encrypted already."""
    if packing.of(path).encryption != "none" and not sealed.beside(path):
        yield path
        return
    with workdir.work_directory(str(Path(path).parent), WORK_PREFIX) as work:
        yield write(path, work, audience, runner)


def write(path: str, directory: str, audience: Audience, runner: Runner) -> str:
    """Write the copy and its manifest to a private directory, and return its path."""
    manifest, keys = snapshot.read_manifest(path) or {}, sealed.beside(path)
    plain = packing.of(path).encryption == "none"
    if plain or keys:
        _expect_recipients(audience)
        manifest["cluster_key"] = audience.cluster_key
    _expect_room(path, directory)
    target = str(Path(directory, Path(path).name)) + (AGE.suffix if plain else "")
    if plain:
        manifest["stored"] = _encrypt(path, target, audience, runner)
    else:
        shutil.copyfile(path, target)
    if sealed.FIELD in manifest and manifest[sealed.FIELD].pop("keys_file", False):
        with sealed.recipients_in_file(audience.recipients) as file:
            texts = {kind: sealed.seal(found, runner, file) for kind, found in keys.items()}
        manifest[sealed.FIELD].update(sealed=texts, recipients=sorted(audience.recipients))
        manifest[sealed.FIELD]["missing"] += [] if keys else [f"its {snapshot.KEYS_SUFFIX} file was missing"]
    snapshot.publish(target, target, manifest)
    return target


def _encrypt(path: str, target: str, audience: Audience, runner: Runner) -> dict[str, Any]:
    """Returns the manifest's field stored."""
    with sealed.recipients_in_file([*audience.recipients, *audience.guests]) as file:
        packing.Packer(runner, file).pack(path, target, AGE)
    size, digest = Path(target).stat().st_size, files.sha256(target)
    return {**packing.of(target).as_dict(), "size": size, "sha256": digest, "recipients": sorted(audience.recipients)}


def _expect_recipients(audience: Audience) -> None:
    if not audience.recipients:
        raise Refusal(
            "the backup stays on this node, because there is no key to encrypt a copy for",
            fix="run backup_etcd, which gives every host the cluster's backup key",
            rule="packing_key",
        )


def _expect_room(path: str, directory: str) -> None:
    """The disk may be shared with etcd."""
    free, needed = shutil.disk_usage(directory).free, Path(path).stat().st_size + temporary_etcd.RESERVE
    if free < needed:
        raise Refusal(
            f"not enough disk space in {Path(directory).parent} for the encrypted copy",
            f"{free // 2**20} MiB are free, {needed // 2**20} are needed",
            "free up space there, and run ship_backup",
            rule="no_room",
        )
