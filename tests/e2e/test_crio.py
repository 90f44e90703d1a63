# SPDX-License-Identifier: GPL-3.0-or-later
"""A cluster on CRI-O, from a repository as its project lays it out.

KUBEOPS_CRIO_DEB names its package for Debian: https://download.opensuse.org/repositories/isv:/cri-o:/stable:/
"""

from __future__ import annotations

import os
import shutil
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from tests.image_registry import Images, Registry
from tests.package_repository import Certificate, Keys, Published, publish, served

from .bundle_packages import packages, plugins
from .cluster import BUNDLE, FULL_ONLY, Cluster
from .conftest import own_lab

PACKAGE = Path(os.environ.get("KUBEOPS_CRIO_DEB") or "/nowhere")
pytestmark = [
    FULL_ONLY,
    pytest.mark.skipif(not PACKAGE.is_file(), reason="KUBEOPS_CRIO_DEB names no package of CRI-O"),
    pytest.mark.skipif(shutil.which("gpg") is None, reason="no gpg on this machine"),
]
NODES = ("cp1", "w1")
RUNC = "/usr/local/sbin/lab-runc"
# The lab's nodes may lack CAP_SYS_RESOURCE. runc can then neither lower oom_score_adj nor give that capability to a
# privileged container. containerd allows for both, CRI-O and Docker Engine 20.10 do not. They may also lack the cgroup
# controller hugetlb, for which CRI-O sets limits.
WRAPPER = r"""#!/bin/sh
before=
for word; do
  case $before in --bundle|-b)
    sed -i -e 's/"oomScoreAdj": *-[0-9]*/"oomScoreAdj":0/' -e 's/"CAP_SYS_RESOURCE",//g' \
      -e 's/"hugepageLimits"/"ignored"/' "$word/config.json"
  esac
  before=$word
done
exec /usr/libexec/crio/runc "$@"
"""


@pytest.fixture(scope="module")
def crio(
    make_cluster: Callable[[str, str, str], Cluster], version: str, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Cluster]:
    """Two nodes that find packages and images on this machine."""
    directory, keys, minor = tmp_path_factory.mktemp("site"), Keys(tmp_path_factory.mktemp("k")), version[:4]
    keys.make("good")
    publish(directory, minor, packages(version, plugins(tmp_path_factory.mktemp("cni"))), keys, "good")
    publish(directory / "crio", minor, [Published(PACKAGE)], keys, "good")
    Registry.images = Images(BUNDLE)
    made = make_cluster(own_lab("crio"), version, "cp1:control_plane,w1:workers")
    certificate = Certificate(tmp_path_factory.mktemp("tls"), f"{made.address('cp1').rpartition('.')[0]}.1")
    with served(directory, certificate.address, Registry, certificate) as url:
        authority = certificate.file.read_text()
        for node in NODES:
            made.sh(node, f"echo '{authority}' > /usr/local/share/ca-certificates/site.crt; update-ca-certificates")
            made.sh(node, f"cat > {RUNC} <<'EOF'\n{WRAPPER}EOF\nchmod 755 {RUNC}")
        repository = f"{url}/crio/v{minor}/deb/"
        runc = {"runtime_path": RUNC, "monitor_path": "/usr/libexec/crio/conmon"}
        made.extra_vars |= {
            "kubeops_package_source": "repository",
            "kubeops_repository_url": url,
            "kubeops_registry_mirrors": {"registry.k8s.io": [{"url": url, "ca": authority}]},
            "kubeops_container_runtime": "crio",
            "container_runtime_repository": {"url": repository, "key": f"{repository}Release.key"},
            "container_runtime_config_overrides": {
                "crio": {"runtime": {"default_runtime": "runc", "runtimes": {"runc": runc}}}
            },
        }
        yield made


def test_created_and_then_nothing_to_do(crio: Cluster) -> None:
    crio.created()
    crio.assert_healthy(NODES)
    assert {runtime.partition("://")[0] for runtime in crio.runtimes()} == {"cri-o"}
    again = crio.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks
