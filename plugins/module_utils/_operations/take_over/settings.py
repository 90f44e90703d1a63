# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Refuses at the start of a take-over what its last steps would remove from manifests and ConfigMaps."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import Any

from ..._core import files, paths, simple_yaml
from ..._core.plan import refuse
from ..._kube.api import admin, config_map_data
from ..._kubeadm import by_hand, drift, first_change, generate, journal
from .model import Request


def require_kept(request: Request, addons: Sequence[str], manual: by_hand.Manual, *, accepted: bool) -> None:
    """Raise Refusal if the patches lack a manual edit, or the inventory lacks a setting that protects something."""
    # CoreDNS is still Kubespray's, and the kubelet's settings have become variables.
    wanted = generate.control_plane(request.runner, request.documents, [name for name in addons if name != "coredns"])
    with admin() as api:
        config_maps = {name: config_map_data(api, name) for name in wanted.config_maps}
    live = drift.Live(files.read_named(paths.MANIFESTS, generate.MANIFESTS, ".yaml"), config_maps=config_maps)
    planned = drift.plan(replace(wanted, kubelet={}), live)
    pods: dict[str, Any] = {name: simple_yaml.parse(text) for name, text in wanted.manifests.items()}
    unpatched = {
        node: {name: by_hand.added(own[name], [by_hand.settings(pods[name])]) for name in own if name in pods}
        for node, own in manual.items()
    }
    refuse(drift.refuse_losing(planned, unpatched))
    if not journal.is_configured():
        first_change.accounted(planned, accepted=accepted)
