# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Recognizes the objects that Argo CD manages (pure)."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from .._core.errors import Refusal
from .._core.finding import some
from . import api_object

# AnnotationKeyAppInstance and ArgoCDSSAManager in Argo CD's common/common.go. Client-side syncs use that manager too.
TRACKING, MANAGER = "argocd.argoproj.io/tracking-id", "argocd-controller"
SHOWN = 10
# Instead of a repair, which Argo CD's self-healing or its next sync would undo.
REPAIR_IN_GIT = (
    "Argo CD manages it, and would undo a repair. Correct it in Git, and sync its Application. If Argo CD cannot sync "
    "during this outage, also apply the corrected manifest with kubectl. See docs/argo_cd.md"
)


def manages(live: Mapping[str, Any] | None) -> bool:
    """live: an object, or only its metadata, with managedFields.

    A CustomResourceDefinition gets no annotation (Argo CD's reposerver/repository/repository.go), and neither does any
    object with tracking by label. An annotation that was copied from another object does not count
    (isSelfReferencedObj in its controller/state.go).
    """
    if not live:
        return False
    metadata = live["metadata"]
    namespace, __, name = api_object.annotation(live, TRACKING).split(":", 2)[-1].partition("/")
    tracked = name == metadata.get("name") and metadata.get("namespace", namespace) == namespace
    return tracked or any(entry.get("manager") == MANAGER for entry in metadata.get("managedFields") or ())


def refuse(names: Sequence[str]) -> None:
    """Raise Refusal if there are any. names: the objects of Argo CD's that a step would change or delete."""
    if names:
        raise Refusal(
            "Argo CD manages objects that this run would change or delete",
            some(names, SHOWN),
            "delete the add-on's entry from kubeops_extra_addons, and do not set its state to absent. For the pod "
            "network, set kubeops_cni to none. To take objects back from Argo CD, see docs/argo_cd.md",
            rule="apply.argo_cd",
        )
