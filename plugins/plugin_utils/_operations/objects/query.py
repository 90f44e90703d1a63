# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Selects objects with a JMESPath expression (pure)."""

from __future__ import annotations

from collections.abc import Iterable

from ....module_utils._core.errors import Refusal
from ....module_utils._operations.objects.model import Body
from ....module_utils._operations.objects.selection import RULE

VARIABLE = "restore_objects_query"


def matches(text: str, bodies: Iterable[Body]) -> str:
    """Return a hexadecimal number whose bit N is set if object N matches. Raises Refusal for an invalid expression."""
    try:
        # Every playbook imports this file, and few runs need jmespath. It carries no type information.
        import jmespath  # type: ignore[import-untyped]  # noqa: PLC0415
    except ImportError as error:
        fix = "run pip install jmespath for the Python of Ansible"
        raise Refusal(f"{VARIABLE} needs jmespath", fix=fix, rule=RULE) from error

    def is_true(body: Body) -> bool:
        try:
            return expression.search(body) is True
        except (jmespath.exceptions.JMESPathTypeError, TypeError):  # a function got null: this kind lacks the field
            return False

    try:
        jmespath.compile(text)
        expression = jmespath.compile(f"!(!({text}))")  # JMESPath's truth, in which 0 is true
        return hex(sum(1 << number for number, body in enumerate(bodies) if is_true(body)))
    except jmespath.exceptions.JMESPathError as error:
        seen = f"{text}: {str(error).splitlines()[0].rstrip(':')}"
        raise Refusal(f"{VARIABLE} is not valid", seen, "correct it; see https://jmespath.org", rule=RULE) from error
