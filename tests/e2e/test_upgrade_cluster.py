# SPDX-License-Identifier: GPL-3.0-or-later
"""upgrade_cluster on real Kubernetes: one command through the minors of the bundle, under a client and a workload.

Environment:
  KUBEOPS_E2E_UPGRADE  where the cluster of the long tests starts (default: the oldest version of the bundle)
"""

from __future__ import annotations

import contextlib
import json
import os
import re
import subprocess
import sys
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from . import repairs
from .background import in_background
from .cluster import BUNDLE, FIVE_NODES, FULL_ONLY, Cluster, PlaybookRun, Probe
from .conftest import bundle_versions, own_lab, pod_network
from .pods_view import import_image
from .replicas import Replicas, deployment
from .test_outage import CONTROL_PLANES

NAMES = ("cp1", "cp2", "cp3", "w1", "w2")
LAB = own_lab("upgrade")
# With a single etcd version, as in the package bundle, the lab pins it.
SEVERAL_ETCDS = bool(bundle_versions()) and (BUNDLE / "manifest.json").read_text().count("/etcd:") > 1
NEEDS_KUBEADMS_ETCD = pytest.mark.skipif(not SEVERAL_ETCDS, reason="the bundle lacks the etcd versions of kubeadm")
NEEDS_THREE_VERSIONS = pytest.mark.skipif(len(bundle_versions()) < 3, reason="the bundle allows only one upgrade step")

# As operators type them: name=value makes each a string.
STRINGS = (
    "upgrade_cluster_max_fail=0 upgrade_cluster_soak=1 upgrade_cluster_hops=0 upgrade_cluster_canary=0 "
    "upgrade_cluster_max_unavailable=0 upgrade_cluster_reboot=false upgrade_cluster_runtime=true "
    "upgrade_cluster_drain=true"
)

SPREAD = """\
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app: web}}
"""
WORKLOAD = deployment("web") + SPREAD
BUDGET = """
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec: {minAvailable: 1, selector: {matchLabels: {app: web}}}
"""
# Two workloads: budgets do what they are for, and a workload without one keeps its last replica too.
WORKLOADS = f"{WORKLOAD}{BUDGET}---{WORKLOAD.replace('web', 'unguarded')}"


@FULL_ONLY
def test_nothing_to_do(old: Cluster) -> None:
    """On a cluster that has the version: a plan, and not one change."""
    run = old.run(playbook="upgrade_cluster")
    assert run.rc == 0, run.tail()
    assert run.changed_hosts == {}, run.changed_tasks
    assert "Nothing to do." in run.output


def start_version() -> str:
    return os.environ.get("KUBEOPS_E2E_UPGRADE") or bundle_versions()[0]


@pytest.fixture(scope="module")
def old(make_cluster: Callable[[str, str, str], Cluster]) -> Iterator[Cluster]:
    """A cluster at the oldest version of the bundle, with the containerd that its nodes came with.

    A workload keeps one replica at all times.
    """
    versions = bundle_versions()
    if len(versions) < 2:
        pytest.skip("the bundle has one version of Kubernetes only")
    made = make_cluster(LAB, start_version(), FIVE_NODES)
    made.extra_vars["kubeops_cni"] = pod_network()
    made.created(container_runtime_source="preinstalled")
    apply(made, WORKLOADS)
    made.kubectl("cp1", "wait --for=condition=Available deployment/web deployment/unguarded --timeout=120s")
    # All nodes share the disk of this machine, which still writes what was installed, and etcd would wait for it.
    os.sync()
    yield made


def apply(cluster: Cluster, manifest: str) -> None:
    cluster.sh("cp1", f"kubectl --kubeconfig /etc/kubernetes/admin.conf apply -f - <<'EOF'\n{manifest}\nEOF")


def cordoned(cluster: Cluster) -> list[str]:
    nodes = json.loads(cluster.kubectl("cp1", "get nodes -o json"))["items"]
    return [node["metadata"]["name"] for node in nodes if node["spec"].get("unschedulable")]


