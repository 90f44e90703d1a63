# SPDX-License-Identifier: GPL-3.0-or-later
"""A connection to hosts that are not there: each module gets the answer that answers.json has for it."""

from __future__ import annotations

DOCUMENTATION = """
name: answering
short_description: Answer with recorded results
description: For benchmarks of the controller.
author: kubeops.cluster contributors (@kubeops)
options:
  host:
    description: The host's name in the inventory.
    vars: [{name: inventory_hostname}]
  answers:
    description: Answers of this host in place of the recorded ones, by module.
    type: dict
    default: {}
    vars: [{name: answers}]
"""

import json
import re
import time
from pathlib import Path
from typing import Any

from ansible.plugins.connection import ConnectionBase

ANSWERS = json.loads(Path(__file__).parents[1].joinpath("answers.json").read_text(encoding="utf-8"))
MODULE = re.compile(rb"plugins\.modules\.(\w+)|ansible\.modules\.(\w+)")
# Of modules without a recorded answer.
NOTHING = {"plan": [], "rc": 0, "stdout": "", "stderr": "", "stat": {"exists": False}, "restarts_due": [], "pods": []}
OPEN = {"host": "kubeops_vip", "address": "ADDRESS", "port": 8443, "protocol": "tcp", "result": "open", "detail": ""}
ADVERTISED = {"held": False, "responders": [], "advertised_by": "10.8.0.2", "detail": ""}
ANSWERS["reachability"] = {"peers": [OPEN], "virtual_address": ADVERTISED}


class Connection(ConnectionBase):  # type: ignore[misc]  # ansible-core carries no type information
    """Every command succeeds."""

    transport = "answering"
    has_pipelining = True

    def _connect(self) -> Connection:
        self._connected = True
        return self

    def exec_command(self, cmd: str, in_data: bytes | None = None, sudoable: bool = True) -> tuple[int, bytes, bytes]:
        super().exec_command(cmd, in_data=in_data, sudoable=sudoable)
        found = MODULE.search(in_data or b"")
        module = (found[1] or found[2]).decode() if found else ""
        answer = self.get_option("answers").get(module) or answered(module, self.get_option("host"))
        return 0, json.dumps(answer).encode(), b""

    def put_file(self, in_path: str, out_path: str) -> None:
        """Nobody reads it."""

    def fetch_file(self, in_path: str, out_path: str) -> None:
        """Nobody asks for one."""

    def close(self) -> None:
        self._connected = False


def answered(module: str, host: str) -> dict[str, Any]:
    """The module's answer about this host. Hosts whose names begin with new are in no cluster yet."""
    values = {
        "NAME": host,
        "ADDRESS": address(host),
        "MAC": "02:00:" + ":".join(f"{int(part):02x}" for part in address(host).split(".")),
        "ROLE": "control_plane" if host.startswith("cp") else "worker",
    }
    text = json.dumps(ANSWERS.get(module, NOTHING))
    for word, value in values.items():
        text = text.replace(word, value)
    answer = json.loads(text)
    if module == "node_facts":
        node = answer["ansible_facts"]["kubeops_node"]
        node["time"]["unix"] = time.time()
        if host.startswith("new"):
            node.update(kubernetes={"state": "absent", "evidence": []}, listening=[], binaries={})
    return {"changed": False, **answer}


def address(host: str) -> str:
    """Each has one of its own."""
    number = int(re.sub(r"\D", "", host))
    return f"10.{8 + (not host.startswith('cp'))}.{number // 250}.{number % 250 + 2}"
