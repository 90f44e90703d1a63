# SPDX-License-Identifier: GPL-3.0-or-later
"""A printed change to a node's network, run by Ansible over SSH. The controller and the node are network namespaces."""

from __future__ import annotations

import os
import re
import subprocess
import sys
from dataclasses import replace
from pathlib import Path

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.commands import Commands
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.live import steps
from ansible_collections.kubeops.cluster.plugins.plugin_utils._rules.diagnosis.remedy import Access, Step

from tests.e2e.cluster import FULL_ONLY
from tests.integration.test_blocked_ports import UNSHARE

pytestmark = [FULL_ONLY, pytest.mark.skipif(os.geteuid() != 0, reason="network namespaces need root")]
SECONDS = 10
SCRIPT = """
mount -t tmpfs none /run; mkdir /run/sshd; ip netns add node; ip link set lo up
ip link add eth0 up type veth peer eth0 netns node; ip address add 10.9.0.1/24 dev eth0; ip address add 10.9.0.3 dev lo
ip -n node address add 10.9.0.2/24 dev eth0; ip -n node link set eth0 up
ip -n node route add 10.7.0.0/24 via 10.9.0.1
ssh-keygen -q -t ed25519 -N '' -f key
ip netns exec node /usr/sbin/sshd -f /dev/null -h $PWD/key -o AuthorizedKeysFile=$PWD/key.pub -o StrictModes=no \
  -o UsePAM=yes -o 'Subsystem sftp internal-sftp'
sh -c "$1" || true
until [ -z "$(ls /run/kubeops)" ]; do sleep 1; done
ip netns exec node iptables -S > rules; ip -n node route > routes
"""
SSH = "-o StrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null -o ConnectTimeout=3"


def rule(words: str, run: str = "{}") -> Step:
    return Step(run.format(f"iptables -A {words}"), f"iptables -D {words}", "iptables -S")


SECOND = "INPUT -p tcp --dport 25 -j DROP"
KILL_MODULE = "p=$$; until grep -q 'bal[l]Z' /proc/$p/cmdline; do p=$(cut -d' ' -f4 /proc/$p/stat); done; kill -9 $p"
ROUTE = steps.route("10.7.0.0/24", ("10.7.0.0/24", "via", "10.9.0.1"))
CASES = {
    "harmless": (rule('INPUT -p tcp --dport 24 -m comment --comment "it\'s kept" -j DROP'), "the change stays"),
    "a peer is lost": (rule("OUTPUT -d 10.9.0.3 -j DROP"), "no response from 10.9.0.3:10250"),
    "new logins are refused": (rule("INPUT -p tcp --syn --dport 22 -j REJECT"), "SSH stopped responding"),
    "the session hangs": (rule("INPUT -s 10.9.0.1 -j DROP"), "SSH stopped responding"),
    "a step fails halfway": (rule(SECOND, "{} && false"), "the change was undone"),
    "a step is killed halfway": (rule(SECOND, "{}; kill -9 $$"), "the change was undone"),
    "the route to add exists": (ROUTE, "the change was undone"),
    "the route to delete is gone": (steps.route("10.6.0.0/24", ("10.6.0.0/24", "dev", "eth0")).inverse, "was undone"),
    "the module is killed": (rule(SECOND, f"{{}}; {KILL_MODULE}"), "FAILED|UNREACHABLE"),
    "a step outlives the module": (rule(SECOND, f"{KILL_MODULE}; sleep {SECONDS + 1}; {{}}"), "FAILED|UNREACHABLE"),
    "the connection is cut": (rule(SECOND, "{}; ss --kill sport = 22; sleep 1"), "UNREACHABLE"),
    "the undo fails": (replace(rule(SECOND, "{} && false"), undo=f"iptables -D {SECOND}; false"), "not be undone"),
}


@pytest.mark.parametrize(("step", "said"), CASES.values(), ids=CASES)
def test_it_is_undone_unless_ssh_and_the_peers_respond(tmp_path: Path, step: Step, said: str) -> None:
    host = f"ansible_host=10.9.0.2 ansible_python_interpreter={sys.executable} ansible_ssh_private_key_file=key"
    (tmp_path / "hosts").write_text(f"w1 {host} ansible_ssh_common_args='{SSH}' ansible_remote_tmp=/run/tmp\n")
    access = Access(Commands(("-i", "hosts")), "w1", peers=("10.9.0.3:10250", "10.8.0.1:10250"))
    command = steps.network_fix("", [rule("INPUT -p tcp --dport 23 -j DROP"), step]).command
    assert command
    line = access.line(command, ["w1"])
    line = line.replace('"peers"', f'"seconds": {SECONDS}, "peers"')
    environment = {**os.environ, "ANSIBLE_SSH_CONTROL_PATH_DIR": "/run/control"}
    argv = [*UNSHARE, "sh", "-ec", SCRIPT, "sh", line]
    output = subprocess.check_output(
        argv, cwd=tmp_path, env=environment, stdin=subprocess.DEVNULL, text=True, timeout=120
    )
    assert re.search(said, " ".join(output.split())), output
    assert re.findall(r"10\.[67]\S+", (tmp_path / "routes").read_text()) == ["10.7.0.0/24"]
    assert (tmp_path / "rules").read_text().count("-A ") == (2 if "stays" in said else 0)
