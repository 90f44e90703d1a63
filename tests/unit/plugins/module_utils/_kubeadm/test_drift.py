# SPDX-License-Identifier: GPL-3.0-or-later
"""Live against wanted: only differences become steps, in a safe order."""

from __future__ import annotations

from pathlib import Path

import pytest
import yaml
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import initial_flags
from ansible_collections.kubeops.cluster.plugins.module_utils._kube import static_pod
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import drift
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.drift import Live
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.generate import Generated

FIXTURES = Path(__file__).parents[3] / "fixtures" / "kubeadm" / "1.36.3"
BORN = (FIXTURES / "etcd_of_a_joined_member.yaml").read_text(encoding="utf-8")
ADDRESS = "192.0.2.12"
GENERATED = (FIXTURES / "etcd.yaml").read_text(encoding="utf-8").replace("192.0.2.11", ADDRESS).replace("cp1", "cp2")


def test_how_an_etcd_member_was_born_is_no_difference() -> None:
    assert "--initial-cluster-state=existing" in BORN
    assert "--initial-cluster-state" not in GENERATED
    assert initial_flags.kept(GENERATED, BORN) == BORN


def test_a_patch_makes_kubeadm_keep_the_initial_flags() -> None:
    command = yaml.safe_load(BORN)["spec"]["containers"][0]["command"]
    patch = yaml.safe_load(drift.initial_flags_patch(GENERATED, BORN))
    assert patch == {"spec": {"containers": [{"name": "etcd", "command": command}]}}
    assert drift.initial_flags_patch(BORN, BORN) == drift.initial_flags_patch(GENERATED, "") == ""


def test_a_changed_flag_of_etcd_is_a_difference_and_keeps_the_initial_flags() -> None:
    wanted = Generated(manifests={"etcd": GENERATED.replace("--snapshot-count=10000", "--snapshot-count=5000")})
    planned = drift.plan(wanted, Live(manifests={"etcd": BORN}))
    assert [step.target for step in planned.steps] == ["/etc/kubernetes/manifests/etcd.yaml"]
    assert "--initial-cluster-state=existing" in planned.steps[0].data["text"]


def test_the_diff_has_the_name_of_each_file() -> None:
    wanted = Generated({"kube-scheduler": "a\n"}, {"config.yaml": "new\n"})
    diff = drift.plan(wanted, Live({"kube-scheduler": "a\n"}, {"config.yaml": "old\n"})).as_result()["diff"]
    name = "/var/lib/kubelet/config.yaml"
    assert diff == [{"before_header": name, "after_header": name, "before": "old\n", "after": "new\n"}]


def test_a_member_beside_others_that_is_restarted_anyhow_starts_no_more_without_its_data() -> None:
    """With all members named, it would come back without its votes."""
    newer = GENERATED.replace("etcd:", "etcd:newer-")
    now = static_pod.parse(initial_flags.kept(newer, BORN))
    assert len(static_pod.parse(BORN).argument("initial-cluster").split(",")) > 1
    assert now.argument("initial-cluster") == f"cp2=https://{ADDRESS}:2380"
    assert now.argument("initial-cluster-state") == "existing"


def test_a_member_that_is_alone_stays_as_kubeadm_makes_it() -> None:
    assert initial_flags.kept(GENERATED, GENERATED) == GENERATED
    assert initial_flags.kept(GENERATED, "") == GENERATED


def test_nothing_differs() -> None:
    wanted = Generated(
        {"kube-scheduler": "a\n"}, {"config.yaml": "k"}, {"kubeadm-config": {"ClusterConfiguration": "c"}}
    )
    live = Live({"kube-scheduler": "a\n"}, {"config.yaml": "k\n"}, {"kubeadm-config": {"ClusterConfiguration": "c\n"}})
    assert not drift.plan(wanted, live).changed


RESOLVER = "resolvConf: /run/systemd/resolve/resolv.conf\n"


@pytest.mark.parametrize(
    ("wanted", "live", "differs"),
    [
        pytest.param("maxPods: 9\n", f"maxPods: 9\n{RESOLVER}", False, id="uploaded by kubeadm init"),
        pytest.param(f"maxPods: 9\n{RESOLVER}", f"maxPods: 9\n{RESOLVER}", False, id="set, and there"),
        pytest.param(f"maxPods: 9\n{RESOLVER}", "maxPods: 9\n", True, id="set, and not there"),
        pytest.param("maxPods: 8\n", f"maxPods: 9\n{RESOLVER}", True, id="another setting"),
        pytest.param("maxPods: 9\n", "maxPods: 9\nresolvConf: /etc/mine\n", True, id="a setting taken back"),
    ],
)
def test_resolver_that_kubeadm_init_found_is_no_difference(wanted: str, live: str, differs: bool) -> None:
    maps = [{"kubelet-config": {"kubelet": text}} for text in (wanted, live)]
    assert drift.plan(Generated(config_maps=maps[0]), Live(config_maps=maps[1])).changed is differs


def test_order_is_certificate_components_kubelet_cluster() -> None:
    wanted = Generated(
        {"kube-scheduler": "s", "kube-apiserver": "a", "etcd": "e"},
        {"config.yaml": "k"},
        {"kubeadm-config": {"ClusterConfiguration": "c"}},
    )
    planned = drift.plan(wanted, Live(served_names=frozenset({"a.example"})), ["b.example", "a.example"])
    assert [step.action for step in planned.steps] == ["certificate", *["manifest"] * 3, "kubelet", "config_map"]
    assert [step.data["name"] for step in planned.steps if step.action == "manifest"] == [
        "etcd",
        "kube-apiserver",
        "kube-scheduler",
    ]
    assert planned.steps[0].data["names"] == ["b.example"]


