# SPDX-License-Identifier: GPL-3.0-or-later
"""A plugin for mypy: get() on a TypedDict must name one of its keys.

mypy accepts any key there, because a TypedDict may have more keys than it declares. A misspelled key then reads as
None, which turns a check off without an error.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, TypedDict

from mypy.errorcodes import TYPEDDICT_ITEM
from mypy.plugin import MethodContext, Plugin
from mypy.plugins.default import typed_dict_get_callback
from mypy.typeops import try_getting_str_literals
from mypy.types import Type, TypedDictType


class DeclaredKeys(Plugin):
    """Takes the place of mypy's own hook, and calls it."""

    def get_method_hook(self, fullname: str) -> Callable[[MethodContext], Type] | None:
        """A TypedDict inherits get from Mapping."""
        return _get if fullname == "typing.Mapping.get" else None


def _get(call: MethodContext) -> Type:
    if isinstance(call.type, TypedDictType) and call.args and call.args[0]:
        for key in try_getting_str_literals(call.args[0][0], call.arg_types[0][0]) or ():
            if key not in call.type.items:
                call.api.fail(f'The TypedDict has no key "{key}"', call.context, code=TYPEDDICT_ITEM)
    return typed_dict_get_callback(call)


def plugin(_version: str) -> type[Plugin]:
    """The entry point that mypy calls."""
    return DeclaredKeys


if TYPE_CHECKING:
    # The plugin's test: if it no longer reports this key, mypy reports an unused comment.
    class _Example(TypedDict):
        right: int

    _Example(right=1).get("wrong")  # type: ignore[typeddict-item]
