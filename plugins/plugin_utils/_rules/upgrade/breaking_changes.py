# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrade gates for the breaking changes of particular releases (pure)."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._core.finding import ERROR, WARNING, Finding, some
from ....module_utils._health.upgrade.assemble import Seen
from ....module_utils._version.model import KUBELET, component_version
from ....module_utils._version.verdict import Verdict, verdict
from ....module_utils._version.version import KubeVersion, Minor

SELINUX = "https://kubernetes.io/blog/2026/04/22/breaking-changes-in-selinux-volume-labeling/"
CHANGELOG = "https://github.com/kubernetes/kubernetes/blob/master/CHANGELOG/CHANGELOG-1.37.md#v1373"
RETIREMENT = "https://kubernetes.io/blog/2025/11/11/ingress-nginx-retirement/"
SELINUX_MOUNT_SINCE = Minor(1, 37)
SUBORDINATE_IDS_CHECKED_SINCE = KubeVersion.parse("1.37.3")
# The kernel does not map this user or group ID.
INVALID_ID = 2**32 - 1


def gates(seen: Seen, target: KubeVersion) -> list[Verdict]:
    """One verdict for each gate."""
    return [
        verdict("gate.selinux_mount", "no volume is shared across SELinux labels", SELINUX, _selinux(seen, target)),
        verdict("gate.subordinate_ids", "the kubelet's subordinate IDs are valid", CHANGELOG, _ids(seen, target)),
        verdict("gate.ingress_nginx", "the retired ingress-nginx is not in use", RETIREMENT, _ingress_nginx(seen)),
    ]


def _selinux(seen: Seen, target: KubeVersion) -> Iterator[Finding]:
    """Pods on different nodes count too, because a drain may move them to the same one."""
    affected = any(
        seen.nodes[node["name"]].get("selinux")
        and "SELinuxMount" not in seen.nodes[node["name"]].get("gates", {}).get(KUBELET, {})
        and component_version(node["version"]).line < SELINUX_MOUNT_SINCE <= target.line
        for node in seen.cluster["nodes"]
        if node["name"] in seen.nodes
    )
    for claim, pods in seen.cluster.get("selinux_conflicts", {}).items() if affected else ():
        message = (
            f"the pods {some(pods)} share the PersistentVolumeClaim {claim} with different SELinux labels or "
            f"privileges; since {SELINUX_MOUNT_SINCE} (SELinuxMount), they cannot run on the same node"
        )
        fix = "set spec.securityContext.seLinuxChangePolicy: Recursive in all of these pods"
        yield Finding("gate.selinux_mount", ERROR, message, fix, ("cluster",))


def _ids(seen: Seen, target: KubeVersion) -> Iterator[Finding]:
    """A warning for older targets, because their later patch releases may get the same check."""
    level = ERROR if target >= SUBORDINATE_IDS_CHECKED_SINCE else WARNING
    for name, facts in seen.nodes.items():
        for path, last in facts.get("subordinate_ids", {}).items():
            if last >= INVALID_ID:
                message = (
                    f"the range of the user kubelet in {path} ends at {last}; since {SUBORDINATE_IDS_CHECKED_SINCE}, "
                    f"the kubelet does not start unless it ends below {INVALID_ID}"
                )
                fix = "drain the node, and reduce the count by a multiple of idsPerPod (65536 by default)"
                yield Finding("gate.subordinate_ids", level, message, fix, (name,))


def _ingress_nginx(seen: Seen) -> Iterator[Finding]:
    for namespace in seen.cluster.get("ingress_nginx", ()):
        message = (
            f"ingress-nginx runs in the namespace {namespace}; it was retired in March 2026, and gets no security "
            "fixes and no support for newer Kubernetes versions"
        )
        fix = "replace it; Traefik can serve its Ingress objects (docs/addon_recipes.md#replace-ingress-nginx)"
        yield Finding("gate.ingress_nginx", WARNING, message, fix, ("cluster",))
