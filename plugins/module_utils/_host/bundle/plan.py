# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Plans which bundle files a node is missing (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field

from ..._core.plan import Plan, Refused, Step
from .manifest import BundleFile, by_digest

INSTALL, EXTRACT, IMPORT = "install", "extract", "import"
# Changing these on a node that has joined is an upgrade, which has its own order and rules.
VERSIONED = ("kubeadm", "kubelet", "kubectl")


@dataclass(frozen=True)
class Observed:
    """`hashes`: sha256 of each installed file, by path. `archives`: sha256 of each completely extracted archive, by
    name. `images`: image ID by reference; None if the runtime is not responding. `versions`: versions of installed
    Kubernetes binaries with a different hash.
    """

    hashes: Mapping[str, str] = field(default_factory=dict)
    archives: Mapping[str, str] = field(default_factory=dict)
    images: Mapping[str, str] | None = None
    versions: Mapping[str, str] = field(default_factory=dict)
    in_cluster: bool = False


@dataclass(frozen=True)
class Layout:
    """Directories of the node."""

    bin_dir: str = "/usr/bin"
    cni_bin_dir: str = "/opt/cni/bin"
    runtime_dir: str = "/usr/local/bin"

    def target(self, file: BundleFile) -> str:
        """The destination of the file, or of its contents if it is an archive."""
        if file.kind == "cni_plugins":
            return self.cni_bin_dir
        if file.kind == "runtime":
            return self.runtime_dir if is_archive(file) else f"{self.runtime_dir}/{file.name}"
        return f"{self.bin_dir}/{file.name}"


def is_archive(file: BundleFile) -> bool:
    return file.path.endswith((".tgz", ".tar.gz"))


def plan_install(files: Sequence[BundleFile], seen: Observed, layout: Layout, allow_version_change: bool) -> Plan:
    """Steps for the missing files. Refuses to change the version of a binary on a node that has joined."""
    steps = tuple(step for file in files for step in _steps(file, seen, layout))
    refusals = () if allow_version_change or not seen.in_cluster else tuple(_refusals(files, seen, layout))
    return Plan(
        steps=steps,
        refusals=refusals,
        before="",
        after="".join(f"{step.action} {step.target} ({step.reason})\n" for step in steps),
    )


def _steps(file: BundleFile, seen: Observed, layout: Layout) -> Iterator[Step]:
    data = {"file": file}
    if file.kind == "image":
        found = (seen.images or {}).get(by_digest(file.name))
        if found != file.image_id:
            yield Step(IMPORT, file.name, "a different image has this name" if found else "missing", data)
    elif is_archive(file):
        if seen.archives.get(file.name) != file.sha256:
            yield Step(EXTRACT, layout.target(file), f"{file.name} {file.version} is not installed", data)
    else:
        target = layout.target(file)
        found = seen.hashes.get(target)
        if found != file.sha256:
            yield Step(INSTALL, target, f"is not {file.version}" if found else "missing", data)


def _refusals(files: Sequence[BundleFile], seen: Observed, layout: Layout) -> Iterator[Refused]:
    """kubeadm may return to the version of the installed kubelet: a failed upgrade leaves a newer one."""
    same_kubelet = any(file.name == "kubelet" and file.sha256 == seen.hashes.get(layout.target(file)) for file in files)
    for file in files:
        if file.name == "kubeadm" and same_kubelet:
            continue
        installed = seen.versions.get(file.name, file.version)
        if file.kind == "binary" and file.name in VERSIONED and installed != file.version:
            yield Refused(
                rule="version-change",
                evidence=f"{file.name} is {installed}, wanted {file.version}, and this node is a member of a cluster",
                variable="kubeops_version",
                fix=f"set kubeops_version to {installed.lstrip('v')}, or upgrade the cluster",
            )


def needed_paths(plan: Plan) -> list[str]:
    """Paths inside the bundle that the plan reads."""
    return [step.data["file"].path for step in plan.steps]


def parse_kubernetes_version(output: str) -> str:
    """Extract ``v1.36.3`` from a Kubernetes binary's version output; empty if it has no version."""
    found = re.search(r"v\d+\.\d+\.\d+\S*", output)
    return found.group(0).rstrip('",') if found else ""
