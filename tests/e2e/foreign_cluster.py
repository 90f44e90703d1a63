# SPDX-License-Identifier: GPL-3.0-or-later
"""Imitations of clusters that Kubespray created. Paths, owners and settings follow the templates of its roles.

ForeignCluster has its etcd (roles/etcd) and an external load balancer. KubesprayCluster also has its node layout
(roles/kubernetes). The lab has no images for nginx-proxy, nodelocaldns and Calico: haproxy stands in for nginx-proxy,
pods ask CoreDNS directly, and the pod network is a bridge.
"""

from __future__ import annotations

import json
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import yaml

from .plain_kubeadm import PlainCluster

PKI = "/etc/ssl/etcd/ssl"
PORT = 8443
ENVIRONMENT = """\
ETCD_NAME={name}
ETCD_DATA_DIR=/var/lib/etcd
ETCD_ADVERTISE_CLIENT_URLS=https://{address}:2379
ETCD_INITIAL_ADVERTISE_PEER_URLS=https://{address}:2380
ETCD_LISTEN_CLIENT_URLS=https://{address}:2379,https://127.0.0.1:2379
ETCD_LISTEN_PEER_URLS=https://{address}:2380
ETCD_INITIAL_CLUSTER={cluster}
ETCD_INITIAL_CLUSTER_STATE=new
ETCD_INITIAL_CLUSTER_TOKEN=k8s_etcd
ETCD_HEARTBEAT_INTERVAL=250
ETCD_ELECTION_TIMEOUT=5000
ETCD_TRUSTED_CA_FILE={pki}/ca.pem
ETCD_CERT_FILE={pki}/member-{host}.pem
ETCD_KEY_FILE={pki}/member-{host}-key.pem
ETCD_CLIENT_CERT_AUTH=true
ETCD_PEER_TRUSTED_CA_FILE={pki}/ca.pem
ETCD_PEER_CERT_FILE={pki}/member-{host}.pem
ETCD_PEER_KEY_FILE={pki}/member-{host}-key.pem
ETCD_PEER_CLIENT_CERT_AUTH=True
ETCD_METRICS=basic
ETCD_AUTO_COMPACTION_RETENTION=8
ETCDCTL_ENDPOINTS=https://127.0.0.1:2379
ETCDCTL_CACERT={pki}/ca.pem
ETCDCTL_KEY={pki}/admin-{host}-key.pem
ETCDCTL_CERT={pki}/admin-{host}.pem
"""
UNIT = """\
[Unit]
Description=etcd
After=network.target

[Service]
Type=notify
User=root
EnvironmentFile=/etc/etcd.env
ExecStart=/usr/local/bin/etcd
NotifyAccess=all
Restart=always
RestartSec=10s

[Install]
WantedBy=multi-user.target
"""
HAPROXY = """\
defaults
  mode tcp
  timeout connect 2s
  timeout client 1h
  timeout server 1h
  option redispatch
  retries 3
frontend api
  bind {bind}
  default_backend api
backend api
  option httpchk GET /readyz
  default-server check check-ssl verify none inter 500ms fall 1 rise 2 on-marked-down shutdown-sessions
{servers}
"""
KUBELET_UNIT = """\
[Unit]
Description=kubelet
After=containerd.service

[Service]
EnvironmentFile=-/etc/kubernetes/kubelet.env
ExecStart=/usr/local/bin/kubelet $KUBE_LOG_LEVEL $KUBELET_ADDRESS $KUBELET_HOSTNAME $KUBELET_ARGS $KUBELET_CLOUDPROVIDER
Restart=always
RestartSec=10s

[Install]
WantedBy=multi-user.target
"""
KUBELET_ENVIRONMENT = """\
KUBE_LOG_LEVEL="--v=2"
KUBELET_ADDRESS="--node-ip={address}"
KUBELET_HOSTNAME="--hostname-override={host}"
KUBELET_ARGS="--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf \\
--config=/etc/kubernetes/kubelet-config.yaml \\
--kubeconfig=/etc/kubernetes/kubelet.conf"
KUBELET_CLOUDPROVIDER=""
"""
RENEWAL = {
    "service": "[Service]\nType=oneshot\nExecStart=/usr/local/bin/kubeadm certs check-expiration",
    "timer": "[Timer]\nOnCalendar=monthly\n[Install]\nWantedBy=multi-user.target",
}
CERTIFICATES = "/etc/kubernetes/ssl"
DNS_ADDRESS = "172.20.0.3"


