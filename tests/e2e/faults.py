# SPDX-License-Identifier: GPL-3.0-or-later
"""Faults of a cluster, each injected on real machines and then undone.

A function yields once the fault is in place, with the seconds that it takes to show. The spare machine has not joined.
"""

from __future__ import annotations

import json
import shlex
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from .cluster import Cluster
from .etcd_gateway import STACKED, ask
from .plain_kubeadm import ON_NODE

MANIFESTS = "/etc/kubernetes/manifests"
ASIDE = "/root/aside"
CONTROL_PLANES = ("cp1", "cp2", "cp3")
EVERYBODY = (*CONTROL_PLANES, "w1", "w2")
SPARE = "s1"
LOG = "/root/kubeadm.log"
SYSTEM = "-n kube-system"
KUBELET_LOG = "journalctl --unit kubelet --since -30s"
KUBECTL = "kubectl --kubeconfig /etc/kubernetes/admin.conf"
# Writes the configuration for a kubeadm init phase on the control plane node at $ADDRESS.
KUBEADM_CONFIG = f"""
{KUBECTL} -n kube-system get configmap kubeadm-config -o jsonpath={{.data.ClusterConfiguration}} >/run/inherit.yaml
cat >>/run/inherit.yaml <<END

---
apiVersion: kubeadm.k8s.io/v1beta4
kind: InitConfiguration
localAPIEndpoint: {{advertiseAddress: $ADDRESS}}
END
"""

Steps = Callable[[Cluster], Iterator[float]]


@dataclass(frozen=True)
class Fault:
    """rule, quotes: the first finding and text in its evidence. output: kubeadm's log on the spare machine."""

    rule: str
    name: str
    steps: Steps
    output: str = ""
    quotes: str = ""


FAULTS: list[Fault] = []
# For a cluster of cp1 and w1.
TWO_NODE_FAULTS: list[Fault] = []


def fault(rule: str, output: str = "", quotes: str = "") -> Callable[[Steps], Steps]:
    """Add a fault to the list."""

    def added(steps: Steps) -> Steps:
        FAULTS.append(Fault(rule, steps.__name__, steps, output, quotes))
        return steps

    return added


def two_node_fault(rule: str, quotes: str) -> Callable[[Steps], Steps]:
    """Add a fault to the list for two nodes."""

    def added(steps: Steps) -> Steps:
        TWO_NODE_FAULTS.append(Fault(rule, steps.__name__, steps, quotes=quotes))
        return steps

    return added


def everywhere(cluster: Cluster, nodes: tuple[str, ...], command: str) -> None:
    for node in nodes:
        cluster.sh(node, command)


def away(cluster: Cluster, node: str, component: str) -> None:
    """Take a static pod away: it ends within a few seconds."""
    cluster.sh(node, f"mkdir -p {ASIDE}; mv {MANIFESTS}/{component}.yaml {ASIDE}/")


def back(cluster: Cluster, node: str, component: str) -> None:
    cluster.sh(node, f"mv {ASIDE}/{component}.yaml {MANIFESTS}/")


def edited(cluster: Cluster, nodes: tuple[str, ...], component: str, script: str) -> None:
    """Change a manifest with sed, and keep it as it was."""
    file = f"{MANIFESTS}/{component}.yaml"
    everywhere(cluster, nodes, f"mkdir -p {ASIDE}; cp {file} {ASIDE}/; sed {script} {ASIDE}/{component}.yaml > {file}")


def wait_for_log(cluster: Cluster, nodes: tuple[str, ...], command: str, text: str) -> None:
    """Wait until the fault shows on one of the nodes. After an API outage, a kubelet can take a minute to act."""
    deadline = time.monotonic() + 120
    while not any(text in cluster.sh(node, command, check=False) for node in nodes):
        assert time.monotonic() < deadline, f"{command} does not show {text}"
        time.sleep(1)


# kubeadm init or an upgrade hangs


@fault("start.image")
def missing_image(cluster: Cluster) -> Iterator[float]:
    edited(cluster, ("cp3",), "kube-scheduler", "'s#image: .*#image: 127.0.0.1:1/kube-scheduler:v1.99.0#'")
    yield 20
    back(cluster, "cp3", "kube-scheduler")


