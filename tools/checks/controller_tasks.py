# SPDX-License-Identifier: GPL-3.0-or-later
"""No task uses sudo on the controller.

``ansible_become: true`` for the group all also holds for localhost, and it outranks the keyword ``become``. Only the
task's own variable outranks it in turn.
"""

from __future__ import annotations

import sys
from collections.abc import Iterator

import yaml

from tools import paths
from tools.checks.report import report

FOLDERS = ("roles", "playbooks")


def found(content: object) -> Iterator[str]:
    """Names of the tasks that are delegated to localhost without that variable."""
    if isinstance(content, list):
        for entry in content:
            yield from found(entry)
    elif isinstance(content, dict):
        if content.get("delegate_to") == "localhost" and content.get("vars", {}).get("ansible_become") is not False:
            yield str(content.get("name"))
        yield from found(list(content.values()))


def main() -> int:
    files = [path for path in paths.collection_files() if path.parts[0] in FOLDERS and path.suffix == ".yml"]
    texts = {path: (paths.ROOT / path).read_text(encoding="utf-8") for path in files}
    findings = [
        f"{path}: {name}: add vars: {{ansible_become: false}}"
        for path, text in texts.items()
        if "delegate_to" in text
        for name in found(yaml.safe_load(text))
    ]
    return report(findings, f"{len(files)} files")


if __name__ == "__main__":
    sys.exit(main())
