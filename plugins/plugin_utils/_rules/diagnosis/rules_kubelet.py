# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A node is NotReady, or its kubelet gets no new certificate (pure)."""

from __future__ import annotations

from collections.abc import Iterator

from ....module_utils._core import paths
from . import containerd_state, known_errors
from .model import CLUSTER, CONTROLLER_MANAGER, LIKELY, POSSIBLE, Cause, Evidence, Node, quote_pod
from .remedy import CREATE_CLUSTER, RESUME, SYSTEM_PODS, Fix, container_log, inspect, journal, limited, query, shell
from .rules_join import unjoined, was_deleted

# A certificate is normally issued within a second or two.
PENDING_SECONDS = 30
# systemd restarts a failed kubelet after ten seconds.
RESTART_SECONDS = 45
# cmd/kubelet/app/server.go, pkg/kubelet/kubelet.go and component-base/cli/run.go.
EXIT_SIGNS = (
    "command failed", "failed to run Kubelet", "failed to load Kubelet config", "unknown flag",
    "Failed to start ContainerManager", "Failed to start cAdvisor", "Failed to listen and serve", "panic: ",
    "fatal error: ", "Failed at step", "Failed to locate executable",
)  # fmt: skip
# The runtime accepts connections, but has no CRI: staging/src/k8s.io/cri-client.
NO_CRI_SIGN = "unknown service runtime.v1"
# Reasons of the Ready condition: pkg/kubelet/runtime.go.
RUNTIME_REASONS = ("container runtime is down", "PLEG is not healthy")
CNI_SIGNS = ("cni plugin not initialized", "no networks found in", "failed to find plugin", "cni config uninitialized")
LINK = "kubelet-client-current.pem"
# cmd/kubelet/app/server.go: without a client certificate, it falls back to the bootstrap kubeconfig, which is gone.
LINK_SIGNS = ("unable to load bootstrap kubeconfig", LINK)
# Why a running kubelet cannot post its status, the most specific first.
API_SIGNS = ("x509: ", "modify node", "system:anonymous", "Unauthorized", "Unable to register", "updating node status")
PRESSURE_FIXES = {
    "MemoryPressure": Fix(
        "find what uses the memory, then set memory limits or add memory",
        inspect("ps -eo rss,pid,comm --sort=-rss | head"),
    ),
    "DiskPressure": Fix("free disk space, or enlarge the disk", inspect("du -xh --max-depth=2 /var | sort -h | tail")),
    "PIDPressure": Fix(
        "find what creates the processes, then set podPidsLimit or raise kernel.pid_max",
        inspect("ps -eo nlwp,pid,comm --sort=-nlwp | head"),
    ),
}


def runtime(seen: Evidence) -> Iterator[Cause]:
    """The container runtime is down, hangs, or does not serve the CRI."""
    for node in seen.reachable:
        found, units = node.facts.get("runtime") or {}, node.runtime_units
        if not units or not (node.joined or seen.unhealthy(node)):
            continue
        logged = next(filter(None, map(node.last_error, units)), "")
        reason = (seen.node_objects.get(node.name) or {}).get("reason", "")
        what = f"the container runtime {node.runtime} is not responding"
        text = f"restart it. If journalctl -u {' -u '.join(units)} shows an error, fix that first"
        fix = Fix(text, shell(f"systemctl restart {' '.join(units)}"))
        damaged = containerd_state.repair(node)
        suspect = damaged or seen.unhealthy(node)
        if not found.get("live"):
            state = "running" if node.service(node.runtime).get("active") else "not running"
            line = node.quote(f"service {node.runtime}", f"{state}; cannot connect to {found.get('socket')}")
        elif suspect and (line := node.search("kubelet", NO_CRI_SIGN, within=RESTART_SECONDS)):
            what = f"the container runtime {node.runtime} does not serve the CRI v1 API"
            plugin = (
                "remove cri from disabled_plugins in /etc/containerd/config.toml, or "
                if units == ("containerd",)
                else ""
            )
            fix = Fix(f"{plugin}upgrade {units[-1]} if it is too old, then restart it", journal(units[-1]))
        elif any(sign in reason for sign in RUNTIME_REASONS):
            line = f"Node {node.name}: {reason}"
        else:
            continue
        if damaged:
            what, (logged, fix) = containerd_state.WHAT, damaged
        yield Cause("kubelet.runtime", (node.host,), what, (line, logged), fix, kind="runtime.state" if damaged else "")


