# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The result of the module reachability for a Windows server. Only TCP is tested, because UDP proves nothing."""

from __future__ import annotations

import math
from collections.abc import Iterator, Mapping, Sequence
from typing import Any
from urllib.parse import urlsplit

from ....module_utils._host.bundle import windows_network
from ....module_utils._host.runtime import mirrors
from ....module_utils._network import reachability
from ....module_utils._network.cni import windows_manifest
from ..._run.host import Host
from .windows_steps import script

# System.Net.Sockets.SocketError
RESULTS = {
    "Success": reachability.OPEN,
    "ConnectionRefused": reachability.REFUSED,
    "ConnectionReset": reachability.REFUSED,
    "TimedOut": reachability.FILTERED,
}
# Windows reports a refused connection only after it has retransmitted the SYN, which takes about two seconds.
MINIMUM_SECONDS = 5

Entry = dict[str, Any]


def targets(host: Host, options: Mapping[str, Any]) -> dict[str, list[Entry]]:
    """What to test. The module's sources are those of Linux nodes, so they are replaced."""
    peers = [
        {"host": peer["host"], "address": peer["address"], "port": int(port["port"]), "protocol": "tcp"}
        for peer in options.get("peers") or ()
        for port in peer["ports"]
        if port.get("protocol", "tcp") == "tcp"
    ]
    names = [{"name": name} for name in options.get("names") or ()]
    sources = {source["source"]: source for source in map(_source, _sources(host))}
    return {"peers": peers, "names": names, "sources": list(sources.values())}


def script_options(wanted: Mapping[str, Sequence[Entry]], timeout: float) -> dict[str, Any]:
    """Options of win_powershell."""
    sockets = [{"Address": peer["address"], "Port": peer["port"]} for peer in (*wanted["peers"], *wanted["sources"])]
    names = [entry["name"] for entry in wanted["names"]]
    seconds = max(math.ceil(timeout), MINIMUM_SECONDS)
    return script("reachability", {"Targets": sockets, "Names": names, "Seconds": seconds})


def results(wanted: Mapping[str, Sequence[Entry]], found: Mapping[str, Sequence[str]]) -> dict[str, list[Entry]]:
    """The targets with what the script found."""
    outcomes = iter({"result": RESULTS.get(code, reachability.UNREACHABLE), "detail": code} for code in found["codes"])
    resolved = ({"addresses": text.split(",") if text else [], "detail": ""} for text in found["addresses"])
    return {
        "peers": [{**peer, **next(outcomes)} for peer in wanted["peers"]],
        "sources": [{**source, **next(outcomes)} for source in wanted["sources"]],
        "names": [{**name, **addresses} for name, addresses in zip(wanted["names"], resolved)],
    }


def _sources(host: Host) -> Iterator[str]:
    """The proxy, or the download servers and registries. Preflight can run without the role's defaults."""
    if (host.get("windows_worker_source") or host.setting("kubeops_package_source")) != "repository":
        return
    proxy = host.get("kubeops_https_proxy") or host.get("kubeops_http_proxy")
    if proxy:
        yield str(proxy)
        return
    yield from filter(None, (host.get("windows_worker_download_url"), host.get("windows_worker_containerd_url")))
    yield _registry(host, str(host.get("windows_worker_sandbox_image") or host.setting("kubeops_image_repository")))
    if host.setting("kubeops_cni") == "flannel":
        yield windows_network.FLANNEL
        yield _registry(host, windows_manifest.IMAGE)


def _registry(host: Host, image: str) -> str:
    registry, given = image.partition("/")[0], host.get("kubeops_registry_mirrors") or {}
    found = mirrors.mirrors(registry, given.get(registry) or given.get(mirrors.ALL) or [])
    return found[0].url if found else registry


def _source(url: str) -> Entry:
    """Without the password that the URL may contain."""
    parts = urlsplit(url if "://" in url else f"https://{url}")
    port = parts.port or reachability.DEFAULT_PORTS.get(parts.scheme, 443)
    return {"source": f"{parts.scheme}://{parts.netloc.rpartition('@')[2]}", "address": parts.hostname, "port": port}
