# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether to install or replace a node's container runtime, and from which source."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from ansible.errors import AnsibleActionFail

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._host.runtime import effective
from ....module_utils._host.runtime.model import RUNTIMES
from ....module_utils._version.version import numbers
from ..._inventory.bundled_runtime import SOURCES
from ..._rules import runtime_upstream
from ..._run.host import Host
from ..._run.step import RoleStep, Steps
from .container_runtime import (
    another_version,
    externally_managed,
    extra_handlers,
    found_version,
    in_use,
    lacks_cri_dockerd,
    live,
    missing,
    program,
    settings,
    source,
    wanted_version,
)
from .repositories import CONTAINER_RUNTIME, access, keyring

# Package names for apt and for dnf.
PACKAGES = {
    "containerd": (("containerd", "containerd.io"),),
    "crio": (("cri-o", "cri-o"),),
    "docker": (("docker.io", "docker-ce"), ("cri-dockerd", "cri-dockerd")),
}
OF_DOCKER = "containerd.io"
# These packages have the runtime's version number.
VERSIONED = ("containerd", "containerd.io", "cri-o")
MIGRATE = "run the migrate_cluster playbook, which drains and changes one node at a time"
NO_CRI_DOCKERD = (
    "set container_runtime_repository to a repository that has it, install Docker Engine and cri-dockerd and set "
    "container_runtime_source=preinstalled, or set kubeops_container_runtime=containerd"
)


def plan(host: Host) -> dict[str, Any]:
    """Whether to install the runtime, and on how many hosts at once (0: all).

    RPM packages restart the services that they upgrade.
    """
    refusal = next(refusals(host), None)
    if refusal:
        raise refusal
    system = host.node["os"]
    apt = "debian" in (system["id"], *(system.get("id_like") or ()))
    return {"missing": missing(host), "at_once": 1 if in_use(host) and not apt else 0}


def refusals(host: Host) -> Iterator[Refusal]:
    """The reasons why the role must not continue."""
    name, used, version = host["kubeops_container_runtime"], in_use(host), wanted_version(host)
    if used not in ("", name):
        way = MIGRATE if name == "containerd" else "remove the node from the cluster and join it again"
        yield Refusal(
            "the container runtime of a joined node cannot be replaced: the new one would not know its running pods",
            seen=f"kubeops_container_runtime is {name}, and this node runs on {used}",
            fix=f"set kubeops_container_runtime={used}, or {way}",
            rule="runtime-change",
        )
    if program(host).get("error") and not externally_managed(host):
        yield Refusal(
            f"the installed version of {name} is unknown, and its configuration depends on the version",
            seen=str(program(host)["error"]),
            fix=f"make sure that {program(host)['path']} --version works on this node, then run the playbook again",
            rule="runtime-version-unknown",
        )
    if another_version(host) and used and not host.yes("container_runtime_allow_version_change"):
        yield Refusal(
            "the version of the container runtime would change on a joined node",
            seen=f"kubeops_container_runtime_version is {version}, and this node has {name} {found_version(host)}",
            fix="run patch_nodes, or upgrade_cluster with upgrade_cluster_runtime=true; both drain each node first. "
            "To change it without a drain, set container_runtime_allow_version_change=true. To keep it, set "
            f"kubeops_container_runtime_version={found_version(host)}",
            rule="version-change",
        )
    if externally_managed(host) and settings(host):
        yield Refusal(
            f"{', '.join(settings(host))} would overwrite the externally managed configuration of {name}",
            seen="this node has joined a cluster, and this collection did not write its runtime configuration",
            fix="add the setting to that configuration and remove it from the inventory, or let the role replace the "
            "configuration with container_runtime_adopt=true (the old file is kept)",
            rule="configuration-of-others",
        )
    if missing(host):
        yield from _not_installable(host)
        yield from _ignored_by_new_version(host)
    yield from _outdated_crun(host)


