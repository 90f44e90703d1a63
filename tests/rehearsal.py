# SPDX-License-Identifier: GPL-3.0-or-later
"""Tasks of the collection's roles, run by Ansible itself on hosts that are not there.

Stand-ins take the place of the collection's modules, and of roles that are not rehearsed: they write down who was asked
for what, and answer what the test wants. So a test sees what a failure stops and what runs all the same, which differs
between versions of ansible-core.
"""

from __future__ import annotations

import atexit
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from functools import cache
from pathlib import Path
from typing import Any, NamedTuple

import yaml

from tools import paths

STAND_IN = """
import json, os, pathlib
from ansible.errors import AnsibleConnectionFailure
from ansible.plugins.action import ActionBase
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.runs import this_run

class ActionModule(ActionBase):
    _requires_connection = False

    def run(self, tmp=None, task_vars=None):
        host = self._task.delegate_to or task_vars["inventory_hostname"]
        options = dict(self._task.args)
        module, environment = pathlib.Path(__file__).stem, {}
        self._compute_environment_string(environment)
        options.update({"proxy": environment["https_proxy"]} if environment.get("https_proxy") else {})
        named_by = {"node_step": "function", "role_plan": "function", "stand_in": "role"}.get(module)
        call = [options.pop(named_by, module), host, options]
        with open("calls", "a") as calls:
            calls.write(json.dumps(call) + "\\n")
        answers = json.loads(pathlib.Path("answers").read_text().replace("THIS RUN", this_run()))
        if host in answers["away"] and call[0] not in answers["elsewhere"]:
            raise AnsibleConnectionFailure(f"no route to {host}")
        answer = {"changed": False, **answers.get(call[0], {}), **answers.get(f"{call[0]} {host}", {})}
        answer.update(answers.get(f"{call[0]} {options.get('state')}", {}))
        for_real = answer.pop("for_real", {})
        return answer if self._task.check_mode else {**answer, **for_real}
"""

# Ansible's own action and module, without the half second that it takes to pack the module and start a Python for it.
IN_PROCESS = """
import contextlib, importlib, io, json, os, pathlib
from ansible.module_utils import basic
from ansible.plugins.loader import action_loader

NAME = pathlib.Path(__file__).stem
ACTION = NAME if action_loader.has_plugin(f"ansible.builtin.{NAME}") else "normal"
importlib.import_module(f"ansible.modules.{NAME}")

class ActionModule(importlib.import_module(f"ansible.plugins.action.{ACTION}").ActionModule):
    def _execute_module(self, module_name=None, module_args=None, task_vars=None, **more):
        name, options = (module_name or NAME).split(".")[-1], dict(module_args or self._task.args)
        self._update_module_args(name, options, task_vars)
        if more.get("ignore_unknown_opts"):
            options["_ansible_ignore_unknown_opts"] = True
        host = self._task.delegate_to or task_vars["inventory_hostname"]
        with open("calls", "a") as calls:
            calls.write(json.dumps([name, host, options]) + "\\n")
        environment = {}
        self._compute_environment_string(environment)
        os.environ.update(environment)
        basic._ANSIBLE_ARGS, basic._ANSIBLE_PROFILE = json.dumps({"ANSIBLE_MODULE_ARGS": options}).encode(), "legacy"
        with contextlib.redirect_stdout(io.StringIO()) as output, contextlib.suppress(SystemExit):
            importlib.import_module(f"ansible.modules.{name}").main()
        return json.loads(output.getvalue())
"""

# The real node_step. What it asks of other hosts goes to stand-ins, and the lock is only written down.
NODE_STEP = """
import importlib.util, json, pathlib
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run import cluster_lock, control_plane

spec = importlib.util.spec_from_file_location(f"{__name__}_real", REAL)
real = importlib.util.module_from_spec(spec)
spec.loader.exec_module(real)

def note(module, host, options):
    with open("calls", "a") as calls:
        calls.write(json.dumps([module, host, options]) + "\\n")
    answers = json.loads(pathlib.Path("answers").read_text())
    if host in answers["away"]:
        return {"failed": True, "rule": "unreachable", "msg": f"no route to {host}"}
    return {"changed": False, **answers.get(module, {}), **answers.get(f"{module} {host}", {})}

def take(lock, holder, observed_at=None):
    planned = {"observed_at": observed_at} if observed_at else {}
    if note("cluster_lock", "controller", {"state": "taken", **planned}).get("failed"):
        raise cluster_lock.Refusal("another run is changing this cluster")
    return False

cluster_lock.ClusterLock.take = take
cluster_lock.ClusterLock.release = lambda lock: note("cluster_lock", "controller", {"state": "released"})
control_plane.ControlPlanes.run_on = lambda _, host, module, options, **__: note(module.split(".")[-1], host, options)
control_plane.ControlPlanes.reaches = lambda _, host: host not in json.load(open("answers"))["away"]

class ActionModule(real.ActionModule):
    pass
"""

