# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Upgrade gates for package sources, and for a kubelet unit or binaries that another tool installed (pure)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from pathlib import PurePosixPath
from typing import Any

from ....module_utils._core.finding import ERROR, Finding
from ....module_utils._version.verdict import Verdict, verdict
from .. import installation
from . import package_sources

BINARIES, FILES = "gate.binaries", "gate.kubelet_files"
SOURCE = "https://kubernetes.io/docs/setup/production-environment/tools/kubeadm/kubelet-integration/"


def gates(nodes: Mapping[str, Mapping[str, Any]]) -> list[Verdict]:
    """nodes: the facts kubeops_upgrade by node name."""
    seen = {name: facts.get("installation") or {} for name, facts in nodes.items()}
    binaries = [
        finding for name, facts in nodes.items() for finding in _binaries(name, seen[name], facts.get("target") or {})
    ]
    unread = [finding for name in nodes for finding in installation.unread(FILES, name, seen[name])]
    return [
        verdict(BINARIES, "every node will run the binaries that the upgrade installs", SOURCE, binaries),
        verdict(FILES, "every kubelet reads the files that kubeadm writes", SOURCE, unread),
        *package_sources.gates({name: facts["packages"] for name, facts in nodes.items() if facts.get("packages")}),
    ]


def _binaries(name: str, seen: installation.Seen, target: Mapping[str, str]) -> Iterator[Finding]:
    """target: the source and directory of the new binaries; empty if another tool installs them."""
    if not seen or target.get("source") not in ("bundle", "repository"):
        return
    packages = target["source"] == "repository"
    directory = installation.PACKAGES_BIN_DIR if packages else target["bin_dir"]
    # The kubeadm package brings a drop-in that starts its own kubelet, unless a later one overrides it.
    switched = packages and not (seen["kubeadm_drop_in"] or seen.get("start_overridden"))
    started = "" if switched else installation.other_kubelet(seen, directory)
    others = sorted({*installation.shadowing(seen, directory).values(), started} - {""})
    place = PurePosixPath(seen["binaries"].get("unit", {}).get("path") or f"{directory}/kubelet").parent
    bundle = f"for this host, set kubeops_package_source=bundle and upgrade_cluster_bin_dir={place}"
    if packages and installation.would_lose_settings(seen):
        yield installation.replaced(BINARIES, name, seen, bundle)
    elif others:
        message = f"the upgrade installs into {directory}, but the node would still run {' and '.join(others)}"
        fix = "remove what the kubelet unit does not use" if str(place) == str(PurePosixPath(directory)) else bundle
        yield Finding(BINARIES, ERROR, message, fix, (name,))
