# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads PEM text leniently, reports what Kubernetes would miss in it, and writes it in canonical form (pure).

Files that people save or mail may have byte order marks, indentation and blocks joined on one line. Kubernetes and etcd
read PEM with Go's encoding/pem, which skips such blocks without an error.
"""

from __future__ import annotations

import base64
import binascii
import codecs
import itertools
import re
from collections.abc import Iterable, Iterator

from .._core import saved_text
from .model import Unreadable

Block = tuple[str, bytes]  # label and DER

_BEGIN = b"-----BEGIN "
_END = b"-----END "
_DASHES = b"-----"
_NOT_PRINTABLE = re.compile(r"[^\x20-\x7e]+")
_LINE = 64


def blocks(data: bytes) -> Iterator[Block]:
    """Yield every block, however it is laid out; DER is empty for one that is encrypted (RFC 1421)."""
    if encoding := saved_text.other_encoding(data):
        raise Unreadable("malformed", f"the file is encoded in {encoding}, and must be saved as UTF-8")
    position = data.find(_BEGIN)
    while position != -1:
        label_end = data.find(_DASHES, position + len(_BEGIN))
        if label_end == -1:
            return
        label = data[position + len(_BEGIN) : label_end]
        end = data.find(_END + label + _DASHES, label_end)
        if end == -1:
            raise Unreadable("malformed", f"a PEM block has no END line: {_printable(label)}")
        yield _printable(label), _body(data[label_end + len(_DASHES) : end], label)
        position = data.find(_BEGIN, end)


def blocks_for_go(data: bytes) -> Iterator[Block]:
    """Yield the blocks that Go finds: encoding/pem/pem.go, Decode (Go 1.26).

    A block counts where its BEGIN and END each have a line of their own, without anything before or behind them.
    """
    *ended, last = data.split(b"\n")
    # A carriage return is part of a line's end, but not of the last line where that has none.
    lines = [*((line[:-1] if line.endswith(b"\r") else line).rstrip(b" \t") for line in ended), last.rstrip(b" \t")]
    begin = -1  # the last line with a BEGIN since the last END
    for number, line in enumerate(lines):
        if number and line.startswith(_END):
            block = _block_for_go(lines[begin:number], line) if begin >= 0 else None
            if block is not None:
                yield block
            begin = -1
        if _BEGIN in line:
            begin = number


def why_not_for_go(data: bytes) -> str:
    """Why Kubernetes would skip some blocks; empty if it reads them all."""
    if list(blocks(data)) == list(blocks_for_go(data)):
        return ""
    if data.startswith(codecs.BOM_UTF8):
        return "the file starts with an invisible byte order mark"
    for line in data.split(b"\n"):
        if _BEGIN in line and not line.startswith(_BEGIN):
            joined = line.lstrip().startswith(_DASHES) and line.count(_DASHES) > 2
            return "two PEM blocks share a line" if joined else "a BEGIN line is indented or has a prefix"
        if _END in line and not line.startswith(_END):
            return "an END line is indented or has a prefix"
    return "a BEGIN or END line has trailing text, or the text between them is not valid base64"


def clean(data: bytes) -> bytes:
    """Rewrite the blocks in canonical form, without the text around them."""
    return written(blocks(data))


def written(several: Iterable[Block]) -> bytes:
    """The blocks as text."""
    return b"".join(_written(label, der) for label, der in several)


def _written(label: str, der: bytes) -> bytes:
    if not der:
        raise Unreadable("encrypted", f"a PEM block is encrypted or empty: {label}")
    text = base64.b64encode(der)
    lines = [text[start : start + _LINE] for start in range(0, len(text), _LINE)]
    name = label.encode()
    return b"\n".join([_BEGIN + name + _DASHES, *lines, _END + name + _DASHES, b""])


def _body(body: bytes, label: bytes) -> bytes:
    if b":" in body:  # headers of RFC 1421, apart from the text by an empty line
        head, _apart, body = body.replace(b"\r", b"").partition(b"\n\n")
        if b"ENCRYPTED" in head:
            return b""
    try:
        return _decoded(body)
    except ValueError as error:
        raise Unreadable("malformed", f"a PEM block is not valid base64: {_printable(label)}", str(error)) from error


def _block_for_go(lines: list[bytes], end: bytes) -> Block | None:
    """A block of these lines, BEGIN first; None where Go skips it."""
    first = lines[0]
    if first.rfind(_BEGIN) != 0 or not first.endswith(_DASHES):
        return None
    label = first[len(_BEGIN) : -len(_DASHES)]
    if end != _END + label + _DASHES:
        return None
    headers = list(itertools.takewhile(lambda line: b":" in line, lines[1:]))
    body = lines[1 + len(headers) :]
    if headers and not body:
        return None
    if b"ENCRYPTED" in b"".join(headers):
        return _printable(label), b""
    try:
        return _printable(label), _decoded(b"".join(body))
    except ValueError:
        return None


def _decoded(text: bytes) -> bytes:
    try:
        return base64.b64decode(b"".join(text.split()), validate=True)
    except binascii.Error as error:
        raise ValueError(str(error)) from error


def _printable(label: bytes) -> str:
    return _NOT_PRINTABLE.sub("?", label.decode("latin-1"))[:80]
