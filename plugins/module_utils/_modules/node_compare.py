# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the module node_compare does with its options: the check runs of other modules, in one process."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field
from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from .._core import os_errors
from .._core.edge import Call, failure
from .._core.errors import KubeopsError
from . import (
    bundle_install,
    cert_issue,
    cluster_verify,
    cni_bridge,
    coredns_spread,
    etcd_instance,
    etcd_verify,
    kube_apply,
    kubeadm_reconfigure,
    kubelet_csr_approve,
    load_balancer,
    managed_files,
    node_hardening,
    node_metadata,
    node_settings,
    node_verify,
    old_copies,
    packages,
    pod_addresses_info,
)

MODULES: dict[str, tuple[dict[str, Any], Callable[[Call], dict[str, Any]]]] = {
    "bundle_install": (bundle_install.OPTIONS, bundle_install.run),
    "cert_issue": (cert_issue.OPTIONS, cert_issue.run),
    "cluster_verify": (cluster_verify.OPTIONS, cluster_verify.run),
    "cni_bridge": (cni_bridge.OPTIONS, cni_bridge.run),
    "coredns_spread": (coredns_spread.OPTIONS, coredns_spread.run),
    "etcd_instance": (etcd_instance.OPTIONS, etcd_instance.run),
    "etcd_verify": (etcd_verify.OPTIONS, etcd_verify.run),
    "kube_apply": (kube_apply.OPTIONS, kube_apply.run),
    "kubeadm_reconfigure": (kubeadm_reconfigure.OPTIONS, kubeadm_reconfigure.run),
    "kubelet_csr_approve": (kubelet_csr_approve.OPTIONS, kubelet_csr_approve.run),
    "load_balancer": (load_balancer.OPTIONS, load_balancer.run),
    "managed_files": (managed_files.OPTIONS, managed_files.run),
    "node_hardening": (node_hardening.OPTIONS, node_hardening.run),
    "node_metadata": (node_metadata.OPTIONS, node_metadata.run),
    "node_settings": (node_settings.OPTIONS, node_settings.run),
    "node_verify": (node_verify.OPTIONS, node_verify.run),
    "old_copies": (old_copies.OPTIONS, old_copies.run),
    "packages": (packages.OPTIONS, packages.run),
    "pod_addresses_info": (pod_addresses_info.OPTIONS, pod_addresses_info.run),
}
PART: dict[str, Any] = {
    "name": {"type": "str", "required": True},
    "module": {"type": "str", "required": True, "choices": sorted(MODULES)},
    # Contents of files are among them.
    "options": {"type": "dict", "default": {}, "no_log": True},
}
OPTIONS: dict[str, Any] = {"parts": {"type": "list", "elements": "dict", "default": [], "options": PART}}
# Large, and printed by the task that makes the change.
NOT_TOLD = ("diff", "warnings")


@dataclass
class Question:
    """A call of another module in check mode."""

    params: dict[str, Any]
    asking: Call
    check_mode: bool = True
    no_log_values: set[str] = field(default_factory=set)

    @property
    def tmpdir(self) -> str:
        """That of the module which asks."""
        return self.asking.tmpdir

    def get_bin_path(self, arg: str, required: bool = False, opt_dirs: list[str] | None = None) -> str | None:
        """Absolute path of an executable, or None."""
        return self.asking.get_bin_path(arg, required, opt_dirs)


def answer(module: Call, part: Mapping[str, Any]) -> dict[str, Any]:
    """What the module of one part says; an error of it is its answer, since what comes before may mend it."""
    options, run_part = MODULES[part["module"]]
    checked = ArgumentSpecValidator(options).validate(part["options"])
    if checked.error_messages:
        raise KubeopsError(f"the options of {part['name']} are wrong", seen="; ".join(checked.error_messages))
    question = Question(checked.validated_parameters, module)
    try:
        found = run_part(question)
    except KubeopsError as error:
        found = {"changed": True, "failed": True, **failure(error)}
    except OSError as error:
        found = {"changed": True, "failed": True, **failure(os_errors.explained(error))}
    module.no_log_values |= question.no_log_values
    return {key: value for key, value in found.items() if key not in NOT_TOLD}


def run(module: Call) -> dict[str, Any]:
    """Ask every part."""
    # All options together count as secrets. What each part says of its own is enough, and reasons stay readable.
    module.no_log_values.clear()
    parts = {part["name"]: answer(module, part) for part in module.params["parts"]}
    return {"changed": False, "parts": parts, "differs": [name for name, part in parts.items() if part["changed"]]}
