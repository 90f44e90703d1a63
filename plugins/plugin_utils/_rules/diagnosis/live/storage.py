# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A directory that Kubernetes uses is full, read-only, not executable, hidden by a mount, or not mounted (pure)."""

from __future__ import annotations

import shlex
from collections import Counter
from collections.abc import Collection, Iterator

from .....module_utils._core import paths
from .....module_utils._health.diagnosis.disk import is_exhausted, is_full
from .....module_utils._health.diagnosis.live.model import Directory, Mount, Storage
from .....module_utils._health.diagnosis.live.storage import EXECUTED, MIN_FREE_INODES, WRITTEN, is_below
from ..located import START
from ..model import CERTAIN, LIKELY, Cause, Node
from ..remedy import Fix, Step, inspect
from ..rules_disk import make_room
from . import steps
from .scene import Scene

RULE, KIND = "node.mount", "live.storage"
FSTAB, UNMOUNTED = "/etc/fstab", f"{paths.RUN}/unmounted"
SYSTEM_MOUNTS = ("/", "/run", "/tmp", "/usr", "/etc", "/var")
IN_MEMORY = ("tmpfs", "ramfs", "devtmpfs")
RUNTIME_DATA = {"/var/lib/containerd": "containerd", "/var/lib/containers": "crio", "/var/lib/docker": "docker"}
MIN_TMPFS_KIB, MIN_TMPFS_INODES = 256 * 1024, 100_000


def causes(scene: Scene) -> Iterator[Cause]:
    """A mount that does not belong there explains why its directory is full or read-only."""
    counts = Counter(mount for node in scene.nodes for mount in _mounted(node))
    rare = {mount for mount, count in counts.items() if count == 1 and len(scene.nodes) > 1}
    for node in (node for node in scene.nodes if "storage" in node.live):
        storage = node.live["storage"]
        hiding = list(_hiding(scene, node, rare))
        yield from (cause for __, cause in hiding)
        yield from _unmounted(scene, node, storage)
        mounts = {mount["point"]: mount for mount in storage["mounts"]}
        reported = {(point, check) for point, cause in hiding if cause.kind == KIND for check in (_flags, _space)}
        for path, directory in storage["directories"].items():
            if not _is_used(node, path) or not (mount := mounts.get(directory["mount"])):
                continue
            for check in (check for check in (_flags, _space) if (mount["point"], check) not in reported):
                if cause := check(node, path, directory, mount):
                    reported.add((mount["point"], check))
                    yield cause
            if directory["immutable"] and path in WRITTEN:
                fix = steps.fix("remove the attribute", [steps.swap("chattr {1} {0}", path, old="+i", new="-i")])
                line = node.quote(path, "has the attribute i")
                yield Cause(RULE, (node.host,), f"{path} is immutable", (line,), fix, kind=KIND)


def _is_used(node: Node, path: str) -> bool:
    if path.startswith((paths.ETCD_DATA, paths.AUDIT_LOG)):
        return node.control_plane
    return RUNTIME_DATA.get(path, node.runtime) == node.runtime and not path.startswith("/usr/local/")


def _mounted(node: Node) -> Iterator[tuple[str, int]]:
    """Each mount point, with the number of mounts that are there already."""
    points = [mount["point"] for mount in node.live["storage"]["mounts"]] if "storage" in node.live else []
    return ((point, points[:position].count(point)) for position, point in enumerate(points))


def _restart(node: Node, point: str) -> list[Step]:
    """Running services keep what they have opened, and a container keeps its own mounts."""
    runtime = any(
        is_below(directory, point) or is_below(point, directory)
        for directory in (*RUNTIME_DATA, "/run/containerd", "/etc/cni")
    )
    return [Step(f"systemctl restart {' '.join((*(node.runtime_units if runtime else ()), 'kubelet'))}")]


def _in_fstab(point: str, expression: str) -> Step:
    return steps.edit(FSTAB, rf"/^[^#]\S*\s+{steps.literal(point)}\s/{expression}")


