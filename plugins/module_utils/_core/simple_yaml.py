# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A parser for the YAML subset that people and Kubernetes write (pure), so that nodes need no YAML library.

node_prep installs python3-cryptography before the first certificate is read, but python3-yaml cannot be handled that
way. The first probe of a node reads manifests, also with --check, when nothing may be installed. No Kubernetes package
depends on python3-yaml, minimal images lack it, and nodes of running clusters may have no package mirror.

Supports block and flow collections, single-line and multi-line plain and quoted scalars, literal blocks, and JSON.
Rejects anchors, tags, directives and multiple documents. Scalars are strings unless types are requested. Errors name
the line and the kind of problem, but never quote the text, which may be secret.
"""

from __future__ import annotations

import contextlib
import json
import math
import re
import textwrap
from collections.abc import Callable, Sequence
from typing import Any, Union

MAX_DEPTH = 40
Value = Union[str, list[Any], dict[str, Any]]

_KEY = re.compile(
    r"(?P<key>\"(?:[^\"\\]|\\.)*\"|'(?:[^']|'')*'"
    r"|(?:[^\s\"'#&*!|>%@`{}\[\],-]|-(?=[^\s:#]))(?:[^:#]|:(?=\S)|(?<=\S)#)*):(?=\s|$)"
)
_COMMENT = re.compile(r"\s#.*$")
_TOP_LEVEL = re.compile(r"^(?=\w|---)", re.MULTILINE)
_BEGIN = re.compile(r"---(?=\s|$)")
_END = re.compile(r"\.\.\.[ \t]*(?:(?<=\s)#.*)?")
# For flow collections and quoted scalars, where a line break counts as a space.
_SPACE = re.compile(r"(?:\s+(?:#[^\n]*)?)*")
_REST = re.compile(r"[ \t]*(?:(?<=\s)#[^\n]*)?(?=\n|\Z)")
_FOLD = re.compile(r"[ \t]*\n\s*")
_DOUBLE = re.compile(r'"[^"\\]*(?:\\.[^"\\]*)*"', re.DOTALL)
_SINGLE = re.compile(r"'[^']*(?:''[^']*)*'")
_PLAIN = re.compile(
    r"(?![&*!|>%@`\"'#]|[?-](?=[\s,\[\]{}]))(?:[^\s,\[\]{}:]+|:(?=[^\s,\[\]{}])|\s+(?=[^\s,\[\]{}:#]))+"
)
_ESCAPE = re.compile(r"\\(\n[ \t]*|.)", re.DOTALL)
_NULL = ("~", "null")
# YAML 1.1 as Kubernetes reads it: resolve.go in go.yaml.in/yaml/v2.
_CONSTANTS = {
    spelling: value
    for words, value in (("y yes true on", True), ("n no false off", False), ("~ null", None))
    for word in words.split()
    for spelling in (word, word.title(), word.upper())
}
_FLOAT = re.compile(r"[-+]?(?:\.[0-9]+|[0-9]+(?:\.[0-9]*)?)(?:[eE][-+]?[0-9]+)?")
_INTEGER = re.compile(r"[-+]?(?:0[xX][0-9a-fA-F]{1,16}|0[oO][0-7]{1,22}|0[bB][01]{1,64}|0|[1-9][0-9]{0,19})")
# Converts an unquoted scalar to its value.
Resolver = Callable[[str], Any]


class NotRead(ValueError):  # noqa: N818 - describes the text, not a fault
    """The text is not YAML, or uses an unsupported feature."""


def as_string(plain: str) -> str:
    """Resolve an unquoted scalar to its text; null is the empty string."""
    return "" if plain in _NULL else plain


def as_typed(plain: str) -> bool | float | str | None:
    """Resolve an unquoted scalar to the type that Kubernetes gives it."""
    if not plain or plain in _CONSTANTS:
        return _CONSTANTS.get(plain)
    digits = plain[0] + plain[1:].replace("_", "")
    if _INTEGER.fullmatch(digits):
        return int(digits, 0)
    return float(digits) if _FLOAT.fullmatch(digits) and math.isfinite(float(digits)) else plain


def parse(text: str, resolve: Resolver = as_string) -> Value:
    """Return the document; raises NotRead."""
    reader = _Reader(_document(text.replace("\r\n", "\n").split("\n")), resolve)
    value = reader.block(reader.indent(), 0)
    if reader.line() is not None:
        raise reader.not_read("unexpected indentation")
    return value


def scalar(document: str, key: str) -> str:
    """A top-level scalar of a YAML document; empty if it is missing."""
    value = top_level(document, key)
    return value if isinstance(value, str) else ""


def top_level(text: str, key: str, resolve: Resolver = as_string) -> Any:
    """Return the value of one top-level key; None if it is missing or cannot be read.

    Unsupported syntax under other keys does not matter, because Kubernetes may still accept the document.
    """
    text = text.removeprefix("\ufeff")
    own = (entry for entry in _TOP_LEVEL.split(text) if entry.startswith(f"{key}:"))
    for part in (text, *own):
        with contextlib.suppress(NotRead):
            found = parse(part, resolve)
            return found.get(key) if isinstance(found, dict) else None
    return None


def _document(lines: list[str]) -> list[str]:
    """Return the lines without document start and end markers; rejects a second document."""
    content_indexes = [
        number for number, line in enumerate(lines) if line.strip() and not line.lstrip().startswith("#")
    ]
    if content_indexes and _BEGIN.match(lines[content_indexes[0]]):
        lines[content_indexes[0]] = lines[content_indexes[0]].replace("---", "   ", 1)
    if content_indexes and _END.fullmatch(lines[content_indexes[-1]]):
        lines[content_indexes.pop()] = ""
    for number in content_indexes:
        if _BEGIN.match(lines[number]) or lines[number].startswith("..."):
            raise NotRead(f"line {number + 1}: multiple documents are not supported")
    return lines


class _Reader:
    """Walks the lines once."""

    def __init__(self, lines: Sequence[str], resolve: Resolver) -> None:
        self._resolve = resolve
        self._lines = list(lines)
        self._text = "\n".join(lines)
        self._offset = 0  # of the line in the text
        self._next = 0
        self._skip()

    def not_read(self, what: str) -> NotRead:
        return NotRead(f"line {self._next + 1}: {what}")

    def line(self) -> str | None:
        return self._lines[self._next] if self._next < len(self._lines) else None

    def indent(self) -> int:
        line = self.line()
        return len(line) - len(line.lstrip(" ")) if line is not None else -1

    def advance(self) -> None:
        self._step()
        self._skip()

    def _step(self) -> None:
        self._offset += len(self._lines[self._next]) + 1
        self._next += 1

    def _skip(self) -> None:
        while (line := self.line()) is not None and (not line.strip() or line.lstrip().startswith("#")):
            self._step()

    def block(self, indent: int, depth: int) -> Value:
        """The mapping, sequence or scalar whose lines begin at this column."""
        if depth > MAX_DEPTH:
            raise self.not_read("nested too deeply")
        line = self.line()
        if line is None:
            return ""
        text = line.strip()
        if text.startswith("- ") or text == "-":
            return self._sequence(indent, depth)
        if _KEY.match(text):
            return self._mapping(indent, depth)
        return self._scalar(text, indent - 1)

    def _sequence(self, indent: int, depth: int) -> Value:
        items: list[Any] = []
        while self.indent() == indent and (text := (self.line() or "").strip()).startswith("-"):
            if not (text == "-" or text.startswith("- ")):
                raise self.not_read("expected a list item or a key")
            rest = text[1:].lstrip(" ")
            if not rest or rest.startswith("#"):
                self.advance()
                items.append(self.block(self.indent(), depth + 1) if self.indent() > indent else self._resolve(""))
            else:
                # The item's own first line, as if it stood alone at its column.
                line = self._lines[self._next]
                column = line.index("-", indent) + 1
                column += len(line[column:]) - len(line[column:].lstrip(" "))
                self._lines[self._next] = " " * column + line[column:]
                items.append(self.block(column, depth + 1))
        return items

    def _mapping(self, indent: int, depth: int) -> Value:
        values: dict[str, Any] = {}
        while self.indent() == indent:
            text = (self.line() or "").strip()
            match = _KEY.match(text)
            if not match:
                break
            key = self._key(match["key"])
            if key in values:
                raise self.not_read("duplicate key")
            values[key] = self._value(text[match.end() :].strip(), indent, depth)
        return values

    def _key(self, text: str) -> str:
        return _Flow(text, 0, self._next).scalar() if text[0] in "\"'" else text.strip()

    def _value(self, rest: str, indent: int, depth: int) -> Any:
        if rest and not rest.startswith("#"):
            return self._scalar(rest, indent)
        self.advance()
        below = self.indent()
        sequence = (self.line() or "").lstrip(" ").startswith("-")
        if below > indent or (below == indent and sequence):
            return self.block(below, depth + 1)
        return self._resolve("")

    def _scalar(self, text: str, indent: int) -> Value:
        """Parse the scalar that starts here and continues on lines indented beyond this column."""
        if text[0] in "|>":
            return self._literal(text, indent)
        if text[0] in "{[\"'":
            return self._flow(text)
        if text[0] in "&*!%@`":
            raise self.not_read("anchors, tags and directives are not supported")
        value: Value = self._resolve(self._plain(text, indent))
        return value

    def _plain(self, text: str, indent: int) -> str:
        parts = [_COMMENT.sub("", text).strip()]
        if re.search(r":(?=\s|$)", parts[0]):
            raise self.not_read("an unquoted value contains a key")
        self.advance()
        while self.indent() > indent:
            text = (self.line() or "").strip()
            if re.search(r":(?=\s|$)|\s#", text):
                raise self.not_read("a multi-line unquoted value contains a key or a comment")
            parts.append(text)
            self.advance()
        return " ".join(parts)

    def _flow(self, text: str) -> Value:
        line = self._lines[self._next].rstrip()
        flow = _Flow(self._text, self._offset + len(line) - len(text), resolve=self._resolve)
        value = flow.value(0)
        if not _REST.match(self._text, flow.position):
            raise flow.not_read("unexpected text after a closing quote, brace or bracket")
        for __ in range(self._text.count("\n", self._offset, flow.position)):
            self._step()
        self.advance()
        return value

    def _literal(self, marker: str, indent: int) -> str:
        self._step()
        lines: list[str] = []
        while (line := self.line()) is not None and (not line.strip() or self.indent() > indent):
            lines.append(line)
            self._step()
        self._skip()
        text = textwrap.dedent("\n".join(lines)) if marker[0] == "|" else " ".join(map(str.strip, lines))
        return text.rstrip() + ("" if "-" in marker[:3] else "\n")


class _Flow:
    """Parses one quoted scalar or flow collection, which may span lines."""

    def __init__(self, text: str, position: int, lines_before: int = 0, resolve: Resolver = as_string) -> None:
        self._resolve = resolve
        self._text = text
        self._lines_before = lines_before
        self.position = position

    def not_read(self, what: str) -> NotRead:
        return NotRead(f"line {self._lines_before + self._text.count(chr(10), 0, self.position) + 1}: {what}")

    def value(self, depth: int) -> Value:
        if depth > MAX_DEPTH:
            raise self.not_read("nested too deeply")
        if self._takes("{"):
            return self._mapping(depth)
        if self._takes("["):
            return self._sequence(depth)
        value: Value = self.scalar() if self._ahead() in ('"', "'") else self._resolve(self.scalar())
        return value

    def scalar(self) -> str:
        mark = self._ahead()
        kind = {'"': _DOUBLE, "'": _SINGLE}.get(mark, _PLAIN)
        match = kind.match(self._text, self.position)
        if not match:
            raise self.not_read("a value in quotes, braces or brackets is unterminated, or uses unsupported syntax")
        text = _FOLD.sub(_folded, _ESCAPE.sub(_escaped, match[0]) if mark == '"' else match[0])
        if mark == '"':
            text = self._unescaped(text)
        elif mark == "'":
            text = text[1:-1].replace("''", "'")
        self.position = match.end()
        return "" if kind is _PLAIN and text in _NULL else text

    def _unescaped(self, text: str) -> str:
        try:
            return str(json.loads(text, strict=False))
        except ValueError:
            raise self.not_read("a quoted value has an unsupported escape sequence") from None

    def _sequence(self, depth: int) -> Value:
        items: list[Any] = []
        while not self._takes("]"):
            items.append(self.value(depth + 1))
            self._parted("]")
        return items

    def _mapping(self, depth: int) -> Value:
        values: dict[str, Any] = {}
        while not self._takes("}"):
            quoted = self._ahead() in ('"', "'")
            key = self.scalar()
            if key in values:
                raise self.not_read("duplicate key")
            apart = quoted or self._text[self.position + 1 : self.position + 2] in ("", *" \t\n,[]{}")
            given = self._ahead() == ":" and apart and self._takes(":") and self._ahead() not in (",", "}")
            values[key] = self.value(depth + 1) if given else self._resolve("")
            self._parted("}")
        return values

    def _parted(self, end: str) -> None:
        if not self._takes(",") and self._ahead() != end:
            raise self.not_read("missing comma, closing brace or closing bracket")

    def _takes(self, mark: str) -> bool:
        taken = self._ahead() == mark
        self.position += taken
        return taken

    def _ahead(self) -> str:
        space = _SPACE.match(self._text, self.position)
        self.position = space.end() if space else self.position
        return self._text[self.position : self.position + 1]


def _escaped(escape: re.Match[str]) -> str:
    """Handle the two escapes that JSON lacks: an escaped line break and an escaped space."""
    return "" if escape[1][0] == "\n" else " " if escape[1] == " " else escape[0]


def _folded(gap: re.Match[str]) -> str:
    """Fold line breaks: an empty line becomes a newline, and a single break becomes a space."""
    return "\n" * (gap[0].count("\n") - 1) or " "
