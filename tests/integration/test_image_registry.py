# SPDX-License-Identifier: GPL-3.0-or-later
"""A real containerd on a real node gets images from registries and mirrors that the role container_runtime names."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator

import pytest

from tests.e2e.cluster import FULL_ONLY
from tests.image_registry import Images, Registry
from tests.lab_node import LabNode, changed, lab_node
from tests.node_runtime import runtime
from tests.package_repository import Certificate, served

HUB = "registry-1.docker.io"
PLAY = "- hosts: all\n  gather_facts: false\n  roles: [kubeops.cluster.container_runtime]\n"

pytestmark = [
    pytest.mark.lab,
    pytest.mark.skipif(os.geteuid() != 0, reason="the lab needs root"),
    pytest.mark.skipif(shutil.which("systemd-nspawn") is None, reason="no systemd-nspawn on this machine"),
]


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory) -> Iterator[LabNode]:
    """With credentials for Docker Hub, a mirror behind a path, one with its own authority, and one for all the rest."""
    directory = tmp_path_factory.mktemp("images")
    Registry.images, Registry.logins = Images(), {"library/private": "user:a\"b'c$d"}
    for name in ("library/private:1", "quay/lab/proxied:1", "lab/any:1", "lab/other:1"):
        Registry.images.add_small(name)
    with lab_node("images", directory) as made:
        certificate = Certificate(tmp_path_factory.mktemp("tls"), made.host, [HUB])
        with (
            served(directory, made.host, Registry, certificate, port=443),
            served(directory, made.host, Registry) as plain,
        ):
            authority = certificate.file.read_text()
            mirrors = {
                "docker.io": [{"url": f"https://{HUB}", "ca": authority}],
                "path.invalid": [{"url": f"https://{made.host}/v2/quay", "ca": authority}],
                "unverified.invalid": [{"url": f"https://{made.host}", "skip_verify": True}],
                "*": [plain],
            }
            settings = {
                "kubeops_version": "1.36.3",
                "container_runtime_source": "preinstalled",
                "container_runtime_adopt": True,
                "kubeops_registry_mirrors": mirrors,
                "kubeops_registry_auth": {"docker.io": {"username": "user", "password": "a\"b'c$d"}},
            }
            # Docker Hub, as far as this node knows.
            made.shell(f"echo {made.host} {HUB} >> /etc/hosts")
            done = made.play(PLAY, **settings)
            assert done.returncode == 0, done.stdout
            again = made.play(PLAY, **settings)
            assert again.returncode == 0 and changed(again) == 0, again.stdout
            yield made


@FULL_ONLY
@pytest.mark.parametrize(
    "image",
    [
        "docker.io/library/private:1",
        "path.invalid/lab/proxied:1",
        "unverified.invalid/lab/any:1",
        "any.invalid/lab/other:1",
    ],
    ids=["credentials of Docker Hub", "a path and an own authority", "no verification", "a mirror for all registries"],
)
def test_images_come(node: LabNode, image: str) -> None:
    Registry.asked.clear()
    client = runtime("images", "n1")
    # As a kubelet pulls; ctr would bypass the settings of the CRI.
    client.pull_image(image)
    assert client.image_id(image), Registry.asked