def _hiding(scene: Scene, node: Node, rare: Collection[tuple[str, int]]) -> Iterator[tuple[str, Cause]]:
    """Many nodes have disks and bind mounts of their own. Such a mount is not to blame for a file that it lacks.

    rare: the mounts that no other node has.
    """
    storage, fails = node.live["storage"], scene.fails(node, START)
    damaged = [difference["path"] for difference in node.survey.get("damage", ()) if difference.get("damaged")]
    for point, depth in dict(_mounted(node)).items():
        *below, mount = (candidate for candidate in storage["mounts"] if candidate["point"] == point)
        if point in SYSTEM_MOUNTS or point.startswith("/run/") or not _is_used(node, point):
            continue
        in_memory, planned = mount["type"] in IN_MEMORY, point in storage["fstab"]
        covers = in_memory or (bool(below) and (below[-1]["type"], below[-1]["root"]) != (mount["type"], mount["root"]))
        bound = not (below or planned or mount["root"] == "/" or mount["root"].endswith(point))
        directory, lacking = storage["directories"].get(point), [path for path in damaged if is_below(path, point)]
        empty = bool(directory and directory["empty"]) and point not in (*WRITTEN, paths.MANIFESTS)
        if (point, depth) in rare:
            hides = covers and (empty or bool(lacking) or (fails and not planned))
            hides = hides or (bound and (empty or point in lacking or len(lacking) > 2))
        else:
            hides = covers and empty
        if hides:
            lines = [node.quote(point, f"a mount of the type {mount['type']}" + (", which is empty" if empty else ""))]
            lines += [node.quote(path, "is missing or unusable") for path in lacking[:2]]
            what, fix = f"a mount hides the contents of {point}", _unmount(node, point)
            cause = Cause(RULE, (node.host,), what, tuple(lines), fix, CERTAIN if empty else LIKELY, KIND)
            # Whatever runs from it would lose its files.
            yield point, cause if empty or lacking else steps.unproven(cause, inspect(f"findmnt {shlex.quote(point)}"))


def _unmount(node: Node, point: str) -> Fix:
    """A second mount keeps what was written to it, and lets the undo bring it back."""
    quoted, kept = shlex.quote(point), shlex.quote(f"{UNMOUNTED}/{point.strip('/').replace('/', '-')}")
    create = f"mkdir -p {UNMOUNTED} && if test -d {quoted}; then mkdir -p {kept}; else touch {kept}; fi"
    command = f"{create} && mount --bind {quoted} {kept} && mount --make-private {kept} && umount --lazy {quoted}"
    saved = [_in_fstab(point, "s/^/#/")] if point in node.live["storage"]["fstab"] else []
    risk = f"it may be there on purpose. What was written to it stays in {kept} until the next boot"
    return steps.fix(
        "unmount it", [Step(command, f"mount --bind {kept} {quoted}"), *saved, *_restart(node, point)], risk
    )


def _unmounted(scene: Scene, node: Node, storage: Storage) -> Iterator[Cause]:
    mounted = {mount["point"] for mount in storage["mounts"]}
    for point, options in storage["fstab"].items() if scene.fails(node, START) else ():
        if point.startswith("/") and point.rstrip("/") not in (*mounted, "") and "noauto" not in options:
            step = Step(f"mount {shlex.quote(point)}", f"umount {shlex.quote(point)}")
            fix = steps.fix("mount it", [step, *_restart(node, point)], "it hides what was written there meanwhile")
            line = node.quote(FSTAB, f"lists {point}")
            yield Cause(RULE, (node.host,), f"{point} is not mounted", (line,), fix, LIKELY, KIND)


