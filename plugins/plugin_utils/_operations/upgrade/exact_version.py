# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Looks up the release for a kubeops_version such as "1.37", once for each playbook. Later tasks see only that."""

from __future__ import annotations

from collections import ChainMap
from collections.abc import Iterator, Sequence
from contextlib import suppress
from dataclasses import replace
from pathlib import Path
from typing import Any

from ansible.errors import AnsibleError
from ansible.utils.display import Display

from ....module_utils._core import saved_text
from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._version.version import KubeVersion, Minor
from ..._inventory.cluster_nodes import cluster_nodes
from ..._inventory.playbooks import BY_NAME
from ..._inventory.proxy_environment import proxy_environment
from ..._plan import document
from ..._rules import patch_release
from ..._rules.inventory.rules_version import bundle_versions
from ..._rules.patch_release import Choice, Installed
from ..._run import commands
from ..._run.cluster_lock import LOGIN_FAILED
from ..._run.control_plane import GROUP, ControlPlanes
from ..._run.host import Host, unique
from ..._run.inputs import Result
from ..._run.step import COLLECTION, Steps, procedure
from ..create import bundle_files

VERSION = "kubeops_version"
NODE_GROUPS = (GROUP, "workers", "windows_workers")
# Without a control plane, so many workers are asked what the cluster ran.
WORKERS_ASKED = 3

display = Display()


def resolve(nodes: ControlPlanes, host: Host, options: Result) -> dict[str, str]:
    """Return the release as version; nothing if kubeops_version is exact. options: playbook and upgrades."""
    host = _of_cluster(host)
    try:
        minor = patch_release.minor_only(host.get(VERSION))
    except AnsibleError:
        return {}  # reported by the playbooks that need the variable
    if minor is None:
        return {}
    _require_same(host, minor)
    if options["upgrades"] and host.get("upgrade_cluster_mode") != "rollback":
        choice: Choice | None = _for_upgrade(nodes, host, minor)
    else:
        choice = _for_others(nodes, host, minor, options["playbook"])
    if choice is None:
        return {}
    display.display(f"kubeops_version is {minor}. This run uses Kubernetes {choice.version}: {choice.reason}.")
    return {"version": str(choice.version)}


def _of_cluster(host: Host) -> Host:
    """The first play also has hosts outside the cluster, which may lack its variables."""
    planes = host.group(GROUP)
    if not planes or host.name in planes:
        return host
    layers: list[Any] = [host.hostvars[planes[0]], host.variables]
    return replace(host, variables=ChainMap(*layers))


def _require_same(host: Host, minor: Minor) -> None:
    """The release replaces every host's value, so preflight could no longer see a difference."""
    names = unique(*map(host.group, NODE_GROUPS))
    given = {name: str(host.hostvars[name].get(VERSION, minor)).strip().removeprefix("v") for name in names}
    if others := [f"{name}: {version}" for name, version in given.items() if version != str(minor)]:
        fix = "set it once, for all hosts"
        raise Refusal(f"kubeops_version is {minor}, but not on every host", some(others), fix, rule="version.differs")


def _for_upgrade(nodes: ControlPlanes, host: Host, minor: Minor) -> Choice:
    hosts = list(_installed(nodes, host.group(GROUP)))
    __, answer = nodes.run(f"{COLLECTION}cluster_facts", {})
    cluster = answer.get("ansible_facts", {}).get("kubeops_cluster")
    kubelets = (
        patch_release.parsed(node["version"] for node in _upgradable(host, cluster["nodes"])) if cluster else None
    )
    if fixed := _approved(host, minor) or patch_release.begun(minor, hosts, kubelets):
        return fixed
    offered, running = _offered(nodes, host, minor, hosts), patch_release.present(minor, hosts)
    return running if running and running.version.line == minor and running.version > offered.version else offered


def _upgradable(host: Host, registered: Sequence[Result]) -> Iterator[Result]:
    """The Nodes that a run can upgrade. Any other could lag for good, and hold the cluster at its release."""
    listed = cluster_nodes(unique(*map(host.group, NODE_GROUPS)), host.hostvars)
    known = {name for node in listed for name in (node["name"], *node["addresses"])}
    for node in registered:
        names = (node["name"], *(entry["address"] for entry in node["addresses"] if entry["type"] == "InternalIP"))
        if not known.isdisjoint(names) and (node["ready"] or "control-plane" in node["roles"]):
            yield node


