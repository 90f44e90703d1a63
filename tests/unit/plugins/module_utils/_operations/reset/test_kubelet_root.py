# SPDX-License-Identifier: GPL-3.0-or-later
"""A reset of a node whose kubelet has a --root-dir."""

from __future__ import annotations

from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.reset import kubelet_root, plan

MOUNTS = (
    "/data",
    "/data/kubelet/plugins/kubernetes.io/csi/rbd.csi.ceph.com/ab/globalmount",
    "/data/kubelet/pods/u1/volumes/kubernetes.io~csi/pv1/mount",
    "/data/kubelet/pods/u1/volumes/kubernetes.io~secret/login",
)


@pytest.mark.parametrize(
    ("flags", "found"),
    [
        ("KUBELET_EXTRA_ARGS=--root-dir={root}\n", True),
        ('KUBELET_KUBEADM_ARGS="--node-ip=192.0.2.21 --root-dir={root}/"\n', True),
        ('[Service]\nEnvironment="KUBELET_EXTRA_ARGS=--root-dir {root} --v=2"\n', True),
        ("[Service]\nEnvironment=DATA={root}\nExecStart=/usr/bin/kubelet \\\n# why\n  --root-dir=${{DATA}}\n", True),
        ("KUBELET_EXTRA_ARGS=--node-labels=a=#1 --root_dir='{root}'\n", True),
        ("; KUBELET_EXTRA_ARGS=--root-dir={root}\nexport KUBELET_EXTRA_ARGS=--root-dir={root}\n", False),
        ("KUBELET_EXTRA_ARGS=--root-dir='{root} 2'\n", False),
        ("# KUBELET_EXTRA_ARGS=--root-dir={root}\n", False),
        ("KUBELET_EXTRA_ARGS=--root-dir=/var/lib/kubelet\n", False),
    ],
)
def test_only_the_kubelets_own_entries_are_found(
    flags: str, found: bool, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    for name in ("pods", "database"):
        (tmp_path / name).mkdir()
    (tmp_path / "flags").write_text(flags.format(root=tmp_path))
    monkeypatch.setattr(kubelet_root, "FLAG_FILES", [str(tmp_path / "flags")])
    assert kubelet_root.state() == ((str(tmp_path / "pods"),) if found else ())


def test_volumes_are_unmounted_before_the_state_is_deleted() -> None:
    state = ("/data/kubelet/pods", "/data/kubelet/plugins")
    made = plan.make(plan.Observed(mounts=MOUNTS, kubelet_state=state))
    assert {place for step in plan.next_stage(made) for place in step.data["mounts"]} == set(MOUNTS[1:])
    assert tuple(step.target for step in made.steps if step.action == plan.DELETE) == state
    assert made.refusals == ()


def test_volumes_that_no_flag_explains_are_named() -> None:
    made = plan.make(plan.Observed(mounts=MOUNTS))
    assert made.steps == ()
    assert ["stay mounted below /data/kubelet," in warning for warning in made.warnings] == [True]


def test_the_flag_may_be_in_any_environment_file(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "pods").mkdir()
    (tmp_path / "unit").write_text(f"[Service]\nEnvironmentFile=-{tmp_path}/own.env\n")
    (tmp_path / "own.env").write_text(f"KUBELET_EXTRA_ARGS=--root-dir={tmp_path}\n")
    monkeypatch.setattr(kubelet_root, "FLAG_FILES", [str(tmp_path / "unit")])
    assert kubelet_root.state() == (str(tmp_path / "pods"),)


@pytest.mark.parametrize(
    ("own", "other"),
    [
        ("pods/8f14e45f-ceea-467f-a0e6-1c2d3e4f5a6b", "pods/web.yaml"),
        ("plugins/rbd.csi.ceph.com", "plugins/grafana-clock-panel"),
        ("plugins/driver.longhorn.io", "plugins/csi-driver-nfs"),
        ("checkpoints/checkpoint-web_shop-nginx-2026-11-21T01:00:00Z.tar", "checkpoints/checkpoint-500.tar"),
    ],
)
def test_other_programs_may_use_the_same_names(
    own: str, other: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "flags").write_text(f"KUBELET_EXTRA_ARGS=--root-dir={tmp_path}")
    monkeypatch.setattr(kubelet_root, "FLAG_FILES", [str(tmp_path / "flags")])
    (tmp_path / own).mkdir(parents=True)
    assert kubelet_root.state() == (str((tmp_path / own).parent),)
    (tmp_path / other).touch()
    assert kubelet_root.state() == (str(tmp_path / own),)
    (warning,) = plan.make(plan.Observed(kubelet_state=kubelet_root.state())).warnings
    assert f"--root-dir is {tmp_path}:" in warning


def test_a_link_to_another_disk_is_not_followed(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "flags").write_text(f"KUBELET_EXTRA_ARGS=--root-dir={tmp_path}")
    monkeypatch.setattr(kubelet_root, "FLAG_FILES", [str(tmp_path / "flags")])
    for name in ("8f14e45f-ceea-467f-a0e6-1c2d3e4f5a6b", "lost+found"):
        (tmp_path / "disk" / name).mkdir(parents=True)
    (tmp_path / "pods").symlink_to("disk")
    assert kubelet_root.state() == (str(tmp_path / "pods"),)
