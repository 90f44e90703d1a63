# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The table of check_cluster that says what must be patched (pure).

A command is shown only if its source has the release. The release data adds those that the source lacks.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import date
from typing import Any

from ....module_utils._core import columns
from ....module_utils._core.finding import WARNING, Finding, counted, some
from ....module_utils._health.upgrade.cluster import image_version
from ....module_utils._network.cni.compatibility import AGENTS, published
from ....module_utils._version import pins
from ....module_utils._version.releases import KNOWN
from ....module_utils._version.verdict import OK, UNKNOWN
from ....module_utils._version.version import Minor, minor_of, numbers
from ..._inventory import bundled_runtime
from .. import patch_release
from ..commands import Commands
from .model import Row

BEHIND = "behind"
KUBERNETES, SYSTEM = "Kubernetes", "operating system"
HEADINGS = ("STATUS", "COMPONENT", "RUNNING", "NEWEST", "WHAT TO DO")
# Kubernetes has patch releases every month (https://kubernetes.io/releases/patch-releases/#cadence).
RELEASE_DATA_DAYS = 45
RUNTIME_VERSION = "kubeops_container_runtime_version"
# By the name in a Node's status.
RUNTIME_PACKAGES = {
    "containerd": ("containerd", "containerd.io"),
    "cri-o": ("cri-o",),
    "docker": ("docker.io", "docker-ce"),
}
NEWER_COLLECTION = "update the collection"


@dataclass(frozen=True)
class Patch:
    """One row. status: ok, behind or unknown. note: what to know or do before the command. hosts: empty for all."""

    component: str
    status: str
    running: str = ""
    newest: str = ""
    note: str = ""
    command: str = ""
    hosts: tuple[str, ...] = ()


@dataclass(frozen=True)
class Node:
    """A host of the inventory.

    pending: the result of patch_facts. runtime: as its Node reports it, such as containerd://2.1.4.
    from_bundle: the runtime's binary came from a bundle. patched: patch_nodes includes the host.
    """

    host: str
    pending: Row
    runtime: str = ""
    from_bundle: bool = False
    arch: str = ""
    patched: bool = True

    @property
    def unknown(self) -> str:
        """Why its package updates are not known."""
        if "packages" in self.pending:
            return str(self.pending["unknown"])
        return " ".join(str(self.pending.get("msg") or "the host is unreachable").split())


@dataclass(frozen=True)
class Sources:
    """Where new releases come from.

    name: of Kubernetes' package source. kubernetes: its versions. problem: why it has none.
    bundle: its manifest, if it is a bundle. managed: the pod network, if this collection installs it from its own
    pins, and etcd, if the role etcd downloads it. addons: the built-in ones in the inventory. cni: kubeops_cni.
    """

    today: date
    name: str
    kubernetes: Sequence[str] = ()
    problem: str = ""
    bundle: Row | None = None
    managed: Collection[str] = ()
    addons: Collection[str] = ()
    cni: str = ""
    commands: Commands = field(default_factory=Commands)

    @property
    def stale(self) -> str:
        """Why the release data cannot show that a version is the newest."""
        age = KNOWN.age(self.today)
        return f"the release data is {age} days old: {NEWER_COLLECTION}" if age > RELEASE_DATA_DAYS else ""

    def files(self, kind: str) -> list[Row]:
        """The bundle's files of a kind."""
        return [file for file in (self.bundle or {}).get("files", ()) if file["kind"] == kind]


@dataclass(frozen=True)
class Offer:
    """What is known of a component's releases.

    version: what command installs, after note. released: the newest upstream. lacking: how to get that one.
    unknown: why there may be newer releases than both.
    """

    version: str = ""
    command: str = ""
    note: str = ""
    released: str = ""
    lacking: str = ""
    unknown: str = ""


