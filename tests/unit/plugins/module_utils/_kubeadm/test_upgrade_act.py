# SPDX-License-Identifier: GPL-3.0-or-later
"""How kubeadm upgrade is run, and what is wrong with a control plane afterwards."""

from __future__ import annotations

from contextlib import nullcontext
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd import initial_flags
from ansible_collections.kubeops.cluster.plugins.module_utils._etcd.model import Member
from ansible_collections.kubeops.cluster.plugins.module_utils._host.runtime import cri
from ansible_collections.kubeops.cluster.plugins.module_utils._kube.static_pod import StaticPod
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm import upgrade_act
from ansible_collections.kubeops.cluster.plugins.module_utils._kubeadm.upgrade import Settings

FIXTURES = Path(__file__).parents[3] / "fixtures" / "kubeadm" / "1.36.3"
FIRST, JOINED = ((FIXTURES / f"{name}.yaml").read_text() for name in ("etcd", "etcd_of_a_joined_member"))
# What kubeadm upgrade writes on the node of the member that joined.
SECOND = FIRST.replace("192.0.2.11", "192.0.2.12").replace("cp1", "cp2")
OLD, NEW = "v1.35.6", "v1.36.3"
RUNNER = Runner(Programs())


@pytest.mark.parametrize(
    ("before", "after", "written"),
    [
        ("joined", "kubeadm's", True),
        ("joined", "joined", False),
        ("kubeadm's", "kubeadm's", False),
        ("none", "kubeadm's", False),
    ],
)
def test_etcd_keeps_its_initial_flags(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, before: str, after: str, written: bool
) -> None:
    manifests = {
        "none": "",
        "joined": JOINED,
        "kubeadm's": SECOND,
    }
    (tmp_path / "etcd.yaml").write_text(manifests[after])
    monkeypatch.setattr(upgrade_act, "ETCD_MANIFEST", str(tmp_path / "etcd.yaml"))
    tried: list[dict[str, str]] = []
    monkeypatch.setattr(upgrade_act.component.StaticPod, "replace", lambda _pod, texts: tried.append(texts))
    upgrade_act.keep_initial_flags(RUNNER, manifests[before])
    assert tried == [{str(tmp_path / "etcd.yaml"): JOINED}] * written


@pytest.mark.parametrize(
    ("born", "etcd_upgrade", "given"),
    [(JOINED, True, True), (JOINED, False, False), (SECOND, True, False), ("", True, False)],
)
def test_kubeadm_is_told_the_initial_flags_of_etcd(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, born: str, etcd_upgrade: bool, given: bool
) -> None:
    monkeypatch.setattr(upgrade_act.paths, "RUN", str(tmp_path))
    monkeypatch.setattr(upgrade_act.static_pods, "active", lambda: {"kube-apiserver": StaticPod()})
    monkeypatch.setattr(upgrade_act.generate, "from_cluster", lambda *_arguments: {"etcd": SECOND})
    own = tmp_path / "own"
    own.mkdir()
    (own / "etcd+json.json").write_text("[]")
    settings = Settings(patches=str(own), etcd_upgrade=etcd_upgrade)
    with upgrade_act.keeping_initial_flags(RUNNER, NEW, settings, born) as told:
        names = sorted(path.name for path in Path(told.patches).iterdir())
        assert names == ["etcd+json.json", *([upgrade_act.INITIAL_FLAGS_PATCH] if given else [])]
        assert (told.patches == str(own)) is not given
    assert [path.name for path in tmp_path.iterdir()] == ["own"]


