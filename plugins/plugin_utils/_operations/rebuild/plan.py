# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Decides whether a control plane may be rebuilt, and what is left to do (pure)."""

from __future__ import annotations

import json
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import PurePosixPath
from typing import Any, TypedDict

from ....module_utils._core import paths
from ....module_utils._core.errors import Refusal
from ....module_utils._core.finding import some
from ....module_utils._etcd import access, restore_mark
from ....module_utils._host.hardening import profiles
from ....module_utils._kubeadm import backup_traits, cluster_configuration, encryption
from ....module_utils._kubeadm.plan import INIT
from ....module_utils._operations.migration.network_model import SUPPORTED
from ..._inventory.cluster_nodes import cluster_nodes, node_names
from ..._inventory.live_settings import arguments, canonical
from ..._run.host import WINDOWS, Host, unique
from ..._run.inputs import PerHost
from ..create import control_plane
from ..etcd import etcd, since_migration
from . import history
from .backup import Backup, documents
from .history import Later

Seen = Mapping[str, Mapping[str, Any]]
ENCRYPTED, RETIRED = "kubeops_encryption_at_rest", "rebuild_cluster_retired_keys"
MIGRATED = (
    "Reinstall the workers that migrate_cluster has changed since that backup. Afterwards, run migrate_cluster again, "
    "and get newer objects back with restore_objects"
)


class Plan(TypedDict):
    """first: the node to start; empty if it runs. members: the hosts that restore the snapshot.

    marked: those rebuilt. empty_workers: those that must join again.
    """

    first: str
    members: list[str]
    marked: list[str]
    empty_workers: list[str]
    above_revision: int
    hardening: str
    changes: list[dict[str, str]]
    shown: list[str]


def _refuse(rule: str, what: str, evidence: Iterable[str], fix: str) -> None:
    if found := unique(list(evidence)):
        raise Refusal(f"Refused by rule {rule}: {what}", "; ".join(found), fix, rule=rule)


def request(host: Host) -> None:
    """Require the confirmation, a backup, and all hosts of the control plane."""
    name, confirm, away = host.setting("kubeops_cluster_name"), host.get("kubeops_confirm", ""), etcd.left_out(host)
    problems = {
        f"kubeops_confirm is {json.dumps(confirm)}": confirm != name and not host["ansible_check_mode"],
        "kubeops_snapshot is empty": not host["kubeops_snapshot"],
        f"{some(away)} failed, or is not part of the run": away,
        "kubeops_external_etcd is set, and an externally managed etcd is not supported": host.get(
            "kubeops_external_etcd"
        ),
    }
    _refuse(
        "rebuild_request",
        "a rebuild needs a confirmation, a backup, and all control plane and etcd hosts",
        (text for text, failed in problems.items() if failed),
        f"run with -e kubeops_confirm={name} -e kubeops_snapshot=newest (or a file), and remove the lost "
        "machines from the inventory",
    )


def inventory(host: Host, *, backup: Backup, later: Later = history.NONE) -> None:
    """Refuse a backup that does not fit the inventory. host: a control plane node."""
    cluster, name = documents(backup)[0], host.setting("kubeops_cluster_name")
    names = [stored for stored in (backup["cluster_name"], cluster.get("clusterName")) if stored]
    _refuse(
        "another_cluster",
        "the backup is from another cluster",
        [] if name in names else [f"it is from {some(names[:1])}, but kubeops_cluster_name is {name}"],
        "use a backup of this cluster",
    )
    _refuse(
        since_migration.RULE,
        "the backup needs the record of a migration, which was lost with the control plane",
        ["it was taken in the middle of a migration of the pod network"] if backup["migrating"] else [],
        f"use a backup from after the migration, or one from before it with the old values. {MIGRATED}",
    )
    differing = {what: (new, old) for what, new, old in _settings(host, backup) if new != old}
    otherwise = _use_old_settings(host, differing)
    _refuse(
        "other_settings",
        "the inventory differs from the backup in settings that a rebuild cannot change",
        (f"{what} is {new}, but the backup has {old}" for what, (new, old) in differing.items()),
        _in_two_steps(backup, later, otherwise) if _fits(later, differing) else otherwise,
    )
    known = {*backup["files"], *(file["path"] for file in (control_plane.files(host) or {}).get("files", ()))}
    flags = arguments(cluster.get("apiServer")).items()
    _refuse(
        "incomplete_backup",
        "the API server needs files that neither the backup nor the inventory has",
        (f"--{flag}={path}" for flag, path in flags if str(path).startswith(paths.KUBEOPS) and path not in known),
        "use the inventory from the time of the backup; for encryption keys, set kubeops_encryption_config",
    )


