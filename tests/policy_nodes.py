# SPDX-License-Identifier: GPL-3.0-or-later
"""Two nodes with pods as network namespaces. The NetworkPolicy controller's containers run on them from its image.

The test takes the kubelet's part. All of it runs in a network namespace of its own, with the API server.
"""

from __future__ import annotations

import base64
import json
import os
import select
import signal
import socket
import subprocess
import tarfile
from collections.abc import Iterator, Mapping
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from ansible_collections.kubeops.cluster.plugins.module_utils._health.verify.paths import enter
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH, ApiClient, object_path
from ansible_collections.kubeops.cluster.plugins.module_utils._network.cni import policy_manifest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import CA, IDENTITY

from tests import api_server
from tests.e2e.cluster import BUNDLE
from tools.lab_bundle.images import SEARCH_PATH

NAMESPACES = ("shop", "bank")
PORTS = (80, 81)
SUBNETS = ("10.96.0.0/12", "fd00:96::/112")
ACCOUNT = "var/run/secrets/kubernetes.io/serviceaccount"
Object = Mapping[str, Any]


def image_archive() -> Path | None:
    files = json.loads((BUNDLE / "manifest.json").read_text())["files"] if (BUNDLE / "manifest.json").exists() else []
    return next((BUNDLE / file["path"] for file in files if file["name"] == policy_manifest.IMAGE), None)


