# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Reads how to reach an etcd member that another tool installed (pure).

Kubespray and kubekey write /etc/etcd.env, with a client certificate for etcdctl (roles/etcd/templates/etcd.env.j2 in
Kubespray). With etcd_deployment_type: kubeadm, the hosts of Kubespray's group etcd run kubeadm's static pod instead.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass

from . import access

ENVIRONMENT = "/etc/etcd.env"
CLIENT_FILES = {"ca_file": "ETCDCTL_CACERT", "cert_file": "ETCDCTL_CERT", "key_file": "ETCDCTL_KEY"}
# Older installations use the names of etcdctl's API version 2.
OLD_CLIENT_FILES = {"ca_file": "ETCDCTL_CA_FILE", "cert_file": "ETCDCTL_CERT_FILE", "key_file": "ETCDCTL_KEY_FILE"}
_VARIABLE = re.compile(r"""^(ETCD\w+)=["']?(.*?)["']?\s*$""", re.MULTILINE)
_FLAG = re.compile(r"^\s*- --([\w-]+)=(\S+)", re.MULTILINE)


@dataclass(frozen=True)
class Member:
    """client: ca_file, cert_file and key_file on its host. metrics_url: empty if only the client URL has metrics."""

    name: str
    client_url: str
    client: Mapping[str, str]
    metrics_url: str = ""


def from_environment(text: str) -> Member | None:
    """None unless the file has a client URL and a client certificate."""
    values = dict(_VARIABLE.findall(text))
    client = {
        option: values.get(name) or values.get(OLD_CLIENT_FILES[option], "") for option, name in CLIENT_FILES.items()
    }
    url, metrics = (
        values.get(f"ETCD_{name}_URLS", "").partition(",")[0] for name in ("ADVERTISE_CLIENT", "LISTEN_METRICS")
    )
    return Member(values.get("ETCD_NAME", ""), url, client, metrics) if url and all(client.values()) else None


def from_manifest(text: str) -> Member | None:
    """None unless the text has the flags of an etcd static pod."""
    flags = dict(_FLAG.findall(text))
    url = flags.get("advertise-client-urls", "").partition(",")[0]
    return Member(flags.get("name", ""), url, access.STACKED) if url else None
