# SPDX-License-Identifier: GPL-3.0-or-later
"""A host as the functions for etcd's roles get it, with what tasks registered for all hosts; and their refusals."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import AbstractContextManager, nullcontext
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import inputs
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.host import Host

from tests.role_variables import host

GROUPS = {"e": "etcd", "cp": "control_plane", "w": "workers", "win": "windows_workers"}


def seen_by(role: str, hosts: Mapping[str, Mapping[str, Any]], **given: Any) -> Host:
    """The first of the hosts. Their names begin with their group's: e1, cp1, w1, win1."""
    groups: dict[str, list[str]] = {}
    for name in hosts:
        groups.setdefault(GROUPS[name.rstrip("0123456789")], []).append(name)
    hostvars = {
        name: {"inventory_hostname": name, "group_names": [group], **hosts[name]}
        for group, names in groups.items()
        for name in names
    }
    first = next(iter(hosts))
    known = {
        "groups": groups, "hostvars": hostvars, "ansible_play_hosts": list(hosts), "ansible_check_mode": False,
    }  # fmt: skip
    return host(role, first, **{**known, **hostvars[first], **given})


def with_results(function: Callable[..., Any], here: Host, *names: str) -> Any:
    """Call the function with per-host inputs, which the hosts have as variables of the same names."""
    return function(here, **inputs.of_task(here, {}, {name: name for name in names}))


def refused(message: str) -> AbstractContextManager[Any]:
    """Expects an error with these words, or none where they are empty."""
    return pytest.raises(KubeopsError, match=message) if message else nullcontext()