def _fits(later: Later, differing: Mapping[str, tuple[Any, Any]]) -> bool:
    """Whether the later backup has the inventory's values of these settings."""
    traits = later["traits"]
    has: dict[str, Sequence[str]] = {
        "kubeops_version": [version.removeprefix("v") for version in traits.get("version", ())],
        "kubeops_endpoint": traits.get("endpoint", ()),
        ENCRYPTED: ["true"] if traits.get("encryption") else [],
    }
    return all(new in has.get(what, ()) for what, (new, __) in differing.items())


def _in_two_steps(backup: Backup, later: Later, otherwise: str) -> str:
    """A restore keeps the keys, the version and the endpoint of the machines."""
    if later.get("incomplete"):
        return otherwise
    return (
        f"rebuild with -e kubeops_snapshot={later['snapshot']}. For the older data, then run restore_etcd "
        f"-e kubeops_snapshot={backup['path']} -e etcd_restore_older=true. If the newer backup is unusable, "
        f"{otherwise}"
    )


def _use_old_settings(host: Host, differing: Mapping[str, tuple[Any, Any]]) -> str:
    limit = f"!workers:!{WINDOWS}" if host.group(WINDOWS) else "!workers"
    __, version = differing.get("kubeops_version", ("", ""))
    advice = {
        "kubeops_version": f"Run with -e kubeops_version={version}. If the workers were upgraded since, add --limit "
        f"'{limit}', and run upgrade_cluster afterwards",
        "kubeops_endpoint": "Without kubeops_endpoint, the new machine needs the address of the old one. If the "
        f"endpoint was moved since, add --limit '{limit}', and run move_endpoint afterwards",
        ENCRYPTED: "Run encrypt_secrets afterwards",
        **dict.fromkeys(("kubeops_cni", "kubeops_pod_subnet", "kubeops_cgroup_driver"), MIGRATED),
    }
    return ". ".join(unique(["set the backup's values"], [advice[what] for what in differing if what in advice]))


def _settings(host: Host, backup: Backup) -> Iterator[tuple[str, Any, Any]]:
    """Each setting with its values in the inventory and in the backup. Others keep the backup's if they are not set."""
    cluster, kubelet = documents(backup)
    address = cluster_nodes([host.name], host.hostvars)[0]["address"]
    own = access.url(address, host["kubeops_api_port"]).partition("//")[2]
    endpoint = cluster_configuration.endpoint(f"controlPlaneEndpoint: {host['kubeops_endpoint']}")
    version = str(host.get("kubeops_version") or "not set")
    yield "kubeops_version", version.removeprefix("v"), cluster["kubernetesVersion"].removeprefix("v")
    yield "kubeops_endpoint", endpoint or own, backup["endpoint"]
    yield "kubeops_cgroup_driver", host["kubeops_cgroup_driver"], kubelet.get("cgroupDriver", "systemd")
    if host.in_inventory("kubeops_cni") and (*backup["pod_networks"], host["kubeops_cni"]) in SUPPORTED:
        yield "kubeops_cni", host["kubeops_cni"], backup["pod_networks"][0]
    if control_plane.requests_encryption(host) and not backup["encryption_keys"]:
        yield ENCRYPTED, "true", json.dumps(encryption.FLAG in arguments(cluster.get("apiServer")))
    kinds = {True: "external", False: "stacked"}
    yield "etcd", kinds[etcd.external(host)], kinds["external" in cluster["etcd"]]
    for name, field in (("pod_subnet", "podSubnet"), ("service_subnet", "serviceSubnet"), ("dns_domain", "dnsDomain")):
        if host.in_inventory(f"kubeops_{name}"):
            yield f"kubeops_{name}", canonical(host[f"kubeops_{name}"]), canonical(cluster["networking"].get(field))