def _flags(node: Node, path: str, directory: Directory, mount: Mount) -> Cause | None:
    point, risk = mount["point"], f"{steps.ON_PURPOSE}, for example to harden the host"
    if path in EXECUTED and "noexec" in mount["options"] and not directory["empty"]:
        what, old, new = f"{path} is mounted noexec, so its binaries cannot run", "noexec", "exec"
    elif path in WRITTEN and ("ro" in mount["options"] or mount["read_only"]):
        what, old, new = f"{path} is mounted read-only", "ro", "rw"
    else:
        return None
    whole = new == "rw" and mount["read_only"]
    lines = (node.quote(f"mount {point}", old),)
    if new == "exec" and point != path:
        text = f"give {path} a mount of its own without noexec. The rest of {point} may need that protection"
        return Cause(RULE, (node.host,), what, lines, Fix(text, inspect(f"findmnt --target {path}")), kind=KIND)
    if whole and mount["type"] not in IN_MEMORY:
        text = "the kernel does this after disk errors, and writing could then destroy data. Check the disk and the "
        text += f"file system. If there are no errors, run mount -o remount,rw {point}"
        return Cause(RULE, (node.host,), what, lines, Fix(text, inspect("dmesg --level err,crit | tail")), kind=KIND)
    change = [steps.swap(f"mount {{}} -o remount,{'' if whole else 'bind,'}{{}}", point, old=old, new=new)]
    if old in node.live["storage"]["fstab"].get(point, ()):
        change.append(_in_fstab(point, rf"s/([[:space:],]){old}([[:space:],])/\1{new}\2/"))
    fix = steps.fix(f"mount it with {new}", [*change, *(_restart(node, point) if new == "rw" else ())], risk)
    return Cause(RULE, (node.host,), what, lines, fix, kind=KIND)


def _space(node: Node, path: str, directory: Directory, mount: Mount) -> Cause | None:
    point, disks = mount["point"], node.live["storage"]["directories"]
    if path not in WRITTEN or mount["read_only"]:
        return None
    if directory["inodes"] and directory["free_inodes"] < MIN_FREE_INODES:
        free = node.quote(point, f"{directory['free_inodes']} of {directory['inodes']} inodes free")
        lines = (free, directory["crowded"] and node.quote("most files", directory["crowded"]))
        fix = _grown(node, mount, "nr_inodes", directory["inodes"], MIN_TMPFS_INODES) or _thinned(point, directory)
        return Cause("start.disk", (node.host,), f"the file system of {path} has no free inodes", lines, fix, kind=KIND)
    # rules_disk.py reports the disks in the node's facts.
    known = (disk for disk, space in (node.facts.get("disk") or {}).items() if is_full(space))
    if not is_exhausted(directory["free_kib"], directory["total_kib"]) or any(
        point == (disks[disk]["mount"] if disk in disks else disk) for disk in known
    ):
        return None
    largest = node.large_files.get(path) or ()
    sizes = ", ".join(f"{file['path']} ({file['mib']} MiB)" for file in largest)
    free = node.quote(point, f"{directory['free_kib']} of {directory['total_kib']} KiB free")
    fix = _grown(node, mount, "size", directory["total_kib"] * 1024, MIN_TMPFS_KIB * 1024) or make_room(point)
    evidence = (free, node.quote("largest files", sizes) if sizes else "")
    return Cause("start.disk", (node.host,), f"the file system of {path} is full", evidence, fix, kind=KIND)


def _grown(node: Node, mount: Mount, option: str, old: int, more: int) -> Fix | None:
    """A tmpfs can grow without the loss of a file."""
    if mount["type"] != "tmpfs":
        return None
    point, new = mount["point"], old + max(old // 4, more)
    change = [steps.swap(f"mount {{}} -o remount,{option}={{}}", point, old=old, new=new)]
    if any(entry.startswith(f"{option}=") for entry in node.live["storage"]["fstab"].get(point, ())):
        change.append(_in_fstab(point, f"s/{option}=[0-9a-zA-Z]+/{option}={new}/"))
    return steps.fix(f"enlarge {point}, then find out what fills it", change, "its files use the node's memory")


def _thinned(point: str, directory: Directory) -> Fix:
    """Nothing shows who needs a file, even an empty one."""
    text = f"find out what creates the files in {directory['crowded'] or point}, and delete those that you do not need"
    return Fix(text, inspect(f"du -x --inodes {shlex.quote(point)} | sort -n | tail"))
