# SPDX-License-Identifier: GPL-3.0-or-later
"""A lab's machines, with an inventory that changes during the cluster's life."""

from __future__ import annotations

import json
import ssl
from collections.abc import Mapping
from contextlib import suppress
from ipaddress import IPv4Network
from pathlib import Path
from typing import Any

import yaml

from tests.e2e.cluster import Cluster
from tests.e2e.disaster import destroy
from tests.e2e.fault_generator.access import Access, ClusterError, credentials, retried
from tests.e2e.fault_generator.user import Trial
from tests.lab.paths import Paths
from tests.lab.shell import write

PROXY = "http://127.0.0.1:1"  # closed, so whatever uses it fails
# Migrations go through its subnets of /16.
POD_SUBNETS = IPv4Network("10.244.0.0/14")


class Site(Cluster):
    """Its inventory.yml is generated from the lab's inventory and group_vars, overrides.json and addresses.json."""

    def __init__(self, lab_id: str, directory: Path) -> None:
        # Logs are parsed while they are written.
        output = {"PYTHONUNBUFFERED": "1", "ANSIBLE_STDOUT_CALLBACK": "ansible.builtin.default"}
        super().__init__(lab_id, version="", extra_environment=output)
        self.directory = directory
        directory.mkdir(mode=0o700, parents=True, exist_ok=True)
        self.configure()

    @property
    def inventory(self) -> Path:
        return self.directory / "inventory.yml"

    def inventory_data(self) -> dict[str, Any]:
        return dict(json.loads(self.inventory.read_text()))

    def variables(self, extra: Mapping[str, object] | None = None) -> dict[str, object]:
        return dict(extra or {})

    def configure(self, **variables: object) -> None:
        """Change the inventory. None removes an override."""
        source = Paths.from_environment().inventory(self.lab_id)
        data = _read(source)
        data["all"]["vars"].update(_read(source.parent / "group_vars/all.yml"))
        data["all"]["vars"].update(_update(self.directory / "overrides.json", variables))
        for host, address in _read(self.directory / "addresses.json").items():
            data["all"]["hosts"].get(host, {})["kubeops_node_ip"] = address
        write(self.inventory, json.dumps(data, indent=2))

    def set_node_ip(self, host: str, address: str | None) -> None:
        _update(self.directory / "addresses.json", {host: address})
        self.configure()

    def hosts(self, *groups: str) -> list[str]:
        children = self.inventory_data()["all"]["children"]
        return [host for group in groups for host in sorted(children.get(group, {}).get("hosts", ()))]

    @property
    def node_names(self) -> list[str]:
        return self.hosts("control_plane", "workers")

    def lab_address(self, octet: int) -> str:
        return f"{self.address('w1').rpartition('.')[0]}.{octet}"

    def second_address(self, host: str, action: str, address: str) -> None:
        """action: replace or delete, as for `ip address`."""
        device = self.sh(host, f"ip -o -4 address show to {self.address(host)}").split()[1]
        self.sh(host, f"ip address {action} {address}/24 dev {device}")

    def power_off(self, *hosts: str) -> None:
        self.lab("stop", "--id", self.lab_id, *hosts)

    def power_on(self) -> None:
        """Start the machines that are off."""
        self.lab("start", "--id", self.lab_id, "--all")
        for host, address in _read(self.directory / "addresses.json").items():
            if address != self.address(host):
                self.second_address(host, "replace", address)

    def install(self, groups: Mapping[str, str], *, proxy: bool = False) -> None:
        """Empty machines, each in one group. They replace those with the same names."""
        destroy(self, *groups)
        self.up(",".join(f"{host}:{group}" for host, group in groups.items()))
        self.configure()
        for host, group in groups.items():
            if proxy and group == "control_plane":
                self.set_proxy(host)

    @property
    def pod_subnet(self) -> str:
        return str(self.inventory_vars().get("kubeops_pod_subnet", next(POD_SUBNETS.subnets(new_prefix=16))))

    def set_proxy(self, host: str) -> None:
        direct = f"{self.lab_address(0)}/24,10.96.0.0/12,{POD_SUBNETS},127.0.0.1,localhost,.svc"
        self.sh(host, f"printf '%s\\n' https_proxy={PROXY} no_proxy={direct} >/etc/environment")

    def discard(self, host: str) -> None:
        destroy(self, host)
        self.configure()


class Client(Access):
    """Access with the present machines and credentials. Create another one when these change."""

    def __init__(self, site: Site) -> None:
        super().__init__(site, site.directory)
        self.workers, self.etcd = site.hosts("workers"), site.hosts("etcd")
        # Cilium, and kube-proxy with nftables, serve node ports only at the Node's address.
        hosts = site.inventory_data()["all"]["hosts"]
        self.addresses = {name: hosts[name].get("kubeops_node_ip", self.addresses[name]) for name in site.node_names}

    @property
    def tls(self) -> ssl.SSLContext:
        """From admin.conf, because super-admin.conf is lost with the first control plane node."""
        if not self._tls:
            self._tls = credentials(self.read("/etc/kubernetes/admin.conf"))
        return self._tls

    def read(self, *paths: str) -> str:
        for host in self.control_planes:
            with suppress(ClusterError):
                return self.sh(host, f"cat {' '.join(paths)}")
        raise ClusterError(f"no running control plane node has {', '.join(paths)}")

    def delete(self, path: str) -> None:
        retried(lambda: self.api("DELETE", path, ignore=404))

    def symptoms(self, seconds: float) -> list[str]:
        """What still fails for users after this time. That includes a new pod, which must resolve a name."""
        balancer = ["haproxy", "keepalived"] if "kubeops_vip" in self.cluster.inventory_vars() else []
        units = {host: ["kubelet"] for host in self.workers}
        units |= {host: ["kubelet", *balancer] for host in self.control_planes}
        units |= {host: ["etcd"] for host in self.etcd}
        trial = Trial(self, units, self.workers[-1])
        trial.passes(seconds)
        return [f"{name}: {text}" for name, text in trial.symptoms.items()]


def _read(file: Path) -> dict[str, Any]:
    return dict(yaml.safe_load(file.read_text()) or {}) if file.exists() else {}


def _update(file: Path, changes: Mapping[str, object]) -> dict[str, Any]:
    values = {name: value for name, value in {**_read(file), **changes}.items() if value is not None}
    write(file, json.dumps(values, indent=2))
    return values
