# SPDX-License-Identifier: GPL-3.0-or-later
"""Only plugins/plugin_utils/_ansible uses Ansible's internals, and nothing patches Python's import system.

Ansible changes its private names between releases. That package gives the reason for each use, and has a contract test
for it, so a new ansible-core is checked in one place.

Some names with an underscore are not private: they are how a base class talks to its subclasses, and no plugin can be
written without them. The line is drawn at those that Ansible's documentation shows to plugin authors (INHERITED), on
``self``, in the plugin's own class. The same name on another object is private, and so is every other name of the base
class, however common it is in Ansible's own plugins.
"""

from __future__ import annotations

import ast
import sys
from collections.abc import Iterator, Mapping
from functools import cache
from importlib.util import find_spec
from pathlib import Path

from tools import paths
from tools.checks.report import report

FOLDERS = ("plugins", "playbooks")
PACKAGE = Path("plugins/plugin_utils/_ansible")
INHERITED = {
    "_task", "_execute_module", "_display", "_loader",  # the developer guide, "Developing plugins"
    "_templar",  # the porting guide of ansible-core 2.19, for plugin authors
    "_requires_connection", "_supports_async", "_supports_check_mode",  # flags that a subclass declares
}  # fmt: skip
# The base classes that plugins extend, and the files that define them.
BASES = {
    "ActionBase": "plugins/action/__init__.py",
    "AnsibleModule": "module_utils/basic.py",
    "CallbackBase": "plugins/callback/__init__.py",
    "DefaultCallback": "plugins/callback/__init__.py",
    "LookupBase": "plugins/lookup/__init__.py",
}
# What plugins are meant to import, with all that is below it.
PUBLIC_MODULES = (
    "constants", "context", "errors", "module_utils", "parsing.dataloader", "parsing.splitter", "plugins", "release",
    "template", "utils.display",
)  # fmt: skip
STANDARD_LIBRARY = {"_asdict", "_exit", "_fields", "_make", "_replace"}
# Internals without an underscore: of HostVars and Display, and Python's import system.
UNMARKED = {"raw_get", "set_queue", "meta_path", "path_hooks", "path_importer_cache"}


def is_private(name: str) -> bool:
    return name.startswith("_") and not name.endswith("__") and name not in STANDARD_LIBRARY


def own_names(tree: ast.AST) -> Iterator[tuple[int, str]]:
    """Line and name of the attributes on self, and of what class bodies define."""
    for node in ast.walk(tree):
        if isinstance(node, ast.Attribute) and is_self(node.value):
            yield node.lineno, node.attr
        for member in node.body if isinstance(node, ast.ClassDef) else ():
            if isinstance(member, ast.FunctionDef):
                yield member.lineno, member.name
            elif isinstance(member, (ast.Assign, ast.AnnAssign)):
                targets = member.targets if isinstance(member, ast.Assign) else [member.target]
                yield from ((member.lineno, one.id) for one in targets if isinstance(one, ast.Name))


def is_self(node: ast.expr) -> bool:
    if isinstance(node, ast.Call):
        return getattr(node.func, "id", "") == "super" and not node.args
    return getattr(node, "id", "") in ("self", "cls")


@cache
def private_names(base: str) -> frozenset[str]:
    """Those of a base class, from the source of the installed ansible-core."""
    spec = find_spec("ansible")
    if spec is None or spec.origin is None:
        raise SystemExit("ansible-core is not installed; run make venv")
    tree = ast.parse(Path(spec.origin).parent.joinpath(BASES[base]).read_text(encoding="utf-8"))
    return frozenset(name for __, name in own_names(tree) if is_private(name)) - INHERITED


def classes(tree: ast.AST) -> list[ast.ClassDef]:
    return [node for node in ast.walk(tree) if isinstance(node, ast.ClassDef)]


def inherited(one: ast.ClassDef, known: Mapping[str, ast.ClassDef]) -> frozenset[str]:
    """Ansible's private names that a class has, also through the collection's own base classes."""
    found: frozenset[str] = frozenset()
    for name in (ast.unparse(base).rpartition(".")[2] for base in one.bases):
        if name in BASES:
            found |= private_names(name)
        elif name in known:
            found |= inherited(known[name], {other: node for other, node in known.items() if other != name})
    return found


def internals(node: ast.AST) -> Iterator[str]:
    """What this node uses of another object, or imports."""
    if isinstance(node, ast.Attribute):
        if node.attr in UNMARKED or (is_private(node.attr) and not is_self(node.value)):
            yield ast.unparse(node)
        elif node.attr == "display" and isinstance(node.ctx, ast.Store):
            yield f"replacing {ast.unparse(node)}"
    elif isinstance(node, ast.Call) and getattr(node.func, "id", "") in ("getattr", "setattr", "hasattr", "delattr"):
        names = [one.value for one in node.args[1:2] if isinstance(one, ast.Constant) and isinstance(one.value, str)]
        yield from (name for name in names if is_private(name) or name in UNMARKED)
    elif isinstance(node, ast.Constant) and isinstance(node.value, str) and node.value.startswith("_ansible_"):
        yield f"the key {node.value}"
    elif isinstance(node, (ast.Import, ast.ImportFrom)):
        prefix = f"{'.' * node.level}{node.module or ''}." if isinstance(node, ast.ImportFrom) else ""
        yield from (name for alias in node.names if is_internal_import(name := prefix + alias.name))


def is_internal_import(name: str) -> bool:
    if not name.startswith("ansible."):
        return False
    listed = any(f"{name}.".startswith(f"ansible.{module}.") for module in PUBLIC_MODULES)
    return not listed or any(map(is_private, name.split(".")))


def findings(sources: Mapping[Path, str]) -> Iterator[str]:
    """One line for each use outside the package."""
    trees = {path: ast.parse(text) for path, text in sources.items()}
    known = {one.name: one for tree in trees.values() for one in classes(tree)}
    for path, tree in trees.items():
        if PACKAGE in path.parents:
            continue
        used = [(getattr(node, "lineno", 0), name) for node in ast.walk(tree) for name in internals(node)]
        for one in classes(tree):
            theirs = inherited(one, known)
            used += [(line, f"self.{name}") for line, name in (own_names(one) if theirs else ()) if name in theirs]
        for line, name in used:
            yield f"{path}:{line}: {name} is not public; use a public interface, or a function of {PACKAGE}"


def main() -> int:
    files = [path for path in paths.collection_files() if path.parts[0] in FOLDERS and path.suffix == ".py"]
    sources = {path: (paths.ROOT / path).read_text(encoding="utf-8") for path in files}
    return report(findings(sources), f"{len(files)} files")


if __name__ == "__main__":
    sys.exit(main())
