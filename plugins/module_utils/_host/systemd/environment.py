# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads environment files and the command lines that use them, as systemd does (pure).

See parse_env_file_internal in src/basic/env-file.c, replace_env_argv in env-util.c, and extract-word.c of systemd.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping

# Quotes count only at the start of a value, or directly after another quoted part.
_QUOTED = r"""[ \t]*(?:'([^']*)'?|"((?:[^"\\]|\\.)*)"?)"""
_ENTRY = re.compile(
    rf"[#;][^\r\n]*|(?P<name>[^\s=][^=\r\n]*)(?:=(?P<quoted>(?:{_QUOTED})*)(?P<rest>(?:[^\r\n\\]|\\.)*))?", re.DOTALL
)
_NAME = re.compile(r"[A-Za-z_]\w*", re.ASCII)
_WORD = re.compile(r"""(?:'(?:[^'\\]|\\.)*'?|"(?:[^"\\]|\\.)*"?|[^\s'"\\]|\\.)+""", re.DOTALL)
_WORD_PART = re.compile(r"""'((?:[^'\\]|\\.)*)'?|"((?:[^"\\]|\\.)*)"?|((?:[^'"\\]|\\.)+)""", re.DOTALL)
_ESCAPED = re.compile(r"\\(.)", re.DOTALL)
_BRACED = re.compile(r"\$(\$)|\$\{(\w+)\}")


def unit_settings(unit: str) -> list[tuple[str, str]]:
    """The names and values in a unit file, in order."""
    lines = [line.strip() for line in unit.splitlines() if not line.lstrip().startswith(("#", ";"))]
    pairs = (line.partition("=") for line in "\n".join(lines).replace("\\\n", " ").splitlines())
    return [(name.strip(), text.strip()) for name, equals, text in pairs if equals]


def of_unit(settings: Iterable[tuple[str, str]], text_of: Callable[[str], str]) -> dict[str, str]:
    """A unit's variables. Its environment files, which text_of reads, override Environment=."""
    own: dict[str, str] = {}
    in_files: dict[str, str] = {}
    for name, text in settings:
        if name == "Environment":
            own.update((key, found) for key, equals, found in (word.partition("=") for word in words(text)) if equals)
        elif name == "EnvironmentFile" and text:
            in_files.update(assignments(text_of(text.lstrip("-"))))
    return {**own, **in_files}


def assignments(text: str) -> dict[str, str]:
    """The variables of an environment file. systemd ignores other lines, such as those that begin with export."""
    entries = (entry for entry in _ENTRY.finditer(text) if entry["rest"] is not None)
    found = {entry["name"].rstrip(): _value(entry["quoted"], entry["rest"]) for entry in entries}
    return {name: value for name, value in found.items() if _NAME.fullmatch(name)}


def _value(quoted: str, rest: str) -> str:
    parts = re.findall(_QUOTED, quoted, re.DOTALL)
    start = "".join(single + re.sub(r'\\(?:\n|(["\\`$]))', r"\1", double) for single, double in parts)
    return start + re.sub(r"\\(?:[\r\n]|(.))|[ \t]+\Z", r"\1", rest.lstrip(" \t"))


def words(value: str) -> list[str]:
    """The arguments that $NAME stands for. Unlike a shell, systemd removes the quotes in the value."""
    return [
        "".join(_ESCAPED.sub(r"\1", "".join(part)) for part in _WORD_PART.findall(word))
        for word in _WORD.findall(value)
    ]


def expand(command: str, variables: Mapping[str, str]) -> list[str]:
    """The arguments of a command. $NAME counts only as a word of its own, and ${NAME} is never split."""
    found: list[str] = []
    for word in words(command):
        if word.startswith("$") and _NAME.fullmatch(word[1:]):
            found += words(variables.get(word[1:], ""))
        else:
            found.append(_BRACED.sub(lambda match: match[1] or variables.get(match[2], ""), word))
    return found


def of_property(shown: str) -> dict[str, str]:
    """The variables in the property Environment of systemctl show. Older versions do not quote values."""
    found: dict[str, str] = {}
    name = ""
    for word in words(shown):
        start, equals, value = word.partition("=")
        if equals and _NAME.fullmatch(start):
            name, found[start] = start, value
        elif name:
            found[name] += f" {word}"
    return found


def flags_of(arguments: Iterable[str]) -> list[str]:
    """The flags among these arguments, each as --NAME=VALUE or --NAME. The kubelet reads _ in a name as -."""
    flags: list[str] = []
    for word in arguments:
        name, equals, value = word.partition("=")
        if word.startswith("-"):
            flags.append(name.replace("_", "-") + equals + value)
        elif flags and "=" not in flags[-1]:
            flags[-1] += f"={word}"
    return flags


def flag_value(flags: Iterable[str], name: str) -> str:
    """The last value of a flag, which is the one that counts; true for a switch, and empty if it is not set."""
    given = [flag.partition("=") for flag in flags]
    return next((text if equals else "true" for key, equals, text in reversed(given) if key == f"--{name}"), "")


def flags_in(text: str) -> list[str]:
    """The flags in all variables of an environment file."""
    return [flag for value in assignments(text).values() for flag in flags_of(words(value))]
