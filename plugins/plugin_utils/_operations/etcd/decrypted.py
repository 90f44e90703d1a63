# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decrypts a snapshot on the controller, so that no node gets a private key that also opens the cluster's CAs."""

from __future__ import annotations

import io
import shutil
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import IO, Any

from ansible import constants
from ansible.errors import AnsibleError

from ....module_utils._core.errors import Refusal
from ....module_utils._core.runner import Programs, Runner
from ....module_utils._etcd import age_reader, packing, sealed, snapshot
from ....module_utils._etcd.ship import unit
from ..._inventory.playbooks import BACKUP_KEY
from ..._run import runs
from ..._run.host import Host
from . import backup_key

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


def key_file(host: Host, variable: str, *, shown: str = BACKUP_KEY, rule: str = "packing_key") -> str:
    """The absolute path of the backup's key: in the working directory, or else where Ansible looks for files."""
    value, seen = str(host[variable] or ""), "it is not set"
    if value:
        seen = f"it was looked for from {Path.cwd()}; the value is hidden because it may be a key instead of a path"
        with suppress(AnsibleError, OSError, RuntimeError):  # RuntimeError: ~ of an unknown user
            typed = Path(value).expanduser()
            if typed.parent.name and typed.parent.is_dir():
                seen = str(typed.absolute())
            found = typed if typed.is_file() else Path(host.find(value))
            if found.is_file():
                return str(found.absolute())
    fix = f"set {shown} to the path of the age identity or passphrase file"
    fix += f". The cluster's own key is {unit.KEY} on its control plane nodes, and is saved in {backup_key.HOME}"
    what = f"The backup needs its key, but {shown} is not a file on the controller"
    raise Refusal(what, seen, fix, rule=rule if value else "packing_key")


def _saved_key(host: Host, ciphertext: IO[bytes]) -> str:
    """The file with the cluster's own backup key, if that opens this; otherwise empty."""
    for path in (*backup_key.paths(host), *directory().glob(f"*{backup_key.SUFFIX}")):
        ciphertext.seek(0)
        if age_reader.opens(ciphertext, backup_key.identities(path)):
            return str(path)
    return ""


def saved_key(host: Host, path: str) -> str:
    """The key that the controller has for this snapshot without any variable; empty if there is none."""
    snapshot_path = Path(path).expanduser()
    if packing.of(path).encryption != "age" or not snapshot_path.is_file():
        return ""
    with snapshot_path.open("rb") as file:
        return _saved_key(host, file)


def snapshot_key(host: Host, path: str, variable: str, *, shown: str = BACKUP_KEY, rule: str = "packing_key") -> str:
    """The key for a snapshot; empty if it needs none."""
    if packing.of(path).encryption == "none":
        return ""
    return saved_key(host, path) or key_file(host, variable, shown=shown, rule=rule)


def restore_key(host: Host, path: str) -> str:
    """The key for a restore; empty if this snapshot needs none."""
    return snapshot_key(host, path, "kubeops_backup_key")


def cluster_keys(host: Host, path: str, variable: str, *, rule: str = "packing_key") -> dict[str, sealed.Files]:
    """The CAs and other keys of a backup; empty if it has none, or if no key is known that could decrypt them."""
    manifest = snapshot.read_manifest(path) or {}
    texts = list(((manifest.get(sealed.FIELD) or {}).get("sealed") or {}).values())
    if not texts:
        return sealed.beside(path)
    identity = _saved_key(host, io.BytesIO(texts[0].encode())) or (
        host[variable] and key_file(host, variable, rule=rule)
    )
    return sealed.unseal(manifest, Runner(Programs()), identity) if identity else {}


def key_stays(path: str, manifest: Mapping[str, Any] | None) -> bool:
    """Whether no host may get the key: it may also open a complete backup's CAs, or the backups of other clusters."""
    encryption = packing.of(path).encryption
    return encryption == "age" or (encryption != "none" and sealed.FIELD in (manifest or {}))


def copy(path: str, key: str) -> str:
    """Return a file that needs no key: the same, or a copy in directory()."""
    encryption = packing.Packing(encryption=packing.of(path).encryption)
    if not encryption:
        return path
    target = directory() / name(path)
    packer = packing.Packer(Runner(Programs()), key)
    packer.unpack(str(Path(path).expanduser()), str(target), encryption)
    return str(target)
