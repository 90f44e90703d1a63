# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Changes of a running Cilium that would interrupt the pod network (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._core.mappings import leaves
from ....module_utils._network.cni.compatibility import cilium_needed
from ....module_utils._version.pins import newest
from ....module_utils._version.version import numbers
from . import cilium_values, release
from .cilium_values import ENDPOINT, VARIABLE, Values
from .release import Release

# These values decide the version that runs, whatever the chart's is.
IMAGE_PINS = tuple(
    (*image, key) for image in (("image",), ("operator", "image")) for key in ("tag", "digest", "override")
)
SHOWN = 10


@dataclass(frozen=True)
class Change:
    """The chart version and the values that the release would get.

    given: the values in the inventory. agents: the image tags of the running agents. kernels: by host.
    force: as cni_force_conflicts. chosen: the inventory names the version.
    """

    version: str
    values: Values = field(repr=False)
    given: Values = field(default_factory=dict, repr=False)
    agents: Sequence[str] = ()
    kernels: Mapping[str, str] = field(default_factory=dict)
    force: bool = False
    chosen: bool = True


def refuse_unsafe(change: Change, live: Release) -> None:
    """Raise Refusal for the first rule that the change breaks."""
    for rule in (_lost_values, _ipam, _undecided, _skew, _old_images, _kernel):
        for refusal in rule(change, live):
            raise refusal


def _lost_values(change: Change, live: Release) -> Iterator[Refusal]:
    """Another endpoint is no loss. An inventory without any values has not been adopted, so it may change nothing."""
    had, decided = leaves(live.values), {*leaves(change.given), *((key,) for key in ENDPOINT if key in change.values)}
    changed = cilium_values.differing(live, change.values)
    lost = [".".join(path) for path in changed if (path in had and path not in decided) or not change.given]
    if lost and release.REVISION not in live.labels and not change.force:
        yield Refusal(
            "Cilium was installed by someone else, and the inventory lacks some of its values",
            f"the run would change {some(lost, SHOWN)}",
            f"run adopt_cluster, and copy {VARIABLE} from its inventory. To remove these values, run with "
            "cni_force_conflicts=true, first with --check --diff. To leave Cilium alone, set kubeops_cni to none",
            rule="network.cilium_unmanaged",
        )


def _ipam(change: Change, live: Release) -> Iterator[Refusal]:
    """See Cilium's Documentation/network/concepts/ipam/index.rst."""
    old, new = (cilium_values.ipam_mode(live, values) for values in (live.values, change.values))
    if old != new and not change.force:
        yield Refusal(
            "Running pods can lose their network if Cilium's IPAM mode changes",
            f"the cluster has {old}, and the inventory has {new}",
            f"remove ipam.mode from {VARIABLE}. If you follow a procedure of Cilium's for this change, run with "
            "cni_force_conflicts=true",
            rule="network.cilium_ipam",
        )


def _undecided(change: Change, live: Release) -> Iterator[Refusal]:
    """The release has the new version from the start of a rollout, so removing version would continue it."""
    behind = [version for version in change.agents if numbers(version) not in ((), numbers(live.version))]
    if behind and not change.chosen:
        yield Refusal(
            f"A change of Cilium's version is unfinished, and {VARIABLE} has no version",
            f"the release has {live.version}, and some agents run {some(behind)}",
            f"set version to {live.version} to continue, or to {behind[0]} to go back",
            rule="network.cilium_skew",
        )


def _skew(change: Change, live: Release) -> Iterator[Refusal]:
    """See Cilium's Documentation/operations/upgrade.rst. After an unfinished rollout, some agents are behind."""
    new = numbers(change.version)[:2]
    for version in (live.version, *change.agents) if change.version != live.version else ():
        old = numbers(version)[:2]
        if old[1:] and new and (old[0] != new[0] or abs(old[1] - new[1]) > 1):
            step = f"{old[0]}.{old[1] + (1 if new > old else -1)}"
            yield Refusal(
                "Cilium can change only by one minor version at a time",
                f"the cluster runs {version}, and the inventory has {change.version}",
                f"set version in {VARIABLE} to {newest('cilium', step) or step} first, and run create_cluster",
                rule="network.cilium_skew",
            )


def _old_images(change: Change, live: Release) -> Iterator[Refusal]:
    old, new = leaves(live.values), leaves(change.values)
    pinned = [".".join(path) for path in IMAGE_PINS if new.get(path) and new[path] == old.get(path)]
    if pinned and numbers(change.version)[:2] != numbers(live.version)[:2]:
        yield Refusal(
            f"The chart of Cilium {change.version} would run the images of {live.version}",
            f"the values still have the same {', '.join(pinned)}",
            f"update them in {VARIABLE}, or remove them",
            rule="network.cilium_images",
        )


def _kernel(change: Change, live: Release) -> Iterator[Refusal]:
    hosts = [host for host, kernel in change.kernels.items() if cilium_needed(change.version, kernel)]
    if hosts and change.version != live.version:
        yield Refusal(
            f"The agent of Cilium {change.version} exits on the kernel of {some(hosts, SHOWN)}",
            f"{hosts[0]} runs {change.kernels[hosts[0]]}",
            f"set version in {VARIABLE} to {cilium_needed(change.version, change.kernels[hosts[0]])}",
            rule="network.cilium_kernel",
        )
