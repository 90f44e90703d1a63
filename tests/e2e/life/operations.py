# SPDX-License-Identifier: GPL-3.0-or-later
"""What each step does. A later attempt calls the same function, so changes go through Attempt.once and Attempt.play."""

from __future__ import annotations

import json
import secrets
from collections.abc import Callable
from datetime import datetime, timezone
from functools import partial

from tests.e2e.fault_generator import access
from tests.e2e.fault_generator.access import SYSTEM, SYSTEM_APPS, retried
from tests.e2e.fault_generator.user import DEFAULT, require
from tests.e2e.faults import KUBEADM_CONFIG
from tests.lab.shell import write

from . import credentials, recovery
from .attempt import Attempt, failure
from .sequence import parse
from .site import POD_SUBNETS, Client

WORKER, ADDED_WORKER = "w2", "w3"
SPARE_OCTET = 240
MASK_SIZE = "node-cidr-mask-size-ipv4"
ANNOTATION = "e2e/step"
CLUSTER_ROLE_BINDINGS = "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings"
# What kubeadm does in a login shell that has a proxy.
INHERIT = f"""set -e
{KUBEADM_CONFIG}
systemctl stop kubelet
env $(cat /etc/environment) kubeadm init phase control-plane all --config /run/inherit.yaml
"""


def _began(attempt: Attempt) -> str:
    return attempt.note("began", lambda: f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}")


def _control_plane(attempt: Attempt) -> str:
    return attempt.one_of(attempt.site.hosts("control_plane"))


def _next_version(attempt: Attempt) -> str:
    versions, present = attempt.state.versions, attempt.site.inventory_vars()["kubeops_version"]
    return attempt.note("version", lambda: versions[versions.index(present) + 1 if present in versions else 0])


def create(attempt: Attempt) -> None:
    attempt.play("create_cluster")


def reconfigure(attempt: Attempt) -> None:
    flags = attempt.site.inventory_vars().get("kubeops_api_server_extra_args", {})
    attempt.site.configure(kubeops_api_server_extra_args={**flags, "event-ttl": f"{60 + attempt.number}m"})
    attempt.play("create_cluster")


def dns_cache(attempt: Attempt) -> None:
    attempt.site.configure(kubeops_dns_cache=True)
    attempt.play("create_cluster")


def patch_coredns(attempt: Attempt) -> None:
    directory, value = attempt.site.directory / "patches", f"step-{attempt.number}"
    patch = {"spec": {"template": {"metadata": {"annotations": {ANNOTATION: value}}}}}
    write(directory / "corednsdeployment+strategic.json", json.dumps(patch))
    attempt.site.configure(kubeops_patches=str(directory))
    attempt.play("create_cluster")
    coredns = retried(lambda: Client(attempt.site).api("GET", f"{SYSTEM_APPS}/deployments/coredns"))
    template = coredns["spec"]["template"]
    require(template["metadata"].get("annotations", {}).get(ANNOTATION) == value, "CoreDNS lacks the new patch")


def inherit_proxy(attempt: Attempt) -> None:
    """The reboot also ends the SSH connections that have the old environment."""
    site, hosts = attempt.site, attempt.site.hosts("control_plane")

    def inherit() -> None:
        for host in hosts:
            site.set_proxy(host)
            site.sh(host, f"ADDRESS={site.address(host)}\n{INHERIT}")
        site.power_off(*hosts)
        site.power_on()
        attempt.wait_for_boot()

    attempt.once("write the manifests with a proxy", inherit)
    attempt.state.proxy = True


def upgrade(attempt: Attempt) -> None:
    attempt.site.configure(kubeops_version=_next_version(attempt))
    attempt.play("upgrade_cluster")


def failed_upgrade(attempt: Attempt) -> None:
    """The new scheduler does not start, so the first node is rolled back."""
    directory = attempt.directory / "patches"
    patch = [{"op": "add", "path": "/spec/containers/0/command/-", "value": "--no-such-flag"}]
    write(directory / "kube-scheduler+json.json", json.dumps(patch))
    variables = {
        "kubeops_version": _next_version(attempt),
        "kubeops_patches": str(directory),
        "upgrade_cluster_manifests_timeout": 120,
        "plan_upgrade_skip": {"gate.drift": "the patch is new"},
    }

    def roll_back() -> None:
        run = attempt.run("upgrade_cluster", variables)
        require(run.rc, "the upgrade succeeded with a scheduler that cannot start")
        require("was rolled back" in run.refusals, f"no rollback: {failure('upgrade_cluster', run)}")

    attempt.once("upgrade and roll back", roll_back)
    attempt.play("create_cluster")