def decide(host: Host, *, backup: Backup, observed: PerHost, later: Later = history.NONE) -> Plan:
    """Refuse, or return the plan."""
    request(host)
    seen = {name: observed[name]["observed"] for name in host["ansible_play_hosts"]}
    nodes, members = host.group("control_plane"), host.group("etcd")
    ours = [name for name, node in seen.items() if node["mark"] == backup["sha256"]]
    survivors = [name for name in members if seen[name]["has_data"] and name not in ours]
    begun = [name for name in nodes if _is_used(seen[name], member=name in members)]
    _refuse_other_rebuild(seen, [name for name in (*begun, *survivors) if name not in ours])
    _refuse_living(seen, begun, ours)
    _refuse_other_authority(seen, backup, later)
    retired = list(history.retired(backup, later, seen))
    if not begun and not host.yes(RETIRED):
        _refuse_retired(retired, backup, later)
    _refuse_unfit_etcd({name: seen[name] for name in members if survivors and not begun}, backup)
    first = next((name for name in begun if seen[name]["unfinished"] == INIT), "") if begun else nodes[0]
    restored = ([] if survivors or begun else members) if members else ([first] if first else [])
    return {
        "first": first,
        "members": restored,
        "marked": unique(nodes, [] if survivors else members),
        "empty_workers": [name for name in host.group("workers") if name in seen and not seen[name]["joined"]],
        "above_revision": restore_mark.by_the_clock(),
        "hardening": profiles.strongest(node["hardening"] for node in seen.values()),
        "changes": list(_changes(host, backup, first, restored, retired)),
        "shown": [
            f"Backup of the cluster at {backup['endpoint']} with CA {backup['kubernetes_cas'][0][:12]}, taken at "
            f"{backup['taken_at'] or 'an unknown time'}. "
            + ("etcd has survived, and keeps its data." if survivors else "Later changes are lost."),
            *(f"WARNING: retired keys become valid again, so rotate them afterwards: {why}." for why in retired),
            *_lost_proxy({name: seen[name] for name in nodes}, backup),
        ],
    }


def _lost_proxy(nodes: Seen, backup: Backup) -> Iterator[str]:
    """Only a warning, because a patch may set the variables. The configuration has those of extraEnvs."""
    inherited = {name for name in backup["proxy_variables"] if name not in backup["configuration"]}
    for name, node in nodes.items():
        if lost := sorted(inherited.difference(node["proxy_variables"])):
            yield f"WARNING: the old control plane had {', '.join(lost)}, which /etc/environment on {name} lacks."


def _is_used(seen: Mapping[str, Any], *, member: bool) -> bool:
    return bool(seen["control_plane"] or seen["joined"] or seen["unfinished"] or (seen["has_data"] and not member))


def _refuse_other_rebuild(seen: Seen, used: Iterable[str]) -> None:
    _refuse(
        "other_rebuild",
        "a rebuild from another backup is unfinished",
        (f"{name} has the snapshot with SHA-256 {seen[name]['mark']}" for name in used if seen[name]["mark"]),
        "continue with that backup, or reinstall these hosts",
    )


