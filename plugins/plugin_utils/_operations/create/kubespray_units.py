# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""systemd drop-ins that continue Kubespray's kube_reserved, system_reserved and kubelet_systemd_hardening.

The cgroups follow from the kubelet's configuration. The IP address filter has no variable: a take-over keeps it in a
drop-in, which new nodes get from a control plane node. systemd applies a changed list without a restart.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence
from typing import Any

from ....module_utils._core import paths
from ....module_utils._core.mappings import merge
from ....module_utils._host.files.model import MARKER
from ....module_utils._host.files.plan import UNTOUCHED
from ....module_utils._host.runtime.model import RUNTIMES
from ....module_utils._operations.take_over.kubelet import RESERVED_CGROUPS, filters_addresses
from ..._inventory.host_networks import host_networks
from ..._inventory.live_settings import EXTRA, KUBELET
from ..._inventory.model import networks_or_none, parse_endpoint
from ..._inventory.schema import NODE_KUBELET
from ..._run.host import Host, unique
from ..._run.inputs import PerHost
from . import firewall

CGROUPS = "/etc/systemd/system/{unit}.service.d/20-kubeops-cgroups.conf"
# The kubelet looks for a reserved cgroup in each of these hierarchies of cgroup v1, and systemd creates only some.
CONTROLLERS = ("cpu", "cpuacct", "cpuset", "hugetlb", "memory", "pids", "systemd")
_PATH, _SLICE = re.compile(r"(/[\w.-]+)+"), re.compile(r"/([\w.]+\.slice)")


def cgroup_files(host: Host) -> dict[str, str]:
    """Contents by path. The kubelet moves itself to kubeletCgroups, but does not move the container runtime."""
    cluster = (host.get(EXTRA) or {}).get("ClusterConfiguration") or {}
    config = merge(host.get(KUBELET) or {}, host.get(NODE_KUBELET) or {})
    cgroups = [str(config[name]) for name in RESERVED_CGROUPS if _PATH.fullmatch(str(config.get(name)))]
    if cluster.get("certificatesDir") != paths.KUBESPRAY_PKI or not cgroups:
        return {}
    directories = " ".join(f"/sys/fs/cgroup/{controller}{cgroup}" for cgroup in cgroups for controller in CONTROLLERS)
    command = f"test -e /sys/fs/cgroup/cgroup.controllers || mkdir -p {directories}"
    units = {"kubelet": f"[Service]\nExecStartPre=-/bin/sh -c '{command}'\n"}
    if reserved := _SLICE.fullmatch(str(config.get("kubeReservedCgroup"))):
        units["kubelet"] += f"[Unit]\nWants={reserved[1]}\nAfter={reserved[1]}\n"
        runtime = RUNTIMES[host.setting("kubeops_container_runtime")]
        units.update(dict.fromkeys(runtime.units, f"[Service]\nSlice={reserved[1]}\n"))
    return {CGROUPS.format(unit=unit): f"# {MARKER}\n{text}" for unit, text in units.items()}


def files(host: Host) -> dict[str, str]:
    """All drop-ins of a node, by path."""
    inherited = "" if host.member else host.live.get("kept_unit") or ""
    kept = {paths.KUBELET_KEPT: inherited} if inherited else {}
    admitting = _addresses_file(addresses(host)) if filters_addresses(inherited or _kept(host)) else {}
    return {**cgroup_files(host), **kept, **admitting}


def restored(host: Host, backed_up: Mapping[str, str | None]) -> dict[str, str | None]:
    """A backup's files for the first node of a rebuild, whose filter must admit the new addresses from the start."""
    if not filters_addresses(backed_up.get(paths.KUBELET_KEPT) or ""):
        return dict(backed_up)
    endpoint = parse_endpoint(str(host["kubeops_endpoint"]))
    if endpoint and host_networks([endpoint[0]]):
        return {**backed_up, **_addresses_file(addresses(host))}
    # A DNS name may have a new address now, which the filter would block.
    return {path: text for path, text in backed_up.items() if path != paths.KUBELET_KEPT}


def addresses(host: Host) -> list[str]:
    """What kubelets must exchange packets with: the cluster's hosts, the API's endpoint, and pods for their probes."""
    endpoints = [host.get("kubeops_endpoint") or "", *(host.get("kubeops_old_endpoints") or ())]
    servers = [parsed[0] for endpoint in endpoints if (parsed := parse_endpoint(str(endpoint)))]
    pods = [str(subnet) for subnet in networks_or_none(str(host.setting("kubeops_pod_subnet")))]
    return sorted({*firewall.sources(host), *host_networks([*servers, str(host.get("kubeops_vip") or "")]), *pods})


def _kept(host: Host) -> str:
    return (host.node.get("installation") or {}).get("kept_unit", "")


def _addresses_file(networks: Sequence[str]) -> dict[str, str]:
    lines = "".join(f"IPAddressAllow={network}\n" for network in networks)
    return {paths.KUBELET_ADDRESSES: f"# {MARKER}\n[Service]\n{lines}"}


def _admitting(networks: Sequence[str]) -> dict[str, Any]:
    return {
        "files": [{"path": path, "content": text} for path, text in _addresses_file(networks).items()],
        "services": [{"name": "kubelet", "state": UNTOUCHED, "optional": True}],
    }


def admit(host: Host) -> dict[str, Any] | None:
    """Admit the inventory's addresses; None if the kubelet has no filter."""
    return _admitting(addresses(host)) if filters_addresses(_kept(host)) else None


def admit_both(host: Host) -> dict[str, Any] | None:
    """Before addresses change: admit the inventory's, and keep the previous ones."""
    previous = (host.node.get("installation") or {}).get("admitted", ())
    return _admitting(sorted(unique(addresses(host), previous))) if filters_addresses(_kept(host)) else None


def admit_joining(host: Host, *, plans: PerHost) -> dict[str, Any] | None:
    """For an existing node in add_nodes, which has not been observed. Only the joining hosts have the plan."""
    admitted = next(filter(None, (plans[name].get("admitted") for name in host.joining or ())), None)
    return _admitting(admitted) if admitted else None
