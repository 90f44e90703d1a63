# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Controller side of live_settings: compares the running cluster's settings with each host's inventory."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from functools import cache
from typing import Any, cast

import yaml
from ansible import constants
from ansible.errors import AnsibleError
from ansible.plugins.action import ActionBase
from ansible.utils.display import Display

from ..module_utils._core import clock
from ..module_utils._core.errors import KubeopsError
from ..module_utils._core.finding import some
from ..module_utils._core.live_model import ForRoles, LiveSettings, Probed
from ..module_utils._core.module_call import failure
from ..module_utils._health.system_objects import config_maps
from ..module_utils._kubeadm import by_hand, cluster_configuration, first_change
from ..module_utils._kubeadm.identity import Identity
from ..plugin_utils._inventory import etcd_pin, extra_vars, live_settings
from ..plugin_utils._inventory.secret_text import HIDDEN
from ..plugin_utils._operations.adopt import live_cluster
from ..plugin_utils._run import observed
from ..plugin_utils._run.control_plane import GROUP, ControlPlanes
from ..plugin_utils._run.host import ROLES, of_task
from ..plugin_utils._run.vault import Vault

MODULE = "kubeops.cluster.live_settings"
IDENTITY = "kubeops.cluster.cluster_identity"
MANUAL = live_settings.MANUAL
REFUSE = "refuse"
# Set by a playbook that applies no settings, and has edited the manifests itself.
QUIET = "__preflight_live_quiet"
PREFIXES = ("kubeops_", "control_plane_")

display = Display()


class ActionModule(ActionBase):
    """Runs once for all hosts of the play."""

    BYPASS_HOST_LOOP = True

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """Return each host's variables; none if no control plane node responds."""
        super().run(tmp, task_vars)
        variables, began = task_vars or {}, clock.now().timestamp()
        host, answer = ControlPlanes(self, variables, may_be_empty=True).run(MODULE, {})
        try:
            return {**self.evaluate(host, answer, variables, quiet=bool(variables.get(QUIET))), "observed_at": began}
        except KubeopsError as error:
            return {"failed": True, **failure(error)}

    def evaluate(
        self, host: str, answer: Mapping[str, Any], variables: Mapping[str, Any], *, quiet: bool
    ) -> Mapping[str, Any]:
        """The result for a control plane node's answer. quiet: without warnings about what a run would change."""
        result: LiveSettings = {"changed": False, "kept": {}, "manual": {}, "pod_subnets": []}
        result.update({"idle_windows": False, "control_plane": host})
        if not host:
            return result
        if answer.get("failed"):
            return {**result, **answer}
        live: Probed | None = answer.get("live")
        if not live:
            return result
        try:
            found = compare(live, variables)
        except ValueError as error:
            return {
                **result,
                "failed": True,
                "msg": f"{error}. Fix: set the same value on all control plane nodes, or set {MANUAL} to drop.",
            }
        kept = {host: facts(values, extra_vars.current()) for host, values in found.kept.items()}
        encrypted = self._encrypted(variables, found.kept)
        hidden = dict.fromkeys(encrypted, HIDDEN)
        show({host: {name: hidden.get(name, values[name]) for name in values} for host, values in kept.items()})
        # add_nodes leaves the other nodes as they are.
        warnings = found.warnings("the next create_cluster" if "kubeops_joining" in variables else "this run")
        # During a migration, nothing but the migration applies the inventory.
        for warning in () if quiet or live.get("migration") else warnings:
            display.warning(warning)
        self._warn_of_rename(cluster_configuration.cluster_name(live["cluster"]), variables)
        for_roles = cast(ForRoles, {name: live.get(name) for name in ForRoles.__annotations__})
        settings: LiveSettings = {
            **result,
            "kept": kept,
            "manual": found.manual,
            "as_stored": found.as_stored,
            "kubelet_config_lost": bool(config_maps.defect("kubelet", live["kubelet"])),
            "shared_kubelet": first_change.digests(live["kubelet"]),
            "encrypted": encrypted,
        }
        return {**settings, **for_roles}

    def _encrypted(self, variables: Mapping[str, Any], kept: Mapping[str, Mapping[str, Any]]) -> list[str]:
        """A kept mapping includes the inventory's entries. These facts have some from Ansible Vault."""
        vault = Vault(of_task(self, variables))
        merged = (name for own in kept.values() for name in own if name in variables and live_settings.is_shared(name))
        names = dict.fromkeys(name for name in merged if name in vault)
        return [*{**names, **facts(names, extra_vars.current())}]

    def _warn_of_rename(self, name: str, variables: Mapping[str, Any]) -> None:
        """Another name can also mean that the inventory points at the wrong cluster."""
        names = ("kubeops_cluster_name", live_settings.EXTRA)
        given = {variable: variables[variable] for variable in names if variable in variables}
        try:
            wanted = live_settings.wanted_name(self._templar.template(given))
        except AnsibleError:
            return  # preflight reports a template that fails
        if name and wanted and wanted != name:
            __, seen = ControlPlanes(self, variables).run(IDENTITY, {"name": name})
            identity = Identity(name, seen.get("api", ""), seen.get("ca_fingerprint", ""), nodes=seen.get("nodes", ()))
            display.warning(identity.rename(wanted))


