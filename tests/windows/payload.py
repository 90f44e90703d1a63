# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads what Ansible sends to PowerShell: a module with its options, or a script."""

from __future__ import annotations

import base64
import gzip
import json
import re
from dataclasses import dataclass
from typing import Any

# Between the program that runs on the node and its input.
SEPARATOR = "\0\0\0\0"
ENCODED = re.compile(r"-EncodedCommand ['\"]?([A-Za-z0-9+/=]+)")


@dataclass(frozen=True)
class Module:
    """options: without those that Ansible adds for itself, which are in internal."""

    name: str
    options: dict[str, Any]
    internal: dict[str, Any]

    @property
    def check(self) -> bool:
        """Whether it may only say what it would change."""
        return bool(self.internal.get("_ansible_check_mode"))


@dataclass(frozen=True)
class Script:
    """Of PowerShell. parameters: where Ansible sends them apart from it."""

    text: str
    parameters: dict[str, Any]


def read(command: str, data: bytes | None) -> Module | Script:
    """What a command with this input asks for."""
    manifest = _manifest((data or b"").decode())
    if "module_args" in manifest:  # ansible-core up to 2.18
        return _module(manifest["module_args"])
    if "actions" in manifest:
        action = manifest["actions"][-1]
        if "ArgumentJSON" in action["params"]:
            return _module(json.loads(action["params"]["ArgumentJSON"]))
        sent = {variable["Name"]: variable["Value"] for variable in action["params"].get("Variables", [])}
        return _module(sent["complex_args"]) if "complex_args" in sent else Script(action["name"], action["params"])
    encoded = ENCODED.search(command)
    return Script(base64.b64decode(encoded[1]).decode("utf-16-le") if encoded else command, {})


def _manifest(text: str) -> dict[str, Any]:
    last = text.rpartition(SEPARATOR)[2].strip() if SEPARATOR in text else ""
    if last and not last.startswith("{"):  # ansible-core 2.22 compresses it
        last = gzip.decompress(base64.b64decode(last)).decode()
    found: dict[str, Any] = json.loads(last) if last else {}
    return found


def _module(sent: dict[str, Any]) -> Module:
    internal = {name: value for name, value in sent.items() if name.startswith("_ansible_")}
    options = {name: value for name, value in sent.items() if name not in internal}
    return Module(str(internal["_ansible_module_name"]), options, internal)