@dataclass
class ForeignCluster(PlainCluster):
    """Control planes and a worker. The first three nodes run etcd."""

    names: tuple[str, ...] = ("cp1", "cp2", "w1")

    @property
    def control_planes(self) -> list[str]:
        return [name for name in self.names if name.startswith("cp")]

    @property
    def members(self) -> dict[str, str]:
        return {f"etcd{number}": host for number, host in enumerate(self.names[:3], 1)}

    @property
    def endpoint(self) -> str:
        return f"{self.address('w1')}:{PORT}"

    @property
    def listens(self) -> str:
        """The address of the haproxy on w1."""
        return f"*:{PORT}"

    def make(self) -> None:
        """etcd and the balancer first; the other control planes join by kubeadm, too."""
        self.install()
        self.install(kinds=["tool"], tools=["etcd", "etcdctl", "etcdutl"], bin_dir="/usr/local/bin")
        self._etcd()
        self._balancer()
        for node in self.names:
            self.prepare(node)
        self._init()
        key = self.sh("cp1", "kubeadm init phase upload-certs --upload-certs --config /root/kubeadm.json").split()[-1]
        join = self.sh("cp1", "kubeadm token create --print-join-command").strip() + " --ignore-preflight-errors all"
        for node in self.control_planes[1:]:
            self.sh(node, f"{join} --control-plane --certificate-key {key}")
        self.sh("w1", join)
        self._networks()

    def _etcd(self) -> None:
        members = self.members
        peers = ",".join(f"{name}=https://{self.address(host)}:2380" for name, host in members.items())
        with tempfile.TemporaryDirectory() as scratch:
            authority = Path(scratch, "ca")
            _openssl(authority, "etcd-ca")
            for name, host in members.items():
                self.sh(host, "id etcd || useradd --system etcd")
                self._file(host, f"{PKI}/ca.pem", authority.with_suffix(".pem"))
                self._file(host, f"{PKI}/ca-key.pem", authority.with_suffix(".key"))
                for kind in ("member", "admin", "node"):
                    pair = Path(scratch, f"{kind}-{host}")
                    _openssl(pair, pair.name, authority, self.address(host))
                    self._file(host, f"{PKI}/{pair.name}.pem", pair.with_suffix(".pem"))
                    self._file(host, f"{PKI}/{pair.name}-key.pem", pair.with_suffix(".key"))
                self._link_client(host)
                given = {"name": name, "host": host, "address": self.address(host), "cluster": peers, "pki": PKI}
                self._write(host, "/etc/etcd.env", ENVIRONMENT.format(**given))
                self._write(host, "/etc/systemd/system/etcd.service", UNIT)
                self.sh(host, "systemctl daemon-reload; systemctl enable -q etcd; systemctl start --no-block etcd")
        for host in members.values():
            self.sh(host, "timeout 60 sh -c 'until systemctl is-active -q etcd; do sleep 0.5; done'")

    def _file(self, node: str, path: str, source: Path) -> None:
        self._write(node, path, source.read_text().strip())
        self.sh(node, f"chown etcd:root {path} {PKI}; chmod 640 {path}; chmod 700 {PKI}")

    def _link_client(self, node: str) -> None:
        """The cluster's configuration names one node's client certificate, so every control plane has all names."""
        for other in {*self.control_planes} - {node} if node.startswith("cp") else ():
            for suffix in (".pem", "-key.pem"):
                self.sh(node, f"ln -sf {PKI}/node-{node}{suffix} {PKI}/node-{other}{suffix}")

    def _balancer(self) -> None:
        servers = "\n".join(f"  server {host} {self.address(host)}:6443" for host in self.control_planes)
        self._write("w1", "/root/proxy.cfg", HAPROXY.format(bind=self.listens, servers=servers))
        self.sh("w1", "systemd-run --unit=proxy haproxy -db -f /root/proxy.cfg")

    def _documents(self) -> list[dict[str, Any]]:
        init, cluster, *others = super()._documents()
        client = f"{PKI}/node-cp1"
        cluster |= {
            "controlPlaneEndpoint": self.endpoint,
            "networking": {**cluster["networking"], "serviceSubnet": "172.20.0.0/16", "dnsDomain": "corp.local"},
            "etcd": {
                "external": {
                    "endpoints": [f"https://{self.address(host)}:2379" for host in self.members.values()],
                    "caFile": f"{PKI}/ca.pem", "certFile": f"{client}.pem", "keyFile": f"{client}-key.pem",
                }
            },
        }  # fmt: skip
        return [init, cluster, *others]


