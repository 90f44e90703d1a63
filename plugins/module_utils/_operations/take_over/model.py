# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the parts of a take-over share: their input, and the place for Kubespray's files."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from functools import cached_property
from pathlib import Path

from ..._core import files, paths
from ..._core.plan import Plan, Step
from ..._core.runner import Runner
from ..._kubeadm import config, generate
from ..endpoint.plan import Wanted

BIN_DIR = "/usr/local/bin"
# Unlike backups, these files do not expire.
KEPT = paths.KUBESPRAY_KEPT
RETIRE = "retire"
SYSTEMCTL_SECONDS = 180.0


@dataclass(frozen=True)
class Request:
    """The inventory's settings for one node.

    documents: kubeadm's configuration; empty on a worker. address: that of its API server.
    unit_files: the kubelet's unit and drop-in by path. bin_dir: where the package source installs binaries.
    helm_release: one that the playbook moves to the new endpoint.
    """

    runner: Runner
    endpoint: Wanted
    api_port: int = 6443
    documents: tuple[config.Document, ...] = ()
    address: str = ""
    unit_files: Mapping[str, str] = field(default_factory=dict)
    bin_dir: str = BIN_DIR
    helm_release: str = ""

    @cached_property
    def manifests(self) -> Mapping[str, str]:
        """The static pods as create_cluster would write them."""
        return generate.without_api(self.runner, self.documents).manifests

    @property
    def external_etcd(self) -> Mapping[str, str]:
        """kubeadm's settings for the group etcd; empty if the members become static pods."""
        return next((document["etcd"].get("external") or {} for document in self.documents if "etcd" in document), {})

    def systemctl(self, *arguments: str) -> None:
        """Run systemctl."""
        self.runner.run(["systemctl", *arguments], timeout=SYSTEMCTL_SECONDS)


@dataclass(frozen=True)
class Part:
    """plan observes and decides. act may be repeated after an interruption, and leaves the plan empty."""

    plan: Callable[[Request], Plan]
    act: Callable[[Request, Plan], None]


def was_kubesprays() -> bool:
    """Whether Kubespray installed this node."""
    return Path(paths.KUBESPRAY_KUBELET_FLAGS).exists() or Path(KEPT).is_dir()


def retirement(*candidates: str) -> tuple[Step, ...]:
    """A step for each of these files that exists."""
    return tuple(Step(RETIRE, path, f"it moves to {KEPT}") for path in candidates if Path(path).is_file())


def kept_path(path: str) -> str:
    """Where a file is kept. Creates the directory."""
    target = Path(KEPT, path.lstrip("/"))
    Path(KEPT).mkdir(mode=0o700, parents=True, exist_ok=True)
    target.parent.mkdir(parents=True, exist_ok=True)
    return str(target)


def keep(path: str) -> None:
    """Copy a file, if it exists."""
    if Path(path).is_file():
        target = kept_path(path)
        files.copy(path, target)
        files.sync(target)
        files.sync_directory(str(Path(target).parent))


def retire(request: Request, planned: Plan) -> None:
    """Move the files of these steps, in their order. The last one is what tells a repeated run that work is left."""
    due = [step.target for step in planned.steps if step.action == RETIRE]
    for path in due:
        if path == due[-1]:
            request.systemctl("daemon-reload")  # one of the others may have been a unit
        keep(path)
        files.remove(path)
