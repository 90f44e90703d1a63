# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes the plan's fixes work on nodes with different versions, which unattended package updates leave (pure).

create_cluster and migrate_cluster refuse such a cluster, and patch_nodes a node whose own components differ. An upgrade
within the running minor version ends that.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

from ....module_utils._core.finding import ERROR, Finding
from ....module_utils._health.upgrade.assemble import Seen
from ....module_utils._version.model import APISERVER, KUBEADM, KUBECTL, KUBELET, Node, Observation, component_version
from ....module_utils._version.upgrade_path import UpgradeRequest
from ....module_utils._version.verdict import Verdict
from ....module_utils._version.version import KubeVersion
from ..commands import Commands

# Their errors refuse that upgrade too, so their fixes must work without it.
DRIFT, OBSERVED = "gate.drift", "gate.observed"


@dataclass(frozen=True)
class Common:
    """The version at which fixes run.

    Attributes:
        version: the nodes have it, or get it first.
        refusing: the playbooks that refuse the cluster until then.
        available: it can be installed.
        old_kubectl: a node is left with an older kubectl, because upgrades replace it only with the kubelet.
    """

    version: KubeVersion
    refusing: tuple[str, ...] = ()
    available: bool = True
    old_kubectl: bool = False

    def create_cluster(self, commands: Commands, /, **variables: str) -> str:
        """The command. The inventory may have the target version already, which create_cluster refuses."""
        tools = {"kubernetes_packages_allow_version_change": "true"} if self.old_kubectl else {}
        return commands.playbook("create_cluster", kubeops_version=str(self.version), **tools, **variables)


def common(observed: Observation, seen: Seen, wishes: UpgradeRequest) -> Common:
    """Nothing is downgraded, except a kubeadm that alone differs: create_cluster replaces that itself."""
    server = max(observed.versions(APISERVER), default=wishes.target)
    own = [_versions(node, seen) for node in observed.nodes]
    running = {server}.union(*own)
    kubectls = {candidate for candidate in observed.versions(KUBECTL) if candidate.line <= server.line}
    if running | kubectls == {server}:
        return Common(server)
    newest = max(
        candidate for candidate in (*running, *kubectls, *observed.versions(KUBEADM)) if candidate.line == server.line
    )
    if running == {newest}:
        return Common(newest, old_kubectl=True)
    offered = [candidate for candidate in wishes.available if candidate.line == newest.line and candidate >= newest]
    version = min(offered, default=newest)
    stay = [node for node in observed.nodes if node.components.get(KUBELET) == version]
    return Common(
        version,
        (
            "create_cluster",
            "migrate_cluster",
            *(("patch_nodes",) if any(len(versions) > 1 for versions in own) else ()),
        ),
        available=bool(offered or not wishes.available),
        old_kubectl=any(node.components.get(KUBECTL, version) < version for node in stay),
    )


def _versions(node: Node, seen: Seen) -> set[KubeVersion]:
    """Of the node's API server, its running kubelet, and the installed one."""
    installed = seen.nodes.get(node.name, {}).get("binaries", {}).get(KUBELET)
    running = {version for part, version in node.components.items() if part in (APISERVER, KUBELET)}
    return running | ({component_version(installed)} if installed else set())


def with_upgrade(verdicts: Sequence[Verdict], found: Common, commands: Commands) -> list[Verdict]:
    """The verdicts, with the upgrade before every fix that names a refusing playbook."""
    upgrade = commands.playbook("upgrade_cluster", kubeops_version=str(found.version))
    drift = any(entry.rule == DRIFT and entry.status == ERROR for entry in verdicts)
    before = [
        *([f"solve the errors of {DRIFT}"] if drift else []),
        *([] if found.available else [f"add {found.version} to the bundle or the mirror"]),
        f"upgrade all nodes to {found.version}",
    ]

    def fixed(finding: Finding) -> Finding:
        playbook = next((name for name in found.refusing if name in finding.fix), "")
        if not playbook or finding.rule in (DRIFT, OBSERVED):
            return finding
        text, *lines = (finding.fix[0].upper() + finding.fix[1:]).splitlines()
        why = f"{playbook} refuses nodes with different versions, so before it, {', then '.join(before)}"
        if any(playbook in line for line in lines):
            return replace(finding, fix="\n".join([f"{why} (the first command). {text}", upgrade, *lines]))
        return replace(finding, fix="\n".join([f"{why} (upgrade_cluster). {text}", *lines]))

    return [replace(entry, findings=tuple(map(fixed, entry.findings))) for entry in verdicts]