@dataclass
class KubesprayCluster(ForeignCluster):
    """The endpoint is the first control plane, and the worker reaches all API servers on its loopback address."""

    @property
    def endpoint(self) -> str:
        return f"{self.address('cp1')}:6443"

    @property
    def listens(self) -> str:
        return "127.0.0.1:6443"

    def install(self, **options: object) -> None:
        super().install(**{"bin_dir": "/usr/local/bin", **options})

    def prepare(self, node: str) -> None:
        """The kubelet reads neither of the files that kubeadm writes for it."""
        self.sh(node, f"mkdir -p {CERTIFICATES} /etc/kubernetes/manifests; ln -sfn {CERTIFICATES} /etc/kubernetes/pki")
        super().prepare(node)
        kubelet = {
            **self._documents()[2], "staticPodPath": "/etc/kubernetes/manifests", "clusterDomain": "corp.local",
            "authentication": {"x509": {"clientCAFile": f"{CERTIFICATES}/ca.crt"}}, "rotateCertificates": True,
            "address": self.address(node), "maxPods": 110,
        }  # fmt: skip
        self._write(node, "/etc/kubernetes/kubelet-config.yaml", yaml.safe_dump(kubelet))
        self._write(
            node, "/etc/kubernetes/kubelet.env", KUBELET_ENVIRONMENT.format(host=node, address=self.address(node))
        )
        self._write(node, "/etc/systemd/system/kubelet.service", KUBELET_UNIT)
        self.sh(
            node,
            "rm -r /usr/lib/systemd/system/kubelet.service*; systemctl daemon-reload; systemctl reenable -q kubelet",
        )

    def make(self) -> None:
        super().make()
        server = "sed -i 's#server:.*#server: https://localhost:6443#' /etc/kubernetes/kubelet.conf"
        self.sh("w1", f"{server}; systemctl restart kubelet")
        self._edit("kube-proxy", "s#server:.*#server: https://127.0.0.1:6443#")
        self.kubectl("cp1", "-n kube-system delete pods -l k8s-app=kube-proxy")
        self._own_dns()
        self._proxy_pod()
        for node in self.control_planes:
            for kind, text in RENEWAL.items():
                self._write(node, f"/etc/systemd/system/k8s-certs-renew.{kind}", text)
            self.sh(node, "systemctl daemon-reload; systemctl enable -q --now k8s-certs-renew.timer")
        self.kubectl("cp1", "-n kube-system rollout status daemonset kube-proxy --timeout=120s")

    def _proxy_pod(self) -> None:
        """Adoption recognizes Kubespray's proxy by its static pod. This one is idle, because haproxy does the work."""
        image = self.sh("w1", "grep -o '[^\"]*/pause:[^\"]*' /etc/containerd/config.toml").strip()
        metadata = {"name": "nginx-proxy", "namespace": "kube-system", "labels": {"k8s-app": "kube-nginx"}}
        spec = {"hostNetwork": True, "containers": [{"name": "nginx-proxy", "image": image}]}
        pod = {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}
        self._write("w1", "/etc/kubernetes/manifests/nginx-proxy.yml", yaml.safe_dump(pod))
        for state in ("create", "condition=Ready"):
            self.kubectl("cp1", f"-n kube-system wait --for={state} pod/nginx-proxy-w1 --timeout=120s")

    def _own_dns(self) -> None:
        """CoreDNS is not kubeadm's, and its Service has another name and address."""
        self._edit("kubeadm-config", r"s/^    dns: {}/    dns:\n      disabled: true/")
        ports = [{"name": protocol.lower(), "port": 53, "protocol": protocol} for protocol in ("UDP", "TCP")]
        spec = {"clusterIP": DNS_ADDRESS, "selector": {"k8s-app": "kube-dns"}, "ports": ports}
        service = {"apiVersion": "v1", "kind": "Service", "metadata": {"name": "coredns"}, "spec": spec}
        self._write("cp1", "/root/coredns.json", json.dumps(service))
        self.kubectl("cp1", "-n kube-system apply -f /root/coredns.json")
        self.kubectl("cp1", "-n kube-system delete service kube-dns")
        self.kubectl("cp1", '-n kube-system patch deployment coredns -p \'{"spec":{"revisionHistoryLimit":9}}\'')

    def _edit(self, config_map: str, script: str) -> None:
        self.kubectl("cp1", f"-n kube-system get configmap {config_map} -o yaml | sed '{script}' > /root/edited.yaml")
        self.kubectl("cp1", "replace -f /root/edited.yaml")

    def _documents(self) -> list[dict[str, Any]]:
        init, cluster, kubelet, proxy = super()._documents()
        names = ["localhost", "127.0.0.1", *map(self.address, self.control_planes)]
        cluster |= {"certificatesDir": CERTIFICATES, "apiServer": {**cluster["apiServer"], "certSANs": names}}
        return [init, cluster, {**kubelet, "clusterDNS": [DNS_ADDRESS]}, proxy]

    def write_inventory(self, path: Path) -> None:
        """Kubespray's groups and variables, and none of the collection's."""
        login = {name: value for name, value in self.inventory_vars().items() if name.startswith("ansible_")}
        settings = {
            "cluster_name": "corp.local",
            "kube_service_addresses": "172.20.0.0/16",
            "etcd_data_dir": "/var/lib/etcd",
        }
        groups = {"kube_control_plane": self.control_planes, "kube_node": ("w1",), "etcd": self.names[:3]}
        content = {
            "vars": {**login, **settings},
            "hosts": {node: {"ansible_host": self.address(node), "ip": self.address(node)} for node in self.names},
            "children": {
                name: {"hosts": {node: {} for node in nodes if node in self.names}} for name, nodes in groups.items()
            },
        }
        path.write_text(json.dumps({"all": content}))
        self.own_inventory = path


def _openssl(path: Path, name: str, authority: Path | None = None, address: str = "") -> None:
    """Make a pair, PATH.pem and PATH.key; a CA where none signs it."""
    settings = path.with_suffix(".cnf")
    settings.write_text("[req]\ndistinguished_name = name\n[name]\n")
    signed = ["-CA", f"{authority}.pem", "-CAkey", f"{authority}.key"] if authority else []
    extensions = (
        ["basicConstraints=critical,CA:FALSE", f"subjectAltName=IP:{address},IP:127.0.0.1",
         "extendedKeyUsage=serverAuth,clientAuth"]
        if authority
        else ["basicConstraints=critical,CA:TRUE", "keyUsage=critical,keyCertSign"]
    )  # fmt: skip
    subprocess.run(
        [
            "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "400",
            "-subj", f"/CN={name}", "-keyout", f"{path}.key", "-out", f"{path}.pem", "-config", str(settings),
            *signed,
            *(part for extension in extensions for part in ("-addext", extension)),
        ],
        check=True, capture_output=True,
    )  # fmt: skip
