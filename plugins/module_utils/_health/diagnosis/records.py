# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The logs, configuration and events of a node, for a person to read: bounded, and without secrets. Read-only."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable
from functools import partial
from pathlib import Path
from typing import Any

from ..._core import paths, side_by_side
from ..._core.runner import Runner
from ..._host.runtime import cri
from ..._kube import api
from . import containers, given_values, redaction
from .node import UNITS

TIMEOUT = 10.0
FILE_BYTES = 128 * 1024
MAX_FILES = 100
JOURNAL = ("journalctl", "--lines", "1000", "--output", "short-iso", "--no-pager", "--quiet", "--all")
CONFIGURATION = (
    f"{paths.MANIFESTS}/*", paths.KUBELET_CONFIG, paths.KUBELET_FLAGS, paths.KUBESPRAY_KUBELET_FLAGS,
    "/etc/default/kubelet", "/etc/sysconfig/kubelet", "/etc/containerd/config.toml", "/etc/containerd/conf.d/*.toml",
    "/etc/containerd/certs.d/*/hosts.toml", "/etc/crio/crio.conf.d/*", "/etc/docker/daemon.json",
    "/etc/cni/net.d/*.conflist", "/etc/haproxy/haproxy.cfg", "/etc/keepalived/keepalived.conf", "/etc/etcd/etcd.env",
    "/etc/etcd.env", "/etc/cni/net.d/*.conf", "/etc/hosts", "/etc/resolv.conf",
    *(f"/etc/systemd/system/{unit}.service{rest}" for unit in UNITS for rest in ("", ".d/*.conf")),
)  # fmt: skip
KUBECONFIGS = (f"{paths.KUBERNETES}/*.conf",)
# Read only to recognize their secrets elsewhere.
CREDENTIALS = (
    *KUBECONFIGS, f"{paths.KUBELET}/config.json", "/root/.docker/config.json", "/etc/crio/kubeops-auth.json",
    paths.ENCRYPTION, "/etc/cni/net.d/*kubeconfig", "/etc/environment",
)  # fmt: skip
COMMANDS = {
    **{f"logs/{unit}.log": (*JOURNAL, "--unit", unit) for unit in UNITS},
    "logs/kernel.log": (*JOURNAL, "--dmesg", "--priority", "warning"),
    "state/services.txt": ("systemctl", "list-units", "--all", "--no-pager", *(f"{unit}.service" for unit in UNITS)),
    "state/files.txt": ("ls", "-lR", "--full-time", paths.KUBERNETES, paths.KUBELET_PKI),
    "state/disks.txt": ("df", "--local", "--human-readable", "--exclude-type=overlay", "--exclude-type=tmpfs"),
    "state/addresses.txt": ("ip", "-brief", "address"),
    "state/routes.txt": ("ip", "route", "show", "table", "all"),
    "state/kernel.txt": ("uname", "-a"),
    "state/ports.txt": ("ss", "-ltunp"),
    "state/iptables.txt": ("iptables-save", "-t", "filter"),
}
# Only names, conditions and messages are kept: the specification of a pod can contain secrets.
TABLES = {
    "cluster/nodes.txt": "/api/v1/nodes?limit=1000",
    "cluster/system-pods.txt": "/api/v1/namespaces/kube-system/pods?limit=1000",
    "cluster/warning-events.txt": "/api/v1/events?limit=1000&fieldSelector=type%3DWarning",
    "cluster/system-events.txt": "/api/v1/namespaces/kube-system/events?limit=500",
}
# Other events of applications can have anything, such as the output and the URL of a probe (pkg/kubelet/prober).
CLUSTER_REASONS = ("FailedScheduling", "FailedCreatePodSandBox", "NetworkNotReady", "FailedAttachVolume", "Evicted")
ROOT = Path("/")
POD_LOGS, GIVEN = "logs/pods", "the arguments and variables of containers, to hide them in logs"
CUT = "[earlier lines are left out]\n"


def collect(runner: Runner, limit: int, findings: str) -> dict[str, Any]:
    """files: texts by name, at most limit bytes in all. hidden: where the findings have secrets of this node."""
    settings, notes = side_by_side.read(
        {f"config/{p.relative_to(ROOT)}": partial(_tail, p) for p in _glob(CONFIGURATION)}
    )
    known = _secrets([text for text in settings.values() if text])
    others, more = side_by_side.read({**_readers(runner), GIVEN: lambda: containers.of_runtime()[1]})
    given: dict[str, set[str]] = others.pop(GIVEN) or {}
    known |= given_values.distinctive(given)
    missing = "".join(f"{name}: {note}\n" for name, note in sorted({**notes, **more}.items()))

    def cleaned(name: str, text: str) -> str:
        hidden = redaction.spans_of_settings(name, text, known) if name in settings else redaction.spans(text, known)
        if name.startswith(POD_LOGS):
            hidden += redaction.spans_of_pod(name, text, given.get(Path(name).parent.name, ()))
        return redaction.without(text, hidden)

    texts = {
        name: cleaned(name, text)
        for name, text in {**settings, **others, "not-collected.txt": missing}.items()
        if text is not None and (text or name in settings)
    }
    return {"files": _within(texts, limit), "hidden": redaction.spans(findings, known)}


