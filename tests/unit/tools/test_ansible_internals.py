# SPDX-License-Identifier: GPL-3.0-or-later
from __future__ import annotations

from pathlib import Path

import pytest

from tools.checks.ansible_internals import PACKAGE, findings

ACTION = "class ActionModule(ActionBase):\n    def run(self):\n        "
SHARED = {Path("plugins/plugin_utils/_run/base.py"): "class Ours(ActionBase): pass"}


@pytest.mark.parametrize(
    ("source", "named"),
    [
        (f"{ACTION}self._connection.close()", "self._connection"),
        (f"{ACTION}self._play_context = None", "self._play_context"),
        (f"{ACTION}super()._find_needle('files', 'a')", "self._find_needle"),
        (f"{ACTION}self._task._uuid", "self._task._uuid"),
        (f"{ACTION.replace('ActionBase', 'base.Ours')}self._transfer_file()", "self._transfer_file"),
        ("class Quiet(AnsibleModule):\n    def _log_invocation(self): pass", "self._log_invocation"),
        ("def helper(action): return action._task", "action._task"),
        ("Display()._final_q = None", "Display()._final_q"),
        ("Display().display = print", "replacing Display().display"),
        ("getattr(result, '_result')", "_result"),
        ("hostvars.raw_get('cp1')", "hostvars.raw_get"),
        ("result['_ansible_no_log']", "the key _ansible_no_log"),
        ("from ansible.utils.vars import load_extra_vars", "ansible.utils.vars.load_extra_vars"),
        ("from ansible.module_utils import _internal", "ansible.module_utils._internal"),
        ("import ansible.executor.module_common", "ansible.executor.module_common"),
        ("sys.meta_path.insert(0, finder)", "sys.meta_path"),
        ("backend._rsa_skip_check_key = True", "backend._rsa_skip_check_key"),
    ],
)
def test_an_internal_is_found_only_outside_the_package(source: str, named: str) -> None:
    (found,) = findings({**SHARED, Path("plugins/action/one.py"): source})
    assert found.startswith("plugins/action/one.py:") and f": {named} is not public" in found
    assert not list(findings({**SHARED, PACKAGE / "one.py": source}))


@pytest.mark.parametrize(
    "source",
    [
        f"{ACTION}self._execute_module(module_args=self._templar.template(self._task.args))",
        f"{ACTION}self._own_method()",
        "class Client:\n    def close(self): self._connection.close()",
        "url._replace(netloc='')",
        "from ansible import constants\nfrom ansible.plugins.action import ActionBase\nfrom .._ansible import actions",
    ],
)
def test_the_interface_for_plugins_and_our_own_names_pass(source: str) -> None:
    assert not list(findings({Path("plugins/action/one.py"): source}))