def _refuse_living(seen: Seen, begun: list[str], ours: list[str]) -> None:
    used = unique(begun, [name for name, machine in seen.items() if machine["control_plane"]])
    evidence = [f"{name} is not empty: it has Kubernetes or etcd data" for name in used if name not in ours]
    evidence += [f"{peer} responds" for machine in seen.values() for peer in machine["responding"]]
    if not begun and any(machine["endpoint_responds"] for machine in seen.values()):
        evidence.append("an API server responds at the endpoint")
    _refuse(
        "old_control_plane",
        "a part of the old control plane still exists, and two control planes would compete for the workers",
        evidence,
        "if it has its data, use rescue_etcd, which loses less. Otherwise switch it off for good, or reinstall it. If "
        "an unrelated machine has such an address now, list the address in rebuild_cluster_reused_addresses",
    )


def _refuse_retired(evidence: list[str], backup: Backup, later: Later) -> None:
    rotated = backup_traits.retired(backup["traits"], later["traits"])
    otherwise = "use a backup from after the rotation"
    _refuse(
        "retired_keys",
        "the backup is from before a rotation, and would make retired keys valid again",
        evidence,
        f"{_in_two_steps(backup, later, otherwise) if rotated else otherwise}. To trust the retired "
        f"keys instead, add -e {RETIRED}=true, and repeat the rotation afterwards",
    )


def _refuse_other_authority(seen: Seen, backup: Backup, later: Later) -> None:
    rotated = {*later["traits"].get("ca", ())} - {*backup["traits"]["ca"]}
    otherwise = f"use a backup with their CA. If there is none, reinstall these hosts, and add -e {RETIRED}=true"
    cas = {*backup["kubernetes_cas"]}
    others = [name for name, node in seen.items() if node["kubernetes_cas"] and cas.isdisjoint(node["kubernetes_cas"])]
    _refuse(
        "another_cluster",
        "the backup is from another cluster, or from before a CA rotation",
        [f"its CA is not trusted by {some(others)}"] if others else [],
        _in_two_steps(backup, later, otherwise) if rotated else otherwise,
    )


def _refuse_unfit_etcd(members: Seen, backup: Backup) -> None:
    """A surviving etcd is newer than any backup, so it is used as it is."""
    _refuse(
        "etcd_survives",
        "the external etcd still has data, but is not healthy",
        (f"{name} is down, empty or without quorum" for name, member in members.items() if not member["etcd"]),
        "repair etcd to keep its data, or reinstall all of its hosts to return to the backup",
    )
    settings = (backup["configuration"], backup["kubelet"])
    for served in (member["etcd"] for member in members.values()):
        differences = {
            "it has another CA": {*served["kubernetes_cas"]}.isdisjoint(backup["kubernetes_cas"]),
            "it has other settings": (served["configuration"], served["kubelet"]) != settings,
            "it has newer encryption keys": {*served["encryption_keys"]} - {*backup["encryption_keys"]},
        }
        _refuse(
            "etcd_survives",
            "the external etcd has survived, but does not match the backup",
            (text for text, found in differences.items() if found),
            "take a new backup with backup_etcd --limit etcd, and use that one",
        )


def _changes(
    host: Host, backup: Backup, first: str, members: list[str], retired: list[str]
) -> Iterator[dict[str, str]]:
    nodes, source = host.group("control_plane"), f"{PurePosixPath(backup['path']).name}, SHA-256 {backup['sha256']}"
    gone = sorted({*backup["nodes"]} - set(node_names(nodes, host.hostvars)))
    rows = [("etcd_restore", name, f"restore {source}", "the old data is lost") for name in members]
    rows += [("control_plane", "cluster", "trust retired keys again", reason) for reason in retired]
    if first:
        rows.append(("control_plane", first, f"start with the keys and settings of {source}", "it is the first node"))
        rows += [("nodes", "cluster", f"delete the Node {name}", "it is not in the inventory") for name in gone]
    rows += [("control_plane", name, "join, unless it has", "it is a new node") for name in nodes if name != first]
    rows.append(("cluster", "cluster", "apply the inventory, as create_cluster does", "it may differ from the backup"))
    return (dict(zip(("stage", "host", "change", "reason"), row)) for row in rows)
