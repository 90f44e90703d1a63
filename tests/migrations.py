# SPDX-License-Identifier: GPL-3.0-or-later
"""Records of unfinished migrations, for tests of the other playbooks."""

from __future__ import annotations

import json
from typing import Any

from ansible_collections.kubeops.cluster.plugins.module_utils._operations.migration.network_model import Entry

OLD, NEW = "10.244.0.0/16", "10.245.0.0/16"
STARTED = "2027-01-04T20:00:00Z"


def entry(text: str, old: str, new: str, subnet: str = OLD) -> Entry:
    return {
        "text": text,
        "old": {"plugin": old, "subnets": [OLD], "prefixes": [24]},
        "new": {"plugin": new, "subnets": [subnet], "prefixes": [24]},
        "ranges": {"w1": {"old": ["10.244.1.0/24"], "new": ["10.245.1.0/24"]}} if subnet != OLD else {},
        "objects": {},
        "retired_pools": [],
        "added_pools": [],
        "allocate": "",
        "detect_local": "",
    }


OTHER_SUBNET = entry(f"the pod subnet from {OLD} to {NEW}", "bridge", "bridge", NEW)
TO_FLANNEL = entry("the pod network from bridge to flannel", "bridge", "flannel")
TO_CALICO = entry("the pod network from flannel to calico", "flannel", "calico")
TO_CONTAINERD = {"text": "the container runtime from docker to containerd"}


def record(phase: str = "nodes", started: str = STARTED, **kinds: Any) -> str:
    """The content of the file."""
    return json.dumps({"format": 1, "phase": phase, "started": started, "kinds": kinds, "final": {}}, indent=2) + "\n"


def facts(*pending: str, **kinds: Any) -> dict[str, Any]:
    """The section of node_facts."""
    return {"migration": {"record": record(**kinds) if kinds else "", "pending": list(pending)}}
