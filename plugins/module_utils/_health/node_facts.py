# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Observes one node: reads /proc, /sys and a few files, and runs as little as possible.

A section that cannot be read is None, with the reason in `notes`; nothing here raises.
"""

from __future__ import annotations

import ctypes
import os
import platform
import socket
import time
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from importlib import metadata
from pathlib import Path
from typing import TYPE_CHECKING, Any, Callable

from .._core import files, interpreter, paths, selinux, session_proxy, side_by_side
from .._core.errors import KubeopsError
from .._core.runner import Runner
from .._host import cloud_init, nvidia, parse, reboot
from .._host.firewall import detect
from .._host.kernel import probe as kernel
from .._host.kernel.swap import fstab_swaps
from .._host.runtime import ownership
from .._host.runtime.model import RUNTIMES
from .._host.systemd import hold
from .._host.systemd.probe import read_units
from .._kubeadm import graceful_shutdown, installation, pod_limits
from .._kubeadm.probe import probe_kubernetes
from .._network.load_balancer import kind

if TYPE_CHECKING:
    from .._core import node_model

SCHEMA = 1
THREADS = 8
COMMAND_TIMEOUT = 10.0
VERSION_TIMEOUT = 60.0  # several large binaries start at once, also on a busy node
DNF_TIMEOUT = 60.0
SOCKET_TIMEOUT = 1.0
TIME_ERROR = 5  # adjtimex(2): the clock is not synchronised

MODULES = ("overlay", "br_netfilter", "ip_vs", "ip_vs_rr", "ip_vs_wrr", "ip_vs_sh", "nf_conntrack", "vxlan", "ipip")
SYSCTLS = (
    "net.ipv4.ip_forward",
    "net.ipv6.conf.all.forwarding",
    "net.bridge.bridge-nf-call-iptables",
    "net.bridge.bridge-nf-call-ip6tables",
    "net.ipv4.ip_nonlocal_bind",
    "vm.overcommit_memory",
    "kernel.panic",
    "kernel.panic_on_oops",
    "fs.inotify.max_user_instances",
    "fs.inotify.max_user_watches",
)
DISKS = ("/", paths.KUBELET, "/var/lib/containerd", paths.ETCD_DATA, "/var/log")
TIME_SERVICES = ("chrony", "chronyd", "systemd-timesyncd", "ntpd", "ntpsec")
SERVICES = ("kubelet", "containerd", "crio", "docker", "haproxy", "keepalived", "NetworkManager", *TIME_SERVICES)
VERSION_OPTIONS: Mapping[str, tuple[str, ...]] = {
    "kubeadm": ("version", "-o", "short"),
    "kubelet": ("--version",),
    "kubectl": ("version", "--client"),
    "crictl": ("--version",),
    "containerd": ("--version",),
    "runc": ("--version",),
    "crun": ("--version",),
    "crio": ("--version",),
    "dockerd": ("--version",),
    "cri-dockerd": ("--version",),
    "haproxy": ("-v",),
    "keepalived": ("--version",),
    "etcd": ("--version",),
    "iptables": ("--version",),
}

Section = Callable[[Runner], Any]


def probe_node(
    runner: Runner, wanted: Sequence[str] = ("all",), disks: Sequence[str] = (), programs: Sequence[str] = ()
) -> dict[str, Any]:
    """Return the node's facts: schema, notes ({section: reason}) and every wanted section of SECTIONS.

    disks are paths to check besides DISKS. programs: paths of more binaries of extra runtimes.
    """
    sections = {**SECTIONS, "disk": lambda _runner: _disk((*DISKS, *disks))}
    parts = {name: partial(sections[name], runner) for name in SECTIONS if "all" in wanted or name in wanted}
    facts, notes = side_by_side.read(parts, THREADS)
    _relate(facts)
    if facts.get("runtime"):
        facts["runtime"]["programs"] = ownership.programs(facts["runtime"]["name"], programs)
    return {"schema": SCHEMA, **facts, "notes": notes}


def _python(runner: Runner) -> node_model.Python:
    """The Python that modules run in."""
    try:
        cryptography: str | None = metadata.version("cryptography")
    except metadata.PackageNotFoundError:
        cryptography = None
    return {"version": platform.python_version(), "cryptography": cryptography, "other": interpreter.other()}


def _automation(runner: Runner) -> node_model.Automation:
    """Programs that change the machine by themselves."""
    kubelet = files.read_text(paths.KUBELET_CONFIG) or ""
    return {
        "needrestart": Path(reboot.NEEDRESTART_DROP_INS).is_dir(),
        "hosts_template": cloud_init.hosts_template(),
        "graceful_shutdown": graceful_shutdown.in_file(kubelet),
        "pod_limits": pod_limits.in_file(kubelet),
        "serving_certificates": "serverTLSBootstrap: true" in kubelet.splitlines(),
        "encryption_keys": Path(paths.ENCRYPTION).exists(),
        "logind": Path(paths.LOGIND).exists(),
    }


def _proxy(runner: Runner) -> node_model.Proxy:
    """Without the URLs, which may contain passwords. Go prefers NO_PROXY to no_proxy."""
    return {
        "session": sorted(session_proxy.names()),
        "inherited": sorted(session_proxy.inherited()),
        "no_proxy": next(filter(None, map(os.environ.get, session_proxy.NO_PROXY)), ""),
    }


def _resolver(runner: Runner) -> Mapping[str, Any]:
    """Other nodes do not compile its code."""
    signs = (paths.KUBESPRAY_KUBELET_FLAGS, paths.KUBESPRAY_KEPT, "/sys/class/net/nodelocaldns")
    if not any(Path(path).exists() for path in signs):
        return {}
    from . import nameservers  # noqa: PLC0415

    return nameservers.observe()


def _text(path: str) -> str:
    """The file's text; empty where it does not exist."""
    return files.read_text(path) or ""


