# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether replacing a pod loses data, and says how its workload accepts that (pure).

The annotations are the cluster autoscaler's, and mean the same: HasSafeToEvictAnnotation and HasBlockingLocalStorage in
cluster-autoscaler/utils/drain/drain.go. Unlike there, and as with kubectl drain, an emptyDir in memory holds data too.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from typing import Any

SAFE_TO_EVICT = "cluster-autoscaler.kubernetes.io/safe-to-evict"
SAFE_VOLUMES = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"
# The agent's /tmp, by its label k8s-app. An annotation would restart the pod network of every existing cluster.
CILIUM_AGENT, CILIUM_TMP = "cilium", "tmp"


def is_safe_to_evict(metadata: Mapping[str, Any]) -> bool:
    """Whether a pod accepts its eviction, with all that it loses."""
    return (metadata.get("annotations") or {}).get(SAFE_TO_EVICT) == "true"


def safe_volumes(metadata: Mapping[str, Any]) -> tuple[str, ...]:
    """Return the volumes whose loss a pod accepts by name. The autoscaler does not strip spaces either."""
    return tuple(filter(None, (metadata.get("annotations") or {}).get(SAFE_VOLUMES, "").split(",")))


def lost_volumes(pod: Mapping[str, Any]) -> tuple[str, ...]:
    """Return the emptyDir volumes whose data goes with this Pod object, unless it accepts their loss."""
    metadata = pod["metadata"]
    if is_safe_to_evict(metadata):
        return ()
    is_cilium = (metadata.get("labels") or {}).get("k8s-app") == CILIUM_AGENT
    accepted = {*safe_volumes(metadata), *([CILIUM_TMP] if is_cilium else [])}
    volumes = pod.get("spec", {}).get("volumes") or ()
    return tuple(volume["name"] for volume in volumes if _holds_data(volume) and volume["name"] not in accepted)


def _holds_data(volume: Mapping[str, Any]) -> bool:
    """An emptyDir of huge pages is only the way to allocate that memory."""
    return "emptyDir" in volume and not volume["emptyDir"].get("medium", "").startswith("HugePages")


def acceptance(namespace: str, pod: str, workload: str, volumes: Sequence[str]) -> str:
    """Say how one workload accepts the loss of these volumes. workload: as Deployment/web; empty for a bare pod.

    The annotation belongs in the pod template, because the next drain may evict the pod's replacement.
    """
    kind, __, name = workload.partition("/")
    kubectl, value = f"kubectl -n {namespace}", ",".join(volumes)
    annotate = f"{kubectl} annotate --overwrite pod {pod} {SAFE_VOLUMES}={value}"
    if kind not in ("Deployment", "DaemonSet", "StatefulSet"):
        later = f", and have {workload} set that annotation on its new pods" if workload else ""
        return f"if the data is disposable, run `{annotate}`{later}"
    body = json.dumps({"spec": {"template": {"metadata": {"annotations": {SAFE_VOLUMES: value}}}}})
    patch = f"{kubectl} patch {kind.lower()} {name} -p '{body}'"
    # With the strategy OnDelete or a partition, the patch does not reach the pod.
    command = f"{annotate} && {patch}" if kind == "StatefulSet" else patch
    return (
        f"if the data is disposable, run `{command}`, which restarts the pods and so deletes the data now. If a chart "
        f"or an operator manages {workload}, set that pod annotation there instead"
    )
