# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists and deletes nftables tables and IP sets through netlink.

kube-proxy and the pod networks bring their own nft and ipset. The node may have neither, and an older nft crashes on
the sets that nft 1.1 creates. See include/uapi/linux/netfilter in the kernel: nfnetlink.h, nf_tables.h, ipset/ip_set.h.
"""

from __future__ import annotations

import os
import socket
import struct
from collections.abc import Iterator

from ..._core.errors import KubeopsError

NETLINK_NETFILTER = 12
REQUEST, ACK, DUMP = 0x1, 0x4, 0x300
ERROR, DONE, BATCH_BEGIN, BATCH_END = 2, 3, 16, 17
NFTABLES, IPSET = 10, 6
GET_TABLE, DELETE_TABLE = NFTABLES << 8 | 1, NFTABLES << 8 | 2
LIST_SETS, DESTROY_SET = IPSET << 8 | 7, IPSET << 8 | 3
TABLE_NAME = 1
SET_PROTOCOL, SET_NAME, SET_FLAGS = 1, 2, 0x4000 | 6
PROTOCOL_VERSION, ONLY_NAMES = b"\x06", struct.pack("!I", 2)
FAMILIES = {"inet": 1, "ip": 2, "arp": 3, "netdev": 5, "bridge": 7, "ip6": 10}
TIMEOUT_SECONDS = 30.0
_HEADER, _ATTRIBUTE = struct.Struct("=IHHII"), struct.Struct("=HH")


def tables() -> tuple[str, ...]:
    """All tables, as "FAMILY NAME"."""
    names = {number: name for name, number in FAMILIES.items()}
    return tuple(f"{names.get(entry[0])} {_text(entry, TABLE_NAME)}" for entry in _list(_message(GET_TABLE, DUMP)))


def delete_table(table: str) -> None:
    """Delete a table, given as "FAMILY NAME", with all that it contains."""
    family, name = table.split()
    delete = _message(DELETE_TABLE, ACK, _attribute(TABLE_NAME, f"{name}\0".encode()), FAMILIES[family])
    begin, end = (_message(kind, 0, resource=NFTABLES) for kind in (BATCH_BEGIN, BATCH_END))
    _change(begin + delete + end, f"the nftables table {table}")


def sets() -> tuple[str, ...]:
    """The names of all IP sets."""
    request = _message(LIST_SETS, DUMP, _attribute(SET_PROTOCOL, PROTOCOL_VERSION) + _attribute(SET_FLAGS, ONLY_NAMES))
    return tuple(_text(entry, SET_NAME) for entry in _list(request))


def delete_set(name: str) -> None:
    """Delete an IP set that no rule refers to."""
    attributes = _attribute(SET_PROTOCOL, PROTOCOL_VERSION) + _attribute(SET_NAME, f"{name}\0".encode())
    _change(_message(DESTROY_SET, ACK, attributes), f"the IP set {name}")


def _list(request: bytes) -> list[bytes]:
    try:
        return list(_exchange(request))
    except OSError:
        return []  # the kernel lacks this subsystem, so it has no such objects


def _change(request: bytes, what: str) -> None:
    try:
        list(_exchange(request))
    except FileNotFoundError:
        return  # already deleted
    except OSError as error:
        fix = "stop the program that uses it, or reboot the machine, then run again"
        raise KubeopsError(f"cannot delete {what}", seen=str(error), fix=fix) from error


def _exchange(request: bytes) -> Iterator[bytes]:
    """The payloads of the responses, up to the acknowledgement or the end of a list."""
    with socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER) as connection:
        connection.settimeout(TIMEOUT_SECONDS)
        connection.send(request)
        while True:
            data = connection.recv(65536)
            while data:
                length, kind = _HEADER.unpack_from(data)[:2]
                payload, data = data[_HEADER.size : length], data[_aligned(length) :]
                if kind in (ERROR, DONE):
                    if code := -struct.unpack_from("=i", payload)[0]:
                        raise OSError(code, os.strerror(code))
                    return
                yield payload


def _message(kind: int, flags: int, attributes: bytes = b"", family: int = 0, resource: int = 0) -> bytes:
    payload = struct.pack("!BBH", family, 0, resource) + attributes
    return _HEADER.pack(_HEADER.size + len(payload), kind, REQUEST | flags, 0, 0) + payload


def _attribute(kind: int, value: bytes) -> bytes:
    length = _ATTRIBUTE.size + len(value)
    return (_ATTRIBUTE.pack(length, kind) + value).ljust(_aligned(length), b"\0")


def _text(payload: bytes, wanted: int) -> str:
    """The value of a string attribute. Attributes follow a header of four bytes."""
    offset = 4
    while offset < len(payload):
        length, kind = _ATTRIBUTE.unpack_from(payload, offset)
        if kind == wanted:
            return payload[offset + _ATTRIBUTE.size : offset + length].rstrip(b"\0").decode(errors="replace")
        offset += _aligned(length)
    return ""


def _aligned(length: int) -> int:
    return (length + 3) // 4 * 4
