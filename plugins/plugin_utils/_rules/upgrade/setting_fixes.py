# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The fix for a removed setting or an edited manifest, which depends on where the setting was made (pure)."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace

from ....module_utils._core.finding import Finding
from ....module_utils._core.paths import MANIFESTS
from ....module_utils._health.upgrade.assemble import Seen
from ....module_utils._kubeadm.own_etcd import keep_data_dir
from ....module_utils._version.floors import FLAGS, GATES, Removed
from ....module_utils._version.model import APISERVER, CONTROLLER_MANAGER, ETCD, KUBEADM, SCHEDULER
from ....module_utils._version.verdict import ALWAYS, Obstacle, Verdict
from ..._inventory import live_settings
from ..._inventory.live_settings import ETCD_FLAGS, EXTRA, FEATURE_GATES, KUBE_PROXY, KUBELET, MANUAL

PLUGINS, KUBEADM_GATES = "removed.admission_plugins", "removed.kubeadm_gates"
# The key of settings.Summary that lists each rule's settings.
LISTED_IN = {FLAGS: "flags", GATES: "gates", PLUGINS: "admission_plugins", KUBEADM_GATES: "gates"}
EXTRA_ARGS = {
    **dict(zip((APISERVER, CONTROLLER_MANAGER, SCHEDULER), (component[1] for component in live_settings.COMPONENTS))),
    ETCD: ETCD_FLAGS,
}
# An unset variable keeps the cluster's value, so deleting the variable changes nothing.
WITHOUT = "set {} to the cluster's value without it ({{}} if nothing is left)"
# gate.drift refuses the upgrade that gives all nodes one version, so these fixes cannot rely on create_cluster.
EDIT = "kubectl -n kube-system edit configmap kubeadm-config"
KEEP_BY_HAND = (
    "the nodes have different versions, so make the change yourself. To keep flags and volumes, add them to the "
    "component's extraArgs and extraVolumes with this command, and to the inventory if it sets these. Other changes "
    f"need a kubeadm patch in kubeops_patches. To discard a change, undo it in the file, one node at a time.\n{EDIT}"
)

# The command line of create_cluster for the running version, with further variables.
Apply = Callable[..., str]


@dataclass(frozen=True)
class Edited(Obstacle):
    """A static pod manifest that differs from what kubeadm generates. data_dir: of an etcd whose data was moved."""

    component: str = ""
    data_dir: str = ""


@dataclass(frozen=True)
class KubeletDrift(Finding):
    """A kubelet configuration that the upgrade would overwrite."""


def with_commands(verdicts: Sequence[Verdict], seen: Seen, apply: Apply, *, mixed: bool = False) -> list[Verdict]:
    """The verdicts, with these fixes. mixed: the nodes have different versions, which create_cluster refuses."""
    findings = [finding for entry in verdicts for finding in entry.findings]
    manual = {finding.component for finding in findings if isinstance(finding, Removed) and _is_manual(finding, seen)}

    def fixed(finding: Finding) -> Finding:
        if isinstance(finding, Removed):
            # Every step regenerates the manifests, so a manual setting must be decided before the first.
            if _is_manual(finding, seen):
                return replace(finding, fix=_manual(finding.component, None if mixed else apply), since=ALWAYS)
            return replace(finding, fix=_removed(finding, seen, apply))
        if isinstance(finding, Edited) and finding.data_dir:
            then = f"Then set etcd.local.dataDir to it:\n{EDIT}" if mixed else f"Then run:\n{apply()}"
            return replace(finding, fix=f"{keep_data_dir(finding.data_dir)}. {then}")
        if isinstance(finding, Edited) and mixed:
            first = f"first solve the removed settings of {finding.component}. If changes are left: "
            return replace(finding, fix=(first if finding.component in manual else "") + KEEP_BY_HAND)
        if isinstance(finding, Edited):
            return replace(finding, fix=_edited(finding.component, finding.component in manual, apply))
        if isinstance(finding, KubeletDrift) and mixed:
            return replace(finding, fix="put the node's settings into kubeops_node_kubelet_config")
        return finding

    return [replace(entry, findings=tuple(map(fixed, entry.findings))) for entry in verdicts]


def _is_configured(found: Removed, seen: Seen) -> bool:
    stored = seen.cluster.get("configured_settings", {}).get(found.component, {})
    return found.name in stored.get(LISTED_IN[found.rule], ())


def _is_manual(found: Removed, seen: Seen) -> bool:
    """A setting that is neither in kubeadm's configuration nor in a diff comes from a kubeadm patch."""
    nodes = [seen.nodes.get(host) for host in found.hosts]
    edited = any(not facts or facts["drift_note"] or found.component in facts["drift"] for facts in nodes)
    return found.component in EXTRA_ARGS and edited and not _is_configured(found, seen)


def _manual(component: str, apply: Apply | None) -> str:
    fix = f"it was added manually to {MANIFESTS}/{component}.yaml. Delete it there, on one node at a time"
    if apply is None:
        return fix
    return (
        f"{fix}. If you need none of the manual changes to any manifest (see the diffs), discard them all:\n"
        f"{apply(**{MANUAL: 'drop'})}"
    )


def _removed(found: Removed, seen: Seen, apply: Apply) -> str:
    if _is_configured(found, seen):
        # With keep, the cluster's flags stay even if the variable is set.
        return f"it is in kubeadm-config: {_variable(found)}, and run:\n{apply(**{MANUAL: 'refuse'})}"
    if found.component in EXTRA_ARGS:
        return f"remove it from the kubeadm patch in kubeops_patches, and run:\n{apply()}"
    if found.rule == FLAGS:
        return (
            "delete it from /etc/default/kubelet, /etc/sysconfig/kubelet or the kubelet unit's drop-ins, and restart "
            "the kubelet. If it is in kubeadm-flags.env, "
            f"{WITHOUT.format('control_plane_kubelet_extra_args or worker_kubelet_extra_args')}, and run:\n{apply()}"
        )
    own = KUBELET if found.component == "kubelet" else KUBE_PROXY
    return f"{WITHOUT.format(FEATURE_GATES)}, remove it from featureGates in {own} if it is there, and run:\n{apply()}"


def _variable(found: Removed) -> str:
    if found.component == KUBEADM:
        return WITHOUT.format(f"ClusterConfiguration.featureGates in {EXTRA}")
    own = EXTRA_ARGS[found.component]
    if found.rule == GATES:
        return f"{WITHOUT.format(FEATURE_GATES)}, remove it from feature-gates in {own} if it is there"
    return WITHOUT.format(own)


def _edited(component: str, has_removed: bool, apply: Apply) -> str:
    keep, drop = (apply(**{MANUAL: choice}) for choice in ("keep", "drop"))
    if has_removed:
        return (
            f"first solve the removed settings of {component}. If manual flags or volumes are left, "
            f"make them cluster settings:\n{keep}"
        )
    return (
        "the first command makes manual flags and volumes cluster settings; other changes need a kubeadm patch in "
        "kubeops_patches before it. The second discards all manual changes instead. If only the indentation or "
        f"quotes differ, undo that in the file.\n{keep}\n{drop}"
    )
