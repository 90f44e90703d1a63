# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""preflight: collects the play's data, applies the rules, prints one table of findings, and fails on errors."""

from __future__ import annotations

import json
import os
import re
from collections.abc import Collection, Iterable, Iterator, Mapping
from dataclasses import replace
from datetime import date
from functools import partial
from importlib.util import find_spec
from pathlib import Path
from typing import TYPE_CHECKING, Any

import yaml
from ansible import constants
from ansible.errors import AnsibleActionFail, AnsibleError
from ansible.parsing.dataloader import DataLoader
from ansible.utils.display import Display

from ..module_utils._core import clock, saved_text
from ..module_utils._core import finding as findings_of
from ..module_utils._core.finding import ERROR, WARNING, Finding
from ..module_utils._operations.take_over.kubelet import filters_addresses
from ..module_utils._version.releases import AS_OF, KNOWN
from ..plugin_utils._ansible.inline_vault import as_strings
from ..plugin_utils._inventory import extra_vars, playbook_inputs, secret_text
from ..plugin_utils._inventory import groups as other_groups
from ..plugin_utils._inventory.groups import Joining
from ..plugin_utils._inventory.host_networks import host_networks
from ..plugin_utils._inventory.kubespray import names as kubespray
from ..plugin_utils._inventory.model import Inventory, Surroundings
from ..plugin_utils._inventory.playbooks import BY_NAME, REPORT
from ..plugin_utils._inventory.schema import CONTROL_PLANE, GROUPS, LEFT_ALONE, PREFIX, VARIABLES
from ..plugin_utils._inventory.sizes import in_bytes
from ..plugin_utils._operations.charts import cilium
from ..plugin_utils._operations.etcd import decrypted
from ..plugin_utils._output.report import existing as report
from ..plugin_utils._rules.inventory import rules as inventory_rules
from ..plugin_utils._rules.inventory import (
    rules_inputs,
    rules_names,
    rules_no_effect,
    rules_numbers,
    rules_playbook,
    rules_times,
    rules_variables,
)
from ..plugin_utils._rules.inventory.rules_playbook import TEMPLATE_RULE, not_templated
from ..plugin_utils._rules.inventory.rules_windows import WINDOWS, reachable
from ..plugin_utils._rules.preflight import rules as node_rules
from ..plugin_utils._rules.preflight import rules_etcd, rules_kubespray
from ..plugin_utils._rules.preflight.model import Observed, Thresholds
from ..plugin_utils._rules.preflight.targets import targets
from ..plugin_utils._run import (
    admin_kubeconfig,
    inventory_sources,
    kubespray_variables,
    observed,
    role_arguments,
    run_inputs,
    several_lines,
    templating,
)
from ..plugin_utils._run.host import OnceForAllHosts, named, of_task
from ..plugin_utils._run.output_path import output_path, warn_if_lost
from ..plugin_utils._run.playbook_run import inventories, playbooks, started
from ..plugin_utils._run.templating import templates_in
from ..plugin_utils._run.vault import Vault

if TYPE_CHECKING:
    from ..module_utils._core.live_model import LiveSettings

PHASES = ("playbook", "arguments", "given", "inventory", "nodes")
# Other tools' variables, read for hosts that are mapped to this collection's groups.
THEIR_VARIABLES = ("ip", "access_ip", "etcd_data_dir")
OTHER_VARIABLES = (
    "ansible_connection",
    "ansible_host",
    "ansible_shell_type",
    "cni_manifest",
    "cni_manifest_sha256",
    "cni_policy_image",
    "container_runtime_config_overrides",
    "container_runtime_cri_dockerd",
    "container_runtime_packages",
    "container_runtime_repository",
    "container_runtime_source",
    "control_plane_kubelet_extra_args",
    "etcd_data_dir",
    "etcd_source",
    "etcd_download_url",
    "kubernetes_packages_bin_dir",
    "load_balancer_monitor_port",
    "node_prep_modules",
    "node_prep_nvidia_repository",
    "windows_worker_containerd_version",
    "windows_worker_kubelet_config",
    "windows_worker_sandbox_image",
    "windows_worker_source",
    "worker_kubelet_extra_args",
)
# Parts of the result that are hosts, and what they are called.
SHARED = {variable.name for variable in VARIABLES if variable.same or variable.control_plane_same}
NAMED = {
    "left_out": "Not part of this run",
    "without_role": f"Skipped, because they are in none of the groups {', '.join(GROUPS)}",
}
# Large variables that Ansible sets for every host.
NOT_THE_USERS = ("groups", "ansible_facts", "vars")
TEMPLATE = re.compile(r"\{[{%].*?[}%]\}", re.DOTALL)
MOST_BYTES = 1024 * 1024
BUNDLE_ENVIRONMENT = "KUBEOPS_BUNDLE"

