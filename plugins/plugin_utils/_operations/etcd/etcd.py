# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Shared etcd helpers, and the plans and steps of the etcd role (external etcd)."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ....module_utils._core.errors import KubeopsError, Refusal
from ....module_utils._core.paths import ETCD_ROLE_PKI as PKI
from ....module_utils._etcd import access
from ....module_utils._operations.etcd_instance import unit
from ..._inventory.etcd_group import etcd_group
from ..._inventory.etcd_members import etcd_members
from ..._run.host import Host, unique
from ..._run.inputs import PerHost, Result
from ..._run.step import RoleStep, Steps, on_demand
from ..create.control_plane import etcd_of_others, external_etcd
from .environment_file import environment_file

PROGRAMS = ("etcd", "etcdctl", "etcdutl")


def external(host: Host) -> bool:
    """Whether etcd runs on the hosts of the etcd group."""
    return bool(host.group("etcd"))


def stacked(host: Host) -> bool:
    """Whether kubeadm runs etcd on the control planes: it is neither in the etcd group nor externally managed."""
    return not external(host) and not etcd_of_others(host)


def hosts(host: Host) -> list[str]:
    """Return the hosts that run an etcd member."""
    return host.group(etcd_group(host["groups"]))


def members(host: Host) -> list[dict[str, Any]]:
    """Names and URLs."""
    return etcd_members(hosts(host), host.hostvars)


def own(host: Host) -> Mapping[str, Any]:
    """Return this host's member; empty if it has none."""
    return next((member for member in members(host) if member["host"] == host.name), {})


def client(host: Host) -> dict[str, str]:
    """Return the ca_file, cert_file and key_file options for etcd modules; __etcd_client overrides them."""
    return dict(host.get("__etcd_client") or (access.EXTERNAL if external(host) else access.STACKED))


def connection(host: Host) -> dict[str, Any]:
    """Return client() plus all endpoints. An externally managed etcd is reached with the API servers' settings."""
    if etcd_of_others(host) and not external(host):
        return external_etcd(host)
    return {"endpoints": [member["client_url"] for member in members(host)], **client(host)}


def own_connection(host: Host) -> dict[str, Any]:
    """Return client() with this host's member as the only endpoint."""
    return {"endpoints": [own(host)["client_url"]], **client(host)}


def left_out(host: Host) -> list[str]:
    """Return the etcd hosts and control planes that are excluded from the run, or have failed."""
    return [name for name in unique(hosts(host), host.group("control_plane")) if name not in host["ansible_play_hosts"]]


def listed(names: Iterable[str], none: str = "none") -> str:
    """Join names for a message."""
    return ", ".join(names) or none


def bundle(host: Host, role: str) -> dict[str, Any] | None:
    """Return bundle_install options for the etcd or etcd_restore role; None if the source is not a bundle."""
    if host[f"{role}_source"] != "bundle":
        return None
    return {
        "bundle": host["kubeops_bundle"],
        "bundle_on_node": host["kubeops_bundle_on_node"],
        "kubernetes_version": host[f"{role}_kubernetes_version"],
        "kinds": ["tool"],
        "tools": list(PROGRAMS),
        "bin_dir": host[f"__{role}_bin"],
    }


def authority(host: Host, *, ca_files: PerHost, ca_keys: PerHost) -> dict[str, Any] | None:
    """Return cert_authority options. A CA is created only if no host has one: a second would split the members."""
    if host.name != host["etcd_ca_host"]:
        return None
    found = [ca_files[name].get("stat", {}).get("exists", True) for name in host.group("etcd")]
    keys = {name: ca_keys[name].get("stat", {}).get("exists") for name in host.group("etcd")}
    if any(found) and keys.pop(host.name) is False and any(exists is not False for exists in keys.values()):
        return None  # the inventory was reordered; cert_issue finds the host that has the key
    return {
        "cert": f"{PKI}/ca.crt",
        "key": f"{PKI}/ca.key",
        "common_name": "etcd-ca",
        "valid_for": host["etcd_ca_valid_for"],
        "make": not any(found),
    }


