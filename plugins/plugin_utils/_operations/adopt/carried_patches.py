# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Carries Kubespray's kubeadm_patches into the inventory."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from pathlib import Path

from ansible import constants

from ....module_utils._core import files
from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._core.plan import Plan, Step, named_diff
from ....module_utils._kube import static_pod
from ..._inventory import patch_names, secret_text
from . import inventory_files
from .carried_model import Seen

VARIABLE = "kubeops_patches"


def wanted(seen: Seen, secrets: Collection[str]) -> dict[str, str]:
    """The patches that are in effect, by file name; none if the inventory has its own. Raises Refusal.

    Kubespray's kubelets do not read the file that kubeadm patches. Its CoreDNS and etcd.service are not kubeadm's.
    """
    if seen.given.get(VARIABLE) or not seen.part("kubelet"):
        return {}
    targets = (*static_pod.KUBERNETES, *(("etcd",) if seen.part("stacked") else ()))
    by_host = {
        host: {
            path: text
            for path, text in seen.found[host]["patches"].items()
            if Path(path).name.startswith(targets) and patch_names.is_read(Path(path).name)
        }
        for host in seen.part("cluster")
    }
    first, patches = next(iter(by_host.items()))
    differing = [host for host, own in by_host.items() if own != patches]
    secret = [path for path, text in patches.items() if text is None or secret_text.contains(text, secrets)]
    for failed, evidence in (
        (secret, f"{some(secret)} on {first} may contain credentials"),
        (differing, f"those of {some(differing)} differ from those of {first}"),
    ):
        if failed:
            fix = f"copy them to the controller, and set {VARIABLE}. It can be a host variable"
            raise Refusal("the kubeadm patches cannot be carried over", evidence, fix, rule="take_over.inventory")
    return {Path(path).name: text for path, text in patches.items()}


def staged(patches: Mapping[str, str]) -> str:
    """A directory that lasts until the run ends. The plan needs the patches before the inventory has them."""
    directory = Path(constants.DEFAULT_LOCAL_TMP, "kubeops-patches")
    directory.mkdir(exist_ok=True)
    for name, text in patches.items():
        files.write_atomic(str(directory / name), text)
    return str(directory)


def write(inventory: str, patches: Mapping[str, str], *, check: bool) -> Plan:
    """Create the inventory's directory of patches. Raises Refusal if it has others."""
    directory = Path(inventory, inventory_files.PATCHES)
    present = {path.name: files.read_text(str(path)) for path in directory.glob("*") if path.is_file()}
    if not patches or present == patches:
        return Plan()
    if present:
        fix = f"remove it, or set {VARIABLE} to it"
        raise Refusal(
            f"{directory} has other patches than the nodes", some(sorted(present)), fix, rule="take_over.inventory"
        )
    inventory_files.write(directory, patches, check=check)
    diffs = tuple(named_diff(str(directory / name), "", text) for name, text in patches.items())
    return Plan((Step("create", str(directory), "it keeps Kubespray's kubeadm_patches"),), diffs=diffs)
