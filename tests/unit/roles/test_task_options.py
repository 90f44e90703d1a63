# SPDX-License-Identifier: GPL-3.0-or-later
"""Tasks agree with the Python functions that they call, so that a plan and its run cannot differ."""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping
from typing import Any

import pytest
from ansible_collections.kubeops.cluster.plugins.plugin_utils._operations import registry
from ansible_collections.kubeops.cluster.plugins.plugin_utils._run.inputs import parameters

from tests.returned_keys import UnreadableError, returned_keys
from tools import paths, role_tasks
from tools.role_tasks import COLLECTION, Lookup, Task

TASKS = role_tasks.below("roles/*/tasks/**/*.yml", "playbooks/**/*.yml")
COMPUTED = [(task, lookup) for task in TASKS for lookup in role_tasks.lookups(task)]
# Such a variable may belong to a block, whose other tasks do not use it.
COMPUTED = [(task, lookup) for task, lookup in COMPUTED if f"{lookup.variable}." in str(task.options)]
STEPS = [task for task in TASKS if task.module == f"{COLLECTION}node_step"]
PLANS = [task for task in TASKS if task.module == f"{COLLECTION}role_plan"]
REGISTERED = {task.content.get("register") for task in TASKS} | {
    name for task in TASKS if task.module == "ansible.builtin.set_fact" for name in task.options
}
# The lookup would compute all of them again for each one.
TOO_MANY_OPTIONS = 20


def where(task: Task) -> str:
    return f"{task.file}: {task.name}"


def wrong_options(task: Task, lookup: Lookup) -> Iterable[str]:
    """Options that the function computes and the task does not pass on unchanged, and the other way round."""
    keys = returned_keys(registry.function(lookup.reference))
    # A command takes single values as its arguments.
    for key, always in () if task.module == "ansible.builtin.command" else keys.items():
        filters = r"( \| (string|default\(omit\)))?" if always else r" \| default\(omit\)"
        # For Jinja, options.keys is the method of a dictionary.
        value = f"{lookup.variable}[{key!r}]" if hasattr(dict, key) else f"{lookup.variable}.{key}"
        if not re.fullmatch(rf"\{{\{{ {re.escape(value)}{filters} \}}\}}", str(task.options.get(key)).strip()):
            yield f"{key} must be {{{{ {value}{'' if always else ' | default(omit)'} }}}}"
    used = set(re.findall(rf"{lookup.variable}\.(\w+)", str(task.options)))
    yield from (f"{lookup.reference} does not compute {key}" for key in sorted(used - set(keys)))


def wrong_inputs(
    functions: Iterable[Callable[..., Any]], inputs: Iterable[str], per_host: Mapping[str, str]
) -> Iterable[str]:
    given, taken = {*inputs, *per_host}, [parameters(function) for function in functions]
    yield from (f"no function takes {name}" for name in given if not any(name in one for one in taken))
    yield from (f"{name} is missing" for one in taken for name, needed in one.items() if needed and name not in given)
    yield from (f"no task registers {variable}" for variable in per_host.values() if variable not in REGISTERED)


def test_a_task_passes_exactly_the_options_that_its_function_computes() -> None:
    assert len(COMPUTED) > 40
    wrong = [f"{where(task)}: {text}" for task, lookup in COMPUTED for text in wrong_options(task, lookup)]
    assert not wrong, "\n".join(wrong)


def test_a_task_is_skipped_if_its_function_returns_none() -> None:
    for task, lookup in COMPUTED:
        if registry.function(lookup.reference).__annotations__["return"].endswith("| None"):
            assert f"{lookup.variable} | length > 0" in str(task.content.get("when")), where(task)


def test_a_planned_task_runs_the_planned_module_with_no_other_option() -> None:
    planned = {step.options: step for step in registry.STEPS.values() if step.compared}
    for task, lookup in COMPUTED:
        step = planned.get(registry.function(lookup.reference))
        if step:
            assert task.module == COLLECTION + step.module, where(task)
            assert set(task.options) == set(returned_keys(step.options)), where(task)
            assert not (step.disrupts or step.refuse or step.whole_cluster), f"{where(task)} needs node_step"