def certificates(host: Host) -> dict[str, Any]:
    """Return cert_issue options. The server certificate needs client usage, because the gateway connects with it."""
    name, both = host["etcd_name"], ["server", "client"]
    names = {"dns_names": [name, "localhost"], "ip_addresses": [host["etcd_address"], "127.0.0.1", "::1"]}
    wanted = {
        "server": {"common_name": name, **names, "usages": both},
        "peer": {"common_name": name, **names, "usages": both},
        "client": {"common_name": "kubeops-etcd-client", "usages": ["client"]},
    }
    ca_file = f"{PKI}/ca.crt"
    return {
        "authority": {"host": host["etcd_ca_host"], "cert": ca_file, "key": f"{PKI}/ca.key", "dest": ca_file},
        "certificates": [{"cert": f"{PKI}/{of}.crt", "key": f"{PKI}/{of}.key", **leaf} for of, leaf in wanted.items()],
        "valid_for": host["etcd_certificate_valid_for"],
        "renew_before": host["etcd_certificate_renew_before"],
    }


def environment(host: Host) -> dict[str, Any]:
    """Return a member's settings as environment variables."""
    client_url, peer_url = (access.url(host["etcd_address"], host[f"etcd_{port}_port"]) for port in ("client", "peer"))
    return {
        "ETCD_NAME": host["etcd_name"],
        "ETCD_DATA_DIR": host["etcd_data_dir"],
        "ETCD_LISTEN_CLIENT_URLS": f"{client_url},{access.url('127.0.0.1', host['etcd_client_port'])}",
        "ETCD_ADVERTISE_CLIENT_URLS": client_url,
        "ETCD_LISTEN_PEER_URLS": peer_url,
        "ETCD_INITIAL_ADVERTISE_PEER_URLS": peer_url,
        "ETCD_LISTEN_METRICS_URLS": f"http://127.0.0.1:{host['etcd_metrics_port']}",
        "ETCD_CERT_FILE": f"{PKI}/server.crt",
        "ETCD_KEY_FILE": f"{PKI}/server.key",
        "ETCD_TRUSTED_CA_FILE": f"{PKI}/ca.crt",
        "ETCD_CLIENT_CERT_AUTH": "true",
        "ETCD_PEER_CERT_FILE": f"{PKI}/peer.crt",
        "ETCD_PEER_KEY_FILE": f"{PKI}/peer.key",
        "ETCD_PEER_TRUSTED_CA_FILE": f"{PKI}/ca.crt",
        "ETCD_PEER_CLIENT_CERT_AUTH": "true",
        "ETCD_STRICT_RECONFIG_CHECK": "true",
        **host["etcd_settings"],
    }


def files(host: Host) -> list[dict[str, str]]:
    """Settings and unit."""
    settings = unit.SETTINGS_HEAD + environment_file(environment(host)).strip() + "\n"
    service = unit.service(f"{host['__etcd_bin']}/etcd", host["etcd_data_dir"])
    return [
        {"path": unit.SETTINGS, "content": settings, "mode": "0600"},
        {"path": unit.SERVICE, "content": service},
    ]


def unit_files(host: Host) -> dict[str, Any]:
    """For a restore: a member starts only once it has data."""
    return {
        "files": files(host),
        "services": [{"name": "etcd", "state": "reported", "enabled": True, "start": False}],
    }


def version(host: Host, bundled: Sequence[str]) -> str:
    """Return text that contains the etcd version, for check mode. Paths in a bundle include the version."""
    if host["etcd_source"] == "bundle":
        return " ".join(bundled)
    return str(host["etcd_version"])


def member(host: Host, *, bundled: Sequence[str] = (), state: str = "present", first: str = "") -> dict[str, Any]:
    """Options of etcd_instance. bundled: the files that bundle_install needs."""
    same = ("name", "address", "data_dir", "client_port", "peer_port", "settings", "replace", "timeout")
    return {
        **{name: host[f"etcd_{name}"] for name in same},
        **connection(host),
        "state": state,
        "first": first,
        "binary": f"{host['__etcd_bin']}/etcd",
        "version": version(host, bundled),
        "files": files(host),
    }


