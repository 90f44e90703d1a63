# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Finds what has changed on the machines since a snapshot, and the options of the tasks that update its data."""

from __future__ import annotations

import mmap
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from itertools import product
from pathlib import Path
from typing import Any

from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._core.runner import Programs, Runner
from ....module_utils._etcd import bolt, packing
from ....module_utils._etcd.identity import fingerprints
from ....module_utils._kubeadm import cluster_configuration
from ....module_utils._kubeadm.addons import KUBE_PROXY
from ....module_utils._network.cni.compatibility import cilium_needed
from ....module_utils._operations.rebuild import stored
from ....module_utils._operations.restored import access, cilium, settings, trust
from ....module_utils._operations.restored.model import DNS_RECORD, SETTINGS, Machines, agreed, digest
from ..._inventory.cluster_nodes import cluster_nodes
from ..._run import commands
from ..._run.host import Host
from ..._run.inputs import PerHost, Result
from ..._run.step import SHOWN
from . import decrypted, restored_network, since_migration
from .etcd import connection

ENTRIES = {key.name: (f"/registry/configmaps/kube-system/{key.name}".encode(), name) for key, name in SETTINGS.items()}
SYSTEM_NAMESPACE = b"/registry/namespaces/kube-system"
PREFIXES = (
    SYSTEM_NAMESPACE,
    stored.NODES,
    stored.DAEMON_SETS,
    stored.MIGRATION,
    stored.ROOT_CA[0],
    trust.AUTHENTICATION,
    *(key for key, _name in ENTRIES.values()),
    *map(str.encode, access.PREFIXES),
)
NOT_KEPT = (
    "Other Helm releases, and network settings that are not in the inventory, come from the snapshot. If they have "
    "changed, or contain the old endpoint, run create_cluster after the restore."
)
EDITED = (
    "Missing, broken or edited by hand, and taken from the snapshot: the settings in {}. If the inventory has changed "
    "them since the snapshot, run create_cluster after the restore."
)
# Not in the signed plan: a token may expire between the approval and the run.
REVOKED = "Access that the cluster no longer has stays revoked. To get one of these back, use restore_objects:"
ACCESS_UNKNOWN = "All bootstrap tokens and role bindings of the snapshot come back. Delete those that you have revoked."
UNKNOWN = (
    "No API server has the cluster's present state, so its settings, pod network, DNS and Node objects become "
    "those of the snapshot. Run create_cluster after the restore, before any other change."
)


def machines(host: Host, *, seen: PerHost) -> dict[str, str]:
    """What all control plane nodes have. admin.conf can name any API server, so the inventory must confirm it."""
    found = agreed([seen[name]["machine"] for name in host.group("control_plane") if "machine" in seen[name]])
    return vars(found if found.endpoint == host.get("kubeops_endpoint") else replace(found, endpoint=""))


def authorities(host: Host, *, seen: PerHost, revoked: Sequence[str] = ()) -> dict[str, Any]:
    """Options of restored_cluster on an etcd member. revoked: see changes. A rescue has only the saved keys."""
    saved = (key for name in host.group("control_plane") for key in seen[name].get("before", {}).get("revoked", ()))
    return {**connection(host), "machines": machines(host, seen=seen), "revoked": sorted({*revoked, *saved})}


def changes(host: Host, *, path: str, seen: PerHost, network: Result) -> dict[str, Any]:
    """The lines for the plan, and the keys of revoked access. Raises Refusal if a migration stands in the way.

    path: the verified snapshot on the controller. network: see restored_network.compare.
    """
    known = [seen[name]["before"] for name in host.group("control_plane")]
    before: Result = next((snapshot for snapshot in known if snapshot["nodes"]), {"nodes": [], "settings": {}})
    values = read_values(path, decrypted.restore_key(host, path))
    installed = [seen[name]["installed"] for name in host.group("control_plane") if "installed" in seen[name]]
    migrated = since_migration.check(values, installed, before.get("node_networks", {}), commands.of_run())
    found = list(differences(values, Machines(**machines(host, seen=seen)), before))
    lines = (
        ["Changed since the snapshot, and kept by this restore:", *(f"  {line}" for line in found), NOT_KEPT]
        if found
        else []
    )
    reasons = ["kubeops_snapshot names it", *([f"Newer, and kept: {'; '.join(found)}"] if found else [])]
    if network["kept"]:
        reasons.append(f"Updated afterwards, if the snapshot differs: {' and '.join(network['kept'])}")
        lines.append(f"{reasons[-1]}.")
    if kept := next((node["cilium"] for node in known if node.get("cilium")), None):
        differs = (
            "kube-proxy, another version or API address"
            if kept.get("without_proxy")
            else "another version or API address"
        )
        reasons.append(f"Kept, if the snapshot has {differs}: Cilium {kept['version']}".rstrip())
        lines.append(f"{reasons[-1]}.")
    elif not (host.get("cni_force_conflicts") and host.yes("cni_force_conflicts")):
        refuse_failing_cilium(values, [machine.get("kernel", "") for machine in installed])
    replaced = KUBE_PROXY if kept and kept.get("without_proxy") else ""
    if edited := [name for name in from_snapshot(values, before) if name != replaced]:
        lines.append(EDITED.format(", ".join(edited)))
    granted = () if host.yes("etcd_restore_other_cluster") else present_access(values, before)
    if revoked := access.revoked((key.decode() for key in values), granted):
        lines += [REVOKED, *(f"  {access.object_of(key)}" for key in revoked)]
    if known and not granted:
        lines.append(ACCESS_UNKNOWN)
    lines += [*restored_network.warnings(network["left"]), *migrated]
    return {
        "reason": ". ".join(reasons),
        "revoked": revoked,
        SHOWN: lines if before["nodes"] or not known else [*lines, UNKNOWN],
    }