def test_every_step_has_a_task() -> None:
    called = {registry.function(lookup.reference) for __, lookup in COMPUTED}
    called |= {registry.function(task.options["function"]) for task in STEPS}
    # Some functions only adapt another one for the comparison.
    called |= {registry.STEPS[name].function for name in ("etcd_firewall", "load_balancer_firewall", "etcd_agreed")}
    assert [name for name, step in registry.STEPS.items() if step.function not in called] == []


def test_a_task_passes_the_inputs_that_its_functions_take() -> None:
    calls = [(task, [registry.function(one.reference)], one.inputs, one.per_host) for task, one in COMPUTED]
    for task in (*STEPS, *PLANS):
        name = task.options["function"]
        functions = [registry.function(name)] if task in PLANS else list(registry.step_of(name).functions.values())
        calls.append((task, functions, task.options.get("inputs", {}), task.options.get("per_host", {})))
    wrong = [f"{where(task)}: {text}" for task, *call in calls for text in wrong_inputs(*call)]
    assert not wrong, "\n".join(wrong)


def test_a_function_belongs_to_one_step() -> None:
    functions = [step.function for step in registry.STEPS.values()]
    assert [name for name, step in registry.STEPS.items() if functions.count(step.function) > 1] == []


def test_steps_and_decisions_read_no_result_by_name() -> None:
    """They get results as inputs. Only observed.py names some: those that hold for the whole run."""
    files = [file for file in (paths.ROOT / "plugins/plugin_utils").rglob("*.py") if file.name != "observed.py"]
    texts = [(file.name, file.read_text()) for file in files]
    named = {(file, name) for file, text in texts for name in re.findall(r"""["'](__[\w{}]+)["']""", text)}
    # Host.passed reads the names that its callers give it.
    named.remove(("host.py", "__{name}"))
    passed = {(file, f"__{name}") for file, text in texts for name in re.findall(r'\.passed\(\s*f?"([\w{}]+)"', text)}
    assert len(files) > 50 and named and passed
    patterns = {(file, re.sub(r"\{\w+\}", r"\\w+", name)) for file, name in named | passed}
    assert [(file, one) for file, name in patterns for one in REGISTERED if re.fullmatch(name, str(one))] == []


def test_every_private_variable_that_python_names_is_set_somewhere() -> None:
    def names(pattern: str, *globs: str) -> set[str]:
        files = (file for glob in globs for file in paths.ROOT.glob(glob))
        return {name for file in files for name in re.findall(pattern, file.read_text())}

    read = names(r"""["'](__[a-z]\w*[a-z])["']""", "plugins/plugin_utils/**/*.py", "plugins/action/*.py")
    assert "__preflight_live" in read
    assert read - names(r"__\w+", "roles/**/*.yml", "playbooks/**/*.yml", "tests/integration/etcd/*.py") == set()


def test_node_step_runs_only_what_a_plain_task_cannot() -> None:
    for task in STEPS:
        step = registry.step_of(task.options["function"])
        # failed_when does not apply to the error of a lookup.
        needed = step.whole_cluster or step.disrupts or step.refuse or task.content.get("failed_when") is False
        assert needed or len(returned_keys(step.options)) >= TOO_MANY_OPTIONS, where(task)


def _connection(secure: bool) -> dict[str, Any]:
    return {"url": "", **({"ca_file": ""} if secure else {})}


def _readable(given: dict[str, Any]) -> dict[str, Any] | None:
    if not given:
        return None
    same = ("name", "path")
    return {**_connection(True), **{name: given[name] for name in same}, "mode": given.get("mode")}


def _unreadable(given: dict[str, Any]) -> dict[str, Any]:
    return {"name": "", **given}


def test_keys_are_read_from_the_source_or_not_at_all() -> None:
    assert returned_keys(_readable) == {"url": True, "ca_file": False, "name": True, "path": True, "mode": False}
    with pytest.raises(UnreadableError, match="given"):
        returned_keys(_unreadable)
