# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module managed_files."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .._core.module_call import Call
from .._core.runner import Runner
from .._host.files import program
from .._host.files.model import ABSENT, secret_texts
from .._host.files.transaction import Transaction

FILE_OPTIONS: dict[str, Any] = {
    "path": {"type": "path", "required": True},
    # Not no_log: ansible-core 2.22 would mask public content in all later output. PrivateModule hides it by its name.
    "content": {"type": "str", "default": ""},
    "block": {"type": "bool", "default": False},
    "format": {"type": "str", "choices": ["text", "json", "toml"], "default": "text"},
    "unordered_lists": {"type": "list", "elements": "str", "default": []},
    "mode": {"type": "str", "default": "0644"},
    "state": {"type": "str", "choices": ["present", "absent"], "default": "present"},
    "secret": {"type": "bool", "default": False, "no_log": False},
    "validate": {"type": "str", "default": ""},
    "backup": {"type": "bool", "default": True},
}
SERVICE_OPTIONS: dict[str, Any] = {
    "name": {"type": "str", "required": True},
    "state": {"type": "str", "choices": ["restarted", "reloaded", "reported", "untouched"], "default": "restarted"},
    "when_changed": {"type": "list", "elements": "path", "default": []},
    "enabled": {"type": "bool"},
    "start": {"type": "bool", "default": True},
    "optional": {"type": "bool", "default": False},
}
RUNTIME_OPTIONS: dict[str, Any] = {
    "name": {"type": "str", "required": True, "choices": ["containerd", "crio", "docker"]},
    "must_apply": {"type": "list", "elements": "list", "default": []},
    "adoption": {"type": "str", "choices": ["refuse", "accept"]},
}
OPTIONS: dict[str, Any] = {
    "files": {"type": "list", "elements": "dict", "required": True, "options": FILE_OPTIONS},
    "prune": {"type": "list", "elements": "str", "default": []},
    "services": {"type": "list", "elements": "dict", "default": [], "options": SERVICE_OPTIONS},
    "runtime": {"type": "dict", "options": RUNTIME_OPTIONS},
    "program": {"type": "dict", "options": {name: FILE_OPTIONS[name] for name in ("path", "content")}},
}


def run(module: Call) -> dict[str, Any]:
    """Install the program, which the units run, and then the files."""
    given, runner = module.params.get("program"), Runner(module)
    if not given:
        return _converge(module)
    path = given["path"]
    wrong = program.has_wrong_python(runner, path)
    installed = not module.check_mode and program.install(runner, path, given["content"], needs_cryptography=True)
    result = _converge(module)
    steps = [{"action": "install", "target": path, "reason": "missing or outdated"}] if wrong else []
    return {**result, "changed": result["changed"] or installed or wrong, "plan": [*result["plan"], *steps]}


def _converge(module: Call) -> dict[str, Any]:
    """Observe, plan, act, verify; the result in the shape of RETURN."""
    # Public content may be shown in the diff. No error may quote a line of secret content.
    module.no_log_values.update(secret_texts(module.params["files"]))
    transaction = Transaction.from_params(Runner(module), module.params)
    plan = transaction.plan()
    warnings = _tested_by_runtime(transaction, module.params.get("runtime"))
    if module.check_mode or not plan.changed:
        warnings += transaction.validate(module.tmpdir, tolerate_missing=module.check_mode)
        return transaction.result(plan, warnings)
    transaction.validate(module.tmpdir, tolerate_missing=False)
    transaction.apply(plan)
    transaction.verify()
    return transaction.result(plan, warnings)


def _tested_by_runtime(transaction: Transaction, runtime: Mapping[str, Any] | None) -> list[str]:
    """Test the container runtime's configuration file if it changes; returns warnings."""
    if not runtime:
        return []
    from .._host.runtime import trial  # noqa: PLC0415 - slow to compile, and rarely needed

    path = trial.CONFIGS[runtime["name"]]
    new = next((request.content for request in transaction.files if request.path == path), None)
    old = (transaction.observed.get(path, ABSENT).content or b"").decode(errors="replace")
    if new is None or new == old:
        return []
    settings = [tuple(keys) for keys in runtime["must_apply"]]
    return trial.run(trial.Trial(transaction.runner, runtime["name"], old, new, settings, runtime["adoption"] or ""))
