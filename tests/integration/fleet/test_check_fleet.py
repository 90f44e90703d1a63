# SPDX-License-Identifier: GPL-3.0-or-later
"""check_fleet against real API servers of two minor versions, through the real kubectl."""

from __future__ import annotations

import json
import os
import signal
import socket
import subprocess
import sys
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import dataclass, replace
from datetime import timedelta
from pathlib import Path

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._core import clock
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.api import MERGE_PATCH, PAGE
from ansible_collections.kubeops.cluster.plugins.module_utils._pki import issue
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.api_session import IDENTITY

from tests import fleet
from tests.api_server import ETCD_PID, LOOPBACK
from tests.e2e.cluster import FULL_ONLY, PlaybookRun
from tests.fleet import Data, Server
from tests.integration.fleet import gateways
from tests.integration.test_report_in_browser import CHROMIUM, measured
from tests.ports import free_port
from tests.unit.plugins.plugin_utils._rules.check import test_check as checked
from tools import paths

pytestmark = FULL_ONLY

ROLE = yaml.safe_load((paths.ROOT / "docs/fleet/cluster_role.yml").read_text())
RBAC = "/apis/rbac.authorization.k8s.io/v1"
AUDIT = {"apiVersion": "audit.k8s.io/v1", "kind": "Policy", "rules": [{"level": "Metadata"}]}
# A beta API that both versions still have, and mark as deprecated.
OLD_API = "storage.k8s.io/v1beta1"
MARKUP = "<img src=x onerror=alert(1)> {{ 7 * 7 }}"
OPAQUE_TOKEN = "kubeconfig-u-abc:9f8e7d6c5b4a"
TIMEOUT = 20
DAYS, EXPIRED = timedelta(days=2), timedelta()


@dataclass(frozen=True)
class Fleet:
    """sick has one fault of each kind. token: of a ServiceAccount that has only the ClusterRole."""

    directory: Path
    sick: Server
    healthy: Server
    token: str
    kubeconfigs: list[Path]


def plugin(script: str, program: str = sys.executable) -> Data:
    command = {"command": program, "args": ["-c", script], "interactiveMode": "Never"}
    return {"exec": {"apiVersion": "client.authentication.k8s.io/v1", **command}}


def give_role(server: Server) -> str:
    subject = {"kind": "ServiceAccount", "name": "fleet", "namespace": "default"}
    role = {"kind": "ClusterRole", "name": ROLE["metadata"]["name"]}
    subjects = [subject, {"kind": "User", "name": "reader"}]
    server.api.create(f"{RBAC}/clusterroles", ROLE)
    server.api.create(
        f"{RBAC}/clusterrolebindings", {"metadata": {"name": "fleet"}, "roleRef": role, "subjects": subjects}
    )
    accounts = "/api/v1/namespaces/default/serviceaccounts"
    server.api.create(accounts, {"metadata": {"name": "fleet"}})
    return server.api.create(f"{accounts}/fleet/token", {"spec": {"expirationSeconds": 86400}})["status"]["token"]


def add_webhook(server: Server, name: str, service: Data) -> None:
    """It intercepts only Jobs, which nobody creates, so it is never called."""
    server.api.create("/api/v1/namespaces/default/services", {"metadata": {"name": name}, "spec": service})
    hook = {
        "name": f"{name}.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"],
        "clientConfig": {"service": {"namespace": "default", "name": name}},
        "rules": [{"apiGroups": ["batch"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["jobs"]}],
    }  # fmt: skip
    path = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
    server.api.create(path, {"metadata": {"name": name}, "webhooks": [hook]})


def add_budget(server: Server, allowed: int) -> None:
    """With the status that the kubelet and the disruption controller would write."""
    pods, budgets = "/api/v1/namespaces/default/pods", "/apis/policy/v1/namespaces/default/poddisruptionbudgets"
    for name in ("db-0", "db-1"):
        spec = {"nodeName": "n1", "containers": [{"name": "db", "image": "db"}]}
        server.api.create(pods, {"metadata": {"name": name, "labels": {"app": "db"}}, "spec": spec})
        status = {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}
        server.api.patch(f"{pods}/{name}/status", {"status": status})
    spec = {"selector": {"matchLabels": {"app": "db"}}, "maxUnavailable": allowed}
    server.api.create(budgets, {"metadata": {"name": "db"}, "spec": spec})
    status = {"disruptionsAllowed": allowed, "currentHealthy": 2, "desiredHealthy": 2 - allowed, "expectedPods": 2}
    server.api.patch(f"{budgets}/db/status", {"status": status}, MERGE_PATCH)