def test_flags_are_dropped_and_kept_aside(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    file, kept = tmp_path / "kubeadm-flags.env", []
    monkeypatch.setattr(upgrade_act.paths, "KUBELET_FLAGS", str(file))
    monkeypatch.setattr(upgrade_act.files, "keep_aside", lambda path, *_more: kept.append(path))
    file.write_text('KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.1 --pod-infra-container-image=r/pause:3.10"\n')
    for _run in range(2):
        upgrade_act.drop_flags(["pod-infra-container-image"])
        assert file.read_text() == 'KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.1"\n'
    assert kept == [str(file)], "what is as it should be is not written again"


class Runtime:
    """A container runtime that runs these images, or is too busy to respond."""

    def __init__(self, running: dict[str, str], busy: bool = False) -> None:
        self.running, self.busy = running, busy

    def sandboxes(self) -> list[cri.Sandbox]:
        return []

    def containers(self) -> list[cri.Container]:
        if self.busy:
            raise KubeopsError("the runtime timed out")
        return [
            cri.Container(name=name, running=True, namespace="kube-system", image=self.image_id(image))
            for name, image in self.running.items()
        ]

    def image_id(self, reference: str) -> str:
        return f"id of {reference.removeprefix('id of ')}"


class Api:
    """This node's API server, as the administrator asks it."""

    url = "https://192.0.2.11:6443"

    def __init__(self, version: str) -> None:
        self.version = version

    def ready(self) -> bool:
        return self.version != ""

    def get(self, path: str) -> dict[str, str]:
        assert path == "/version", "no mirror pods are asked for"
        return {"gitVersion": self.version}


IMAGES = {name: f"registry.k8s.io/{name}:{NEW}" for name in upgrade_act.static_pod.KUBERNETES}
BEHIND = {**IMAGES, "kube-scheduler": f"registry.k8s.io/kube-scheduler:{OLD}"}


@pytest.mark.parametrize(
    ("runtime", "served", "ill", "problems"),
    [
        pytest.param(Runtime(IMAGES), NEW, "", [], id="all is well, whatever the API knows of its pods"),
        pytest.param(Runtime(BEHIND), NEW, "", ["no kube-scheduler container runs"], id="another image"),
        pytest.param(Runtime(IMAGES), NEW, "10259", ["kube-scheduler is not ready"], id="not healthy"),
        pytest.param(Runtime(IMAGES), "", "", ["the API server at https://192.0.2.11:6443 is not ready"], id="no API"),
        pytest.param(
            Runtime(IMAGES), OLD, "", [f"the API server reports version {OLD}"], id="the old one still serves"
        ),
        pytest.param(Runtime({}, busy=True), NEW, "", ["the runtime timed out"], id="busy"),
    ],
)
def test_what_is_wrong(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, runtime: Any, served: str, ill: str, problems: list[str]
) -> None:
    for name, image in IMAGES.items():
        (tmp_path / f"{name}.yaml").write_text(f"    image: {image}\n")
    monkeypatch.setattr(upgrade_act.paths, "MANIFESTS", str(tmp_path))
    monkeypatch.setattr(upgrade_act.local_health.probe, "healthy", lambda url: not ill or ill not in url)
    monkeypatch.setattr(upgrade_act, "admin", lambda: nullcontext(Api(served)))
    monkeypatch.setattr(cri, "local", lambda: runtime)
    found = upgrade_act.wrong(NEW)
    assert len(found) == len(problems)
    assert all(text.startswith(problem) for text, problem in zip(found, problems))


@pytest.mark.parametrize(
    ("members", "begins"), [(3, False), (1, True), (0, True)], ids=["beside others", "alone", "etcd does not answer"]
)
def test_a_first_member_with_others_begins_no_second_cluster(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, members: int, begins: bool
) -> None:
    class Etcd:
        def members(self) -> list[Member]:
            if not members:
                raise KubeopsError("no answer")
            return [Member(str(number), f"cp{number}", (), ()) for number in range(members)]

    (tmp_path / "etcd.yaml").write_text(FIRST)
    monkeypatch.setattr(upgrade_act, "ETCD_MANIFEST", str(tmp_path / "etcd.yaml"))
    monkeypatch.setattr(upgrade_act.own_etcd, "local_etcd", Etcd)
    assert initial_flags.begins_a_cluster(upgrade_act.static_pod.parse(upgrade_act.etcd_with_initial_flags())) is begins


@pytest.mark.parametrize(
    ("manager", "scheduler", "leading"),
    [(["1", "2"], ["1", "2"], True), (["1", "2"], ["1", "1"], False), ([None, None], [None, None], True)],
    ids=["both renew", "the scheduler does not lead yet", "no leader election"],
)
def test_leaders_count_once_they_renew_their_leases(manager: list[Any], scheduler: list[Any], leading: bool) -> None:
    times = {"kube-controller-manager": iter(manager), "kube-scheduler": iter(scheduler)}

    def get(path: str) -> dict[str, Any] | None:
        renewed = next(times[path.rpartition("/")[2]])
        return {"spec": {"renewTime": renewed}} if renewed else None

    api: Any = SimpleNamespace(get=get)
    assert upgrade_act.await_leaders(api, 0) is leading


# Of kubeadm 1.32.3, while the scheduler's watch was backing off.
SLOW_JOB = (
    "error execution phase preflight: [preflight] Some fatal errors occurred:\n\t[ERROR CreateJob]: Job "
    '"upgrade-health-check-1799137367859" in the namespace "kube-system" did not complete in 15s: no condition of type '
    "Complete"
)


@pytest.mark.parametrize(
    ("seen", "seconds", "repeated"),
    [
        (SLOW_JOB, 60, True),
        (SLOW_JOB, 0, False),
        (f"{SLOW_JOB}\n\t[ERROR ControlPlaneNodesReady]: there are NotReady control-planes", 60, False),
        ("error execution phase control-plane: timed out", 60, False),
    ],
)
def test_only_a_slow_job_is_repeated(monkeypatch: pytest.MonkeyPatch, seen: str, seconds: int, repeated: bool) -> None:
    errors = [KubeopsError("kubeadm upgrade apply failed", seen)]

    def run(*_arguments: object) -> list[Any]:
        if errors:
            raise errors.pop()
        return []

    monkeypatch.setattr(upgrade_act.command, "run", run)
    with nullcontext() if repeated else pytest.raises(KubeopsError):
        assert upgrade_act.run_patiently(RUNNER, ["upgrade", "apply"], seconds) == []