def _line(path: str) -> str | None:
    return _text(path).strip() or None


def _hostname(runner: Runner) -> str:
    return os.uname().nodename


def _container(runner: Runner) -> str | None:
    """What systemd says it runs in (systemd-nspawn, lxc, docker), or None on a machine."""
    return _line("/run/systemd/container")


def _os(runner: Runner) -> node_model.System:
    return parse.os_release(_text("/etc/os-release") or _text("/usr/lib/os-release"))


def _time(runner: Runner) -> node_model.Time:
    """The time service is filled in from `services`."""
    return {"unix": time.time(), "synchronized": _synchronized(), "service": None}


def _synchronized() -> bool:
    """adjtimex(2) with modes 0 only reads; the buffer is larger than struct timex on every platform."""
    buffer = ctypes.create_string_buffer(512)
    state = ctypes.CDLL(None, use_errno=True).adjtimex(buffer)
    if state == -1:
        raise OSError(ctypes.get_errno(), "adjtimex")
    return bool(state != TIME_ERROR)


def _cgroup(runner: Runner) -> node_model.Cgroup:
    """Version 1 includes the hybrid layout: the kubelet takes controllers from v1 there."""
    if not Path("/sys/fs/cgroup").is_dir():
        raise FileNotFoundError("/sys/fs/cgroup is not mounted")
    unified = files.read_text("/sys/fs/cgroup/cgroup.controllers")
    if unified is None:
        return {"version": 1, "controllers": parse.cgroup1_controllers(_text("/proc/cgroups"))}
    return {"version": 2, "controllers": unified.split()}


def _migration(runner: Runner) -> node_model.Migration:
    return {"record": _text(paths.MIGRATION), "pending": _text(paths.MIGRATION_PENDING).split()}


def _swap(runner: Runner) -> node_model.Swap:
    seen = kernel.read_swap()
    return {"active": list(seen.active), "fstab": list(fstab_swaps(seen.fstab)), "units": list(seen.at_boot)}


def _kernel_modules(runner: Runner) -> list[str]:
    present = parse.loaded_modules(_text("/proc/modules"))
    present |= parse.module_names(_text(f"/lib/modules/{os.uname().release}/modules.builtin"))
    return [name for name in MODULES if name in present or Path("/sys/module", name).is_dir()]


def _sysctls(runner: Runner) -> dict[str, str]:
    values = {name: _line("/proc/sys/" + name.replace(".", "/")) for name in SYSCTLS}
    return {name: value for name, value in values.items() if value is not None}


