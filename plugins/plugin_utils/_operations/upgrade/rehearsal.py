# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""The upgrade rehearsal: selects the host, and reports the result."""

from __future__ import annotations

from typing import Any, TypedDict

from ....module_utils._core import paths
from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.finding import ERROR, Finding, table
from ..._run.host import Host
from ..._run.inputs import PerHost
from ..create.control_plane import patches as patch_files_of
from ..create.control_plane import patches_directory

ROLE = "rehearse_upgrade"
# Separate from the control plane's own patches, which are not changed.
PATCHES = f"{paths.STATE}/rehearsal"


class Chosen(TypedDict):
    """The control plane node of the rehearsal, and the paths of its binaries and patches.

    downloads: the task files of the role upgrade_cluster that fetch the new version.
    """

    host: str
    version: str
    kubeadm: str
    patches: str
    directory: str
    downloads: list[str]


def chosen(host: Host) -> Chosen:
    """Raises Refusal without a package source."""
    if host["kubeops_package_source"] == "preinstalled":
        raise Refusal(
            "A rehearsal must install the new version's binaries, but no package source is configured",
            "kubeops_package_source is preinstalled",
            "run with -e kubeops_package_source=bundle (docs/bundle.md) or repository",
            rule="preinstalled",
        )
    version = str(host["kubeops_version"]).removeprefix("v")
    # A bundle brings its images. In check mode, there is no kubeadm to list them.
    pulls = host["kubeops_package_source"] != "bundle" and not host["ansible_check_mode"]
    return {
        "host": next(name for name in host.group("control_plane") if name in host["ansible_play_hosts"]),
        "version": version,
        "kubeadm": f"{paths.RELEASES}/v{version}/kubeadm",
        "patches": patches_directory(_patches(host)),
        "directory": PATCHES,
        "downloads": ["download", *(["pull_images"] if pulls else []), "remove_downloads"],
    }


def patches(host: Host) -> dict[str, Any] | None:
    """Options of managed_files for kubeadm's patches; None without any."""
    found = _patches(host)
    return {"files": [{**file, "backup": False} for file in found]} if found else None


def _patches(host: Host) -> list[dict[str, str]]:
    return patch_files_of(host, PATCHES)


def result(host: Host, *, plan: Chosen, copies: PerHost) -> dict[str, Any]:
    """Return the lines to print, and whether the upgrade would work; raises KubeopsError if it would not."""
    chosen_host = plan["host"]
    found = copies[chosen_host]
    findings = [Finding(**{**finding, "hosts": (chosen_host,)}) for finding in found["findings"]]
    works = not any(finding.level == ERROR for finding in findings)
    tried = f"Kubernetes {found['version']} with etcd {found['etcd_version']} on a copy of the data, on {chosen_host}"
    if not works and host.yes(f"{ROLE}_fail"):
        raise KubeopsError(f"The upgrade would fail: {tried}\n{table(findings)}\n")
    summary = f"{tried}: {found['objects']} objects read in {found['seconds'].get('all', 0):g} s"
    lines = [
        f"{'The upgrade would work' if works else 'The upgrade would fail'}: {summary}",
        *table(findings).splitlines(),
    ]
    return {"works": works, "shown": lines, "findings": found["findings"]}
