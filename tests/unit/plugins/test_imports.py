# SPDX-License-Identifier: GPL-3.0-or-later
"""Imports between the folders of plugins/ go in one direction, and module_utils holds only code that nodes run."""

from __future__ import annotations

import ast
from collections.abc import Iterator
from functools import cache
from pathlib import Path

import pytest

PLUGINS = Path(__file__).parents[3] / "plugins"
ABSOLUTE = "ansible_collections.kubeops.cluster.plugins."
NODE = "_core _version _kube _host _network _pki _etcd _kubeadm _health _operations _modules"
CONTROLLER = "_ansible _inventory _plan _windows _rules _run _operations _output"
# A subject may import those before it. Modules, actions, filters, lookups and callbacks may import all subjects.
SUBJECTS = [f"module_utils.{name}" for name in NODE.split()] + [f"plugin_utils.{name}" for name in CONTROLLER.split()]
# What systemd timers run on nodes, without Ansible.
PROGRAMS = ["module_utils._operations.rebuild.program", "module_utils._operations.renewal.unattended"]


def imported(name: str, source: str) -> Iterator[str]:
    """Dotted names below plugins/ that a file imports: modules, and what it takes from them."""
    for node in ast.walk(ast.parse(source)):
        if isinstance(node, ast.ImportFrom) and (node.level or node.module.startswith(ABSOLUTE)):
            parents = name.split(".")[: -node.level] if node.level else []
            base = ".".join([*parents, *filter(None, [(node.module or "").removeprefix(ABSOLUTE)])])
            yield from (base, *(f"{base}.{alias.name}" for alias in node.names))


@cache
def graph() -> dict[str, set[str]]:
    files = {".".join(path.relative_to(PLUGINS).with_suffix("").parts): path for path in PLUGINS.rglob("[a-z]*.py")}
    return {name: set(imported(name, path.read_text(encoding="utf-8"))) & set(files) for name, path in files.items()}


def rank(name: str) -> int:
    subject = ".".join(name.split(".")[:2])
    return SUBJECTS.index(subject) if subject in SUBJECTS else len(SUBJECTS)


def allowed(importer: str, name: str) -> bool:
    actions = importer.startswith("action.") and name.startswith("action.")  # one may extend another
    return actions or (rank(name) < len(SUBJECTS) and rank(name) <= rank(importer))


def test_every_shared_file_belongs_to_a_subject() -> None:
    assert not [name for name in graph() if name.partition(".")[0].endswith("_utils") and rank(name) == len(SUBJECTS)]


def test_imports_go_in_one_direction() -> None:
    assert not [f"{file} -> {name}" for file, names in graph().items() for name in names if not allowed(file, name)]


def test_module_utils_has_only_code_that_nodes_run() -> None:
    reached, waiting = set(), [*PROGRAMS, *(name for name in graph() if name.startswith("modules."))]
    while waiting:
        name = waiting.pop()
        reached.add(name)
        waiting += graph()[name] - reached
    assert not [name for name in graph() if name.startswith("module_utils.") and name not in reached]


@pytest.mark.parametrize(
    ("importer", "source", "right"),
    [
        ("module_utils._etcd.model", "from .._core.errors import Refusal", True),
        ("module_utils._etcd.model", "def late():\n    from .._kubeadm.plan import plan", False),
        ("module_utils._host.files.act", "from ...._plan.decide import x", False),
        ("plugin_utils._run.host", f"from {ABSOLUTE}filter.to_toml import to_toml", False),
        ("action.preflight", "from ..filter.to_toml import to_toml", False),
        ("action.preflight", "from ..plugin_utils._run.host import Host", True),
    ],
)
def test_a_wrong_direction_is_found(importer: str, source: str, right: bool) -> None:
    assert allowed(importer, next(imported(importer, source))) == right
