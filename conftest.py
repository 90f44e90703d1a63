# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes ``ansible_collections.kubeops.cluster`` importable under pytest, and finds what `make test` installed."""

from __future__ import annotations

import gc
import os
from pathlib import Path

import pytest

from tests import quiet
from tools import prerequisites
from tools.lab_bundle import cache

REPOSITORY = Path(__file__).resolve().parent
COLLECTIONS = REPOSITORY / ".build" / "collections"


def _link_collection() -> None:
    """Point ``<collections>/ansible_collections/kubeops/cluster`` at this repository."""
    link = COLLECTIONS / "ansible_collections" / "kubeops" / "cluster"
    link.parent.mkdir(parents=True, exist_ok=True)
    if not link.is_symlink():
        link.symlink_to("../../../..")


def pytest_collection_finish() -> None:
    """What was collected lives to the end, so the garbage collector need not look at it again."""
    gc.freeze()


def pytest_runtest_teardown(item: pytest.Item, nextitem: pytest.Item | None) -> None:
    """Let the linters continue after the last test of a file. A fixture may measure during all of its tests."""
    if nextitem is None or nextitem.path != item.path:
        quiet.release()


gc.set_threshold(50_000)  # imports and parsers create many objects, and few cycles
_link_collection()
os.environ["ANSIBLE_COLLECTIONS_PATH"] = str(COLLECTIONS)
os.environ.setdefault("ANSIBLE_CONFIG", str(REPOSITORY / "ansible.cfg"))
os.environ["PATH"] = f"{os.environ.get('PATH', os.defpath)}{os.pathsep}{prerequisites.TOOLS / 'bin'}"
if cache.needed() and cache.directory().is_dir():
    os.environ["KUBEOPS_BUNDLE"] = str(cache.directory())
os.environ.setdefault("ANSIBLE_INJECT_FACT_VARS", "False")  # the collection must not depend on them

# Ansible's own loader, so imports resolve in tests exactly as they do in a run.
from ansible.plugins.loader import init_plugin_loader

init_plugin_loader([str(COLLECTIONS)])