def judged(component: str, running: Iterable[str], offer: Offer) -> Patch:
    """Compare the oldest running version with the offer."""
    versions = sorted({_release(version) for version in running}, key=numbers)
    if not versions or not versions[0]:
        return Patch(component, UNKNOWN, note="its version could not be read")
    row, oldest = Patch(component, BEHIND, ", ".join(versions)), numbers(versions[0])
    offered, released = _release(offer.version), _release(offer.released)
    beyond = f"{released} is released: {offer.lacking}" if numbers(released) > max(oldest, numbers(offered)) else ""
    if numbers(offered) > oldest:
        return replace(row, newest=offered, note="; ".join(filter(None, (beyond, offer.note))), command=offer.command)
    if beyond:
        return replace(row, newest=released, note=offer.lacking)
    if offer.unknown:
        return replace(row, status=UNKNOWN, note=offer.unknown)
    return replace(row, status=OK, newest=versions[-1])


def _release(version: str) -> str:
    """Without the epoch and the revision of a package, or the suffix of an image tag."""
    return ".".join(map(str, numbers(version.split(":", 1)[-1])))


def minor(cluster: Row) -> Minor | None:
    """That of the newest API server. cluster: the result of cluster_health."""
    servers = patch_release.parsed(cluster.get("versions", {}).get("api_servers", {}).values())
    return max(servers).line if servers else None


def rows(cluster: Row, nodes: Sequence[Node], sources: Sources) -> list[Patch]:
    """The whole table. Hosts with the same result share a row."""
    line = minor(cluster)
    if line is None:
        whole = [Patch(name, UNKNOWN, note="the API is unreachable") for name in (KUBERNETES, "etcd")]
    else:
        whole = list(_of_kubeadm(cluster["versions"], line, sources))
    runtimes = _merged(_runtime(node, sources) for node in nodes if node.patched)
    return [*whole, *runtimes, *_workloads(cluster, sources), *_merged(_system(node, sources) for node in nodes)]


def _merged(patches: Iterable[Patch]) -> list[Patch]:
    hosts: dict[Patch, list[str]] = {}
    for patch in patches:
        hosts.setdefault(replace(patch, hosts=()), []).extend(patch.hosts)
    return [replace(patch, hosts=tuple(names)) for patch, names in hosts.items()]


def _of_kubeadm(versions: Row, line: Minor, sources: Sources) -> Iterator[Patch]:
    """Kubernetes, and what its kubeadm installs."""
    release, target = KNOWN.release(line), patch_release.newest(line, patch_release.parsed(sources.kubernetes))
    no_data = sources.stale or ("" if release and release.latest else f"{line} is not known: {NEWER_COLLECTION}")
    no_source = "" if target else f"no {line} release in {sources.name}: {sources.problem}".removesuffix(": ")
    running = [*versions["api_servers"].values(), *(node["version"] for node in versions["nodes"])]
    if target and target < max(patch_release.parsed(running)):
        target, no_source = None, f"{sources.name} has only {target}"  # an upgrade to it would be refused
    offer = Offer(
        str(target or ""),
        sources.commands.playbook("upgrade_cluster", kubeops_version=str(target)),
        released=release.latest if release else "",
        lacking=no_source or f"add Kubernetes {release and release.latest} to {sources.name}",
        unknown=no_source or (no_data if sources.bundle is not None else ""),
    )
    yield judged(KUBERNETES, running, offer)
    members = [member["version"] or "" for member in versions["etcd"]["members"]]
    if versions["etcd"].get("external"):
        yield _external_etcd(members, sources)
    else:
        etcd = _with_kubernetes("etcd", release.bundled_etcd if release else "", offer, sources)
        if versions["etcd_pinned"]:
            unpin = f"{offer.command} -e upgrade_cluster_unpin_etcd=true"
            etcd = replace(etcd, command=unpin, note="first remove etcd's imageTag from kubeops_kubeadm_extra")
        yield judged("etcd", members, etcd)
    if versions["coredns"]:
        coredns = _with_kubernetes("coredns", release.coredns if release else "", offer, sources)
        if versions["coredns_pinned"]:
            coredns = replace(coredns, command="", note="change its imageTag in kubeops_kubeadm_extra")
        yield judged("CoreDNS", [versions["coredns"]], coredns)