@fault("start.cgroup_driver")
def other_cgroup_driver(cluster: Cluster) -> Iterator[float]:
    config = "/etc/containerd/config.toml"
    cluster.sh(
        "cp3",
        f"mkdir -p {ASIDE}; cp {config} {ASIDE}/; sed -i 's/SystemdCgroup = false/SystemdCgroup = true/' {config}",
    )
    cluster.sh("cp3", "systemctl restart containerd")
    cluster.remove_pods("cp3", "kube-scheduler")
    yield 25
    cluster.sh("cp3", f"cp {ASIDE}/config.toml {config}; systemctl restart containerd")


DATA, COPY = "/var/lib/etcd", "/root/etcd-copy"
TAKE = f"sleep 2; while pgrep -x etcd; do sleep 0.5; done; rm -rf {COPY} {DATA}/old.log; cp -a {DATA} {COPY}"
SMALL_DISK = f"mount -t tmpfs -o size=$(( $(du -sm {COPY} | cut -f1) + 20 ))m,mode=700 tmpfs {DATA}"


@fault("start.disk")
def full_disk(cluster: Cluster) -> Iterator[float]:
    """What etcd writes there meanwhile is taken along: a member that forgets what it agreed to never starts again."""
    away(cluster, "cp3", "etcd")
    cluster.sh("cp3", f"{TAKE}; {SMALL_DISK}; cp -a {COPY}/. {DATA}; cat /dev/zero > {DATA}/old.log; true")
    back(cluster, "cp3", "etcd")
    yield 25
    away(cluster, "cp3", "etcd")
    cluster.sh("cp3", f"{TAKE}; umount -l {DATA}; rm -rf {DATA}/*; cp -a {COPY}/. {DATA}; rm -rf {COPY}")
    back(cluster, "cp3", "etcd")


@fault("start.container", quotes="apiserver.key: it is missing")
def missing_key(cluster: Cluster) -> Iterator[float]:
    cluster.sh("cp3", f"mkdir -p {ASIDE}; mv /etc/kubernetes/pki/apiserver.key {ASIDE}/")
    cluster.stop_container("cp3", "kube-apiserver")
    yield 25
    cluster.sh("cp3", f"mv {ASIDE}/apiserver.key /etc/kubernetes/pki/; systemctl restart kubelet")


@fault("start.network")
def ports_of_etcd_closed(cluster: Cluster) -> Iterator[float]:
    """An upgrade of this control plane would wait for its etcd, which waits for the others."""
    rule = "-p tcp --dport 2379:2380 -j DROP"
    cluster.sh("cp3", f"iptables -w -I INPUT ! -i lo {rule}; iptables -w -I OUTPUT ! -o lo {rule}")
    yield 10
    cluster.sh("cp3", f"iptables -w -D INPUT ! -i lo {rule}; iptables -w -D OUTPUT ! -o lo {rule}")


# A node does not join


def join(cluster: Cluster, token: str, ca_hash: str, **more: object) -> None:
    """kubeadm join by hand, on the spare machine; what it prints is kept."""
    endpoint = cluster.inventory_vars()["kubeops_endpoint"]
    discovery = {"token": token, "apiServerEndpoint": endpoint, "caCertHashes": [ca_hash]}
    document = {
        "apiVersion": "kubeadm.k8s.io/v1beta4",
        "kind": "JoinConfiguration",
        "discovery": {"bootstrapToken": discovery},
        "timeouts": {"discovery": "10s"},
        **more,
    }
    kubeadm = f"{ON_NODE}/kubernetes/v{cluster.version}/amd64/kubeadm"
    cluster.sh(SPARE, f"echo '{json.dumps(document)}' > /root/join.json")
    cluster.sh(SPARE, f"timeout 40 {kubeadm} join --config /root/join.json --skip-phases=preflight > {LOG} 2>&1; true")


def credentials(cluster: Cluster) -> tuple[str, str]:
    """A new token, and the hash of the cluster's CA."""
    words = cluster.sh("cp1", "kubeadm token create --ttl 10m --print-join-command").split()
    return words[words.index("--token") + 1], words[words.index("--discovery-token-ca-cert-hash") + 1]


@fault("join.token", output=LOG)
def expired_token(cluster: Cluster) -> Iterator[float]:
    token, ca_hash = credentials(cluster)
    cluster.sh("cp1", f"kubeadm token delete {token}")
    join(cluster, token, ca_hash)
    yield 0


@fault("join.ca_hash", output=LOG)
def wrong_ca_hash(cluster: Cluster) -> Iterator[float]:
    token, __ = credentials(cluster)
    join(cluster, token, f"sha256:{'0' * 64}")
    yield 0


