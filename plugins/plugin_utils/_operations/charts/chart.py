# Copyright (c) kubeops.cluster contributors
# GNU General Public License v3.0+ (see LICENSE or https://www.gnu.org/licenses/gpl-3.0.txt)
# SPDX-License-Identifier: GPL-3.0-or-later
"""A Helm chart as the inventory describes it (pure)."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, fields
from typing import Any

import yaml

from ....module_utils._core.errors import Refusal
from ....module_utils._version.version import find_release
from ..._inventory import kubernetes_yaml

PRESENT, ABSENT = "present", "absent"
BUNDLE, OCI = "bundle:", "oci://"
URLS = ("https://", "http://")
# ValidateReleaseName in Helm's pkg/chart/v2/util/validate_name.go; a namespace is an RFC 1123 label.
_RELEASE = re.compile(r"(?=.{1,53}\Z)[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*")
_NAMESPACE = re.compile(r"[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?")
_VERSION = re.compile(r"v?(\d+)\.(\d+)\.(\d+)([-+][-+.\w]+)?")
_LOGIN = re.compile(r"://[^/]*@")


@dataclass(frozen=True)
class Chart:
    """The keys of an entry; see docs/addons.md. name is the release's name."""

    name: str
    chart: str
    namespace: str = ""
    repository: str = ""
    version: str = ""
    sha256: str = ""
    state: str = PRESENT
    ca_file: str = ""
    username: str = ""
    password: str = field(default="", repr=False)
    values: Mapping[str, Any] = field(default_factory=dict, repr=False)
    images: tuple[str, ...] = ()

    @property
    def remote(self) -> bool:
        """Whether the chart has to be downloaded."""
        return bool(self.repository) or self.chart.startswith((OCI, *URLS))

    @property
    def release(self) -> str:
        """The release in plans and messages."""
        return f"Helm release {self.namespace}/{self.name}"


KEYS = tuple(attribute.name for attribute in fields(Chart))


def parse(entry: Mapping[str, Any], where: str) -> Chart:
    """Raises Refusal for an invalid entry. where: the variable and the entry, for messages."""
    given = plain({key: value for key, value in entry.items() if value is not None})
    for seen, fix in _type_errors(given):
        raise Refusal(f"Invalid chart in {where}", seen, fix, rule="addons")
    texts = {key: str(value) for key, value in given.items() if key not in ("values", "images")}
    texts["sha256"] = texts.get("sha256", "").strip().lower().removeprefix("sha256:")
    chart = Chart(
        **{"name": "", "chart": "", **texts}, values=given.get("values", {}), images=tuple(given.get("images", ()))
    )
    for seen, fix in _errors(chart):
        raise Refusal(f"Invalid chart in {where}", seen, fix, rule="addons")
    return chart


def read_values(text: str, where: str) -> Any:
    """The content of a values file. The error does not quote it, because it may be secret."""
    try:
        found = [document for document in kubernetes_yaml.documents(text, values=True) if document is not None]
    except yaml.YAMLError as error:
        mark = getattr(error, "problem_mark", None)
        seen = f"values is not valid YAML{f' in line {mark.line + 1}' if mark else ''}"
        raise Refusal(f"Invalid chart in {where}", seen, "correct the file", rule="addons") from None
    if found[1:]:
        raise Refusal(f"Invalid chart in {where}", "values has several documents", "merge them", rule="addons")
    return plain(found[0]) if found else {}


def plain(value: Any) -> Any:
    """The value as JSON has it: without Ansible's types, and with dates and vaulted strings as text."""
    return json.loads(
        json.dumps(value, default=lambda other: dict(other) if isinstance(other, Mapping) else str(other))
    )


def numbers(version: str) -> tuple[int, ...]:
    """Major, minor and patch of a chart version; empty if it has another form."""
    return (find_release(version) or ()) if _VERSION.fullmatch(version) else ()


def _type_errors(given: Mapping[str, Any]) -> Iterator[tuple[str, str]]:
    for key, value in given.items():
        if key not in KEYS:
            yield f"unknown key {key}", f"use only {', '.join(KEYS)}; the chart's own settings belong below values"
        elif key == "values" and not isinstance(value, dict):
            yield "values is not a mapping", "write a mapping; docs/addons.md shows how to read a file"
        elif key == "images" and not (isinstance(value, list) and all(isinstance(element, str) for element in value)):
            yield "images is not a list of strings", "list the image references"
        elif key not in ("values", "images") and not isinstance(value, str):
            yield f"{key} is not a string", "put the value in quotes"


def _errors(chart: Chart) -> Iterator[tuple[str, str]]:
    if not _RELEASE.fullmatch(chart.name):
        yield f"name is {chart.name!r}", "use at most 53 lowercase letters, digits and hyphens"
    if not _NAMESPACE.fullmatch(chart.namespace):
        yield f"namespace is {chart.namespace!r}", "set namespace to the release's namespace, such as kube-system"
    if chart.state not in (PRESENT, ABSENT):
        yield f"state is {chart.state!r}", f"use {PRESENT} or {ABSENT}"
    if chart.state == PRESENT:
        yield from _source_errors(chart)


def _source_errors(chart: Chart) -> Iterator[tuple[str, str]]:
    if _LOGIN.search(chart.chart) or _LOGIN.search(chart.repository):
        yield "the URL contains credentials", "move them to username and password"
    if not chart.chart or chart.chart.startswith("-"):
        yield f"chart is {chart.chart!r}", "set chart to a chart name, an oci:// reference or a path"
    if chart.repository and not chart.repository.startswith(URLS):
        yield f"repository is {chart.repository!r}", "use an https URL; for a registry, write chart: oci://HOST/PATH"
    if chart.password and not chart.username:
        yield "password is set without username", "set username, too"
    if chart.repository and "/" in chart.chart:
        yield f"chart is {chart.chart!r}", "with repository, give only the chart's name, without a repository alias"
    if chart.chart.startswith(URLS) and chart.username:
        yield "username is set for the URL of an archive", "set repository and the chart's name instead of the URL"
    if (chart.remote or chart.version) and not numbers(chart.version):
        yield f"version is {chart.version!r}", "set version to an exact chart version, such as 1.2.3"
    if chart.sha256 and not re.fullmatch(r"[0-9a-f]{64}", chart.sha256):
        yield f"sha256 is {chart.sha256!r}", "use the 64 hexadecimal digits that sha256sum prints for the archive"
