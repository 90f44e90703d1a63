# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists the contexts of kubeconfigs, with the public facts about their credentials."""

from __future__ import annotations

import base64
import json
import os
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from datetime import datetime, timezone
from pathlib import Path
from typing import Any

from ....module_utils._core.errors import KubeopsError
from ....module_utils._pki import load
from ..._rules.fleet.model import KUBECONFIG, Context, Failure, Login, Seen
from .kubectl import Kubectl

Entry = Mapping[str, Any]
THREADS = 8


def listed(kubectl: Kubectl, files: Sequence[str]) -> list[Seen]:
    """A cluster for each context, and for each file that is not usable.

    Each file is read on its own, because the kubeconfigs of kubeadm or k3s all use the same names. An empty name stands
    for the files that kubectl merges by default.
    """
    with ThreadPoolExecutor(THREADS) as pool:
        return [seen for found in pool.map(lambda file: _of_file(kubectl, file), files) for seen in found]


def _of_file(kubectl: Kubectl, file: str) -> list[Seen]:
    try:
        config = kubectl.view([f"--kubeconfig={file}"] if file else [])
    except KubeopsError as error:
        return [Seen(file or "kubeconfig", failure=Failure(KUBECONFIG, error.seen or error.what))]
    clusters, users = _named(config, "cluster"), _named(config, "user")
    found = []
    for name, entry in _named(config, "context").items():
        cluster = clusters.get(entry.get("cluster", ""), {})
        server, server_name, proxy = (cluster.get(key, "") for key in ("server", "tls-server-name", "proxy-url"))
        context = Context(name, file, entry.get("cluster", ""), server, server_name, proxy)
        login = _login(kubectl, context, users.get(entry.get("user", ""), {}))
        # kubectl would fall back to localhost:8080.
        failure = None if context.server else Failure(KUBECONFIG, f"its cluster {context.cluster!r} has no server")
        found.append(Seen(name, replace(context, login=login), failure))
    return found or ([Seen(file, failure=Failure(KUBECONFIG, "it has no context"))] if file else [])


def _named(config: Entry, kind: str) -> dict[str, Entry]:
    return {entry["name"]: entry[kind] or {} for entry in config.get(f"{kind}s") or ()}


def _login(kubectl: Kubectl, context: Context, user: Entry) -> Login:
    try:
        if user.get("client-certificate"):
            # Only kubectl knows the file to which the path is relative.
            [user] = _named(kubectl.view([*context.options, "--minify", "--flatten"]), "user").values()
        if data := user.get("client-certificate-data"):
            return Login("certificate", load.certificates(base64.b64decode(data))[0])
    except KubeopsError as error:
        return Login("certificate", unread=str(error))
    if user.get("token") or user.get("tokenFile"):
        return Login("token", valid=token_period(user.get("token", "")))
    return Login("plugin" if user.get("exec") or user.get("auth-provider") else "other")


def token_period(token: str) -> tuple[datetime, datetime] | None:
    """When a JSON Web Token (RFC 7519) was issued and expires; None for any other token (pure)."""
    try:
        claims = json.loads(base64.urlsafe_b64decode(token.split(".")[1] + "=="))
        start, end = (datetime.fromtimestamp(at, timezone.utc) for at in (claims.get("iat", 0), claims["exp"]))
    except (ValueError, LookupError, TypeError, AttributeError, OverflowError, OSError):
        return None
    return start, end


def hidden(kubectl: Kubectl, merged: Sequence[Seen]) -> Iterator[str]:
    """Name the files in KUBECONFIG that are missing, and the servers that were lost because names occur twice."""
    files = list(dict.fromkeys(filter(None, os.environ.get("KUBECONFIG", "").split(os.pathsep))))
    present = [file for file in files if Path(file).is_file()]
    yield from (f"{file} in KUBECONFIG does not exist" for file in files if file not in present)
    servers = {seen.context.server for seen in merged if seen.context}
    # Reading each file again takes time. With many files, that is left out if each can have contributed a server.
    if len(present) > 1 and not THREADS < len(present) <= len(servers):
        for context in (seen.context for seen in listed(kubectl, present) if seen.context):
            if context.server and context.server not in servers:
                yield (
                    f"the context {context.name} of {context.file} was not checked, because an earlier file in "
                    "KUBECONFIG uses the same names. Fix: list the files in check_fleet_kubeconfigs"
                )
