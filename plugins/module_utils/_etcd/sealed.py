# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The part of a manifest that makes a backup complete: a node's key files, encrypted with age.

Without recipients, a control plane node keeps them in a file beside the snapshot instead, see beside().
"""

from __future__ import annotations

import io
import json
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from typing import Any, Optional

from .._core import files
from .._core.errors import KubeopsError, Refusal
from .._core.runner import Runner
from . import age_identity, age_reader, age_writer, snapshot
from .packing import Packer, Packing

FIELD = "rebuild"
# TIMER: the settings and credentials of the backup timer.
CONTROL_PLANE, ETCD, TIMER = "control_plane", "etcd", "timer"
# What a completion returns for the file beside the snapshot. It never reaches a manifest.
PLAIN = "plain_keys"
AGE_SECONDS = 120.0

# Text by path on the node, as in _kubeadm/component_files.py.
Files = dict[str, Optional[str]]


@contextmanager
def recipients_in_file(recipients: Sequence[str]) -> Iterator[str]:
    """Yield a temporary file with these public keys; empty if there are none."""
    with tempfile.NamedTemporaryFile(prefix="kubeops-recipients-", buffering=0) as file:
        file.write("".join(f"{recipient}\n" for recipient in recipients).encode())
        yield file.name if recipients else ""


def beside(path: str) -> dict[str, Files]:
    """Return the files that are stored in plain text beside a snapshot; empty if there are none."""
    try:
        found = json.loads(files.read_bytes(path + snapshot.KEYS_SUFFIX) or b"{}")
        return {kind: dict(texts) for kind, texts in found.items()}
    except (ValueError, TypeError, AttributeError):
        # Not chained: the parser's error holds the file's content.
        raise snapshot.bad(path, "keys", f"its {snapshot.KEYS_SUFFIX} file is damaged") from None


def seal(found: Files, runner: Runner, recipients_file: str) -> str:
    """Return the files as ASCII-armored ciphertext."""
    if not runner.which("age"):
        return age_writer.armored(json.dumps(found).encode(), age_writer.recipients(recipients_file))
    Packer(runner, recipients_file).refuse(Packing(encryption="age"))
    argv = ["age", "--encrypt", "--armor", "--recipients-file", recipients_file]
    return runner.run(argv, stdin=json.dumps(found), timeout=AGE_SECONDS).stdout


def unseal(manifest: Mapping[str, Any], runner: Runner, identity_file: str) -> dict[str, Files]:
    """Return the files of CONTROL_PLANE and ETCD, as far as the backup has them."""
    part, opened = manifest.get(FIELD) or {}, {}
    for kind, text in (part.get("sealed") or {}).items():
        plain, problem = _decrypted(text.encode(), runner, identity_file)
        if not plain:
            raise Refusal(
                f"the backup's keys cannot be decrypted with {identity_file}",
                seen=problem,
                fix=f"use the private key of {' or '.join(part.get('recipients') or ['its recipient'])}. If this is "
                "that key, the manifest is damaged: use another backup",
                rule="wrong_key",
            )
        opened[kind] = json.loads(plain)
    return opened


def _decrypted(data: bytes, runner: Runner, identity_file: str) -> tuple[str, str]:
    """The plain text, or else the problem."""
    if runner.which("age"):
        with tempfile.NamedTemporaryFile(buffering=0) as ciphertext:
            ciphertext.write(data)
            done = age_identity.decrypt(runner, identity_file, ciphertext.name, timeout=AGE_SECONDS)
        return ("", done.stderr.partition("\n")[0]) if done.rc else (done.stdout, "")
    identities, plain = age_identity.native(identity_file), io.BytesIO()
    try:
        age_reader.decrypt(io.BytesIO(data), plain, identities)
    except KubeopsError as error:
        return "", error.seen
    return plain.getvalue().decode(), ""


def shown(manifest: Mapping[str, Any]) -> dict[str, Any]:
    """Return a manifest without the ciphertext, which would fill results and logs (pure)."""
    part = manifest.get(FIELD)
    if not isinstance(part, dict):
        return dict(manifest)
    return {**manifest, FIELD: {name: value for name, value in part.items() if name != "sealed"}}
