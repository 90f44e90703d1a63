# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster created with plain kubeadm by the upstream guides, with settings that differ from our defaults."""

from __future__ import annotations

import json
import subprocess
import sys
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .cluster import BUNDLE, REPO, Cluster

POD_SUBNET = "10.10.0.0/16"
ON_NODE = "/var/lib/kubeops/bundle"
# As kubernetes/release has them, with Debian's directory for the environment.
UNIT = """\
[Unit]
Description=kubelet: The Kubernetes Node Agent
Documentation=https://kubernetes.io/docs/
Wants=network-online.target
After=network-online.target

[Service]
ExecStart=/usr/bin/kubelet
Restart=always
StartLimitInterval=0
RestartSec=10

[Install]
WantedBy=multi-user.target
"""
DROP_IN = """\
[Service]
Environment="KUBELET_KUBECONFIG_ARGS=--bootstrap-kubeconfig=/etc/kubernetes/bootstrap-kubelet.conf \
--kubeconfig=/etc/kubernetes/kubelet.conf"
Environment="KUBELET_CONFIG_ARGS=--config=/var/lib/kubelet/config.yaml"
EnvironmentFile=-/var/lib/kubelet/kubeadm-flags.env
EnvironmentFile=-/etc/default/kubelet
ExecStart=
ExecStart=/usr/bin/kubelet $KUBELET_KUBECONFIG_ARGS $KUBELET_CONFIG_ARGS $KUBELET_KUBEADM_ARGS $KUBELET_EXTRA_ARGS
"""
# containerd's own default is cgroupfs. The runtime class is one that no variable of the collection knows.
CONTAINERD = """\
version = 2
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "{pause}"
  restrict_oom_score_adj = true
  [plugins."io.containerd.grpc.v1.cri".cni]
    bin_dir = "/opt/cni/bin"
  [plugins."io.containerd.grpc.v1.cri".containerd]
    default_runtime_name = "runc"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.runc]
      runtime_type = "io.containerd.runc.v2"
    [plugins."io.containerd.grpc.v1.cri".containerd.runtimes.special]
      runtime_type = "io.containerd.runc.v2"
"""