display = Display()


class ActionModule(OnceForAllHosts):
    """Runs one phase of the checks."""

    def run(self, tmp: str | None = None, task_vars: dict[str, Any] | None = None) -> dict[str, Any]:
        """One phase: its findings as result, as a table, and as the failure."""
        result: dict[str, Any] = super().run(tmp, task_vars)
        __, options = self.validate_argument_spec(
            argument_spec={
                "phase": {"type": "str", "required": True, "choices": list(PHASES)},
                "ignore": {"type": "dict", "default": {}},
                "end_of_life": {"type": "str", "choices": [WARNING, ERROR], "default": WARNING},
                "thresholds": {"type": "dict", "default": {}},
                "reachability": {"type": "str", "default": ""},
                "needs": {"type": "list", "elements": "str", "default": []},
                "requires": {"type": "list", "elements": "str", "default": []},
                "variables": {"type": "list", "elements": "str", "default": []},
                "hosts": {"type": "list", "elements": "str", "default": []},
                "playbook": {"type": "str", "default": ""},
                "drill": {"type": "bool", "default": False},
            }
        )
        variables = self._variables = task_vars or {}
        self._vault = Vault(of_task(self, variables))
        if options["phase"] == "arguments":
            return {**result, **role_arguments.validate("preflight", self._templar, variables)}
        new = self._joining(variables) if options["phase"] != "playbook" or options["needs"] else []
        if options["phase"] == "playbook":
            decrypted.directory()  # removes the snapshots and keys that killed runs left on the controller
            return self._playbook(result, variables, options, new)
        inventory, broken = self._inventory(variables, new)
        around = surroundings(inventory, options["end_of_life"], self._loader)
        if options["phase"] == "given":
            found = inventory_rules.check(inventory, around)
            if variables.get("playbook_takes_over"):  # it empties kubeops_external_etcd, and checks again
                found = [item for item in found if item.rule not in ("groups.two_etcd", "variables.etcd_extra_args")]
            certain = [
                *broken,
                *(finding for finding in found if not inventory_rules.left_to_the_cluster(inventory, finding)),
            ]
            # The phase inventory shows the warnings. By then, the cluster's values are merged into some variables.
            result["for_later"] = {
                "findings": [finding.as_dict() for finding in self._between_hosts(variables, inventory)]
            }
            errors = any(finding.level == ERROR for finding in certain)
            return self._conclude(result, certain if errors else [], options["ignore"])
        if options["phase"] == "inventory":
            found = [*broken, *rules_playbook.translated(new), *inventory_rules.check(inventory, around)]
            found += rules_numbers.check(inventory, self._texts(variables))
            found += self._misread(variables, inventory, rules_times.OF_CLUSTER)
            earlier = (variables.get("__preflight_given") or {}).get("for_later")
            found += reported([earlier]) if earlier else self._between_hosts(variables, inventory)
            found += admin_kubeconfig.findings(self._templar.template(variables.get(admin_kubeconfig.VARIABLE, "")))
            strays = other_groups.without_role(inventory.groups)
            result["release_data"] = {"as_of": str(AS_OF), "age_days": KNOWN.age(around.today)}
            alone = inventory.group(LEFT_ALONE)
            result["without_role"] = [host for hosts in strays.values() for host in hosts if host not in alone]
            if not errors_left(found, options["ignore"]):
                port = observed.live(variables).get("cilium_port")
                result["targets"] = {host: targets(inventory, host, port) for host in inventory.hosts}
                result["host_networks"] = host_networks(
                    ip for host in inventory.hosts for ip in inventory.node_ips(host)
                )
        else:
            seen = observe(variables, inventory, around, options["reachability"])
            if seen.cilium_at_pod_sockets:
                seen = replace(seen, cilium_from_chart=cilium.from_chart(of_task(self, variables)))
            found = node_rules.check(seen, thresholds(options["thresholds"]))
            if kubespray.control_planes(variables["groups"]):
                reader = kubespray_variables.Reader(self._templar, variables, self._vault)
                theirs = {host: reader.of_host(host) for host in seen.facts}
                found += rules_kubespray.check(seen, theirs)
            result["left_out"] = list(seen.left_out)
        return self._conclude(result, found, options["ignore"])

    def _playbook(
        self, result: dict[str, Any], variables: Mapping[str, Any], options: Mapping[str, Any], new: list[Joining]
    ) -> dict[str, Any]:
        """The phase playbook."""
        hosts = {name: named(self._templar.template(variables.get(name))) for name in options["hosts"]}
        found_in = environments(variables, new, drill=options["drill"])
        run = started(variables, options, self._task.tags, hosts, found_in)
        broken: list[Finding] = []
        samples = self._samples(variables, new, options["variables"], broken)
        found = rules_playbook.check(samples, run, broken)
        found += self._misread(variables, samples, options["variables"]) if run.selected else []
        found += self._differing(variables, samples, options["variables"]) if run.selected else []
        for host in samples.variables if run.selected else ():
            found += extra_vars.wrong_types(host, variables["hostvars"][host])
        if run.selected:
            raw = {host: observed.raw(variables["hostvars"], host) for host in variables["groups"].get("all", ())}
            members = {*samples.hosts}
            found += ignored_variables(variables, raw, self._loader, members, check_mode=self._task.check_mode)
            in_run = {host: raw[host] for host in variables["ansible_play_hosts_all"] if host in members}
            reported_errors = {finding.variable for finding in found if finding.level == ERROR}
            invalid = role_arguments.of_playbooks(playbooks(self._loader)[0], in_run, self._templar, variables)
            found += [finding for finding in invalid if finding.variable not in reported_errors]
        if not variables["groups"].get("all"):
            found = [*not_plain(inventories(), self._loader)] or found
        declared, here = BY_NAME.get(options["playbook"]) if run.selected else None, of_task(self, variables)
        found += dict.fromkeys(run_inputs.findings(declared, here, variables)) if declared else []
        result["refuses_stopped"] = run.selected and (declared is None or declared.refuses_stopped)
        result["refuses_too_old"] = run.selected and (declared is None or declared.refuses_too_old)
        own_page = declared and REPORT in declared.shared and run_inputs.is_given(variables, REPORT)
        if own_page:
            found += filter(None, [report.replaced(str(here[REPORT]))])
        result["report"] = report_of(samples) if run.selected and not own_page else {}
        if result["report"]:
            found += filter(None, [report.fault(**result["report"])])
        result["joining"] = [
            {"host": joining.host, "group": joining.group, **joining.variables} for joining in new if run.selected
        ]
        result["joining"] += [{"host": host, "group": LEFT_ALONE} for host in left_alone(variables, new)]
        implicit = kubespray.implicit_members(variables["groups"]) if run.selected else []
        result["joining"] += [{"host": host, "group": kubespray.CLUSTER} for host in implicit]
        return self._conclude(result, found, options["ignore"])

    def _between_hosts(self, variables: Mapping[str, Any], inventory: Inventory) -> list[Finding]:
        """Cluster-wide variables that differ between hosts."""
        kept = observed.live(variables).get("kept") or {}
        found = [*rules_no_effect.of_other_hosts(inventory, kept), *rules_no_effect.of_roles(inventory)]
        return [self._without_secrets(finding) for finding in found]

    def _texts(self, variables: Mapping[str, Any], more: Iterable[Path] = ()) -> Iterator[str]:
        for path in (*inventory_sources.files(variables), *more):
            yield read_content(str(path), self._loader).decode("utf-8", "replace")

    def _misread(self, variables: Mapping[str, Any], inventory: Inventory, names: Collection[str]) -> list[Finding]:
        """Values that YAML has changed, also in the files that the variables read with a lookup."""
        own = observed.raw(variables["hostvars"], inventory.hosts[0]) if inventory.hosts else {}
        templates = templates_in([own.get(name) for name in names])
        looked_up = inventory_sources.named_in(templates, str(own.get("inventory_dir") or ""))
        return list(rules_times.check(inventory, names, self._texts(variables, looked_up)))

    def _differing(self, variables: Mapping[str, Any], samples: Inventory, names: Collection[str]) -> list[Finding]:
        """The playbook reads these variables from one control plane node."""
        hosts = samples.control_planes if names else ()
        values = {host: self._host(variables, host, [], ()) for host in hosts}
        found = rules_variables.differing(Inventory({CONTROL_PLANE: hosts}, values), Surroundings(date.min))
        return [replace(finding, level=WARNING) for finding in found if finding.variable in names]

    def _joining(self, variables: Mapping[str, Any]) -> list[Joining]:
        """Hosts that are mapped to this collection's groups from other tools' groups or by kubeops_groups."""
        groups = variables["groups"]
        given = self._templar.template(variables.get("kubeops_groups") or {})
        names = other_groups.translation(groups, given if isinstance(given, Mapping) else {})
        hosts = {host for theirs in names.values() for name in theirs for host in groups.get(name, ())}
        broken: list[Finding] = []
        own = {host: self._host(variables, host, broken, THEIR_VARIABLES) for host in hosts}
        # A default must not replace them. Later phases report them.
        for finding in broken:
            own[finding.hosts[0]][finding.variable] = None
        return other_groups.joining(groups, names, own)

    def _samples(
        self, variables: Mapping[str, Any], new: list[Joining], names: list[str], broken: list[Finding]
    ) -> Inventory:
        """All groups, and the variables of one host of each: enough to see of what type they are."""
        groups = other_groups.joined(variables["groups"], new)
        some = {groups[name][0] for name in GROUPS if groups.get(name)}
        return Inventory(groups, {host: self._host(variables, host, broken, names) for host in some})

    def _inventory(self, variables: Mapping[str, Any], new: list[Joining]) -> tuple[Inventory, list[Finding]]:
        """The inventory, and a finding for every variable that cannot be templated."""
        groups = other_groups.joined(variables["groups"], new)
        if groups.get(LEFT_ALONE):
            groups[WINDOWS] = [host for host in groups[WINDOWS] if host not in groups[LEFT_ALONE]]
        broken: list[Finding] = []
        # These may use facts that are not known yet.
        optional = {*rules_no_effect.OF_ROLES, *rules_etcd.VARIABLES} - {*OTHER_VARIABLES}
        names = optional.union(OTHER_VARIABLES)
        hosts = {host: self._host(variables, host, broken, names) for host in Inventory(groups, {}).hosts}
        broken = [finding for finding in broken if finding.variable not in optional]
        for joining in new:
            hosts[joining.host].update(joining.variables)
        known = {name for values in hosts.values() for name in values} | {finding.variable for finding in broken}
        play = {**environment(), **self._play(variables, known), **shared(observed.live(variables))}
        return Inventory(groups, {host: {**play, **values} for host, values in hosts.items()}), broken

    def _host(
        self, variables: Mapping[str, Any], host: str, broken: list[Finding], others: Collection[str] = OTHER_VARIABLES
    ) -> dict[str, Any]:
        """The host's variables of the collection, and others by name; those that fail are broken."""
        values: dict[str, Any] = {}
        own, templated = variables["hostvars"][host], templating.Templating(self._templar, variables)
        for name in own:
            if name.startswith(PREFIX) or name in others:
                try:
                    values[name] = templated.value(host, name, own)
                except Exception as error:
                    broken.append(not_templated(host, name, templating.reason(error)))
        return values

    def _play(self, variables: Mapping[str, Any], known: set[str]) -> dict[str, Any]:
        """Variables of the play, which hostvars do not have; they hold for every host."""
        names = [name for name in variables if name.startswith(PREFIX) and name not in known]
        return {name: as_strings(self._templar.template(variables[name])) for name in names}

    def _conclude(self, result: dict[str, Any], found: list[Finding], ignore: Mapping[str, str]) -> dict[str, Any]:
        failing = {finding.variable for finding in found if finding.rule == TEMPLATE_RULE}
        # Other rules take such a variable for unset.
        found = [finding for finding in found if finding.rule == TEMPLATE_RULE or finding.variable not in failing]
        left, ignored = findings_of.without_ignored(map(self._without_secrets, findings_of.merge(found)), ignore)
        errors = errors_left(left, {})
        result.update(
            changed=False,
            findings=[finding.as_dict() for finding in left],
            errors=len(errors),
            warnings_count=len(left) - len(errors),
            ignored=ignored,
        )
        show([] if errors else left, ignored, {line: result.get(name, []) for name, line in NAMED.items()})
        if errors:
            result.update(failed=True, msg=findings_of.summary(left))
        return several_lines.shown(result)

    def _without_secrets(self, finding: Finding) -> Finding:
        """Hide the values that come from Ansible Vault."""
        name = finding.variable.partition(".")[0]
        if not name or name not in self._vault:
            return finding
        hosts = finding.hosts or self._variables["groups"]["all"]
        secrets = {text for host in hosts for text in self._vault.texts(host, [name])}
        # A fix may suggest a corrected part of the value.
        secrets |= {part for text in secrets for part in re.findall(rf"[\w.-]{{{secret_text.PART},}}", text)}
        message, fix = (secret_text.hidden(text, secrets) for text in (finding.message, finding.fix))
        return replace(finding, message=message, fix=fix, value=finding.value and secret_text.HIDDEN)


