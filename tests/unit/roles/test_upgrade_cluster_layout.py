# SPDX-License-Identifier: GPL-3.0-or-later
"""The task files of upgrade_cluster stay few and shallow, and the outline in main.yml stays true."""

from __future__ import annotations

import re

from tools import paths

TASKS = paths.ROOT / "roles/upgrade_cluster/tasks"
FILES = {path.name: path.read_text() for path in TASKS.glob("*.yml")}
INCLUDE = re.compile(r"(?:include|import)_tasks:\s+(?:file: )?(.+)")
OUTLINE = re.compile(r"^# ((?:  )+)(\w+\.yml) ", re.MULTILINE)
# The user's files.
HOOK = re.compile(r'"\{\{ (upgrade_cluster_hooks\.\w+|item\.value) \}\}"')


def included(name: str) -> set[str]:
    return {target for target in INCLUDE.findall(FILES[name]) if not HOOK.fullmatch(target)}


def longest_chain(name: str) -> list[str]:
    return [name, *max(map(longest_chain, included(name)), key=len, default=[])]


def test_files_are_included_by_their_literal_names() -> None:
    assert {target for name in FILES for target in included(name)} == set(FILES) - {"main.yml"}


def test_the_role_is_small_and_shallow() -> None:
    assert len(FILES) <= 22
    assert len(chain := longest_chain("main.yml")) <= 5, chain


def test_the_outline_shows_every_file_below_one_that_includes_it() -> None:
    outline, above = OUTLINE.findall(FILES["main.yml"]), ["main.yml"]
    for indent, name in outline:
        del above[len(indent) // 2 :]
        assert name in included(above[-1])
        above.append(name)
    assert sorted(name for __, name in outline) == sorted(set(FILES) - {"main.yml"})