def patch_nodes(attempt: Attempt) -> None:
    for host in (_control_plane(attempt), WORKER):
        attempt.once(f"require a reboot of {host}", partial(attempt.site.sh, host, "touch /run/reboot-required"))
    attempt.play("patch_nodes", patch_nodes_only="reboots")


def _rotate(attempt: Attempt, collect: Callable[[Client], list[credentials.Credential]], **variables: object) -> None:
    old = attempt.note("credentials", lambda: retried(lambda: collect(Client(attempt.site))))
    with recovery.new_backup(attempt):
        attempt.play(
            "rotate_ca", rotate_ca_made_before=_began(attempt), kubeops_confirm=attempt.cluster_name, **variables
        )
    attempt.state.retired += [one for one in old if one not in attempt.state.retired]


def rotate_ca(attempt: Attempt) -> None:
    _rotate(attempt, credentials.certificates)


def rotate_sa(attempt: Attempt) -> None:
    _rotate(attempt, credentials.tokens, rotate_ca_authorities="sa")


def encrypt(attempt: Attempt) -> None:
    """Enables encryption at rest, or rotates its key."""
    attempt.site.configure(kubeops_encryption_at_rest=True)
    with recovery.new_backup(attempt):
        attempt.play("encrypt_secrets", encrypt_secrets_key_created_before=_began(attempt))


def renew_certificates(attempt: Attempt) -> None:
    attempt.play("renew_certificates", renew_certificates_select="all")


def recover_certificates(attempt: Attempt) -> None:
    lose = "systemctl stop kubelet; rm -f /var/lib/kubelet/pki/kubelet-client-*; systemctl start kubelet"
    attempt.once("delete a kubelet certificate", partial(attempt.site.sh, WORKER, lose))
    attempt.play("recover_certificates")


def serving_certificates(attempt: Attempt) -> None:
    attempt.site.configure(kubeops_kubelet_serving_certificates=True)
    attempt.play("create_cluster")
    attempt.play("approve_kubelet_certificates")


def move_endpoint(attempt: Attempt) -> None:
    """To the next virtual address."""
    site = attempt.site
    old = attempt.note("endpoint", lambda: str(site.inventory_vars()["kubeops_endpoint"]))
    octet = int(old.rpartition(":")[0].rpartition(".")[2]) + 1
    with recovery.new_backup(attempt):
        attempt.move_endpoint(old, f"{site.lab_address(octet)}:{old.rpartition(':')[2]}")


def migrate_subnet(attempt: Attempt) -> None:
    """To the next IPv4 pod subnet."""
    old, subnets = attempt.note("subnet", lambda: attempt.site.pod_subnet), [*POD_SUBNETS.subnets(new_prefix=16)]
    following = dict(zip(map(str, subnets), map(str, (*subnets[1:], subnets[0]))))
    attempt.site.configure(kubeops_pod_subnet=",".join(following.get(one, one) for one in old.split(",")))
    _migrate(attempt)


def migrate_size(attempt: Attempt) -> None:
    """Each node's IPv4 pod CIDR from /24 to /25, or back."""
    flags = attempt.site.inventory_vars().get("kubeops_controller_manager_extra_args", {})
    size = attempt.note("size", lambda: "24" if flags.get(MASK_SIZE) == "25" else "25")
    attempt.site.configure(kubeops_controller_manager_extra_args={**flags, MASK_SIZE: size})
    _migrate(attempt)


def _migrate(attempt: Attempt) -> None:
    with recovery.new_backup(attempt):
        attempt.play("migrate_cluster")


def change_address(attempt: Attempt) -> None:
    """There and back, because a lab machine boots with its first address."""
    site, host = attempt.site, _control_plane(attempt)
    address = site.lab_address(SPARE_OCTET)
    attempt.once("add an address", partial(site.second_address, host, "replace", address))
    site.set_node_ip(host, address)
    attempt.play("change_address", node=host)
    site.set_node_ip(host, site.address(host))
    attempt.play("change_address", "back", node=host)
    attempt.once("remove the address", partial(site.second_address, host, "delete", address))


def add_worker(attempt: Attempt) -> None:
    attempt.once("install a machine", partial(attempt.site.install, {ADDED_WORKER: "workers"}))
    attempt.play("add_nodes")


def remove_worker(attempt: Attempt) -> None:
    attempt.play("remove_node", node=ADDED_WORKER, kubeops_confirm=attempt.cluster_name)
    attempt.site.discard(ADDED_WORKER)
    attempt.update_routes()


def reset_node(attempt: Attempt) -> None:
    """The kubelet is disabled, so that it does not register again after a power cut."""
    attempt.once("stop the kubelet", partial(attempt.site.sh, WORKER, "systemctl disable --now kubelet"))
    attempt.once("delete the Node", partial(Client(attempt.site).delete, f"/api/v1/nodes/{WORKER}"))
    attempt.play("reset_node", node=WORKER, kubeops_confirm=attempt.cluster_name)
    attempt.play("create_cluster")


