# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""containerd does not start because its stored state is damaged, which a restart does not repair (pure)."""

from __future__ import annotations

import re

from .model import Node
from .remedy import CREATE_CLUSTER, Fix, shell

WHAT = "containerd does not start because its stored state is damaged"
# pkg/cri/server/service.go and restart.go in containerd; the errors and panics of bbolt.
RECORDS = "failed to recover state"
DATABASE = ("invalid database", "checksum error", "freepages: ", "invalid freelist page", "file size too small")
_POD_UID = re.compile(r"failed to reserve \w+ name \S+_([0-9a-f-]{32,36})_\d")
# Each start logs warnings about plugins, so an error long before the newest line is from an earlier start.
START_SECONDS = 15
# With either cgroup driver, for cgroup v2 and v1.
_POD_PROCESSES = 'grep -rhs --include cgroup.procs "^[1-9]" /sys/fs/cgroup/kubepods* /sys/fs/cgroup/pids/kubepods*'
_CONFIG = "/run/containerd-without-cri.toml"
_WITHOUT_CRI = (
    'containerd config dump | sed -e /^imports/d -e "/^disabled_plugins/s/\\[/[\\"io.containerd.grpc.v1.cri\\",/"'
)


def repair(node: Node) -> tuple[str, Fix] | None:
    """The evidence and the fix; None if the state is not known to be damaged."""
    if node.runtime != "containerd":
        return None
    within = (
        min((entry["age"] for entry in (node.observed.get("logs") or {}).get("containerd") or ()), default=0)
        + START_SECONDS
    )
    if line := node.search("containerd", *DATABASE, within=within, about=r"bolt|metadata|^panic|^containerd: "):
        return line, _start_empty()
    if line := node.search("containerd", RECORDS, within=within):
        return line, _delete_records(line)
    return None


def _delete_records(line: str) -> Fix:
    """ctr refuses to delete a container that is running."""
    pod = _POD_UID.search(line)
    selector = f' labels.\\"io.kubernetes.pod.uid\\"=={pod[1]}' if pod else ""
    script = (
        f"systemctl stop containerd && (umask 077; {_WITHOUT_CRI} > {_CONFIG}) && "
        f"systemd-run --collect --unit containerd-without-cri -p Type=notify containerd --config {_CONFIG} && "
        f"ctr -n k8s.io containers list -q{selector} | xargs -r ctr -n k8s.io containers delete; "
        f"systemctl stop containerd-without-cri; rm -f {_CONFIG}; systemctl restart containerd kubelet"
    )
    which = "that pod's" if pod else "all"
    return Fix(
        f"start containerd without its CRI plugin, and delete {which} stopped containers. Images, volumes and running "
        "containers stay, although ctr prints an error for each of these containers",
        shell(script),
        risk="the files inside the stopped containers are lost, and an init container may run again",
    )


def _start_empty() -> Fix:
    """Pods outlive containerd. If they were not stopped, each would run twice on the same volumes."""
    script = (
        'cd "$(containerd config dump | sed -n "s/^root = .\\(.*\\).$/\\1/p")" && '
        "test -d io.containerd.metadata.v1.bolt && systemctl stop kubelet containerd && "
        f"for signal in TERM KILL; do {_POD_PROCESSES} | xargs -r kill -s $signal; sleep 5; done && "
        "mv io.containerd.* $(mktemp -d damaged.XXXXXX) && systemctl start containerd kubelet"
    )
    return Fix(
        "stop the node's pods, and start containerd with an empty state. create_cluster then imports a bundle's images",
        shell(script),
        CREATE_CLUSTER,
        risk="each pod on the node gets 5 s to stop, and its image must be pulled again. Volumes stay. The old "
        "state is kept as damaged.* in containerd's root directory, and uses disk space until you delete it",
    )
