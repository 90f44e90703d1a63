# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Moves kube-proxy's pods to another proxy mode, before kubeadm changes its configuration for all nodes.

All pods read one ConfigMap whenever their container starts. So the new mode gets a temporary ConfigMap, and the
template selects one of the two for the next pod. The volume of each pod then tells the mode of its node.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from .._core import clock
from .._core.errors import KubeopsError
from .._core.plan import Plan, Step
from .._kube import daemon_set
from .._kube.api import AS_KUBEADM, MERGE_PATCH, ApiClient, object_path
from .._kube.daemon_set import DaemonSet, Object

NAMESPACE, NAME = "kube-system", "kube-proxy"
CONFIG = "config.conf"
TEMPORARY = "kube-proxy-kubeops-"
MODES = ("iptables", "ipvs", "nftables")
# platformApplyDefaults in cmd/kube-proxy/app/server_linux.go
DEFAULT_MODE = "iptables"
_MODE = re.compile(r"""^(?:mode|[ \t]*"mode"):[ \t]*["']?(\w+)""", re.MULTILINE)


@dataclass(frozen=True)
class Observed:
    """kube-proxy in the cluster.

    data: of kubeadm's ConfigMap. mounted: the name of each node's ConfigMap. temporary: existing temporary ConfigMaps.
    """

    daemon_set: Object
    data: Mapping[str, str]
    mounted: Mapping[str, str]
    temporary: Sequence[str] = ()

    @property
    def stored(self) -> str:
        """The mode in kubeadm's ConfigMap."""
        return mode_of(self.data.get(CONFIG, ""))

    @property
    def modes(self) -> dict[str, str]:
        """The mode of each node."""
        return {node: name.partition(TEMPORARY)[2] or self.stored for node, name in self.mounted.items()}

    @property
    def paused(self) -> bool:
        """Whether a change of the mode has suspended rolling updates."""
        return is_paused(self.daemon_set)


def is_paused(item: Object) -> bool:
    """Whether this DaemonSet is in the middle of a change of the mode (pure)."""
    return daemon_set.LAST_NODE in (item["metadata"].get("annotations") or {})


def mode_of(configuration: str) -> str:
    """The mode in a KubeProxyConfiguration, as YAML or indented JSON (pure)."""
    found = _MODE.search(configuration)
    return found[1] if found else DEFAULT_MODE


def observe(api: ApiClient) -> Observed | None:
    """None if the cluster does not have kubeadm's kube-proxy."""
    proxy = DaemonSet(api, NAMESPACE, NAME)
    item, stored = proxy.read(), api.get(_config_map(NAME))
    if not item or not stored or not _volume(item["spec"]["template"]):
        return None
    mounted = {node: _mounted(pod) for node, pod in proxy.pods(item).items()}
    temporary = [name for name in (TEMPORARY + mode for mode in MODES) if api.get(_config_map(name))]
    return Observed(item, stored.get("data", {}), mounted, temporary)


def outdated(seen: Observed, wanted: str) -> list[str]:
    """The nodes that have another mode (pure)."""
    return sorted(node for node, mode in seen.modes.items() if mode != wanted)


def plan(seen: Observed, wanted: str) -> Plan:
    """One step for each node, or one that finishes an interrupted change (pure)."""
    modes = seen.modes
    steps = [
        Step("switch", f"kube-proxy on {node} to {wanted}", f"it runs in {modes[node]} mode; one node at a time")
        for node in outdated(seen, wanted)
    ]
    if not steps and (seen.paused or seen.temporary):
        steps = [Step("finish", "the change of kube-proxy's mode", "an earlier run did not finish it")]
    return Plan(tuple(steps))


def select(api: ApiClient, seen: Observed, mode: str, configuration: str, node: str) -> None:
    """Suspend rolling updates, and give new pods this mode. configuration: empty keeps the mode's current one."""
    name = NAME if mode == seen.stored else TEMPORARY + mode
    if name != NAME and configuration:
        data = {**seen.data, CONFIG: configuration}
        if api.patch(_config_map(name), {"data": data}, MERGE_PATCH) is None:
            api.create(_config_map(""), {"metadata": {"name": name}, "data": data})
    _patch(api, seen, name, daemon_set.ON_DELETE, node)


def finish(api: ApiClient, seen: Observed, seconds: float) -> None:
    """Resume rolling updates, and delete the temporary ConfigMaps when no pod uses them.

    kubeadm has already reset the DaemonSet if it has changed the mode in its ConfigMap.
    """
    if seen.paused:
        _patch(api, seen, NAME, "RollingUpdate", None)
    proxy = DaemonSet(api, NAMESPACE, NAME)

    def users() -> list[str]:
        return sorted(node for node, pod in proxy.pods(seen.daemon_set).items() if _mounted(pod) != NAME)

    deadline = seconds + len(seen.mounted) * 10
    if left := clock.watch(users, lambda found: not found, deadline):
        raise KubeopsError(
            f"kube-proxy still uses a temporary ConfigMap on {', '.join(left)}",
            fix="wait for kubectl -n kube-system rollout status daemonset/kube-proxy, then run again",
        )
    for name in seen.temporary:
        api.delete(_config_map(name))


def _patch(api: ApiClient, seen: Observed, config_map: str, strategy: str, node: str | None) -> None:
    volume = {"name": _volume(seen.daemon_set["spec"]["template"])["name"], "configMap": {"name": config_map}}
    body = {
        "metadata": {"annotations": {daemon_set.LAST_NODE: node}},
        "spec": {"updateStrategy": {"type": strategy}, "template": {"spec": {"volumes": [volume]}}},
    }
    api.patch(DaemonSet(api, NAMESPACE, NAME).path + AS_KUBEADM, body)


def _volume(pod: Object) -> Mapping[str, Any]:
    """The volume of a Pod or pod template that has kube-proxy's configuration."""
    for volume in pod["spec"].get("volumes", ()):
        name = volume.get("configMap", {}).get("name", "")
        if name == NAME or name.startswith(TEMPORARY):
            return dict(volume)
    return {}


def _mounted(pod: Object) -> str:
    return str(_volume(pod).get("configMap", {}).get("name", NAME))


def _config_map(name: str) -> str:
    return object_path("configmaps", name, NAMESPACE)
