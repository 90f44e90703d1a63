# SPDX-License-Identifier: GPL-3.0-or-later
"""Surveys for job templates of AWX: a playbook's declared inputs, and the variables that its refusals advise."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import cache
from typing import Any

from tools import collection_data, roles
from tools.docs import markdown

TYPES = {"int": "integer", "float": "float", "list": "textarea", "dict": "textarea"}
FORMS = {"list": "Commas or lines between several.", "dict": "One key=value on each line, or JSON."}
MARKUP = re.compile(r"[`*\\]")
# One person must not turn scheduled backups off.
CHOICES = {"etcd_backup_timer": ["present"]}
SIGNED_PLAN = ("kubeops_plan_file", "kubeops_approved_plan")


@cache
def options() -> Mapping[str, Mapping[str, Any]]:
    """Every variable that a person may set, in the words of argument specs."""
    tables = (*collection_data.playbook_variables(), *collection_data.variables())
    found = {variable.name: vars(variable) for variable in tables}
    for role in roles.all_roles():
        for entry in role.load("meta/argument_specs.yml").get("argument_specs", {}).values():
            found.update({name: {**option, "role": role.name} for name, option in (entry.get("options") or {}).items()})
    return found


def asked(playbook: Any) -> list[str]:
    """The declared inputs first, then what is needed only after a refusal."""
    names = list(playbook.inputs)
    if playbook.approval not in ("never", "unsupported"):
        names += SIGNED_PLAN
    return list(dict.fromkeys([*names, *playbook.advised]))


def question(name: str, needed: bool) -> dict[str, Any]:
    """As AWX stores it. A default would be an answer that nobody gave, and override the inventory."""
    option = options()[name]
    kind, choices = option.get("type", "str"), [str(choice) for choice in option.get("choices") or ()]
    choices = ["true", "false"] if kind == "bool" else CHOICES.get(name, choices)
    text = MARKUP.sub("", markdown.cell(option["description"]))
    form = "A list in JSON." if option.get("elements") == "dict" else FORMS.get(kind, "")
    secret = option.get("secret") and kind != "list"  # a survey's list has only names
    return {
        "type": "multiplechoice" if choices else "password" if secret else TYPES.get(kind, "text"),
        "question_name": name,  # as refusals and guides spell it
        "question_description": f"{text} {form}".strip(),
        "variable": name,
        "required": needed,
        **({"choices": choices} if choices else {}),
    }


def questions(playbook: str) -> Iterator[dict[str, Any]]:
    """The survey of a playbook."""
    declared = collection_data.playbooks()[playbook]
    for name in asked(declared):
        yield question(name, name in declared.required)