@dataclass(frozen=True)
class Found:
    """The variables to keep by host, the settings that inventory variables remove, and manual manifest edits."""

    kept: dict[str, dict[str, Any]]
    lost: dict[str, list[str]]
    manual: dict[str, Any]
    as_stored: dict[str, Any] = field(default_factory=dict)
    overridden: tuple[str, ...] = ()

    def warnings(self, run: str = "this run") -> list[str]:
        """Say what the user may not expect of a run."""
        taken = [
            f"the cluster's configuration has {', '.join(names)}, but {variable} does not, so {run} removes it. To "
            "keep it, add it to the variable."
            for variable, names in self.lost.items()
        ]
        lines = "; ".join(by_hand.lines(by_hand.read(self.manual)))
        by_whom = (
            f"Static pod manifests were edited manually: {lines}. A run that changes the same component will stop. "
            f"Set {MANUAL} to keep, which makes flags and hostPath volumes cluster settings, or to drop. "
            "Other edits need a kubeadm patch in kubeops_patches."
        )
        despite = [f"{text}, although {MANUAL} is keep. To keep it, edit that variable." for text in self.overridden]
        return [*taken, *despite, *([by_whom] if lines else []), *etcd_pin.stale_pins(self.kept.values())]


def compare(answer: Probed, variables: Mapping[str, Any]) -> Found:
    """Compare the running cluster's settings with each host's variables."""
    groups, hostvars = variables["groups"], variables["hostvars"]
    hosts = {host: given(hostvars[host], observed.raw(hostvars, host)) for host in variables["ansible_play_hosts_all"]}
    known = {name for values in hosts.values() for name in values}
    of_play = {name: value for name, value in variables.items() if name not in known and not _is_default(name, value)}
    play = given(of_play, of_play)
    live = live_cluster.read(answer, groups, {*known, *play})
    policies = {str({**play, **hosts[host]}.get(MANUAL, REFUSE)) for host in groups.get(GROUP, []) if host in hosts}
    to_keep = by_hand.together(by_hand.read(answer["manual"])) if policies == {"keep"} else {}
    live = live_settings.with_manual(live, to_keep)
    advertised = answer.get("advertised", {})
    nodes = [
        live_settings.Registered(name, tuple(ips), advertised.get(name, "")) for name, ips in answer["nodes"].items()
    ]
    kept = {
        host: {
            **live_settings.kept(live, {**play, **values}),
            **live_settings.of_node(nodes, host, str(hostvars[host].get("ansible_host", host)), {**play, **values}),
        }
        for host, values in hosts.items()
    }
    lost: dict[str, list[str]] = {}
    overridden: dict[str, None] = {}
    for values in ({**play, **hosts[host]} for host in groups.get(GROUP, []) if host in hosts):
        lost.update(live_settings.taken_away(live, values))
        overridden.update(dict.fromkeys(live_settings.overridden(to_keep, values)))
    unkept = by_hand.not_keepable(by_hand.read(answer["manual"])) if "keep" in policies else {}
    manual = answer["manual"] if REFUSE in policies else unkept
    kept = {host: values for host, values in kept.items() if values}
    return Found(kept, lost, manual, live_settings.as_stored(live), tuple(overridden))


def facts(kept: Mapping[str, Any], extra: Mapping[str, Any]) -> dict[str, Any]:
    """Name the facts so that they take effect: an extra variable overrides a fact, but Host prefers __NAME."""
    return {f"__{name}" if name in extra else name: value for name, value in kept.items()}


def _is_default(name: str, value: Any) -> bool:
    """Whether the value is only the role's default, because the play includes the role."""
    return name in role_defaults() and bool(value == role_defaults()[name])


@cache
def role_defaults() -> Mapping[str, Any]:
    """Those of the role control_plane, without their templates rendered, as a task gets them."""
    text = (ROLES / "control_plane" / "defaults" / "main.yml").read_text(encoding="utf-8")
    return dict(yaml.safe_load(text))


def given(variables: Mapping[str, Any], untemplated: Mapping[str, Any]) -> dict[str, Any]:
    """Return the variables that are set. For most, only their presence matters, so their values are not read.

    A null counts as unset, or a line without a value would revert the cluster's setting. A null mapping is empty.
    """
    names = [name for name in variables if name.startswith(PREFIXES)]
    looked_into = {name: _value(variables, name) for name in names if name == MANUAL or live_settings.is_mapping(name)}
    return {**{name: True for name in names if untemplated.get(name, ...) is not None}, **looked_into}


def _value(variables: Mapping[str, Any], name: str) -> Any:
    """None if the template fails. The inventory check reports that later."""
    try:
        value = variables[name]
    except Exception:  # its template fails
        value = None
    if name == MANUAL:
        return value
    return dict(value) if isinstance(value, Mapping) else {}


def show(kept: Mapping[str, Mapping[str, Any]]) -> None:
    """Print the kept settings, because Ansible does not print a successful result."""
    by_setting: dict[str, list[str]] = {}
    for host, values in kept.items():
        for name, value in values.items():
            by_setting.setdefault(f"{name}: {value}", []).append(host)
    if by_setting:
        display.display(
            "These variables are not set in the inventory, so the cluster's current values are kept:",
            color=constants.COLOR_VERBOSE,
        )
    for setting, hosts in sorted(by_setting.items()):
        display.display(f"  {setting} ({some(hosts)})", color=constants.COLOR_VERBOSE)