def _with_kubernetes(name: str, released: str, kubernetes: Offer, sources: Sources) -> Offer:
    """released: the image that comes with the newest Kubernetes in the release data."""
    tags = [
        image_version(file["name"])
        for file in sources.files("image")
        if f"/{name}:" in file["name"] and f"v{kubernetes.version}" in file["kubernetes"]
    ]
    # A bundle can also have the etcd patch release that the next minor version requires.
    own = [tag for tag in tags if minor_of(tag) == minor_of(max(tags, key=numbers))]
    version = min(own, key=numbers, default=released if kubernetes.version == kubernetes.released else "")
    unknown = "" if version else f"it comes with Kubernetes, and that of {kubernetes.version} is not known"
    lacking = f"it comes with Kubernetes {kubernetes.released} or newer"
    return Offer(version, kubernetes.command, "", released, lacking, kubernetes.unknown or unknown)


def _external_etcd(members: Sequence[str], sources: Sources) -> Patch:
    offer = _upstream("etcd", max(members, key=numbers, default=""), sources)
    if "etcd" in sources.managed:
        command = sources.commands.playbook("create_cluster", etcd_version=offer.released)
        offer = replace(offer, version=offer.released, command=command)
    return judged("etcd", members, offer)


def _upstream(name: str, running: str, sources: Sources) -> Offer:
    """The newest patch release in the release data, without a way to install it."""
    released = pins.newest(name, running) if running else ""
    unknown = sources.stale or ("" if released else f"the release data does not have {name} {minor_of(running)}")
    return Offer(released=released, lacking="update it the way it was installed", unknown=unknown)


def _runtime(node: Node, sources: Sources) -> Patch:
    """A distribution backports fixes, so its own packages are not compared with upstream's releases."""
    name, __, running = node.runtime.partition("://")
    packages = [package for package in RUNTIME_PACKAGES.get(name, ()) if package in node.pending.get("runtime", {})]
    offered = [_release(version) for package in packages for version in node.pending["runtime"][package]]
    offer = Offer(unknown=node.unknown)
    if node.from_bundle and sources.bundle is not None:
        offered = bundled_runtime.offered(sources.bundle, node.arch)
        offer = replace(_upstream(name, running, sources), lacking=f"add it to {sources.name}")
    elif node.from_bundle or not offered:
        offered, upstream = [], _upstream(name, running, sources)
        offer = replace(upstream, released="" if packages else upstream.released, unknown=_no_package(node, name))
    elif name != "docker" and "containerd" not in packages:
        offer = replace(_upstream(name, running, sources), unknown=node.unknown, lacking="the repository lacks it")
    version = _next_runtime(running, offered, offer.released if "containerd.io" in packages else "")
    # With apt, the role would ask for the distribution's package.
    package = {"container_runtime_packages": "containerd.io"} if "containerd.io" in packages else {}
    variables = {RUNTIME_VERSION: version, **({} if node.from_bundle else package)}
    command = sources.commands.playbook("patch_nodes", **variables) if name != "docker" else ""
    row = judged(name or "container runtime", [running], replace(offer, version=version, command=command))
    steps = [step for step in node.pending.get("packages", ()) if step["target"] in packages and not node.from_bundle]
    if steps:
        newest = steps[0]["reason"].rpartition(" ")[2]
        row = Patch(row.component, BEHIND, row.running, newest, command=sources.commands.playbook("patch_nodes"))
    return replace(row, hosts=(node.host,))


def _next_runtime(running: str, offered: Sequence[str], released: str) -> str:
    """The newest patch release. Docker's repository ends a minor version before upstream does: then the next one."""
    by_minor = {numbers(version)[:2]: version for version in sorted(offered, key=numbers)}
    same = by_minor.get(numbers(running)[:2], "")
    later = [version for line, version in by_minor.items() if line > numbers(running)[:2]]
    return later[0] if later and numbers(released) > max(numbers(same), numbers(running)) else same


