# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Action plugin for cert_issue: sends CSRs to the CA host and brings the certificates back."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

from ansible.plugins.action import ActionBase

from ..module_utils._core.paths import ETCD_ROLE_PKI
from ..plugin_utils._run.control_plane import ControlPlanes

MODULE = "kubeops.cluster.cert_issue"
SIGN_MODULE = "kubeops.cluster.cert_sign"
LEAF = ("common_name", "organizations", "dns_names", "ip_addresses", "usages")
INTERNAL = ("requests", "invocation")


class ActionModule(ActionBase):
    """Fetches the CA certificate, gets this host's CSRs, has them signed, and installs the result."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return the module's result with the plan that was carried out."""
        super().run(tmp, task_vars)
        self._variables = task_vars or {}
        authority = self._authority_host([])
        if authority.get("rule") == "unreachable":
            return self._with_unreachable_authority(authority)
        if authority.get("failed"):
            return self._without_authority(authority)
        planned = self._here({"ca_certificate": authority["ca_certificate"]})
        if planned.get("failed") or not planned.get("requests"):
            return _public(planned)
        return self._sign_and_install(planned, authority["ca_certificate"])

    def _sign_and_install(self, planned: dict[str, Any], ca_certificate: str) -> dict[str, Any]:
        requests: Mapping[str, str] = planned["requests"]
        answer = self._authority_host([self._request(path, csr) for path, csr in requests.items()])
        if answer.get("failed"):
            return {**_public(answer), "changed": False}
        signed = dict(zip(requests, answer["certificates"]))
        installed = self._here({"ca_certificate": ca_certificate, "signed": signed})
        return _public({**planned, **installed} if installed.get("failed") else planned)

    def _request(self, path: str, csr: str) -> dict[str, Any]:
        entry = next(entry for entry in self._task.args["certificates"] if entry["cert"] == path)
        return {"csr": csr, **{name: entry[name] for name in LEAF if name in entry}}

    def _authority_host(self, requests: list[dict[str, Any]]) -> dict[str, Any]:
        arguments = self._task.args
        authority = arguments.get("authority") or {}
        host = str(authority.get("host", ""))
        if host not in self._variables["hostvars"]:
            message = f"authority.host {host!r} is not in the inventory. Fix: set it to the host that has the CA."
            return {"failed": True, "msg": message}
        sign = {"cert": authority.get("cert"), "key": authority.get("key"), "requests": requests}
        if "valid_for" in arguments:
            sign["valid_for"] = arguments["valid_for"]
        others = ControlPlanes(self, self._variables)
        hosts = candidates(host, str(sign["key"]), self._variables["groups"].get("etcd") or ())
        return from_holder(others.run_on(name, SIGN_MODULE, sign) for name in hosts)

    def _here(self, more: dict[str, Any]) -> dict[str, Any]:
        result: dict[str, Any] = self._execute_module(
            module_name=MODULE, module_args={**self._task.args, **more}, task_vars=self._variables
        )
        return result

    def _with_unreachable_authority(self, answer: dict[str, Any]) -> dict[str, Any]:
        """The CA host may be down for maintenance as long as no certificate needs renewal."""
        planned = self._here({"plan_only": True})
        if not planned.get("failed") and not planned.get("changed"):
            self._display.warning(f"The CA host is {answer['msg']}; no certificate on this host needs renewal.")
            return _public(planned)
        due = "; ".join(f"{step['target']}: {step['reason']}" for step in planned.get("plan", ()))
        seen = due or planned.get("msg", "")
        message = (
            f"The CA host is {answer['msg']}, so certificates cannot be issued. Seen: {seen}. Fix: make the CA host "
            "reachable, then run again."
        )
        return {**answer, "changed": False, "msg": message}

    def _without_authority(self, answer: dict[str, Any]) -> dict[str, Any]:
        """In check mode, before the CA exists, report every certificate as one to issue."""
        if self._task.check_mode and answer.get("rule") == "ca_missing":
            paths = [entry["cert"] for entry in self._task.args["certificates"]]
            steps = [{"action": "issue", "target": path, "reason": "the CA would be created first"} for path in paths]
            return {"changed": True, "plan": steps, "issued": paths}
        return _public(answer)


def candidates(host: str, key: str, etcd_hosts: Sequence[str]) -> list[str]:
    """The hosts to try. The etcd CA is on the host that was first at creation, but inventories get reordered."""
    is_etcd_ca = key == f"{ETCD_ROLE_PKI}/ca.key" and host in etcd_hosts
    return [host, *sorted(set(etcd_hosts) - {host})] if is_etcd_ca else [host]


def from_holder(answers: Iterable[dict[str, Any]]) -> dict[str, Any]:
    """The answer of the first host that has the CA. If none has it, an unreachable host may be the one."""
    failures = []
    for answer in answers:
        if answer.get("rule") not in ("ca_missing", "unreachable"):
            return answer
        failures.append(answer)
    return next((answer for answer in failures if answer["rule"] == "unreachable"), failures[0])


def _public(result: dict[str, Any]) -> dict[str, Any]:
    return {key: value for key, value in result.items() if key not in INTERNAL}