def make_sick(server: Server) -> None:
    server.api.create("/api/v1/nodes", fleet.node("n1", "v1.28.2+k3s1"))
    server.api.create("/api/v1/nodes", fleet.node("n2", f"{server.version}+k3s1", ready=False))
    add_webhook(server, "policy", {"ports": [{"port": 443}]})
    add_budget(server, 0)
    spec = {"group": "metrics.k8s.io", "version": "v1beta1", "groupPriorityMinimum": 100, "versionPriority": 100}
    spec["service"] = {"namespace": "default", "name": "metrics"}
    server.api.create(
        "/apis/apiregistration.k8s.io/v1/apiservices", {"metadata": {"name": "v1beta1.metrics.k8s.io"}, "spec": spec}
    )
    assert server.api.get(f"/apis/{OLD_API}/volumeattributesclasses")


def make_healthy(server: Server) -> None:
    """More nodes than one page has, and a webhook and a budget that do no harm."""
    kept = server.api.kept()
    for number in range(PAGE + 1):
        kept.create("/api/v1/nodes", fleet.node(f"n{number}", server.version))
    kept.close()
    add_webhook(server, "outside", {"type": "ExternalName", "externalName": "localhost"})
    add_webhook(server, "served", {"ports": [{"port": 443}]})
    # The API rejects loopback endpoints. Nothing connects to this one.
    part = {"addressType": "FQDN", "endpoints": [{"addresses": ["served.localhost"], "conditions": {"ready": True}}]}
    metadata = {"name": "served", "labels": {"kubernetes.io/service-name": "served"}}
    server.api.create("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", {"metadata": metadata, **part})
    add_budget(server, 1)


@pytest.fixture(scope="module")
def clusters(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Fleet]:
    directory, versions = tmp_path_factory.mktemp("fleet"), fleet.versions()
    (directory / "audit.json").write_text(json.dumps(AUDIT))
    audit = (f"--audit-policy-file={directory / 'audit.json'}", "--audit-log-path=audit.log")
    beta = (f"--runtime-config={OLD_API}=true", "--feature-gates=VolumeAttributesClass=true")
    with ExitStack() as stack:
        healthy = stack.enter_context(fleet.server(directory / "healthy", versions[0], *audit))
        sick = stack.enter_context(fleet.server(directory / "sick", versions[-1], *audit, *beta))
        give_role(sick)
        token = give_role(healthy)
        make_healthy(healthy)
        make_sick(sick)
        silent = stack.enter_context(socket.create_server((LOOPBACK, 0))).getsockname()[1]
        proxy, off = stack.enter_context(gateways.proxy(healthy)), f"https://{LOOPBACK}:{free_port()}"
        leaf = issue.Leaf("gateway", (), (), (LOOPBACK,), (issue.SERVER,))
        (directory / "expired.pem").write_bytes(b"".join(healthy.issued(leaf, EXPIRED)))
        rancher, expired = (
            f"https://{LOOPBACK}:{stack.enter_context(gateways.gateway(healthy, pem, OPAQUE_TOKEN))}{gateways.PREFIX}"
            for pem in (healthy.directory / "server.pem", directory / "expired.pem")
        )
        credential = {
            "apiVersion": "client.authentication.k8s.io/v1",
            "kind": "ExecCredential",
            "status": {"token": token},
        }
        (directory / "credential").write_text(json.dumps(credential))
        reader = healthy.user("reader")
        admin = dict.fromkeys(("client-certificate", "client-key"), f"healthy/{IDENTITY}")
        http_proxy = f"http://me:hunter2@{LOOPBACK}:{proxy}"
        working = {
            "sick": (sick.cluster(), sick.user("reader")),
            "role": (healthy.cluster(), {"token": token}),
            "exec": (healthy.cluster(), plugin("open('calls', 'a').write('x'); print(open('credential').read())")),
            "relative": (healthy.cluster(), admin),
            "http-proxy": (healthy.cluster(server=off, **{"proxy-url": http_proxy}), reader),
            "socks": (healthy.cluster(server=off, **{"proxy-url": f"socks5://{LOOPBACK}:{proxy}"}), reader),
            "rancher": (healthy.cluster(server=rancher), {"token": OPAQUE_TOKEN}),
            MARKUP: (healthy.cluster(), healthy.user("nobody")),
        }  # fmt: skip
        failing = {
            "off": (healthy.cluster(server=off), reader),
            "silent": (healthy.cluster(server=f"https://{LOOPBACK}:{silent}"), reader),
            "silent-too": (healthy.cluster(server=f"https://{LOOPBACK}:{silent}"), reader),
            "old-login": (healthy.cluster(), healthy.user("reader", lifetime=EXPIRED)),
            "old-server": (healthy.cluster(server=expired), {"token": OPAQUE_TOKEN}),
            "sso": (healthy.cluster(), plugin("exit('The SSO session has expired')")),
            "browser": (healthy.cluster(), plugin(f"open('hung', 'a'); import time; time.sleep(600)  # {directory}")),
            "no-file": (healthy.cluster(), {"client-certificate": "gone.crt", "client-key": "gone.key"}),
            "no-server": ({}, reader),
            "wrong-token": (sick.cluster(), {"token": token}),
            "anonymous": (healthy.cluster(), {"username": "admin", "password": "hunter2"}),
            "no-plugin": (healthy.cluster(), plugin("", "example-login")),
            "no-plugin-file": (healthy.cluster(), plugin("", str(directory / "example-login"))),
            **{name: (healthy.cluster(server=rancher), {"token": name}) for name in gateways.ERRORS},
        }
        files = [fleet.kubeconfig(directory / name, one) for name, one in (("working", working), ("failing", failing))]
        yield Fleet(directory, sick, healthy, token, files)


