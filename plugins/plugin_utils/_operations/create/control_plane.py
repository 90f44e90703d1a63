# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""What kubeadm is told about a cluster and its control planes, and the files that it and the API server read."""

from __future__ import annotations

import hashlib
import json
from collections.abc import Mapping, Sequence
from itertools import takewhile
from pathlib import Path, PurePosixPath
from typing import TYPE_CHECKING, Any

from ....module_utils._core import paths
from ....module_utils._core.errors import KubeopsError
from ....module_utils._core.mappings import merge
from ....module_utils._host.hardening import profiles
from ....module_utils._kubeadm import encryption
from ....module_utils._kubeadm.lost_manifests import established
from ....module_utils._operations.endpoint.plan import with_hosts
from ....module_utils._version import releases
from ..._inventory.cluster_nodes import cluster_nodes
from ..._inventory.etcd_members import etcd_members
from ..._inventory.live_settings import arguments
from ..._run.host import ROLES, Host, unique
from ..._run.maintenance import ETCD, Disruption, DryRun, of_plan
from ..._run.step import RoleStep, Steps, on_demand
from ..nodes import endpoint
from . import api_server_files, as_stored, dns, hardening, new_nodes, node_shutdown, protection
from .api_server_defaults import api_server_defaults
from .audit_policies import audit_policies
from .choose_init_host import choose_init_host
from .patch_files import addon_marks, patch_files
from .pod_security_admission import pod_security_admission

if TYPE_CHECKING:
    from ....module_utils._core.node_model import Kubernetes

ENCRYPTED = "kubeops_encryption_at_rest"
# Files of the client of an external etcd, by option, with their modes.
ETCD_CLIENT = {
    "ca_file": (f"{paths.KUBEOPS}/external-etcd/ca.crt", "0644"),
    "cert_file": (f"{paths.KUBEOPS}/external-etcd/client.crt", "0644"),
    "key_file": (f"{paths.KUBEOPS}/external-etcd/client.key", "0600"),
}
# The names of files hold a hash of their content: a new content is a new flag, and kubeadm's own comparison then
# restarts what reads it.
HASH_LENGTH = 8
# Shipped policies, the oldest first: a live cluster keeps the one that it has.
POLICIES = {"": [], "default": ["audit-policy.yaml", "audit-policy-2.yaml"], "newest": ["audit-policy-2.yaml"]}
# kubeadm's own defaults, to the letter: it writes them back when it renews a kubelet's configuration.
CRI_SOCKETS = {name: f"unix:///var{path}" for name, path in paths.CRI_SOCKETS.items()}


def patches(host: Host, place: str = paths.KUBEOPS) -> list[dict[str, str]]:
    """Files with kubeadm's patches, from kubeops_patches and the node's kubelet settings. place: on the node."""
    directory = str(host["kubeops_patches"])
    found = [str(path) for path in Path(host.find(directory)).glob("[!.]*") if path.is_file()] if directory else []
    own = patch_files(found, place, None if host.windows else protection.node_kubelet(host))
    return [*own, *addon_marks(host, own)]


def patches_directory(files: list[dict[str, str]]) -> str:
    """Where they go on the node; empty without any."""
    return str(PurePosixPath(files[0]["path"]).parent) if files else ""


def etcd_of_others(host: Host) -> dict[str, Any]:
    """An etcd that others run, as the inventory names it; empty without one."""
    return dict(host.setting("kubeops_external_etcd"))


def etcd_endpoints(host: Host) -> list[str]:
    """Client URLs of an etcd that is not on the control planes; none where kubeadm runs it there."""
    own = host.group("etcd")
    if own:
        urls = {str(member["client_url"]) for member in etcd_members(own, host.hostvars)}
        # Another order would restart every API server.
        live = str(host.live.get("etcd_servers") or _own_etcd_servers(host)).split(",")
        return unique([url for url in live if url in urls], sorted(urls))
    return list(etcd_of_others(host).get("endpoints") or ())


def _own_etcd_servers(host: Host) -> str:
    return str(host.node.get("kubernetes", {}).get("made_with", {}).get("etcd_servers", ""))


def external_etcd(host: Host) -> dict[str, Any]:
    """The option of the same name; empty where kubeadm runs etcd."""
    endpoints = etcd_endpoints(host)
    files = ETCD_CLIENT if host.group("etcd") else etcd_of_others(host)
    return {"endpoints": endpoints, **client_files(files)} if endpoints else {}


def client_files(given: Mapping[str, Any]) -> dict[str, str]:
    """Where control planes have these files, which may be the controller's. Without TLS there are none."""
    found = {name: path for name, (path, _mode) in ETCD_CLIENT.items() if given.get(name)}
    return {name: str(given[name]) for name in found} if given.get("on_nodes") else found


