# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Which nameservers a node and its pods use. Read-only.

The files are those that Kubespray's role kubernetes/preinstall writes with resolvconf_mode: host_resolvconf.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import TYPE_CHECKING, NamedTuple

from .._core import files, paths
from .._core.finding import some
from .._host.runtime import cri, ownership
from .._host.runtime.files import CERTS_DIR, data_directory
from .._kubeadm import kubelet_settings
from .._network.dns.cache import KUBESPRAYS, NAMESPACE

if TYPE_CHECKING:
    from .._core.node_model import Resolver


class Syntax(NamedTuple):
    """line: matches the text before the servers, the servers, and the rest. optional: DHCP's apply without the line."""

    line: str
    separator: str
    optional: bool = False


RESOLV = Syntax(r"^(nameserver[ \t]+)(\S+)(.*\n?)", "\nnameserver ")
RESOLVED = Syntax(r"^([ \t]*DNS[ \t]*=[ \t]*)(.*\S)([ \t]*\n?)", " ", optional=True)
NETWORK_MANAGER = Syntax(r"^(servers[ \t]*=[ \t]*)(.*\S)([ \t]*\n?)", ",")
DHCLIENT = Syntax(r"^([ \t]*supersede domain-name-servers[ \t]+)([^;\n]+)(;.*\n?)", ",", optional=True)
RESOLV_CONF, RESOLVED_UPSTREAMS = "/etc/resolv.conf", "/run/systemd/resolve/resolv.conf"
# The others generate /etc/resolv.conf, so it comes last.
FILES = {
    "/etc/systemd/resolved.conf": RESOLVED,
    "/etc/systemd/resolved.conf.d/kubespray.conf": RESOLVED,
    "/etc/NetworkManager/conf.d/dns.conf": NETWORK_MANAGER,
    "/etc/dhclient.conf": DHCLIENT,
    "/etc/dhcp/dhclient.conf": DHCLIENT,
    RESOLV_CONF: RESOLV,
}
# A reboot also makes the services read their files, and empties this directory.
RELOAD_DUE, OLD_DHCLIENTS = f"{paths.RUN}/resolver-reload", f"{paths.RUN}/resolver-dhclients"
# glibc and the kubelet ignore further nameservers.
MOST_SERVERS = 3
# Where containerd, CRI-O and Docker Engine keep the resolv.conf of a pod.
COPIES = (
    "{root}/io.containerd.grpc.v1.cri/sandboxes/{id}/resolv.conf",
    "/run/containers/storage/overlay-containers/{id}/userdata/resolv.conf",
    "/var/lib/docker/containers/{id}/resolv.conf",
)
UNREADABLE = "unreadable"
SERVICE_SUFFIX = re.compile(r"\.svc(?:\..*|$)")
_CLUSTER_DNS = re.compile(r"^clusterDNS:(.*(?:\n\s*-.*)*)", re.MULTILINE)


def servers(text: str, syntax: Syntax = RESOLV) -> list[str]:
    """The nameservers in a file (pure)."""
    lines = re.findall(syntax.line, text, re.MULTILINE)
    return [server for __, listed, __ in lines for server in re.findall(r"[^\s,]+", listed)]


def without(text: str, syntax: Syntax, address: str, instead: Sequence[str]) -> str:
    """The file with other nameservers, or none, in the place of this one (pure)."""
    others = [server for server in servers(text, syntax) if server != address]
    added = [server for server in instead if server not in others][: max(1, MOST_SERVERS - len(others))]

    def edited(found: re.Match[str]) -> str:
        listed = servers(found[0], syntax)
        if address not in listed:
            return found[0]
        kept = [new for old in listed for new in (added if old == address else [old])]
        return f"{found[1]}{syntax.separator.join(kept)}{found[3]}" if kept else ""

    return re.sub(syntax.line, edited, text, flags=re.MULTILINE)


def host_names(text: str) -> set[str]:
    """The words of a text that may be host names with a dot (pure)."""
    return {word.rstrip(".") for word in re.findall(r"[a-z0-9][a-z0-9.-]*", text) if "." in word.rstrip(".")}


def observe() -> Resolver:
    """The section resolver of the node's facts."""
    pods, cache = dict[str, list[str]](), set[str]()
    for sandbox, used in _pods():
        if sandbox.namespace == NAMESPACE and sandbox.name.startswith(f"{KUBESPRAYS}-"):
            cache.update(used)
            continue
        for server in used:
            pods.setdefault(server, []).append(f"{sandbox.namespace}/{sandbox.name}")
    settings = ["/etc/fstab", *map(str, Path(CERTS_DIR).glob("*/hosts.toml"))]
    lines = (line for path in settings for line in text_of(path).splitlines() if not line.lstrip().startswith("#"))
    dhclients = dhclient_processes()
    return {
        "kubespray": Path(paths.KUBESPRAY_KEPT).is_dir(),
        "effective": effective(),
        "files": {path: found for path in editable() if (found := servers(text_of(path), FILES[path]))},
        "reload_due": Path(RELOAD_DUE).exists(),
        "dhclient": bool(dhclients),
        "old_dhclient": bool(dhclients & {*text_of(OLD_DHCLIENTS).split()}),
        "kubelet": re.findall(r"[\da-f.:]{3,}", "".join(_CLUSTER_DNS.findall(kubelet_settings.config()))),
        "pods": {server: some(sorted(names)) for server, names in pods.items()},
        "cache": sorted(cache),
        # Only names that can belong to a Service, because the files may have passwords.
        "names": sorted(name for name in host_names("\n".join(lines)) if SERVICE_SUFFIX.search(name)),
    }


def text_of(path: str) -> str:
    """Empty if the file does not exist."""
    return files.read_text(path) or ""


def effective() -> list[str]:
    """The nameservers that the node uses now."""
    return list(dict.fromkeys(servers(f"{text_of(RESOLVED_UPSTREAMS)}\n{text_of(RESOLV_CONF)}")))


def editable() -> list[str]:
    """Not a link to a file of systemd-resolved."""
    return [path for path in FILES if Path(path).resolve().parent != Path(RESOLVED_UPSTREAMS).parent]


def _pods() -> Iterator[tuple[cri.Sandbox, list[str]]]:
    """The running pods with their nameservers. A stopped sandbox is replaced, and gets a new resolv.conf."""
    root = data_directory(text_of(ownership.WRITTEN["containerd"]))
    for sandbox in (found for found in cri.local().sandboxes() if found.ready):
        copies = (files.read_text(path.format(root=root, id=sandbox.id)) for path in COPIES)
        text = next((copy for copy in copies if copy is not None), None)
        yield sandbox, [UNREADABLE] if text is None else servers(text)


def dhclient_processes() -> set[str]:
    """Their process IDs. They read their file only at the start, and a restart could drop the node's address."""
    found = set()
    for path in Path("/proc").glob("[0-9]*/comm"):
        with suppress(OSError):  # the process has ended
            found |= {path.parent.name} if path.read_bytes() == b"dhclient\n" else set()
    return found


def is_remote(server: str) -> bool:
    """Whether it is not a stub on the node, which pods cannot use (pure)."""
    return not server.startswith("127.") and server != "::1"
