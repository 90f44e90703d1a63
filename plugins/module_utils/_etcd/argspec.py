# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Module options for connecting to etcd, locating its binaries and opening snapshots.

Documented in the fragments etcd, etcd_programs, etcd_retention and etcd_unpacking.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from .._core.runner import Runner
from .access import LOCAL, STACKED
from .gateway import Gateway, loopback_url
from .packing import Packer
from .programs import Source
from .retention import CLASSES

CONNECTION: dict[str, Any] = {
    "endpoints": {"type": "list", "elements": "str", "default": [LOCAL]},
    "ca_file": {"type": "path", "default": STACKED["ca_file"]},
    "cert_file": {"type": "path", "default": STACKED["cert_file"]},
    "key_file": {"type": "path", "default": STACKED["key_file"], "no_log": False},
}

PROGRAMS: dict[str, Any] = {"bin_dir": {"type": "path"}, "image": {"type": "str", "default": ""}}

_RULE = {"type": "dict", "options": {"count": {"type": "int"}, "days": {"type": "float"}}}
RETENTION: dict[str, Any] = {"type": "dict", "default": {}, "options": dict.fromkeys(CLASSES, _RULE)}

UNPACKING: dict[str, Any] = {"decryption_file": {"type": "path", "no_log": False}}


def gateways(params: Mapping[str, Any]) -> list[Gateway]:
    """Return a gateway for every endpoint, in order."""
    urls = [loopback_url() if given == LOCAL else given.rstrip("/") for given in params["endpoints"]]
    return [Gateway(url, params["ca_file"], params["cert_file"], params["key_file"]) for url in urls]


def packer(params: Mapping[str, Any], runner: Runner) -> Packer:
    """Return the Packer that compresses and encrypts snapshots."""
    return Packer(runner, params["encryption_file"] or "")


def unpacker(params: Mapping[str, Any], runner: Runner) -> Packer:
    """Return the Packer that decrypts and decompresses snapshots."""
    return Packer(runner, params["decryption_file"] or "")


def source(params: Mapping[str, Any], runner: Runner) -> Source:
    """Return the source of the etcd binaries."""
    return Source(runner, params["bin_dir"] or "", params["image"])