@fault("join.certificate_key", output=LOG)
def expired_certificate_key(cluster: Cluster) -> Iterator[float]:
    token, ca_hash = credentials(cluster)
    join(cluster, token, ca_hash, controlPlane={"certificateKey": "0" * 64})
    yield 0
    cluster.sh(SPARE, "rm -rf /etc/kubernetes/pki /etc/kubernetes/manifests")


@fault("join.endpoint")
def endpoint_out_of_reach(cluster: Cluster) -> Iterator[float]:
    port = str(cluster.inventory_vars()["kubeops_endpoint"]).rpartition(":")[2]
    cluster.sh(SPARE, f"iptables -I OUTPUT -p tcp --dport {port} -j DROP")
    yield 0
    cluster.sh(SPARE, f"iptables -D OUTPUT -p tcp --dport {port} -j DROP")


@fault("join.leftovers")
def left_files(cluster: Cluster) -> Iterator[float]:
    files = "/etc/kubernetes/kubelet.conf /var/lib/kubelet/config.yaml"
    cluster.sh(SPARE, "mkdir -p /etc/kubernetes /var/lib/kubelet")
    for file in files.split():
        text = cluster.sh("w2", f"base64 -w0 {file}")
        cluster.sh(SPARE, f"echo {text} | base64 -d > {file}")
    yield 0
    cluster.sh(SPARE, f"rm {files}")


# The machines share one clock, so only Python sees another one there.
FAST = (
    "import datetime as d; d.datetime = type('datetime', (d.datetime,), {'now': classmethod("
    "lambda _, zone=None, d=d, real=d.datetime: real.now(zone) + d.timedelta(minutes=5))})"
)


@fault("join.clock")
def wrong_clock(cluster: Cluster) -> Iterator[float]:
    file = "/usr/lib/python3/dist-packages/fast.pth"
    cluster.sh(SPARE, f"echo {shlex.quote(FAST)} > {file}")
    yield 0
    cluster.sh(SPARE, f"rm {file}")


# The API does not answer

EXPIRE = """
import datetime as d
from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization as s
pki = "/etc/kubernetes/pki/"
old = x509.load_pem_x509_certificate(open(pki + "apiserver.crt", "rb").read())
ca = x509.load_pem_x509_certificate(open(pki + "ca.crt", "rb").read())
key = s.load_pem_private_key(open(pki + "ca.key", "rb").read(), None)
now = d.datetime.utcnow()
made = x509.CertificateBuilder(ca.subject, old.subject, old.public_key(), old.serial_number,
    now - d.timedelta(days=366), now - d.timedelta(days=1))
for one in old.extensions:
    made = made.add_extension(one.value, one.critical)
open(pki + "apiserver.crt", "wb").write(made.sign(key, hashes.SHA256()).public_bytes(s.Encoding.PEM))
"""


@fault("api.expired_certificates")
def expired_certificates(cluster: Cluster) -> Iterator[float]:
    file = "/etc/kubernetes/pki/apiserver.crt"
    everywhere(cluster, CONTROL_PLANES, f"mkdir -p {ASIDE}; cp -p {file} {ASIDE}/; python3 - <<'X'\n{EXPIRE}\nX")
    yield 10
    everywhere(cluster, CONTROL_PLANES, f"cp -p {ASIDE}/apiserver.crt {file}")


@fault("start.manifest")
def no_quorum(cluster: Cluster) -> Iterator[float]:
    for node in CONTROL_PLANES[1:]:
        away(cluster, node, "etcd")
    yield 20
    for node in CONTROL_PLANES[1:]:
        back(cluster, node, "etcd")


@fault("api.etcd_space")
def full_database(cluster: Cluster) -> Iterator[float]:
    """The quota of one member is below what it has."""
    edited(cluster, ("cp3",), "etcd", "'s/- --name=cp3/&\\n    - --quota-backend-bytes=1048576/'")
    cluster.sh("cp3", "timeout 180 sh -c 'until pgrep -ax etcd | grep -q quota-backend-bytes; do sleep 1; done'")
    yield 30
    back(cluster, "cp3", "etcd")
    cluster.sh("cp3", "timeout 180 sh -c 'until pgrep -ax etcd | grep -qv quota-backend-bytes; do sleep 1; done'")
    alarms = ask(cluster, "cp1", STACKED, "/v3/maintenance/alarm", '{"action": "GET"}').get("alarms", [])
    assert isinstance(alarms, list)
    for alarm in alarms:
        ask(cluster, "cp1", STACKED, "/v3/maintenance/alarm", json.dumps({**alarm, "action": "DEACTIVATE"}))


