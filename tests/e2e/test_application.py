# SPDX-License-Identifier: GPL-3.0-or-later
"""The example of docs/application.md keeps its rows through maintenance, shutdowns and a restore.

The tests share one cluster, and run in this order. The bundle must have the images (application/site.py), and
tests/published_charts.py finds the charts.
"""

from __future__ import annotations

import http.client
import json
import re
import threading
from collections.abc import Callable, Iterator
from contextlib import closing, suppress
from datetime import datetime, timezone
from pathlib import Path

import pytest

from tests import helm_chart
from tests.lab import cgroups
from tests.lab.paths import Paths
from tests.ports import free_port
from tests.recipes import recipes
from tests.virtual_machine import eventually, reboot

from . import power, test_monitoring
from .application import dex
from .application.rows import Rows
from .application.site import ADDONS, CONFIRMED, IMAGES, Site, missing_images, with_sources
from .background import in_background
from .cluster import FIVE_NODES, FULL_ONLY, Cluster
from .conftest import KEEP, bundle_versions, own_lab
from .prometheus import job, prometheus
from .test_check_cluster import ANY_HOST


def needs(*images: str) -> pytest.MarkDecorator:
    return pytest.mark.skipif(bool(missing_images(*images)), reason=missing_images(*images))


pytestmark = [FULL_ONLY, helm_chart.with_helm, needs(*IMAGES)]
NODES = ("cp1", "cp2", "cp3", "w1", "w2")
DATABASE = "-n notes clusters.postgresql.cnpg.io/notes-db"
GAP_SECONDS = 15


@pytest.fixture(scope="module")
def site(make_cluster: Callable[[str, str, str], Cluster]) -> Iterator[Site]:
    """It starts with the bundle's last version but one."""
    lab = make_cluster(own_lab("app"), bundle_versions()[-2:][0], FIVE_NODES)
    with with_sources(Site(lab.lab_id, lab.version)) as made:
        if not (made.directory / "kubeconfig").exists():
            made.configure("version", kubeops_version=made.version)
            made.configure("login", kubeops_api_server_files=dex.api_server_files(made))
            made.configure("monitoring", **test_monitoring.recipe(made))
            made.succeeds("create_cluster")
        yield made
    if not KEEP:
        made.remove()


@pytest.fixture(scope="module")
def client(site: Site) -> Rows:
    if "notes" not in site.kubectl("cp1", "get deployments -A"):
        site.succeeds("install_addons")
    return Rows.of(site)


@pytest.fixture
def rows(site: Site, client: Rows) -> Iterator[Rows]:
    """Before and after a test, the database has its replica, and every acknowledged row."""
    assert_intact(site, client)
    yield client
    assert_intact(site, client)


@pytest.fixture
def favored_nodes() -> Iterator[None]:
    """Only all of them together: favored control plane nodes starve the application while they download images."""
    with cgroups.favored(cgroups.detect(), Paths.from_environment().scope):
        yield


def assert_intact(site: Site, client: Rows) -> None:
    eventually(lambda: site.get(DATABASE)["status"].get("readyInstances") == 2 and client.write(), 300)
    assert client.lost() == []
    assert not any(one["spec"].get("unschedulable") for one in site.get("nodes")["items"])


def now() -> str:
    return f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}"


def assert_no_crash_recovery(site: Site, since: str, *pods: str) -> None:
    """PostgreSQL's first message about its data: StartupXLOG in src/backend/access/transam/xlog.c.

    After a reboot of the operator's node, the database's status can say ready before PostgreSQL has started.
    """

    def states(pod: str) -> set[str]:
        log = site.kubectl("cp1", f"-n notes logs {pod} --since-time={since}")
        return set(re.findall(r"database system was (shut down|interrupted)", log))

    pods = pods or ("notes-db-1", "notes-db-2")
    eventually(lambda: all(states(pod) for pod in pods), 180)
    for pod in pods:
        assert states(pod) == {"shut down"}, pod


def assert_no_finding(site: Site) -> None:
    assert "Nothing wrong was found" in site.succeeds("diagnose_cluster").output
    checked = site.succeeds("check_cluster", check_cluster_fail_on="error", **ANY_HOST).output
    # These are true: the versions may be old, and the example has no daily backup with a test restore.
    true = {"support", "floor.container_runtime", "backups.missing", "backups.unproven"}
    assert set(re.findall(r"^WARNING +(\S+)", checked, re.MULTILINE)) <= true
    assert not re.search(r"^unknown ", checked, re.MULTILINE)


