# SPDX-License-Identifier: GPL-3.0-or-later
"""External etcd: created, upgraded without losing quorum, a member replaced, and lost data restored."""

from __future__ import annotations

import json
from collections.abc import Callable
from itertools import pairwise
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._version.releases import oldest_external_etcd
from ansible_collections.kubeops.cluster.plugins.module_utils._version.version import KubeVersion, numbers

from .cluster import BUNDLE, FULL_ONLY, Cluster, Probe
from .conftest import bundle_versions, own_lab
from .etcd_gateway import EXTERNAL, ask, assert_same_content, diverge

pytestmark = FULL_ONLY

MEMBERS = ("e1", "e2", "e3")
DATA = "/var/lib/etcd/*"
NODES = "e1:etcd,e2:etcd,e3:etcd,cp1:control_plane,cp2:control_plane,w1:workers"


@pytest.fixture(scope="module")
def external(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    """With the oldest etcd of the bundle, so that there is one to come."""
    cluster = make_cluster(own_lab("etcd"), accepting(bundled_etcd(bundle_versions()[0]), version), NODES)
    cluster.extra_vars["etcd_kubernetes_version"] = bundle_versions()[0]
    foreseen = cluster.run("--check", "--diff")
    assert foreseen.rc == 0 and set(MEMBERS) <= set(foreseen.changed_hosts), foreseen.tail()
    return cluster.created()


def bundled_etcd(kubernetes: str) -> str:
    """Version of the etcd that the bundle has for a Kubernetes."""
    files = json.loads((BUNDLE / "manifest.json").read_text())["files"]
    (found,) = {
        file["version"].lstrip("v")
        for file in files
        if (file["kind"], file["name"]) == ("tool", "etcd")
        and f"v{kubernetes}" in (file["kubernetes"] or f"v{kubernetes}")
    }
    return str(found)


def accepting(etcd: str, version: str) -> str:
    """The bundle's newest Kubernetes, up to this version, whose kubeadm accepts that external etcd."""
    candidates = [one for one in bundle_versions() if numbers(one) <= numbers(version)]
    fitting = [one for one in candidates if numbers(etcd) >= oldest_external_etcd(KubeVersion.parse(one))]
    if not fitting:
        pytest.skip(f"no kubeadm of the bundle up to {version} accepts etcd {etcd} as an external etcd")
    return fitting[-1]


def running_versions(cluster: Cluster) -> list[str]:
    """What every member says of itself, in their order."""
    return [str(ask(cluster, host, EXTERNAL, "/v3/maintenance/status")["version"]) for host in MEMBERS]


def times_away(cluster: Cluster) -> list[tuple[int, int]]:
    """From when to when each member was away for its last restart, the earliest first: nodes share one clock."""
    names = ("ActiveExitTimestampMonotonic", "ActiveEnterTimestampMonotonic")
    command = f"systemctl show etcd --property {','.join(names)}"
    shown = [dict(line.split("=", 1) for line in cluster.sh(host, command).split()) for host in MEMBERS]
    return sorted((int(each[names[0]]), int(each[names[1]])) for each in shown)


def voters(cluster: Cluster, host: str) -> dict[str, str]:
    """Name -> id of the voting members, as a quorum has them."""
    members = ask(cluster, host, EXTERNAL, "/v3/cluster/member/list", '{"linearizable": true}')["members"]
    assert isinstance(members, list)
    return {entry["name"]: entry["ID"] for entry in members if not entry.get("isLearner")}


def test_the_api_runs_on_it_and_a_second_run_is_quiet(external: Cluster) -> None:
    assert sorted(voters(external, "e2")) == list(MEMBERS)
    assert external.sh("cp1", "ls /etc/kubernetes/manifests").split() == [
        "kube-apiserver.yaml", "kube-controller-manager.yaml", "kube-scheduler.yaml",
    ]  # fmt: skip
    external.assert_healthy(["cp1", "cp2", "w1"])
    again = external.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_an_upgrade_that_is_half_done_is_taken_back(external: Cluster, version: str) -> None:
    older, newer = bundled_etcd(bundle_versions()[0]), bundled_etcd(version)
    if older == newer:
        pytest.skip(f"the bundle has no older etcd than {newer}")
    run = external.run("--limit", "e1", extra={"etcd_kubernetes_version": version})
    assert run.rc == 0, run.tail()
    assert running_versions(external) == [newer, older, older]
    back = external.run("--limit", "etcd")
    assert (back.rc, set(back.changed_hosts)) == (0, {"e1"}), back.tail()
    assert running_versions(external) == [older] * 3
    assert_same_content(external, MEMBERS, EXTERNAL)


def test_an_upgrade_under_writes_takes_one_member_at_a_time(external: Cluster, version: str) -> None:
    older, newer = bundled_etcd(bundle_versions()[0]), bundled_etcd(version)
    if older == newer:
        pytest.skip(f"the bundle has no older etcd than {newer}")
    assert running_versions(external) == [older] * 3
    before = voters(external, "e1")
    external.extra_vars["etcd_kubernetes_version"] = version
    host, port = str(external.inventory_vars()["kubeops_endpoint"]).rsplit(":", 1)
    probe = Probe(host, int(port), of=external, writes=True)
    with probe.running():
        run = external.run("--limit", "etcd")
    print(
        f"etcd {older} to {newer} in {run.seconds:.1f} s; {len(probe.failures)} of {probe.requests} requests failed, "
        f"{probe.failed_in_a_row} in a row at most, longest outage {probe.longest_outage:.2f} s"
    )
    assert run.rc == 0, run.tail()
    assert set(run.changed_hosts) == set(MEMBERS), run.changed_tasks
    assert probe.failed_in_a_row < 2, probe.failures
    assert running_versions(external) == [newer] * 3
    assert voters(external, "e1") == before
    away = times_away(external)
    assert all(one[1] <= other[0] for one, other in pairwise(away)), away
    assert_same_content(external, MEMBERS, EXTERNAL)
    external.assert_healthy(["cp1", "cp2", "w1"])
    again = external.run("--limit", "etcd")
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_recovery_reissues_what_members_and_api_server_use(external: Cluster) -> None:
    """The etcd certificates are missing, which acts like expiry. No API server starts without its own."""
    client = "/etc/kubernetes/kubeops/external-etcd/client.crt"
    external.sh("e1", "rm /etc/etcd/pki/server.crt")
    external.sh("cp1", f"rm {client}")
    external.stop_container("cp1", "kube-apiserver", grace=5)
    run = external.run(playbook="recover_certificates")
    assert run.rc == 0, run.tail()
    assert {"e1", "cp1"} <= set(run.changed_hosts), run.changed_tasks
    external.assert_healthy(["cp1", "cp2", "w1"])
    assert sorted(voters(external, "e1")) == list(MEMBERS)
    again = external.run(playbook="recover_certificates")
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_the_host_of_the_ca_is_lost_and_no_second_ca_is_made(external: Cluster) -> None:
    pki = "/etc/etcd/pki"
    external.sh("e1", f"mv {pki} /root/pki")
    refused = external.run("--limit", "etcd")
    assert refused.rc != 0 and "the CA certificate or key is missing" in refused.output, refused.tail()
    external.sh("e1", f"test ! -e {pki}/ca.crt && mkdir -p {pki} && cp -p /root/pki/ca.* {pki}/")
    run = external.run("--limit", "etcd")
    assert run.rc == 0, run.tail()
    assert set(run.changed_hosts) == {"e1"}, run.changed_tasks
    assert sorted(voters(external, "e1")) == list(MEMBERS)


def test_renewal_includes_the_members(external: Cluster) -> None:
    external.sh("e2", "rm /etc/etcd/pki/server.crt")
    run = external.run(playbook="renew_certificates")
    assert (run.rc, set(run.changed_hosts)) == (0, {"e2"}), run.tail()
    assert sorted(voters(external, "e2")) == list(MEMBERS)
    again = external.run(playbook="renew_certificates")
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_the_timers_renew_the_certificates_of_members_and_api_servers(external: Cluster) -> None:
    """With a validity of five years, those of one year are due."""
    certificates = {"cp1": "/etc/kubernetes/kubeops/external-etcd/client.crt", "e2": "/etc/etcd/pki/server.crt"}
    settings = "/etc/kubeops/renew-certificates.json"
    for host in (*certificates, *MEMBERS, *certificates):
        external.sh(host, "systemctl is-active kubeops-renew-certificates.timer")
        external.sh(host, f"sed '/etcd_valid_for/s/[0-9]*s\"/1825d\"/' {settings} >/run/renewal.json")
        external.sh(host, "/usr/local/lib/kubeops/renew-certificates /run/renewal.json")
    for host, path in certificates.items():
        external.sh(host, f"openssl x509 -noout -checkend {1000 * 86400} -in {path}")
    external.assert_healthy(["cp1", "cp2", "w1"])


def test_changed_settings_are_a_rolling_restart_that_keeps_every_id(external: Cluster) -> None:
    before = voters(external, "e1")
    external.extra_vars["etcd_settings"] = {"ETCD_SNAPSHOT_COUNT": "20000"}
    run = external.run("--limit", "etcd")
    assert run.rc == 0, run.tail()
    assert set(run.changed_hosts) == set(MEMBERS), run.changed_tasks
    assert voters(external, "e1") == before
    external.assert_healthy(["cp1", "cp2", "w1"])


def test_a_setting_that_etcd_does_not_start_with_reaches_one_member_and_is_put_back(external: Cluster) -> None:
    def settings() -> list[str]:
        return [external.sh(host, "cat /etc/etcd/etcd.env") for host in MEMBERS]

    before, given = settings(), external.extra_vars["etcd_settings"]
    assert isinstance(given, dict)
    # Too near to the election timeout, which etcd finds only when it starts.
    run = external.run("--limit", "etcd", extra={"etcd_settings": {**given, "ETCD_HEARTBEAT_INTERVAL": "900"}})
    assert run.rc != 0 and "its previous files were restored, and it is running again" in run.refusals, run.tail()
    assert settings() == before
    assert len(times_away(external)) == len(voters(external, "e3")) == 3
    # Known before anything changes.
    run = external.run("--limit", "etcd", extra={"etcd_settings": {**given, "ETCD_HEARTBEAT": "100"}})
    assert run.rc != 0 and "write ETCD_HEARTBEAT_INTERVAL" in run.refusals, run.tail()
    external.assert_healthy(["cp1", "cp2", "w1"])
    again = external.run("--limit", "etcd")
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


@pytest.mark.parametrize("playbook", ["create_cluster", "renew_certificates", "recover_certificates"])
def test_members_do_not_move_with_their_data(external: Cluster, playbook: str) -> None:
    refused = external.run(playbook=playbook, extra={"etcd_peer_port": 12380})
    assert "Refused by rule etcd_address_changed" in refused.refusals, refused.tail()
    assert refused.changed_hosts == {}, refused.changed_tasks


def install_anew(external: Cluster, host: str, *lost: str) -> None:
    """The system's disk is another one, without etcd, its CA and the mark that it has run; and what else is lost."""
    external.sh(host, "systemctl kill --signal=KILL etcd; systemctl stop etcd")
    gone = " ".join(["/etc/etcd", "/etc/systemd/system/etcd.service", "/usr/local/lib/etcd", *lost])
    external.sh(host, f"rm -rf {gone} && systemctl daemon-reload")


def test_a_member_without_its_disk_stays_down_until_it_is_replaced(external: Cluster) -> None:
    before = voters(external, "e1")
    external.kubectl("cp1", "create configmap before-the-loss --from-literal=a=b")
    # Under its old id, without its votes, it would make the others wait for what it has forgotten.
    external.sh("e3", "systemctl stop etcd && rm -rf /var/lib/etcd/member")
    assert "failed" in external.sh("e3", "systemctl start etcd 2>&1 || echo failed")

    refused = external.run("--limit", "etcd")
    assert refused.rc != 0, refused.tail()
    assert "etcd_lost_data" in refused.output, refused.tail()

    unconfirmed = external.run(playbook="rescue_etcd", extra={"member": "e3"})
    assert unconfirmed.rc != 0, unconfirmed.tail()
    assert voters(external, "e1") == before

    name = external.extra_vars.get("kubeops_cluster_name", "kubernetes")
    run = external.run(playbook="rescue_etcd", extra={"member": "e3", "kubeops_confirm": name})
    assert run.rc == 0, run.tail()
    print(f"the member was replaced in {run.seconds:.1f} s")
    after = voters(external, "e1")
    assert sorted(after) == list(MEMBERS)
    assert after["e3"] != before["e3"]
    assert "before-the-loss" in external.kubectl("cp1", "get configmaps -o name")
    assert_same_content(external, MEMBERS, EXTERNAL)

    install_anew(external, "e3", DATA)
    # As a rescue leaves it that was killed, or found its quorum again.
    manifest, aside = "/etc/kubernetes/manifests/kube-apiserver.yaml", "/etc/kubernetes/kubeops/stopped"
    external.sh("cp1", f"mkdir -p {aside} && mv {manifest} {aside}/")
    run = external.run(playbook="rescue_etcd", extra={"kubeops_confirm": name})
    assert (run.rc, set(run.changed_hosts)) == (0, {"cp1"}), run.tail()
    print(f"a rescue was completed without e3 in {run.seconds:.1f} s")
    asked = {"member": "e3", "kubeops_confirm": name}
    foreseen = external.run("--check", "--diff", playbook="rescue_etcd", extra=asked)
    assert (foreseen.rc, set(foreseen.changed_hosts)) == (0, {"e3"}), foreseen.tail()
    run = external.run(playbook="rescue_etcd", extra=asked)
    assert run.rc == 0, run.tail()
    print(f"the member of a host that was installed anew was replaced in {run.seconds:.1f} s")
    assert_same_content(external, MEMBERS, EXTERNAL)
    again = external.run("--limit", "etcd")
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_a_member_that_diverged_is_replaced_where_one_may_be(external: Cluster) -> None:
    before = voters(external, "e1")
    diverge(external, MEMBERS, "e3", EXTERNAL)
    run = external.run("--limit", "etcd", extra={"etcd_replace": True})
    assert (run.rc, set(run.changed_hosts)) == (0, {"e3"}), run.tail()
    after = voters(external, "e1")
    assert {name for name in MEMBERS if after[name] != before[name]} == {"e3"}
    assert_same_content(external, MEMBERS, EXTERNAL)


def test_no_empty_cluster_begins_where_all_disks_are_away(external: Cluster) -> None:
    external.kubectl("cp1", "create configmap on-the-disks")
    for host in MEMBERS:
        external.sh(host, "systemctl stop etcd && mv /var/lib/etcd/member /root/")
    for options in ((), ("--limit", "etcd")):
        refused = external.run(*options)
        assert refused.rc != 0, refused.tail()
        assert "Refused by rule etcd_data_gone" in refused.refusals, refused.tail()
        assert refused.changed_hosts == {}, refused.changed_tasks
    for host in MEMBERS:
        external.sh(host, "test ! -e /var/lib/etcd/member && mv /root/member /var/lib/etcd/")
        external.sh(host, "systemctl start --no-block etcd")
    external.sh("e1", "systemctl start etcd")
    run = external.run("--limit", "etcd")
    assert run.rc == 0, run.tail()
    ready = "kubectl --kubeconfig /etc/kubernetes/admin.conf get --raw /readyz"
    external.sh("cp1", f"timeout 300 bash -c 'until {ready}; do sleep 2; done'")
    external.kubectl("cp1", "wait --for=condition=Ready nodes --all --timeout=120s")
    external.kubectl("cp1", "get configmap on-the-disks")


def assert_refused(external: Cluster, asked: dict[str, object], seen: str, **more: object) -> None:
    """A restore that ends with this, and everything still runs."""
    refused = external.run(playbook="restore_etcd", extra={**asked, **more})
    assert refused.rc != 0 and seen in " ".join(refused.output.split()), refused.tail()
    external.kubectl("cp1", "get configmap after-the-snapshot")


def test_the_whole_cluster_back_to_a_snapshot(external: Cluster, tmp_path: Path) -> None:
    external.kubectl("cp1", "create configmap in-the-snapshot")
    run = external.run(playbook="backup_etcd", extra={"etcd_backup_controller_directory": str(tmp_path)})
    assert run.rc == 0, run.tail()
    external.kubectl("cp1", "create configmap after-the-snapshot")
    name = external.extra_vars.get("kubeops_cluster_name", "kubernetes")
    asked = {"kubeops_confirm": name, "etcd_restore_snapshot": str(next(tmp_path.glob("*.db.age")))}
    # What would keep a member down is known before anything stops: no program, no key, no such file.
    assert_refused(external, asked, "etcdutl is not installed on this node", etcd_restore_bin_dir="/nowhere")
    assert_refused(external, asked, "The snapshot was not found", etcd_restore_snapshot="etcd.db")
    peer_key = "/etc/etcd/pki/peer.key"
    external.sh("e2", f"mv {peer_key} {peer_key}.away")
    assert_refused(external, asked, "/etc/etcd/pki/peer.crt: ")
    external.sh("e2", f"mv {peer_key}.away {peer_key}")
    run = external.run(playbook="restore_etcd", extra=asked)
    assert run.rc == 0, run.tail()
    there = external.kubectl("cp1", "get configmaps -o name")
    assert "in-the-snapshot" in there and "after-the-snapshot" not in there
    assert_same_content(external, MEMBERS, EXTERNAL)
    external.assert_healthy(["cp1", "cp2", "w1"])


def test_all_etcd_hosts_were_reinstalled(external: Cluster, tmp_path: Path) -> None:
    external.kubectl("cp1", "create configmap before-the-fire")
    run = external.run(playbook="backup_etcd", extra={"etcd_backup_controller_directory": str(tmp_path)})
    assert run.rc == 0, run.tail()
    for host in MEMBERS:
        install_anew(external, host, DATA)
    refused = external.run()
    assert "Refused by rule etcd_data_gone" in refused.refusals, refused.tail()
    name = external.extra_vars.get("kubeops_cluster_name", "kubernetes")
    asked = {"kubeops_confirm": name, "etcd_restore_snapshot": str(next(tmp_path.glob("*.db.age")))}
    foreseen = external.run("--check", "--diff", playbook="restore_etcd", extra=asked)
    assert foreseen.rc == 0 and set(MEMBERS) <= set(foreseen.changed_hosts), foreseen.tail()
    # API servers that trust the lost CA alone would never be ready again.
    assert external.run_killed_in("Issue the client certificate for etcd", 0, "restore_etcd", asked) is None
    run = external.run(playbook="restore_etcd", extra=asked)
    assert run.rc == 0, run.tail()
    print(f"restored on new hosts in {run.seconds:.1f} s")
    assert "before-the-fire" in external.kubectl("cp1", "get configmaps -o name")
    assert_same_content(external, MEMBERS, EXTERNAL)
    external.assert_healthy(["cp1", "cp2", "w1"])
    again = external.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks


def test_a_member_that_a_rescue_has_stopped_is_started_where_there_is_a_quorum(external: Cluster) -> None:
    rescue = {"kubeops_confirm": external.extra_vars.get("kubeops_cluster_name", "kubernetes")}
    before = voters(external, "e1")
    external.sh("e3", "systemctl stop etcd")
    run = external.run(playbook="rescue_etcd", extra=rescue)
    assert (run.rc, set(run.changed_hosts)) == (0, {"e3"}), run.tail()
    assert voters(external, "e3") == before
    refused = external.run(playbook="rescue_etcd", extra=rescue)
    assert refused.rc != 0 and "etcd has a quorum" in refused.output, refused.tail()


def test_the_only_disk_left_belongs_to_a_reinstalled_host(external: Cluster, tmp_path: Path) -> None:
    external.kubectl("cp1", "create configmap before-the-disaster")
    external.sh("e1", "systemctl kill --signal=KILL etcd; systemctl stop etcd; rm -rf /var/lib/etcd/member")
    install_anew(external, "e2")
    install_anew(external, "e3", DATA)
    name = external.extra_vars.get("kubeops_cluster_name", "kubernetes")
    rescue = {"kubeops_confirm": name, "etcd_rescue_directory": str(tmp_path)}
    foreseen = external.run("--check", "--diff", playbook="rescue_etcd", extra=rescue)
    assert foreseen.rc == 0, foreseen.tail()
    assert not list(tmp_path.iterdir())
    run = external.run(playbook="rescue_etcd", extra=rescue)
    assert run.rc == 0, run.tail()
    print(f"rescued in {run.seconds:.1f} s")
    assert "before-the-disaster" in external.kubectl("cp1", "get configmaps -o name")
    assert_same_content(external, MEMBERS, EXTERNAL)
    external.assert_healthy(["cp1", "cp2", "w1"])
    again = external.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.changed_tasks
