# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

from ansible_collections.kubeops.cluster.plugins.module_utils._core import mount_table
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.reset import mounts

# From a node with a pod, a volume of an operator with a space in its name, and a directory that was deleted.
MOUNTINFO = """\
36 35 8:1 / /sys rw,nosuid,nodev,noexec,relatime - sysfs sysfs rw
36 35 8:1 / /var/lib/kubelet rw,relatime - ext4 /dev/vdb rw
36 35 8:1 / /var/lib/kubelet/pods/0c5d/volumes/kubernetes.io~projected/kube-api-access-x2v rw - tmpfs tmpfs rw
36 35 8:1 / /var/lib/kubelet/pods/0c5d/volumes/my\\040data rw,relatime - ext4 /dev/vdc rw
36 35 8:1 / /var/lib/kubelet/pods/0c5d/volumes/my\\040data/inner rw,relatime - ext4 /dev/vdc rw
36 35 8:1 / /var/lib/kubelet-old rw,relatime - ext4 /dev/vdd rw
36 35 8:1 / /run/netns/cni-1\\040//deleted rw - nsfs nsfs rw
"""
VOLUME = "/var/lib/kubelet/pods/0c5d/volumes"


def test_the_newest_is_unmounted_first() -> None:
    found = mounts.points(mount_table.parse(MOUNTINFO))
    assert mounts.below(found, "/var/lib/kubelet") == (
        f"{VOLUME}/my data/inner",
        f"{VOLUME}/my data",
        f"{VOLUME}/kubernetes.io~projected/kube-api-access-x2v",
    )
    assert mounts.at_or_below(found, "/var/lib/kubelet")[-1] == "/var/lib/kubelet"
    assert not mounts.below(found, "/run/netns")


def test_mounts_are_found_behind_a_link() -> None:
    found = ("/", "/data", "/data/kubelet", "/data/kubelet/pods/a", "/data/kubelet-old")
    assert mounts.renamed(found, {"/data/kubelet": "/var/lib/kubelet"}) == (
        "/", "/data", "/var/lib/kubelet", "/var/lib/kubelet/pods/a", "/data/kubelet-old",
    )  # fmt: skip