def errors_left(found: list[Finding], ignore: Mapping[str, str]) -> list[Finding]:
    """The errors that are not ignored."""
    return [finding for finding in findings_of.without_ignored(found, ignore)[0] if finding.level == ERROR]


def ignored_variables(
    variables: Mapping[str, Any],
    raw: Mapping[str, Mapping[str, Any]],
    loader: DataLoader,
    members: Collection[str],
    *,
    check_mode: bool,
) -> list[Finding]:
    """Findings about variables that would have no effect on this run, or are null on a member of the cluster."""
    extra = extra_vars.current()
    names = {name for name in variables if playbook_inputs.collection_name(name)}  # also those of import_playbook
    templates = set(templates_in([dict(extra), [variables[name] for name in variables if name.startswith(PREFIX)]]))
    overridden: set[str] = set()
    null: dict[str, list[str]] = {}
    for host, own in raw.items():
        names.update(own)
        for name in (name for name, value in own.items() if value is None and host in members):
            null.setdefault(name, []).append(host)
        templates.update(templates_in([value for name, value in own.items() if name not in NOT_THE_USERS]))
        overridden.update(name for name in extra_vars.dropped if own.get(name) not in (None, ""))
    ours, alone = playbooks(loader)
    referenced = {word for text in templates for word in re.findall(r"\w+", " ".join(TEMPLATE.findall(text)))}
    typed = {name for name in extra_vars.typed_names() if extra.get(name)}
    limited = bool(variables.get("ansible_limit"))
    given = rules_names.Given(ours, frozenset(extra), names, referenced, alone, typed, limited)
    split = rules_inputs.split_values(extra_vars.typed_words(), referenced)
    switches = [] if check_mode else [*rules_inputs.dry_run_switches(given, extra)]
    reported = {switch.variable for switch in switches}
    others = (finding for finding in rules_names.check(given) if finding.variable not in reported)
    nulls = (
        finding
        for name in null
        for finding in rules_inputs.null_value(given, name, extra_vars.role_option(name), null[name])
    )
    return [*split, *switches, *others, *nulls, *rules_names.blank(sorted(overridden))]


