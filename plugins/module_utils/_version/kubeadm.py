# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""How the versions of kubeadm differ (pure). Other code asks here, and compares no version of kubeadm itself.

Paths are in cmd/kubeadm/app of kubernetes/kubernetes. tests/integration/test_old_kubeadm.py checks the real binaries.
"""

from __future__ import annotations

from dataclasses import dataclass

from .version import Minor, numbers

V1BETA4_SINCE = Minor(1, 31)


@dataclass(frozen=True)
class Kubeadm:
    """What the kubeadm of one minor version can do."""

    # v1beta4 was experimental before (validateSupportedVersion in util/config/common.go). Older ones need v1beta3.
    reads_v1beta4: bool
    # 1.30 has an experimental UpgradeConfiguration, and 1.29 none. Both take the same settings as flags.
    reads_upgrade_configuration: bool
    # Older ones call crictl to pull images and to remove containers (util/runtime/runtime.go).
    needs_crictl: bool
    # The preflight checks of init and join fail without conntrack (addExecChecks in preflight/checks_linux.go).
    needs_conntrack: bool
    # kubeadm upgrade has the phase addon. Older ones always upgrade the add-ons with the last control plane node.
    can_skip_addons: bool
    # kubeadm init phase addon takes --print-manifest beside --config (isAllowedFlag in apis/kubeadm/validation).
    prints_addons: bool
    # A dry run uses the directory in KUBEADM_INIT_DRYRUN_DIR. Older ones create a new one below it, so they find no
    # kubeconfig there (newInitData in cmd/init.go).
    uses_dry_run_directory: bool


def of(version: str) -> Kubeadm:
    """The kubeadm of a Kubernetes version, such as v1.30.3. Text without a version gets the newest."""
    found = numbers(version)

    def since(minor: int) -> bool:
        return len(found) < 2 or Minor(*found[:2]) >= Minor(1, minor)

    return Kubeadm(
        reads_v1beta4=since(V1BETA4_SINCE.minor),
        reads_upgrade_configuration=since(31),
        needs_crictl=not since(31),
        needs_conntrack=not since(32),
        can_skip_addons=since(32),
        prints_addons=since(32),
        uses_dry_run_directory=since(32),
    )