def client_link(seen: Evidence) -> Iterator[Cause]:
    """The symlink to the current client certificate is broken, so the kubelet cannot use or rotate it."""
    new = {node.host for node in unjoined(seen)}
    for node in (node for node in seen.reachable if node.host not in new):
        rows = [r for r in node.observed.get("certificates") or () if LINK in r["path"] and r["verdict"] == "broken"]
        if rows:
            lines = (node.quote(rows[0]["path"], rows[0]["reason"]), node.search("kubelet", *LINK_SIGNS))
            what = "the kubelet's client certificate is missing or unusable"
            fix = Fix("run recover_certificates for these hosts", limited("recover_certificates"))
            yield Cause("kubelet.client_link", (node.host,), what, lines, fix)


def deleted_node(seen: Evidence) -> Iterator[Cause]:
    """A kubelet registers its Node only when it starts."""
    for node in (node for node in seen.reachable if was_deleted(seen, node)):
        lines = (
            f"the cluster has no Node {node.name}",
            node.search("kubelet", "not found", about=f"nodes? .{{1,2}}{node.name}"),
        )
        text = "register it again, with the inventory's labels and taints. If it was meant to leave, run remove_node"
        yield Cause("kubelet.node_deleted", (node.host,), "the Node object was deleted", lines, Fix(text, RESUME))


def pending_requests(seen: Evidence) -> Iterator[Cause]:
    """A running controller manager does not approve or sign the kubelets' certificate signing requests."""
    requests = seen.cluster.get("requests") or ()
    pending = [request for request in requests if request["age"] > PENDING_SECONDS and request["state"] != "denied"]
    managers = [node for node in seen.control_planes if not node.exited(CONTROLLER_MANAGER)]
    if not pending or not managers or not any(pod["ready"] for pod in seen.pods(CONTROLLER_MANAGER)):
        return
    lines = [
        f"CSR {request['name']} from {request['user']}: {request['state']} for {request['age']} s"
        for request in pending[:2]
    ]
    lines += [node.search(CONTROLLER_MANAGER, "certificate", "signing", "csr") for node in managers]
    if pending[0]["state"] == "pending":
        what = "certificate signing requests (CSRs) of kubelets are not being approved"
        text = (
            f"verify that the request comes from your node, then run kubectl certificate approve {pending[0]['name']}"
        )
        fix = Fix(text, query("describe csr"))
    else:
        what = "the controller manager does not sign approved certificate signing requests (CSRs) of kubelets"
        fix = Fix(
            "check /etc/kubernetes/pki/ca.key and the controller manager's --cluster-signing-* flags. With an external "
            "CA, run external_ca",
            inspect(f"ls -l {paths.CA_KEY}; grep cluster-signing {paths.MANIFESTS}/{CONTROLLER_MANAGER}.yaml"),
        )
    yield Cause("kubelet.signer", (CLUSTER,), what, tuple(lines), fix, LIKELY)


def controller_manager(seen: Evidence) -> Iterator[Cause]:
    """No controller manager is ready."""
    nodes = [node for node in seen.control_planes if node.joined and not seen.status_unknown(node.name)]
    if "pods" not in seen.cluster or any(pod["ready"] for pod in seen.pods(CONTROLLER_MANAGER)) or not nodes:
        return
    lines = [
        node.last_error(CONTROLLER_MANAGER)
        if node.has_manifest(CONTROLLER_MANAGER)
        else node.quote(paths.MANIFESTS, "kube-controller-manager.yaml is missing")
        for node in nodes
    ]
    lines += map(quote_pod, seen.pods(CONTROLLER_MANAGER))
    fix = Fix("fix the error in its log", container_log(CONTROLLER_MANAGER))
    what = "no kube-controller-manager is ready, so pods are not created and certificates are not signed"
    yield Cause("kubelet.controller_manager", tuple(node.host for node in nodes), what, tuple(lines), fix)