@fault("api.load_balancer")
def balancers_stopped(cluster: Cluster) -> Iterator[float]:
    everywhere(cluster, CONTROL_PLANES, "systemctl stop haproxy")
    yield 5
    everywhere(cluster, CONTROL_PLANES, "systemctl start haproxy")


@fault("api.wrong_flag")
def wrong_flag(cluster: Cluster) -> Iterator[float]:
    edited(cluster, ("cp3",), "kube-apiserver", "'s/- --allow-privileged=true/&\\n    - --no-such-flag=1/'")
    wait_for_log(cluster, ("cp3",), "tail /var/log/pods/*_kube-apiserver-*/*/*.log", "unknown flag")
    yield 2
    back(cluster, "cp3", "kube-apiserver")


# A node is not Ready, or its kubelet gets no new certificate


@fault("start.manifest")
def no_controller_manager(cluster: Cluster) -> Iterator[float]:
    for node in CONTROL_PLANES:
        away(cluster, node, "kube-controller-manager")
    yield 20
    for node in CONTROL_PLANES:
        back(cluster, node, "kube-controller-manager")


@fault("kubelet.signer")
def no_signer(cluster: Cluster) -> Iterator[float]:
    """A request as a kubelet makes it to renew its certificate, and nobody who signs."""
    edited(cluster, CONTROL_PLANES, "kube-controller-manager", "'/--cluster-signing-/d'")
    cluster.sh("cp1", "sleep 25")
    request = {
        "apiVersion": "certificates.k8s.io/v1",
        "kind": "CertificateSigningRequest",
        "metadata": {"name": "renewal"},
        "spec": {
            "signerName": "kubernetes.io/kube-apiserver-client-kubelet",
            "usages": ["digital signature", "client auth"],
            "request": "REQUEST",
        },
    }
    cluster.sh(
        "cp1",
        "openssl req -new -newkey rsa:2048 -nodes -keyout /dev/null -subj '/O=system:nodes/CN=system:node:w2' "
        f"-out /tmp/r.csr 2>/dev/null; echo '{json.dumps(request)}' | sed \"s/REQUEST/$(base64 -w0 /tmp/r.csr)/\" | "
        f"{KUBECTL} --as system:node:w2 --as-group system:nodes --as-group system:authenticated create -f -",
    )
    yield 35
    cluster.kubectl("cp1", "delete csr renewal")
    for node in CONTROL_PLANES:
        back(cluster, node, "kube-controller-manager")


@fault("kubelet.client_link")
def broken_link(cluster: Cluster) -> Iterator[float]:
    link = "/var/lib/kubelet/pki/kubelet-client-current.pem"
    cluster.sh("w2", f"readlink {link} > /root/link; ln -sfn /nowhere.pem {link}; systemctl restart kubelet")
    yield 15
    cluster.sh("w2", f"ln -sfn $(cat /root/link) {link}; systemctl restart kubelet")


@fault("kubelet.runtime")
def runtime_stopped(cluster: Cluster) -> Iterator[float]:
    cluster.sh("w2", "systemctl stop containerd")
    yield 10
    cluster.sh("w2", "systemctl start containerd")


@fault("kubelet.stopped")
def kubelet_stopped(cluster: Cluster) -> Iterator[float]:
    cluster.sh("w2", "systemctl stop kubelet")
    yield 5
    cluster.sh("w2", "systemctl start kubelet")


NETWORK_AWAY = f"mkdir -p {ASIDE}/cni; mv /etc/cni/net.d/* {ASIDE}/cni/; systemctl restart containerd kubelet"
# containerd looks when something is written, not when it comes by a move (cniNetConfSyncer in internal/cri/server).
NETWORK_BACK = f"cp {ASIDE}/cni/* /etc/cni/net.d/; rm -r {ASIDE}/cni"


@fault("kubelet.pod_network")
def no_configuration_of_the_pod_network(cluster: Cluster) -> Iterator[float]:
    cluster.sh("w2", NETWORK_AWAY)
    yield 20
    cluster.sh("w2", NETWORK_BACK)


def starved(cluster: Cluster, signal: str) -> Iterator[float]:
    """A kubelet that wants more to be free than there is. For an hour it evicts no pods, and removes no images."""
    config = "/var/lib/kubelet/config.yaml"
    wanted = f"evictionSoft: {{{signal}: 99%}}\nevictionSoftGracePeriod: {{{signal}: 1h}}"
    cluster.sh("w2", f"mkdir -p {ASIDE}; cp {config} {ASIDE}/; echo '{wanted}' >> {config}; systemctl restart kubelet")
    yield 25
    cluster.sh("w2", f"cp {ASIDE}/config.yaml {config}; systemctl restart kubelet")