def environments(variables: Mapping[str, Any], new: list[Joining], *, drill: bool) -> dict[str, str]:
    """kubeops_environment by host: of the whole inventory before a drill, else of the cluster."""
    groups = other_groups.joined(variables["groups"], new)
    asked = {host for name in (("all",) if drill else GROUPS) for host in groups.get(name, ())}
    return {host: str(variables["hostvars"][host].get("kubeops_environment") or "") for host in sorted(asked)}


def report_of(samples: Inventory) -> dict[str, str]:
    """The report's path and the cluster's name; empty if no report is requested."""
    names = ("kubeops_output_directory", "kubeops_cluster_name")
    file = output_path({name: samples.value(name) for name in names}, "report.html")
    if samples.is_given("kubeops_report"):
        file = str(samples.value("kubeops_report"))
    if not file:
        return {}
    warn_if_lost(file)
    return {"file": file, "cluster": str(samples.value("kubeops_cluster_name"))}


def reported(reports: Iterable[Mapping[str, Any]]) -> list[Finding]:
    """The warnings of earlier phases."""
    rows = [row for report in reports for row in report.get("findings", ())]
    return [Finding(**{**row, "hosts": tuple(row["hosts"])}) for row in rows if row["level"] == WARNING]


def shared(live: LiveSettings) -> dict[str, Any]:
    """Settings that this play's hosts took from the cluster. They also apply to hosts outside the play."""
    return {name: value for kept in (live.get("kept") or {}).values() for name, value in kept.items() if name in SHARED}


