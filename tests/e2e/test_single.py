# SPDX-License-Identifier: GPL-3.0-or-later
"""One machine that is control plane and worker at once, which gets its pod network later."""

from __future__ import annotations

import json
import re
import shlex
from collections.abc import Callable
from datetime import datetime, timezone
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.ship.unit import SETTINGS
from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.schema import VARIABLES

from .cluster import FULL_ONLY, REPO, Cluster
from .conftest import own_lab
from .disaster import install_age, recipient
from .outages import AGNHOST, create

pytestmark = FULL_ONLY
NOT_DEFAULT = {"kubeops_cluster_name": "single", "kubeops_audit_policy": "default", "kubeops_dns_domain": "one.test"}
OF_ROLES = (
    "container_runtime_cni_bin_dir",
    "container_runtime_cni_conf_dir",
    "kubernetes_packages_bin_dir",
    "kubernetes_packages_cni_bin_dir",
)


@pytest.fixture(scope="module")
def made(make_cluster: Callable[[str, str, str], Cluster], version: str) -> Cluster:
    return make_cluster(own_lab("single"), version, "cp1:control_plane")


def test_first_without_a_pod_network_then_with_one(made: Cluster) -> None:
    made.extra_vars |= {"kubeops_cni": "none", "kubeops_node_taints": [], **NOT_DEFAULT}
    run = made.run()
    assert run.rc == 0, run.tail()
    assert made.nodes()["cp1"]["ready"] == "False"
    again = made.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.tail()

    made.created(kubeops_cni="bridge")
    made.assert_healthy(["cp1"])
    assert "taints" not in json.loads(made.kubectl("cp1", "get node cp1 -o json"))["spec"]
    again = made.run()
    assert (again.rc, again.changed_hosts) == (0, {}), again.tail()


@pytest.mark.parametrize("playbook", ["create_cluster", "upgrade_cluster"])
def test_a_blank_image_repository_is_refused(made: Cluster, playbook: str) -> None:
    run = made.run(playbook=playbook, extra={"kubeops_image_repository": None})
    assert (run.rc, run.changed_hosts) == (2, {}), run.tail()
    assert "variables.blank" in run.refusals


@pytest.mark.parametrize(
    ("playbook", "given", "refusal"),
    [
        ("restore_etcd", {"kubeops_cluster_name": "", "kubeops_snapshot": "newest"}, "name has no value"),
        ("remove_node", {"kubeops_cluster_name": "", "node": "cp1"}, "name has no value"),
        ("backup_etcd", {"kubeops_cluster_name": ""}, "name has no value"),
        ("backup_etcd", {"etcd_backup_directory": ""}, "snapshots has no value"),
        (
            "install_addons",
            {"kubeops_image_repository": "", "kubeops_extra_addons": ["metrics-server"]},
            "has no value",
        ),
    ],
)
def test_an_empty_string_is_refused(made: Cluster, playbook: str, given: dict[str, object], refusal: str) -> None:
    run = made.run(playbook=playbook, extra=given)
    assert (run.rc, run.changed_hosts) == (2, {}), run.tail()
    assert refusal in run.refusals


def test_other_null_strings_keep_the_settings(made: Cluster, tmp_path: Path) -> None:
    for name in NOT_DEFAULT:
        del made.extra_vars[name]
    texts = {variable.name for variable in VARIABLES if variable.type == "str" and not variable.choices}
    needed = {*made.variables(None), *made.inventory_vars(), "kubeops_image_repository", "kubeops_pod_subnet"}
    blank = dict.fromkeys([*(texts - needed), *NOT_DEFAULT, *OF_ROLES])
    (tmp_path / "blank.yml").write_text(json.dumps({"all": {"vars": blank}}))
    for mode in ("--check", "--diff"):
        run = made.run(mode, f"--inventory={tmp_path}/blank.yml", extra={"cluster_verify_depth": "full"})
        assert (run.rc, run.changed_hosts) == (0, {}), run.changed_tasks or run.tail()


