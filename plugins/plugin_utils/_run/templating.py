# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Templates a host's variable, and reports a failure in the same way under every ansible-core."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from typing import Any

from ansible.errors import AnsibleError

from .._ansible.inline_vault import as_strings
from . import observed

REASON_LENGTH = 240


class Templating:
    """templar, variables: those of a task."""

    def __init__(self, templar: Any, variables: Mapping[str, Any]) -> None:
        self._templar, self._variables = templar, variables

    def value(self, host: str, name: str, own: Mapping[str, Any] | None = None) -> Any:
        """Raises what the template or its lookups raise. own: the host's entry in hostvars, which is slow to get.

        hostvars lacks the play's variables, and before ansible-core 2.19 it leaves a template with an undefined
        variable as it is. So what fails there, or still looks like a template, is templated again as a task would.
        """
        try:
            found = (self._variables["hostvars"][host] if own is None else own)[name]
        except AnsibleError:
            return self._strictly(host, name)
        return self._strictly(host, name) if templates_in(found) else as_strings(found)

    def _strictly(self, host: str, name: str) -> Any:
        hostvars = self._variables["hostvars"]
        of_task, own = observed.raw(hostvars, self._variables["inventory_hostname"]), observed.raw(hostvars, host)
        play = {key: self._variables[key] for key in self._variables if key not in of_task}
        return as_strings(self._templar.copy_with_new_env(available_variables={**play, **own}).template(own[name]))


def leaves(value: Any) -> Iterator[Any]:
    """The values at any depth that are neither mappings nor lists. Nothing is decrypted."""
    if isinstance(value, (dict, list, tuple)):
        for inner in value.values() if isinstance(value, dict) else value:
            yield from leaves(inner)
    else:
        yield value


def templates_in(value: Any) -> list[str]:
    """The strings with Jinja in a value that was not templated."""
    return [leaf for leaf in leaves(value) if isinstance(leaf, str) and ("{{" in leaf or "{%" in leaf)]


def reason(error: Exception) -> str:
    """The error in one line. Ansible puts the cause last, and may quote the template before it."""
    # A YAML error quotes a line, which may be secret, above a caret.
    text = " ".join(re.sub(r":?\n.*\n +\^", "", str(error)).split())
    text = re.sub(r"^.*original message: |\. String: .*| in \"<unicode string>\"", "", text).rstrip(".")
    text = ". ".join(dict.fromkeys(text.split(". ")))
    return text if len(text) <= REASON_LENGTH else f"...{text[-REASON_LENGTH:]}"