def environment() -> dict[str, Any]:
    """Defaults from the controller's environment variables."""
    bundle = os.environ.get(BUNDLE_ENVIRONMENT)
    return {"kubeops_bundle": bundle} if bundle else {}


def read_file(path: str, loader: DataLoader) -> bytes:
    """A small file of the controller, also where ansible-vault encrypted it."""
    plain = loader.get_real_file(path)
    try:
        with Path(plain).open("rb") as file:
            return file.read(MOST_BYTES)
    finally:
        loader.cleanup_tmp_file(plain)


def read_content(path: str, loader: DataLoader) -> bytes:
    """Like read_file, but empty if the file is unreadable. Another rule reports that."""
    try:
        return read_file(path, loader)
    except (OSError, AnsibleError):
        return b""


def not_plain(files: Iterable[str], loader: DataLoader) -> Iterator[Finding]:
    """Ansible finds no hosts in an INI file that begins with a byte order mark."""
    for path in files:
        if saved_text.has_mark(read_content(path, loader)):
            message = "starts with an invisible byte order mark, so Ansible finds no hosts in it"
            fix = "save it as UTF-8 without a byte order mark"
            yield Finding("inventory.encoding", ERROR, message, fix, variable="-i", value=path)


def surroundings(inventory: Inventory, end_of_life: str, loader: DataLoader) -> Surroundings:
    """Today, the bundle and the files of the controller."""
    wanted = inventory.value("kubeops_package_source") == "bundle"
    manifest = read_manifest(str(inventory.value("kubeops_bundle"))) if wanted else None
    return Surroundings(
        clock.now().date(),
        manifest,
        lambda path: Path(path).expanduser().exists(),
        end_of_life,
        partial(read_document, loader=loader),
        partial(read_content, loader=loader),
        file_names,
        has_collection,
    )


