# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Prepares a joining node for a cluster whose certificatesDir is not /etc/kubernetes/pki, as with Kubespray.

kubeadm writes a control plane node's certificates to certificatesDir, and every kubelet gets its clientCAFile there
(cmd/kubeadm/app/componentconfigs/kubelet.go). But a join writes the CA to /etc/kubernetes/pki, which this collection
reads too. So both must be the same directory.
"""

from __future__ import annotations

from pathlib import Path

from .._core import files, paths
from .._core.errors import Refusal


def link(directory: str, *, control_plane: bool) -> None:
    """Make both paths lead to one directory. Raises Refusal if both have files on a control plane node."""
    theirs, default = Path(directory or paths.PKI), Path(paths.PKI)
    if theirs.resolve() == default.resolve():
        if directory and default.is_symlink():
            default.resolve().mkdir(mode=0o755, parents=True, exist_ok=True)
        return
    # kubeadm refuses to join a worker that already has pki/ca.crt.
    if not control_plane and (theirs / "ca.crt").exists():
        return
    if _is_unused(default):
        _link(default, theirs)
    elif _is_unused(theirs):
        _link(theirs, default)
    else:
        raise Refusal(
            f"the cluster keeps its certificates in {theirs}, but this node also has {default}, so it has not joined",
            seen="both directories have files",
            fix=f"move the files that you need to {theirs}, remove {default}, then run again",
            rule="join.certificates_dir",
        )


def _is_unused(path: Path) -> bool:
    return not path.exists() or (not path.is_symlink() and not any(path.iterdir()))


def _link(path: Path, target: Path) -> None:
    target.mkdir(mode=0o755, parents=True, exist_ok=True)
    path.parent.mkdir(mode=0o755, parents=True, exist_ok=True)
    if path.is_dir():
        path.rmdir()
    files.link_atomic(str(path), str(target))