def test_a_null_variable_counts_as_not_set(made: Cluster, tmp_path: Path) -> None:
    needed = {*made.variables(None), *made.inventory_vars(), "kubeops_image_repository", "kubeops_pod_subnet"}
    names = {variable.name for variable in VARIABLES if variable.type in ("str", "list") and not variable.choices}
    names |= {"kubeops_json", "kubeops_report", "kubeops_metrics", "etcd_backup_controller_directory"}
    names |= {"diagnose_cluster_archive", "check_certificates_metric_directory"}
    (tmp_path / "blank.yml").write_text(json.dumps({"all": {"vars": dict.fromkeys(names - needed)}}))
    for playbook in ("backup_etcd", "check_certificates", "diagnose_cluster", "plan_upgrade", "renew_certificates"):
        run = made.run(f"--inventory={tmp_path}/blank.yml", playbook=playbook)
        assert run.rc == 0 and not re.search(r"\bNone\b", run.output), run.tail()
    run = made.run(f"--inventory={tmp_path}/blank.yml", playbook="plan_upgrade", extra={"kubeops_version": "1.29.0"})
    assert run.rc != 0 and "error road" in " ".join(run.output.split()), run.tail()
    assert not (REPO / "None").exists()


def test_retention_with_a_null_name_leaves_other_clusters_alone(made: Cluster, tmp_path: Path) -> None:
    def back_up(name: str | None, count: int) -> list[str]:
        given = {"kubeops_cluster_name": name, "etcd_backup_retention": {"manual": {"count": count}}}
        given |= {"etcd_backup_directory": "/srv/both", "etcd_backup_controller_directory": f"{tmp_path}/copies"}
        (tmp_path / "name.yml").write_text(json.dumps({"all": {"vars": given}}))
        run = made.run(f"--inventory={tmp_path}/name.yml", playbook="backup_etcd")
        assert run.rc == 0, run.tail()
        return [file.split("-")[1] for file in made.sh("cp1", "ls /srv/both/*.db").split()]

    back_up("other", 2)
    assert back_up("other", 2) == ["other", "other"]
    assert back_up(None, 1) == ["kubernetes", "other", "other"]
    assert len(list(tmp_path.glob("copies/*.db.age"))) == 3


@pytest.fixture(scope="module")
def rotation(made: Cluster) -> dict[str, object]:
    made.extra_vars["kubeops_cluster_name"] = "single"
    return {"kubeops_confirm": "single", "rotate_ca_made_before": f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}"}


def reject_probe(cluster: Cluster, deployment: str) -> None:
    """The API probe's writes fail as soon as this Deployment is restarted."""
    rule = {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["UPDATE"], "resources": ["leases"]}
    check = {
        "expression": "object.metadata.name != 'kubeops-api-probe' || !has(params.spec.template.metadata.annotations)"
    }
    head = {"apiVersion": "admissionregistration.k8s.io/v1", "metadata": {"name": "probe"}}
    kind = {"apiVersion": "apps/v1", "kind": "Deployment"}
    policy = {"paramKind": kind, "matchConstraints": {"resourceRules": [rule]}, "validations": [check]}
    create(cluster, {**head, "kind": "ValidatingAdmissionPolicy", "spec": policy})
    reference = {"namespace": "default", "name": deployment, "parameterNotFoundAction": "Allow"}
    binding = {"policyName": "probe", "paramRef": reference, "validationActions": ["Deny"]}
    create(cluster, {**head, "kind": "ValidatingAdmissionPolicyBinding", "spec": binding})


def test_no_workload_restarts_after_the_error_budget_is_spent(made: Cluster, rotation: dict[str, object]) -> None:
    for name in ("first", "last"):
        made.kubectl("cp1", f"create deployment {name} --image={AGNHOST} -- /agnhost pause")
    made.kubectl("cp1", """patch deployment first -p '{"spec": {"minReadySeconds": 20}}'""")
    run = made.run(playbook="rotate_ca", extra={**rotation, "rotate_ca_until": "trusted"})
    assert run.rc == 0, run.tail()

    given = {**rotation, "rotate_ca_until": "published", "rotate_ca_error_budget": 10, "rotate_ca_restart_at_once": 1}
    reject_probe(made, "first")
    run = made.run(playbook="rotate_ca", extra=given)
    made.kubectl("cp1", "delete validatingadmissionpolicybinding,validatingadmissionpolicy probe")
    assert "failed; the limit is 10" in run.refusals, run.tail()
    assert "trusts-ca" not in made.kubectl("cp1", "get deployment last -o json")

    run = made.run(playbook="rotate_ca", extra=given)
    assert run.rc == 0, run.tail()
    assert "trusts-ca" in made.kubectl("cp1", "get deployment last -o json")
    made.kubectl("cp1", "delete deployment first last")