def _outdated_crun(host: Host) -> Iterator[Refusal]:
    """An older crun rejects the OCI specification 1.2, which containerd 2 writes (crun's NEWS for 1.14.3)."""
    crun, version = (host.node.get("binaries") or {}).get("crun") or {}, wanted_version(host) or found_version(host)
    used = any(handler.name == "crun" and handler.path in ("", crun.get("path")) for handler in extra_handlers(host))
    if not used or host["kubeops_container_runtime"] != "containerd" or numbers(version) < (2,):
        return
    if () < numbers(str(crun.get("version") or "")) < (1, 14, 3):
        yield Refusal(
            f"crun {crun['version']} cannot start pods under containerd {version}",
            fix="install crun 1.14.3 or later, or remove crun from kubeops_node_runtimes",
            rule="crun-version",
        )


def _ignored_by_new_version(host: Host) -> Iterator[Refusal]:
    """The new binary could tell only after its installation, when an upgrade has already drained the node."""
    overrides, version = host["container_runtime_config_overrides"] or {}, numbers(wanted_version(host))
    if host["kubeops_container_runtime"] != "containerd" or not version or overrides.get("version") == 2:
        return
    if ignored := effective.misplaced(list(effective.leaves(overrides)), version[0]):
        yield Refusal(
            f"containerd {wanted_version(host)} would ignore settings in container_runtime_config_overrides",
            seen=some([effective.dotted(keys) for keys in ignored]),
            fix=effective.section_fix(version[0]),
            rule="settings.rejected",
        )


def _not_installable(host: Host) -> Iterator[Refusal]:
    name, version = host["kubeops_container_runtime"], wanted_version(host)
    if source(host) == "preinstalled":
        wanted = "cri-dockerd" if lacks_cri_dockerd(host) else f"{RUNTIMES[name].binary} {version}".rstrip()
        yield Refusal(
            f"container_runtime_source is preinstalled, but {wanted} is not installed",
            fix="install it, or set container_runtime_source to package or bundle",
            rule="preinstalled",
        )
    if name == "docker" and version and not host["container_runtime_packages"]:
        yield Refusal(
            "kubeops_container_runtime_version cannot be used with Docker Engine, whose packages have several versions",
            seen=f"kubeops_container_runtime_version is {version}",
            fix="list the packages with their versions in container_runtime_packages",
            rule="docker-version",
        )
    if host["container_runtime_cri_dockerd"].startswith("http://"):
        yield Refusal(
            "the cri-dockerd package is unsigned, so it must not be downloaded over plain HTTP",
            seen=f"container_runtime_cri_dockerd is {host['container_runtime_cri_dockerd']}",
            fix="set it to an https URL, or to a file on the node",
            rule="protected-package",
        )


def bundle(host: Host) -> dict[str, Any] | None:
    """containerd and runc from a bundle; None if they are installed or have another source."""
    if source(host) != "bundle" or not missing(host):
        return None
    return {
        "bundle": host["kubeops_bundle"],
        "bundle_on_node": host["kubeops_bundle_on_node"],
        "kubernetes_version": host["container_runtime_kubernetes_version"],
        "kinds": ["runtime"],
        "runtimes": {"containerd": wanted_version(host), "runc": ""},
    }


def packages(host: Host) -> dict[str, Any] | None:
    """The runtime's packages; None if it is installed or has another source.

    The services are started later, after they are configured, and on one control plane at a time.
    """
    if source(host) != "package" or not missing(host):
        return None
    step = host["container_runtime_step"]
    state = "downloaded" if step == "download" else "present"
    binary = {"name": RUNTIMES[host["kubeops_container_runtime"]].binary, "version": wanted_version(host)}
    prefer = runtime_upstream.preferred(live(host, "runtime_version")) if _docker(host) else []
    return {
        "packages": [{**package, "state": state, "prefer": prefer} for package in named(host)],
        # A pinned version may be a downgrade of a held package.
        "replace": "any" if another_version(host) else "older",
        "advice": "make container_runtime_packages and kubeops_container_runtime_version agree",
        "repository": _repository(host["container_runtime_repository"]),
        "fallback": _fallback(host),
        "read_lists": step != "install",
        "services": False,
        "program": binary if wanted_version(host) and state == "present" else None,
        **_access(host),
    }


