# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""Settings that kubeadm or a control plane component would reject only after nodes were changed (pure).

kubeadm's own checks are in cmd/kubeadm/app/apis/kubeadm/validation/validation.go of Kubernetes.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from typing import Any

from ....module_utils._core.duration import for_go
from ....module_utils._core.finding import ERROR, Finding, shown
from ....module_utils._core.forms import CLUSTER_NAME, bare_host, is_dns_name
from ....module_utils._core.ip import as_address
from ..._inventory import audit_policy
from ..._inventory.model import Inventory, Surroundings, networks_or_none, parse_endpoint
from ..._inventory.suggestions import other_subnet, write
from .rules_variables import AUDIT_POLICIES

# MinimumAddressesInServiceSubnet and MinimumAddressesInPodSubnet in cmd/kubeadm/app/constants/constants.go
LEAST_ADDRESSES = {"kubeops_service_subnet": 10, "kubeops_pod_subnet": 14}
SIGNING = "kubeops_cluster_signing_duration"
SANS = "kubeops_api_server_extra_sans"
POD_SECURITY = "kubeops_pod_security"
EXEMPTIONS = ("usernames", "runtimeClasses", "namespaces")


def alternative_names(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """A SAN is an IP address or a DNS name, which may start with a wildcard. kubeadm converts it to lowercase."""
    given = inventory.value(SANS)
    for name in given if isinstance(given, (list, tuple)) else ():
        text = str(name)
        if as_address(text) is None and not is_dns_name(text.lower().removeprefix("*.")):
            meant = bare_host(text)
            known = as_address(meant) is not None or is_dns_name(meant)
            fix = f"write {meant}" if known else "use a name such as api.example.com, or an IP address"
            yield _finding("kubeadm.san", "is neither a DNS name nor an IP address", fix, SANS, shown(text))


def endpoint_host(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The endpoint's host must be an IP address or a DNS name."""
    given = str(inventory.value("kubeops_endpoint") or "")
    endpoint = parse_endpoint(given)
    if endpoint is None or as_address(endpoint[0]) is not None or is_dns_name(endpoint[0]):
        return
    host = endpoint[0].lower()
    meant = host if is_dns_name(host) else host.replace("_", "-")
    fix = f"write kubeops_endpoint: {meant if is_dns_name(meant) else 'api.example.com'}:{endpoint[1]}"
    if meant != host:
        fix += ", and create a DNS record with that name"
    message = "is not a valid DNS name: only lowercase letters, digits, '-' and '.' are allowed"
    yield _finding("kubeadm.endpoint", message, fix, "kubeops_endpoint", shown(given))


def signing_duration(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """kube-controller-manager parses it as a Go duration."""
    given = str(inventory.value(SIGNING) or "")
    hours = for_go(given)
    if given and (hours != given or not hours.strip("0hmsun.µ")):
        fix = f"write {SIGNING}: {hours if hours.strip('0hmsun.µ') else '8760h'}"
        yield _finding(
            "kubeadm.duration", "is not a positive duration in hours, minutes or seconds", fix, SIGNING, shown(given)
        )


def subnet_form(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """kubeadm allows no whitespace in a subnet, and requires a minimum size."""
    for variable, least in LEAST_ADDRESSES.items():
        given = str(inventory.value(variable))
        if given != "".join(given.split()):
            fix = f"write {variable}: {''.join(given.split())}"
            yield _finding("kubeadm.subnet", "contains whitespace", fix, variable, shown(given))
        for network in networks_or_none(given):
            if network.num_addresses < least:
                message = f"has {network.num_addresses} addresses, but kubeadm requires at least {least}"
                fix = f"use a larger network: {other_subnet(inventory, variable, network)}"
                yield _finding("kubeadm.subnet", message, fix, variable, str(network))


def cluster_name(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """The cluster name is part of the file names of backups."""
    given = str(inventory.value("kubeops_cluster_name"))
    if not CLUSTER_NAME.fullmatch(given):
        meant = "-".join("".join(char if CLUSTER_NAME.fullmatch(char) else " " for char in given).split())
        message = "a cluster name may contain only letters, digits, '.', '_' and '-'"
        fix = write("kubeops_cluster_name", meant or "production")
        yield _finding("variables.cluster_name", message, fix, "kubeops_cluster_name", shown(given))


def audit(inventory: Inventory, around: Surroundings) -> Iterator[Finding]:
    """The API server does not start with an invalid audit policy."""
    path = str(inventory.value("kubeops_audit_policy") or "")
    if not path.startswith("/") or path in AUDIT_POLICIES or not around.exists(path):
        return
    try:
        problem = audit_policy.problem(around.document(path))
    except ValueError as error:
        problem = (f"is not valid YAML: {shown(error)}", "correct the file")
    if problem:
        yield _finding("kubeadm.audit_policy", *problem, "kubeops_audit_policy", path)


def admission(inventory: Inventory, __: Surroundings) -> Iterator[Finding]:
    """PodSecurityConfiguration, in staging/src/k8s.io/pod-security-admission/admission/api/validation/validation.go."""
    given = inventory.value(POD_SECURITY)
    for key, value in given.items() if isinstance(given, Mapping) else ():
        name = str(key)
        if name.endswith("-version") and not _is_policy_version(value):
            message, fix = f"{name} must be latest or a minor version", f"write {name}: v1.36, or latest"
        elif name == "exemptions" and (problem := _exemptions(value)):
            message, fix = problem, "write exemptions: {namespaces: [monitoring]}"
        else:
            continue
        yield _finding("kubeadm.pod_security", message, fix, POD_SECURITY, f"{name}: {shown(value)}")


def _is_policy_version(value: Any) -> bool:
    major, __, minor = str(value).partition(".")
    return value == "latest" or (major == "v1" and minor.isdigit())


def _exemptions(value: Any) -> str:
    if not isinstance(value, Mapping):
        return "exemptions must be a mapping"
    unknown = [str(key) for key in value if key not in EXEMPTIONS]
    if unknown:
        return f"exemptions has the unknown keys {', '.join(unknown)}; valid keys are {', '.join(EXEMPTIONS)}"
    texts = [str(key) for key, names in value.items() if not isinstance(names, (list, tuple))]
    return f"in exemptions, {', '.join(texts)} must be a list" if texts else ""


def _finding(rule: str, message: str, fix: str, variable: str, value: str) -> Finding:
    return Finding(rule, ERROR, message, fix, variable=variable, value=value)


RULES = (
    alternative_names,
    endpoint_host,
    signing_duration,
    subnet_form,
    cluster_name,
    audit,
    admission,
)