@fault("kubelet.memorypressure")
def little_memory(cluster: Cluster) -> Iterator[float]:
    yield from starved(cluster, "memory.available")


@fault("kubelet.diskpressure")
def little_disk(cluster: Cluster) -> Iterator[float]:
    yield from starved(cluster, "nodefs.available")


# CoreDNS is pending or fails, or names do not resolve


def new_dns_pods(cluster: Cluster) -> None:
    cluster.kubectl("cp1", f"{SYSTEM} delete pods -l k8s-app=kube-dns --wait=false")


@fault("kubelet.pod_network")
def no_pod_network_at_all(cluster: Cluster) -> Iterator[float]:
    everywhere(cluster, EVERYBODY, NETWORK_AWAY)
    cluster.sh("cp1", "sleep 25")
    new_dns_pods(cluster)
    yield 8
    everywhere(cluster, EVERYBODY, NETWORK_BACK)


@fault("dns.missing")
def no_dns_pods(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", f"{SYSTEM} scale deployment coredns --replicas 0")
    yield 15
    cluster.kubectl("cp1", f"{SYSTEM} scale deployment coredns --replicas 2")
    cluster.kubectl("cp1", f"{SYSTEM} rollout status deployment coredns --timeout 90s")


@fault("dns.taints")
def taints(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", "taint nodes --all maintenance=now:NoSchedule")
    new_dns_pods(cluster)
    yield 8
    cluster.kubectl("cp1", "taint nodes --all maintenance-")


@fault("dns.loop")
def resolver_loop(cluster: Cluster) -> Iterator[float]:
    get = f"{KUBECTL} {SYSTEM} get configmap coredns -o yaml"
    replace = f"{KUBECTL} replace --force -f -"
    cluster.sh(
        "cp1",
        f"{get} > /root/coredns.yaml; sed 's#forward . .*#forward . 127.0.0.1 {{#' /root/coredns.yaml | {replace}",
    )
    new_dns_pods(cluster)
    yield 15
    cluster.sh("cp1", f"{replace} < /root/coredns.yaml")
    new_dns_pods(cluster)


@fault("pods.kube_proxy")
def no_rules_of_kube_proxy(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", f"{SYSTEM} patch daemonset kube-proxy -p '{NOWHERE}'")
    cluster.sh("w2", "sleep 5; iptables -w -t nat -F KUBE-SERVICES")
    yield 0
    cluster.kubectl("cp1", f"{SYSTEM} patch daemonset kube-proxy -p '{EVERYWHERE}'")


NOWHERE = json.dumps({"spec": {"template": {"spec": {"nodeSelector": {"nowhere": "true"}}}}})
EVERYWHERE = json.dumps({"spec": {"template": {"spec": {"nodeSelector": {"nowhere": None}}}}})


# Pods cannot reach each other or a Service


@fault("pods.agent")
def agent_fails(cluster: Cluster) -> Iterator[float]:
    argument = {"op": "add", "path": "/spec/template/spec/containers/0/args/-", "value": "--iface=nope"}
    cluster.kubectl("cp1", f"-n kube-flannel patch daemonset kube-flannel-ds --type json -p '{json.dumps([argument])}'")
    yield 25
    cluster.kubectl("cp1", "-n kube-flannel rollout undo daemonset kube-flannel-ds")


@fault("pods.routes")
def routes_lost(cluster: Cluster) -> Iterator[float]:
    cluster.sh("w2", "ip link set flannel.1 down && ip link set flannel.1 up")
    yield 0
    cluster.kubectl("cp1", "-n kube-flannel delete pod --field-selector spec.nodeName=w2")


@fault("pods.mtu")
def large_packets_lost(cluster: Cluster) -> Iterator[float]:
    rule = "PREROUTING -p udp --dport 8472 -m length --length 1400: -j DROP"
    everywhere(cluster, EVERYBODY, f"iptables -w -t raw -A {rule}")
    yield 0
    everywhere(cluster, EVERYBODY, f"iptables -w -t raw -D {rule}")


@fault("pods.forwarding")
def no_forwarding(cluster: Cluster) -> Iterator[float]:
    everywhere(cluster, ("w1", "w2"), "sysctl -w net.ipv4.ip_forward=0")
    yield 0
    everywhere(cluster, ("w1", "w2"), "sysctl -w net.ipv4.ip_forward=1")


@fault("pods.firewall")
def tunnel_closed(cluster: Cluster) -> Iterator[float]:
    everywhere(cluster, ("w1", "w2"), "iptables -w -I INPUT -p udp --dport 8472 -j DROP")
    yield 0
    everywhere(cluster, ("w1", "w2"), "iptables -w -D INPUT -p udp --dport 8472 -j DROP")


@fault("pods.endpoints")
def selector_of_nobody(cluster: Cluster) -> Iterator[float]:
    cluster.kubectl("cp1", "create service clusterip shop --tcp=80")
    yield 2
    cluster.kubectl("cp1", "delete service shop")


# The last one: after a boot, the diagnosis waits for two minutes before it reports a finding.
@fault("node.silent")
def machine_off(cluster: Cluster) -> Iterator[float]:
    cluster.lab("stop", "--id", cluster.lab_id, "w2")
    yield 0
    cluster.lab("start", "--id", cluster.lab_id, "w2")


# With one control plane node, most faults also take etcd and the API down. The order matters: errors that a fault
# leaves in the journal still count as evidence for 90 seconds.


@two_node_fault("start.manifest", quotes="kube-scheduler.yaml is missing")
def no_scheduler(cluster: Cluster) -> Iterator[float]:
    away(cluster, "cp1", "kube-scheduler")
    yield 8
    back(cluster, "cp1", "kube-scheduler")


@two_node_fault("start.container", quotes="invalid database")
def etcd_panics(cluster: Cluster) -> Iterator[float]:
    database = f"{DATA}/member/snap/db"
    # The running etcd keeps its open file, so the database that is put back is complete.
    cluster.sh("cp1", f"mv {database} {DATA}/db && head -c 65536 /dev/urandom > {database}")
    cluster.stop_container("cp1", "etcd")
    wait_for_log(cluster, ("cp1",), "tail -n 50 /var/log/pods/kube-system_etcd-*/etcd/*.log", "panic")
    yield 0
    cluster.sh("cp1", f"mv {DATA}/db {database}; systemctl restart kubelet")  # this also resets the back-off


@two_node_fault("kubelet.stopped", quotes="maxPods")
def kubelet_fails_after_reboot(cluster: Cluster) -> Iterator[float]:
    """As with swap, which a container cannot turn on: the kubelet exits at once, so no static pod is started."""
    config = "/var/lib/kubelet/config.yaml"
    cluster.sh("cp1", f"mkdir -p {ASIDE}; cp {config} {ASIDE}/; echo 'maxPods: many' >> {config}")
    cluster.sh("cp1", "systemctl restart kubelet", check=False)
    for pod in ("kube-apiserver", "etcd"):
        cluster.remove_pods("cp1", pod)
    yield 2
    cluster.sh("cp1", f"cp {ASIDE}/config.yaml {config}; systemctl restart kubelet")


@two_node_fault("pods.sandbox", quotes="already has an IP address different from")
def bridge_has_an_old_address(cluster: Cluster) -> Iterator[float]:
    """No CoreDNS pod gets a network."""
    name = """b=$(grep -hoP '"bridge": *"\\K[^"]+' /etc/cni/net.d/* | head -1); b=${b:-cni0}"""
    stale = "ip link del $b; ip link add $b type bridge; ip address add 10.244.255.1/24 dev $b"
    everywhere(cluster, ("cp1", "w1"), f"{name}; {stale}")
    new_dns_pods(cluster)
    wait_for_log(cluster, ("cp1", "w1"), KUBELET_LOG, "failed to set bridge addr")
    yield 0
    everywhere(cluster, ("cp1", "w1"), f"{name}; ip link del $b")
    new_dns_pods(cluster)


@two_node_fault("start.cgroup_driver", quotes="cgroup")
def cgroup_drivers_differ(cluster: Cluster) -> Iterator[float]:
    """The lab's nodes use cgroupfs, so here it is the runtime that gets systemd."""
    config = "/etc/containerd/config.toml"
    switch = f"sed -i 's/SystemdCgroup = false/SystemdCgroup = true/' {config}"
    cluster.sh("cp1", f"mkdir -p {ASIDE}; cp {config} {ASIDE}/; {switch}; systemctl restart containerd")
    cluster.remove_pods("cp1", "etcd")
    wait_for_log(cluster, ("cp1",), KUBELET_LOG, "cgroupsPath")
    yield 0
    cluster.sh("cp1", f"cp {ASIDE}/config.toml {config}; systemctl restart containerd kubelet")