def refuse_failing_cilium(values: Mapping[bytes, bytes], kernels: Sequence[str]) -> None:
    """For a restore that cannot keep the running Cilium. kernels: those of the control plane nodes (pure)."""
    versions = (cilium.stored_version(value) for key, value in values.items() if key.startswith(stored.DAEMON_SETS))
    for version, kernel in product(versions, kernels):
        if needed := cilium_needed(version, kernel):
            raise Refusal(
                "The snapshot's Cilium exits on the nodes' kernel; nothing was stopped",
                f"it has {version}, a node runs Linux {kernel}, and there is no working Cilium to keep",
                "use a newer snapshot, or rescue_etcd if etcd has lost its quorum. Otherwise run with "
                f"-e cni_force_conflicts=true, and then upgrade Cilium to {needed}. Until then, new pods get no "
                "network, and the restore's last tests fail",
                rule="snapshot_cilium",
            )


def present_access(values: Mapping[bytes, bytes], before: Result) -> Sequence[str]:
    """Empty for a cluster that was created anew with the old CAs: it never had the snapshot's access (pure)."""
    namespace = values.get(SYSTEM_NAMESPACE, b"")
    created_anew = namespace.startswith(trust.MAGIC) and before.get("uid", "").encode() not in namespace
    return [] if created_anew else list(before.get("access", ()))


def read_values(path: str, key_file: str) -> dict[bytes, bytes]:
    """The objects below PREFIXES in a snapshot on the controller."""
    key = str(Path(key_file).expanduser()) if key_file else ""
    opened = packing.Packer(Runner(Programs()), key).opened(str(Path(path).expanduser()))
    with opened as plain, Path(plain).open("rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ) as data:
        return bolt.values(data, PREFIXES)


def differences(values: Mapping[bytes, bytes], now: Machines, before: Result) -> Iterator[str]:
    """Compare values from the snapshot with the machines, and with the cluster before the restore (pure)."""
    cluster, kubelet = (stored.text(values.get, entry) for entry in (stored.CLUSTER, stored.KUBELET))
    for name, old, new in (
        ("Kubernetes", cluster_configuration.version(cluster), now.version),
        ("the endpoint", cluster_configuration.endpoint(cluster), now.endpoint),
        ("the cgroup driver", "cgroupfs" if settings.kubelet(kubelet, now) != kubelet else "", now.cgroup_driver),
    ):
        if old and new and old != new:
            yield f"{name} {new} (was {old})"
    for name, entry, own in (
        ("the cluster CA", stored.ROOT_CA, now.ca),
        ("the front proxy CA", (trust.AUTHENTICATION, "requestheader-client-ca-file"), now.front_proxy_ca),
    ):
        published = stored.text(values.get, entry)
        if published and own and {*fingerprints(published.encode())} != {*fingerprints(own.encode())}:
            yield name
    texts = {name: stored.text(values.get, ENTRIES[name]) for name in before["settings"]}
    if changed := [name for name, text in texts.items() if text and digest(text) != before["settings"][name]]:
        yield f"the settings in {', '.join(changed)}"
    nodes = {key[len(stored.NODES) :].decode() for key in values if key.startswith(stored.NODES)}
    if nodes and (joined := sorted({*before["nodes"]} - nodes)):
        yield f"nodes that have joined: {some(joined)}"
    if before["nodes"] and (removed := sorted(nodes - {*before["nodes"]})):
        kept = "they are in the inventory or still run, and no other node has their pod CIDR"
        yield f"nodes that were removed, unless {kept}: {some(removed)}"


def from_snapshot(values: Mapping[bytes, bytes], before: Result) -> list[str]:
    """The ConfigMaps whose present settings the restore does not keep (pure)."""
    names = [name for name in ENTRIES if name not in (*before["settings"], DNS_RECORD.name)] if before["nodes"] else []
    return [name for name in names if ENTRIES[name][0] in values]


def updater(host: Host, *, seen: PerHost) -> dict[str, Any]:
    """The control plane node that updates the objects: one that has saved the earlier state, if possible."""
    here = [name for name in host.group("control_plane") if "before" in seen[name]]
    chosen = max(here, key=lambda name: seen[name]["before"]["saved"], default=host.group("control_plane")[0])
    joined = cluster_nodes([name for name in here if seen[name]["machine"]["version"]], host.hostvars)
    return {"host": chosen, "control_planes": [node["name"] for node in joined], "machines": machines(host, seen=seen)}


def updated(host: Host, *, steps: Sequence[Result], unregistered: Sequence[str]) -> dict[str, Any]:
    """Show the steps. kubelets: the hosts whose kubelets must register again."""
    nodes = cluster_nodes(host["ansible_play_hosts"], host.hostvars) if unregistered else []
    return {
        "kubelets": [node["host"] for node in nodes if node["name"] in unregistered],
        SHOWN: [f"{step['action']} {step['target']}: {step['reason']}" for step in steps],
    }


def probes(host: Host, *, ready: PerHost) -> dict[str, Any] | None:
    """Options of restored_cluster for this node."""
    found, name = ready[host.name].get("targets"), cluster_nodes([host.name], host.hostvars)[0]["name"]
    if not found:
        return None
    return {
        "targets": {**{key: found[key] for key in ("dns_address", "api_address")}, "pod": found["sources"].get(name)}
    }
