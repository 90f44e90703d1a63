# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What system containers were started with. Any argument or variable may be a password, which a log may repeat.

The runtime has them, with the values from Secrets filled in. They never leave the node. Read-only.
"""

from __future__ import annotations

import re
import socket
from collections.abc import Iterator, Mapping, Sequence
from functools import partial
from pathlib import PurePosixPath

from ..._core import side_by_side
from ..._host.runtime import cri
from . import logged_commands, redaction

_WORD = re.compile(r"""[^\s"'`;|&()]+""")
_OPTION = re.compile(r"--?[a-z][\w.-]*(?:=|$)")
_ASSIGNMENT = re.compile(r"(?:[\w.-]+=|/\w+[:=])(.+)", re.DOTALL)
_HOST_VARIABLE = re.compile(r"(?i:\w*(?:node|host)_?(?:name|id)|\w+_SERVICE_HOST)=(.*)")
_ADDRESS_OR_PATH = re.compile(rf"(?:[a-z]+://)?(?:{logged_commands.NUMERIC}|/[a-z]+/[\w./:-]*)")


def read(runtime: cri.Client, containers: Sequence[cri.Container]) -> dict[str, set[str]]:
    """By container name, in each form in which a log may have them. Names of the node and its pods are left out."""
    newest = {(container.pod, container.name): container for container in containers}.values()
    processes, __ = side_by_side.read({container.id: partial(runtime.process, container.id) for container in newest})
    started = [(container, processes[container.id]) for container in newest if processes[container.id]]
    names = {"kubernetes", *(name for __, name in socket.if_nameindex())}
    for container, (__, environment) in started:
        names |= {container.namespace, container.name, container.pod, *container.pod.split("-")}
        names |= {match[1] for match in map(_HOST_VARIABLE.fullmatch, environment) if match}
    found: dict[str, set[str]] = {}
    for container, process in started:
        secret = (value for value in set(_values(*process)) if value not in names and not _is_setting(value))
        found.setdefault(container.name, set()).update(form for value in secret for form in redaction.forms(value))
    return found


def distinctive(given: Mapping[str, set[str]]) -> set[str]:
    """Those to hide everywhere. An ordinary word is hidden only in the log of the container that got it."""
    every = (value for values in given.values() for value in values)
    return {value for value in every if not logged_commands.is_ordinary(value.lower() if value.isupper() else value)}


def _is_setting(value: str) -> bool:
    return all(map(_ADDRESS_OR_PATH.fullmatch, value.split(",")))


def _values(command: Sequence[str], environment: Sequence[str]) -> Iterator[str]:
    """An argument may be a script, and a variable a list of options. The control plane's flags are its settings."""
    arguments = () if command and PurePosixPath(command[0]).name in redaction.CONTROL_PLANE else command[1:]
    variables = [variable.partition("=")[2] for variable in environment]
    words = [word for text in (*arguments, *variables) for word in (text, *_WORD.findall(text))]
    yield from variables
    yield from (word for word in words if not _OPTION.match(word))
    yield from (match[1] for match in map(_ASSIGNMENT.fullmatch, words) if match)
