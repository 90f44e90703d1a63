# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The upgrade gate for etcd images that cannot restore a snapshot (pure).

The images that Kubernetes built itself have no etcdutl (cluster/images/etcd/Makefile in kubernetes/kubernetes). That
matters only for 3.6, whose etcdctl no longer restores. See _etcd/programs.py for where else the binary may come from.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from ....module_utils._core.finding import WARNING, Finding
from ....module_utils._health.upgrade.assemble import Seen
from ....module_utils._version.model import ETCD, Observation
from ....module_utils._version.upgrade_path import CONTROL_PLANE, Bundled, Hop, UpgradeRequest
from ....module_utils._version.verdict import Obstacle, Verdict, verdict
from ....module_utils._version.version import KubeVersion

RULE = "gate.etcd_restore"
SOURCE = "https://github.com/kubernetes/kubernetes/pull/134426"
# etcd's own images have no build number in their tag.
IMAGE = re.compile(r":3\.6\.[0-4]-\d")
FIRST_WITHOUT, LAST_WITHOUT = KubeVersion.parse("3.6.0"), KubeVersion.parse("3.6.4")
# The releases whose kubeadm installs LAST_WITHOUT (SOURCE).
RELEASES = (KubeVersion.parse("1.34.0"), KubeVersion.parse("1.34.1"))
COPY = "copy etcdutl of etcd 3.6 from https://github.com/etcd-io/etcd/releases to /usr/local/bin on these nodes"


def gate(seen: Seen, observed: Observation, hops: Sequence[Hop], wishes: UpgradeRequest) -> Verdict:
    """Only warnings: a snapshot that cannot be verified stops the upgrade before it changes the cluster."""
    steps = [hop for hop in hops if hop.nodes(CONTROL_PLANE)]
    members = (pod for pod in seen.cluster["components"] if pod["component"] == ETCD)
    images = {pod["node"]: pod["image"] for pod in members if not seen.nodes.get(pod["node"], {}).get("etcdutl")}
    findings = [
        finding
        for node, running in observed.running(ETCD)
        if node.name in images and steps
        for finding in (
            _running(node.name, steps[0], wishes, pinned=observed.etcd_pinned)
            if IMAGE.search(images[node.name])
            else _installed(node.name, running, () if observed.etcd_pinned or not wishes.etcd else steps, wishes)
        )
    ]
    return verdict(RULE, "etcd snapshots can be restored at every step", SOURCE, findings)


def _running(node: str, first: Hop, wishes: UpgradeRequest, *, pinned: bool) -> Iterator[Finding]:
    """A step downloads its images before it takes the snapshot, and a newer etcd image provides the binary."""
    if pinned or _lacks_etcdutl(first.to, wishes):
        message = (
            "the etcd image has no etcdutl, and the first step brings no other: the test restore of its snapshot would "
            "fail, and so would a restore"
        )
        yield Obstacle(RULE, WARNING, message, COPY, (node,))


def _installed(node: str, running: KubeVersion, steps: Sequence[Hop], wishes: UpgradeRequest) -> Iterator[Finding]:
    for hop in steps if running <= LAST_WITHOUT else ():
        if not hop.trial and _lacks_etcdutl(hop.to, wishes):
            message = f"the etcd image of Kubernetes {hop.to} has no etcdutl, so restores and verified backups fail"
            fix = f"use a newer {hop.to.line} release, or {COPY}"
            yield Obstacle(RULE, WARNING, message, fix, (node,), since=hop.to.line)


def _lacks_etcdutl(version: KubeVersion, wishes: UpgradeRequest) -> bool:
    bundled = wishes.bundled.get(version, Bundled()).etcd
    return FIRST_WITHOUT <= bundled <= LAST_WITHOUT if bundled else version in RELEASES