def _addresses(runner: Runner) -> list[node_model.Address]:
    return parse.addresses(runner.run(["ip", "-json", "address"], timeout=COMMAND_TIMEOUT).stdout)


def _default_route(runner: Runner) -> dict[str, str] | None:
    """IPv4 before IPv6; address is the one the kernel would send from."""
    for text, read, family, target in (
        ("/proc/net/route", parse.default_route, socket.AF_INET, "198.51.100.1"),
        ("/proc/net/ipv6_route", parse.default_route6, socket.AF_INET6, "2001:db8::1"),
    ):
        route = read(_text(text))
        if route is not None:
            return {**route, "address": _source_address(family, target)}
    return None


def _source_address(family: socket.AddressFamily, target: str) -> str:
    """Connecting a UDP socket sends nothing; it only makes the kernel choose."""
    with socket.socket(family, socket.SOCK_DGRAM) as chooser:
        chooser.connect((target, 9))
        return str(chooser.getsockname()[0])


def _listening(runner: Runner) -> list[node_model.Listener]:
    found = [
        entry
        for name, protocol in (("tcp", "tcp"), ("tcp6", "tcp"), ("udp", "udp"), ("udp6", "udp"))
        for entry in parse.sockets(_text(f"/proc/net/{name}"), protocol)
    ]
    owners = _socket_owners({entry["inode"] for entry in found})
    rows: list[node_model.Listener] = [
        {
            "process": owners.get(entry["inode"]),
            "port": entry["port"],
            "protocol": entry["protocol"],
            "address": entry["address"],
        }
        for entry in found
    ]
    return sorted(rows, key=lambda row: (row["port"], row["protocol"], row["address"]))


def _socket_owners(wanted: set[int]) -> dict[int, str]:
    """Process names by socket inode; the walk over /proc ends when all are found."""
    owners: dict[int, str] = {}
    for process in Path("/proc").iterdir():
        if len(owners) == len(wanted):
            break
        if process.name.isdigit():
            owned = wanted.intersection(_socket_inodes(process / "fd"))
            if owned:
                owners.update(dict.fromkeys(owned, _line(f"{process}/comm") or "?"))
    return owners


def _socket_inodes(directory: Path) -> Iterator[int]:
    try:
        for entry in os.scandir(directory):
            target = os.readlink(entry.path)  # noqa: PTH115 - thousands of them: a Path for each costs
            if target.startswith("socket:["):
                yield int(target[8:-1])
    except OSError:
        return  # the process ended, or a descriptor was closed meanwhile


def _disk(places: Sequence[str]) -> dict[str, dict[str, int]]:
    return {path: disk_space(path) for path in places}


def disk_space(path: str) -> dict[str, int]:
    """Of the file system where the path is, or will be."""
    existing = next(parent for parent in (Path(path), *Path(path).parents) if parent.exists())
    stat = os.statvfs(existing)
    unit = stat.f_frsize / 1024 / 1024
    return {"total_mib": int(stat.f_blocks * unit), "free_mib": int(stat.f_bavail * unit)}


def _kernel_modules_offered(runner: Runner) -> bool | None:
    """Whether dnf has the running kernel's extra modules. None if no module is needed, or a repository is unreachable.

    Rocky Linux and AlmaLinux publish only their latest point release.
    """
    needed = [name for name in MODULES if not name.startswith("ip_vs")]
    if not runner.which("dnf") or Path(paths.KUBELET_CONF).exists() or not kernel.unavailable(needed):
        return None
    query = ["dnf", "--quiet", "--setopt=*.skip_if_unavailable=0", "repoquery"]
    try:
        result = runner.run([*query, f"kernel-modules-extra-{platform.release()}"], timeout=DNF_TIMEOUT)
    except KubeopsError:
        return None
    return "kernel-modules-extra" in result.stdout


def _binaries(runner: Runner) -> dict[str, node_model.Binary]:
    """Installed binaries; version is None if the binary does not print it, and error says why one did not run."""
    found = {name: path for name in VERSION_OPTIONS if (path := runner.which(name))}
    with ThreadPoolExecutor(THREADS) as pool:
        return dict(zip(found, pool.map(lambda name: _binary(runner, name, found[name]), found)))


