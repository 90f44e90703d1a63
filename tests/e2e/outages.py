# SPDX-License-Identifier: GPL-3.0-or-later
"""Outages of a real cluster. Unlike those in faults.py, they are ended by the commands that diagnose_cluster prints.

A function yields once the outage is in place, with the seconds that it takes to show. After the repair it checks what
is particular to it, and removes what it has added.
"""

from __future__ import annotations

import json
import shlex
import time
from collections.abc import Callable, Iterator, Mapping
from dataclasses import dataclass
from urllib.parse import urlsplit

from .cluster import Cluster
from .etcd_gateway import STACKED, ask
from .faults import CONTROL_PLANES, DATA, EVERYBODY, KUBECTL, MANIFESTS, SYSTEM, away, back, everywhere, wait_for_log

AGNHOST = "registry.k8s.io/e2e-test-images/agnhost:2.53"
QUOTA = {"quota-backend-bytes": str(32 * 1024 * 1024)}
ETCD_LOG = "tail -n 50 /var/log/pods/kube-system_etcd-*/etcd/*.log"

Steps = Callable[[Cluster], Iterator[float]]


@dataclass(frozen=True)
class Outage:
    """rules: the causes that must come first. names: text that the diagnosis must have.

    by_hand: if nothing can be proven, so that no repair may be printed: the script that ends the outage, by node.
    """

    name: str
    rules: tuple[str, ...]
    steps: Steps
    names: str = ""
    by_hand: Mapping[str, str] | None = None


OUTAGES: dict[str, Outage] = {}


def outage(
    *rules: str,
    names: str = "",
    by_hand: Mapping[str, str] | None = None,
    table: dict[str, Outage] = OUTAGES,
) -> Callable[[Steps], Steps]:
    """Add an outage to the table."""

    def added(steps: Steps) -> Steps:
        table[steps.__name__] = Outage(steps.__name__, rules, steps, names, by_hand)
        return steps

    return added


def create(cluster: Cluster, item: Mapping[str, object]) -> None:
    cluster.sh("cp1", f"echo {shlex.quote(json.dumps(item))} | {KUBECTL} create -f -")


def until(cluster: Cluster, node: str, condition: str, seconds: int = 90) -> None:
    cluster.sh(node, f"timeout {seconds} bash -c {shlex.quote(f'until {condition}; do sleep 1; done')}")


# etcd


def fill_etcd(cluster: Cluster, name: str) -> None:
    """Write ConfigMaps of 800 kB until etcd refuses. name may use the number of the round, $i."""
    if cluster.extra_vars.get("kubeops_etcd_extra_args") != QUOTA:
        cluster.created(kubeops_etcd_extra_args=QUOTA)
    cluster.sh("cp1", f"{KUBECTL} get namespace bulk || {KUBECTL} create namespace bulk")
    template = json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "%s"}, "data": {"bulk": "%s"}})
    write = f'printf {shlex.quote(template)} {name} "$(head -c 600000 /dev/urandom | base64 -w0)"'
    apply = f"{KUBECTL} -n bulk apply --server-side --validate=false -f -"
    said = cluster.sh("cp1", f"for i in $(seq 200); do {write} | {apply} 2>&1 || break; done")
    assert "database space exceeded" in said, said


@outage("api.etcd_space", names="old revisions")
def etcd_full_of_history(cluster: Cluster) -> Iterator[float]:
    fill_etcd(cluster, "rewritten")
    yield 20
    assert "rewritten" in cluster.kubectl("cp1", "-n bulk get configmaps")
    cluster.kubectl("cp1", "delete namespace bulk")


@outage("api.etcd_space", names="configmaps in namespace bulk")
def etcd_full_of_live_objects(cluster: Cluster) -> Iterator[float]:
    # The alarm comes before live objects fill the quota, because the database also has unused pages.
    for round_ in range(4):
        fill_etcd(cluster, f"kept-{round_}-$i")
        if cluster.run(playbook="maintain_etcd").rc:
            break
    yield 20
    assert "kept-0-1" in cluster.kubectl("cp1", "-n bulk get configmaps")
    # As the fix says.
    cluster.extra_vars["kubeops_etcd_extra_args"] = {"quota-backend-bytes": str(2 * 1024**3)}
    cluster.kubectl("cp1", "delete namespace bulk")


