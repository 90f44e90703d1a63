# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Whether a watch lasts through the control plane endpoint. Requests can work while it does not. Read-only."""

from __future__ import annotations

import re

from ..._core import clock, files
from ..._core.errors import KubeopsError
from ..._kube.api import ApiClient, object_path
from ..._network.load_balancer.model import HAPROXY_CONFIG, MANAGED
from ..state import uncached

SECONDS = 6
# A quiet watch gets a bookmark once a minute: defaultBookmarkFrequency in k8s.io/apiserver/pkg/storage/cacher.
SHORTEST_TIMEOUT = 60
# The units of haproxy's configuration manual, "Time format".
UNITS = {"us": 1e-6, "ms": 1e-3, "": 1e-3, "s": 1, "m": 60, "h": 3600, "d": 86400}


def cut(api: ApiClient, endpoint: str) -> str | None:
    """How a quiet watch has ended early, twice; empty if it lasts, and None if requests fail too."""
    through = uncached(api).at(f"https://{endpoint}")
    if not (endpoint and through.within(2.0).ready()):
        return None
    return _watch(through) and _watch(through)


def _watch(api: ApiClient) -> str:
    began = clock.monotonic()
    query = f"watch=true&fieldSelector=metadata.name%3Ddefault&timeoutSeconds={SECONDS}"
    try:
        api.within(2 * SECONDS).request(f"{object_path('namespaces', '')}?{query}")
    except KubeopsError as error:
        lasted = clock.monotonic() - began
        return f"a watch of {SECONDS} s has ended after {lasted:.0f} s ({error.seen})" if lasted < SECONDS else ""
    return ""


def short_timeouts() -> list[str]:
    """The lines with which this collection's haproxy cuts quiet connections. The test cannot wait that long."""
    text = files.read_text(HAPROXY_CONFIG) or ""
    sections = re.split(r"^(?=[a-z])", text, flags=re.MULTILINE) if MANAGED in text else ()
    for_api = "".join(section for section in sections if not re.search(r"^\s+mode http\b", section, re.MULTILINE))
    found = re.findall(r"^\s*(timeout\s+(?:client|server|tunnel)\s+(\d+)(us|ms|[smhd]|))(?!\S)", for_api, re.MULTILINE)
    return [line for line, number, unit in found if 0 < int(number) * UNITS[unit] < SHORTEST_TIMEOUT]
