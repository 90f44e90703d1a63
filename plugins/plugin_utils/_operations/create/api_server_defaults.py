# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Default API server flags for new clusters."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._kube.static_pod import RETRY_AFTER, WATCH_GRACE
from ....module_utils._kubeadm.state import ABSENT
from ..._run import observed

# RunWithContext in staging/src/k8s.io/apiserver/pkg/server/genericapiserver.go: with the first flag, the server closes
# open connections after 2 s instead of 60 s. With the second, it ends watches before that.
WATCH_GRACE_SECONDS = "5s"


def api_server_defaults(hosts: Sequence[str], hostvars: Mapping[str, Mapping[str, Any]]) -> dict[str, str]:
    """Flags with which an API server ends its watches and stops within seconds, instead of being killed after 30.

    An existing cluster keeps its flags, because a change would restart its API servers.
    """
    nodes = [observed.node(hostvars[host].get("ansible_facts")).get("kubernetes") or {} for host in hosts]
    live = [node.get("made_with", {}).get("shutdown", "") for node in nodes if node and node["state"] != ABSENT]
    # A node that was not checked may belong to a cluster.
    grace = max(live) if live else WATCH_GRACE_SECONDS if all(nodes) else ""
    return {RETRY_AFTER: "true", WATCH_GRACE: grace} if grace else {}