@pytest.mark.usefixtures("rows")
def test_second_runs_change_nothing(site: Site) -> None:
    assert not site.succeeds("install_addons").changed_tasks
    assert not site.succeeds("create_cluster").changed_tasks
    assert len(site.kubectl("cp1", "top nodes --no-headers").splitlines()) == len(NODES)


@pytest.mark.usefixtures("rows")
def test_checks_have_no_false_finding(site: Site) -> None:
    assert_no_finding(site)


def test_patches_with_reboots(site: Site, rows: Rows) -> None:
    for node in NODES[-3:]:
        site.sh(node, "touch /run/reboot-required")
    with rows.writing():
        site.succeeds("patch_nodes", patch_nodes_only="reboots")
    assert rows.gap <= GAP_SECONDS


def test_a_deleted_namespace_returns_with_its_rows(site: Site, rows: Rows) -> None:
    site.succeeds("backup_etcd")
    snapshot = max((site.directory / "backups").rglob("*.db.age"), key=lambda path: path.stat().st_mtime)
    assert rows.write()
    site.kubectl("cp1", "delete namespace notes")
    given = {"kubeops_snapshot": str(snapshot), "restore_objects_namespaces": "notes"}
    site.succeeds("restore_objects", **given)
    assert_intact(site, rows)
    serial_number = rows.serial_number()
    # As cmctl renew does.
    issuing = {"type": "Issuing", "status": "True", "reason": "ManuallyTriggered"}
    patch = json.dumps([{"op": "add", "path": "/status/conditions/-", "value": issuing}])
    site.kubectl("cp1", f"-n notes patch certificate notes-tls --subresource=status --type=json -p '{patch}'")
    eventually(lambda: rows.serial_number() != serial_number, 60)
    assert not site.succeeds("restore_objects", **given).changed_tasks


@pytest.mark.parametrize("certificates", ["valid", "expired"])
def test_stop_power_off_and_start(site: Site, rows: Rows, certificates: str) -> None:
    began = now()
    with rows.writing():
        site.succeeds("stop_cluster", **CONFIRMED, stop_cluster_power_off=True)
    eventually(lambda: not any(site.sh(node, "echo on", check=False) for node in NODES), 180)
    site.lab("start", "--id", site.lab_id, "--all")
    if certificates == "expired":
        power.expire(site, NODES)
    site.succeeds("start_cluster")
    eventually(rows.write, GAP_SECONDS)
    assert_no_crash_recovery(site, began)


def test_a_plain_reboot_of_the_primary(site: Site, rows: Rows) -> None:
    primary = site.get(DATABASE)["status"]["currentPrimary"]
    node = site.get(f"-n notes pod {primary}")["spec"]["nodeName"]
    began = now()
    with rows.writing():
        reboot(lambda command: site.sh(node, command, check=False))
        assert_intact(site, rows)
    assert_no_crash_recovery(site, began, primary)


@pytest.mark.usefixtures("favored_nodes")
def test_rotate_ca(site: Site, rows: Rows) -> None:
    """Ten workloads that start at once overload two cores, and the API with them."""
    began = now()
    with rows.writing():
        site.succeeds("rotate_ca", **CONFIRMED, rotate_ca_made_before=began, rotate_ca_restart_at_once=2)
    assert rows.gap <= GAP_SECONDS
    for pod in site.get("-n notes pods -l cnpg.io/podRole=instance")["items"]:
        assert pod["status"]["containerStatuses"][0]["state"]["running"]["startedAt"] > began
    assert_no_finding(site)


@pytest.mark.skipif(len(bundle_versions()) < 2, reason="the bundle has only one version of Kubernetes")
@pytest.mark.usefixtures("favored_nodes")
def test_upgrade(site: Site, rows: Rows) -> None:
    site.version = bundle_versions()[-1]
    site.configure("version", kubeops_version=site.version)
    with rows.writing():
        run = site.succeeds("upgrade_cluster")
    assert "/healthz:" in run.output and "Batches of workers" in run.output
    assert rows.gap <= GAP_SECONDS
    site.assert_healthy(NODES)
    assert_no_finding(site)


