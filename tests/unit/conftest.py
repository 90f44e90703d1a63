# SPDX-License-Identifier: GPL-3.0-or-later
"""By default, the oldest ansible-core collects only the tests that depend on Ansible's version."""

from __future__ import annotations

import os
import re
import sys
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest

from tools import paths

FULL = "KUBEOPS_E2E_FULL"
OLDEST = Path(sys.prefix).resolve() == paths.VENV_OLDEST.resolve()
SELECTIVE = OLDEST and not os.environ.get(FULL)
MARKER = "oldest_core"
HERE = Path(__file__).parent
PLUGINS = HERE / "plugins"
ANSIBLE_FACING = ("action", "callback", "filter", "modules", "plugin_utils/_ansible", "plugin_utils/_run")
ANSIBLE_IMPORT = re.compile(r"^\s*(from|import) ansible\b", re.MULTILINE)


@cache
def faces_ansible(file: Path) -> bool:
    """Whether it tests plugin code that Ansible loads, or that uses Ansible. Other tests need the marker."""
    if any(file.is_relative_to(PLUGINS / folder) for folder in ANSIBLE_FACING):
        return True
    return file.is_relative_to(PLUGINS) and bool(ANSIBLE_IMPORT.search(file.read_text()))


def pytest_ignore_collect(collection_path: Path) -> bool | None:
    """Do not import a file that has no test to repeat. None leaves the decision to pytest."""
    if not SELECTIVE or not collection_path.match("test_*.py"):
        return None
    return None if faces_ansible(collection_path) or MARKER in collection_path.read_text() else True


def is_repeated(item: pytest.Item) -> bool:
    return not item.path.is_relative_to(HERE) or faces_ansible(item.path) or bool(item.get_closest_marker(MARKER))


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """The others are not counted as skipped, because the newest ansible-core runs them."""
    if SELECTIVE:
        config.hook.pytest_deselected(items=[item for item in items if not is_repeated(item)])
        items[:] = filter(is_repeated, items)


@pytest.fixture(autouse=True)
def _forget_secrets() -> Iterator[None]:
    """From ansible-core 2.22 on, a process masks the values of no_log options for ever, also in later tests."""
    yield
    registry = sys.modules.get("ansible.module_utils._internal._secrets")
    if registry and registry._secret_masker._secrets:
        vars(registry._secret_masker).update(vars(registry.SecretMasker()))
