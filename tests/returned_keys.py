# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads from a function's source which keys the dictionary has that it returns."""

from __future__ import annotations

import ast
import inspect
import textwrap
from collections.abc import Callable, Iterable, Mapping
from typing import Any

# By key: whether it always has a value.
Keys = dict[str, bool]


class UnreadableError(Exception):
    """The keys depend on values that only a run has."""


def returned_keys(function: Callable[..., Any]) -> Keys:
    """The keys of all return statements, except those that return None."""
    reader = _Reader(function)
    return reader.either(node.value for node in ast.walk(reader.tree) if isinstance(node, ast.Return) and node.value)


def _is_none(node: ast.expr) -> bool:
    return isinstance(node, ast.Constant) and node.value is None


class _Reader:
    def __init__(self, function: Callable[..., Any]) -> None:
        self.tree = ast.parse(textwrap.dedent(inspect.getsource(function)))
        self._globals = function.__globals__
        self._locals: dict[str, ast.expr] = {}
        for node in ast.walk(self.tree):
            if isinstance(node, ast.Assign):
                target, value = node.targets[0], node.value
                both = isinstance(target, ast.Tuple) and isinstance(value, ast.Tuple)
                pairs = zip(getattr(target, "elts", ()), getattr(value, "elts", ())) if both else [(target, value)]
                self._locals.update({name.id: one for name, one in pairs if isinstance(name, ast.Name)})

    def either(self, nodes: Iterable[ast.expr]) -> Keys:
        """Alternatives. One that cannot be read is taken to have some of the keys of the others."""
        read = [self._keys_or_error(node) for node in nodes if not _is_none(node)]
        found = [one for one in read if isinstance(one, dict)]
        errors = [one for one in read if isinstance(one, UnreadableError)]
        if errors and not any(found):
            raise errors[0]
        return {key: not errors and all(other.get(key) for other in found) for keys in found for key in keys}

    def _keys_or_error(self, node: ast.expr) -> Keys | UnreadableError:
        try:
            return self._keys(node)
        except UnreadableError as error:
            return error

    def _keys(self, node: ast.expr) -> Keys:
        if isinstance(node, ast.Dict):
            return {name: sure for pair in zip(node.keys, node.values) for name, sure in self._entry(*pair).items()}
        if isinstance(node, (ast.IfExp, ast.BoolOp)):
            return self.either((node.body, node.orelse) if isinstance(node, ast.IfExp) else node.values)
        if isinstance(node, ast.DictComp) and isinstance(node.key, ast.Name):
            loop = node.generators[0]
            return dict.fromkeys(self._value(loop.iter), not loop.ifs and not self._may_be_none(node.value))
        if isinstance(node, ast.Call):
            called = self._value(node.func)
            return self._keys(node.args[0]) if called is dict else returned_keys(called)
        if isinstance(node, ast.Name) and node.id in self._locals:
            return self._keys(self._locals[node.id])
        constant: Mapping[str, Any] = self._value(node)
        return dict.fromkeys(constant, True)

    def _entry(self, key: ast.expr | None, value: ast.expr) -> Keys:
        return self._keys(value) if key is None else {self._value(key): not self._may_be_none(value)}

    def _may_be_none(self, node: ast.expr) -> bool:
        if isinstance(node, ast.IfExp):
            return self._may_be_none(node.body) or self._may_be_none(node.orelse)
        if isinstance(node, ast.BoolOp):
            return self._may_be_none(node.values[-1])
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Attribute):
            return node.func.attr == "get" and len(node.args) == 1
        if isinstance(node, ast.Call) and isinstance(node.func, ast.Name):
            annotations = getattr(self._globals.get(node.func.id), "__annotations__", {})
            return str(annotations.get("return")).endswith("| None")
        return _is_none(node)

    def _value(self, node: ast.expr) -> Any:
        """A literal, or what a name of the function's file stands for."""
        if isinstance(node, ast.Name) and node.id in self._locals:
            return self._value(self._locals[node.id])
        if isinstance(node, ast.Attribute) and inspect.ismodule(owner := self._value(node.value)):
            return getattr(owner, node.attr)
        try:
            return {"dict": dict, **self._globals}[node.id] if isinstance(node, ast.Name) else ast.literal_eval(node)
        except (KeyError, ValueError):
            raise UnreadableError(f"cannot read the keys of: {ast.unparse(node)}") from None
