# SPDX-License-Identifier: GPL-3.0-or-later
"""An action plugin that calls the package from within a real task. Each method returns what it has seen."""

from __future__ import annotations

import os
import subprocess
import time
from pathlib import Path

from ansible.plugins.action import ActionBase
from ansible.utils.display import Display
from ansible_collections.kubeops.cluster.plugins.plugin_utils._ansible import actions, events, results, variables
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import heartbeat, host
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.control_plane import ControlPlanes

COMMAND = "ansible.legacy.command"


class ActionModule(ActionBase):
    def run(self, tmp=None, task_vars=None):
        super().run(tmp, task_vars)
        return {**results.ALWAYS_SHOWN, "seen": getattr(self, self._task.args["what"])(task_vars)}

    def files(self, task_vars):
        found = actions.find_file(self, "sealed")
        copies = [actions.upload(self, found, "a"), actions.upload(self, found, "b")]
        return {
            "decrypted": host.of_task(self, task_vars).read("sealed"),
            "copies": copies,
            "same": Path(copies[0]).read_bytes() == found.read_bytes(),
        }

    def another_action(self, task_vars):
        result = actions.run_other(self, "ansible.builtin.debug", {"msg": "from debug"}, task_vars)
        return [result["msg"], dict(actions.task(self).args), actions.connection(self).transport]

    def values(self, task_vars):
        return {
            "templated": actions.template(self)(task_vars["greeting"]),
            # Without the braces, which ansible-core may template in a result.
            "untemplated": str(variables.untemplated(task_vars["hostvars"], "own")["greeting"]).strip("{ }"),
            "extra": sorted(variables.extra_vars()),
            "converted": task_vars["kubeops_api_port"],
        }

    def identity(self, task_vars):
        return events.task_id(self._task)

    def delegated(self, task_vars):
        nodes, before = ControlPlanes(self, task_vars), actions.connection(self)
        where = {"argv": ["sh", "-c", "echo $REACHED $BECAME"]}
        answered, result = nodes.run(COMMAND, where)
        own = self._execute_module(COMMAND, where, task_vars=task_vars)
        relayed = subprocess.check_output(nodes.ssh_command("other", "cat"), input="relayed", text=True)
        return {
            "module": [answered, result["stdout"]],
            "facts": sorted(result.get("ansible_facts", {})),
            "own": [own["stdout"], actions.connection(self) is before],
            "shell": nodes.shell("other", "echo $REACHED $BECAME").strip(),
            "down": nodes.run_on("down", COMMAND, where)["rule"],
            "relayed": relayed,
            "no_ssh": nodes.ssh_command("own", "cat"),
        }

    def secret(self, task_vars):
        reply = ControlPlanes(self, task_vars).run_on("other", COMMAND, {"argv": ["cat", task_vars["secret_file"]]})
        return len(reply["stdout"])

    def heartbeat(self, task_vars):
        nodes, beats = ControlPlanes(self, task_vars), Path(task_vars["playbook_dir"], "beats")
        go, run = beats.with_name("go"), os.getppid()

        def beat():
            if go.exists():
                Display().display("from the heartbeat")
                nodes.shell("other", f"echo $REACHED >> {beats}")

        heartbeat.start(beat, 0.05, lambda: not beats.exists() and Path(f"/proc/{run}").exists(), lambda: None)

    def beats(self, task_vars):
        beats, deadline = Path(task_vars["playbook_dir"], "beats"), time.monotonic() + 30
        beats.with_name("go").touch()
        while not (beats.exists() and beats.read_text()) and time.monotonic() < deadline:
            time.sleep(0.05)
        return beats.read_text().split()[0]
