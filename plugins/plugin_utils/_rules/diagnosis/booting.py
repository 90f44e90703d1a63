# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether to inspect again: a component that starts, or is slow once, looks like one that fails (pure)."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime, timedelta
from typing import Any

from ....module_utils._core.finding import some
from ....module_utils._operations.repair.model import NEEDS, TOOLS
from . import rank
from .effects import CILIUM_AGENT, DISTORT_FILES
from .model import CERTAIN, COMPONENTS, POSSIBLE, Cause, Evidence
from .rules_pod_test import NOT_TESTED

# A container that starts before what it needs waits 10, 20 and 40 seconds between its first attempts.
START_SECONDS = 120
# If one of these is certain, waiting cannot end the outage.
LASTING = frozenset((
    "api.etcd_space", "api.etcd_split_brain", "api.expired_certificates", "etcd.data", "kubelet.client_link",
    "runtime.state", "start.disk", "start.manifest", *DISTORT_FILES, *(f"{name}.flag" for name in COMPONENTS),
    *(f"files.{name}" for name in NEEDS if name != TOOLS), CILIUM_AGENT,
))  # fmt: skip
# One probe that times out on a busy host is enough for these.
FROM_ONE_PROBE = frozenset((
    "api.etcd_quorum", "api.load_balancer", "kubelet.runtime", "kubelet.stopped", "start.network",
    "unhealthy.control_plane", "unhealthy.etcd", "unhealthy.network", "unhealthy.not_inspected",
    *(f"files.{name}" for name in NEEDS),
))  # fmt: skip


def wait(seen: Evidence, now: datetime, deadline: str) -> dict[str, Any]:
    """waits_until: the deadline, unless the findings are final. shown: why. Another boot does not extend it."""
    if deadline and now >= datetime.fromisoformat(deadline):
        return {}
    uptimes = {node.host: node.observed.get("uptime") for node in seen.reachable if not (node.absent or node.held)}
    young = {host: seconds for host, seconds in uptimes.items() if seconds is not None and seconds < START_SECONDS}
    causes = [cause for cause in rank.ranked(seen) if cause.rule != NOT_TESTED]
    if not causes:
        return {}
    if not young:
        again = not deadline and _may_be_slow(seen, causes)
        shown = [f"Checking again: {causes[0].what}."]
        return {"waits_until": now.isoformat(), "booting": False, "shown": shown} if again else {}
    booted = f"{some(list(young))} booted {min(young.values())} s ago"
    if _is_deadlocked(seen) or any(cause.certainty == CERTAIN and cause.kind in LASTING for cause in causes):
        return {"shown": [f"{booted}, so findings that are not certain may end by themselves."]}
    return {
        "waits_until": deadline or (now + timedelta(seconds=START_SECONDS)).isoformat(),
        "booting": True,
        "shown": [f"Waiting, because {booted}. Now: {causes[0].what}."],
    }


def _is_deadlocked(seen: Evidence) -> bool:
    """Whether a webhook has no pods, and blocks their creation. Pods that exist start again without admission."""
    return any(
        hook["backend"].get("pods") == [] and f"new pods in {hook['service'].partition('/')[0]}" in hook["blocks"]
        for hook in seen.cluster.get("webhooks") or ()
    )


def _may_be_slow(seen: Evidence, causes: Sequence[Cause]) -> bool:
    """Whether nothing but probes says that something is wrong, while the cluster reports every Node as Ready."""
    serves = bool(seen.node_objects) and all(item.get("ready") for item in seen.node_objects.values())
    own = [cause for cause in causes if not rank.is_application(cause)]
    # A difference in files has taken the place of its symptoms.
    behind = rank.symptoms(seen) if any(cause.kind.startswith("files.") for cause in own) else ()
    kinds = {symptom.kind for symptom in behind if symptom.certainty != POSSIBLE and not rank.is_application(symptom)}
    # The test has waited for its pods already.
    return (
        serves
        and bool(own)
        and not seen.pod_test.failed
        and kinds <= FROM_ONE_PROBE
        and all(cause.certainty != CERTAIN and cause.kind in FROM_ONE_PROBE for cause in own)
    )
