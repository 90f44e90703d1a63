# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Rules about individual variables: their names, types and formats (pure)."""

from __future__ import annotations

import difflib
import json
import re
from collections.abc import Iterator, Mapping
from typing import Any

from ....module_utils._core.finding import ERROR, WARNING, Finding, shown
from ....module_utils._core.forms import host_and_port, is_url
from ..._inventory import reading
from ..._inventory.model import Inventory, Surroundings, each_value, hosts_to_name, parse_endpoint
from ..._inventory.playbook_inputs import in_our_words
from ..._inventory.schema import BY_NAME, CONTROL_PLANE, FACTS, PREFIX, VARIABLES, Variable
from ..._inventory.suggestions import as_yaml, write
from .rules_node_flags import templated

NODE_DOCUMENTS = ("InitConfiguration", "JoinConfiguration")
BOOLEANS = ("yes", "no", "true", "false", "on", "off", "1", "0")
TAINT_EFFECTS = ("NoSchedule", "PreferNoSchedule", "NoExecute")
POD_SECURITY_LEVELS = ("privileged", "baseline", "restricted")
POD_SECURITY_MODES = ("enforce", "audit", "warn")
ADDONS = ("coredns", "kube-proxy")
# Built-in policies. Any other value is the path of a file.
AUDIT_POLICIES = ("default", "newest")
ETCD_FILES = ("ca_file", "cert_file", "key_file")
EXTRA_ARGS = tuple(variable.name for variable in VARIABLES if variable.name.endswith("_extra_args"))
# https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/#syntax-and-character-set
LABEL_KEY = re.compile(
    r"((?=[^/]{1,253}/)[a-z0-9]([-a-z0-9.]*[a-z0-9])?/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?"
)
LABEL_VALUE = re.compile(r"([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?")