def test_an_alert_fires(site: Site, tmp_path: Path) -> None:
    with test_monitoring.scraper_token(site) as token:
        test_monitoring.assert_an_alert_fires(site, token, tmp_path)


@needs("dex")
@pytest.mark.usefixtures("client")
def test_a_login_through_dex(site: Site) -> None:
    site.install(*dex.addons(site))

    def user(node: str) -> str:
        server = f"--server=https://{site.address(node)}:6443 --certificate-authority=/etc/kubernetes/pki/ca.crt"
        whoami = f"kubectl --kubeconfig=/dev/null {server} --token={token} auth whoami -o json"
        return str(json.loads(site.sh(node, whoami))["status"]["userInfo"]["username"])

    token = dex.log_in(site)
    eventually(lambda: {user(node) for node in NODES[:-2]} == {dex.USER}, 90)


@needs("vpa-recommender")
@pytest.mark.usefixtures("client")
def test_the_autoscaler_recommends(site: Site) -> None:
    metrics_server, chart = recipes()["Vertical Pod Autoscaler"][ADDONS]
    only_recommender = {"admissionController": {"enabled": False}, "updater": {"enabled": False}}
    site.install(metrics_server, {**chart, "values": only_recommender})
    target = {"apiVersion": "apps/v1", "kind": "Deployment", "name": "notes"}
    kind = {"apiVersion": "autoscaling.k8s.io/v1", "kind": "VerticalPodAutoscaler"}
    spec = {"targetRef": target, "updatePolicy": {"updateMode": "Off"}}
    site.apply(json.dumps({**kind, "metadata": {"name": "notes", "namespace": "notes"}, "spec": spec}))
    memory = "-n notes get vpa notes -o 'jsonpath={.status.recommendation.containerRecommendations[0].target.memory}'"
    eventually(lambda: bool(site.kubectl("cp1", memory)), 240)


@needs("flagger")
def test_flagger_rolls_a_canary_back(site: Site, client: Rows, tmp_path: Path) -> None:
    address, statuses = f"{site.lab_address(1)}:{free_port()}", []

    def phase() -> str:
        return str(site.get("-n canary canary web").get("status", {}).get("phase"))

    def status() -> int:
        with closing(http.client.HTTPConnection(client.address, timeout=2)) as connection:
            connection.request("GET", "/hostname", headers={"Host": "web.example.com"})
            return connection.getresponse().status

    def browse(stop: threading.Event) -> None:
        while not stop.wait(0.1):
            with suppress(OSError):  # only responses are counted
                statuses.append(status())

    (chart,) = recipes()["Flagger"][ADDONS]
    site.install({**chart, "values": {**chart["values"], "metricsServer": f"http://{address}"}})
    with prometheus(tmp_path, traefik_jobs(site), address) as query:
        query('up{job=~"traefik.*"} == 1')
        site.kubectl("cp1", "create namespace canary")
        site.apply(Path(dex.__file__).with_name("canary.yaml").read_text().replace("PROMETHEUS", address))
        eventually(lambda: phase() == "Initialized" and status() == 200, 120)
        with in_background(browse):
            site.kubectl("cp1", "-n canary set env deployment/web ROOT=/dev")
            eventually(lambda: phase() == "Failed", 180)
    assert set(statuses) == {200, 404}
    assert "Halt web.canary advancement errors" in site.kubectl("cp1", "-n canary get events")
    eventually(lambda: {status() for __ in range(30)} == {200}, 30)
    site.kubectl("cp1", "delete namespace canary")


def traefik_jobs(site: Site) -> list[dict[str, object]]:
    """The controller has no route to pods, so Prometheus reaches them through the API server."""
    site.kubectl("cp1", "-n traefik create role scraper --verb=get --resource=pods/proxy || true")
    site.kubectl("cp1", "-n traefik create rolebinding scraper --role=scraper --serviceaccount=traefik:default || true")
    token = site.kubectl("cp1", "-n traefik create token default").strip()
    access = {"scheme": "https", "authorization": {"credentials": token}, "tls_config": {"insecure_skip_verify": True}}
    names = [
        one["metadata"]["name"] for one in site.get("-n traefik pods --field-selector status.phase=Running")["items"]
    ]
    path, server = "/api/v1/namespaces/traefik/pods/{}:9100/proxy/metrics", f"{site.address('cp1')}:6443"
    return [job(name, [server], metrics_path=path.format(name), **access) for name in names]