# A real run imports the lookup's code before Ansible forks. Otherwise each task would compile it again for each host.
PRELOAD = "import ansible_collections.kubeops.cluster.plugins.plugin_utils._operations.registry\n"

# Ansible compiles a collection's files in every run, which takes over a second. This uses Python's bytecode cache.
FORWARDER = """
__file__ = {source!r}
exec(__import__("importlib.machinery").machinery.SourceFileLoader(__name__, __file__).get_code(__name__))
"""
SHARED_CODE = ("module_utils", "plugin_utils")

DECISIONS = ("node_step", "role_plan")
REHEARSED = ("load_balancer", "patch_nodes", "plan_upgrade", "remove_node", "rolling_update", "upgrade_cluster")
# Every module of Ansible's own, except those that only steer the run.
BUILTIN = re.compile(r"ansible\.builtin\.(?!include_|import_|(?:assert|debug|fail|meta|set_fact):)(\w+):")


@cache
def forwarders() -> Path:
    """A directory with a FORWARDER for each file of SHARED_CODE. It lasts as long as this process."""
    directory, plugins = Path(tempfile.mkdtemp(prefix="forwarders-")), paths.ROOT / "plugins"
    atexit.register(shutil.rmtree, directory)
    for source in (source for name in SHARED_CODE for source in (plugins / name).rglob("*.py")):
        forwarder = directory / source.relative_to(plugins)
        forwarder.parent.mkdir(parents=True, exist_ok=True)
        forwarder.write_text(FORWARDER.format(source=str(source)))
    return directory


def play(hosts: str, *tasks: Mapping[str, Any]) -> dict[str, Any]:
    """The template makes Ansible load the collection's and its own filters and tests once, and not for every task."""
    return {
        "hosts": f"{{{{ ['{hosts}'] | flatten | select('truthy') | list | kubeops.cluster.group_pattern(groups) }}}}",
        "gather_facts": False,
        "tasks": tasks,
    }


def playbook(name: str, **variables: Any) -> dict[str, Any]:
    """The import of one of the collection's playbooks."""
    return {"import_playbook": str(paths.ROOT / "playbooks" / f"{name}.yml"), "vars": variables}


def role(name: str, tasks: str = "main") -> dict[str, Any]:
    """A task that includes one of the collection's roles."""
    return {"include_role": {"name": f"kubeops.cluster.{name}", "tasks_from": tasks}}


def rolling(tasks: str) -> list[dict[str, Any]]:
    """Tasks that include a part of the role rolling_update, as an upgrade does."""
    upgrade = yaml.safe_load((paths.ROOT / "roles/upgrade_cluster/tasks/main.yml").read_text())[0]
    settings = {**role("upgrade_cluster", "variables")["include_role"], "public": True}
    return [{"include_role": settings}, {**role("rolling_update", tasks), "vars": upgrade["vars"]}]


class Call(NamedTuple):
    """Of a module, or of a role, on the host that it was to run on."""

    module: str
    host: str
    asked: dict[str, Any]


@dataclass
class Rehearsal:
    """In a directory of its own. groups: of the inventory; away: hosts out of reach.

    answers: by module, "module host" or "module state"; THIS RUN in them stands for the name of the run.
    elsewhere: modules that a control plane runs for other hosts, which need not be there.
    An answer's key for_real holds what is added to it outside of check mode.

    roles: those that run their real tasks. The others write down the variables that watched names.
    decisions: which of node_step and role_plan are real. Their stand-ins go by the task's function.
    builtins: STAND_IN or IN_PROCESS, to replace Ansible's own modules in those roles. Only STAND_IN touches nothing.
    """

    directory: Path
    groups: Mapping[str, Iterable[str]]
    away: Sequence[str] = ()
    answers: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    elsewhere: Sequence[str] = ()
    roles: Sequence[str] = REHEARSED
    watched: Sequence[str] = ()
    decisions: Sequence[str] = DECISIONS
    builtins: str = ""

    def run(self, tasks: Sequence[Mapping[str, Any]], **variables: Any) -> subprocess.CompletedProcess[str]:
        """A play with these tasks on control planes and workers."""
        hosts = ":".join(name for name in ("control_plane", "workers", "windows_workers") if name in self.groups)
        return self.run_plays([play(hosts, *tasks)], **variables)

    def run_plays(
        self, plays: Sequence[Mapping[str, Any]], *options: str, **variables: Any
    ) -> subprocess.CompletedProcess[str]:
        """These plays, with these options of ansible-playbook."""
        children = {group: {"hosts": dict.fromkeys(hosts)} for group, hosts in self.groups.items()}
        local = {"ansible_connection": "local", "ansible_python_interpreter": sys.executable}
        local["ansible_remote_tmp"] = str(self.directory / "remote_tmp")
        files = {
            "answers": {**self.answers, "away": self.away, "elsewhere": self.elsewhere},
            "inventory.json": {"all": {"vars": local, "children": children}},
            "variables.json": variables,
            "play.json": plays,
        }
        for name, content in files.items():
            (self.directory / name).write_text(json.dumps(content))
        self._stand_ins()
        program = str(Path(sys.executable).with_name("ansible-playbook"))
        argv = [program, "--inventory=inventory.json", "--extra-vars=@variables.json", *options, "play.json"]
        environment = {**os.environ, "ANSIBLE_COLLECTIONS_PATH": str(self.directory)}
        return subprocess.run(argv, cwd=self.directory, env=environment, capture_output=True, text=True, check=False)

    @property
    def calls(self) -> list[Call]:
        """In order."""
        return [Call(*json.loads(line)) for line in (self.directory / "calls").read_text().splitlines()]

    def _stand_ins(self) -> None:
        plugins = self.directory / "ansible_collections/kubeops/cluster/plugins"
        (plugins / "action").mkdir(parents=True)
        for name in ("galaxy.yml", "meta"):
            (plugins.parent / name).symlink_to(paths.ROOT / name)
        for name in ("callback", "filter", "lookup", "modules"):
            (plugins / name).symlink_to(paths.ROOT / "plugins" / name)
        for name in SHARED_CODE:
            (plugins / name).symlink_to(forwarders() / name)
        for name in self.decisions:
            real, action = paths.ROOT / "plugins/action" / f"{name}.py", plugins / "action" / f"{name}.py"
            action.write_text(NODE_STEP.replace("REAL", repr(str(real))) if name == "node_step" else real.read_text())
        modules = {module.stem for module in (paths.ROOT / "plugins/modules").glob("*.py")}
        for source in (paths.ROOT / "roles").iterdir():
            target = plugins.parent / "roles" / source.name
            if source.name in self.roles:
                for name in self._real_role(source, target):
                    (plugins / "action" / f"{name}.py").write_text(self.builtins)
            else:
                self._stand_in_role(source, target)
        looks_up = any("module_options" in file.read_text() for file in plugins.parent.glob("roles/*/tasks/*.yml"))
        for name in ("stand_in", *(modules - set(self.decisions))):
            (plugins / "action" / f"{name}.py").write_text(PRELOAD + STAND_IN if looks_up else STAND_IN)

    def _real_role(self, source: Path, target: Path) -> set[str]:
        """Returns the modules of Ansible that have to be replaced."""
        shutil.copytree(source, target)
        replaced: set[str] = set()
        if self.builtins:
            for file in target.glob("*/*.yml"):
                text = file.read_text()
                replaced.update(BUILTIN.findall(text))
                file.write_text(BUILTIN.sub(r"kubeops.cluster.\1:", text))
        return replaced

    def _stand_in_role(self, source: Path, target: Path) -> None:
        variables = {"step": f"{source.name}_step", **{name: name for name in self.watched}}
        said = {"role": source.name, **{key: f"{{{{ {name} | default(omit) }}}}" for key, name in variables.items()}}
        (target / "tasks").mkdir(parents=True)
        for tasks in source.glob("tasks/*.yml"):
            (target / "tasks" / tasks.name).write_text(json.dumps([{"kubeops.cluster.stand_in": said}]))
