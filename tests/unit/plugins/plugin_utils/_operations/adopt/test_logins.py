# SPDX-License-Identifier: GPL-3.0-or-later
"""Each adopted host keeps its own way to log in."""

from __future__ import annotations

from ansible_collections.kubeops.cluster.plugins.plugin_utils._inventory.adoption import Adopted
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.adopt import logins


def test_only_what_all_hosts_have_is_shared():
    found = Adopted({"control_plane": {"cp1": {"ansible_host": "a"}}, "workers": {"w1": {}, "w2": {}}}, [])
    common = {"ansible_become": True, "ansible_ssh_private_key_file": "from a vault"}
    given = {"cp1": {**common, "ansible_user": "pi", "ansible_port": 2222}, "w1": {**common, "ansible_user": "debian"}}
    adopted, shared = logins.added(found, given, {"ansible_ssh_private_key_file"})
    assert shared == {"ansible_become": True}
    assert adopted.groups == {
        "control_plane": {"cp1": {"ansible_host": "a", "ansible_user": "pi", "ansible_port": 2222}},
        "workers": {"w1": {"ansible_user": "debian"}, "w2": {}},
    }
