# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Makes the API servers of an existing cluster verify kubelets, after all kubelets have got their certificates."""

from __future__ import annotations

from typing import Any

from ....module_utils._host.hardening import profiles
from ..._run.host import Host
from ..._run.step import Steps, cluster_step
from ..create import cluster, hardening, protection


def announce(host: Host) -> dict[str, Any] | None:
    """Options of kubelet_csr_approve before the kubelets change; None unless this run turns verification on.

    A cluster whose kubelets have certificates already is not restarted for it, except by the profile cis.
    """
    if "as_stored" not in host.live or host.joining is not None or hardening.verifies_kubelets(host):
        return None
    if protection.signs_kubelets(host) and host.get(profiles.VARIABLE) != profiles.CIS:
        return None
    options = cluster.kubelet_requests(host)
    return options and {**options, "announce": True}


STEPS: Steps = {"kubelet_verification": cluster_step("kubelet_serving", "kubelet_csr_approve", announce)}