def etcd_client(host: Host) -> dict[str, Any] | None:
    """The API server's certificate for an external etcd, issued on its hosts; None without any.

    The CA is where the role etcd has it, whose variables may be those of its group alone.
    """
    hosts = host.group("etcd")
    if not hosts:
        return None
    files, renew_before = external_etcd(host), host.get("etcd_certificate_renew_before")
    return {
        "authority": {
            "host": host.hostvars[hosts[0]].get("etcd_ca_host") or hosts[0],
            "cert": f"{paths.ETCD_ROLE_PKI}/ca.crt",
            "key": f"{paths.ETCD_ROLE_PKI}/ca.key",
            "dest": files["ca_file"],
        },
        "certificates": [
            {"cert": files["cert_file"], "key": files["key_file"], "common_name": "kube-apiserver-etcd-client"}
        ],
        **({} if renew_before is None else {"renew_before": renew_before}),
    }


def audit(host: Host) -> dict[str, Any]:
    """The policy of the API servers and its files."""
    policy = str(host["kubeops_audit_policy"] or hardening.implied(host, "kubeops_audit_policy") or "")
    shipped = ROLES / "control_plane" / "files"
    sources = [str(shipped / name) for name in POLICIES[policy]] if policy in POLICIES else [policy]
    texts = [host.read(source) for source in sources]
    found = audit_policies(texts, paths.API_SERVER_FILES, host.group("control_plane"), host.hostvars)
    return found if policy in POLICIES else {**found, "file": api_server_files.in_use(host, found["file"], texts[0])}


def admission(host: Host) -> tuple[str, str]:
    """Path and content of the admission configuration; both empty where no plugin needs one."""
    settings, limited = host["kubeops_pod_security"], profiles.EVENT_LIMIT in hardening.profile(host).plugins
    if not settings and not limited:
        return "", ""
    stem, content = f"{paths.API_SERVER_FILES}/admission", pod_security_admission(settings or {})
    if limited:
        document = json.loads(content)
        limit = {"name": profiles.EVENT_LIMIT, "configuration": profiles.EVENT_LIMIT_CONFIGURATION}
        document["plugins"] = [*(document["plugins"] if settings else ()), limit]
        stem, content = profiles.LIMITED_ADMISSION, json.dumps(document, indent=2, sort_keys=True) + "\n"
    digest = hashlib.sha256(content.encode()).hexdigest()[:HASH_LENGTH]
    return f"{stem}-{digest}.json", content


def files(host: Host) -> dict[str, Any] | None:
    """What kubeadm and the API server read; None where it is nothing."""
    path, content = admission(host)
    found = list(audit(host)["files"])
    found += [{"path": path, "content": content, "mode": "0644"}] if path else []
    found += patches(host)
    found += api_server_files.files(host)
    given = etcd_of_others(host)
    for name, path in ({} if given.get("on_nodes") else client_files(given)).items():
        mode, text = ETCD_CLIENT[name][1], host.read(str(given[name]))
        found.append({"path": path, "content": text, "mode": mode, "secret": mode == "0600"})
    return {"files": found} if found else None


def kubelet(host: Host) -> dict[str, Any]:
    """KubeletConfiguration of the cluster."""
    base = {
        **releases.cgroup_driver_field(str(host.get("kubeops_version") or ""), host["kubeops_cgroup_driver"]),
        "failSwapOn": host["kubeops_swap"] != "tolerate",
        "serverTLSBootstrap": hardening.serving_certificates(host),
        **protection.limits_of_pods(host),
        **hardening.profile(host).kubelet,
        **dns.for_kubelets(host),
        **node_shutdown.for_kubelets(host),
    }
    return merge(base, host["kubeops_kubelet_config"])


def api_server(host: Host) -> dict[str, Any]:
    """What the inventory says counts before what new clusters get."""
    defaults = api_server_defaults(host.group("control_plane"), host.hostvars)
    return {
        "extra_args": {**defaults, **hardening.api_server_flags(host)},
        "extra_volumes": host["control_plane_api_server_extra_volumes"],
    }


def controller_manager(host: Host) -> dict[str, Any]:
    """Flags and volumes."""
    duration = host["kubeops_cluster_signing_duration"]
    own = {"cluster-signing-duration": duration} if duration else {}
    return {
        "extra_args": {
            **hardening.profile(host).controller_manager,
            **own,
            **host["kubeops_controller_manager_extra_args"],
        },
        "extra_volumes": host["control_plane_controller_manager_extra_volumes"],
    }


def scheduler(host: Host) -> dict[str, Any]:
    """Flags and volumes."""
    return {
        "extra_args": {**hardening.profile(host).scheduler, **host["kubeops_scheduler_extra_args"]},
        "extra_volumes": host["control_plane_scheduler_extra_volumes"],
    }