def unknown_variables(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """A misspelled variable would be silently ignored."""
    for host in inventory.hosts:
        for name, value in inventory.variables.get(host, {}).items():
            if name.startswith(PREFIX) and name not in BY_NAME and name not in FACTS:
                meant = meant_variable(name)
                hint = f"did you mean {meant}?" if meant else "remove it, or look up the name in docs/variables.md"
                yield Finding(
                    "variables.unknown",
                    ERROR,
                    "the collection has no such variable",
                    hint,
                    hosts=(host,),
                    variable=name,
                    # A misspelled kubeops_registry_auth still holds passwords.
                    value=_article(type(value).__name__) if isinstance(value, (dict, list)) else shown(value),
                )


def meant_variable(name: str) -> str:
    """The variable that was probably meant, or ""; other tools say cidr for subnet, and prefix names with kube."""
    plain = in_our_words(re.sub(r"^kubeops_(kube_|k8s_|kubernetes_)?", PREFIX, name))
    # The common prefix would make any two names look alike.
    ending, names = plain.removeprefix(PREFIX), {known.removeprefix(PREFIX): known for known in BY_NAME}
    close = difflib.get_close_matches(ending, names, n=1, cutoff=0.65)
    close = close or sorted((known for known in names if f"_{ending}_" in f"_{known}_"), key=len)
    return names[close[0]] if close else ""


def types_and_choices(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Check every variable of every host against the schema."""
    for host in inventory.hosts:
        for variable in VARIABLES:
            value = inventory.variables.get(host, {}).get(variable.name)
            if value is not None:
                yield from _against_schema(variable, value, host)


def _against_schema(variable: Variable, value: Any, host: str) -> Iterator[Finding]:
    if variable.name == "kubeops_version":
        return  # it has its own rule
    if not has_type(value, variable.type):
        seen = type(value).__name__
        message = f"must be {_article(variable.type)}, but is {_article(seen)}"
        yield _about(variable, value, host, "variables.type", message, _type_fix(variable, value))
    elif variable.choices and str(value) not in map(str, variable.choices):
        choices = ", ".join(map(as_yaml, variable.choices))
        close = difflib.get_close_matches(str(value), [str(choice) for choice in variable.choices], n=1)
        hint = f"did you mean {as_yaml(close[0])}? Choices: {choices}" if close else f"use one of {choices}"
        yield _about(variable, value, host, "variables.choice", "is not a supported value", hint)


def has_type(value: Any, wanted: str) -> bool:
    """As in Ansible, a string is accepted for a number or a boolean if it can be converted."""
    if wanted == "int":
        return not isinstance(value, bool) and (isinstance(value, int) or str(value).lstrip("-").isdigit())
    if wanted == "bool":
        return isinstance(value, bool) or str(value).lower() in BOOLEANS
    if wanted == "list":
        return isinstance(value, (list, tuple))
    if wanted == "dict":
        return isinstance(value, Mapping)
    return isinstance(value, str)


def _type_fix(variable: Variable, value: Any) -> str:
    if variable.choices and isinstance(value, bool):
        quoted = [choice for choice in variable.choices if choice in reading.SWITCHES[value]]
        fix = write(variable.name, quoted[0]) if quoted else f"use one of {', '.join(map(as_yaml, variable.choices))}"
        return f"YAML reads an unquoted on, off, yes or no as a boolean: {fix}"
    if variable.type == "str" and isinstance(value, float):
        return f"YAML drops trailing zeros from a number, so quote the exact value: {write(variable.name, str(value))}"
    example = {"list": "[a, b]", "dict": "{key: value}", "int": "6443", "bool": "true", "str": "'text'"}[variable.type]
    try:
        meant = reading.read(value, variable.type, variable.choices, reading.holds_text(variable.name))
    except reading.NotRead:
        meant = None
    if meant is None or variable.secret:
        return f"write {variable.name}: {example}, or another value of that type"
    like = f", as in {example}" if variable.type in ("list", "dict") else ""
    return f"write {variable.name}: {json.dumps(meant, ensure_ascii=False)}{like}"


def _article(name: str) -> str:
    words = {
        "str": "a string",
        "int": "an integer",
        "float": "a decimal number",
        "bool": "a boolean (true or false)",
        "list": "a list",
        "dict": "a mapping",
    }
    plain = next((known for known in words if known in name.lower()), "")
    return words.get(plain, name)


def _about(variable: Variable, value: Any, host: str, rule: str, message: str, fix: str) -> Finding:
    text = "(hidden)" if variable.secret else shown(value)
    return Finding(rule, ERROR, message, fix, hosts=(host,), variable=variable.name, value=text)


def differing(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """A cluster-wide variable must have one value. On a host that does not set it, the default counts."""
    for variable in VARIABLES:
        if variable.same or variable.control_plane_same:
            hosts = inventory.nodes if variable.same else inventory.control_planes
            values = {host: inventory.value(variable.name, host) for host in hosts}
            first = {shared_part(variable, values[host]): host for host in reversed(hosts)}
            if len(first) > 1:
                fix = "" if variable.secret else templated(inventory, variable.name, values)
                values = dict.fromkeys(values, "(hidden)") if variable.secret else values
                listed = ", ".join(f"{shown(values[host]) or 'empty'} on {host}" for __, host in sorted(first.items()))
                yield Finding(
                    "variables.differ",
                    ERROR,
                    f"must have one value for the whole cluster, but is {listed}",
                    fix or f"set it once, in group_vars/{'all' if variable.same else CONTROL_PLANE}",
                    variable=variable.name,
                    value=shown(values[hosts[0]]),
                )


def shared_part(variable: Variable, value: Any) -> str:
    """The part of a value that must be the same, as a string. kubeadm's per-node documents may differ."""
    if variable.name == "kubeops_kubeadm_extra" and isinstance(value, Mapping):
        value = {kind: overlay for kind, overlay in value.items() if kind not in NODE_DOCUMENTS}
    return json.dumps(value, sort_keys=True, default=str) if isinstance(value, (Mapping, list)) else str(value)


def feature_gates(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """A feature gate must be true or false."""
    for name, value in inventory.mapping("kubeops_feature_gates").items():
        if not isinstance(value, bool):
            yield Finding(
                "variables.feature_gate",
                ERROR,
                f"the feature gate {name} is neither true nor false",
                f"write {name}: true or {name}: false, without quotes",
                variable="kubeops_feature_gates",
                value=f"{name}: {shown(value)}",
            )


def extra_args(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Flag names have no leading dashes, and their values are not mappings."""
    for variable in EXTRA_ARGS:
        for name, value in inventory.mapping(variable).items():
            if str(name).startswith("-"):
                plain = str(name).lstrip("-")
                message, fix = (
                    "flag names must not start with dashes",
                    f"remove them: {write(plain, _flag_value(value))}",
                )
            elif isinstance(value, Mapping) or value is None:
                message, fix = (
                    f"the value of the flag {name} must be a string, number, boolean or list",
                    f"write {name}: 'value'",
                )
            else:
                continue
            value_text = f"{name}: {shown(value)}"
            yield Finding("variables.extra_args", ERROR, message, fix, variable=variable, value=value_text)


def _flag_value(value: Any) -> Any:
    """The value as a fix may show it: not shortened, and without the password of a URL."""
    return value if shown(value) == str(value) and not isinstance(value, Mapping) and value is not None else "VALUE"


def taints(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """https://kubernetes.io/docs/concepts/scheduling-eviction/taint-and-toleration/"""
    for host in inventory.nodes:
        given = inventory.value("kubeops_node_taints", host)
        for taint in given if isinstance(given, (list, tuple)) else ():
            problem = _taint_problem(taint)
            if problem:
                fix = f"write {_meant_taint(taint)}"
                yield Finding("variables.taint", ERROR, problem, fix, (host,), "kubeops_node_taints", shown(taint))


def _taint_problem(taint: Any) -> str:
    if not isinstance(taint, Mapping):
        return "a taint must be a mapping of key, value and effect"
    if taint.get("effect") not in TAINT_EFFECTS:
        return f"the taint's effect must be one of {', '.join(TAINT_EFFECTS)}"
    unknown = [str(key) for key in taint if key not in ("key", "value", "effect")]
    if unknown:
        return f"a taint has only key, value and effect, not {', '.join(unknown)}"
    return _label_problem(taint.get("key", ""), "" if taint.get("value") is None else taint["value"])


def _meant_taint(taint: Any) -> str:
    """As a YAML mapping. A string is read as kubectl's key=value:effect."""
    given = taint
    if not isinstance(taint, Mapping):
        pair, __, effect = str(taint).partition(":")
        given = {"key": pair.partition("=")[0], "value": pair.partition("=")[2], "effect": effect}
    effects = (known for known in TAINT_EFFECTS if known.lower() == str(given.get("effect")).lower())
    key, value = _meant_label(given.get("key"), given.get("value"))
    with_value = f", value: {as_yaml(value)}" if value else ""
    return f"{{key: {as_yaml(key)}{with_value}, effect: {next(effects, TAINT_EFFECTS[0])}}}"


def labels(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Keys and values must be valid for Kubernetes, and YAML must not have changed them."""
    for host in inventory.nodes:
        given = inventory.value("kubeops_node_labels", host)
        for key, value in given.items() if isinstance(given, Mapping) else ():
            problem = _label_problem(key, value)
            if problem:
                fix, seen = write(*_meant_label(key, value)), f"{key}: {shown(_as_text(value))}".strip()
                yield Finding("variables.label", ERROR, problem, fix, (host,), "kubeops_node_labels", seen)


def _label_problem(key: Any, value: Any) -> str:
    """Taints follow the same syntax. What was typed cannot be recovered from a boolean or a decimal number."""
    for part, given in (("key", key), ("value", value)):
        if given is None:
            return f"YAML reads the {part} as null, but Kubernetes needs a string"
        if isinstance(given, bool):
            return f"the {part} must be quoted, because YAML reads true, false, yes, no, on and off as booleans"
        if isinstance(given, float):
            return f"the {part} must be quoted with all its digits, because YAML reads 12.10 as the number 12.1"
    syntax = "at most 63 letters, digits, '-', '_' and '.', starting and ending with a letter or digit"
    if not LABEL_KEY.fullmatch(str(key)):
        return f"the key must be an optional lowercase DNS prefix and '/', followed by {syntax}"
    return "" if LABEL_VALUE.fullmatch(str(value)) else f"the value must be empty, or {syntax}"


def _as_text(value: Any) -> str:
    return "" if value is None else str(value).lower() if isinstance(value, bool) else str(value)


def _meant_label(key: Any, value: Any) -> tuple[str, str]:
    """The nearest valid key and value."""
    prefix, slash, name = _as_text(key).rpartition("/")
    name, text = (re.sub(r"[^A-Za-z0-9_.-]+", "-", part)[:63].strip("-_.") for part in (name, _as_text(value)))
    meant = f"{prefix.lower()}{slash}{name}"
    return meant if LABEL_KEY.fullmatch(meant) else f"example.com/{name or 'name'}", text


def pod_security(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """https://kubernetes.io/docs/concepts/security/pod-security-standards/"""
    for mode, level in inventory.mapping("kubeops_pod_security").items():
        plain = str(mode)
        if plain in POD_SECURITY_MODES and level not in POD_SECURITY_LEVELS:
            message, fix = (
                f"the value of {plain} is not a Pod Security level",
                f"use one of {', '.join(POD_SECURITY_LEVELS)}",
            )
        elif plain.split("-", maxsplit=1)[0] not in (*POD_SECURITY_MODES, "exemptions"):
            message, fix = f"{plain} is not a Pod Security mode", f"use one of {', '.join(POD_SECURITY_MODES)}"
        else:
            continue
        value = f"{plain}: {shown(level)}"
        yield Finding("variables.pod_security", ERROR, message, fix, variable="kubeops_pod_security", value=value)


def addons(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """kubeadm has only two add-ons."""
    given = inventory.value("kubeops_addons")
    unknown = [str(name) for name in given if name not in ADDONS] if isinstance(given, (list, tuple)) else []
    if unknown:
        yield Finding(
            "variables.addon",
            ERROR,
            f"kubeadm has no add-on named {', '.join(unknown)}",
            f"list only {' and '.join(ADDONS)} here; other add-ons belong in kubeops_extra_addons",
            variable="kubeops_addons",
            value=shown(given),
        )


def kubelet_overlay(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """kubeops_kubelet_config must not contradict the dedicated variables."""
    overlay = inventory.mapping("kubeops_kubelet_config")
    driver = inventory.value("kubeops_cgroup_driver")
    if overlay.get("cgroupDriver", driver) != driver:
        yield Finding(
            "variables.kubelet_overlay",
            ERROR,
            f"kubeops_cgroup_driver is {driver}, so the kubelet and the container runtime would use different drivers",
            "remove cgroupDriver from kubeops_kubelet_config; kubeops_cgroup_driver sets the driver for both",
            variable="kubeops_kubelet_config",
            value=f"cgroupDriver: {overlay['cgroupDriver']}",
        )
    if inventory.value("kubeops_swap") == "tolerate" and overlay.get("failSwapOn") is True:
        yield Finding(
            "variables.kubelet_overlay",
            ERROR,
            "kubeops_swap is tolerate, but this makes the kubelet fail on a node with swap",
            "remove failSwapOn, or set kubeops_swap to 'off'",
            variable="kubeops_kubelet_config",
            value="failSwapOn: true",
        )


def files_on_controller(inventory: Inventory, around: Surroundings) -> Iterator[Finding]:
    """Files that variables name must exist on the controller."""
    given = inventory.mapping("kubeops_external_etcd")
    etcd = {} if given.get("on_nodes") else given
    named: list[tuple[str, tuple[str, ...], Any]] = [
        *(
            (name, hosts, value)
            for name in ("kubeops_patches", "kubeops_repository_key")
            for hosts, value in each_value(inventory, name)
        ),
        ("kubeops_audit_policy", inventory.hosts, inventory.value("kubeops_audit_policy")),
        *((f"kubeops_external_etcd.{key}", inventory.hosts, etcd.get(key)) for key in ETCD_FILES),
    ]
    for variable, hosts, value in named:
        path = str(value or "")
        built_in = variable == "kubeops_audit_policy" and path in AUDIT_POLICIES
        if not path or built_in or "://" in path:
            continue
        if not path.startswith("/"):
            yield Finding(
                "variables.file_relative",
                ERROR,
                "must be an absolute path",
                f'start it with a directory, such as "{{{{ inventory_dir }}}}/{path}"',
                hosts=hosts_to_name(inventory, hosts),
                variable=variable,
                value=path,
            )
        elif not around.exists(path):
            yield Finding(
                "variables.file_missing",
                ERROR,
                "no such file or directory on the controller",
                "correct the path, or create the file",
                hosts=hosts_to_name(inventory, hosts),
                variable=variable,
                value=path,
            )


def external_etcd(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """An externally managed etcd needs endpoints and, with TLS, all three files."""
    given = inventory.mapping("kubeops_external_etcd")
    if not given:
        return
    endpoints = given.get("endpoints")
    listed = endpoints if isinstance(endpoints, (list, tuple)) else []
    missing = [key for key in ETCD_FILES if not given.get(key)]
    if not listed or not all(is_url(endpoint) for endpoint in listed):
        message = "endpoints must be a list of URLs"
    elif missing and str(listed[0]).startswith("https"):
        message = f"{', '.join(missing)} missing"
    elif unknown := [str(key) for key in given if key not in ("endpoints", "on_nodes", *ETCD_FILES)]:
        message = f"unknown keys: {', '.join(unknown)}"
    else:
        return
    parts = listed or (re.split(r"[\s,]+", endpoints.strip()) if isinstance(endpoints, str) else [])
    meant = [str(part) if is_url(part) else _etcd_url(str(part)) for part in parts]
    fix = "give endpoints (https://host:2379), ca_file, cert_file and key_file"
    yield Finding(
        "variables.external_etcd",
        ERROR,
        message,
        write("endpoints", meant) if meant and all(meant) and meant != endpoints else fix,
        variable="kubeops_external_etcd",
        value=shown(dict(given)),
    )


def _etcd_url(text: str) -> str:
    place = host_and_port(text)
    return place and f"https://{place}{'' if parse_endpoint(place) else ':2379'}"


def etcd_extra_args(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """These flags apply only to stacked etcd."""
    given = inventory.value("kubeops_etcd_extra_args")
    if not given or not inventory.external_etcd:
        return
    yield Finding(
        "variables.etcd_extra_args",
        ERROR,
        "these flags apply only to stacked etcd, but the cluster uses an external etcd",
        "move them to etcd_settings, such as ETCD_QUOTA_BACKEND_BYTES for quota-backend-bytes"
        if inventory.group("etcd")
        else "remove them, and configure the external etcd directly",
        variable="kubeops_etcd_extra_args",
        value=shown(given),
    )


def ignored_preflight(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """Ignoring all of kubeadm's preflight checks hides real problems."""
    for hosts, given in each_value(inventory, "kubeops_ignore_preflight"):
        if isinstance(given, (list, tuple)) and "all" in [str(name).lower() for name in given]:
            yield Finding(
                "variables.ignore_all",
                WARNING,
                "all of kubeadm's preflight errors will be ignored",
                "list only the checks to ignore",
                hosts=hosts_to_name(inventory, hosts),
                variable="kubeops_ignore_preflight",
                value=shown(given),
            )


RULES = (
    unknown_variables,
    types_and_choices,
    differing,
    feature_gates,
    extra_args,
    taints,
    labels,
    pod_security,
    addons,
    kubelet_overlay,
    files_on_controller,
    external_etcd,
    etcd_extra_args,
    ignored_preflight,
)
