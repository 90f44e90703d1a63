# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What a check and a verification say at the end of a run."""

from __future__ import annotations

from collections.abc import Sequence
from typing import TypedDict

from ....module_utils._core.columns import padded
from ....module_utils._core.finding import some
from ....module_utils._version.verdict import OK
from ..._rules.check.document import CheckData
from ..._run.host import Host
from ..._run.inputs import Result
from ..create import cluster


class Closing(TypedDict):
    """shown: the result. findings: the last screen repeats the warnings among them."""

    shown: list[str]
    findings: list[Result]


def checked(_host: Host, *, checks: Sequence[CheckData]) -> Closing:
    """The checks of check_cluster that are not ok, errors first."""
    others = sorted((check for check in checks if check["status"] != OK), key=lambda check: check["status"] != "error")
    lines = [padded([check["status"], f"{check['title']}: {check['summary']}"], [8]) for check in others]
    return {
        "shown": [f"{len(checks) - len(others)} of {len(checks)} checks are ok.", *lines],
        "findings": [finding for check in checks for finding in check["findings"]],
    }


def verified(host: Host, *, pods: bool, awaits_network: bool) -> Closing:
    """What cluster_verify has shown."""
    version = f" of Kubernetes {host['cluster_verify_version']}" if host["cluster_verify_version"] else ""
    nodes = some([name for name in cluster.looked_at(host) if name in host["ansible_play_hosts"]])
    lines = [f"The verification{version} has passed for {nodes}, {'with' if pods else 'without'} test pods."]
    if awaits_network:
        lines.append("The nodes are not Ready until you install a pod network.")
    return {"shown": lines, "findings": []}
