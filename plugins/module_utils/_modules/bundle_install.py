# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Implementation of the module bundle_install."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from .._core import paths
from .._core.errors import KubeopsError
from .._core.module_call import Call
from .._core.plan import Plan, refuse, require_done
from .._core.runner import Runner
from .._host.bundle.act import Installer
from .._host.bundle.manifest import BundleFile, bundle_file
from .._host.bundle.plan import Layout, needed_paths, plan_install
from .._host.bundle.probe import Probe, node_arch
from .._host.bundle.select import for_arch

KINDS = ["binary", "tool", "cni_plugins", "image", "runtime"]

OPTIONS: dict[str, Any] = {
    "bundle": {"type": "path", "required": True},
    "bundle_on_node": {"type": "str", "default": ""},
    "kubernetes_version": {"type": "str", "required": True},
    "control_plane": {"type": "bool", "default": False},
    "test_images": {"type": "bool", "default": True},
    "kinds": {"type": "list", "elements": "str", "choices": KINDS, "default": KINDS[:4]},
    "tools": {"type": "list", "elements": "str", "default": ["crictl"]},
    "runtimes": {"type": "dict", "default": {}},
    "runtime": {"type": "str", "choices": ["containerd", "crio", "docker"], "default": "containerd"},
    "socket": {"type": "path", "default": paths.CRI_SOCKETS["containerd"]},
    "bin_dir": {"type": "path", "default": "/usr/bin"},
    "cni_bin_dir": {"type": "path", "default": "/opt/cni/bin"},
    "allow_version_change": {"type": "bool", "default": False},
    "files": {"type": "list", "elements": "dict", "default": []},
    "sources": {"type": "dict", "default": {}},
}


def run(module: Call) -> dict[str, Any]:
    """Observe and plan; act and verify once the sources are known."""
    params, runner = module.params, Runner(module)
    files = _for_node([bundle_file(entry) for entry in params["files"]], node_arch())
    layout = Layout(params["bin_dir"], params["cni_bin_dir"])
    probe = Probe.start(runner, layout, params["socket"])
    installer = Installer(runner, probe, params["sources"], params["runtime"], params["socket"])

    plan = _plan(probe, files, params["allow_version_change"])
    refuse(plan.refusals)
    if not module.check_mode and plan.changed and params["sources"]:
        installer.apply(plan.steps)
        require_done(_plan(probe, files, True), "files or images from the bundle are still missing after installation")
    if not module.check_mode:
        installer.save_index()
    return {**plan.as_result(), "needed": needed_paths(plan)}


def _for_node(files: Sequence[BundleFile], arch: str) -> tuple[BundleFile, ...]:
    """The files for the node's architecture. Raises if a binary exists only for other architectures."""
    own = for_arch(files, arch)
    missing = {file.name for file in files if file.kind != "image"} - {file.name for file in own}
    if missing:
        raise KubeopsError(
            what=f"the bundle has no {', '.join(sorted(missing))} for this node's architecture, {arch}",
            seen=f"it has them only for {', '.join(sorted({file.arch for file in files if file.name in missing}))}",
            fix=f"rebuild the bundle with {arch} in bundle_archs",
        )
    return own


def _plan(probe: Probe, files: tuple[BundleFile, ...], allow_version_change: bool) -> Plan:
    return plan_install(files, probe.observe(files), probe.layout, allow_version_change)