def _for_others(nodes: ControlPlanes, host: Host, minor: Minor, playbook: str) -> Choice | None:
    """Only a playbook that creates a cluster fails here: repairs and backups must work without a package source."""
    creates, hosts = host.get("playbook_takes_over") or (playbook in BY_NAME and BY_NAME[playbook].creates_nodes), []
    workers = [name for name in host.group("workers") if name in host["ansible_play_hosts"]]
    for installed in _installed(nodes, unique(host.group(GROUP), workers[:WORKERS_ASKED])):
        hosts.append(installed)
        if installed.state == "complete":
            break
    if found := patch_release.present(minor, hosts):
        if found.version.line != minor and creates:
            raise _other_minor(found, minor)
        return found
    try:
        return _approved(host, minor) or _offered(nodes, host, minor, hosts)
    except Refusal:
        if creates:
            raise
        return None


def _other_minor(found: Choice, minor: Minor) -> Refusal:
    fix = f"write kubeops_version: '{found.version.line}'"
    if found.version.line < minor:
        fix += f", or upgrade: {commands.of_run().playbook('upgrade_cluster', kubeops_version=str(minor))}"
    seen = f"{found.version}: {found.reason}"
    return Refusal(f"kubeops_version is {minor}, but the cluster has another version", seen, fix, rule="version_change")


def _installed(nodes: ControlPlanes, names: Sequence[str]) -> Iterator[Installed]:
    """The hosts that respond. The playbook reports the others, if it needs them."""
    for name in names:
        answer = nodes.run_on(name, f"{COLLECTION}node_facts", {"gather_subset": ["binaries", "kubernetes"]})
        if LOGIN_FAILED.search(str(answer.get("msg", ""))):
            return  # more attempts could lock the account
        facts = answer.get("ansible_facts", {}).get("kubeops_node", {})
        if kubernetes := facts.get("kubernetes"):
            parts = {**(facts.get("binaries") or {}), **kubernetes["components"]}
            yield Installed(
                name, kubernetes["state"], _version(parts, "kube-apiserver", "kubelet"), _version(parts, "kubeadm")
            )


def _version(parts: Result, *names: str) -> KubeVersion | None:
    return next(iter(patch_release.parsed(parts[name]["version"] for name in names if name in parts)), None)


def _approved(host: Host, minor: Minor) -> Choice | None:
    """submit_plan verifies the signature before any change, and reports a file that cannot be read."""
    with suppress(OSError, ValueError):
        if path := host.get("kubeops_approved_plan"):
            plan = document.read(saved_text.read(Path(path).expanduser().read_bytes()))
            if (version := KubeVersion.parse(plan.version)).line == minor:
                return Choice(version, "the approved plan names it")
    return None


def _offered(nodes: ControlPlanes, host: Host, minor: Minor, hosts: Sequence[Installed]) -> Choice:
    """The newest release in the package source. Raises Refusal if it has none."""
    source, available, problem = "plan_upgrade_available", host.get("plan_upgrade_available"), ""
    if not available:
        source, available, problem = offered(nodes, host, minor, [installed.host for installed in hosts])
    if version := patch_release.newest(minor, patch_release.parsed(available)):
        return Choice(version, f"it is the newest in {source}")
    raise Refusal(
        f"kubeops_version is {minor}, but no {minor} release was found in {source}",
        problem or f"it has {', '.join(available) or 'no version'}",
        f"correct the package source, or write an exact version, such as kubeops_version: {minor}.0",
        rule="version.unavailable",
    )


def offered(nodes: ControlPlanes, host: Host, minor: Minor, names: Sequence[str]) -> tuple[str, list[str], str]:
    """The package source's name, its Kubernetes versions, and why it could not be read. names: hosts that respond."""
    if host.setting("kubeops_package_source") == "bundle":
        path = str(Path(host.setting("kubeops_bundle")).expanduser())
        manifest = bundle_files.manifest(path)
        return f"the bundle {path}", bundle_versions(manifest), "" if manifest else "its manifest cannot be read"
    if host.setting("kubeops_package_source") != "repository":
        return "the nodes' binaries", [], "kubeops_package_source is preinstalled"
    if not names:
        return "the repository", [], "no node is responding"
    proxies = (str(host.get(f"kubeops_{name}") or "") for name in ("http_proxy", "https_proxy", "no_proxy"))
    url = host.setting("kubeops_repository_url")
    options = {"repository_url": url, "target": f"{minor}.0", "proxies": proxy_environment(*proxies)}
    answer = nodes.run_on(names[0], f"{COLLECTION}package_versions", options)
    return (
        "the repository",
        answer.get("versions", []),
        " ".join(answer.get("complaint", answer.get("msg", "")).split()),
    )


STEPS: Steps = {"exact_version": procedure("maintenance", resolve)}
