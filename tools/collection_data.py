# SPDX-License-Identifier: GPL-3.0-or-later
"""Tables of the collection that the tools read, from the collection's own code."""

from __future__ import annotations

import importlib
import sys
from collections.abc import Mapping
from typing import Any

from tools import paths

PLUGINS = "ansible_collections.kubeops.cluster.plugins"


def _table(module: str) -> Any:
    if str(paths.COLLECTIONS) not in sys.path:
        sys.path.insert(0, str(paths.COLLECTIONS))
    return importlib.import_module(f"{PLUGINS}.{module}")


def variables() -> tuple[Any, ...]:
    """The collection-wide variables, in the order of the table."""
    return tuple(_table("plugin_utils._inventory.schema").VARIABLES)


def playbook_variables() -> tuple[Any, ...]:
    """Variables of playbooks that no role has."""
    return tuple(_table("plugin_utils._inventory.playbook_variables").VARIABLES)


def playbooks() -> Mapping[str, Any]:
    """The declaration of each playbook, by name."""
    return dict(_table("plugin_utils._inventory.playbooks").BY_NAME)


def step_of(reference: str) -> Any:
    """The step with the function that a task names."""
    return _table("plugin_utils._operations.registry").step_of(reference)


def facts() -> tuple[str, ...]:
    """Names with the same prefix that modules set."""
    return tuple(_table("plugin_utils._inventory.schema").FACTS)


def release_data() -> Mapping[str, Any]:
    """What is known of upstream's releases."""
    data: Mapping[str, Any] = _table("module_utils._version.release_data").DATA
    return data


def numbers(version: str) -> tuple[int, ...]:
    """``v1.36.3`` as numbers, for ordering."""
    return tuple(_table("module_utils._version.version").numbers(version))


def newest_minor() -> str:
    """The newest minor release of Kubernetes that the collection has run: ``1.37``."""
    return str(_table("module_utils._version.releases").NEWEST_TESTED)
