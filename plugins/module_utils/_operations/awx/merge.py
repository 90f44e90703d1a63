# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Adds the pattern's variables and survey questions to those that users have given a template (pure)."""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from typing import Any

from ..._core import simple_yaml

# What users may change about one of the pattern's questions.
USERS_OWN = ("default", "required", "min", "max")


def variables(text: str, defaults: Mapping[str, Any], enforced: Mapping[str, Any]) -> str:
    """extra_vars with the enforced values, and the defaults that it lacks or has blank. YAML keeps its comments.

    Raises ValueError if the text is not a mapping.
    """
    present = _parsed(text)
    changes = {name: value for name, value in defaults.items() if present.get(name) in (None, "")}
    changes.update({name: value for name, value in enforced.items() if present.get(name) != value})
    if not changes:
        return text
    if not present or text.lstrip().startswith("{"):
        return json.dumps({**present, **changes})
    for name in changes:
        text = re.sub(rf"""^["']?{name}["']?\s*:.*\n?(?:[ \t-].*\n?)*""", "", text, flags=re.MULTILINE)
    return text.rstrip() + "\n" + "".join(f"{name}: {json.dumps(value)}\n" for name, value in changes.items())


def _parsed(text: str) -> Mapping[str, Any]:
    try:
        found = json.loads(text)
    except ValueError:
        found = simple_yaml.parse(text, simple_yaml.as_typed) or {}
    if not isinstance(found, dict):
        raise ValueError("the variables are not a mapping")
    return found


def survey(present: Mapping[str, Any], wanted: Mapping[str, Any]) -> dict[str, Any]:
    """The survey with the pattern's questions up to date. Other questions, and the order of all, stay."""
    ours = {question["variable"]: question for question in wanted["spec"]}
    kept = [_updated(question, ours.pop(question["variable"], {})) for question in present.get("spec", ())]
    return {**wanted, **present, "spec": [*kept, *ours.values()]}


def _updated(present: Mapping[str, Any], wanted: Mapping[str, Any]) -> dict[str, Any]:
    return {**present, **wanted, **{name: present[name] for name in USERS_OWN if name in present}}
