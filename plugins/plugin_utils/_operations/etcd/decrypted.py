# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decrypts a snapshot on the controller, so that no node gets a private key that also opens the cluster's CAs."""

from __future__ import annotations

import shutil
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from ansible import constants
from ansible.errors import AnsibleError

from ....module_utils._core.runner import Programs, Runner
from ....module_utils._etcd import packing, sealed
from ..._run import runs
from ..._run.host import Host

PREFIX = "kubeops-decrypted "


def directory() -> Path:
    """A private directory that Ansible removes when the run ends. Those of killed runs are removed now."""
    temporary, run = Path(constants.DEFAULT_LOCAL_TMP), runs.this_run()
    for left in temporary.parent.glob(f"*/{PREFIX}{run.split()[0]} *"):
        if not runs.is_alive(left.name.removeprefix(PREFIX)):
            shutil.rmtree(left, ignore_errors=True)
    own = temporary / f"{PREFIX}{run}"
    own.mkdir(mode=0o700, exist_ok=True)
    return own


def name(path: str) -> str:
    """The file name of the copy."""
    return Path(path).name.removesuffix(packing.ENCRYPTIONS[packing.of(path).encryption])


def restore_key(host: Host) -> str:
    """The absolute path of the key for a restore, if any. A missing file matters only if the snapshot is encrypted."""
    path = str(host["etcd_restore_decryption_file"] or "")
    if not path:
        return ""
    typed = Path(path).expanduser().absolute()
    try:
        return str(typed) if typed.exists() else host.find(path)
    except (AnsibleError, OSError):
        return str(typed)


def key_stays(path: str, manifest: Mapping[str, Any] | None) -> bool:
    """Whether no host may get the key: it may also open a complete backup's CAs, or the backups of other clusters."""
    encryption = packing.of(path).encryption
    complete = encryption != "none" and sealed.FIELD in (manifest or {})
    return complete or (encryption == "age" and shutil.which("age") is not None)


def copy(path: str, key_file: str) -> str:
    """Return a file that needs no key: the same, or a copy in directory()."""
    encryption = packing.Packing(encryption=packing.of(path).encryption)
    if not encryption:
        return path
    target = directory() / name(path)
    packer = packing.Packer(Runner(Programs()), str(Path(key_file).expanduser()))
    packer.unpack(str(Path(path).expanduser()), str(target), encryption)
    return str(target)
