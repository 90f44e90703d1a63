# SPDX-License-Identifier: GPL-3.0-or-later
"""Tables of the real kernel, in a network namespace of their own."""

from __future__ import annotations

import os
import shutil
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._host.firewall import netlink


@pytest.mark.skipif(os.geteuid() != 0 or not shutil.which("iptables-nft"), reason="needs root and iptables")
@pytest.mark.skipif(not hasattr(os, "unshare"), reason="needs Python 3.12")
def test_only_the_named_table_is_deleted() -> None:
    def in_namespace() -> None:
        os.unshare(os.CLONE_NEWNET)
        for command in ("iptables-nft -t nat", "ip6tables-nft -t nat", "iptables-nft -t raw"):
            subprocess.run([*command.split(), "-N", "chain"], check=True)
        assert netlink.tables() == ("ip nat", "ip6 nat", "ip raw")
        netlink.delete_table("ip nat")
        netlink.delete_table("ip nat")
        assert (netlink.tables(), netlink.sets()) == (("ip6 nat", "ip raw"), ())

    with ThreadPoolExecutor(1) as pool:
        pool.submit(in_namespace).result()
