# SPDX-License-Identifier: GPL-3.0-or-later
"""Run ansible-lint with one syntax check for all playbooks and roles.

By itself it starts ansible-playbook for each of them, which takes most of its time. It still does that if the common
check fails, to report each error with its place.
"""

from __future__ import annotations

import gc
import json
import subprocess
import tempfile
from collections.abc import Sequence
from importlib import import_module
from pathlib import Path
from typing import Any


def syntax_is_valid(playbooks: Sequence[Path], roles: Sequence[Path], environment: dict[str, str]) -> bool:
    """Check them as ansible-lint does (_get_ansible_syntax_check_matches in its runner.py), but in one process."""
    imports = [{"ansible.builtin.import_role": {"name": str(role.absolute())}} for role in roles]
    with tempfile.TemporaryDirectory() as directory:
        of_roles = Path(directory, "roles.yml")
        of_roles.write_text(json.dumps([{"hosts": "localhost", "tasks": [task]} for task in imports]))
        argv = ["ansible-playbook", "--syntax-check", *map(str, [*playbooks, *([of_roles] if roles else [])])]
        done = subprocess.run(argv, env=environment, stdin=subprocess.DEVNULL, capture_output=True, check=False)
    return done.returncode == 0


def main() -> None:
    gc.set_threshold(200_000, 50, 100)  # it keeps every parsed file, so most collections would find nothing
    program = import_module("ansiblelint.__main__")
    runner = import_module("ansiblelint.runner").Runner
    # Other versions than the pinned one may lack this method. Then nothing calls its replacement.
    one_by_one: Any = getattr(runner, "_map_syntax_check_workers", None)

    def together(self: Any, worker: Any, files: list[Any]) -> Any:
        playbooks, roles = ([file.path for file in files if file.kind == kind] for kind in ("playbook", "role"))
        valid = syntax_is_valid(playbooks, roles, self.app.runtime.environ)
        print(f"syntax of {len(playbooks)} playbooks and {len(roles)} roles: {'valid' if valid else 'checking each'}")
        return [] if valid else one_by_one(self, worker, files)

    runner._map_syntax_check_workers = together
    program._run_cli_entrypoint()


if __name__ == "__main__":
    main()
