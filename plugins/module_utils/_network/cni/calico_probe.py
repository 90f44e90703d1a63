# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads Calico's objects from the cluster."""

from __future__ import annotations

from typing import Any

from ..._core import clock
from ..._kube.api import ApiClient, object_path
from ..._kube.workload import APPS
from . import calico, calico_kubespray, calico_settings

LIST_SECONDS = 30.0


def live(api: ApiClient, namespace: str) -> calico_settings.Live | None:
    """None if Calico is not installed in this namespace."""
    found = api.get(object_path("daemonsets", calico.NODE, namespace, APPS))
    if not found:
        return None
    config = api.get(object_path("configmaps", calico_settings.CONFIG, namespace)) or {}
    return calico_settings.Live(
        found,
        config.get("data", {}),
        custom(api, "ippools"),
        api.get(object_path("deployments", calico_kubespray.CONTROLLERS, namespace, APPS)),
        bool(api.get(object_path("deployments", "calico-apiserver", "calico-apiserver", APPS))),
    )


def custom(api: ApiClient, resource: str, group: str = calico_settings.API) -> list[dict[str, Any]]:
    """An API server fills its cache at the first request for a custom resource, and returns HTTP 429 meanwhile."""
    return clock.watch(lambda: api.items(f"/apis/{group}/{resource}"), lambda _items: True, LIST_SECONDS)