def save_result(clusters: Fleet) -> Path:
    """A result of check_cluster for the sick cluster, under another name."""
    uid = clusters.sick.api.get("/api/v1/namespaces/kube-system")["metadata"]["uid"]
    result = checked.made(checked.of_node(backups=[])(checked.healthy()))
    path = clusters.directory / "out/production/check.json"
    path.parent.mkdir(parents=True)
    path.write_text(replace(result, uid=uid, checked_at=f"{clock.now() - DAYS:%Y-%m-%dT%H:%M:%SZ}").as_json())
    return path.parents[1]


@pytest.fixture(scope="module")
def run(clusters: Fleet) -> PlaybookRun:
    files = {"dest": "fleet.json", "report": "fleet.html", "metrics": "fleet.prom"}
    done = fleet.check(
        clusters.directory, clusters.kubeconfigs, "-vvv", "-e", f"kubeops_output_directory={save_result(clusters)}",
        timeout=TIMEOUT, columns={"Runtime": "nodes[].runtime_version"}, **files,
    )  # fmt: skip
    print(done.output)
    return done


@pytest.fixture(scope="module")
def rows(clusters: Fleet, run: PlaybookRun) -> dict[str, Data]:
    assert (clusters.directory / "fleet.json").exists(), run.tail()
    return {row["name"]: row for row in json.loads((clusters.directory / "fleet.json").read_text())["clusters"]}


def rules(row: Data) -> set[str]:
    """Without support, which depends on today's date."""
    return {one["rule"] for name, check in row["checks"].items() if name != "support" for one in check["findings"]}


def test_the_sick_cluster_is_first_and_the_run_fails(clusters: Fleet, rows: dict[str, Data], run: PlaybookRun) -> None:
    sick = next(iter(rows.values()))
    assert (sick["name"], sick["distribution"], sick["server_version"]) == ("sick", "k3s", clusters.sick.version)
    assert rules(sick) == {
        "nodes.not_ready", "skew.kubelet", "gate.deprecated_apis", "extensions.webhook", "extensions.api_service",
        "drain.budget_deadlock", "backups.missing",
    }  # fmt: skip
    assert len(sick["checks"]["budgets"]["findings"]) == 1
    assert sick["checks"]["drift"]["summary"] == "2 days ago: the cluster matches the inventory"
    assert run.rc == 2 and "Attention needed in 17 of 24 clusters: sick, " in run.output and not run.changed_hosts


@pytest.mark.parametrize("name", ["role", "exec", "relative", "http-proxy", "socks", "rancher"])
def test_every_kind_of_access_reads_everything(clusters: Fleet, rows: dict[str, Data], name: str) -> None:
    row = rows[name]
    unknown = {name for name, check in row["checks"].items() if check["unread"]}
    assert unknown == {"backups", "drift", *(["login"] if name == "rancher" else ())} and not rules(row)
    assert (row["server_version"], len(row["nodes"])) == (clusters.healthy.version, PAGE + 1)
    assert row["checks"]["server_certificate"]["summary"].startswith("kube-apiserver expires on")
    assert row["checks"]["login"]["figure"] in {"exec": ["plugin"], "rancher": ["unknown"]}.get(name, ["24 hours"])
    assert set(row["columns"]["Runtime"]) == {"containerd://2.2.5"}


