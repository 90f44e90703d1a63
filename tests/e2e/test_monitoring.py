# SPDX-License-Identifier: GPL-3.0-or-later
"""A real Prometheus scrapes a cluster that has the settings of the manual's recipe, and one of the alerts fires.

Prometheus runs on the controller, with the ports, schemes and login of the chart's ServiceMonitors.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest
import yaml

from tests.api_server import LOOPBACK
from tests.package_repository import served

from .cluster import FULL_ONLY, REPO, Cluster, merged
from .conftest import own_lab
from .prometheus import RULES, job, prometheus

pytestmark = FULL_ONLY
TARGETS = {
    "etcd": ("http", 2381),
    "scheduler": ("https", 10259),
    "controller-manager": ("https", 10257),
    "kube-proxy": ("http", 10249),
}
METRICS = "/var/lib/node_exporter"


def recipe(cluster: Cluster) -> dict[str, Any]:
    """The recipe's variables for create_cluster, in addition to those that the lab needs."""
    section = (REPO / "docs/addon_recipes.md").read_text().partition("\n## Prometheus\n")[2]
    variables = yaml.safe_load(re.findall(r"```yaml\n(.*?)```", section, re.DOTALL)[0])
    del variables["kubeops_extra_addons"]
    return {name: merged(cluster.inventory_vars().get(name), value) for name, value in variables.items()}


@pytest.fixture(scope="module")
def cluster(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    made = make_cluster(own_lab("metrics"), version, "cp1:control_plane")
    return made.created(**recipe(made))


@contextmanager
def scraper_token(cluster: Cluster) -> Iterator[str]:
    """The token of a service account that may read /metrics."""
    cluster.kubectl("cp1", "create serviceaccount scraper")
    cluster.kubectl(
        "cp1", "create clusterrolebinding scraper --clusterrole system:monitoring --serviceaccount default:scraper"
    )
    yield cluster.kubectl("cp1", "create token scraper").strip()
    cluster.kubectl("cp1", "delete serviceaccount/scraper clusterrolebinding/scraper")


def test_the_control_plane_is_scraped_and_an_alert_fires(cluster: Cluster, tmp_path: Path) -> None:
    with scraper_token(cluster) as token:
        assert_an_alert_fires(cluster, token, tmp_path)


def assert_an_alert_fires(cluster: Cluster, token: str, tmp_path: Path) -> None:
    # Certificates are valid for a year, so with this threshold all of them expire soon.
    for node in cluster.nodes():
        cluster.sh(node, f"mkdir -p {METRICS}")
    soon = {"check_certificates_metric_directory": METRICS, "check_certificates_warning": "400d"}
    checked = cluster.run(playbook="check_certificates", extra=soon)
    written = cluster.sh("cp1", f"cat {METRICS}/kubeops_certificates.prom", check=False)
    assert written, checked.tail()
    (tmp_path / "textfile").mkdir()
    (tmp_path / "textfile/metrics.txt").write_text(written)

    nodes = [cluster.address(name) for name in cluster.inventory_data()["all"]["children"]["control_plane"]["hosts"]]
    login = {"authorization": {"credentials": token}, "tls_config": {"insecure_skip_verify": True}}
    jobs = [
        job(name, [f"{node}:{port}" for node in nodes], scheme=scheme, **(login if scheme == "https" else {}))
        for name, (scheme, port) in TARGETS.items()
    ]
    rules = {rule["alert"]: rule for group in yaml.safe_load(RULES.read_text())["groups"] for rule in group["rules"]}
    with served(tmp_path / "textfile", LOOPBACK) as url:
        jobs.append(job("textfile", [url.removeprefix("http://")], metrics_path="/metrics.txt"))
        with prometheus(tmp_path, jobs) as query:
            for name in TARGETS:
                query(f'sum(up{{job="{name}"}}) == {len(nodes)}')
            query('sum(leader_election_master_status{name="kube-scheduler"}) == 1')
            query('sum(leader_election_master_status{name="kube-controller-manager"}) == 1')
            measured = rules["KubeopsEtcdWritesSlow"]["expr"].replace("> 200", "> 0")
            query(f"count({measured}) == {len(nodes)}")
            firing = query('ALERTS{alertname="KubeopsCertificateProblem",alertstate="firing"}')
    assert [one["host"] for one in firing] == ["cp1"]
