# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What the module node_compare does with its options: the check runs of other modules, in one process."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from importlib import import_module
from typing import Any

from ansible.module_utils.common.arg_spec import ArgumentSpecValidator

from .._core import os_errors
from .._core.errors import KubeopsError
from .._core.module_call import Call, failure

MODULES = (
    "bundle_install",
    "cert_issue",
    "cluster_dns",
    "cluster_verify",
    "cni_bridge",
    "coredns_spread",
    "etcd_backup",
    "etcd_instance",
    "etcd_verify",
    "kube_apply",
    "kube_proxy_mode",
    "kubeadm_reconfigure",
    "kubelet_csr_approve",
    "load_balancer",
    "managed_files",
    "network_policies",
    "node_firewall",
    "node_hardening",
    "node_metadata",
    "node_settings",
    "node_verify",
    "nodelocaldns",
    "old_copies",
    "packages",
    "pod_addresses_info",
    "pod_network",
    "runtime_classes",
    "windows_verify",
)
PART: dict[str, Any] = {
    "name": {"type": "str", "required": True},
    "module": {"type": "str", "required": True, "choices": list(MODULES)},
    # Contents of files are among them, so PrivateModule hides them. With no_log, ansible-core 2.22 would mask every
    # path, address and version in all later output. Each part says which of its values are secret.
    "options": {"type": "dict", "default": {}},
}
OPTIONS: dict[str, Any] = {"parts": {"type": "list", "elements": "dict", "default": [], "options": PART}}
# Large, and printed by the task that makes the change.
OMITTED_KEYS = ("diff", "warnings")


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
    """The result of one part's module. An error is returned as a result, since an earlier step may fix it."""
    # Only now: to compile all of them takes a node longer than to answer.
    code = import_module(f".{part['module']}", __package__)
    checked = ArgumentSpecValidator(code.OPTIONS).validate(part["options"])
    if checked.error_messages:
        raise KubeopsError(f"the options of {part['name']} are wrong", seen="; ".join(checked.error_messages))
    question = Question(checked.validated_parameters, module)
    try:
        found = code.run(question)
    except KubeopsError as error:
        found = {"changed": True, "failed": True, **failure(error)}
    except OSError as error:
        found = {"changed": True, "failed": True, **failure(os_errors.explained(error))}
    module.no_log_values |= question.no_log_values
    return {key: value for key, value in found.items() if key not in OMITTED_KEYS}


def run(module: Call) -> dict[str, Any]:
    """Ask every part."""
    parts = {part["name"]: answer(module, part) for part in module.params["parts"]}
    return {"changed": False, "parts": parts, "differs": [name for name, part in parts.items() if part["changed"]]}


def sent_along() -> tuple[object, ...]:
    """Return the code of MODULES. No node calls this, but Ansible sends a node only what an import statement names."""
    from . import (  # noqa: PLC0415
        bundle_install,
        cert_issue,
        cluster_dns,
        cluster_verify,
        cni_bridge,
        coredns_spread,
        etcd_backup,
        etcd_instance,
        etcd_verify,
        kube_apply,
        kube_proxy_mode,
        kubeadm_reconfigure,
        kubelet_csr_approve,
        load_balancer,
        managed_files,
        network_policies,
        node_firewall,
        node_hardening,
        node_metadata,
        node_settings,
        node_verify,
        nodelocaldns,
        old_copies,
        packages,
        pod_addresses_info,
        pod_network,
        runtime_classes,
        windows_verify,
    )

    return (
        bundle_install, cert_issue, cluster_verify, cni_bridge, coredns_spread, etcd_instance, etcd_verify, kube_apply,
        kubeadm_reconfigure, kubelet_csr_approve, load_balancer, managed_files, node_hardening, node_metadata,
        node_firewall, node_settings, node_verify, old_copies, packages, pod_addresses_info, windows_verify,
        kube_proxy_mode, pod_network, cluster_dns, runtime_classes, network_policies, etcd_backup, nodelocaldns,
    )  # fmt: skip
