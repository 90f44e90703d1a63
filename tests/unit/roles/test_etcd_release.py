# SPDX-License-Identifier: GPL-3.0-or-later
"""How a release of etcd is installed, with real modules, from a server of the test's own into a temporary directory."""

from __future__ import annotations

import hashlib
import io
import tarfile
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from subprocess import CompletedProcess

import pytest

from tests.e2e.cluster import FULL_ONLY
from tests.rehearsal import IN_PROCESS, Rehearsal, play, role

PROGRAMS = ["etcd", "etcdctl", "etcdutl"]


def archive(names: list[str]) -> bytes:
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as tar:
        for name in names:
            tar.addfile(tarfile.TarInfo(f"release/{name}"))
    return packed.getvalue()


GOOD = archive(PROGRAMS)
# tar fails after the first program, which is no directory.
BROKEN = archive(["etcd", "etcd/inside"])
# By host: what it downloads, and what SHA256SUMS describes.
RELEASES = {"good": (GOOD, GOOD), "changed": (archive(["etcd"]), GOOD), "broken": (BROKEN, BROKEN)}


class Proxy(BaseHTTPRequestHandler):
    """Serves the releases only to clients that use it as their proxy: these ask for a whole URL."""

    def do_GET(self) -> None:
        if not self.path.startswith("http://"):
            self.send_error(403)
            return
        host, __, name = self.path.split("/")[-3:]
        served, described = RELEASES[host]
        sums = f"{hashlib.sha256(described).hexdigest()}  etcd-v3.6.8-linux-amd64.tar.gz\n"
        self.send_response(200)
        self.end_headers()
        self.wfile.write(sums.encode() if name == "SHA256SUMS" else served)


@pytest.fixture(name="url")
def proxy_url() -> Iterator[str]:
    with HTTPServer(("127.0.0.1", 0), Proxy) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


def install(directory: Path, url: str, hosts: list[str], *options: str) -> CompletedProcess[str]:
    """Every host has a directory of its own below programs."""
    return Rehearsal(directory, {"etcd": hosts}, roles=["etcd"], builtins=IN_PROCESS).run_plays(
        [play("etcd", role("etcd", "repository"))],
        *options,
        ansible_facts={"architecture": "x86_64"},
        etcd_version="3.6.8",
        etcd_download_url=f"{url}/{{{{ inventory_hostname }}}}",
        kubeops_http_proxy=url,
        kubeops_no_proxy="nothing.invalid",  # overrides no_proxy of this machine
        __etcd_bin=f"{directory}/programs/{{{{ inventory_hostname }}}}",
    )


def test_only_a_whole_release_with_the_right_checksum_gets_the_final_name(tmp_path: Path, url: str) -> None:
    done = install(tmp_path, url, list(RELEASES))
    programs = tmp_path / "programs"
    found = {path.name for path in programs.iterdir()}
    assert found == {"good", "changed.partial", "broken.partial"}, done.stdout + done.stderr
    assert sorted(path.name for path in (programs / "good").iterdir()) == PROGRAMS
    assert list((programs / "changed.partial/programs").iterdir()) == []
    assert (programs / "broken.partial/programs/etcd").exists()


@FULL_ONLY
def test_a_check_run_passes_and_installs_nothing(tmp_path: Path, url: str) -> None:
    """Check mode makes no directory to download or unpack into."""
    done = install(tmp_path, url, ["good"], "--check")
    assert done.returncode == 0, done.stdout + done.stderr
    assert not (tmp_path / "programs").exists()