def encryption_file(host: Host) -> str:
    """Keys of the encryption at rest; empty without it."""
    by_default = host.yes("kubeops_encryption_at_rest") and protection.encrypts(host)
    by_default = by_default and not _has_own_encryption(host)
    return paths.ENCRYPTION if by_default or requests_encryption(host) else ""


def requests_encryption(host: Host) -> bool:
    """Whether the inventory asks for encryption at rest, also for a cluster that lacks it."""
    is_true = host.get(ENCRYPTED) is not None and host.yes(ENCRYPTED)
    return is_true or bool(hardening.implied(host, ENCRYPTED))


def _has_own_encryption(host: Host) -> bool:
    """Such as a KMS provider."""
    overlay = host.setting("kubeops_kubeadm_extra").get("ClusterConfiguration") or {}
    flags = {**host.setting("kubeops_api_server_extra_args"), **arguments(overlay.get("apiServer"))}
    return bool(flags.get(encryption.FLAG, paths.ENCRYPTION) != paths.ENCRYPTION)


def cluster(host: Host) -> dict[str, Any]:
    """The option cluster of kubeadm_init and of what changes a live cluster."""
    wanted = {
        "version": host["kubeops_version"],
        "name": host["kubeops_cluster_name"],
        "endpoint": host["kubeops_endpoint"],
        "pod_subnet": host["kubeops_pod_subnet"],
        "service_subnet": host["kubeops_service_subnet"],
        "dns_domain": host["kubeops_dns_domain"],
        "image_repository": host.setting("kubeops_image_repository"),
        "extra_sans": with_hosts(host["kubeops_api_server_extra_sans"], endpoint.old(host)),
        "api_server": api_server_files.added_to(host, api_server(host)),
        "controller_manager": controller_manager(host),
        "scheduler": scheduler(host),
        "etcd": {"extra_args": host["kubeops_etcd_extra_args"]},
        "feature_gates": host["kubeops_feature_gates"],
        "kubelet": kubelet(host),
        "kube_proxy": host["kubeops_kube_proxy_config"],
        "audit_policy_file": audit(host)["file"],
        "admission_file": admission(host)[0],
        "encryption_file": encryption_file(host),
        "external_etcd": external_etcd(host),
        "addons": host["kubeops_addons"],
        "extra": host["kubeops_kubeadm_extra"],
    }
    return as_stored.applied(wanted, host.live.get("as_stored") or {})


def node(host: Host) -> dict[str, Any]:
    """The option node of the same modules."""
    return {**node_of(host, "control_plane"), "api_port": host["kubeops_api_port"]}


def node_of(host: Host, role: str) -> dict[str, Any]:
    """What kubeadm is told about a node, for the role control_plane or worker."""
    return {
        "name": host["kubeops_node_name"],
        "ip": host["kubeops_node_ip"],
        "cri_socket": CRI_SOCKETS[host["kubeops_container_runtime"]],
        "kubelet_extra_args": {**cloud_provider(host), **host[f"{role}_kubelet_extra_args"]},
        "ignore_preflight": host["kubeops_ignore_preflight"],
        "patches": patches_directory(patches(host)),
    }


def cloud_provider(host: Host) -> dict[str, str]:
    """The kubelet flag with which a node registers as uninitialized."""
    return {"cloud-provider": "external"} if host.get("kubeops_cloud_provider") == "external" else {}


def documents(host: Host) -> dict[str, Any]:
    """Everything that kubeadm is told."""
    return {"cluster": cluster(host), "node": node(host)}


def join(host: Host, *, overlapping: Sequence[str], verified_later: bool) -> dict[str, Any]:
    """The computed options of kubeadm_join. overlapping: as the role's plan lists them."""
    # Ansible starts hosts in the order of the batch. To wait for a later one would take its fork away.
    ahead = takewhile(lambda name: name != host.name, host["ansible_play_batch"] if overlapping else ())
    own = node(host)
    if new_nodes.are_tainted(host, verified_later):
        own = new_nodes.with_taint(host, own, patches(host))
    return {
        "node": own,
        "encryption_file": encryption_file(host),
        "after": cluster_nodes([name for name in ahead if name in overlapping], host.hostvars),
    }


def overlapping(host: Host, init_host: str) -> list[str]:
    """Control planes whose joins overlap: bare ones of a cluster that this run begins.

    Each waits only until the one before it has a vote in etcd. A cluster that is in use gets one whole node at a time.
    """
    others = [name for name in host["ansible_play_hosts"] if name != init_host]
    rebuilt = host.get("playbook_name") == "rebuild_cluster"  # its first node runs, but the outage is not over
    others = [name for name in others if not (rebuilt and host.node_of(name)["kubernetes"]["state"] == "complete")]
    bare = all(host.node_of(name).get("kubernetes", {}).get("state") == "absent" for name in others)
    return others if (init_host or rebuilt) and bare and not external_etcd(host) else []


