# SPDX-License-Identifier: GPL-3.0-or-later
"""Damages the mounts, processes or names of a node, diagnoses it, and runs the printed command and its undo.

tests/integration/test_live_host.py starts this program in namespaces of its own. They have no systemd, so a command
ends where it restarts a service.
"""

from __future__ import annotations

import json
import shlex
import subprocess
import sys
from typing import Any

from ansible_collections.kubeops.cluster.plugins.module_utils._core.runner import Programs, Runner
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis import disk
from ansible_collections.kubeops.cluster.plugins.module_utils._health.diagnosis.live import probe
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.live import rules
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.model import Cause, Evidence, Node
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.remedy import Command

# Python may be installed below one of the replaced directories, and must still find its modules.
SETUP = f"""
python={shlex.quote(sys.base_prefix)}; cd "$python"
for path in /run /opt /var/lib /var/tmp; do mount -t tmpfs -o size=64m none $path; done
test -d "$python" || {{ mkdir -p "$python"; mount --no-canonicalize --bind . "$python"; }}
cp -a /etc /opt/etc; mount --bind /opt/etc /etc; : > /etc/fstab; echo w1 > /etc/hostname; hostname w1
mkdir -p /opt/cni/bin /var/lib/cni; cp /bin/sleep /opt/cni/bin/kube-proxy
ip link set lo up; sysctl -qw net.ipv4.ip_forward=1
"""


def sh(script: str) -> None:
    subprocess.run(["sh", "-ec", script], check=True, stdout=sys.stderr)


def diagnose() -> list[Cause]:
    state, notes = probe.collect(Runner(Programs()), "")
    assert not notes, notes
    facts = {"kubernetes": {"state": "complete", "node_name": "w1"}}
    node = Node("w1", "w1", observed={"facts": facts, "live": state, "large_files": disk.collect()})
    return list(rules.causes(Evidence([node])))


def run(command: Command | None) -> list[str]:
    assert command
    sh(command.words[0].partition(" && systemctl restart ")[0])
    return [one.what for one in diagnose()]


def main(fault: str, check: str) -> dict[str, Any]:
    sh(SETUP)
    healthy = [one.what for one in diagnose()]
    sh(fault)
    (cause,) = diagnose()
    result = {"healthy": healthy, "what": cause.what, "left": run(cause.fix.command)}
    sh(check)
    return {**result, "undone": run(cause.fix.undo) if cause.fix.undo else None}


if __name__ == "__main__":
    print(json.dumps(main(*sys.argv[1:])))
