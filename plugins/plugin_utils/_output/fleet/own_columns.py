# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The user's own columns: JMESPath expressions over a cluster's result (pure)."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from typing import Any

from ....module_utils._core.errors import Refusal
from ....module_utils._version.verdict import UNKNOWN

try:
    # jmespath carries no type information.
    import jmespath  # type: ignore[import-untyped]
    from jmespath.exceptions import JMESPathError, JMESPathTypeError  # type: ignore[import-untyped]

    HAS_JMESPATH = True
except ImportError:
    HAS_JMESPATH = False

Column = Callable[[Mapping[str, Any]], Any]


def compiled(given: Mapping[str, Any]) -> dict[str, Column]:
    """Raises Refusal for an invalid expression."""
    if given and not HAS_JMESPATH:
        raise Refusal("check_fleet_columns needs jmespath", fix="run pip install jmespath for the Python of Ansible")
    return {str(title): _column(str(title), str(text)) for title, text in given.items()}


def _column(title: str, text: str) -> Column:
    def refusal(error: Exception) -> Refusal:
        seen = f"{text}: {str(error).splitlines()[0].rstrip(':')}"
        return Refusal(f"check_fleet_columns: {title} is not valid", seen, "correct it; see https://jmespath.org")

    def value(row: Mapping[str, Any]) -> Any:
        try:
            return expression.search(row)
        except (JMESPathTypeError, TypeError):  # a function got null, for something that was not read
            return None
        except ValueError as error:  # unknown functions are found only now
            raise refusal(error) from error

    try:
        expression = jmespath.compile(text)
    except JMESPathError as error:
        raise refusal(error) from error
    value({})
    return value


def shown(value: Any) -> str:
    """The text of a cell. Equal elements of a list are shown once."""
    if isinstance(value, list):
        return ", ".join(dict.fromkeys(map(shown, value))) or "none"
    return UNKNOWN if value is None else value if isinstance(value, str) else json.dumps(value)
