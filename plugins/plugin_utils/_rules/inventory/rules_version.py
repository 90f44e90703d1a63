# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about the Kubernetes version and the bundle it comes from (pure)."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ....module_utils._core import forms
from ....module_utils._core.finding import ERROR, WARNING, Finding, shown
from ....module_utils._host.bundle.manifest import WINDOWS
from ....module_utils._version.releases import (
    AS_OF,
    KNOWN,
    NEWEST,
    NEWEST_TESTED,
    OLDEST_MANAGED,
    RECOMMENDED,
    release,
    supported,
)
from ....module_utils._version.version import KubeVersion, Minor
from ..._inventory.model import Inventory, Surroundings

TO_OLDEST_MANAGED = f"upgrade an existing cluster to {OLDEST_MANAGED} with kubeadm first (docs/old_clusters.md)"


def wanted(inventory: Inventory) -> KubeVersion | None:
    """The version in the inventory; None if it is missing or malformed."""
    given = str(inventory.value("kubeops_version")).strip()
    return KubeVersion.parse(given) if forms.EXACT_VERSION.fullmatch(given) else None


def version_form(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The version must be exact. The playbooks have replaced a minor version with a release by now."""
    given = inventory.value("kubeops_version")
    if not inventory.hosts or wanted(inventory) is not None:
        return
    if given == "":
        yield _version("version.missing", "", "is required", f"write kubeops_version: {RECOMMENDED}")
        return
    message, vendor = "is not an exact Kubernetes version", forms.vendor(str(given))
    if vendor:
        message = f"is a vendor build ({vendor}), not an upstream Kubernetes release"
    elif isinstance(given, float):
        message += ": YAML reads it as a decimal number, and drops trailing zeros"
    elif forms.MINOR_VERSION.fullmatch(str(given)):
        message += ": only the collection's playbooks look up the newest patch release, not its roles"
    hint = f"write the version in quotes: kubeops_version: '{_example(given)}'"
    yield _version("version.malformed", shown(given), message, hint)


def _example(given: Any) -> str:
    """The release that was probably meant. A one-digit minor version is taken for one that lost its zero: 1.40."""
    match = re.match(r"\s*v?1\.(\d+)", str(given), re.IGNORECASE)
    if not match:
        return forms.version(str(given)) or RECOMMENDED
    return forms.version(str(given)) or f"1.{match[1]}{'0' if len(match[1]) == 1 else ''}.0"


def version_supported(inventory: Inventory, around: Surroundings) -> Iterator[Finding]:
    """https://kubernetes.io/releases/patch-releases/"""
    version = wanted(inventory)
    if version is None:
        return
    listed = ", ".join(map(str, supported(around.today))) or f"newer than {NEWEST}"
    known = release(version.line)
    if version.line < OLDEST_MANAGED:
        message = f"is older than {OLDEST_MANAGED}, the oldest minor version that this collection can manage"
        fix = f"for a new cluster, use a supported minor version ({listed}): write kubeops_version: {RECOMMENDED}"
        fix = f"{TO_OLDEST_MANAGED}; {fix}"
        yield _version("version.too_old", str(version), message, fix)
    elif known is None:
        known_on = f"{AS_OF}, {KNOWN.age(around.today)} days ago"
        message = f"is newer than {NEWEST}, the newest minor version known on {known_on}; it is treated like {NEWEST}"
        yield _version(
            "version.unknown", str(version), message, "update the collection if a newer release is available", WARNING
        )
    elif around.today > known.end_of_life:
        message = f"is end of life: support for {version.line} ended on {known.end_of_life}"
        fix = f"use a supported minor version ({listed}); for an existing cluster, run upgrade_cluster"
        yield _version("version.end_of_life", str(version), message, fix, around.end_of_life)
    elif version.line > NEWEST_TESTED:
        message = f"is untested: this collection knows the changes of {version.line}, but has never run it"
        fix = f"try it on a test cluster first; for a new cluster, write kubeops_version: {RECOMMENDED}"
        yield _version("version.untested", str(version), message, fix, WARNING)


def _version(rule: str, value: str, message: str, fix: str, level: str = ERROR) -> Finding:
    return Finding(rule, level, message, fix, variable="kubeops_version", value=value)


def bundle(inventory: Inventory, around: Surroundings) -> Iterator[Finding]:
    """The bundle must exist and contain the version."""
    if inventory.value("kubeops_package_source") != "bundle":
        return
    path = str(inventory.value("kubeops_bundle"))
    if not isinstance(around.bundle, Mapping):
        yield Finding(
            "bundle.unreadable",
            ERROR,
            str(around.bundle or "no bundle was found"),
            "build one with playbooks/build_bundle.yml, or set kubeops_package_source to repository",
            variable="kubeops_bundle",
            value=path,
        )
        return
    version, has = wanted(inventory), bundle_versions(around.bundle)
    if version is not None and str(version) not in has:
        listed = ", ".join(has) or "no Kubernetes version"
        message = f"is not in the bundle {path}, which has {listed}"
        yield _version(
            "bundle.version", str(version), message, "use a version from the bundle, or add it with build_bundle.yml"
        )
    own = [inventory.variables.get(host, {}) for host in inventory.group("windows_workers")]
    bundled = any(
        variables.get("windows_worker_source", variables.get("kubeops_package_source")) == "bundle" for variables in own
    )
    if version is not None and bundled and str(version) not in bundle_versions(around.bundle, windows=True):
        fix = f"add it with build_bundle.yml and bundle_archs: [amd64, {WINDOWS}]"
        yield _version("bundle.windows", str(version), f"is not in the bundle {path} for windows_workers", fix)


def bundle_versions(manifest: Mapping[str, Any], *, windows: bool = False) -> list[str]:
    """Kubernetes versions whose kubelet is in the bundle, oldest first, without a leading v."""
    found = {KubeVersion.parse(entry["version"]) for entry in _kubelets(manifest, windows)}
    return [str(version) for version in sorted(found)]


def bundle_architectures(manifest: Mapping[str, Any], version: KubeVersion) -> list[str]:
    """Architectures the bundle has that version for."""
    entries = (entry for entry in _kubelets(manifest) if KubeVersion.parse(entry["version"]) == version)
    return sorted({str(entry.get("arch", "")) for entry in entries})


def _kubelets(manifest: Mapping[str, Any], windows: bool = False) -> list[Mapping[str, Any]]:
    found = [
        file for file in manifest.get("files", ()) if (file.get("kind"), file.get("name")) == ("binary", "kubelet")
    ]
    return [file for file in found if (file.get("arch") == WINDOWS) == windows]


def line(inventory: Inventory) -> Minor:
    """The wanted minor version, or the newest known one if the version is malformed, which another rule reports."""
    version = wanted(inventory)
    return version.line if version else NEWEST


RULES = (version_form, version_supported, bundle)