def etcd_image(cluster: Cluster) -> str:
    return cluster.kubectl("cp1", "-n kube-system get pod etcd-cp1 -o jsonpath={.spec.containers[0].image}")


def target() -> str:
    """The newest version of the bundle; empty without a bundle, where every test is skipped."""
    return "".join(bundle_versions()[-1:])


def upgrade(cluster: Cluster, *options: str, log: Path | None = None, **variables: object) -> PlaybookRun:
    extra = {"kubeops_version": target(), **variables}
    return cluster.run(*options, playbook="upgrade_cluster", extra=extra, log=log)


def refusal_text(run: PlaybookRun) -> str:
    """All that a run that was refused before its first change said, in one line."""
    assert run.rc != 0
    assert run.changed_hosts == {}, run.changed_tasks
    return " ".join(run.output.replace("\\n", " ").split())


@FULL_ONLY
def test_refused_before_the_first_change(old: Cluster) -> None:
    """Predicted before anything is cordoned, each with its rule."""
    apply(old, (WORKLOAD + BUDGET).replace("minAvailable: 1", "minAvailable: 2").replace("web", "tight"))
    old.kubectl("cp1", "run alone --image=registry.k8s.io/e2e-test-images/agnhost:2.53 -- pause")
    try:
        run = upgrade(old)
    finally:
        old.kubectl("cp1", "delete pod/alone deployment/tight pdb/tight --wait")
    said = refusal_text(run)
    for evidence in ("error gate.drain", "it requires 2 of 2 pods to be healthy", "default/alone", "has no controller"):
        assert evidence in said, run.tail()


WEBHOOK = """
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: nobody-serves-it}
webhooks:
  - name: policy.example.com
    admissionReviewVersions: [v1]
    sideEffects: None
    clientConfig: {service: {namespace: default, name: policy}}
    rules: [{apiGroups: [apps], apiVersions: [v1], operations: [UPDATE], resources: [daemonsets]}]
"""
# A field that kubeadm does not write: one that is put back to kubeadm's value stays the other manager's.
COREDNS = """-n kube-system patch deployment coredns --field-manager=by-hand -p '{"spec":{"template":{"spec":%s}}}'"""
DROP_IN = "/etc/systemd/system/kubelet.service.d/90-flag.conf"
MANAGER = "/etc/kubernetes/manifests/kube-controller-manager.yaml"
SCHEDULER = "/etc/kubernetes/manifests/kube-scheduler.yaml"
# 1.35 does not know it any more.
GATE = "--feature-gates=PodIndexLabel=true"
IN_THE_WAY = {
    "gate.components": "the static pod kube-controller-manager is missing",
    "gate.webhooks": "policy.example.com",
    "gate.customisations": "hostAliases",
    "gate.certificates": "certificate apiserver expires in",
    "gate.disk": "/var has",
    "gate.drift": "kube-scheduler.yaml differs",
    "removed.flags": "--pod-infra-container-image",
    "removed.feature_gates": "PodIndexLabel",
}


@FULL_ONLY
def test_all_blockers_are_reported_at_once(old: Cluster) -> None:
    """Each with its rule."""
    apply(old, WEBHOOK)
    old.kubectl("cp1", COREDNS % '{"hostAliases":[{"ip":"127.0.0.2","hostnames":["by.hand"]}]}')
    flag = "[Service]\\nEnvironment=KUBELET_EXTRA_ARGS=--pod-infra-container-image=x\\n"
    old.sh("w1", f"mkdir -p $(dirname {DROP_IN}); printf '{flag}' > {DROP_IN} && systemctl daemon-reload")
    old.sh("cp2", f"mv {MANAGER} /root/")
    old.sh("cp3", f"sed -i '/- kube-scheduler$/a\\    - {GATE}' {SCHEDULER}")
    try:
        run = upgrade(old, plan_upgrade_certificate_hours=1000000, plan_upgrade_disk_free_mib={"/var": 10**9})
    finally:
        old.sh("cp2", f"mv /root/{MANAGER.rpartition('/')[2]} {MANAGER}")
        old.sh("cp3", f"sed -i '/{GATE}/d' {SCHEDULER}")
        old.sh("w1", f"rm {DROP_IN}; systemctl daemon-reload")
        old.kubectl("cp1", COREDNS % '{"hostAliases":null}')
        old.kubectl("cp1", "delete validatingwebhookconfiguration nobody-serves-it")
    said = refusal_text(run)
    before_removal = target().startswith("1.34.")
    expected = {rule: seen for rule, seen in IN_THE_WAY.items() if not (before_removal and rule.startswith("removed."))}
    missing = {rule: seen for rule, seen in expected.items() if f"error {rule}" not in said or seen not in said}
    assert missing == {}, run.tail()


