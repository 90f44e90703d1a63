# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses a manifest that would run beside, or silently replace, the same pod network that someone else installed."""

from __future__ import annotations

from collections.abc import Sequence

from ..._core.errors import Refusal
from ..._kube.api import ApiClient, object_path
from ..._kube.apply.objects import Object, key
from ..._network.cni.installed import BY_DAEMON_SET
from . import flannel, flannel_settings

RULE = "network.unmanaged"
LEAVE = "set kubeops_cni to none, which leaves it as it is"


def require_replaceable(api: ApiClient, items: Sequence[Object], manager: str, *, accepted: bool) -> None:
    """items: the manifest. manager: this collection's field manager. accepted: conflicts are overwritten."""
    agent = next((item for item in items if key(item).kind == "DaemonSet" and key(item).name in BY_DAEMON_SET), None)
    if agent is None:
        return
    plugin, place = BY_DAEMON_SET[key(agent).name], _place(agent)
    listed = api.items(object_path("daemonsets", "", group="apps/v1"))
    running = {_place(item): item for item in listed if BY_DAEMON_SET.get(item["metadata"]["name"]) == plugin}
    if running and place not in running:
        seen = f"the cluster has the DaemonSet {', '.join(running)}, and the manifest has {place}"
        raise Refusal(f"this would install a second {plugin}", seen, LEAVE, rule=RULE)
    if plugin == "flannel" and running and not accepted:
        managers = [entry.get("manager") for entry in running[place]["metadata"].get("managedFields", ())]
        if manager not in managers:
            data: dict[str, str] = next((item["data"] for item in items if key(item).name == flannel.CONFIG), {})
            _require_same(flannel.settings(api, running[place]), flannel_settings.unusual(agent, data))


def _place(item: Object) -> str:
    return f"{item['metadata'].get('namespace', '')}/{item['metadata']['name']}"


def _require_same(live: dict[str, str], wanted: dict[str, str]) -> None:
    """A conflict would name only the whole configuration file, and not what it protects."""
    lost = {name: value for name, value in live.items() if wanted.get(name) != value}
    if lost:
        plain = lost.get(flannel_settings.TYPE, "vxlan") in flannel_settings.PLAIN_BACKENDS
        raise Refusal(
            "the running flannel has settings that the manifest lacks",
            flannel_settings.listed(lost) + ("" if plain else ". Traffic between nodes would no longer be encrypted"),
            f"{LEAVE}, or set cni_manifest to a manifest that has them. To accept the loss, run once with "
            "-e cni_force_conflicts=true",
            rule=RULE,
        )