class Namespace:
    """A network namespace, which lasts as long as the stack."""

    def __init__(self, stack: ExitStack) -> None:
        argv = ["unshare", "--net", "sh", "-c", "ip link set lo up; echo; exec cat"]
        process = stack.enter_context(subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        assert process.stdout and process.stdout.readline()
        self.pid = process.pid

    def sh(self, script: str) -> str:
        return subprocess.check_output(["nsenter", f"-t{self.pid}", "-n", "sh", "-ec", script], text=True)


@dataclass
class Pod:
    name: str
    namespace: str
    labels: dict[str, str]
    node: Node
    addresses: tuple[str, str]
    network: Namespace


class Node:
    def __init__(self, cluster: Cluster, number: int) -> None:
        self.cluster, self.number, self.name = cluster, number, f"w{number}"
        self.network, self.root = Namespace(cluster.stack), cluster.directory / self.name
        self.addresses = (f"10.9.0.{number}", f"fd00:9::{number}")
        self.containers: dict[str, subprocess.Popen[bytes]] = {}
        with tarfile.open(str(image_archive())) as image:
            for layer in json.load(image.extractfile("manifest.json"))[0]["Layers"]:  # type: ignore[arg-type]
                with tarfile.open(fileobj=image.extractfile(layer)) as files:
                    files.extractall(self.root, filter="fully_trusted")
        for path in ("proc", "dev", ACCOUNT, "var/lib/cni/results", policy_manifest.MARKER, policy_manifest.STATE):
            self.path(path).mkdir(parents=True, exist_ok=True)
        status = {"addresses": [{"type": "InternalIP", "address": address} for address in self.addresses]}
        cluster.api.create(object_path("nodes", ""), {"metadata": {"name": self.name}, "status": status})
        cluster.stack.callback(lambda: self.stop(*self.containers))

    def path(self, inside: str) -> Path:
        return self.root / inside.lstrip("/")

    def connect(self, other: Node) -> None:
        own, far = self.number, other.number
        self.network.sh(
            "sysctl -qw net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=1 net.ipv6.conf.default.accept_dad=0 "
            "net.bridge.bridge-nf-call-iptables=1 net.bridge.bridge-nf-call-ip6tables=1 net.ipv6.conf.eth0.accept_dad=0"
            f"; ip link set eth0 up; ip link add cni0 address 2:0:0:0:0:{own} up type bridge mcast_snooping 0;"
            f"ip address add 10.9.0.{own}/24 dev eth0; ip address add fd00:9::{own}/64 dev eth0;"
            f"ip address add 10.244.{own}.1/24 dev cni0; ip address add fd00:{own}::1/64 dev cni0;"
            f"ip route add 10.244.{far}.0/24 via 10.9.0.{far}; ip route add fd00:{far}::/64 via fd00:9::{far};"
            f"ip link add api up type veth peer {self.name} netns {self.cluster.network.pid};"
            f"ip address add 10.8.{own}.2/24 dev api"
        )
        self.cluster.network.sh(
            f"ip link set {self.name} up; ip address add 10.8.{own}.1/24 dev {self.name};"
            "sysctl -qw net.ipv4.conf.all.route_localnet=1;"
            f"iptables -t nat -A PREROUTING -i {self.name} -j DNAT --to 127.0.0.1"
        )
        self.path("etc/hosts").write_text(f"10.8.{own}.1 kubernetes\n")

    def start(self, *containers: Object) -> None:
        """With the container's command, variables and capabilities."""
        self.path(f"{ACCOUNT}/token").write_text(self.cluster.token)
        self.path(f"{ACCOUNT}/ca.crt").write_bytes((self.cluster.directory / CA).read_bytes())
        for container in containers:
            env = {entry["name"]: entry.get("value", self.name).replace("$$", "$") for entry in container["env"]}
            env |= {"KUBERNETES_SERVICE_HOST": "kubernetes", "KUBERNETES_SERVICE_PORT": self.cluster.port}
            added = "".join(f",+{name.lower()}" for name in container["securityContext"]["capabilities"].get("add", ()))
            mounts = f"mount -t proc proc {self.root}/proc; mount --rbind /dev {self.root}/dev"
            confined = f'{mounts}; exec setpriv --bounding-set=-all,+sys_chroot{added} chroot {self.root} "$@"'
            argv = ["nsenter", f"-t{self.network.pid}", "-n", "unshare", "--mount", "sh", "-ec", confined, "sh"]
            words = [word.replace("$$", "$") for word in (*container["command"], *container.get("args", ()))]
            with self.path(f"{container['name']}.log").open("a") as log:
                self.containers[container["name"]] = subprocess.Popen(
                    [*argv, *words], env={**env, "PATH": SEARCH_PATH}, stdout=log, stderr=log, start_new_session=True
                )

    def stop(self, *names: str) -> None:
        for process in map(self.containers.pop, names):
            if process.poll() is None:
                os.killpg(process.pid, signal.SIGKILL)
            process.wait()


class Cluster:
    def __init__(self, directory: Path, stack: ExitStack) -> None:
        self.network = Namespace(stack)
        stack.enter_context(entered(self.network))
        session = stack.enter_context(api_server.running(directory, "--disable-admission-plugins=ServiceAccount"))
        self.directory, self.stack, self.port = directory, stack, session.url.rpartition(":")[2]
        self.api = ApiClient(session.url, str(directory / CA), str(directory / IDENTITY), 60)
        arguments = policy_manifest.arguments(SUBNETS, policy_manifest.NODE_PORTS)
        *others, daemon_set = policy_manifest.objects(args=arguments)
        for item in others:
            place = item["metadata"].get("namespace", "")
            group = {"group": item["apiVersion"]} if "/" in item["apiVersion"] else {}
            self.api.create(object_path(f"{item['kind'].lower()}s", "", place, **group), item)
        self.api.create(object_path("daemonsets", "", policy_manifest.NAMESPACE, "apps/v1"), daemon_set)
        account = object_path("serviceaccounts", policy_manifest.NAME, policy_manifest.NAMESPACE)
        self.token = (self.api.create(f"{account}/token", {"spec": {}}) or {})["status"]["token"]
        self.controller, self.guard = daemon_set["spec"]["template"]["spec"]["containers"]
        self.nodes = first, second = Node(self, 1), Node(self, 2)
        first.network.sh(f"ip link add eth0 type veth peer eth0 netns {second.network.pid}")
        first.connect(second)
        second.connect(first)
        self.count = 1
        for name in NAMESPACES:
            self.api.create(object_path("namespaces", ""), {"metadata": {"name": name}})

    def sandbox(self, node: Node, namespace: str, name: str, app: str = "", **container: Any) -> Pod:
        """A pod whose containers run, and whose address the API does not know yet."""
        self.count += 1
        addresses = (f"10.244.{node.number}.{self.count}", f"fd00:{node.number}::{self.count}")
        pod = Pod(name, namespace, {"app": app or name}, node, addresses, Namespace(self.stack))
        spec = {"nodeName": node.name, "containers": [{"name": "main", "image": "main", **container}]}
        metadata = {"name": name, "labels": pod.labels}
        self.api.create(object_path("pods", "", namespace), {"metadata": metadata, "spec": spec})
        self.set_status(pod, hostIP=node.addresses[0])
        node.network.sh(f"ip link add veth{self.count} up master cni0 type veth peer eth0 netns {pod.network.pid}")
        pod.network.sh(
            "sysctl -qw net.ipv6.conf.eth0.accept_dad=0; ip link set eth0 up;"
            f"ip address add {addresses[0]}/24 dev eth0; ip route add default via 10.244.{node.number}.1;"
            f"ip address add {addresses[1]}/64 dev eth0 nodad; ip route add default via fd00:{node.number}::1"
        )
        self.record(pod)
        with entered(pod.network):
            for port in PORTS:
                server = socket.create_server(("", port), family=socket.AF_INET6, backlog=4096, dualstack_ipv6=True)
                self.stack.enter_context(server)
        return pod

    def record(self, pod: Pod) -> None:
        """As cacheAdd in libcni. The annotation must not be taken for an address."""
        record = {
            "kind": "cniCacheV1",
            "config": base64.b64encode(b"{}").decode(),
            "cniArgs": [["K8S_POD_NAMESPACE", pod.namespace], ["K8S_POD_NAME", pod.name], ["IgnoreUnknown", "1"]],
            "capabilityArgs": {"io.kubernetes.cri.pod-annotations": {"address": "Main Street"}},
            "result": {"ips": [{"address": f"{address}/{bits}"} for address, bits in zip(pod.addresses, (24, 64))]},
        }
        path = pod.node.path(f"var/lib/cni/results/cbr0-{pod.network.pid}{len(pod.name)}-eth0")
        path.write_text(json.dumps(record, separators=(",", ":")))

    def report(self, pod: Pod) -> Pod:
        self.set_status(pod, phase="Running", podIP=pod.addresses[0], podIPs=[{"ip": ip} for ip in pod.addresses])
        return pod

    def set_status(self, pod: Pod, **status: Any) -> None:
        self.api.patch(f"{object_path('pods', pod.name, pod.namespace)}/status", {"status": status}, MERGE_PATCH)


@contextmanager
def entered(network: Namespace) -> Iterator[None]:
    with Path("/proc/thread-self/ns/net").open() as home:
        enter(network.pid)
        try:
            yield
        finally:
            os.setns(home, os.CLONE_NEWNET)


def connected(attempts: list[tuple[Pod, str, int]], seconds: float = 0.4) -> list[bool]:
    """For each client, address and port, whether a TCP connection is accepted."""
    with ExitStack() as stack:
        sockets = []
        for client, address, port in attempts:
            with entered(client.network):
                sockets.append(
                    stack.enter_context(socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET))
                )
            sockets[-1].setblocking(False)
            sockets[-1].connect_ex((address, port))
        select.select([], [], [], seconds)
        return [opened.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1) == b"\1" for opened in sockets]
