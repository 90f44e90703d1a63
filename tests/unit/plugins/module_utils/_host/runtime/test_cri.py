# SPDX-License-Identifier: GPL-3.0-or-later
"""The CRI client, with responses recorded from containerd on a control plane."""

from __future__ import annotations

import base64
import json
import socket
import threading
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import grpc, hpack
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import cri
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime.cri import Client

from tools import paths

SETTINGS = b"\0\0\0\4\0\0\0\0\0"
VERSION = b"\x0a\x05" + b"0.1.0"
MESSAGE = b"\0" + len(VERSION).to_bytes(4, "big") + VERSION
DATA = len(MESSAGE).to_bytes(3, "big") + b"\0\0\0\0\0\1" + MESSAGE
# Trailers alone, without a message: the service is not there (the CRI plugin of containerd is switched off).
UNIMPLEMENTED = b"\0\0\0\1\5\0\0\0\1"


def test_no_socket(tmp_path: Path) -> None:
    assert not Client(str(tmp_path / "none.sock"), 2.0).responds()


@pytest.mark.parametrize(
    ("answer", "expected"),
    [(SETTINGS + DATA, True), (SETTINGS + UNIMPLEMENTED, False), (b"", False)],
    ids=["the version", "a runtime without its CRI", "a connection that is closed"],
)
def test_answers(tmp_path: Path, answer: bytes, expected: bool) -> None:
    path = str(tmp_path / "cri.sock")
    with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as server:
        server.bind(path)
        server.listen()

        def serve() -> None:
            connection, __ = server.accept()
            with connection:
                connection.recv(4096)
                connection.sendall(answer)
                connection.shutdown(socket.SHUT_WR)
                while connection.recv(4096):
                    pass

        thread = threading.Thread(target=serve)
        thread.start()
        assert Client(path, 2.0).responds() is expected
        thread.join()


def recorded(name: str) -> bytes:
    answers = json.loads((paths.ROOT / "tests/unit/fixtures/containerd/1.6.20/cri_answers.json").read_text())
    return base64.b64decode(answers[name])


def test_containers_come_oldest_first() -> None:
    found = cri.parse_containers(recorded("ListContainers"))
    assert [one.name for one in found[:2]] == ["etcd", "kube-apiserver"]
    assert (found[0].pod, found[0].namespace, found[0].running) == ("etcd-cp2", "kube-system", True)
    assert int(found[0].began) == 1798285313
    assert found[0].image == cri.parse_images(recorded("ListImages"))["registry.k8s.io/etcd:3.5.16-0"]


def test_sandboxes_tell_static_pods_from_others() -> None:
    found = {one.name: one for one in cri.parse_sandboxes(recorded("ListPodSandbox"))}
    assert (found["etcd-cp2"].source, found["kube-proxy-hnbxl"].source) == ("file", "api")
    assert (found["etcd-cp2"].ready, found["etcd-cp2"].labels["component"]) == (True, "etcd")
    assert found["etcd-cp2"].uid == "9f1e2397e501030ce3935fd3b780fccb"


def test_the_reason_of_an_error_is_decoded() -> None:
    assert hpack.literals(recorded("error headers")) == {
        "grpc-status": "5",
        "grpc-message": 'an error occurred when try to find container "no-such <container> {~^|#@}": not found',
    }


def test_log_lines_lose_the_prefix_of_the_runtime(tmp_path: Path) -> None:
    log = tmp_path / "0.log"
    log.write_text("2026-01-01T00:00:00.1Z stderr F early\n" * 10_000 + "2026-01-01T00:00:01.1Z stdout F last\n")
    lines = cri.log_lines(cri.log_tail(log))
    assert lines[-2:] == ["early", "last"]
    assert len(lines) < 500


def test_log_lines_of_docker() -> None:
    text = '{"log":"bind: \\"in use\\"\\n","stream":"stderr","time":"2026-12-26T12:00:00.1Z"}\n{"log":"cut of'
    assert cri.log_lines(text) == ['bind: "in use"', '{"log":"cut of']


@pytest.mark.parametrize("prefix", [pytest.param("", id="CRI-O"), "sha256:"])
def test_image_ids_have_one_form(prefix: str) -> None:
    image = grpc.with_field(1, f"{prefix}{'a' * 64}".encode()) + grpc.with_field(2, b"registry.k8s.io/pause:3.10")
    assert cri.parse_images(grpc.with_field(1, image)) == {"registry.k8s.io/pause:3.10": f"sha256:{'a' * 64}"}


def test_the_size_of_the_images_in_use():
    answer, name = recorded("ListImages"), "registry.k8s.io/etcd:3.5.16-0"
    etcd = cri.parse_size(answer, {name, cri.parse_images(answer)[name]})
    assert 10 << 20 < etcd == cri.parse_size(answer, {name}) < cri.parse_size(answer, cri.parse_images(answer))
    assert cri.parse_size(answer, {"other"}) == 0