@pytest.mark.parametrize(
    ("generated", "live", "wanted"),
    [
        pytest.param("--node-ip=192.0.2.21", "--node-ip=192.0.2.21", None, id="equal"),
        pytest.param("--b=1 --a=2", "--a=2 --b=1", None, id="another order is no difference"),
        pytest.param("--node-ip=192.0.2.22", "--node-ip=192.0.2.21", "--node-ip=192.0.2.22", id="another address"),
        pytest.param("--v=4 --node-ip=x", "--node-ip=x", "--v=4 --node-ip=x", id="a flag more"),
        pytest.param("--node-ip=x", "--node-ip=x --v=4", "--node-ip=x", id="a flag less"),
        pytest.param(
            "--pod-infra-container-image=registry.k8s.io/pause:3.10.1 --node-ip=x",
            "--pod-infra-container-image=mirror/pause:3.10.1 --node-ip=x --register-with-taints=a:NoSchedule",
            None,
            id="what the join knew stays",
        ),
        pytest.param(
            "--node-ip=y", "--register-with-taints=a:NoSchedule --node-ip=x",
            "--register-with-taints=a:NoSchedule --node-ip=y", id="and is kept beside what changes",
        ),
        pytest.param("--node-ip=x", "", "--node-ip=x", id="the file is gone"),
    ],
)  # fmt: skip
def test_flags_of_a_worker(generated: str, live: str, wanted: str | None) -> None:
    before = f'KUBELET_KUBEADM_ARGS="{live}"\n' if live else ""
    after = before if wanted is None else f'KUBELET_KUBEADM_ARGS="{wanted}"\n'
    assert drift.with_join_flags(f'KUBELET_KUBEADM_ARGS="{generated}"\n', before) == after


def test_another_version_is_an_upgrade() -> None:
    assert not drift.refuse_version("v1.36.3", "v1.36.3")
    assert drift.refuse_version("v1.36.4", "v1.36.3")[0].rule == "version_change"


def test_static_pod_is_read_without_yaml() -> None:
    pod = static_pod.parse(BORN)
    assert pod.image == "registry.k8s.io/etcd:3.6.8-0"
    assert pod.version == "3.6.8-0"
    assert pod.argument("advertise-client-urls") == f"https://{ADDRESS}:2379"
    assert pod.argument("no-such-flag", "default") == "default"


def test_local_api_server() -> None:
    pod = static_pod.parse(
        "    - --advertise-address=2001:db8::1\n    - --secure-port=7443\n    - --etcd-servers=https://127.0.0.1:2379\n"
    )
    assert static_pod.local_url(pod) == "https://[2001:db8::1]:7443"
    assert static_pod.uses_local_etcd(pod)
    assert static_pod.local_url(static_pod.parse("")) == ""


@pytest.mark.parametrize(
    ("generated", "live", "wanted"),
    [
        pytest.param("--node-ip=x", "--node-ip=x --v=4", "--node-ip=x --v=4", id="nothing differs"),
        pytest.param("--node-ip=y", "--v=4 --node-ip=x", "--node-ip=y --v=4", id="another value, and one flag more"),
        pytest.param("--node-ip=x", "", "--node-ip=x", id="a flag that is not there yet"),
        pytest.param(
            "--node-ip=x", "--node-ip=x --pod-infra-container-image=a", "--node-ip=x", id="kubeadm's own goes"
        ),
    ],
)
def test_flags_of_a_kubelet_that_no_variable_sets_stay(generated: str, live: str, wanted: str) -> None:
    files = [f'KUBELET_KUBEADM_ARGS="{flags}"\n' for flags in (generated, live, wanted)]
    found = drift.keep_kubelet_flags(
        Generated(kubelet={"kubeadm-flags.env": files[0]}), Live(kubelet={"kubeadm-flags.env": files[1]})
    )
    assert found.kubelet["kubeadm-flags.env"] == files[2]


@pytest.mark.parametrize(
    ("found", "left"),
    [([], "--node-ip=a,b --v=2"), (["a", "b", "c"], "--v=2"), (["a"], "--node-ip=a,b --v=2")],
)
def test_addresses_that_a_kubelet_found_itself_need_no_flag(found: list[str], left: str) -> None:
    files = [f'KUBELET_KUBEADM_ARGS="{flags}"\n' for flags in ("--node-ip=a,b --v=2", left)]
    assert drift.without_found(files[0], found) == files[1]


@pytest.mark.parametrize(
    ("live", "changes"),
    [("a: 1\n", 0), ("a: 1\nfailSwapOn: true\n", 0), ("a: 2\n", 2), ("a: 1\nfailSwapOn: false\n", 2)],
)
def test_a_default_that_only_we_write_down_is_no_difference(live: str, changes: int) -> None:
    generated = "a: 1\nfailSwapOn: true\n"
    wanted = Generated(kubelet={"config.yaml": generated}, config_maps={"kubelet-config": {"kubelet": generated}})
    found = Live(kubelet={"config.yaml": live}, config_maps={"kubelet-config": {"kubelet": live}})
    assert len(drift.plan(wanted, found).steps) == changes


def test_reordered_flags_do_not_restart_a_member_that_joined() -> None:
    flag = "    - --snapshot-count=10000\n"
    members = BORN.replace("--initial-cluster=", "--initial-cluster=cp9=https://192.0.2.19:2380,")
    moved = GENERATED.replace(flag, "").replace("    - etcd\n", f"    - etcd\n{flag}")
    assert moved != GENERATED
    assert not drift.plan(Generated(manifests={"etcd": moved}), Live(manifests={"etcd": members})).changed
