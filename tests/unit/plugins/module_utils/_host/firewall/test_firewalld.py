# SPDX-License-Identifier: GPL-3.0-or-later
"""Commands to a firewalld that is too busy to reply."""

from __future__ import annotations

import pytest
from ansible_collections.kubeops.cluster.plugins.module_utils._core.errors import KubeopsError
from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._host.firewall import firewalld

# Recorded from firewall-cmd 1.3.3 on a saturated machine.
NO_REPLY = (
    "Error: Did not receive a reply. Possible causes include: the remote application did not send a reply, the message "
    "bus security policy blocked the reply, the reply timeout expired, or the network connection was broken."
)


def failing_once(tmp_path, error):
    script = 'if [ -e "$1" ]; then echo public; else touch "$1"; echo "$2" >&2; exit 254; fi'
    return ["sh", "-c", script, "sh", str(tmp_path / "called"), error]


def test_a_command_without_a_reply_is_repeated(tmp_path):
    assert firewalld._run(Runner(Programs()), failing_once(tmp_path, NO_REPLY)) == "public\n"


def test_other_errors_are_raised_at_once(tmp_path):
    with pytest.raises(KubeopsError, match="INVALID_ZONE"):
        firewalld._run(Runner(Programs()), failing_once(tmp_path, "Error: INVALID_ZONE: nowhere"))


def test_it_gives_up_at_the_deadline(tmp_path, monkeypatch):
    times = iter([0.0, firewalld.TIMEOUT])
    monkeypatch.setattr(firewalld.clock, "monotonic", times.__next__)
    with pytest.raises(KubeopsError, match="Did not receive a reply"):
        firewalld._run(Runner(Programs()), failing_once(tmp_path, NO_REPLY))