@pytest.mark.parametrize(
    ("name", "expected", "words"),
    [
        ("off", {"api.unreachable"}, "connection refused"),
        ("silent", {"api.unreachable"}, "the API server is unreachable"),
        ("old-login", {"api.login", "login.expired"}, "HTTP 401"),
        ("old-server", {"api.untrusted", "server_certificate.expired"}, "certificate has expired"),
        ("sso", {"api.login"}, "The SSO session has expired"),
        ("browser", {"api.unreachable"}, "or the login plugin did not respond"),
        ("no-file", {"api.kubeconfig"}, "gone.crt"),
        ("no-server", {"api.kubeconfig"}, "has no server"),
        ("wrong-token", {"api.login"}, "HTTP 401"),
        ("anonymous", {"api.login"}, "system:anonymous"),
        ("revoked", {"api.login"}, "does not recognize the credentials"),
        ("blocked", {"api.login"}, "your address is not allowed"),
        ("no-plugin", {"api.plugin_missing"}, "not installed: example-login"),
        ("no-plugin-file", {"api.plugin_missing"}, "/example-login"),
    ],
)
def test_a_failure_is_a_row_with_its_reason(rows: dict[str, Data], name: str, expected: set[str], words: str) -> None:
    assert rules(rows[name]) == expected and words in rows[name]["reason"]
    assert rows[name]["nodes"] is None and rows[name]["checks"]["nodes"]["status"] == "unknown"


@pytest.mark.usefixtures("rows")
def test_a_cluster_that_hangs_does_not_hold_up_the_next(clusters: Fleet) -> None:
    """kubectl lists the context browser before exec."""
    hung, following = ((clusters.directory / name).stat().st_mtime for name in ("hung", "calls"))
    assert following - hung < TIMEOUT / 2


def test_a_list_that_fails_is_an_error_and_the_rest_is_reported(rows: dict[str, Data]) -> None:
    row = rows["no-nodes"]
    assert (row["status"], rules(row), row["checks"]["budgets"]["status"]) == ("error", {"api.unreadable"}, "ok")


def test_missing_permissions_are_unknown(rows: dict[str, Data]) -> None:
    checks = rows[MARKUP]["checks"]
    for name in ("nodes", "skew", "deprecated_apis", "extensions", "budgets"):
        assert (
            checks[name]["status"] == "unknown" and 'permission missing: User "nobody" cannot' in checks[name]["unread"]
        )


def requests(clusters: Fleet) -> list[Data]:
    """Of all users but the API server itself and the tests' administrator."""
    lines = [
        line
        for one in (clusters.sick, clusters.healthy)
        for line in (one.directory / "audit.log").read_text().splitlines()
    ]
    events = [json.loads(line) for line in lines if line.endswith("}")]
    return [one for one in events if one["user"].get("username") not in ("system:apiserver", "admin")]


@pytest.mark.usefixtures("rows")
def test_the_audit_log_has_only_reads_and_they_need_every_rule_of_the_role(clusters: Fleet) -> None:
    made = {(one["verb"], one.get("objectRef", {}).get("resource") or one["requestURI"]) for one in requests(clusters)}
    allowed = {
        (verb, name)
        for rule in ROLE["rules"]
        for verb in rule["verbs"]
        for name in rule.get("resources") or rule["nonResourceURLs"]
    }
    assert made == {*allowed, ("get", "/version"), ("get", "/readyz")}
    assert {verb for verb, __ in made} == {"get", "list"} and "secrets" not in {name for __, name in made}


def running(directory: Path) -> list[str]:
    """Processes of the directory's kubectl, and its login plugins."""
    listed = subprocess.run(["ps", "-eww", "-o", "args"], capture_output=True, text=True, check=True).stdout
    return [line for line in listed.splitlines() if f"{directory}/bin/kubectl" in line or f"# {directory}" in line]


def test_no_credential_is_shown_and_no_process_is_left(clusters: Fleet, run: PlaybookRun) -> None:
    texts = [run.output, *(path.read_text() for path in clusters.directory.glob("fleet.*"))]
    key = json.loads(clusters.kubeconfigs[0].read_text())["users"][0]["user"]["client-key-data"]
    assert len(texts) == 4
    assert not [secret for secret in (clusters.token, OPAQUE_TOKEN, "hunter2", key) if secret in "".join(texts)]
    assert (clusters.directory / "calls").read_text() == "x"
    assert not running(clusters.directory)