def _access(host: Host) -> dict[str, Any]:
    """Includes the key of Docker's repository, which is not published next to its package lists."""
    found, docker = access(host), _docker(host)
    return {**found, "keys": {**found["keys"], CONTAINER_RUNTIME: docker["key"]}} if docker else found


def named(host: Host) -> list[dict[str, str]]:
    """The requested packages, or the runtime's default packages."""
    name, deb = host["kubeops_container_runtime"], host["container_runtime_cri_dockerd"]
    version = "" if name == "docker" else wanted_version(host)
    given = [(package, "") for package in host["container_runtime_packages"]]
    given = given or [(OF_DOCKER, OF_DOCKER)] if _docker(host) else given
    # An installed Docker Engine may come from another package, which docker.io would replace.
    default = PACKAGES[name][1:] if lacks_cri_dockerd(host) else PACKAGES[name]
    own = deb if not given and not host["container_runtime_repository"] else ""
    return [
        {
            "name": apt,
            "dnf_name": dnf,
            "version": version if apt in VERSIONED else "",
            "deb": own if apt == "cri-dockerd" else "",
        }
        for apt, dnf in given or default
    ]


def _docker(host: Host) -> dict[str, str]:
    """Docker's repository, for a node without containerd if the inventory names no source; otherwise empty.

    It is not used with mirrors, because nodes may reach nothing else, or if the live cluster runs the distribution's
    package.
    """
    mirrored = host.get("kubeops_repository_url") or host.get("kubeops_package_source") not in (None, "repository")
    if (
        host["kubeops_container_runtime"] != "containerd"
        or found_version(host)
        or mirrored
        or any(map(host.in_inventory, SOURCES))
    ):
        return {}
    found = runtime_upstream.containerd(host.node["os"])
    ours = live(host, "runtime_repository").startswith(runtime_upstream.DOCKER) or not live(host, "runtime_version")
    return found if ours or "suite" not in found else {}


def _repository(given: dict[str, str]) -> dict[str, str] | None:
    """The module option for the variable container_runtime_repository."""
    if not given:
        return None
    return {
        "name": CONTAINER_RUNTIME,
        "title": "Container runtime",
        "url": given["url"],
        "suite": given.get("suite") or "/",
        "components": given.get("components") or "",
        "signed_by": keyring(CONTAINER_RUNTIME, given["key"]),
        "gpgkey": given["key"],
    }


def _fallback(host: Host) -> dict[str, Any] | None:
    """Distributions may lack the runtime."""
    name, docker = host["kubeops_container_runtime"], _docker(host)
    if docker:
        return {"package": OF_DOCKER, "repository": _repository(docker)}
    own = ("container_runtime_packages", "container_runtime_repository", "container_runtime_cri_dockerd")
    if name not in runtime_upstream.RARE or any(host[variable] for variable in own):
        return None
    if name == "docker":
        deb = runtime_upstream.cri_dockerd(host.node["os"]["id"], host.node["arch"])
        return {"package": runtime_upstream.RARE[name], "deb": deb, "advice": NO_CRI_DOCKERD}
    version = wanted_version(host) or str(host["container_runtime_kubernetes_version"])
    try:
        url = runtime_upstream.crio(version)
    except ValueError as error:
        raise AnsibleActionFail(
            f"Cannot choose a CRI-O repository for version {version!r}: {error}. "
            "Fix: set kubeops_container_runtime_version to a version such as 1.36.1, or leave it empty."
        ) from error
    return {
        "package": runtime_upstream.RARE[name],
        "repository": _repository({"url": url, "key": f"{url}repodata/repomd.xml.key"}),
    }


STEPS: Steps = {
    "container_runtime_package": RoleStep("container_runtime", "packages", packages),
    "container_runtime_bundle": RoleStep("container_runtime", "bundle_install", bundle),
}