def left_alone(variables: Mapping[str, Any], new: list[Joining]) -> list[str]:
    """Windows workers that Ansible cannot reach as such."""
    hosts = other_groups.joined(variables["groups"], new).get(WINDOWS) or ()
    return [host for host in hosts if not reachable(variables["hostvars"][host])]


def has_collection(name: str) -> bool:
    """By Ansible's own search."""
    try:
        return find_spec(f"ansible_collections.{name}") is not None
    except ImportError:
        return False


def read_document(path: str, loader: DataLoader) -> Any:
    """The YAML document in a file, or a list if it has several. Raises ValueError for invalid YAML."""
    try:
        found = list(yaml.safe_load_all(saved_text.read(read_file(path, loader))))
    except (OSError, AnsibleError, yaml.YAMLError) as error:
        raise ValueError(str(error)) from error
    return found[0] if len(found) == 1 else found


def file_names(directory: str) -> list[str]:
    """The files in a directory; none if it is unreadable. Another rule reports that."""
    try:
        return sorted(path.name for path in Path(directory).expanduser().iterdir() if path.is_file())
    except OSError:
        return []


def read_manifest(directory: str) -> dict[str, Any] | str:
    """The bundle's manifest, or why there is none."""
    path = Path(directory).expanduser() / "manifest.json"
    try:
        manifest = json.loads(path.read_text(encoding="utf-8"))
    except OSError as error:
        return f"{path} cannot be read: {error.strerror}"
    except ValueError as error:
        return f"{path} is not valid JSON: {error}"
    return manifest if isinstance(manifest, dict) and "files" in manifest else f"{path} is not a bundle manifest"


