# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin for kubeadm_join: creates join credentials for one node, and revokes them afterwards."""

from __future__ import annotations

import secrets
import string
from typing import Any

from ansible.plugins.action import ActionBase

from ..module_utils._core import clock
from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.module_call import failure
from ..module_utils._kubeadm.plan import NOTHING
from ..module_utils._kubeadm.state import ABSENT
from ..plugin_utils._run.control_plane import NOBODY, PATIENCE_SECONDS, ControlPlanes
from ..plugin_utils._run.observed import node as facts_of_run
from ..plugin_utils._run.several_lines import shown
from ..plugin_utils._run.turns import Turns

MODULE = "kubeops.cluster.kubeadm_join"
TOKEN_MODULE = "kubeops.cluster.kubeadm_token"
ALPHABET = string.ascii_lowercase + string.digits
CERTIFICATE_KEY_BYTES = 32
# The longest time that kubeadm may take on one node.
TURN_SECONDS = 1200.0
# Earlier hosts were started first. One that has not begun by then is running other tasks, such as a rescue.
BEGIN_SECONDS = 60.0
PAUSE_SECONDS = 0.5
INTERNAL = ("needs_control_plane", "forget", "invocation")


class ActionModule(ActionBase):
    """Joins one node: observe it, create credentials, join it, revoke the credentials."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the module's result; no secret is in it."""
        super().run(tmp, task_vars)
        variables = task_vars or {}
        self._control_planes = ControlPlanes(self, variables, without=variables["inventory_hostname"])
        self._turns = Turns.of(self._task)
        self._turns.begin(variables["inventory_hostname"])
        try:
            observed = {"needs_control_plane": True} if self._is_new(variables) else self._join(variables, {})
            if observed.get("failed") or not observed.get("needs_control_plane"):
                return _public(observed)
            return _public(self._join_with_credentials(variables, observed))
        finally:
            self._turns.end(variables["inventory_hostname"])

    def _is_new(self, variables: dict[str, Any]) -> bool:
        """Whether credentials are needed, and nothing must be removed first. The join observes the node again."""
        found = facts_of_run(variables.get("ansible_facts")).get("kubernetes")
        plain = self._task.args.get("on_partial", "fail") == "fail" and not self._task.check_mode
        return plain and bool(found and found["state"] == ABSENT)

    def _join_with_credentials(self, variables: dict[str, Any], observed: dict[str, Any]) -> dict[str, Any]:
        request = self._request(observed)
        host, granted = self._grant(request)
        if granted.get("failed"):
            return self._not_granted(observed, granted)
        revoked = {**request, "state": "absent", "certificates_owner": granted.get("certificates_owner", "")}
        try:
            result = self._let_in(variables, request, granted)
        finally:
            if not self._task.check_mode:
                closed = self._control_planes.run(TOKEN_MODULE, revoked)[1]
        result["control_plane"] = host
        if not self._task.check_mode and closed.get("failed"):
            warning = f"The join credentials could not be revoked. They expire by themselves. {closed['msg']}"
            # A new list: ansible-core 2.21 keeps the module's own, and cannot print text that is appended to it.
            result["warnings"] = [*(result.get("warnings") or ()), warning]
        return result

    def _grant(self, request: dict[str, Any]) -> tuple[str, dict[str, Any]]:
        """Request credentials once every earlier control plane is a voting etcd member or has finished its join."""
        before = [] if self._task.check_mode else self._task.args.get("after") or []
        clock.until(lambda: all(self._turns.begun(node["host"]) for node in before), BEGIN_SECONDS, PAUSE_SECONDS)

        def ask() -> tuple[str, dict[str, Any]]:
            joining = [node for node in before if self._turns.running(node["host"])]
            arguments = {**request, "state": "present", "after": joining}
            host, answer = self._control_planes.run(TOKEN_MODULE, arguments, patience=PATIENCE_SECONDS)
            # While etcd grows from one member to two, it has no quorum until the new one responds.
            silent = joining and answer.get("rule") == NOBODY
            return host, {"waits_for": [node["name"] for node in joining]} if silent else answer

        host, granted = clock.watch(ask, lambda answer: not answer[1].get("waits_for"), TURN_SECONDS, PAUSE_SECONDS)
        if not granted.get("waits_for"):
            return host, granted
        error = KubeopsError(
            f"timed out after {TURN_SECONDS:g} s waiting for earlier control planes to join",
            seen=f"not yet voting etcd members: {', '.join(granted['waits_for'])}",
            fix="find out why these nodes have not joined, then run again",
        )
        return host, {"failed": True, **failure(error)}

    def _let_in(self, variables: dict[str, Any], request: dict[str, Any], granted: dict[str, Any]) -> dict[str, Any]:
        """Join. All checks that can refuse have run before the node is stopped and removed from the cluster."""
        known = {name: granted[name] for name in ("known", "server_version")}
        if request["forget"] != NOTHING and any(granted["known"].values()) and not self._task.check_mode:
            prepared = self._join(variables, {**known, "prepare": True})
            if prepared.get("failed") or not prepared.get("changed"):
                return prepared
            forgotten = self._control_planes.run(TOKEN_MODULE, {**request, "state": "forgotten"})[1]
            if forgotten.get("failed"):
                return {**prepared, **forgotten, "changed": True}
        given = {"credentials": _credentials(request, granted), "certificates_dir": granted.get("certificates_dir", "")}
        return self._join(variables, {**known, **given, "proxy_variables": granted.get("proxy_variables", [])})

    def _request(self, observed: dict[str, Any]) -> dict[str, Any]:
        arguments = self._task.args
        control_plane = arguments["role"] == "control_plane"
        return {
            "token": f"{_random(6)}.{_random(16)}",
            "certificate_key": secrets.token_hex(CERTIFICATE_KEY_BYTES) if control_plane else "",
            "minutes": arguments.get("token_minutes", 15),
            "node": arguments["node"],
            "forget": observed.get("forget", NOTHING),
            "encryption_file": arguments.get("encryption_file", ""),
        }

    def _not_granted(self, observed: dict[str, Any], granted: dict[str, Any]) -> dict[str, Any]:
        """In check mode on new machines there is no control plane yet, so the plan alone is the result."""
        if self._task.check_mode and observed.get("changed") and granted.get("rule") == NOBODY:
            return observed
        return {**observed, **granted, "changed": False}

    def _join(self, variables: dict[str, Any], more: dict[str, Any]) -> dict[str, Any]:
        result: dict[str, Any] = self._execute_module(
            module_name=MODULE, module_args={**self._task.args, **more}, task_vars=variables
        )
        return result


def _credentials(request: dict[str, Any], granted: dict[str, Any]) -> dict[str, Any]:
    """The node's join credentials; check mode creates none."""
    return {
        "endpoint": granted.get("endpoint", ""),
        "token": request["token"],
        "ca_cert_hashes": granted.get("ca_cert_hashes", []),
        "ca_certificate": granted.get("ca_certificate") or "",
        "certificate_key": request["certificate_key"],
        "encryption_config": granted.get("encryption_config") or "",
        "files": granted.get("files") or {},
    }


def _random(length: int) -> str:
    return "".join(secrets.choice(ALPHABET) for _position in range(length))


def _public(result: dict[str, Any]) -> dict[str, Any]:
    return shown({key: value for key, value in result.items() if key not in INTERNAL})
