# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Files that tell needrestart, systemd and SELinux how to treat the cluster's services. None restarts anything."""

from __future__ import annotations

from pathlib import PurePosixPath
from typing import Any

from ....module_utils._core import paths
from ....module_utils._host.files.model import MARKER
from ....module_utils._host.files.plan import UNTOUCHED
from ....module_utils._host.reboot import NEEDRESTART_DROP_INS
from ..._run.host import Host
from ..._run.step import RoleStep, Steps
from . import kubespray_units, load_balancer, node_shutdown, old_copies

# The policy labels this directory lib_t, but a service leaves systemd's domain init_t only through bin_t
# (unconfined_server_domtrans in fedora-selinux/selinux-policy). semanage is often missing, and a label that is set at
# every start also survives restorecon.
ETCD_LABEL = {
    "path": "/etc/systemd/system/etcd.service.d/20-kubeops-selinux.conf",
    "content": f"# {MARKER}\n[Service]\nExecStartPre=-+/usr/bin/chcon --recursive --type=bin_t /usr/local/lib/etcd\n",
}
KEEPALIVED_RETRY = {
    "path": paths.KEEPALIVED_RETRY,
    # keepalived 2.2.4 exits with status 0 if its interface is missing.
    "content": f"# {MARKER}\n[Service]\nRestart=always\nRestartSec=5\n",
}
KUBELET_UNIT = "kubelet.service"
CNI_CLEANUP = {
    "path": paths.CNI_CLEANUP,
    "content": f"# {MARKER}\n[Service]\n"
    f"ExecStartPre=-/bin/sh -c 'find {paths.CNI_RESULTS} -type f -empty -delete 2>/dev/null || true'\n",
}


def _needrestart(host: Host, name: str, *units: str) -> list[dict[str, str]]:
    """Since Ubuntu 24.04, needrestart restarts services after unattended upgrades. It only lists those of override_rc.

    https://discourse.ubuntu.com/t/needrestart-changes-in-ubuntu-24-04-service-restarts/44671
    """
    lines = "".join(f"$nrconf{{override_rc}}{{qr(^{unit}\\.service$)}} = 0;\n" for unit in units)
    file = {"path": f"{NEEDRESTART_DROP_INS}/kubeops-{name}.conf", "content": f"# {MARKER}\n{lines}"}
    return [file] if (host.node.get("automation") or {}).get("needrestart") else []


def _read_by_systemd(unit: str, *drop_ins: dict[str, str]) -> dict[str, Any]:
    """Reloads systemd if the unit is already installed."""
    return {"name": unit, "state": UNTOUCHED, "optional": True, "when_changed": [file["path"] for file in drop_ins]}


def of_node(host: Host) -> dict[str, Any]:
    """needrestart's own configuration already excludes Docker Engine."""
    files = _needrestart(host, "node", "containerd", "crio", "cri-docker", "kubelet") + node_shutdown.logind_files(host)
    drop_ins = [CNI_CLEANUP, *({"path": path, "content": text} for path, text in kubespray_units.files(host).items())]
    # A new node may have a container runtime, but no kubelet yet.
    runtimes = [(unit, file) for file in drop_ins if (unit := PurePosixPath(file["path"]).parent.stem) != KUBELET_UNIT]
    return {
        "files": [*files, *old_copies.on_worker(host), *drop_ins],
        "services": [_read_by_systemd("kubelet", *drop_ins), *(_read_by_systemd(*runtime) for runtime in runtimes)],
    }


def of_load_balancer(host: Host) -> dict[str, Any] | None:
    """Only where the collection runs haproxy."""
    files = _needrestart(host, "load-balancer", "haproxy", "keepalived")
    services = []
    if host["kubeops_vip"]:
        files.append(KEEPALIVED_RETRY)
        services.append(_read_by_systemd("keepalived", KEEPALIVED_RETRY))
    return {"files": files, "services": services} if files and load_balancer.here(host) else None


def of_etcd(host: Host) -> dict[str, Any] | None:
    """The step etcd_member reloads systemd. A running member gets the label at its next start."""
    files = _needrestart(host, "etcd", "etcd") + ([ETCD_LABEL] if host.node.get("selinux") else [])
    return {"files": files} if files else None


STEPS: Steps = {
    "node_policy": RoleStep("node_prep", "managed_files", of_node),
    "load_balancer_policy": RoleStep("load_balancer", "managed_files", of_load_balancer),
    "etcd_policy": RoleStep("etcd", "managed_files", of_etcd),
}
