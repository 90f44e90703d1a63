# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Verification of Windows nodes: after a join, after an upgrade, and in the playbook verify_windows."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

from ansible.release import __version__ as ansible_version

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ..._inventory.cluster_nodes import node_names
from ..._run.host import WINDOWS, Host
from ..._run.inputs import PerHost, Result
from ..._run.run_notes import collection_version
from ..._run.step import SHOWN, WINDOWS_ROLE, WRITTEN, Steps, cluster_step, cluster_step_on_demand
from ..._windows import report, state
from ..create import cluster

AGNHOST = "e2e-test-images/agnhost:2.53"


def _hosts(host: Host) -> list[str]:
    windows = set(host.group(WINDOWS))
    return [name for name in host["ansible_play_hosts"] if name in windows and not _unmanaged(host, name)]


def _unmanaged(host: Host, name: str) -> bool:
    facts = host.node_of(name).get("windows")
    return bool(facts and state.unmanaged(facts))


def network(host: Host) -> dict[str, Any] | None:
    """Options of windows_verify for the managed Windows nodes of this run; None without any."""
    hosts = _hosts(host)
    if not hosts:
        return None
    timeout = host.get("windows_worker_pod_timeout")
    return {
        "nodes": node_names(hosts, host.hostvars),
        "pod_network": host["kubeops_cni"] == "flannel",
        "network": cluster.network(host),
        **({} if timeout is None else {"timeout": timeout}),
    }


def network_after_upgrade(host: Host) -> dict[str, Any] | None:
    """Options of windows_verify for the node that has just been upgraded."""
    if _unmanaged(host, host.name):
        return None
    return {
        "nodes": [host["kubeops_node_name"]],
        "pod_network": False,
        "upgraded_to": host["windows_worker_version"],
        "timeout": host["windows_worker_pod_timeout"],
    }


def workload(host: Host) -> dict[str, Any] | None:
    """Options of windows_verify with test pods; None without Windows nodes."""
    hosts = _hosts(host)
    pods = {
        "image": host["windows_worker_verify_image"],
        "server_image": host.get("cluster_verify_image") or f"{host.setting('kubeops_image_repository')}/{AGNHOST}",
        "dns_domain": host.setting("kubeops_dns_domain"),
    }
    options = {
        "nodes": node_names(hosts, host.hostvars),
        "pod_network": host.setting("kubeops_cni") == "flannel",
        "timeout": host["windows_worker_pod_timeout"],
        "test_pods": pods,
    }
    return options if hosts else None


def make_report(host: Host, *, gathered: PerHost, tested: Result) -> dict[str, Any]:
    """The report to print and to write, and the error message if a check failed."""
    hosts = dict(zip(node_names(_hosts(host), host.hostvars), _hosts(host)))
    if not hosts:
        fix = "add the servers to the group windows_workers with their connection variables, and check --limit"
        raise Refusal("There are no managed Windows workers to verify", fix=fix, rule="windows.none")
    servers = {node: host.node_of(name).get("windows") for node, name in hosts.items()}
    errors = {node: str(gathered[name].get("msg") or "") for node, name in hosts.items()}
    checks = [check for node in hosts for check in report.of_server(node, servers[node], errors[node])]
    checks += _cluster_checks(tested, list(hosts))
    text = report.text(_heading(host), servers, checks)
    failed = list(dict.fromkeys(check["node"] for check in checks if check["fix"]))
    failure = f"Checks failed on {some(failed)}. The report above shows each failure with its fix." if failed else ""
    return {SHOWN: [text], WRITTEN: {host["windows_worker_verify_dest"]: text}, "failure": failure}


def _cluster_checks(result: Mapping[str, Any], nodes: Sequence[str]) -> list[report.Check]:
    if "checks" in result:
        return list(result["checks"])
    error = {"name": "API server", "detail": " ".join(str(result.get("msg")).split()), "fix": "run diagnose_cluster"}
    return [{"node": node, **error} for node in nodes]


def _heading(host: Host) -> str:
    mode = " (check mode: no test pods)" if host.get("ansible_check_mode") else ""
    versions = f"kubeops.cluster {collection_version()}, ansible-core {ansible_version}"
    return f"verify_windows{mode}: {versions}, pod network {host.setting('kubeops_cni')}"


STEPS: Steps = {
    "windows_network": cluster_step("cluster_verify", "windows_verify", network),
    "windows_network_after_upgrade": cluster_step_on_demand(WINDOWS_ROLE, "windows_verify", network_after_upgrade),
    "windows_test_pods": cluster_step_on_demand(WINDOWS_ROLE, "windows_verify", workload),
}
