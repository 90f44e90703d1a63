# SPDX-License-Identifier: GPL-3.0-or-later
"""A node that has a drop-in file for containerd before it joins."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from .cluster import FULL_ONLY, Cluster
from .conftest import own_lab

pytestmark = FULL_ONLY
FILE = "/etc/containerd/conf.d/99-gpu.toml"
HANDLER = """\
version = 2
[plugins."io.containerd.grpc.v1.cri".containerd.runtimes.gpu]
runtime_type = "io.containerd.runc.v2"
"""


@pytest.mark.parametrize("major", [1, 2])
def test_the_cri_settings_survive(make_cluster: Callable[[str, str, str], Cluster], version: str, major: int) -> None:
    lab_id = own_lab(f"drop-in{major}")
    runtime = Cluster(lab_id, version).bundled_runtime() if major == 2 else {"container_runtime_source": "preinstalled"}
    if not runtime:
        pytest.skip("the bundle has no container runtime")
    cluster = make_cluster(lab_id, version, "cp1:control_plane")
    if not cluster.sh("cp1", "containerd --version | grep -E ' v?1[.]'", check=False):
        pytest.skip("needs containerd 1.x on the nodes")
    cluster.sh("cp1", f"mkdir -p /etc/containerd/conf.d; cat > {FILE} <<'EOF'\n{HANDLER}EOF")
    cluster.extra_vars.update(runtime)
    run = cluster.run()
    assert run.rc == 0, run.tail()

    effective = cluster.sh("cp1", "containerd config dump")
    assert "/etc/containerd/certs.d" in effective and "registry.k8s.io/pause:3.10" in effective
    assert ("runtimes.gpu" in effective, "node.containerd_drop_ins" in run.output) == (major == 2, major == 1)
    assert cluster.sh("cp1", f"cat {FILE}") == HANDLER
    again = cluster.run()
    assert (again.rc, again.changed_tasks) == (0, set()), again.tail()
    cluster.remove()
