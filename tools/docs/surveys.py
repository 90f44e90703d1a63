# SPDX-License-Identifier: GPL-3.0-or-later
"""Surveys for job templates of AWX: one question for each variable that the header of a playbook names."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from functools import cache
from pathlib import Path
from typing import Any

import yaml

from tools import collection_data, roles
from tools.docs import markdown

# -e NAME=value, {"NAME": value}, or a name with an underscore in the text. Others are ordinary words.
NAMES = re.compile(r"""-e (\w+)=|"(\w+)":|\b([a-z]+_[a-z_]+)\b""")
TYPES = {"int": "integer", "float": "float", "list": "textarea", "dict": "textarea"}
FORMS = {"list": "Commas or lines between several.", "dict": "One key=value on each line, or JSON."}
MARKUP = re.compile(r"[`*\\]")


@cache
def options() -> Mapping[str, Mapping[str, Any]]:
    """Every variable that a person may set, in the words of argument specs."""
    tables = (*collection_data.playbook_variables(), *collection_data.variables())
    found = {variable.name: vars(variable) for variable in tables}
    for role in roles.all_roles():
        for entry in role.load("meta/argument_specs.yml").get("argument_specs", {}).values():
            found.update({name: {**option, "role": role.name} for name, option in (entry.get("options") or {}).items()})
    return found


def header(playbook: Path) -> str:
    """The comment at the head of a playbook."""
    return playbook.read_text().partition("\n---\n")[0]


def asked(playbook: Path) -> list[str]:
    """Variables that the header names, in its order."""
    found = ("".join(groups) for groups in NAMES.findall(header(playbook)))
    return [name for name in dict.fromkeys(found) if name in options()]


def required(playbook: Path) -> list[str]:
    """Variables without which the playbook refuses to start, whatever the inventory says."""
    first = yaml.safe_load(playbook.read_text())[0]
    hosts = first["vars"].get("playbook_hosts", [])
    return hosts if isinstance(hosts, list) else []


def question(name: str, needed: bool) -> dict[str, Any]:
    """As AWX stores it. A default would be an answer that nobody gave, and override the inventory."""
    option = options()[name]
    kind, choices = option.get("type", "str"), [str(choice) for choice in option.get("choices") or ()]
    choices = ["true", "false"] if kind == "bool" else choices
    text = MARKUP.sub("", markdown.cell(option["description"]))
    secret = option.get("secret") and kind != "list"  # a survey's list has only names
    prefix = str(option.get("role", "kubeops"))
    return {
        "type": "multiplechoice" if choices else "password" if secret else TYPES.get(kind, "text"),
        "question_name": title(name, prefix),
        "question_description": f"{text} {FORMS.get(kind, '')}".strip(),
        "variable": name,
        "required": needed,
        **({"choices": choices} if choices else {}),
    }


def title(name: str, prefix: str) -> str:
    """``etcd_backup_schedule`` of that role is the Schedule."""
    words = name.removeprefix(f"{prefix}_").replace("_", " ")
    return words[0].upper() + words[1:]


def questions(playbook: Path) -> Iterator[dict[str, Any]]:
    """The survey of a playbook."""
    needed = required(playbook)
    for name in asked(playbook):
        yield question(name, name in needed)