def _binary(runner: Runner, name: str, path: str) -> node_model.Binary:
    try:
        result = runner.run([path, *VERSION_OPTIONS[name]], timeout=VERSION_TIMEOUT, check=False)
    except KubeopsError as error:
        return {"path": path, "version": None, "error": str(error)}
    return {"path": path, "version": parse.program_version(name, result.stdout + result.stderr)}


def _services(runner: Runner) -> dict[str, node_model.Service]:
    units = read_units(runner, SERVICES)
    found: dict[str, node_model.Service] = {
        name: {"loaded": unit.loaded, "active": unit.active, "enabled": unit.enabled} for name, unit in units.items()
    }
    return {**found, "kubelet": {**found["kubelet"], "state": hold.state(units["kubelet"])}}


def _runtime(runner: Runner) -> node_model.Runtime:
    """The runtime that the kubelet is configured for, else the first one found; name is None if there is none."""
    endpoint = parse.runtime_endpoint(_text(paths.KUBELET_CONFIG), _text(paths.KUBELET_FLAGS))
    for name, runtime in RUNTIMES.items():
        path = runtime.socket
        if endpoint in (None, path, f"/var{path}") and (Path(path).exists() or runner.which(runtime.binary)):
            socket_path, managed = endpoint or path, ownership.managed(name)
            live = _answers(socket_path)
            return {
                "name": name,
                "version": None,
                "socket": socket_path,
                "live": live,
                "managed": managed,
                "configured": ownership.configured(),
                "drop_ins": ownership.drop_ins(),
                "cri_drop_ins": ownership.cri_drop_ins(),
                **ownership.base_spec(),
            }
    return {"name": None, "version": None, "socket": endpoint, "live": bool(endpoint) and _answers(str(endpoint))}


def _answers(path: str) -> bool:
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as client:
        client.settimeout(SOCKET_TIMEOUT)
        try:
            client.connect(path)
        except OSError:
            return False
    return True


SECTIONS: Mapping[str, Section] = {
    "root": lambda runner: os.geteuid() == 0,
    "hostname": _hostname,
    "machine_id": lambda runner: _line("/etc/machine-id"),
    "product_uuid": lambda runner: _line("/sys/class/dmi/id/product_uuid"),
    "boot_id": lambda runner: _line("/proc/sys/kernel/random/boot_id"),
    "container": _container,
    "arch": lambda runner: parse.architecture(os.uname().machine),
    "os": _os,
    "kernel": lambda runner: os.uname().release,
    "cpu_count": lambda runner: len(os.sched_getaffinity(0)),
    "memory_mib": lambda runner: parse.memory_mib(_text("/proc/meminfo")),
    "time": _time,
    "cgroup": _cgroup,
    "python": _python,
    "automation": _automation,
    "proxy": _proxy,
    "selinux": lambda runner: selinux.enforcing() is not None,
    "has_backups": lambda _runner: Path(paths.BACKUPS).exists(),
    "resolver": _resolver,
    "migration": _migration,
    "swap": _swap,
    "kernel_modules": _kernel_modules,
    "missing_kernel_modules": lambda runner: kernel.unavailable(MODULES),
    "kernel_modules_offered": _kernel_modules_offered,
    "firewalls": detect.enabled,
    "load_balancer": lambda _runner: kind.of_host(),
    "sysctls": _sysctls,
    "addresses": _addresses,
    "default_route": _default_route,
    "listening": _listening,
    "disk": lambda runner: _disk(DISKS),
    "binaries": _binaries,
    "runtime": _runtime,
    "nvidia": lambda _runner: nvidia.observe(),
    "services": _services,
    "installation": installation.observe,
    "kubernetes": probe_kubernetes,
}


def _relate(facts: dict[str, Any]) -> None:
    """Fill in values that come from another section."""
    services, binaries = facts.get("services") or {}, facts.get("binaries") or {}
    if facts.get("time"):
        active = [name for name in TIME_SERVICES if services.get(name, {}).get("active")]
        facts["time"]["service"] = active[0] if active else None
    if facts.get("runtime"):
        runtime = RUNTIMES.get(facts["runtime"]["name"])
        facts["runtime"]["version"] = binaries.get(runtime.binary, {}).get("version") if runtime else None
