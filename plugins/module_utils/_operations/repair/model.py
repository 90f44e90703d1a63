# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How a node differs from one that works, and what removes the difference (pure)."""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping, Sequence
from dataclasses import asdict, dataclass
from typing import Any

from ..._core import paths
from ..._kube import static_pod

STATIC_PODS = ETCD, API_SERVER, CONTROLLER_MANAGER, SCHEDULER = (
    "etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler",
)  # fmt: skip
BALANCERS = HAPROXY, KEEPALIVED = "haproxy", "keepalived"
RUNTIME, KUBELET, NETWORK = "container runtime", "kubelet", "pod network"
# What only people and playbooks use, such as admin.conf and kubeadm.
TOOLS = "administration"
# Every component, and those of the same node without which it cannot work.
NEEDS: Mapping[str, tuple[str, ...]] = {
    RUNTIME: (),
    KUBELET: (RUNTIME,),
    ETCD: (RUNTIME, KUBELET),
    API_SERVER: (RUNTIME, KUBELET, ETCD),
    CONTROLLER_MANAGER: (RUNTIME, KUBELET, ETCD, API_SERVER),
    SCHEDULER: (RUNTIME, KUBELET, ETCD, API_SERVER),
    HAPROXY: (),
    KEEPALIVED: (),
    NETWORK: (RUNTIME, KUBELET),
    TOOLS: (),
}
# The steps of create_cluster that write each component's files.
STEPS_OF: Mapping[str, tuple[str, ...]] = {
    RUNTIME: ("container_runtime_files",),
    KUBELET: ("kubelet_unit",),
    HAPROXY: ("load_balancer",),
    KEEPALIVED: ("load_balancer",),
    NETWORK: ("bridge", "kernel"),
}
# The components whose files kubeadm writes.
BY_KUBEADM = frozenset((KUBELET, *STATIC_PODS))

COPY = "copy"  # a file that all nodes share, from another node
INSTALL = "install"  # a file of a package or bundle, from a node that has it with the recorded checksum
ISSUE = "issue"  # a certificate or kubeconfig of this node, with the existing CA
GENERATE = "generate"  # a manifest or kubelet file, by kubeadm
APPLY = "apply"  # a step of create_cluster
REMOVE = "remove"
UNSET = "unset"  # a variable that systemd passes to every service
RESTART = "restart"

MISSING, EMPTY, STOPPED = "is missing", "is empty", "is stopped"
# The components that a repair has yet to restart. A reboot restarts them too.
PENDING = f"{paths.RUN}/repair-restarts"


@dataclass(frozen=True)
class Difference:
    """One file, unit or setting.

    Attributes:
        problem: continues a sentence that begins with the path.
        component: a key of NEEDS.
        damaged: it cannot work as it is. Any other difference is a cause only if its component fails.
        source: what the remedy needs: a checksum, kubeadm's phase, or the name of a step or variable.
        lines: the lines that differ, without secrets.
        age: seconds since it was changed; 0 if that is unknown.
        donors: hosts to copy it from.
        obstacle: why it cannot be repaired, and what to do instead.
    """

    path: str
    problem: str
    component: str
    remedy: str
    damaged: bool = True
    source: str = ""
    lines: Sequence[str] = ()
    age: int = 0
    donors: Sequence[str] = ()
    obstacle: str = ""

    def as_dict(self) -> dict[str, Any]:
        """Plain data for results."""
        return {**asdict(self), "lines": list(self.lines), "donors": list(self.donors)}

    @property
    def change(self) -> str:
        """What the repair does."""
        return {
            COPY: f"copy {self.path} from {next(iter(self.donors), 'another node')}",
            INSTALL: f"copy {self.path} from a node that has the same version",
            ISSUE: f"issue {self.path} again with the existing CA",
            GENERATE: f"generate {self.path} again",
            APPLY: f"restore {self.path} from the inventory",
            REMOVE: f"move {self.path} away",
            UNSET: f"unset {self.path}",
            RESTART: f"restart {self.path}",
        }[self.remedy]


def data_directory(manifest: str) -> str:
    """Where etcd's data is on the host, also by a manifest that is no longer YAML.

    kubeadm sorts keys, so a volume's path comes before its name.
    """
    pod, found = static_pod.parse(manifest), re.search(r"path: (\S+)\n(?:\s+type: .*\n)?\s+name: etcd-data", manifest)
    return pod.mounted_data_dir or (found[1] if found else pod.data_dir)


def dependents(components: Collection[str]) -> set[str]:
    """These components, and those that need one of them."""
    return {name for name, needed in NEEDS.items() if any(component in components for component in (name, *needed))}


def lost(content: bytes | str | None) -> str:
    """The problem of a file that has no content; otherwise empty."""
    if content is None:
        return MISSING
    return "" if content.strip() else EMPTY
