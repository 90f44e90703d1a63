# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The Python that modules run in.

Ansible picks the newest one (INTERPRETER_PYTHON_FALLBACK), but packages named python3-* serve only the default one.
"""

from __future__ import annotations

import sys
from pathlib import Path

DEFAULT = "/usr/bin/python3"


def other() -> str:
    """The path of this Python, unless it is the distribution's default."""
    same = Path(sys.executable).resolve() == Path(DEFAULT).resolve() and sys.prefix == sys.base_prefix
    return "" if same or not Path(DEFAULT).exists() else sys.executable


def cryptography_fix(other_python: str, *, apt: bool = True) -> str:
    """How a node gets that library (pure)."""
    if other_python:
        return f"set ansible_python_interpreter: {DEFAULT} for this host, or install cryptography for {other_python}"
    return f"run {install_command(apt=apt)} on the node"


def install_command(*, apt: bool) -> str:
    """Installs that library, even if one of the node's repositories is gone (pure).

    apt-get update then fails, but has read the other lists. needrestart must not restart the node's services.
    """
    if apt:
        return "apt-get update; NEEDRESTART_SUSPEND=1 apt-get install --yes python3-cryptography"
    return "dnf install --assumeyes --setopt='*.skip_if_unavailable=1' python3-cryptography"