@dataclass
class PlainCluster(Cluster):
    """One control plane and one worker; playbooks see an inventory of their own, without the lab's settings."""

    own_inventory: Path = Path()
    names: tuple[str, ...] = ("cp1", "w1")

    def command(
        self, *options: str, playbook: str = "create_cluster", extra: Mapping[str, object] | None = None
    ) -> list[str]:
        variables = {**self.extra_vars, **(extra or {})}
        ansible = Path(sys.executable).with_name("ansible-playbook")
        given = ["-e", json.dumps(variables)] if variables else []
        return [str(ansible), "-i", str(self.own_inventory), f"playbooks/{playbook}.yml", *given, *options]

    def write_inventory(self, path: Path) -> None:
        """Names, addresses, and five lines of settings."""
        lab = self.inventory_data()
        settings = {
            "kubeops_version": self.version,
            "kubeops_package_source": "bundle",
            "kubeops_bundle": str(BUNDLE),
            "kubeops_bundle_on_node": ON_NODE,
        }
        connection = {name: value for name, value in lab["all"]["vars"].items() if name.startswith("ansible_")}
        path.write_text(json.dumps({"all": {**lab["all"], "vars": {**connection, **settings}}}, indent=2))
        self.own_inventory = path

    def make(self) -> None:
        """Programs and images first, as packages would bring them; then kubeadm init and join, and routes."""
        self.install()
        for node in self.names:
            self.prepare(node)
        self._init()
        join = self.sh("cp1", "kubeadm token create --print-join-command").strip()
        self.sh("w1", f"{join} --ignore-preflight-errors SystemVerification")
        self._networks()

    def _init(self) -> None:
        self._write("cp1", "/root/kubeadm.json", "\n---\n".join(map(json.dumps, self._documents())))
        self.sh("cp1", "kubeadm init --config /root/kubeadm.json --skip-token-print")

    def _networks(self) -> None:
        """A bridge on each node, and routes to those of the others."""
        for node in self.names:
            self.add_to_network(node, self.pod_subnet(node))
        self.kubectl("cp1", "wait --for=condition=Ready nodes --all --timeout=60s")
        self.kubectl("cp1", "-n kube-system rollout status deployment coredns --timeout=120s")

    def pod_subnet(self, node: str) -> str:
        return self.kubectl("cp1", f"get node {node} -o jsonpath='{{.spec.podCIDR}}'").strip()

    def add_to_network(self, node: str, subnet: str) -> None:
        """By hand, as whoever looks after the network of this cluster would."""
        self._network(node, subnet)
        for other in {*self.names} - {node}:
            self.sh(other, f"ip route replace {subnet} via {self.address(node)}")
            self.sh(node, f"ip route replace {self.pod_subnet(other)} via {self.address(other)}")

    def install(self, **options: object) -> None:
        """Programs and images of the bundle."""
        arguments = {
            "bundle": str(BUNDLE), "bundle_on_node": ON_NODE, "kubernetes_version": self.version, "control_plane": True,
            **options,
        }  # fmt: skip
        ansible = Path(sys.executable).with_name("ansible")
        module = ["-m", "kubeops.cluster.bundle_install", "-a", json.dumps(arguments)]
        subprocess.run(
            [str(ansible), "-i", str(self.inventory), ",".join(self.names), *module], cwd=REPO, env=self.environment,
            check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL,
        )  # fmt: skip

    def prepare(self, node: str) -> None:
        """Container runtime and kubelet, as the guides have them."""
        images = self.sh(node, f"kubeadm config images list --kubernetes-version v{self.version}").split()
        pause = next(image for image in images if "/pause:" in image)
        self._write(node, "/etc/containerd/config.toml", CONTAINERD.format(pause=pause))
        self._write(node, "/usr/lib/systemd/system/kubelet.service", UNIT)
        self._write(node, "/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf", DROP_IN)
        self.sh(
            node,
            "set -e; sysctl -qw net.ipv4.ip_forward=1; systemctl daemon-reload; "
            "systemctl enable -q kubelet; systemctl restart containerd",
        )

    def _documents(self) -> list[dict[str, Any]]:
        lab = self.inventory_vars()
        registration = {"name": "cp1", "ignorePreflightErrors": ["SystemVerification"]}
        return [
            {
                "apiVersion": "kubeadm.k8s.io/v1beta4", "kind": "InitConfiguration", "nodeRegistration": registration,
                "localAPIEndpoint": {"advertiseAddress": self.address("cp1")},
            },
            {
                "apiVersion": "kubeadm.k8s.io/v1beta4", "kind": "ClusterConfiguration", "clusterName": "legacy",
                "kubernetesVersion": f"v{self.version}", "networking": {"podSubnet": POD_SUBNET},
                "apiServer": {"extraArgs": [{"name": "max-requests-inflight", "value": "500"}]},
                **lab.get("kubeops_kubeadm_extra", {}).get("ClusterConfiguration", {}),
            },
            {
                "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "maxPods": 99,
                "cgroupDriver": "cgroupfs", **lab["kubeops_kubelet_config"],
            },
            {
                "apiVersion": "kubeproxy.config.k8s.io/v1alpha1", "kind": "KubeProxyConfiguration",
                **lab["kubeops_kube_proxy_config"],
            },
        ]  # fmt: skip

    def _network(self, node: str, subnet: str) -> None:
        bridge = {
            "type": "bridge", "bridge": "cni0", "isGateway": True, "ipMasq": True, "hairpinMode": True,
            "ipam": {"type": "host-local", "ranges": [[{"subnet": subnet}]], "routes": [{"dst": "0.0.0.0/0"}]},
        }  # fmt: skip
        plugins = [bridge, {"type": "portmap", "capabilities": {"portMappings": True}}]
        self._write(
            node, "/etc/cni/net.d/10-own.conflist",
            json.dumps({"cniVersion": "1.0.0", "name": "own", "plugins": plugins}),
        )  # fmt: skip

    def _write(self, node: str, path: str, text: str) -> None:
        self.sh(node, f"mkdir -p $(dirname {path}); cat > {path} <<'END_OF_FILE'\n{text}\nEND_OF_FILE")
