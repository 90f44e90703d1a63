# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""No module writes a secret among its options into the journal of the node, or into its result."""

from __future__ import annotations

import importlib
import json
import re
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

import pytest
from ansible.module_utils import basic
from ansible.module_utils.basic import AnsibleModule
from ansible.module_utils.common.parameters import PASS_VARS

MODULES = Path(__file__).parents[4] / "plugins" / "modules"
# These run on the controller alone, as action plugins.
WITHOUT_CODE = (
    *("cluster_plan", "fleet_check", "node_step", "preflight"),
    *("role_plan", "submit_plan", "upgrade_plan", "windows_join"),
)
# Ansible finds none of these in the text of a list: a newline, both quotes, a backslash, a letter beyond ASCII.
SECRET = "-----BEGIN PRIVATE KEY-----\ngeheim1'of\"the\\key\ngeheim2-h\u00e4lf\n"
PIECES = ("BEGIN PRIVATE", "geheim")
SECRET_NAME = re.compile(r"passw|secret|token|credential|certificate_?key|pairs|content$", re.IGNORECASE)
# Mappings with keys of the user's choice that become part of a configuration.
OVERLAYS = ("extra", "extra_args", "kubelet", "kube_proxy", "settings", "options")


class SpecificationSeen(Exception):  # noqa: N818 - no error, it ends main()
    """Carries what a module is made of."""

    def __init__(self, kind: type[AnsibleModule], specification: Mapping[str, Any]) -> None:
        super().__init__()
        self.kind = kind
        self.specification = specification


def _module(name: str) -> SpecificationSeen:
    """The class and the options of a module."""

    def init(module: AnsibleModule, argument_spec: Mapping[str, Any], *_args: Any, **_options: Any) -> None:
        raise SpecificationSeen(type(module), argument_spec)

    code = importlib.import_module(f"ansible_collections.kubeops.cluster.plugins.modules.{name}")
    with pytest.MonkeyPatch.context() as patched:
        patched.setattr(AnsibleModule, "__init__", init)
        with pytest.raises(SpecificationSeen) as seen:
            code.main()
    return seen.value


def _is_secret(name: str, option: Mapping[str, Any]) -> bool:
    text = option.get("type", "str") in ("str", "raw", "dict")
    return bool(option.get("no_log", text and SECRET_NAME.search(name)))


def _filled(specification: Mapping[str, Any]) -> Iterator[tuple[str, Any]]:
    """Options that hold a secret, or hold something that does, with a value that has it."""
    for name, option in specification.items():
        inner = dict(_filled(option.get("options") or {}))
        value: Any = SECRET
        if inner or (name in OVERLAYS and option.get("type") != "bool"):
            value = inner or {"deep": [{"token": SECRET}], "password": SECRET}
        elif not _is_secret(name, option):
            continue
        elif option.get("type") == "dict":
            value = {"ca": {"key": SECRET}}
        yield name, [value] if option.get("type") == "list" else value


def _without_conditions(specification: Mapping[str, Any]) -> dict[str, Any]:
    """The same options, none of them required."""
    kept = ("type", "elements", "no_log")
    return {
        name: {key: option[key] for key in kept if key in option}
        | ({"options": _without_conditions(option["options"])} if option.get("options") else {})
        for name, option in specification.items()
    }


def _names() -> list[str]:
    return sorted(path.stem for path in MODULES.glob("*.py") if path.stem not in WITHOUT_CODE)


@pytest.fixture
def journal(monkeypatch: pytest.MonkeyPatch) -> list[str]:
    """What modules log, as text for syslog and with journald's fields."""
    lines: list[str] = []

    class Journal:
        """Stands for systemd's Python binding, which nodes may have."""

        @staticmethod
        def send(**fields: Any) -> None:
            """Take an entry."""
            lines.append(repr(fields) + "\n".join(map(str, fields.values())))

    writer = getattr(basic, "_logging", basic)  # moved in ansible-core 2.22
    monkeypatch.setattr(writer, "has_journal", True)
    monkeypatch.setattr(writer, "journal", Journal, raising=False)
    return lines


def _start(monkeypatch: pytest.MonkeyPatch, seen: SpecificationSeen, options: Mapping[str, Any]) -> AnsibleModule:
    # From ansible-core 2.21 on, results have the options only on request.
    asked = {"_ansible_inject_invocation": True} if "inject_invocation" in PASS_VARS else {}
    given = {**options, **asked, "_ansible_verbosity": 3}
    monkeypatch.setattr(basic, "_ANSIBLE_ARGS", json.dumps({"ANSIBLE_MODULE_ARGS": given}).encode())
    monkeypatch.setattr(basic, "_ANSIBLE_PROFILE", "legacy", raising=False)
    return seen.kind(_without_conditions(seen.specification), supports_check_mode=True)


def _as_shown(line: str, module: AnsibleModule) -> str:
    """From ansible-core 2.22 on, a module returns the values of no_log options, and the controller masks them."""
    if not line or not hasattr(basic, "_secrets"):
        return line
    text = json.dumps({name: value for name, value in json.loads(line).items() if name != "_ansible_new_secrets"})
    for value in module.no_log_values:
        text = text.replace(json.dumps(value), "masked")
    return text


@pytest.mark.parametrize("name", _names())
def test_no_option_with_a_secret_gets_into_journal_or_result(
    name: str, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str], journal: list[str]
) -> None:
    seen = _module(name)
    module = _start(monkeypatch, seen, dict(_filled(seen.specification)))
    with pytest.raises(SystemExit):
        module.exit_json(changed=False)
    with pytest.raises(SystemExit):
        module.fail_json("it failed")
    output = "".join(_as_shown(line, module) for line in capsys.readouterr().out.splitlines())
    assert "Invoked" in "".join(journal)
    assert output.count('"invocation"') == 2
    assert [piece for piece in PIECES if piece in output + "".join(journal)] == []


def test_modules_that_take_secrets_are_found() -> None:
    found = {name for name in _names() if dict(_filled(_module(name).specification))}
    assert {"managed_files", "etcd_ship", "kubeadm_token", "kubeadm_join", "kubeadm_init", "ca_rotation"} <= found


@pytest.mark.usefixtures("journal")
def test_a_join_masks_its_secrets_but_not_the_endpoint(monkeypatch: pytest.MonkeyPatch) -> None:
    secrets = {"token": "abcdef.0123456789abcdef", "certificate_key": "5e" * 32, "encryption_config": SECRET}
    credentials = {**secrets, "endpoint": "api.example.com:6443", "files": {"/etc/webhook.conf": "token: of-the-hook"}}
    module = _start(monkeypatch, _module("kubeadm_join"), {"credentials": credentials})
    assert module.no_log_values == {*secrets.values(), "token: of-the-hook"}


def test_what_is_no_secret_can_be_read_in_the_journal(monkeypatch: pytest.MonkeyPatch, journal: list[str]) -> None:
    entry = {
        "path": "/etc/example",
        "content": SECRET,
        "mode": "0600",
        "validate": "curl https://u:private@example.com/%s",
    }
    _start(monkeypatch, _module("managed_files"), {"files": [entry]})
    text = "".join(journal)
    assert "/etc/example" in text
    assert "https://***@example.com/%s" in text
    assert "private" not in text
