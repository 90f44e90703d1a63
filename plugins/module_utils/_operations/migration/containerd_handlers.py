# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Sets the cgroup driver of every runc handler in containerd's configuration, and keeps its layout (pure).

Each handler has its own SystemdCgroup, which is false by default (docs/cri/config.md of containerd).
"""

from __future__ import annotations

import re
from collections.abc import Iterable

KEY = "SystemdCgroup"
_TABLE = re.compile(r"^(?=[ \t]*\[[^\n=,]+\][ \t\r]*(?:#.*)?$)", re.MULTILINE)
_HEADER = re.compile(r"[ \t]*\[([^\n\]]+)\].*\n?")
_PART = re.compile(r"""["']([^"']*)["']|([\w-]+)""")
_RUNC = r"""runtime_type["']?[ \t]*=[ \t]*["']io\.containerd\.runc\.v[12]["']"""
_OWN_TYPE = re.compile(rf"""^[ \t]*["']?{_RUNC}""", re.MULTILINE)
_ANY_TYPE = re.compile(rf"^[^#\n]*{_RUNC}", re.MULTILINE)
# containerd ignores the case of this key.
_VALUE = re.compile(rf"""^([^#\n]*\b{KEY}["']?[ \t]*=[ \t]*)(?:true|false)""", re.MULTILINE | re.IGNORECASE)
_INLINE = re.compile(r"^([ \t]*options[ \t]*=[ \t]*\{)[ \t]*(\}?)", re.MULTILINE)
_DOTTED = re.compile(r"^[ \t]*options[ \t]*\.", re.MULTILINE)


def with_driver(text: str, *, systemd: bool) -> str:
    """One file, in which each handler of runc's type has this driver."""
    text = _VALUE.sub(rf"\g<1>{str(systemd).lower()}", text)
    if not systemd:
        return text
    tables = _TABLE.split(text)
    places = {_path(table): place for place, table in enumerate(tables)}
    for path, place in places.items():
        options = places.get((*path, "options"))
        if path and _OWN_TYPE.search(tables[place]) and not _VALUE.search(tables[options or place]):
            tables[options or place] = _with_key(tables[options], KEY) if options else _with_options(tables[place])
    return "".join(tables)


def is_editable(texts: Iterable[str]) -> bool:
    """Whether with_driver reaches every handler. It misses the built-in runc, and handlers without their own table."""
    tables = [table for text in texts for table in _TABLE.split(with_driver(text, systemd=True))]
    hidden = any(_ANY_TYPE.search(table) and not _OWN_TYPE.search(table) for table in tables)
    return not hidden and any("runc" in _path(table)[-2:] and _VALUE.search(table) for table in tables)


def _path(table: str) -> tuple[str, ...]:
    header = _HEADER.match(table)
    return tuple(quoted or bare for quoted, bare in _PART.findall(header[1])) if header else ()


def _with_key(table: str, key: str) -> str:
    header, __, rest = table.partition("\n")
    return f"{header}\n{header.partition('[')[0]}  {key} = true\n{rest}"


def _with_options(table: str) -> str:
    if _INLINE.search(table):
        return _INLINE.sub(lambda found: f"{found[1]} {KEY} = true{' }' if found[2] else ', '}", table)
    if _DOTTED.search(table):
        return _with_key(table, f"options.{KEY}")
    return table.rstrip("\n") + "\n" + _with_key(f"{table.partition(']')[0]}.options]", KEY)