@FULL_ONLY
@pytest.mark.parametrize(
    ("wanted", "available"),
    [("1.33.0", []), pytest.param(target(), [target()], marks=NEEDS_THREE_VERSIONS)],
    ids=["downgrade", "skipped minor"],
)
def test_no_upgrade_path(old: Cluster, wanted: str, available: list[str]) -> None:
    run = upgrade(old, kubeops_version=wanted, plan_upgrade_available=available)
    assert "error road" in refusal_text(run), run.tail()


@FULL_ONLY
@NEEDS_THREE_VERSIONS
def test_a_node_left_out_blocks_the_upgrade_path(old: Cluster) -> None:
    """With more than one upgrade step, --limit is refused before the first change."""
    run = upgrade(old, "--limit", "!w2")
    refusal_text(run)
    assert "w2 would be left out" in run.output and "upgrade_cluster_hops=1" in run.output, run.tail()


def assert_never_away(*workloads: Replicas) -> None:
    for seen in workloads:
        assert seen.looks > 10 and seen.least >= 1, f"{seen.least} replicas of {seen.name} in {seen.looks} looks"


def preload_workers(cluster: Cluster, log: Path) -> None:
    """In the lab, workers share their disk with all etcd members, which stall while the workers unpack images."""
    for version in bundle_versions()[bundle_versions().index(cluster.version) + 1 :]:
        options = (
            f"bundle={BUNDLE} kubernetes_version={version} bin_dir={RELEASES}/v{version} kinds=binary,image "
            "control_plane=false allow_version_change=true"
        )
        line = f"ansible workers -i {cluster.inventory} -m kubeops.cluster.bundle_install -a '{options}'"
        repairs.pasted(cluster, line, log)
    os.sync()


@FULL_ONLY
def test_one_command_to_the_newest(old: Cluster, tmp_path: Path) -> None:
    """The whole upgrade path, with a 10 Hz client on the endpoint and a workload that keeps its last replica.

    If the bundle has a container runtime, nodes get that too while they are drained.
    """
    preload_workers(old, tmp_path / "preload.log")
    runtime = old.bundled_runtime()
    host, port = str(old.inventory_vars()["kubeops_endpoint"]).rsplit(":", 1)
    probe, replicas, unguarded = Probe(host, int(port), of=old, writes=True), Replicas(old), Replicas(old, "unguarded")
    before = etcd_image(old)
    with probe.running(), in_background(replicas.watch), in_background(unguarded.watch):
        report = tmp_path / "report.html"
        run = upgrade(old, "-e", STRINGS, log=tmp_path / "upgrade.log", kubeops_report=str(report), **runtime)
    print(f"{start_version()} to {target()} in {run.seconds:.0f} s; {len(probe.failures)} of {probe.requests} failed")
    print(*[line.strip() for line in run.output.splitlines() if "The API during this run:" in line], sep="\n")
    assert run.rc == 0, run.tail()
    assert probe.failures == [], probe.failures[:10]
    assert_never_away(replicas, unguarded)
    assert "The API during this run:" in run.output
    assert f"From {start_version()} to {target()}, upgrade_cluster" in report.read_text()
    assert (etcd_image(old) != before) == SEVERAL_ETCDS, "etcd is upgraded too, unless it is pinned"
    Cluster(LAB, target()).assert_healthy(NAMES)
    if runtime:
        assert old.runtimes() == {f"containerd://{runtime['kubeops_container_runtime_version']}"}
    again = upgrade(old, **runtime)
    assert again.rc == 0 and again.changed_hosts == {}, again.changed_tasks