def replace_control_plane(attempt: Attempt) -> None:
    host = _control_plane(attempt)
    attempt.once(f"reinstall {host}", partial(attempt.site.install, {host: "control_plane"}, proxy=attempt.state.proxy))
    attempt.play("replace_control_plane", node=host, kubeops_confirm=attempt.cluster_name)
    attempt.update_routes()


def repair(attempt: Attempt) -> None:
    lose = "rm -f /etc/kubernetes/manifests/kube-scheduler.yaml\n"
    lose += "timeout 60 sh -c 'while pgrep -x kube-scheduler; do sleep 1; done'"
    attempt.once("delete a manifest", partial(attempt.site.sh, _control_plane(attempt), lose))
    attempt.play("repair_cluster")


def drill(attempt: Attempt) -> None:
    confirm = attempt.cluster_name
    attempt.play("drill_node_failure", node=WORKER, kubeops_confirm=confirm, drill_node_failure_toleration=15)


def maintain_etcd(attempt: Attempt) -> None:
    attempt.play("maintain_etcd", maintain_etcd_free_share=0.0, maintain_etcd_free_mib=0)


def install_addons(attempt: Attempt) -> None:
    data, metadata = {"step": f"step-{attempt.number}"}, {"name": "life-addon", "namespace": "default"}
    item = {"apiVersion": "v1", "kind": "ConfigMap", "metadata": metadata, "data": data}
    attempt.play("install_addons", kubeops_extra_addons=[{"name": "life", "objects": [item]}])
    found = retried(lambda: Client(attempt.site).api("GET", f"{DEFAULT}/configmaps/life-addon"))
    require(found["data"] == data, f"the add-on has {found['data']}")


def issue_kubeconfig(attempt: Attempt) -> None:
    """Also creates a bootstrap token that never expires, as for an autoscaler."""
    create_token = f"kubeadm token create --ttl 0 life{attempt.number:02}.{secrets.token_hex(8)}"
    attempt.once("create a token", partial(attempt.site.sh, _control_plane(attempt), create_token))
    file = attempt.directory / "kubeconfig"
    attempt.play(
        "issue_kubeconfig",
        issue_kubeconfig_user=f"user-{attempt.number}",
        issue_kubeconfig_dest=str(file),
        issue_kubeconfig_bindings=[{"cluster_role": "view"}],
    )
    retried(lambda: access.request(Client(attempt.site).endpoint, access.credentials(file.read_text()), "GET", DEFAULT))


def revoke_access(attempt: Attempt) -> None:
    """What the last step named issue_kubeconfig has granted."""
    names = [parse(text).name for text in attempt.state.steps[: attempt.number]]
    number = len(names) - names[::-1].index("issue_kubeconfig")
    token, user = f"{SYSTEM}/secrets/bootstrap-token-life{number:02}", f"user-{number}"
    attempt.once("delete the token", partial(Client(attempt.site).delete, token))
    file = str(attempt.directory / "kubeconfig")
    attempt.play(
        "issue_kubeconfig", issue_kubeconfig_user=user, issue_kubeconfig_dest=file, issue_kubeconfig_state="absent"
    )
    attempt.state.revoked += [token, f"{CLUSTER_ROLE_BINDINGS}/kubeops:user:{user}:clusterrole:view"]


def stop_cluster(attempt: Attempt) -> None:
    """And start it again."""
    with recovery.new_backup(attempt):
        attempt.play("stop_cluster", kubeops_confirm=attempt.cluster_name)
    start_cluster(attempt)


def start_cluster(attempt: Attempt) -> None:
    """As a step of its own, it follows an unplanned power cut."""
    attempt.once("power off", partial(attempt.site.power_off, "--all"))
    attempt.once("power on", attempt.site.power_on)
    attempt.play("start_cluster")


OPERATIONS: dict[str, Callable[[Attempt], None]] = {
    operation.__name__: operation
    for operation in (
        add_worker, change_address, create, dns_cache, drill, encrypt, failed_upgrade, inherit_proxy, install_addons,
        issue_kubeconfig, maintain_etcd, migrate_size, migrate_subnet, move_endpoint, patch_coredns, patch_nodes,
        reconfigure, recover_certificates, remove_worker, renew_certificates, repair, replace_control_plane, reset_node,
        revoke_access, rotate_ca, rotate_sa, serving_certificates, start_cluster, stop_cluster, upgrade,
        recovery.backup, recovery.rebuild, recovery.rescue_member, recovery.rescue_quorum, recovery.reset_cluster,
        recovery.restore, recovery.restore_objects,
    )
}  # fmt: skip