def stopped(seen: Evidence) -> Iterator[Cause]:
    """The kubelet is stopped, crash looping or unhealthy."""
    new = {node.host for node in unjoined(seen)}
    for node in seen.reachable:
        if node.kubernetes.get("kubelet_healthy") is not False and not (node.joined and node.stopped("kubelet")):
            continue
        error = node.search("kubelet", *EXIT_SIGNS, within=RESTART_SECONDS)
        if node.absent or (not error and node.host in new):
            continue  # it is waiting for kubeadm
        active = node.service("kubelet").get("active")
        if error:
            what, fix = "the kubelet is crash looping", Fix("fix the error in its log", journal("kubelet"))
        elif active:
            what, fix = "the kubelet fails its health check", Fix("restart it", shell("systemctl restart kubelet"))
        else:
            what = "the kubelet is not running"
            fix = Fix(
                "start it. If it stops again, read journalctl -u kubelet", shell("systemctl enable --now kubelet")
            )
        line = error or node.last_error("kubelet")
        state = node.quote("service kubelet", "running" if active else "not running")
        known = known_errors.fix_for(line, known_errors.KUBELET, fix) if error or _exited_with_error(node) else fix
        yield Cause("kubelet.stopped", (node.host,), what, (line, state), known)


def _exited_with_error(node: Node) -> bool:
    return bool(node.search("kubelet", *EXIT_SIGNS, "status=1/FAILURE"))


def no_pod_network(seen: Evidence) -> Iterator[Cause]:
    """The kubelet reports that the CNI plugin is not initialized."""
    for node, found in seen.registered():
        if found["ready"] or not any(sign in found["reason"] for sign in ("cni", "CNI", "NetworkPluginNotReady")):
            continue
        files = ", ".join(node.network.get("configurations") or ())
        logged = next(filter(None, (node.search(unit, *CNI_SIGNS) for unit in (*node.runtime_units, "kubelet"))), "")
        lines = (f"Node {node.name}: {found['reason']}", node.quote("/etc/cni/net.d", files or "empty"), logged)
        fix = Fix("install your CNI plugin, or find out why its pod is not running on this node", SYSTEM_PODS)
        if files:
            text = "a CNI configuration exists, so check it and /opt/cni/bin, then restart the container runtime"
            fix = Fix(text, known_errors.CNI_FILES)
        elif seen.manages_cni:
            text = "run create_cluster, which installs the CNI plugin. If it is installed, restart its pod on this node"
            fix = Fix(text, CREATE_CLUSTER)
        yield Cause("kubelet.pod_network", (node.host,), "the node has no pod network (CNI)", lines, fix)


def pressure(seen: Evidence) -> Iterator[Cause]:
    """The kubelet reports that memory, disk space or process ids are running out."""
    for node, found in seen.registered():
        for text in found["pressures"]:
            kind = text.partition(":")[0]
            memory, disks = node.observed.get("memory") or {}, node.facts.get("disk") or {}
            usage = {
                "MemoryPressure": f"{memory.get('available_mib')} of {memory.get('total_mib')} MiB available",
                "DiskPressure": ", ".join(
                    f"{path} {disk['free_mib']} of {disk['total_mib']} MiB free" for path, disk in disks.items()
                ),
            }.get(kind)
            logged = node.search("kubelet", "attempting to reclaim", "eviction")
            lines = (f"Node {node.name}: {text}", node.quote("now", usage) if usage else "", logged)
            what = f"the node has {kind}, so it rejects new pods and may evict running ones"
            fix = PRESSURE_FIXES.get(kind, Fix("read the Node's conditions", query(f"describe node {node.name}")))
            yield Cause(f"kubelet.{kind.lower()}", (node.host,), what, lines, fix)


def not_ready(seen: Evidence) -> Iterator[Cause]:
    """A Node is NotReady for a reason that no other rule knows."""
    for node, found in seen.registered():
        if not found["ready"]:
            logged = node.search("kubelet", *API_SIGNS) or node.last_error("kubelet")
            fix = known_errors.fix_for(logged, known_errors.KUBELET, Fix("read the kubelet's log", journal("kubelet")))
            lines = (f"Node {node.name}: {found['reason']}", logged)
            yield Cause("kubelet.not_ready", (node.host,), "the node is NotReady", lines, fix, POSSIBLE)
