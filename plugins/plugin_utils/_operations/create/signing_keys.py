# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Signing keys of package repositories, which users name as URLs or as files on the controller."""

from __future__ import annotations

import base64
from collections.abc import Callable, Mapping
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleActionFail

from ....module_utils._host.packages import openpgp


def options(keys: Mapping[str, Any], find: Callable[[str], str]) -> dict[str, dict[str, str]]:
    """Return the module options keys (URLs) and contents (the content of key files)."""
    named = {name: str(key) for name, key in keys.items() if key}
    files = {name: key for name, key in named.items() if "://" not in key}
    return {
        "keys": {name: key for name, key in named.items() if name not in files},
        "contents": {name: _content(find, key) for name, key in files.items()},
    }


def _content(find: Callable[[str], str], file: str) -> str:
    """Find the file as the module copy does, and return its content in base64."""
    try:
        return base64.b64encode(openpgp.clean(Path(find(file)).read_bytes())).decode()
    except (OSError, ValueError) as error:
        raise AnsibleActionFail(f"The signing key {file} cannot be read on the controller: {error}") from error