def with_etcd_stopped(cluster: Cluster, node: str, script: str) -> None:
    """The kubelet keeps running, because a new one waits for minutes before it starts etcd."""
    away(cluster, node, "etcd")
    until(cluster, node, "! pgrep -x etcd")
    cluster.sh(node, f"set -e; {script}")
    back(cluster, node, "etcd")
    # The kubelet may first try several times to delete the mirror pod, through an API server that has no etcd.
    until(cluster, node, "pgrep -x etcd", 240)


@outage("start.disk", names=f"{DATA}/dump.sql", by_hand={"cp3": f"rm {DATA}/dump.sql; systemctl restart kubelet"})
def full_disk_under_etcd(cluster: Cluster) -> Iterator[float]:
    copy = f"rm -rf /root/etcd; cp -a {DATA} /root/etcd"
    small = f"mount -t tmpfs -o size=$(( $(du -sm /root/etcd | cut -f1) + 300 ))m,mode=700 tmpfs {DATA}"
    fill = f"cat /dev/zero > {DATA}/dump.sql || true"
    with_etcd_stopped(
        cluster, "cp3", f"{copy}; {small}; cp -a /root/etcd/. {DATA}; rm -f {DATA}/member/wal/*.tmp; {fill}"
    )
    # etcd runs until its database has to grow.
    time.sleep(10)
    grow = (
        f"{KUBECTL} --server https://{cluster.address('cp1')}:6443 create configmap grow-$RANDOM --from-file=/tmp/bulk"
    )
    cluster.sh("cp3", "base64 /dev/urandom | head -c 800000 > /tmp/bulk")
    until(cluster, "cp3", f"grep -q 'no space left' /var/log/pods/*_etcd-*/etcd/*.log || {{ {grow}; false; }}")
    yield 5
    cluster.sh("cp1", f"{KUBECTL} get configmaps -o name | grep /grow- | xargs -r {KUBECTL} delete")
    until(cluster, "cp3", f"{KUBECTL} --server https://{cluster.address('cp3')}:6443 get --raw /readyz", 180)
    with_etcd_stopped(cluster, "cp3", f"{copy}; umount -l {DATA}; rm -rf {DATA}/*; cp -a /root/etcd/. {DATA}")


def corrupt(cluster: Cluster, node: str) -> None:
    cluster.sh(node, f"head -c 65536 /dev/urandom > {DATA}/db && mv {DATA}/db {DATA}/member/snap/db")
    cluster.stop_container(node, "etcd")


@outage("start.container", names="node=cp2")
def corrupt_database_on_one_member(cluster: Cluster) -> Iterator[float]:
    corrupt(cluster, "cp2")
    wait_for_log(cluster, ("cp2",), ETCD_LOG, "invalid database")
    yield 0


@outage("start.container", names="node=cp3")
def removed_member(cluster: Cluster) -> Iterator[float]:
    members = ask(cluster, "cp1", STACKED, "/v3/cluster/member/list")["members"]
    assert isinstance(members, list)
    (number,) = (member["ID"] for member in members if member["name"] == "cp3")
    ask(cluster, "cp1", STACKED, "/v3/cluster/member/remove", json.dumps({"ID": number}))
    wait_for_log(cluster, ("cp3",), ETCD_LOG, "permanently removed")
    yield 5