def observe(variables: Mapping[str, Any], inventory: Inventory, around: Surroundings, reachability: str) -> Observed:
    """Facts of this play's reachable hosts. Older facts from a fact cache are ignored."""
    # A migration goes on without workers that are down, as if --limit had left them out.
    ended = observed.down(variables) if variables.get("__migrate_cluster_runs") else ()
    play = [host for host in variables["ansible_play_hosts_all"] if host in inventory.hosts and host not in ended]
    answered = [host for host in play if host in variables["ansible_play_hosts"]]
    seen = {host: observed.raw(variables["hostvars"], host) for host in answered}
    facts = {host: observed.node(found.get("ansible_facts")) for host, found in seen.items()}
    paths = {host: found.get(reachability) or {} for host, found in seen.items()}
    live = observed.live(variables)
    return Observed(
        inventory=inventory,
        around=around,
        facts={host: found for host, found in facts.items() if found},
        reachability={host: found for host, found in paths.items() if "peers" in found},
        unreachable=tuple(host for host in play if host not in answered),
        left_out=tuple(host for host in inventory.hosts if host not in play),
        cluster_answers=bool(live.get("control_plane")),
        live_runtime=str(live.get("runtime_version") or ""),
        live_nodes=live.get("pod_subnets") or (),
        live_networks=live.get("networks") or (),
        live_cilium=live.get("cilium_version") or "",
        cilium_at_pod_sockets=bool(live.get("cilium_at_pod_sockets")),
        sandbox_nodes=live.get("sandbox_nodes") or (),
        replacing="playbook_replacements" in variables,
        live_service_subnets=live.get("service_subnets"),
        in_service=bool(live.get("in_service")),
        rotating_ca=bool(live.get("rotating_ca")),
        kubelets_filter=filters_addresses(live.get("kept_unit") or ""),
        proxy_server=str(live.get("proxy_server") or ""),
        taking_over=bool(variables.get("playbook_takes_over")),
        migrating=bool(variables.get("__migrate_cluster_runs")),
        rebuilding="__rebuild_cluster" in variables,
    )


def thresholds(given: Mapping[str, Any]) -> Thresholds:
    """Role variables, as text from the command line too."""
    defaults = Thresholds()
    values = {name: type(getattr(defaults, name))(value) for name, value in given.items()}
    if "disk_free_mib" in values:
        values["disk_free_mib"] = {path: mebibytes(path, least) for path, least in values["disk_free_mib"].items()}
    return Thresholds(**values)


def mebibytes(path: str, least: Any) -> int:
    """Parse a size: a number of MiB, or a value such as 4G."""
    text = str(least).strip()
    found = int(text) if text.isdigit() else (in_bytes(text) or 0) // 1024**2
    if not found and text != "0":
        raise AnsibleActionFail(
            f"preflight_disk_free_mib of {path} is not a valid size. Seen: {text}. Fix: write MiB, such as 4096."
        )
    return found


def show(found: list[Finding], ignored: list[str], named: Mapping[str, list[str]]) -> None:
    """Print the findings of a successful result. A failure prints its own table."""
    if found:
        display.display(findings_of.table(found), color=constants.COLOR_WARN)
    for line in ignored:
        display.display(line, color=constants.COLOR_WARN)
    for line, hosts in named.items():
        if hosts:
            display.display(f"{line}: {findings_of.some(hosts)}", color=constants.COLOR_VERBOSE)