def verification(host: Host, *, timeout: int = 30) -> dict[str, Any]:
    """Return etcd_verify options. Members outside this run may be unreachable; the others were already awaited.

    Key hashes are compared only if a member may have been replaced.
    """
    found = members(host)
    return {
        **connection(host),
        "members": [member["name"] for member in found],
        "excused": [member["name"] for member in found if member["host"] not in host["ansible_play_hosts"]],
        "content": host["etcd_replace"],
        "bin_dir": host["__etcd_bin"],
        "timeout": timeout,
    }


def agreed(host: Host) -> dict[str, Any]:
    """Return etcd_verify options for check mode, which does not wait."""
    return verification(host, timeout=0)


def turns(host: Host, *, inspected: PerHost) -> dict[str, Any]:
    """Group the hosts into batches that run in order, by the condition that etcd_instance reported.

    first: the member that bootstraps a new cluster. It is set only if every host was checked and none has data.
    """
    waiting: dict[str, list[str]] = {"down": [], "ill": [], "due": [], "settled": []}
    for name in host["ansible_play_hosts"]:
        waiting[inspected[name]["condition"]].append(name)
    alone = [[name] for name in waiting["ill"] + waiting["due"]]
    data = [inspected[name].get("has_data", True) for name in host.group("etcd")]
    return {
        "turns": ([waiting["down"]] if waiting["down"] else []) + alone,
        "first": "" if any(data) else members(host)[0]["name"],
    }


def _data_state(stats: Result) -> list[bool | None]:
    """Return whether a host has data, and whether etcd has ever run there; None if it was not checked."""
    return [result.get("stat", {}).get("exists") for result in stats.get("results") or [{}, {}]]


def _configured(settings: Result) -> dict[str, str]:
    """The URLs and the data directory in a host's environment file."""
    return dict(line.split("=", 1) for line in settings.get("stdout_lines") or ())


def _refuse_empty_directory(host: Host, stats: Result, settings: Result) -> None:
    """A member that is pointed at another, empty directory loses its data."""
    present, wanted = _configured(settings).get("ETCD_DATA_DIR", "").strip('"'), host["etcd_data_dir"]
    has_data, has_run = _data_state(stats)
    overridden = "ETCD_DATA_DIR" in (host.get("etcd_settings") or {})
    if present and present.rstrip("/") != wanted.rstrip("/") and has_run and not (has_data or overridden):
        raise Refusal(
            "Refused by rule etcd_data_dir_changed (variable etcd_data_dir): the etcd member would lose its data",
            f"etcd on {host.name} uses {present}, but etcd_data_dir is {wanted}, which has no data",
            f"set etcd_data_dir: {present} for this host, or stop etcd and move its data first",
            rule="etcd_data_dir_changed",
        )


def moved(host: Host, stats: PerHost, settings: PerHost) -> dict[str, list[str]]:
    """Return the hosts with data whose member URLs would change, each with the changes."""
    found = {}
    for peer in members(host):
        wanted = {
            "ETCD_ADVERTISE_CLIENT_URLS": peer["client_url"],
            "ETCD_INITIAL_ADVERTISE_PEER_URLS": peer["peer_url"],
            **(host.hostvars[peer["host"]].get("etcd_settings") or {}),
        }
        urls = {name: url for name, url in _configured(settings[peer["host"]]).items() if name.endswith("_URLS")}
        changes = [f"{name} is {url} and would be {wanted[name]}" for name, url in urls.items() if url != wanted[name]]
        if changes and _data_state(stats[peer["host"]])[0]:
            found[peer["host"]] = changes
    return found