def settle_etcd(host: Host) -> dict[str, Any]:
    """Options of etcd_instance for a member that would bootstrap a new cluster."""
    own = node(host)
    members = etcd_members(host.group("control_plane"), host.hostvars)
    return {
        "deployment": "static_pod",
        "name": own["name"],
        "address": own["ip"],
        "endpoints": [member["client_url"] for member in members],
        # A new cluster has no clients yet.
        "in_use": host.node["kubernetes"]["state"] == "complete",
    }


def balancers(host: Host) -> list[str]:
    """Hosts whose haproxy sends clients to the API servers."""
    ours = host.setting("kubeops_load_balancer") == "haproxy"
    return (host.group("load_balancers") or host.group("control_plane")) if ours else []


def unsettled(host: Host, init_host: str) -> list[str]:
    """Members of etcd that would bootstrap a new cluster. Those that joined have the correct flags."""
    if external_etcd(host) or len(host.group("control_plane")) == 1:
        return []
    facts = {name: host.node_of(name) for name in host["ansible_play_hosts"]}
    found = [name for name, node in facts.items() if node.get("kubernetes", {}).get("etcd_settled") is False]
    return unique(found, [init_host] if init_host else [])


def revival(host: Host) -> dict[str, Any]:
    """What has to be repaired before the cluster can be changed.

    damaged: the control plane nodes that may lack files or objects. due: whether the API server is down on the only one
    that this run has seen. Beside others, it is repaired first, and may come back by that.
    """
    facts = {name: host.node_of(name) for name in host.group("control_plane")}
    kubernetes = host.node["kubernetes"]
    down = kubernetes["state"] == "complete" and kubernetes["api_ready"] is False
    resume = host["kubeops_on_partial"] == "resume"
    return {
        "due": down and [name for name, node in facts.items() if node] == [host.name],
        "damaged": [name for name, node in facts.items() if _is_damaged(node.get("kubernetes") or {}, resume)],
    }


def _is_damaged(seen: Kubernetes, resume: bool) -> bool:
    if seen.get("state") == "partial":
        return resume and established(seen)
    return seen.get("state") == "complete" and bool(seen["evidence"] or not seen["api_ready"])


def plan(host: Host) -> dict[str, Any]:
    """Where to initialise the cluster, if anywhere. Raises KubeopsError for what would make a second one."""
    choice = choose_init_host(host.group("control_plane"), host.hostvars)
    if choice["refusal"]:
        raise KubeopsError(choice["refusal"])
    return {
        "init_host": choice["init_host"],
        "overlapping": overlapping(host, choice["init_host"]),
        "unsettled": unsettled(host, choice["init_host"]),
    }


def settings(host: Host) -> dict[str, Any]:
    """Changed settings of a live control plane. Flags of its kubelet that are not in the inventory stay."""
    return {
        **documents(host),
        "role": "control_plane",
        "keep_kubelet_flags": not host.in_inventory("control_plane_kubelet_extra_args"),
        "patch_files": patches(host),
        "drain": drain(host),
        "recreate_addons": _lists_addons(host),
        "manual": host.live.get("manual") or {},
        "accept_losses": host.accepts_losses,
    }


def drain(host: Host) -> str:
    """The option drain of kubeadm_reconfigure."""
    return "request" if host.get("kubeops_kubelet_drain") and host.yes("kubeops_kubelet_drain") else "refuse"


def _lists_addons(host: Host) -> bool:
    """Whether the user has named the add-ons. The value that a run keeps from the cluster is a variable too."""
    kept = (host.live.get("kept") or {}).get(host.name) or {}
    return host.in_inventory("kubeops_addons") and "kubeops_addons" not in kept


def settings_disruption(host: Host, dry_run: DryRun) -> Disruption | None:
    """An API server that is down already has no clients to lose. A call that requests a drain stops nothing."""
    planned = {} if host.node["kubernetes"]["api_ready"] is False else dry_run()
    return None if planned.get("needs_drain") else of_plan(planned)


def etcd_disruption(host: Host, dry_run: DryRun) -> Disruption | None:
    """A new cluster has no clients yet."""
    in_use = host.node["kubernetes"]["state"] == "complete"
    return Disruption([ETCD]) if in_use and dry_run().get("plan") else None


STEPS: Steps = {
    "control_plane_files": RoleStep("control_plane", "managed_files", files),
    "control_plane_settings": RoleStep("control_plane", "kubeadm_reconfigure", settings, disrupts=settings_disruption),
    "etcd_client": RoleStep("control_plane", "cert_issue", etcd_client),
    "kubeadm_validate": on_demand("control_plane", "kubeadm_validate", documents),
    "settle_etcd": on_demand("control_plane", "etcd_instance", settle_etcd, disrupts=etcd_disruption),
}
