# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Preflight rules about the container runtime of a node (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import TYPE_CHECKING

from ....module_utils._core.finding import ERROR, WARNING, Finding
from ....module_utils._host.runtime import handlers
from ....module_utils._host.runtime.model import conflicting_drop_ins
from ....module_utils._kubeadm.state import ABSENT
from ....module_utils._version.releases import (
    CONTAINERD_2_REQUIRED_SINCE,
    CONTAINERD_2_WANTED_SINCE,
)
from ....module_utils._version.version import numbers
from ..._inventory import bundled_runtime
from ..._inventory.schema import NODE_RUNTIMES
from ..inventory.rules_version import line
from . import rules_kernel
from .model import Observed, Thresholds

if TYPE_CHECKING:
    from ....module_utils._core.node_model import NodeFacts

INSTALL = {
    "crun": "install the package crun",
    "runsc": "install gVisor from https://gvisor.dev/docs/user_guide/install/ (Debian's package runsc has no shim)",
    "kata": "install Kata Containers, and link containerd-shim-kata-v2 into /usr/local/bin",
}


def runtime(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """KEP-4033: from 1.39 the kubelet asks the runtime for its cgroup driver, which containerd 1.x cannot tell."""
    minor = line(observed.inventory)
    for host, facts in observed.nodes():
        found = facts.get("runtime") or {}
        installed = str(found.get("version") or "")
        version = numbers(installed)
        if found.get("name") != "containerd" or not version or version[0] >= 2 or minor < CONTAINERD_2_WANTED_SINCE:
            continue
        if numbers(_coming_runtime(observed, host, installed)) >= (2,):
            continue
        yield Finding(
            "node.containerd",
            ERROR if minor >= CONTAINERD_2_REQUIRED_SINCE else WARNING,
            f"containerd {found['version']}: Kubernetes {CONTAINERD_2_REQUIRED_SINCE} and later need containerd 2.0",
            "upgrade containerd to 2.x",
            hosts=(host,),
        )


def runtime_drop_ins(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """Announces the drop-in files that containerd will not read."""
    for host, facts in observed.nodes():
        found, joined = facts.get("runtime") or {}, observed.state(host) != ABSENT
        installed = str(found.get("version") or "")
        if found.get("name") != "containerd" or (joined and not found.get("managed")):
            continue
        version = _coming_runtime(observed, host, installed) or installed
        if names := conflicting_drop_ins(found, version, joined=joined):
            yield Finding(
                "node.containerd_drop_ins",
                WARNING,
                f"containerd {version} does not import its drop-in files, because {', '.join(names)} would replace "
                "all CRI settings, including the cgroup driver",
                "move those settings to container_runtime_config_overrides and remove the file, or use containerd 2.x",
                hosts=(host,),
            )


def runtime_binaries(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """The collection installs no extra runtime, except NVIDIA's. CRI-O's package, if it is still to come, has crun."""
    for host, facts in observed.nodes():
        found, name = facts.get("runtime") or {}, str(observed.inventory.value("kubeops_container_runtime", host))
        try:
            wanted = handlers.parse(observed.inventory.value(NODE_RUNTIMES, host)) if "programs" in found else ()
        except ValueError:
            continue  # the inventory's rules report it
        for handler in wanted:
            with_crio = handler.name == "crun" and name == "crio" and found["name"] != "crio"
            coming = handler.name == handlers.NVIDIA or with_crio
            absent = [binary for binary in handler.binaries(name) if binary not in found["programs"]]
            if handler.name == handlers.NVIDIA and name == "crio" and _lacks_oci_runtime(facts):
                yield Finding(
                    "node.runtime_binary",
                    ERROR,
                    "the runtime nvidia needs crun or runc in PATH, which this node does not have",
                    INSTALL["crun"],
                    hosts=(host,),
                    variable=NODE_RUNTIMES,
                    value=handler.name,
                )
            if absent and (handler.path or not coming):
                yield Finding(
                    "node.runtime_binary",
                    ERROR,
                    f"the runtime {handler.name} needs {' and '.join(absent)}, which this node does not have",
                    f"{INSTALL.get(handler.name, 'install it')}, or set the entry's path",
                    hosts=(host,),
                    variable=NODE_RUNTIMES,
                    value=handler.name,
                )


def _lacks_oci_runtime(facts: NodeFacts) -> bool:
    """NVIDIA's runtime starts one from PATH. CRI-O's package has its own in /usr/libexec/crio."""
    binaries = facts.get("binaries") or {}
    return not (binaries.get("crun") or binaries.get("runc") or (facts.get("nvidia") or {}).get("operator"))


def _coming_runtime(observed: Observed, host: str, found: str) -> str:
    """The containerd version that this run installs on a new node; empty if there is none or it is not known yet."""
    given, bundle = observed.inventory.variables.get(host, {}), observed.around.bundle
    asked = str(observed.inventory.value("kubeops_container_runtime_version", host) or "").removeprefix("v")
    if observed.state(host) != ABSENT or str(given.get("container_runtime_source")) == "preinstalled":
        return ""
    if asked or any(name in given for name in bundled_runtime.SOURCES) or not isinstance(bundle, Mapping):
        return asked
    versions = bundled_runtime.offered(bundle, str(observed.facts[host].get("arch")))
    return bundled_runtime.choose(versions, found, live=observed.live_runtime)


def runtime_packages(observed: Observed, __: Thresholds) -> Iterator[Finding]:
    """No repository of a system with dnf has cri-dockerd, unless somebody added one; the role asks it in time."""
    for host, facts in observed.nodes():
        given = observed.inventory.variables.get(host, {})
        binaries = facts.get("binaries") or {}
        elsewhere = given.get("container_runtime_packages") or given.get("container_runtime_repository")
        if (
            observed.inventory.value("kubeops_container_runtime", host) == "docker"
            and (facts.get("os") or {}).get("id") in rules_kernel.DNF_SYSTEMS
            and str(given.get("container_runtime_source") or "package") == "package"
            and not elsewhere
            and not {"dockerd", "cri-dockerd"} <= set(binaries)
        ):
            yield Finding(
                "node.runtime_packages",
                WARNING,
                "this system has no packages of Docker Engine and cri-dockerd, unless you added a repository",
                "name your repository in container_runtime_repository, install both and set "
                "container_runtime_source=preinstalled, or use containerd",
                hosts=(host,),
                variable="kubeops_container_runtime",
                value="docker",
            )