def refuse_moves(host: Host, *, stats: PerHost, settings: PerHost) -> None:
    """Refuse address changes: peers keep using the old URL, and new certificates would not cover it."""
    if not host.yes("etcd_replace"):
        _refuse_empty_directory(host, stats[host.name], settings[host.name])
    found = moved(host, stats, settings)
    if host.name not in found or (host.yes("etcd_replace") and len(found) == 1):
        return
    raise Refusal(
        "Refused by rule etcd_address_changed (variable etcd_address): the address or port of an existing etcd member "
        "would change",
        f"{listed(found[host.name])}; hosts with such a change: {listed(found)}",
        "restore the previous inventory values (kubeops_node_ip, ansible_host, etcd_address, etcd_client_port, "
        "etcd_peer_port). To move the members, change one host at a time and run create_cluster.yml with -e "
        "etcd_replace=true --limit HOST, so that it leaves and rejoins",
        rule="etcd_address_changed",
    )


def control_planes(host: Host) -> tuple[list[str], list[str]]:
    """Return the control planes that have joined a cluster, and those that this run has not checked."""
    seen = {name: host.node_of(name) for name in host.group("control_plane")}
    used_by = [name for name, node in seen.items() if (node.get("kubernetes") or {}).get("role") == "control_plane"]
    return used_by, [name for name, node in seen.items() if not node]


def refuse_lost_data(host: Host, *, stats: PerHost) -> None:
    """Refuse to bootstrap over lost data: with an empty etcd, the kubelets would stop every pod."""
    states = {name: _data_state(stats[name]) for name in host.group("etcd")}
    used_by, unasked = control_planes(host)
    was_on = [name for name, (__, started) in states.items() if started]
    somewhere = any(data is not False for data, __ in states.values())
    if host.yes("etcd_new_cluster") or somewhere or not (was_on or used_by or unasked):
        return
    raise Refusal(
        "Refused by rule etcd_data_gone (variable etcd_new_cluster): the etcd data is missing, and an empty cluster "
        "would replace it",
        f"no host in the etcd group has data in {host['etcd_data_dir']}; etcd has run on "
        f"{listed(was_on, 'none of them')}; existing control planes: {listed(used_by, 'none found in this run')}; "
        f"control planes not checked: {listed(unasked)}",
        f"{'run without --limit; ' if unasked else ''}attach the disks and run again; if the data is lost, run the "
        "playbook restore_etcd with a snapshot; to start an empty cluster, run with -e etcd_new_cluster=true",
        rule="etcd_data_gone",
    )


def refuse_unserved(host: Host, checked: Mapping[str, Any]) -> None:
    """A member has to serve its certificates as they are on disk."""
    own_rows = [row for row in checked["certificates"] if row["name"] in ("etcd-server", "etcd-peer")]
    unserved = [served["endpoint"] for row in own_rows for served in row["served"] if not served["matches"]]
    if unserved:
        raise KubeopsError(f"etcd does not serve the certificate on disk at {listed(unserved)}")


def health(host: Host) -> dict[str, Any]:
    """Return etcd_member options that query this host's member."""
    url = access.url(host["etcd_address"], host["etcd_client_port"])
    return {"endpoints": [url], **client(host), "bin_dir": host["__etcd_bin"]}


def refuse_unhealthy(host: Host, result: Mapping[str, Any]) -> None:
    """Health needs quorum, so a recovery must run on all members at once."""
    if not any(member["name"] == host["etcd_name"] and member["works"] for member in result["members"]):
        raise KubeopsError("the etcd member is not healthy")


def binaries(host: Host) -> dict[str, Any] | None:
    """Options of bundle_install for the role etcd."""
    return bundle(host, "etcd")


def served_certificates(_host: Host) -> dict[str, Any]:
    """Options of cert_check."""
    return {"groups": ["etcd"]}


STEPS: Steps = {
    "etcd_bundle": RoleStep("etcd", "bundle_install", binaries),
    "etcd_certificates": RoleStep("etcd", "cert_issue", certificates),
    "etcd_member": RoleStep("etcd", "etcd_instance", member),
    "etcd_agreed": RoleStep("etcd", "etcd_verify", agreed),
    "etcd_served": on_demand("etcd", "cert_check", served_certificates, refuse=refuse_unserved),
    "etcd_health": on_demand("etcd", "etcd_member", health, refuse=refuse_unhealthy),
}