@outage("start.container", names="too few members")
def lost_quorum(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", "create configmap before-the-loss")
    for node in ("cp1", "cp3"):
        corrupt(cluster, node)
    for node in ("cp1", "cp3"):
        wait_for_log(cluster, (node,), ETCD_LOG, "invalid database")
    yield 5
    cluster.kubectl("cp1", "delete configmap before-the-loss")


# Extensions of the API server


def webhook(cluster: Cluster, group: str, resource: str) -> None:
    """A policy engine without pods, in its own namespace, which its webhook does not exempt."""
    cluster.kubectl("cp1", "create namespace policy")
    cluster.kubectl("cp1", f"-n policy create deployment policy --image={AGNHOST} --replicas=0 -- /agnhost pause")
    cluster.kubectl("cp1", "-n policy expose deployment policy --port=443")
    rules = [
        {"apiGroups": [name], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"], "resources": [kind]}
        for name, kind in dict.fromkeys([("", "pods"), (group, resource)])
    ]
    hook = {
        "name": "check.policy.example.org",
        "admissionReviewVersions": ["v1"],
        "sideEffects": "None",
        "failurePolicy": "Fail",
        "clientConfig": {"service": {"namespace": "policy", "name": "policy"}},
        "rules": rules,
    }
    head = {"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration"}
    create(cluster, {**head, "metadata": {"name": "policy"}, "webhooks": [hook]})
    until(cluster, "cp1", f"! {KUBECTL} run blocked --image={AGNHOST} --dry-run=server")
    cluster.kubectl("cp1", "-n policy scale deployment policy --replicas=1")


def remove_webhook(cluster: Cluster) -> None:
    cluster.kubectl("cp1", "delete validatingwebhookconfiguration policy")
    cluster.kubectl("cp1", "delete namespace policy")


@outage("api.webhook", names="new pods in policy")
def webhook_blocks_its_own_pods(cluster: Cluster) -> Iterator[float]:
    webhook(cluster, "", "pods")
    yield 2
    remove_webhook(cluster)


@outage("api.webhook", names="Lease")
def webhook_blocks_leases_after_a_power_cut(cluster: Cluster) -> Iterator[float]:
    webhook(cluster, "coordination.k8s.io", "leases")
    for switch in ("stop", "start"):
        cluster.lab(switch, "--id", cluster.lab_id, "--all")
    until(cluster, "cp1", f"{KUBECTL} get namespace default")
    yield 20
    remove_webhook(cluster)


@outage("api.aggregated", names="v1beta1.metrics.k8s.io")
def aggregated_api_without_endpoints(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", f"{SYSTEM} create service clusterip metrics --tcp=443")
    spec = {
        "group": "metrics.k8s.io",
        "version": "v1beta1",
        "groupPriorityMinimum": 100,
        "versionPriority": 100,
        "insecureSkipTLSVerify": True,
        "service": {"namespace": "kube-system", "name": "metrics"},
    }
    head = {"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService"}
    create(cluster, {**head, "metadata": {"name": "v1beta1.metrics.k8s.io"}, "spec": spec})
    cluster.kubectl("cp1", "wait --for=condition=Available=false apiservice/v1beta1.metrics.k8s.io")
    cluster.kubectl("cp1", "create namespace stuck")
    cluster.kubectl("cp1", "delete namespace stuck --wait=false")
    cluster.kubectl("cp1", "wait --for=condition=NamespaceDeletionDiscoveryFailure namespace/stuck")
    yield 0
    cluster.kubectl("cp1", "wait --for=delete namespace/stuck --timeout=120s")
    cluster.kubectl("cp1", f"{SYSTEM} delete service metrics")


# Static pods


@outage("start.manifest", names="kube-apiserver.yaml")
def broken_manifest(cluster: Cluster) -> Iterator[float]:
    cluster.sh("cp1", f"sed -i 's/^    - --allow-privileged/\\t- --allow-privileged/' {MANIFESTS}/kube-apiserver.yaml")
    until(cluster, "cp1", "! pgrep -x kube-apiserver")
    yield 0
    assert "\t" in cluster.sh("cp1", f"cat $(ls /var/lib/kubeops/backups{MANIFESTS}/kube-apiserver.* | tail -n 1)")


@outage("start.manifest", names="kube-scheduler.yaml is missing")
def deleted_manifests(cluster: Cluster) -> Iterator[float]:
    cluster.sh("cp2", f"rm {MANIFESTS}/*.yaml")
    until(cluster, "cp2", "! pgrep -x 'etcd|kube-apiserver'")
    yield 0


@outage("start.manifest", names="etcd.yaml is missing")
def quorum_lost_with_two_manifests(cluster: Cluster) -> Iterator[float]:
    everywhere(cluster, ("cp1", "cp2"), f"rm {MANIFESTS}/etcd.yaml")
    for node in ("cp1", "cp2"):
        until(cluster, node, "! pgrep -x etcd")
    yield 10


@outage("api.wrong_flag", names="--no-such-flag")
def unknown_flag(cluster: Cluster) -> Iterator[float]:
    cluster.sh("cp3", f"sed -i 's/- --leader-elect=true/&\\n    - --no-such-flag=1/' {MANIFESTS}/kube-scheduler.yaml")
    wait_for_log(cluster, ("cp3",), "cat /var/log/pods/*kube-scheduler*/*/*.log", "unknown flag")
    yield 2


# Deleted objects


@outage("addons.missing", names="DaemonSet kube-proxy")
def deleted_kube_proxy(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", f"{SYSTEM} delete daemonset kube-proxy --cascade=foreground")
    everywhere(cluster, EVERYBODY, "iptables -w -t nat -F KUBE-SERVICES")  # as after a reboot
    yield 0


@outage("addons.missing", names="ConfigMap coredns")
def deleted_corefile(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", f"{SYSTEM} delete configmap coredns")
    cluster.kubectl("cp1", f"{SYSTEM} delete pods -l k8s-app=kube-dns")
    yield 0


@outage("dns.missing")
def dns_scaled_to_zero(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", f"{SYSTEM} scale deployment coredns --replicas=0")
    yield 3


@outage("objects.changed", names="internalTrafficPolicy Local")
def dns_only_on_its_own_nodes(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", f"""{SYSTEM} patch service kube-dns -p '{{"spec": {{"internalTrafficPolicy": "Local"}}}}'""")
    yield 5


@outage("kubelet.node_deleted", names="no Node w1")
def deleted_nodes(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", "delete node w1 cp3")
    yield 5
    assert set(cluster.nodes()) == set(EVERYBODY)


# Nodes

EXPIRE_CLIENT = """
import datetime as d, sys
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization as s
text = sys.stdin.buffer.read()
old = x509.load_pem_x509_certificate(text)
key = s.load_pem_private_key(open("/etc/kubernetes/pki/ca.key", "rb").read(), None)
now = d.datetime.utcnow()
made = x509.CertificateBuilder(old.issuer, old.subject, old.public_key(), old.serial_number,
    now - d.timedelta(days=366), now - d.timedelta(days=1))
for one in old.extensions:
    made = made.add_extension(one.value, one.critical)
print(made.sign(key, hashes.SHA256()).public_bytes(s.Encoding.PEM).decode(), end="")
"""
CLIENT = "/var/lib/kubelet/pki/kubelet-client-current.pem"


@outage("api.expired_certificates", names="--limit w2")
def expired_kubelet_certificate(cluster: Cluster) -> Iterator[float]:
    valid = cluster.sh("w2", f"sed -n '/BEGIN CERT/,/END CERT/p' {CLIENT}")
    expired = cluster.sh("cp1", f"echo '{valid}' | python3 -c {shlex.quote(EXPIRE_CLIENT)}")
    key = f"sed -n '/BEGIN.*KEY/,/END.*KEY/p' {CLIENT}"
    cluster.sh("w2", f"key=$({key}); printf '%s%s\\n' '{expired}' \"$key\" > {CLIENT}; systemctl restart kubelet")
    yield 5


@outage("kubelet.runtime", "kubelet.stopped")
def stopped_runtime_and_kubelet(cluster: Cluster) -> Iterator[float]:
    cluster.sh("w1", "systemctl stop containerd")
    cluster.sh("w2", "systemctl stop kubelet")
    yield 5


@outage("kubelet.runtime", names="stored state is damaged")
def corrupt_containerd_database(cluster: Cluster) -> Iterator[float]:
    database = "/var/lib/containerd/io.containerd.metadata.v1.bolt/meta.db"
    cluster.sh(
        "w2", f"systemctl stop containerd; head -c 65536 /dev/urandom > {database}; systemctl start containerd || true"
    )
    yield 5
    cluster.sh("w2", "rm -rf /var/lib/containerd/damaged.*")


@outage("pods.forwarding")
def forwarding_disabled(cluster: Cluster) -> Iterator[float]:
    everywhere(cluster, ("w1", "w2"), "sysctl -w net.ipv4.ip_forward=0")
    yield 0


@outage("objects.changed", names="data.net-conf.json")
def flannel_with_another_network(cluster: Cluster) -> Iterator[float]:
    settings = json.dumps({"Network": "10.224.0.0/16", "Backend": {"Type": "vxlan"}})
    patch = shlex.quote(json.dumps({"data": {"net-conf.json": settings}}))
    cluster.kubectl("cp1", f"-n kube-flannel patch configmap kube-flannel-cfg -p {patch}")
    cluster.kubectl("cp1", "-n kube-flannel delete pods --all")
    cluster.sh("w2", "rm /run/flannel/subnet.env")  # as after a reboot
    yield 20
    cluster.sh("w2", "test -s /run/flannel/subnet.env")


@outage("api.load_balancer", names="systemctl start haproxy")
def stopped_load_balancer(cluster: Cluster) -> Iterator[float]:
    everywhere(cluster, CONTROL_PLANES, "systemctl stop haproxy")
    yield 5


@outage("api.load_balancer", names="haproxy.cfg")
def broken_load_balancer_configuration(cluster: Cluster) -> Iterator[float]:
    everywhere(
        cluster, CONTROL_PLANES, "echo 'no such keyword' >> /etc/haproxy/haproxy.cfg; ! systemctl restart haproxy"
    )
    yield 5


@outage("api.load_balancer", names="timeout client 2s")
def load_balancer_cuts_watches(cluster: Cluster) -> Iterator[float]:
    edit = r"sed -i -E 's/(timeout (client|server)) 4h/\1 2s/' /etc/haproxy/haproxy.cfg"
    everywhere(cluster, CONTROL_PLANES, f"{edit}; systemctl restart haproxy")
    yield 10
    everywhere(cluster, CONTROL_PLANES, "grep -q 'timeout client 4h' /etc/haproxy/haproxy.cfg")


OWN_SERVER = f"--server https://$(awk '/address.endpoint:/ {{print $2}}' {MANIFESTS}/kube-apiserver.yaml)"


@outage("api.claimed_address", names="default/claim", by_hand={"cp1": f"{KUBECTL} {OWN_SERVER} delete service claim"})
def service_has_the_address_of_the_endpoint(cluster: Cluster) -> Iterator[float]:
    server = urlsplit(cluster.kubectl("cp1", "config view --minify -o jsonpath={..server}").strip())
    spec = {"externalIPs": [server.hostname], "ports": [{"port": server.port}]}
    create(cluster, {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "claim"}, "spec": spec})
    yield 3


# Controllers and workloads


@outage("start.container", names="node=cp1,cp2,cp3")
def flag_that_ends_each_leading_controller_manager(cluster: Cluster) -> Iterator[float]:
    """Only a leader starts the controller that reads this key."""
    edit = "s#--cluster-signing-key-file=.*#--cluster-signing-key-file=/etc/kubernetes/pki/gone.key#"
    everywhere(cluster, CONTROL_PLANES, f"sed -i '{edit}' {MANIFESTS}/kube-controller-manager.yaml")
    logs = "/var/log/pods/*kube-controller-manager*/*/*.log"
    deadline = time.monotonic() + 120
    while not any(cluster.sh(node, f"grep -s 'gone.key: no such' {logs} || true").strip() for node in CONTROL_PLANES):
        assert time.monotonic() < deadline
        time.sleep(2)
    yield 5
    everywhere(cluster, CONTROL_PLANES, f"! grep -q gone.key {MANIFESTS}/kube-controller-manager.yaml")


@outage("job.flow_control", names="replicaset-controller")
def flow_schema_starves_a_controller(cluster: Cluster) -> Iterator[float]:
    head = {"apiVersion": "flowcontrol.apiserver.k8s.io/v1", "metadata": {"name": "jail"}}
    response = {"type": "Queue", "queuing": {"queues": 1, "handSize": 1}}
    limited = {"nominalConcurrencyShares": 0, "borrowingLimitPercent": 0, "limitResponse": response}
    create(cluster, {**head, "kind": "PriorityLevelConfiguration", "spec": {"type": "Limited", "limited": limited}})
    account = {"namespace": "kube-system", "name": "replicaset-controller"}
    rule = {
        "subjects": [{"kind": "ServiceAccount", "serviceAccount": account}],
        "resourceRules": [{"verbs": ["*"], "apiGroups": ["*"], "resources": ["*"], "namespaces": ["*"]}],
    }
    spec = {"matchingPrecedence": 50, "priorityLevelConfiguration": {"name": "jail"}, "rules": [rule]}
    create(cluster, {**head, "kind": "FlowSchema", "spec": spec})
    cluster.kubectl("cp1", f"create deployment starved --image={AGNHOST} -- /agnhost pause")
    yield 5
    until(cluster, "cp1", f"{KUBECTL} rollout status deployment starved", 180)
    cluster.kubectl("cp1", "delete deployment/starved prioritylevelconfiguration/jail")


@outage("pods.lacking", names="a LimitRange in limited", by_hand={"cp1": f"{KUBECTL} delete namespace limited"})
def limit_range_makes_pods_unschedulable(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", "create namespace limited")
    spec = {"limits": [{"type": "Container", "defaultRequest": {"cpu": "900"}}]}
    metadata = {"name": "defaults", "namespace": "limited"}
    create(cluster, {"apiVersion": "v1", "kind": "LimitRange", "metadata": metadata, "spec": spec})
    cluster.kubectl("cp1", f"-n limited create deployment web --image={AGNHOST} -- /agnhost pause")
    yield 125


DNS = f"{KUBECTL} {SYSTEM}"
NEW_DNS_PODS = f"{DNS} rollout restart deployment coredns && {DNS} rollout status deployment coredns"
SAVED_COREFILE = f"{DNS} patch configmap coredns --patch-file /root/corefile.json && {NEW_DNS_PODS}"


@outage("dns.answers", names="answers NXDOMAIN", by_hand={"cp1": SAVED_COREFILE})
def corefile_answers_nxdomain(cluster: Cluster) -> Iterator[float]:
    old = json.loads(cluster.kubectl("cp1", f"{SYSTEM} get configmap coredns -o json"))["data"]["Corefile"]
    new = old.replace("{\n", "{\n    template ANY ANY cluster.local {\n        rcode NXDOMAIN\n    }\n", 1)
    before, after = (shlex.quote(json.dumps({"data": {"Corefile": text}})) for text in (old, new))
    cluster.sh("cp1", f"printf %s {before} > /root/corefile.json")
    cluster.sh("cp1", f"{DNS} patch configmap coredns -p {after} && {NEW_DNS_PODS}")
    yield 10


@outage("dns.policy", names="kube-system/deny", by_hand={"cp1": f"{KUBECTL} -n kube-system delete networkpolicy deny"})
def flannel_with_a_policy_that_isolates_coredns(cluster: Cluster) -> Iterator[float]:
    metadata = {"name": "deny", "namespace": "kube-system"}
    policy = {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": metadata}
    create(cluster, {**policy, "spec": {"podSelector": {}}})
    yield 5


@outage("node.limit", names="default/leak", by_hand={"cp1": f"{KUBECTL} delete pod leak --now"})
def pod_leaks_processes(cluster: Cluster) -> Iterator[float]:
    """Its limit is lowered, because the lab's nodes share their memory."""
    on_w1 = shlex.quote(json.dumps({"spec": {"nodeName": "w1"}}))
    leak = shlex.quote("i=0; while [ $i -lt 60 ]; do sleep 900 & i=$((i + 1)); done; wait")
    cluster.kubectl("cp1", f"run leak --image={AGNHOST} --overrides {on_w1} --command -- sh -c {leak}")
    cluster.kubectl("cp1", "wait --for=condition=Ready pod/leak --timeout=90s")
    time.sleep(5)
    uid = cluster.kubectl("cp1", "get pod leak -o jsonpath={.metadata.uid}").strip().replace("-", "?")
    limit = f"find /sys/fs/cgroup/ -path '*pod{uid}*' -name pids.max -printf '%d %p\\n' | sort -n | head -n 1"
    cluster.sh("w1", f"echo 60 > $({limit} | cut -d ' ' -f 2)")
    yield 0


# A node's network

# As a mesh VPN and Docker Compose leave them.
UNUSUAL = (
    "ip route {add} 10.0.0.0/8 dev lo table 52; ip rule {add} priority 5270 fwmark 0x52 lookup 52; "
    "iptables -w -t nat -{A} POSTROUTING -s 172.18.0.0/16 ! -o br-1a2b -j MASQUERADE"
)
# The diagnosis cannot follow a packet through this match, so it stands for a firewall between the hosts.
TUNNEL = "PREROUTING -t raw -p udp --dport 8472 -m length --length 1: -j DROP"


@outage("unhealthy.network", names="pods on other nodes", by_hand=dict.fromkeys(EVERYBODY, f"iptables -w -D {TUNNEL}"))
def flannel_blocked_among_unusual_nodes(cluster: Cluster) -> Iterator[float]:
    everywhere(cluster, EVERYBODY, f"{UNUSUAL.format(add='add', A='A')}; iptables -w -A {TUNNEL}")
    yield 0
    everywhere(cluster, EVERYBODY, UNUSUAL.format(add="del", A="D"))


PROBES = "OUTPUT -t raw -p tcp --dport 8080 -m length --length 1: -j DROP"


@outage("unhealthy.pod", names="Readiness probe failed", by_hand={"w2": f"iptables -w -D {PROBES}"})
def pods_of_a_node_never_become_ready(cluster: Cluster) -> Iterator[float]:
    """No error is reported, so only the lack of progress ends the wait for the test pods."""
    cluster.sh("w2", f"iptables -w -A {PROBES}")
    yield 0


@outage("node.address", names="of docker0 overlaps the pod CIDR", by_hand={"w1": "ip link delete docker0"})
def docker_has_the_subnet_of_the_pods(cluster: Cluster) -> Iterator[float]:
    """The node cannot reach its own pods, so no test pod becomes ready there."""
    cidr = cluster.kubectl("cp1", "get node w1 -o jsonpath={.spec.podCIDR}").strip()
    gateway = cidr.replace(".0/", ".1/")
    cluster.sh("w1", f"ip link add docker0 up type bridge; ip address add {gateway} dev docker0 noprefixroute")
    cluster.sh("w1", f"ip route prepend {cidr} dev docker0 proto kernel")
    yield 0


@outage("pods.routes", names="kubeops.cluster.network_change")
def route_to_pods_discards(cluster: Cluster) -> Iterator[float]:
    cidr = cluster.kubectl("cp1", "get node w2 -o jsonpath={.spec.podCIDR}").strip()
    cluster.sh("w1", f"ip route replace blackhole {cidr}")
    yield 0


# Two at once


@outage("api.load_balancer", "api.webhook")
def stopped_load_balancer_and_a_webhook(cluster: Cluster) -> Iterator[float]:
    webhook(cluster, "", "pods")
    everywhere(cluster, CONTROL_PLANES, "systemctl stop haproxy")
    yield 5
    remove_webhook(cluster)


@outage("start.container", "api.etcd_space")
def corrupt_member_and_a_full_etcd(cluster: Cluster) -> Iterator[float]:
    fill_etcd(cluster, "rewritten")
    corrupt(cluster, "cp2")
    wait_for_log(cluster, ("cp2",), ETCD_LOG, "invalid database")
    yield 5
    cluster.kubectl("cp1", "delete namespace bulk")


@outage("node.silent", "api.etcd_space", names="name=cp3")
def dead_control_plane_and_a_full_etcd(cluster: Cluster) -> Iterator[float]:
    fill_etcd(cluster, "rewritten")
    cluster.lab("stop", "--id", cluster.lab_id, "cp3")
    yield 10
    cluster.kubectl("cp1", "delete namespace bulk")
    cluster.lab("start", "--id", cluster.lab_id, "cp3")
    # As the risk says.
    run = cluster.run(playbook="rescue_etcd", extra={"kubeops_confirm": "kubernetes", "node": "cp3"})
    assert run.rc == 0, run.tail()


@outage("start.container", "addons.missing")
def corrupt_member_and_deleted_dns(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", f"{SYSTEM} delete deployment coredns")
    corrupt(cluster, "cp1")
    wait_for_log(cluster, ("cp1",), ETCD_LOG, "invalid database")
    yield 0
