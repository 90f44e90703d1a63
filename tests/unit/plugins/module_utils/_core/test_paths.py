# SPDX-License-Identifier: GPL-3.0-or-later
"""Each path of a node is written down once."""

from __future__ import annotations

import ast
from pathlib import Path

from ansible_collections.kubeops.cluster.plugins.module_utils._core import paths

DEFINITIONS = Path(paths.__file__)
PLUGINS = DEFINITIONS.parents[2]
SCHEMES = ("", "unix://", "unix:///var")


def text(node: ast.AST) -> str:
    """Of a string, or of an f-string of these paths."""
    if isinstance(node, ast.JoinedStr):
        return "".join(map(text, node.values))
    if isinstance(node, ast.FormattedValue):
        module, __, name = ast.unparse(node.value).partition(".")
        return str(getattr(paths, name, "?")) if module == "paths" else "?"
    return str(node.value) if isinstance(node, ast.Constant) else "?"


def test_no_other_file_spells_one_of_them() -> None:
    known = {value for name, value in vars(paths).items() if name.isupper() and isinstance(value, str)}
    known |= {scheme + socket for scheme in SCHEMES for socket in paths.CRI_SOCKETS.values()}
    spelled = [
        (file, node)
        for file in PLUGINS.rglob("*.py")
        for node in ast.walk(ast.parse(file.read_text(encoding="utf-8")))
        if isinstance(node, (ast.Constant, ast.JoinedStr)) and text(node) in known
    ]
    assert DEFINITIONS in {file for file, __ in spelled}
    others = [f"{file.relative_to(PLUGINS)}: {ast.unparse(node)}" for file, node in spelled if file != DEFINITIONS]
    assert not others, "\n".join(others)
