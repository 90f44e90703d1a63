# SPDX-License-Identifier: GPL-3.0-or-later
"""The Service and application URLs, measured against servers on the loopback interface."""

from __future__ import annotations

import subprocess
import sys
import threading
import types
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError, Refusal
from ansible_collections.kubeops.cluster.plugins.module_utils._health.api_probe import judge, program, unit

from tests.package_repository import Certificate, Handler, served

LOOPBACK = "127.0.0.1"


class Api(Handler):
    def accept(self) -> None:
        self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.send_response(204)
        self.end_headers()

    do_GET = do_POST = do_PATCH = accept  # noqa: N815 - the names that http.server calls


@pytest.fixture
def site(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[str]:
    monkeypatch.setattr(unit, "ACCOUNT", str(tmp_path / "account.json"))
    (tmp_path / "healthz").touch()
    (tmp_path / "moved").mkdir()
    with served(tmp_path, LOOPBACK) as url:
        yield url


@contextmanager
def probing(directory: Path, url: str, service: str = "") -> Iterator[None]:
    """Run the program as a node does."""
    certificate, identity = Certificate(directory, LOOPBACK), directory / "identity"
    with served(directory, LOOPBACK, Api, certificate) as api:
        server = api.removeprefix("https://")
        identity.write_text(certificate.file.read_text() + certificate.file.with_suffix(".key").read_text())
        first, second = (program.Target("then", address=address) for address in (service or server, url))
        program.write(unit.ACCOUNT, program.Accounts("then", service=first, urls=[second]))
        assert unit.account() == {}
        options = [f"--server={server}", f"--ca={certificate.file}", f"--identity={identity}"]
        with subprocess.Popen([sys.executable, "-I", program.__file__, *options, f"--account={unit.ACCOUNT}"]) as probe:
            try:
                yield
            finally:
                probe.terminate()
        assert probe.returncode == 0


def until(good: Callable[[dict[str, Any]], Any]) -> None:
    assert good(clock.watch(unit.account, lambda seen: bool(seen and good(seen)), 60, 0.1))


def test_a_failing_url_is_awaited_until_it_spends_its_budget_or_recovers(tmp_path: Path, site: str) -> None:
    with probing(tmp_path, f"{site}/late"):
        until(lambda seen: seen["urls"][0]["failing"] and seen["service"]["requests"] > 1)
        unit.await_urls(2)
        with pytest.raises(KubeopsError, match=r"spent its budget of 2 .*/late: .*HTTP 404"):
            judge.require_url_budget(unit.account(), 2, "")
        (tmp_path / "late").touch()
        unit.await_urls(100)
        assert not unit.account()["urls"][0]["failing"]
    seen = unit.account()
    judge.require_url_budget(seen, seen["urls"][0]["failed"], "")
    judge.require_url_budget(seen, -1, "it ended")
    with pytest.raises(KubeopsError, match="it ended"):
        judge.require_url_budget(seen, 100, "it ended")
    assert program.continued(unit.ACCOUNT).as_dict() == seen, "a reboot loses nothing"


def test_a_url_is_not_counted_until_its_node_routes_services(site: str) -> None:
    stop, url = threading.Event(), program.Target("then", address=f"{site}/gone")
    threading.Timer(0.3, stop.set).start()
    program.watch_url(url, stop, unrouted=lambda: "no route")
    assert url.requests == 0


def test_an_unreachable_service_is_not_counted(tmp_path: Path, site: str) -> None:
    with probing(tmp_path, f"{site}/healthz", service=site.removeprefix("http://")):
        until(lambda seen: seen["service"]["unmeasured"])
    service = unit.account()["service"]
    assert service["requests"] == 0 and f"cannot reach {LOOPBACK}:" in service["unmeasured"]


def test_the_service_counts_from_its_first_response_and_spends_no_budget() -> None:
    answers, stop, service = ["no route", "", "HTTP 403"], threading.Event(), program.Target("then")

    def send(kind: str) -> str:
        assert kind == program.READ
        if len(answers) == 1:
            stop.set()
        return answers.pop(0)

    program.watch_service(send, service, stop)
    assert (service.requests, service.failed, service.unmeasured) == (2, 1, "")
    seen = program.Accounts("then", service=service).as_dict()
    judge.require_budget(seen, 0, "")
    judge.require_url_budget(seen, 0, "without URLs, the client may have ended")


@pytest.mark.parametrize(("ip", "address"), [("10.96.0.1", "10.96.0.1:443"), ("fd00::1", "[fd00::1]:443"), ("", "")])
def test_the_address_of_the_service(ip: str, address: str) -> None:
    found = {"spec": {"clusterIP": ip, "ports": [{"port": 443}]}} if ip else None
    api: Any = types.SimpleNamespace(get=lambda _path: found)
    assert unit.service(api).address == address


def test_every_url_that_fails_already_is_named(tmp_path: Path, site: str) -> None:
    unit.require_responding([site, f"{site}/healthz?full=1"])
    with (
        served(tmp_path, LOOPBACK, certificate=Certificate(tmp_path, LOOPBACK)) as untrusted,
        pytest.raises(Refusal, match=r"/gone: HTTP 404; .*/moved: HTTP 301, a redirect.*CERTIFICATE_VERIFY_FAILED"),
    ):
        unit.require_responding([f"{site}/gone", f"{site}/moved", untrusted])