def _no_package(node: Node, name: str) -> str:
    return node.unknown or f"no package source of the node has {name}"


def _workloads(cluster: Row, sources: Sources) -> Iterator[Patch]:
    """The pod network and the built-in add-ons."""
    if "images" not in cluster:
        yield Patch("pod network, add-ons", UNKNOWN, note="their images could not be read")
        return
    found: dict[str, list[str]] = {}
    for image in cluster["images"]:
        is_ours = image["namespace"] == "kube-system" and image["workload"] in sources.addons
        if name := AGENTS.get(image["container"], image["workload"] if is_ours else ""):
            found.setdefault(name, []).append(image_version(image["image"]))
    if sources.cni != "bridge" and not found.keys() & AGENTS.values():
        yield Patch("pod network", UNKNOWN, note="it is not one that this collection knows")
    for name, running in found.items():
        offer = _upstream(name.lower(), min(running, key=numbers), sources)
        if name.lower() in (*sources.managed, *sources.addons):
            offer = _pinned(name.lower(), offer, sources, str(minor(cluster) or ""))
        yield judged(name, running, offer)


def _pinned(name: str, upstream: Offer, sources: Sources, kubernetes: str) -> Offer:
    """What the collection installs. Only create_cluster imports a bundle's images."""
    is_network = name not in sources.addons
    version = (published(name, kubernetes) or pins.pin(name)).number
    playbooks = ["create_cluster"] if is_network or sources.bundle is not None else []
    command = " && ".join(map(sources.commands.playbook, [*playbooks, *([] if is_network else ["install_addons"])]))
    wanted = name if is_network else pins.pin(name).image.rpartition("/")[2].partition(":")[0]
    files = sources.files("manifest" if is_network else "image")
    bundled = [_release(file["version"]) for file in files if file["name"].rpartition("/")[2].split(":")[0] == wanted]
    if sources.bundle is not None and version not in bundled:
        released = max(version, upstream.released, key=numbers)
        return replace(upstream, released=released, lacking=f"build {sources.name} again")
    return replace(upstream, version=version, command=command, lacking=NEWER_COLLECTION)


def _system(node: Node, sources: Sources) -> Patch:
    packages = node.pending.get("packages") or ()
    due = [counted(len(packages), "package")] if packages else []
    due += ["reboot"] if node.pending.get("reboot") else []
    if not due:
        return Patch(SYSTEM, UNKNOWN if node.unknown else OK, note=node.unknown, hosts=(node.host,))
    command = sources.commands.playbook("patch_nodes") if node.patched else ""
    note = node.unknown if node.patched else "patch_nodes leaves etcd hosts out: patch them one at a time"
    return Patch(SYSTEM, BEHIND, "", ", ".join(due), note, command, (node.host,))


def lines(patches: Sequence[Patch]) -> list[str]:
    """The table. A command has a line of its own, so that it can be pasted."""
    cells: list[tuple[str, ...]] = [HEADINGS]
    for patch in patches:
        is_alone = sum(other.component == patch.component for other in patches) == 1
        name = patch.component if is_alone or not patch.hosts else f"{patch.component} ({some(patch.hosts, 3)})"
        first, *more = [text for text in (patch.note, patch.command) if text] or [""]
        cells.append((patch.status, name, patch.running or "-", patch.newest or "-", first))
        cells += [("", "", "", "", text) for text in more]
    advice = ["After a command that sets a version, update that version in the inventory."]
    return [*columns.aligned(cells), *(advice if any("_version=" in patch.command for patch in patches) else ())]


def findings(patches: Iterable[Mapping[str, Any]]) -> Iterator[Finding]:
    """A patch release of Kubernetes that can be installed. The other rows do not fail a scheduled check."""
    for patch in patches:
        if patch["component"] == KUBERNETES and patch["command"]:
            message = f"Kubernetes {patch['newest']} is available, and the cluster runs {patch['running']}"
            yield Finding("versions.patch", WARNING, message, f"run {patch['command']}", ("cluster",))
