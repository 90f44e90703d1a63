# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs age with an identity file as people save it: pasted, indented, or written by a Windows editor."""

from __future__ import annotations

import re
from pathlib import Path

from .._core import saved_text
from .._core.errors import Refusal
from .._core.runner import Result, Runner
from . import age_reader

_KEY = re.compile(r"AGE-(?:SECRET-KEY|PLUGIN)-[0-9A-Z._+-]+")


def decrypt(runner: Runner, identity_file: str, *words: str, timeout: float) -> Result:
    """Return age's result, also after a failure. Raises Refusal if the identity file is to blame."""
    keys = _keys(identity_file)
    argv = ["age", "--decrypt", "--identity", "-" if keys else identity_file, *words]
    done = runner.run(argv, stdin=keys or None, timeout=timeout, check=False)
    # age's message is not shown, because it can quote a line of the file.
    if done.rc and 'error: reading "' in done.stderr:
        raise Refusal(
            f"{identity_file} is not a usable age identity file",
            "age cannot read a private key from it; the backup was not examined",
            "save the whole line that starts with AGE-SECRET-KEY- in this file, and test it with age-keygen -y FILE",
            rule="wrong_key",
        )
    return done


def native(identity_file: str) -> list[str]:
    """Return the identities for age_reader, on a host without age. Raises Refusal if the file has none."""
    found = age_reader.identities(_keys(identity_file))
    if not found:
        raise Refusal(
            f"{identity_file} is not a usable age identity file",
            "it has no valid line that starts with AGE-SECRET-KEY-, and age is not installed",
            "save that whole line in this file; for an SSH key or a plugin, install the package age",
            rule="wrong_key",
        )
    return found


def _keys(path: str) -> str:
    """Empty for files that age has to read itself, such as SSH keys."""
    try:
        data = Path(path).read_bytes()
    except OSError:
        return ""
    if data.startswith(b"age-encryption.org/"):
        return ""
    return "".join(f"{key}\n" for key in _KEY.findall(saved_text.of_file(path, data)))
