# SPDX-License-Identifier: GPL-3.0-or-later
"""The tools that produce the baselines of the benchmarks."""

from __future__ import annotations

import socket
import subprocess
import sys
import time
from pathlib import Path

import pytest
import yaml

from tests.benchmarks import changes, delay, growth, restarts

MANIFEST = Path(__file__).parents[1] / "fixtures/kubeadm/1.36.3/etcd.yaml"


def test_the_relay_delays_both_directions_and_keeps_the_bytes() -> None:
    with socket.create_server(("127.0.0.1", 0)) as server:
        argv = [sys.executable, "-I", delay.__file__, "0.2", "127.0.0.1", str(server.getsockname()[1])]
        with subprocess.Popen(argv, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as relay:
            with server.accept()[0] as peer:
                started = time.monotonic()
                relay.stdin.write(b"question")
                relay.stdin.close()
                assert peer.makefile("rb").read() == b"question"
                peer.sendall(b"answer" * 50_000)
            assert relay.stdout.read(6) == b"answer"
            assert time.monotonic() - started >= 0.2
            assert relay.stdout.read() == b"answer" * 49_999


def test_the_edits_change_a_manifest_and_restore_it() -> None:
    texts = [MANIFEST.read_text()]
    for edit in restarts.EDITS:
        texts.append(subprocess.run(["sed", edit], input=texts[-1], text=True, capture_output=True, check=True).stdout)
    assert yaml.safe_load(texts[1])["metadata"]["labels"]["benchmark"] == "restart"
    assert texts[2] == texts[0]


def test_the_sum_of_restarts() -> None:
    assert restarts.total({"etcd": 3, "kubelet": 5}, {"etcd": 10.0, "kubelet": 1.2}) == pytest.approx(36.0)


def test_growth_may_follow_the_number_of_nodes() -> None:
    assert [row.goal for row in growth.rows({2: 60.0, 8: 90.0})] == [None, 3.0]


@pytest.mark.parametrize(("running", "other"), [("3.6.5", "3.6.11"), ("3.6.11", "3.6.8"), ("3.7.1", None)])
def test_another_patch_release_of_etcd(running: str, other: str | None) -> None:
    images = {
        tag: {"kind": "image", "name": f"registry.k8s.io/etcd:{tag}-0"} for tag in ("3.6.11", "3.6.5", "3.6.8", "3.7.1")
    }
    files = [*images.values(), {"kind": "tool", "name": "etcd"}]
    assert changes.other_etcd(files, images[running]["name"]) == images.get(other or "")
