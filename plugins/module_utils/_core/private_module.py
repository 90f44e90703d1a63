# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""An AnsibleModule for options with nested secrets.

Ansible writes a module's options into the journal of the node. It turns a list or a mapping into text first and then
looks for the secrets in that text, where a newline is ``\\n`` and a quote may be ``\\'``: it finds none that has one.
So the module starts with ``no_log``, under which Ansible logs nothing, and then writes that entry itself.

It also masks ``no_log_values`` in its result: from ansible-core 2.22 on, Ansible ignores what a module adds there.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Mapping
from typing import Any

from ansible.module_utils.basic import AnsibleModule

HIDDEN = "(hidden)"
MASK = "********"
# Names of options, and below an option whose keys are free, such as an overlay of kubeadm's configuration.
_SECRET_NAME = re.compile(r"passw|secret|token|credential|certificate_?key|header|content$|^options$", re.IGNORECASE)
_LOGIN = re.compile(r"//[^/@\s]+@")


def shown(options: Mapping[str, Any], spec: Mapping[str, Any]) -> dict[str, Any]:
    """Return a module's options with secrets masked.

    Masks options marked no_log and, if the specification says nothing, those named like a secret. In a URL, only the
    credentials are masked.
    """
    return {name: _shown(str(name), value, spec.get(name) or {}) for name, value in options.items()}


def _shown(name: str, value: Any, option: Mapping[str, Any]) -> Any:
    if value and option.get("no_log", _SECRET_NAME.search(name) is not None):
        return HIDDEN
    if isinstance(value, Mapping):
        return shown(value, option.get("options") or {})
    if isinstance(value, (list, tuple)):
        # The elements have the name of their list.
        return [_shown(name, element, option) for element in value]
    return _LOGIN.sub("//***@", value) if isinstance(value, str) else value


def masked(value: Any, secrets: Collection[str]) -> Any:
    """Return a part of a result, with these secrets masked in all of its strings."""
    if isinstance(value, Mapping):
        return {name: masked(child, secrets) for name, child in value.items()}
    if isinstance(value, (list, tuple)):
        return [masked(child, secrets) for child in value]
    if isinstance(value, str):
        # The longest first: one secret may be a line of another.
        for secret in sorted((hidden for hidden in secrets if hidden and hidden in value), key=len, reverse=True):
            value = value.replace(secret, MASK)
    return value


class PrivateModule(AnsibleModule):
    """Masks secret options in the journal and in results."""

    def __init__(self, *given: Any, **named: Any) -> None:
        self._starting, self._task_has_no_log = True, False
        super().__init__(*given, **named)
        self._starting = False
        options = shown(self.params, self.argument_spec)
        self.log("Invoked with " + " ".join(f"{name}={value}" for name, value in options.items()), options)

    @property
    def no_log(self) -> bool:
        """True while the module starts. The constructor's argument would not do: the task's keyword replaces it."""
        return self._starting or self._task_has_no_log

    @no_log.setter
    def no_log(self, value: bool) -> None:
        self._task_has_no_log = value

    def warn(self, warning: str, **named: Any) -> None:
        """Add a warning to the result."""
        super().warn(masked(warning, self.no_log_values), **named)

    def exit_json(self, **kwargs: Any) -> None:
        """Exit with a result."""
        super().exit_json(**self._result(kwargs))

    def fail_json(self, msg: str, **kwargs: Any) -> None:
        """Exit with an error."""
        super().fail_json(**self._result({"msg": msg, **kwargs}))

    def _result(self, keys: Mapping[str, Any]) -> dict[str, Any]:
        invocation = {"module_args": shown(self.params, self.argument_spec)}
        return dict(masked({"invocation": invocation, **keys}, self.no_log_values))
