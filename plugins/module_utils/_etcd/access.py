# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""etcd ports, URLs, and client certificate paths keyed by module option (pure)."""

from __future__ import annotations

from .._core import paths

CLIENT_PORT, PEER_PORT = PORTS = (2379, 2380)
METRICS_PORT = 2381
LOCAL, LOCAL_IPV6 = f"https://127.0.0.1:{CLIENT_PORT}", f"https://[::1]:{CLIENT_PORT}"

# With stacked etcd, use the API server's etcd client certificate.
STACKED = {"ca_file": paths.ETCD_CA, "cert_file": paths.ETCD_CLIENT_CERT, "key_file": paths.ETCD_CLIENT_KEY}
EXTERNAL = {
    "ca_file": f"{paths.ETCD_ROLE_PKI}/ca.crt",
    "cert_file": f"{paths.ETCD_ROLE_PKI}/client.crt",
    "key_file": f"{paths.ETCD_ROLE_PKI}/client.key",
}


def url(address: str, port: object) -> str:
    """Return the HTTPS URL of an address and port."""
    return f"https://[{address}]:{port}" if ":" in address else f"https://{address}:{port}"
