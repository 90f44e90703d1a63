# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads the image and flags from kubeadm's static pod manifests (pure).

kubeadm writes them with sigs.k8s.io/yaml: one list item per line, no anchors, no folding. So they can be read without a
YAML library, which nodes lack.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import PurePosixPath
from typing import Any

from .._core import simple_yaml
from .._core.ip import bracket

_ARGUMENT = re.compile(r"^\s*-\s+(['\"]?)--(?P<name>[A-Za-z0-9-]+)(?:=(?P<value>.*))?\1\s*$")
# A list item and its trailing comment. Quotes protect a # only if they enclose the whole item.
_COMMENTED = re.compile(r"""^(\s*-\s+(?:'(?:[^']|'')*'|"(?:[^"\\]|\\.)*"|--.*?))[ \t]+#.*""")
_IMAGE = re.compile(r"^\s+image:\s*[\"']?(?P<image>[^\s\"']+)", re.MULTILINE)
# kubeadm keeps these default ports. Both serve /healthz without authentication.
LOCAL_PORTS = {"kube-controller-manager": "10257", "kube-scheduler": "10259"}
# The components on every control plane node. Stacked etcd is an additional one.
KUBERNETES = ("kube-apiserver", "kube-controller-manager", "kube-scheduler")
ETCD_METRICS = "http://127.0.0.1:2381"
_LOOPBACK = ("127.0.0.1", "[::1]", "localhost")
# API server flags that new clusters get by default.
RETRY_AFTER, WATCH_GRACE = "shutdown-send-retry-after", "shutdown-watch-termination-grace-period"


@dataclass(frozen=True)
class StaticPod:
    """Image and command line of one control plane component.

    Attributes:
        image: full image reference, empty when the manifest names none.
        arguments: values by flag name without dashes; a flag may stand more than once.
        mounted_data_dir: where etcd's --data-dir is on the host; empty if no volume has it.
    """

    image: str = ""
    arguments: dict[str, list[str]] = field(default_factory=dict)
    mounted_data_dir: str = ""

    @property
    def data_dir(self) -> str:
        """etcd's data directory on the host; empty without the flag. A manual restore often changes only the volume."""
        return self.mounted_data_dir or self.argument("data-dir")

    @property
    def version(self) -> str:
        """Tag of the image, for instance ``v1.36.3``; empty when pinned by digest."""
        return image_tag(self.image)

    def argument(self, name: str, default: str = "") -> str:
        """Return the last value of a flag, which is the one that counts."""
        values = self.arguments.get(name)
        return values[-1] if values else default


def image_tag(image: str) -> str:
    """The tag of an image reference; empty if it has none."""
    return image.partition("@")[0].rpartition("/")[2].partition(":")[2]


def parse(manifest: str) -> StaticPod:
    """Read one manifest."""
    arguments: dict[str, list[str]] = {}
    for line in manifest.splitlines():
        match = _ARGUMENT.match(_COMMENTED.sub(r"\1", line))
        if match:
            arguments.setdefault(match["name"], []).append(match["value"] or "")
    image = _IMAGE.search(manifest)
    data_dir = _on_host(manifest, arguments["data-dir"][-1]) if "data-dir" in arguments else ""
    return StaticPod(image["image"] if image else "", arguments, data_dir)


def _on_host(manifest: str, path: str) -> str:
    """The host's path for one in the container, by the innermost hostPath volume; empty if there is none."""
    try:
        pod: Any = simple_yaml.parse(manifest)
        sources = {
            volume["name"]: volume["hostPath"]["path"] for volume in pod["spec"]["volumes"] if volume.get("hostPath")
        }
        mounts = {
            PurePosixPath(mount["mountPath"]): PurePosixPath(sources[mount["name"]], mount.get("subPath", ""))
            for mount in pod["spec"]["containers"][0]["volumeMounts"]
            if mount["name"] in sources
        }
    except (simple_yaml.NotRead, LookupError, TypeError, AttributeError):
        return ""  # a damaged manifest still has the flag
    target = max(filter(PurePosixPath(path).is_relative_to, mounts), default=None)
    return str(mounts[target] / PurePosixPath(path).relative_to(target)) if target else ""


def uses_local_etcd(apiserver: StaticPod) -> bool:
    """Tell whether the API server speaks to an etcd on its own node."""
    return any(host in apiserver.argument("etcd-servers") for host in _LOOPBACK)


def etcd_urls(etcd: StaticPod, others: Sequence[str]) -> list[str]:
    """Client URLs of this node's member, and of members at other addresses on the same port."""
    own = etcd.argument("advertise-client-urls")
    port = own.rpartition(":")[2]
    return [own, *(f"https://{bracket(address)}:{port}" for address in others)]


def lists_member(etcd: StaticPod, members: Sequence[Mapping[str, Any]]) -> bool:
    """Tell whether this node's member is in etcd's list; one that did not start yet has an address, but no name."""
    name, address = etcd.argument("name"), etcd.argument("initial-advertise-peer-urls")
    return any(member.get("name") == name or address in member.get("peerURLs", []) for member in members)


def local_url(apiserver: StaticPod) -> str:
    """Return the URL of this node's own API server, empty when it names no address."""
    address = apiserver.argument("advertise-address")
    if not address:
        return ""
    return f"https://{bracket(address)}:{apiserver.argument('secure-port', '6443')}"


def health_url(pod: StaticPod, port: str) -> str:
    """Return the local health URL of a component in LOCAL_PORTS, from its flags."""
    address = pod.argument("bind-address", "127.0.0.1")
    local = {"0.0.0.0": "127.0.0.1", "::": "::1"}.get(address, address)
    return f"https://{bracket(local)}:{pod.argument('secure-port', port)}/healthz"


def etcd_health_url(etcd: StaticPod) -> str:
    """Return the health URL of this node's etcd member. It checks quorum, and ignores the NOSPACE alarm."""
    return f"{etcd.argument('listen-metrics-urls', ETCD_METRICS).partition(',')[0]}/health?exclude=NOSPACE"


def is_pod(text: str) -> bool:
    """Whether a manifest is a Pod with containers (pure). One with rare YAML features is not recognised."""
    try:
        found: Any = simple_yaml.parse(text)
        head = (found["apiVersion"], found["kind"]) == ("v1", "Pod") and found["metadata"]["name"]
        return bool(head and found["spec"]["containers"][0]["image"])
    except (simple_yaml.NotRead, LookupError, TypeError):
        return False