def is_rotating(cluster: Cluster) -> bool:
    """What keeps a control plane node from joining."""
    run = cluster.run("--check", "-v")
    (found,) = set(re.findall(r"rotating_ca\W+(true|false)", run.output))
    return bool(found == "true")


def test_an_unfinished_ca_rotation_is_not_undone(made: Cluster, rotation: dict[str, object]) -> None:
    run = made.run(playbook="rotate_ca", extra={**rotation, "rotate_ca_until": "published"})
    assert run.rc == 0, run.tail()
    assert is_rotating(made)
    for manual in ("refuse", "keep", "drop"):
        run = made.run(extra={"kubeops_manual_settings": manual})
        assert "a CA rotation is unfinished" in run.refusals and run.changed_hosts == {}, run.tail()

    run = made.run(playbook="rotate_ca", extra=rotation)
    assert run.rc == 0, run.tail()
    run = made.run()
    assert (run.rc, run.changed_hosts) == (0, {}), run.tail()
    run = made.run(playbook="plan_upgrade")
    assert run.rc == 0 and "was changed by" not in run.output, run.tail()


@pytest.mark.parametrize("directory", ["pki", "pki/own"])
def test_a_users_signing_certificate_is_no_rotation(made: Cluster, directory: str) -> None:
    path = f"/etc/kubernetes/{directory}/ca-signing.crt"
    made.sh("cp1", f"install -D /etc/kubernetes/pki/ca.crt {path}")
    made.created(kubeops_controller_manager_extra_args={"cluster-signing-cert-file": path})
    assert path in made.sh("cp1", "cat /etc/kubernetes/manifests/kube-controller-manager.yaml")
    assert not is_rotating(made)
    made.created(kubeops_controller_manager_extra_args={})
    made.sh("cp1", f"rm {path}")


def test_backup_restore_and_reset_delete_only_their_own_files(made: Cluster, tmp_path: Path) -> None:
    def back_up() -> str:
        given = {"etcd_backup_directory": "/srv/shared", "etcd_backup_retention": {"manual": {"count": 1}}}
        run = made.run(
            playbook="backup_etcd", extra={**given, "etcd_backup_controller_directory": f"{tmp_path}/copies"}
        )
        assert run.rc == 0, run.tail()
        newest = made.sh("cp1", "ls /srv/shared/*.db").split()[-1]
        uid = made.kubectl("cp1", "get namespace kube-system -o jsonpath={.metadata.uid}")
        assert json.loads(made.sh("cp1", f"cat {newest}.json"))["kubernetes_uid"] == uid.strip()
        return newest

    made.extra_vars["kubeops_cluster_name"] = "single"
    others = ["/restored-mail", "/srv/shared/wal.partial", "/var/lib/etcd/notes"]
    made.sh("cp1", f"mkdir -p /srv/shared /var/lib/etcd/restored/member && touch {' '.join(others)}")
    restore = {"kubeops_confirm": "single", "kubeops_snapshot": f"{tmp_path}/copies/{Path(back_up()).name}"}
    run = made.run(playbook="restore_etcd", extra=restore)
    fix = re.search(r"move it \((.+?)\)", run.refusals)
    assert fix, run.tail()
    made.assert_healthy(["cp1"])
    made.sh("cp1", fix[1])
    run = made.run(playbook="restore_etcd", extra=restore)
    assert run.rc == 0, run.tail()
    of_first = back_up()

    given = {"kubeops_confirm": "single", "reset_cluster_snapshot_directory": str(tmp_path), "etcd_data_dir": ""}
    run = made.run(playbook="reset_cluster", extra=given)
    assert run.rc == 0, run.tail()
    assert made.sh("cp1", "ls -d /restored* /srv/shared/*.partial /var/lib/etcd/*").split() == others
    assert made.sh("cp1", "ls /var/lib/etcd-restored-manually").split() == ["member"]
    assert f"so they stay: {others[-1]}." in " ".join(run.output.split())

    # As when the second cluster has run for longer: a higher revision no longer protects the first one's snapshot.
    made.sh("cp1", f"""mv {others[-1]} /srv && sed -i 's/"revision": [0-9]*/"revision": 1/' {of_first}.json""")
    made.created()
    back_up()
    of_second = back_up()
    assert made.sh("cp1", "ls /srv/shared/*.db").split() == [of_first, of_second]

    run = made.run(playbook="reset_cluster", extra={**given, "etcd_backup_directory": "/proc/unwritable"})
    assert "The final backup could not be saved" in run.refusals, run.tail()
    made.assert_healthy(["cp1"])
    run = made.run(playbook="reset_cluster", extra=given)
    assert run.rc == 0, run.tail()


