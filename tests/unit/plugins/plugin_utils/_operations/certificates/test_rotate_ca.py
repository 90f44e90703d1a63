# SPDX-License-Identifier: GPL-3.0-or-later
"""The stages that a rotation runs."""

from __future__ import annotations

from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.ca_rotation import model
from ansible_collections.kubeops.cluster.plugins.module_utils._operations.ca_rotation.report import ORDER
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.certificates import rotate_ca
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host


def stages(key: str, host: str = "cp2", authorities: tuple[str, ...] = ("ca",), **given: Any) -> list[str]:
    """Stages in which something is done."""
    known = {
        "inventory_hostname": host,
        "ansible_play_hosts_all": ["cp1", "cp2"],
        "ansible_check_mode": False,
        "rotate_ca_kubeconfig_dest": "admin.conf",
        "rotate_ca_until": "finished",
        **given,
    }
    names, started = ["observed", *ORDER], {"authorities": authorities}
    return [name for name in names if rotate_ca.stage(Host({**known, "rotate_ca_stage": name}), started=started)[key]]


def test_stages_up_to_the_one_asked_for() -> None:
    assert stages("due", authorities=("ca", "sa")) == list(ORDER)
    assert stages("due") == [name for name in ORDER if name != "switched"]
    assert stages("due", authorities=("sa",)) == [name for name in ORDER if name not in ("signed", "withdrawn")]
    assert stages("due", rotate_ca_until="signed") == ["made", "trusted", "published", "signed"]
    assert stages("due", ansible_check_mode=True) == stages("due", authorities=()) == []


def test_the_copy_follows_once_every_control_plane_is_there() -> None:
    assert stages("copied") == ["published", "signed", "withdrawn"]
    assert stages("copied", "cp1") == stages("copied", rotate_ca_kubeconfig_dest="") == []


def test_clients_are_watched_to_the_end_where_a_run_stops_early_too() -> None:
    assert stages("going", authorities=("ca", "sa"), rotate_ca_until="made") == list(ORDER)


def test_tokens_are_checked_once_before_the_old_key_is_dropped() -> None:
    assert stages("tokens", "cp1", ("sa",)) == ["dropped"]
    assert stages("tokens", "cp2", ("sa",)) == stages("tokens", "cp1") == []
    assert stages("tokens", "cp1", ("sa",), rotate_ca_until="moved") == []


@pytest.mark.parametrize(
    ("stage", "reached", "first"),
    [
        ("trusted", {model.CLUSTER: model.NOTHING, model.ETCD: model.NOTHING}, "etcd"),
        ("signed", {model.CLUSTER: model.NOTHING, model.ETCD: model.NOTHING}, "kube-apiserver"),
        ("switched", {model.CLUSTER: model.NOTHING, model.ETCD: model.NOTHING}, None),
        ("trusted", {model.CLUSTER: model.TRUSTED, model.ETCD: model.NOTHING}, None),
        ("dropped", {model.CLUSTER: model.NOTHING}, None),
    ],
)
def test_only_a_new_rotation_of_both_cas_needs_no_dry_run(stage, reached, first):
    host = Host({"inventory_hostname": "cp1", "groups": {"control_plane": ["cp1"]}, "rotate_ca_stage": stage})
    seen = {"authorities": [{"name": name, "reached": level} for name, level in reached.items()]}
    found = rotate_ca.disruption(host, lambda: {"plan": []}, seen=seen)
    assert (found and found.components[0]) == first