def _secrets(settings: list[str]) -> set[str]:
    named = re.findall(r"^EnvironmentFile=-?(/\S+)", "\n".join(settings), re.MULTILINE)
    private = map(_tail, _glob((*CREDENTIALS, *named)))
    return {secret for text in (*settings, *private) for secret in redaction.secrets_in(text)}


def _readers(runner: Runner) -> dict[str, Callable[[], str]]:
    logs = _glob(f"{containers.LOGS}/{namespace}_*/*/*.log" for namespace in containers.NAMESPACES)
    tables = TABLES if _glob([api.API_SERVER_MANIFEST]) else {}
    return {
        **{name: partial(_output, runner, argv) for name, argv in COMMANDS.items()},
        **{"/".join((POD_LOGS, *path.parts[-3:])): partial(_tail, path) for path in logs},
        **{name: partial(_table, path) for name, path in tables.items()},
        "state/containers.txt": _containers,
        "state/kubeconfigs.txt": _servers,
    }


def _glob(patterns: Iterable[str]) -> list[Path]:
    return [path for pattern in patterns for path in sorted(ROOT.glob(pattern[1:])) if path.is_file()][:MAX_FILES]


def _tail(path: Path) -> str:
    with path.open("rb") as file:
        file.seek(max(0, path.stat().st_size - FILE_BYTES - 1))
        return _last_lines(file.read(FILE_BYTES + 1), FILE_BYTES)


def _last_lines(data: bytes, limit: int) -> str:
    """Only complete lines, since a part of one could have a secret without its name."""
    if len(data) <= limit:
        return data.decode(errors="replace")
    return (CUT + data[len(data) - limit + len(CUT) :].partition(b"\n")[2].decode(errors="replace"))[:limit]


def _within(texts: dict[str, str], limit: int) -> dict[str, str]:
    """Small files stay complete, and the large ones share the rest."""
    kept: dict[str, str] = {}
    for name in sorted(texts, key=lambda name: len(texts[name])):
        kept[name] = _last_lines(texts[name].encode(errors="replace"), limit // (len(texts) - len(kept)))
        limit -= len(kept[name].encode())
    return kept


def _output(runner: Runner, argv: tuple[str, ...]) -> str:
    done = runner.run(argv, timeout=TIMEOUT, check=False)
    return _last_lines((done.stdout + done.stderr).encode(errors="replace"), FILE_BYTES)


def _containers() -> str:
    return "".join(
        f"{container.namespace}/{container.pod}/{container.name}\tattempt {container.attempt}\t"
        f"{'running' if container.running else 'not running'}\n"
        for container in cri.local(TIMEOUT).containers()
    )


def _servers() -> str:
    servers = {path.name: re.findall(r'\bserver"?: *"?([^\s"]+)', _tail(path)) for path in _glob(KUBECONFIGS)}
    return "".join(f"{name}\t{' '.join(urls) or 'no server'}\n" for name, urls in servers.items())


def _table(path: str) -> str:
    with api.admin() as client:
        listed = client.within(TIMEOUT).get(path) or {}
    rows = sorted("\t".join(map(str, _row(item))) + "\n" for item in listed.get("items") or ())
    return "".join(rows) + ("[the cluster has more]\n" if listed.get("metadata", {}).get("continue") else "")


def _row(item: dict[str, Any]) -> list[Any]:
    """An event, or the status of a Node or a pod."""
    if about := item.get("involvedObject"):
        name = "/".join(filter(None, map(about.get, ("kind", "namespace", "name"))))
        system = about.get("kind") == "Node" or about.get("namespace") in containers.NAMESPACES
        message = item.get("message") if system or item.get("reason") in CLUSTER_REASONS else redaction.HIDDEN
        return [item.get("lastTimestamp") or item.get("eventTime"), name, item.get("reason"), message]
    status = item.get("status", {})
    detail = status.get("phase") or status.get("nodeInfo", {}).get("kubeletVersion")
    return [
        item["metadata"]["name"],
        detail,
        *(f"{condition['type']}={condition['status']}" for condition in status.get("conditions", ())),
    ]
