# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the EXAMPLES of a module, and compares real results with its RETURN."""

from __future__ import annotations

import importlib
import json
import subprocess
import sys
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

import yaml

from tests.ansible_module import MODULES, REPOSITORY

Task = dict[str, Any]
TYPES: dict[str, tuple[type, ...]] = {
    "str": (str,), "bool": (bool,), "int": (int,), "float": (float, int), "list": (list,), "dict": (dict,),
}  # fmt: skip
# Ansible's common return values, and the parts of every error of this collection.
COMMON = frozenset(
    {"changed", "failed", "msg", "diff", "invocation", "warnings", "deprecations", "exception", "ansible_facts"}
    | {"ansible_parsed", "what", "seen", "fix", "rule"}
)


def _block(module: str, name: str) -> Any:
    return yaml.safe_load(getattr(importlib.import_module(f"{MODULES}.{module}"), name))


def examples(module: str) -> list[Task]:
    """The tasks of EXAMPLES."""
    return list(_block(module, "EXAMPLES"))


def play(tasks: Sequence[Task], inventory: str, host: str, directory: Path) -> None:
    """Run the tasks in one play, which must succeed."""
    playbook = directory / "examples.yml"
    playbook.write_text(json.dumps([{"hosts": host, "gather_facts": False, "tasks": list(tasks)}]))
    argv = [str(Path(sys.executable).with_name("ansible-playbook")), "-i", inventory, str(playbook)]
    done = subprocess.run(argv, cwd=REPOSITORY, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stdout + done.stderr


def run(tasks: Sequence[Task], inventory: str, host: str, directory: Path) -> list[dict[str, Any]]:
    """Run the tasks; returns their results, also of those that failed."""
    names, saved = [f"result_{number}" for number in range(len(tasks))], directory / "results.json"
    steps = [{**task, "register": name, "ignore_errors": True} for task, name in zip(tasks, names, strict=True)]
    content = f"{{{{ [{', '.join(names)}] | to_json }}}}"
    save = {"ansible.builtin.copy": {"content": content, "dest": str(saved)}, "delegate_to": "localhost"}
    play([*steps, save], inventory, host, directory)
    return list(json.loads(saved.read_text()))


def mismatches(module: str, result: Mapping[str, Any]) -> list[str]:
    """Keys that RETURN lacks, documented keys that the result lacks, and values of another type."""
    own = {name: value for name, value in result.items() if name not in COMMON}
    promised = {"always"} if result.get("failed") else {"always", "success"}
    return sorted(set(_compare(own, _block(module, "RETURN"), "", promised)))


def _compare(found: Mapping[str, Any], documented: Mapping[str, Any], path: str, promised: set[str]) -> Iterator[str]:
    yield from (f"{path}{name} is not documented" for name in found if name not in documented)
    for name, entry in documented.items():
        if name in found:
            yield from _compare_value(found[name], entry, path + name, promised)
        elif entry.get("returned", "always") in promised:
            yield f"{path}{name} is not returned"


def _compare_value(value: Any, entry: Mapping[str, Any], path: str, promised: set[str]) -> Iterator[str]:
    if value is None:
        yield from [] if "V(null)" in entry["description"] else [f"{path} is null"]
    elif type(value) not in TYPES[entry["type"]]:
        yield f"{path} is {type(value).__name__}, not {entry['type']}"
    elif isinstance(value, list):
        for element in value:
            yield from _compare_value(element, {**entry, "type": entry["elements"]}, f"{path}[]", promised)
    elif isinstance(value, dict) and "contains" in entry:
        # ansible-test rejects a key in contains that Jinja takes for a method, so the description names it.
        listed = {name: one for name, one in value.items() if f"C(['{name}'])" not in entry["description"]}
        yield from _compare(listed, entry["contains"], f"{path}.", promised)
