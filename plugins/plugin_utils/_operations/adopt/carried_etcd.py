# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The variables for Kubespray's etcd settings (pure)."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any
from urllib.parse import urlsplit

from ....module_utils._core import paths
from ....module_utils._core.errors import Refusal
from ....module_utils._core.mappings import Leaves, leaves, merge, nested, without
from ....module_utils._version.version import numbers
from ..._inventory.etcd_pin import etcd_pin
from ..._inventory.live_settings import ETCD_FLAGS, EXTRA
from .carried_model import Seen, agreed

ETCD_VARIABLES = ("etcd_version", "etcd_data_dir", "etcd_settings")

METRICS = "listen-metrics-urls"
# kubeadm puts these into etcd's certificates itself.
LOCAL_NAMES = ("localhost", "127.0.0.1", "::1")
# kubeadm derives these from the node (getEtcdCommand in cmd/kubeadm/app/phases/etcd/local.go).
ETCD_OF_NODE = (
    "name", "advertise-client-urls", "initial-advertise-peer-urls", "listen-client-urls", "listen-peer-urls",
    "initial-cluster", "initial-cluster-state", "initial-cluster-token", "trusted-ca-file", "cert-file", "key-file",
    "peer-trusted-ca-file", "peer-cert-file", "peer-key-file",
)  # fmt: skip
# Of etcd, kubeadm or Kubespray. Later etcd versions refuse to start with some of these flags.
ETCD_DEFAULTS = {
    "client-cert-auth": "true", "peer-client-cert-auth": "true", "proxy": "off", "metrics": "basic",
    "log-level": "info", "max-snapshots": "5", "max-wals": "5", "max-request-bytes": "1572864",
    "quota-backend-bytes": "2147483648", "experimental-initial-corrupt-check": "true", "enable-v2": "true",
    "experimental-watch-progress-notify-interval": "5s",
}  # fmt: skip


def variables(seen: Seen) -> dict[str, Any]:
    """For members that become static pods. Raises Refusal."""
    members = seen.part("etcd")
    if not members:
        return _etcd_image(seen)
    by_host = {host: _etcd_flags(seen, member["flags"]) for host, member in members.items()}
    flags = nested(agreed(by_host, seen.value(ETCD_FLAGS), ETCD_FLAGS))
    running = max((member["version"] for member in members.values()), key=numbers)
    names = sorted({name for member in members.values() for name in member["names"]} - {*seen.own_names, *LOCAL_NAMES})
    local = {
        "dataDir": flags.pop("data-dir", "").rstrip("/"),
        "imageTag": etcd_pin(seen.value(EXTRA)) or etcd_tag(running, seen.cluster["etcd_tag"]),
        "serverCertSANs": names,
    }
    local = {key: value for key, value in local.items() if value and value != paths.ETCD_DATA}
    extra = merge({"ClusterConfiguration": {"etcd": {"local": local}}} if local else {}, seen.value(EXTRA))
    return {"kubeops_external_etcd": {}, ETCD_FLAGS: {**flags, **seen.value(ETCD_FLAGS)}, EXTRA: extra}


def _etcd_image(seen: Seen) -> dict[str, Any]:
    """With etcd_deployment_type: kubeadm, the image is etcd's own, whose repository lacks kubeadm's tags."""
    local, found = ("ClusterConfiguration", "etcd", "local"), seen.value(EXTRA)
    if not seen.part("kubelet") or leaves(found).get((*local, "imageRepository")) != "quay.io/coreos":
        return {}
    tag = etcd_tag(".".join(map(str, numbers(etcd_pin(found)))), seen.cluster["etcd_tag"])
    rest = without(found, [(*local, "imageRepository"), (*local, "imageTag")])
    return {EXTRA: merge(rest, nested({(*local, "imageTag"): tag})) if tag else rest}


def metrics(seen: Seen, flags: Mapping[str, str]) -> dict[str, str]:
    """etcd_metrics_port names each node's address, and all members share their flags. Raises Refusal."""
    urls = [urlsplit(url) for url in flags.get(METRICS, "").split(",")]
    ports = {url.port for url in urls if url.scheme == "http" and url.hostname in seen.own_names}
    if not ports or METRICS in seen.value(ETCD_FLAGS):
        return {}
    anywhere = f"http://0.0.0.0:{min(filter(None, ports))}"
    if seen.public:
        raise Refusal(
            "etcd's metrics would also be served at a public address, without authentication",
            f"{METRICS} is {flags[METRICS]}, and all members must have the same value",
            f"set {METRICS} in {ETCD_FLAGS} to {anywhere} if a firewall protects it, or else to http://127.0.0.1:2381",
            rule="take_over.etcd_settings",
        )
    return {METRICS: anywhere}


def _etcd_flags(seen: Seen, flags: Mapping[str, str]) -> Leaves:
    return {
        (name,): value
        for name, value in {**flags, **metrics(seen, flags)}.items()
        if name not in ETCD_OF_NODE and value.lower() != ETCD_DEFAULTS.get(name)
    }


def etcd_tag(running: str, default: str) -> str:
    """The image tag to pin; empty if kubeadm's own is this release or a later patch of it."""
    old, new = numbers(running), numbers(default)
    return "" if new[:2] == old[:2] and new >= old else f"{running}-0"