RELEASES = "/var/lib/kubeops/releases"
MOMENTS = ("before_hop", "after_hop", "before_group", "after_group", "before_node", "drained_node", "after_node")


def hooks(directory: Path) -> dict[str, str]:
    """A file for every moment, which tells where and when it ran."""
    said = '{{ inventory_hostname }} {{ upgrade_cluster_group | default("-") }} {{ upgrade_cluster_hop.to }}'
    files = {moment: directory / f"{moment}.yml" for moment in MOMENTS}
    for moment, path in files.items():
        path.write_text(f"- name: Tell\n  ansible.builtin.debug:\n    msg: 'hook {moment} {said}'\n")
    return {moment: str(path) for moment, path in files.items()}


def boots(cluster: Cluster) -> dict[str, str]:
    return {name: cluster.sh(name, "cat /proc/sys/kernel/random/boot_id") for name in NAMES}


@FULL_ONLY
def test_every_option_of_an_upgrade_step(make_cluster: Callable[[str, str, str], Cluster], tmp_path: Path) -> None:
    """One upgrade step with hooks, reboots, a group with its own batch size, and a canary."""
    made = make_cluster(LAB, start_version(), FIVE_NODES).created()
    apply(made, WORKLOADS)
    made.kubectl("cp1", "wait --for=condition=Available deployment/web deployment/unguarded --timeout=120s")
    broken = tmp_path / "broken.yml"
    broken.write_text("- name: Misspelt\n  ansible.builtin.comand: 'true'\n")
    run = upgrade(made, upgrade_cluster_hooks={"after_hop": str(broken)})
    assert run.rc != 0 and "ansible.builtin.comand" in run.output, run.tail()
    assert run.changed_tasks == set(), "a hook that can't run is refused before the first change"

    before, replicas, unguarded = boots(made), Replicas(made), Replicas(made, "unguarded")
    with in_background(replicas.watch), in_background(unguarded.watch):
        run = upgrade(
            made,
            upgrade_cluster_hops=1,
            upgrade_cluster_hooks=hooks(tmp_path),
            upgrade_cluster_reboot=True,
            upgrade_cluster_canary=1,
            upgrade_cluster_groups=[{"name": "second", "hosts": ["w2"], "at_once": "50%"}],
            upgrade_cluster_soak=3,
            upgrade_cluster_max_unavailable=1,
        )
    print(f"a hop with reboots in {run.seconds:.0f} s")
    assert run.rc == 0, run.tail()
    hop = bundle_versions()[bundle_versions().index(start_version()) + 1]
    Cluster(LAB, hop).assert_healthy(NAMES)
    assert cordoned(made) == []
    assert_never_away(replicas, unguarded)
    kept = f"find {RELEASES} -type f"
    assert set(made.sh("cp2", kept).split()) == {f"{RELEASES}/v{version}/kubeadm" for version in (start_version(), hop)}
    assert made.sh("w1", kept, check=False).split() == []
    after = boots(made)
    assert [name for name in NAMES if after[name] == before[name]] == [], "every node is rebooted"
    said = re.findall(r"hook (\w+) (\w+) ([-\w]+) ([\d.]+)", run.output)
    assert {moment for moment, *__ in said} == set(MOMENTS)
    assert {version for *__, version in said} == {hop}
    drained = [name for moment, name, *__ in said if moment == "drained_node"]
    assert sorted(drained[:3]) == list(CONTROL_PLANES) and drained[3:] == ["w2", "w1"], "w2 has a group of its own"


@FULL_ONLY
@NEEDS_KUBEADMS_ETCD
def test_workers_in_the_last_step_and_etcd_afterwards(make_cluster: Callable[[str, str, str], Cluster]) -> None:
    made = make_cluster(LAB, start_version(), FIVE_NODES).created()
    run = upgrade(made, plan_upgrade_workers="last_hop", upgrade_cluster_etcd=False)
    assert run.rc == 0, run.tail()
    Cluster(LAB, target()).assert_healthy(NAMES)
    left_behind = etcd_image(made)
    run = upgrade(made)
    assert run.rc == 0, run.tail()
    assert etcd_image(made) != left_behind
    assert upgrade(made).changed_hosts == {}