def test_enabling_encryption_does_not_block_upgrades(made: Cluster) -> None:
    made.created(kubeops_encryption_at_rest=False).extra_vars["kubeops_encryption_at_rest"] = True
    for playbook in ("encrypt_secrets", "plan_upgrade"):
        run = made.run(playbook=playbook)
        assert run.rc == 0, run.tail()
    assert re.search(r"^ok +gate.drift", run.output, re.MULTILINE)


def test_the_backup_after_a_change_leaves_the_timer_alone(made: Cluster, tmp_path: Path) -> None:
    """That backup prunes nothing, and the timer must not get this retention."""
    made.created(kubeops_encryption_at_rest=False).extra_vars["kubeops_encryption_at_rest"] = True
    install_age(made)
    shared = {
        "etcd_backup_recipients": [recipient(made)],
        "etcd_backup_encryption": "age",
        "etcd_backup_timer": "present",
        "etcd_backup_controller_directory": str(tmp_path),
    }
    run = made.run(playbook="backup_etcd", extra=shared)
    assert run.rc == 0, run.tail()
    settings, before = made.sh("cp1", f"cat {SETTINGS}"), {*tmp_path.glob("*.json")}
    now = f"{datetime.now(timezone.utc):%Y-%m-%dT%H:%M:%SZ}"
    run = made.run(playbook="encrypt_secrets", extra={**shared, "encrypt_secrets_key_created_before": now})
    assert run.rc == 0 and {*tmp_path.glob("*.json")} > before, run.tail()
    assert made.sh("cp1", f"cat {SETTINGS}") == settings


def test_a_repair_does_not_drop_what_only_the_cluster_knows(made: Cluster) -> None:
    known = {**NOT_DEFAULT, "kubeops_encryption_at_rest": True}
    made.created(kubeops_encryption_at_rest=False).extra_vars.update(known)
    assert made.run(playbook="encrypt_secrets").rc == 0
    get = "-n kube-system get configmap kubeadm-config -o jsonpath={.data.ClusterConfiguration}"
    stored = made.kubectl("cp1", get)
    patch = json.dumps({"data": {"ClusterConfiguration": stored.replace("dnsDomain: ", 'dnsDomain: "')}})
    made.kubectl("cp1", f"-n kube-system patch configmap kubeadm-config -p {shlex.quote(patch)}")
    wrong = {
        "kubeops_dns_domain": "another.one.test",
        "kubeops_encryption_at_rest": False,
        "kubeops_pod_subnet": "10.245.0.0/16",
    }
    refused = {name: made.run(playbook="repair_cluster", extra={name: value}) for name, value in wrong.items()}
    repaired = made.run(playbook="repair_cluster")
    for name, run in refused.items():
        assert run.rc and f"repair.lost_settings (variable {name})" in run.output, run.tail()
    assert repaired.rc == 0, repaired.tail()
    assert all(value in made.kubectl("cp1", get) for value in ("one.test", "encryption-provider-config"))
