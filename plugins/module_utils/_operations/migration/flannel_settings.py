# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Lists what a flannel has beyond the settings that every pod network of this collection provides (pure).

See Documentation/configuration.md and backends.md of flannel-io/flannel. Like flanneld, this ignores the case of keys.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterator, Mapping
from typing import Any

Object = Mapping[str, Any]

NETWORK, CNI = "net-conf.json", "cni-conf.json"
TYPE, PORT, UNKNOWN = "backend.type", "backend.port", "unknown"
MASQUERADE, CONFIG_PATH = "--ip-masq", "--net-config-path"
INTERFACE = ("--iface", "--iface-regex", "--iface-can-reach", "--public-ip", "--public-ipv6")
# The inventory has the subnets, and the others concern only flanneld itself.
_CARRIED = (
    "network", "ipv6network", "enableipv4", "enableipv6", "enablenftables", "--kube-subnet-mgr", "--healthz-ip",
    "--healthz-port", "--v", "cni.flannel", "cni.portmap", "cni.delegate.hairpinmode", "cni.delegate.isdefaultgateway",
)  # fmt: skip
# wireguard and ipsec encrypt, and extension runs any command.
PLAIN_BACKENDS = ("vxlan", "host-gw", "ipip", "udp", "alloc")
_USUAL = {TYPE: "vxlan", MASQUERADE: "true"}
# Other values may be secret, such as a pre-shared key. Their digest is enough to compare them.
SHOWN = (TYPE, PORT, "backend.vni", "backend.mtu", "backend.directrouting", MASQUERADE, *INTERFACE)


def unusual(daemon_set: Object, data: Mapping[str, str]) -> dict[str, str]:
    """By name. data: that of its ConfigMap. The backend's type is UNKNOWN if flanneld reads another configuration."""
    found = {MASQUERADE: "false", **dict(_flags(daemon_set)), **dict(_chain(_parsed(data.get(CNI, ""))))}
    if found.get(CONFIG_PATH, f"/{NETWORK}").endswith(f"/{NETWORK}"):
        found.update(_flat(_parsed(data.get(NETWORK, ""))))
    found.setdefault(TYPE, UNKNOWN)
    return {
        name: value if name in SHOWN else hashlib.sha256(value.encode()).hexdigest()[:4]
        for name, value in sorted(found.items())
        if name not in _CARRIED and value != _USUAL.get(name)
    }


def listed(settings: Mapping[str, str]) -> str:
    """For messages: a result of unusual, without the values that may be secret."""
    return ", ".join(f"{name}={value}" if name in SHOWN else name for name, value in settings.items())


def _parsed(text: str) -> Object:
    try:
        return dict(json.loads(text))
    except (ValueError, TypeError):
        return {}


def _flat(settings: Object, prefix: str = "") -> Iterator[tuple[str, str]]:
    for key, value in settings.items():
        if isinstance(value, dict):
            yield from _flat(value, f"{prefix}{key.lower()}.")
        else:
            yield prefix + key.lower(), str(value).lower() if isinstance(value, bool) else str(value)


def _chain(config: Object) -> Iterator[tuple[str, str]]:
    for plugin in config.get("plugins") or ():
        yield f"cni.{plugin.get('type')}", json.dumps(plugin, sort_keys=True)
        if plugin.get("type") == "flannel":
            yield from _flat({key: value for key, value in plugin.items() if key != "type"}, "cni.")


def _flags(daemon_set: Object) -> Iterator[tuple[str, str]]:
    """flanneld reads each flag from a variable too, unless it is on the command line."""
    for container in daemon_set["spec"]["template"]["spec"].get("containers", ()):
        words = [*(container.get("command") or ()), *(container.get("args") or ())]
        if "flannel" not in container["name"] + "".join(words[:1]):
            continue
        for entry in container.get("env") or ():
            if entry["name"].startswith("FLANNELD_"):
                name = entry["name"].removeprefix("FLANNELD_").lower().replace("_", "-")
                yield f"--{name}", entry.get("value", f"$({entry['name']})")
        for word, following in zip(words, [*words[1:], "-"]):
            name, equals, value = word.lstrip("-").partition("=")
            if word.startswith("-"):
                yield f"--{name}", value if equals else "true" if following.startswith("-") else following