# What a compiler does to a core, at normal priority; it ends by itself.
COMPILING = """
import hashlib, time
end, text = time.monotonic() + 1300, b"x" * 65536
while time.monotonic() < end:
    text = hashlib.sha256(text).digest() * 2048
"""


def kubeadms_etcd_tag(version: str) -> str:
    kubeadm = BUNDLE / f"kubernetes/v{version}/amd64/kubeadm"
    argv = [str(kubeadm), "config", "images", "list", "--kubernetes-version", version]
    images = subprocess.run(argv, capture_output=True, text=True, check=True).stdout.split()
    return next(image.rpartition(":")[2] for image in images if "/etcd:" in image)


@contextlib.contextmanager
def busy() -> Iterator[None]:
    """Every core of this machine, and so of every node, has something else to do."""
    load = [subprocess.Popen([sys.executable, "-c", COMPILING]) for _core in range(os.cpu_count() or 1)]
    try:
        yield
    finally:
        for process in load:
            process.kill()
            process.wait()


@FULL_ONLY
@NEEDS_KUBEADMS_ETCD
def test_on_a_busy_machine_with_an_etcd_of_its_own(make_cluster: Callable[[str, str, str], Cluster]) -> None:
    """The etcd that the next version asks for comes first, and stays until the inventory names it no more."""
    made = make_cluster(LAB, bundle_versions()[-2], "cp1:control_plane,w1:workers").created()
    tag = kubeadms_etcd_tag(target())
    import_image(made, "cp1", f"/etcd:{tag}")
    pinned = {"kubeops_kubeadm_extra": {"ClusterConfiguration": {"etcd": {"local": {"imageTag": tag}}}}}
    run = made.run(extra=pinned)
    assert run.rc == 0 and etcd_image(made).endswith(tag), run.tail()
    assert made.run(extra=pinned).changed_hosts == {}
    with busy():
        run = made.run(playbook="upgrade_cluster", extra={"kubeops_version": target(), **pinned})
    print(f"{made.version} to {target()} on a busy machine in {run.seconds:.0f} s")
    assert run.rc == 0, run.tail()
    assert etcd_image(made).endswith(tag) and cordoned(made) == []
    done = Cluster(LAB, target(), made.extra_vars)
    done.assert_healthy(("cp1", "w1"))
    run = done.run(extra=pinned)  # the sandbox image of the new version
    assert run.rc == 0, run.tail()
    assert done.run(extra=pinned).changed_hosts == {}
    run = done.run(playbook="upgrade_cluster", extra={"upgrade_cluster_unpin_etcd": True})
    assert run.rc == 0, run.tail()
    assert "imageTag" not in done.kubectl("cp1", "-n kube-system get configmap kubeadm-config -o yaml")


@FULL_ONLY
@NEEDS_KUBEADMS_ETCD
def test_with_etcd_on_a_host_of_its_own(make_cluster: Callable[[str, str, str], Cluster]) -> None:
    """The snapshot is tested with the programs that run there, whatever an interrupted installation has left."""
    made = make_cluster(LAB, bundle_versions()[-2], "e1:etcd,cp1:control_plane,w1:workers").created()
    left = "/usr/local/lib/etcd/next.partial/programs"
    made.sh("e1", f"mkdir -p {left} && cp /bin/false {left}/etcdutl")
    run = upgrade(made)
    print(f"{made.version} to {target()} with an external etcd in {run.seconds:.0f} s")
    assert run.rc == 0, run.tail()
    assert made.sh("e1", "find /var/lib/kubeops/etcd-snapshots -name '*.db'").split()
    Cluster(LAB, target(), made.extra_vars).assert_healthy(("cp1", "w1"))
    assert upgrade(made).changed_hosts == {}
