# SPDX-License-Identifier: GPL-3.0-or-later
"""Runs the cases in tests/unit/fixtures/diagnosis through the log readers and the rules of diagnose_cluster."""

from __future__ import annotations

import tempfile
import time
from pathlib import Path
from typing import Any
from unittest import mock

import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import containers, redaction
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import logs
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.health import diagnosis
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.observed import TEST_PODS

FIXTURES = Path(__file__).parent / "unit" / "fixtures" / "diagnosis"
COMPONENTS = ("etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler")
DESTRUCTIVE = ("rescue_etcd", "restore_etcd", "reset_node", "remove_node", "replace_control_plane")
Data = dict[str, Any]


def load(name: str) -> dict[str, Data]:
    cases: dict[str, Data] = yaml.safe_load((FIXTURES / f"{name}.yml").read_text())
    return cases


def diagnose(case: Data) -> Data:
    """The result of the role's last task."""
    names = list(case["nodes"])
    groups = {"control_plane": [n for n in names if n.startswith("cp")], "workers": [n for n in names if n[0] == "w"]}
    hosts = case.get("limit", names)
    hostvars: dict[str, Data] = {name: {"ansible_host": name, TEST_PODS: case.get("test_pods", {})} for name in names}
    collected = {name: result(case, name) if name in hosts else {} for name in names}
    probed = {name: {"paths": case.get("paths", {}).get(name, [])} for name in hosts}
    variables = {
        "inventory_hostname": hosts[0],
        "groups": groups,
        "hostvars": hostvars,
        "ansible_play_hosts_all": hosts,
        "diagnose_cluster_kubeadm_output": "",
        "diagnose_cluster_dest": "",
        "kubeops_endpoint": case.get("endpoint", ""),
        **case.get("variables", {}),
    }
    return diagnosis.conclude(Host(variables), collected=collected, probed=probed)


def mistakes(case: Data) -> list[str]:
    """How the diagnosis differs from what the case expects."""
    found, expect = diagnose(case), case["expect"]
    first = next(iter(found["causes"]), {"rule": None, "evidence": [], "fix": ""})
    output = " ".join(" ".join(found["shown"]).split())
    never = [*expect.get("never", ()), "crictl", *(() if expect.get("destructive") else DESTRUCTIVE)]
    never += ["Nothing wrong"] if expect["rule"] else []
    checks = {
        f"first rule is {first['rule']}": first["rule"] == expect["rule"],
        "evidence lacks the quote": expect.get("quotes", "") in " ".join(first["evidence"]),
        "fix lacks the advice": expect.get("advises", "") in " ".join((first["fix"], *first.get("commands", ()))),
        "a cause has no command": all(
            one["commands"] or one["inspect"] or "effect of finding" in one["fix"] for one in found["causes"]
        ),
        **{f"output mentions {word}": word not in output for word in never},
    }
    return [mistake for mistake, passed in checks.items() if not passed]


def _merged(healthy: Any, given: Any) -> Any:
    if not (isinstance(healthy, dict) and isinstance(given, dict)):
        return given
    return {**healthy, **{key: _merged(healthy.get(key), value) for key, value in given.items()}}


def result(case: Data, name: str) -> Data:
    """What node_evidence returns on a host."""
    given = case["nodes"][name] or {}
    if case.get("recorded"):
        return {"evidence": given}
    if "unreachable" in given:
        return {"unreachable": True, "msg": given["unreachable"]}
    found = _merged(_healthy_node(case, name), given)
    now = time.time()
    found["logs"] = {
        unit: logs.errors(logs.from_journal(redaction.quotable(journal), now))
        for unit, text in found.pop("journal", {}).items()
        if (journal := "".join(f"{now - 5} {name} {unit}[1]: {line}\n" for line in text.splitlines()))
    }
    found["containers"] = _containers(found["containers"], now)
    if name.startswith("cp"):
        serves = found["facts"]["kubernetes"]["api_ready"]
        found["cluster"] = _cluster(case) if serves else {"ready": False, "seen": "connection refused"}
    return {"evidence": found}


def _healthy_node(case: Data, name: str) -> Data:
    components = COMPONENTS if name.startswith("cp") else ()
    members = [
        {"name": other, "is_learner": False, "works": not {"etcd", "unreachable"} & set(given or ())}
        for other, given in case["nodes"].items()
        if other.startswith("cp")
    ]
    return {
        "facts": {
            "kubernetes": {
                "state": "complete",
                "kubelet_healthy": True,
                "api_ready": True if components else None,
                "components": {component: {} for component in components},
                "markers": {"etcd_data": bool(components)},
            },
            "runtime": {"name": "containerd", "socket": "/run/containerd/containerd.sock", "live": True},
            "services": {unit: {"active": True, "enabled": True} for unit in ("kubelet", "containerd")},
            "disk": {"/": {"free_mib": 20000, "total_mib": 40000}},
            "sysctls": {"net.ipv4.ip_forward": "1"},
        },
        "cgroup_drivers": {"kubelet": "systemd", "runtime": "systemd"},
        "containers": {component: {} for component in components},
        "etcd": {"members": members, "alarms": [], "error": ""} if components else {},
        "network": {"configurations": ["10-pods.conflist"]},
    }


def _containers(given: Data, now: float) -> Data:
    """Write the logs as a runtime does, and read them as the module does."""
    given = {name: one for name, one in given.items() if one is not None}
    listed = {
        name: {"pod": one.get("pod", name), "running": one.get("running", True), "attempt": 1}
        for name, one in given.items()
    }
    with tempfile.TemporaryDirectory() as root:
        for name, one in given.items():
            directory = Path(root, f"kube-system_{listed[name]['pod']}_uid", name)
            directory.mkdir(parents=True)
            for attempt, text in enumerate((one.get("previous_log", ""), one.get("log", ""))):
                lines = (f"2026-01-05T07:00:01Z stderr F {line}\n" for line in text.splitlines())
                (directory / f"{attempt}.log").write_text("".join(lines))
        with mock.patch.multiple(containers, LOGS=root, _listed=lambda: listed):
            return containers.collect(now)


def _cluster(case: Data) -> Data:
    given = dict(case.get("cluster") or {})
    names = list(case["nodes"])
    node = {"ready": True, "reason": "KubeletReady", "pressures": [], "taints": [], "unschedulable": False}
    places = [(app, name) for name in names for app in ("kube-proxy", "flannel", *COMPONENTS * name.startswith("cp"))]
    pods, without = given.pop("pods", []), given.pop("without", ())
    replaced = {(pod["app"], pod["node"]) for pod in pods}
    healthy = [
        {"app": app, "node": name, "name": f"{app}-{name}"}
        for app, name in (*places, ("kube-dns", names[-1]))
        if (app, name) not in replaced and app not in without
    ]
    found: Data = _merged({"ready": True, "nodes": dict.fromkeys(names, node), "tokens": 1}, given)
    return {
        "targets": {"dns_address": "10.96.0.10"},
        **found,
        "nodes": {name: {**node, **one} for name, one in found["nodes"].items() if one},
        "pods": [{"ready": True, "reason": "True", "unscheduled": "", **pod} for pod in (*healthy, *pods)],
    }
