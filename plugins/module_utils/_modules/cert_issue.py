# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the cert_issue module."""

from __future__ import annotations

from typing import Any

from .._core import clock, duration, files
from .._core.module_call import Call
from .._core.plan import Plan
from .._pki import argspec, certificate_files, issuance, issue

OPTIONS: dict[str, Any] = {
    "authority": {
        "type": "dict",
        "required": True,
        "options": {
            "host": {"type": "str", "required": True},
            "cert": {"type": "path", "required": True},
            "key": {"type": "path", "required": True, "no_log": False},
            "dest": {"type": "path", "default": ""},
        },
    },
    "certificates": {
        "type": "list",
        "elements": "dict",
        "required": True,
        "options": {
            "cert": {"type": "path", "required": True},
            "key": {"type": "path", "required": True, "no_log": False},
            **argspec.LEAF,
        },
    },
    "valid_for": {"type": "str", "default": "365d"},
    "renew_before": {"type": "str", "default": "30d"},
    "key_type": {"type": "str", "choices": list(issue.KEY_TYPES), "default": "rsa-2048", "no_log": False},
    "owner": {"type": "str", "default": ""},
    "group": {"type": "str", "default": ""},
    "ca_certificate": {"type": "str", "default": ""},
    "plan_only": {"type": "bool", "default": False},
    "signed": {"type": "dict", "default": {}},
}


def run(module: Call) -> dict[str, Any]:
    """Observe and plan, then return CSRs or install the signed certificates."""
    params = module.params
    duration.parse(params["valid_for"], "valid_for")
    wanted = [issuance.Wanted(entry["cert"], entry["key"], argspec.leaf(entry)) for entry in params["certificates"]]
    planned = _plan(params, wanted)
    owner = certificate_files.Owner(params["owner"], params["group"])
    due = {step.target for step in planned.steps if step.action == certificate_files.ISSUE}
    requests: dict[str, str] = {}
    if planned.changed and not (module.check_mode or params["plan_only"]):
        missing = [entry for entry in wanted if entry.cert in due and entry.cert not in params["signed"]]
        requests = {
            entry.cert: certificate_files.request(entry, params["key_type"], owner).decode("ascii") for entry in missing
        }
        if not requests:
            _install(params, wanted, owner)
    dest = params["authority"]["dest"]
    authority = files.sha256(dest) if dest else None
    return {**planned.as_result(), "issued": sorted(due), "requests": requests, "authority": authority or ""}


def _plan(params: dict[str, Any], wanted: list[issuance.Wanted]) -> Plan:
    renew_before = duration.parse(params["renew_before"], "renew_before")
    dest = params["authority"]["dest"]
    ca_certificate = params["ca_certificate"].encode() or (files.read_bytes(dest) if dest else None) or b""
    return certificate_files.plan(wanted, ca_certificate, dest, clock.now(), renew_before)


def _install(params: dict[str, Any], wanted: list[issuance.Wanted], owner: certificate_files.Owner) -> None:
    ca_cert, dest = params["ca_certificate"].encode(), params["authority"]["dest"]
    if dest:
        certificate_files.write_certificate(dest, ca_cert, owner)
    for entry in wanted:
        if entry.cert in params["signed"]:
            certificate_files.install(entry, params["signed"][entry.cert].encode(), ca_cert, owner, clock.now())
