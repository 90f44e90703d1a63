# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Resolves the simplest role defaults without Jinja, which compiles each template again for every host."""

from __future__ import annotations

import re
from ast import literal_eval
from collections.abc import Mapping
from typing import Any

# Only literals that every ansible-core returns as they are. Version 2.16 converts between numbers and strings.
FOLLOWS = re.compile(r"\{\{ (kubeops_\w+) \| default\(('(?:[a-z/][\w./:-]*)?'|\{\}|\[\])\) \}\}")


def resolved(variables: Mapping[str, Any]) -> dict[str, Any]:
    """The variables that are "{{ kubeops_x | default(literal) }}" while kubeops_x is not set, with their literals."""
    found = {name: FOLLOWS.fullmatch(value) for name, value in variables.items() if isinstance(value, str)}
    return {name: literal_eval(match[2]) for name, match in found.items() if match and match[1] not in variables}