def test_an_interrupted_run_leaves_no_proxy(clusters: Fleet) -> None:
    command = [*fleet.PLAYBOOK, "-e", "check_fleet_contexts=browser", "-e", "check_fleet_timeout=600"]
    own = fleet.environment(clusters.directory, *clusters.kubeconfigs)
    with subprocess.Popen(command, cwd=clusters.directory, env=own, stdin=subprocess.DEVNULL) as process:
        started = clock.until(lambda: "time.sleep" in "".join(running(clusters.directory)), 120, 0.2)
        process.send_signal(signal.SIGINT)
    assert started and clock.until(lambda: not running(clusters.directory), 30, 0.2)


@pytest.mark.skipif(not CHROMIUM, reason="no Chromium on this machine")
@pytest.mark.parametrize("width", [400, 1400])
@pytest.mark.usefixtures("rows")
def test_the_page_in_a_browser(clusters: Fleet, tmp_path: Path, width: int) -> None:
    found = measured(tmp_path, width, (clusters.directory / "fleet.html").read_text())
    assert found["content"] <= found["width"] == width and found["first"] < 500
    assert MARKUP in found["headings"] and found["images"] == 0


def test_files_with_the_same_names_and_a_broken_one(clusters: Fleet) -> None:
    directory = clusters.directory / "files"
    directory.mkdir()
    for server in (clusters.sick, clusters.healthy):
        fleet.kubeconfig(directory / server.directory.name, {"default": (server.cluster(), server.user("reader"))})
    merged = fleet.check(clusters.directory, [directory / "healthy", directory / "sick"], "--check", dest="unwritten")
    assert merged.rc == 0 and not (clusters.directory / "unwritten").exists(), merged.tail()
    assert f"{directory}/sick was not checked" in " ".join(merged.output.split())
    (directory / "broken").write_text("clusters: [")
    each = fleet.check(clusters.directory, [], kubeconfigs=["files/*"], dest="each.json", fail_on="never")
    assert each.rc == 0, each.tail()
    assert {
        row["name"]: row["server_version"]
        for row in json.loads((clusters.directory / "each.json").read_text())["clusters"]
    } == {
        f"default ({directory}/sick)": clusters.sick.version,
        f"default ({directory}/healthy)": clusters.healthy.version,
        f"{directory}/broken": None,
    }


def test_a_vendors_date_in_yaml_and_a_run_with_a_limit(clusters: Fleet) -> None:
    minor = clusters.sick.version.rpartition(".")[0]
    (clusters.directory / "dates.yml").write_text(f"check_fleet_end_of_life: {{k3s: {{{minor}: 2099-01-31}}}}")
    options = ("-e", "@dates.yml", "-i", "localhost,other", "--limit", "other")
    done = fleet.check(clusters.directory, clusters.kubeconfigs, *options, contexts=["sic*"], dest="dated.json")
    assert done.rc == 2, done.tail()
    [row] = json.loads((clusters.directory / "dated.json").read_text())["clusters"]
    assert (row["end_of_life"], row["checks"]["support"]["status"]) == ("2099-01-31", "ok")


def test_a_kubeconfig_is_never_overwritten(clusters: Fleet) -> None:
    before = clusters.kubeconfigs[0].read_text()
    done = fleet.check(clusters.directory, clusters.kubeconfigs, dest=clusters.kubeconfigs[0])
    assert done.rc == 2 and "check_fleet_dest would overwrite another file" in done.output
    assert clusters.kubeconfigs[0].read_text() == before


def test_a_cluster_without_etcd_is_an_error_even_for_a_user_without_permissions(clusters: Fleet) -> None:
    server, etcd = clusters.healthy, int((clusters.healthy.directory / ETCD_PID).read_text())
    contexts = {name: (server.cluster(), server.user(name)) for name in ("reader", "nobody")}
    kubeconfig = fleet.kubeconfig(clusters.directory / "no-etcd", contexts)
    os.kill(etcd, signal.SIGSTOP)
    try:
        done = fleet.check(clusters.directory, [kubeconfig], timeout=7, dest="no-etcd.json")
    finally:
        os.kill(etcd, signal.SIGCONT)
    assert done.rc == 2 and "2 of 2 clusters" in done.output, done.tail()
    for row in json.loads((clusters.directory / "no-etcd.json").read_text())["clusters"]:
        assert rules(row) == {"api.unreadable"} and "checks fail: etcd" in row["reason"], done.tail()
